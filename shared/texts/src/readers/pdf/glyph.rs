//! A glyph on a page. Distances are measured relative to the writing direction, so rotated text needs no special case.

use hayro_interpret::kurbo::{Point, Vec2};

/// A glyph's text and its position, in points from the lower left corner of the page.
pub struct PlacedGlyph {
    pub text: String,
    pub from: Point,
    pub to: Point,
    /// The writing direction, as a unit vector.
    pub direction: Vec2,
    pub size: f64,
}

impl PlacedGlyph {
    /// How far `point` is ahead of this glyph's origin.
    pub fn along(&self, point: Point) -> f64 {
        (point - self.from).dot(self.direction)
    }

    pub fn width(&self) -> f64 {
        self.along(self.to)
    }

    /// The height of this glyph above the baseline of `base`, in ems of the larger one.
    pub fn rise(&self, base: &PlacedGlyph) -> f64 {
        base.direction.cross(self.from - base.from) / self.size.max(base.size)
    }

    /// The gap between this glyph and `next`, in ems of the larger one.
    pub fn gap(&self, next: &PlacedGlyph) -> f64 {
        (next.from - self.to).dot(self.direction) / self.size.max(next.size)
    }
}
