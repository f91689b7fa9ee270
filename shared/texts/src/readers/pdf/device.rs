//! The output device for hayro's interpreter. It keeps the glyphs that belong to a page's text, and ignores graphics.

use super::fonts::{Fonts, fallback_font};
use super::glyph::PlacedGlyph;
use super::line::Line;
use super::lines::LineBuilder;
use super::{decode_string, forms, repair};
use hayro_interpret::font::{Glyph, GlyphRun};
use hayro_interpret::hayro_cmap::WritingMode;
use hayro_interpret::hayro_syntax::Pdf;
use hayro_interpret::hayro_syntax::content::TypedIter;
use hayro_interpret::hayro_syntax::object::{self, Dict, Name};
use hayro_interpret::hayro_syntax::page::Page;
use hayro_interpret::kurbo::{Affine, BezPath, Point, Rect};
use hayro_interpret::{
    BlendMode, ClipPath, Context, Device, DrawMode, DrawProps, Image, ImageDrawProps, InterpreterCache,
    InterpreterSettings, RectExt, RenderContent, SoftMask, TransformExt, interpret, interpret_page,
};
use std::sync::Arc;

/// In ems. No space between words is that narrow.
const KERNING_MAX: f64 = 0.1;

/// Returns the lines of each page. A document in TeX's bitmap fonts is interpreted twice: first to detect their encoding.
pub fn read_pages<'a>(pdf: &'a Pdf) -> Vec<Vec<Line>> {
    let cache = InterpreterCache::new();
    let font = fallback_font();
    let settings = InterpreterSettings {
        font_resolver: Arc::new(move |_| Some((font.clone(), 0))),
        render_content: RenderContent::ANNOTATIONS,
        ..InterpreterSettings::default()
    };
    let is_stale = forms::has_stale_appearances(pdf);
    let read_page = |page: &Page<'a>, fonts: &mut Fonts| {
        let (width, height) = page.render_dimensions();
        let bounds = Rect::new(0.0, 0.0, width.into(), height.into());
        let has_area = page.intersected_crop_box().to_kurbo().area() > 0.0;
        let upright = if has_area { page.initial_transform(false).to_kurbo() } else { Affine::IDENTITY };
        let mut context = Context::new(upright, bounds, &cache, pdf.xref(), settings.clone());
        let lines = LineBuilder::new(bounds.size());
        let mut device = TextDevice {
            bounds,
            fonts,
            lines,
            run_start: None,
            depth: 0,
            replacement: None,
            skips_values: false,
        };
        let content = repair::without_errors(page.page_stream().unwrap_or_default());
        interpret(TypedIter::new(&content), page.resources(), &mut context, &mut device);
        device.skips_values = is_stale;
        interpret_page(page, &mut context, &mut device);
        device.lines.finish()
    };
    let mut fonts = Fonts::of(pdf.pages());
    let mut pages: Vec<_> = pdf.pages().iter().map(|page| read_page(page, &mut fonts)).collect();
    if fonts.bitmaps.detect_encoding() {
        pages = pdf.pages().iter().map(|page| read_page(page, &mut fonts)).collect();
    }
    pages
}

struct TextDevice<'a> {
    bounds: Rect,
    fonts: &'a mut Fonts,
    lines: LineBuilder,
    /// The origin of the previous glyph run.
    run_start: Option<Point>,
    /// The number of open marked-content sequences.
    depth: usize,
    /// The outermost of them that replaces its glyphs, with its depth.
    replacement: Option<(usize, Replacement)>,
    /// Whether to skip the values that form fields draw, because the stored ones are read instead.
    skips_values: bool,
}

enum Replacement {
    /// A header, footer, watermark or stale value. Other artifacts are kept: they include hyphens and the labels of forms.
    Artifact,
    /// Replacement text (`ActualText`), which is emitted at the first glyph and is `None` afterwards.
    ActualText(Option<String>),
}

impl TextDevice<'_> {
    /// Locates and decodes a glyph, unless it is invisible. `size_min` is in ems.
    fn place(
        &mut self,
        glyph: &Glyph<'_>,
        transform: Affine,
        mode: WritingMode,
        size_min: f64,
    ) -> Option<PlacedGlyph> {
        let from = transform * Point::ZERO;
        let up = transform * Point::new(0.0, 1000.0) - from;
        let (em, width) = match (mode, glyph) {
            (WritingMode::Vertical, _) => (Point::new(0.0, -1000.0), Some(1000.0)),
            (_, Glyph::Outline(glyph)) => (Point::new(1000.0, 0.0), glyph.advance_width()),
            (_, Glyph::Type3(glyph)) => (Point::new(1000.0, 0.0), glyph.advance_width()),
        };
        let em = transform * em - from;
        let to = from + em * (f64::from(width.unwrap_or(500.0)) / 1000.0);
        let middle = from.midpoint(to) + 0.3 * up;
        // Glyphs outside the crop box are drawn but invisible.
        let is_visible = self.bounds.contains(from) || self.bounds.contains(middle);
        (is_visible && em.hypot().is_normal()).then(|| PlacedGlyph {
            text: self.fonts.decode(glyph),
            from,
            to,
            direction: em.normalize(),
            size: up.hypot().max(size_min * em.hypot()),
        })
    }

    /// Adds a glyph, or the `ActualText` that replaces it.
    fn draw(&mut self, glyph: PlacedGlyph) {
        match &mut self.replacement {
            None => self.lines.add(glyph),
            Some((_, Replacement::Artifact)) => {}
            Some((_, Replacement::ActualText(text))) => match text.take() {
                Some(text) => self.lines.add(PlacedGlyph { text, ..glyph }),
                None => self.lines.skip(glyph),
            },
        }
    }
}

/// Whether a space is narrowed to almost nothing. Ghostscript kerns pairs of letters this way.
fn is_kerning(space: &PlacedGlyph, next: &PlacedGlyph) -> bool {
    space.text == " " && space.along(next.from).abs() < (0.5 * space.width()).min(KERNING_MAX * space.size)
}

impl Device<'_> for TextDevice<'_> {
    fn draw_glyph_run(&mut self, run: &GlyphRun<'_, '_>, props: DrawProps<'_>, mode: &DrawMode) {
        let start = run.glyphs().first().map(|glyph| props.transform * glyph.transform() * Point::ZERO);
        // Glyphs that are both filled and stroked arrive twice.
        let is_outline = matches!(mode, DrawMode::Stroke(_)) && start == self.run_start;
        self.run_start = start;
        if is_outline {
            return;
        }
        // Type 3 fonts have an arbitrary scale. Assume that the font size is at least the widest glyph's width.
        let widest = run.glyphs().iter().filter_map(|glyph| match &**glyph {
            Glyph::Type3(glyph) => glyph.advance_width(),
            Glyph::Outline(_) => None,
        });
        let size_min = f64::from(widest.fold(0.0, f32::max)) / 1000.0;
        let mut pending = None;
        for glyph in run.glyphs() {
            let next = self.place(glyph, props.transform * glyph.transform(), run.writing_mode(), size_min);
            if let Some(previous) =
                pending.filter(|previous| !next.as_ref().is_some_and(|next| is_kerning(previous, next)))
            {
                self.draw(previous);
            }
            pending = next;
        }
        if let Some(last) = pending {
            self.draw(last);
        }
    }

    fn begin_marked_content(&mut self, tag: &[u8], properties: Option<&Dict<'_>>) {
        self.depth += 1;
        let kind = properties.and_then(|properties| properties.get::<Name<'_>>("Type"));
        let is_pagination = kind.is_some_and(|kind| kind.as_str() == "Pagination");
        let replacement =
            match properties.and_then(|properties| properties.get::<object::String<'_>>(b"ActualText")) {
                Some(text) => Replacement::ActualText(Some(decode_string(text.as_bytes()))),
                None if tag == b"Artifact" && is_pagination => Replacement::Artifact,
                None if tag == b"Tx" && self.skips_values => Replacement::Artifact,
                None => return,
            };
        self.replacement.get_or_insert((self.depth, replacement));
    }

    fn end_marked_content(&mut self) {
        self.replacement.take_if(|(depth, _)| *depth == self.depth);
        self.depth = self.depth.saturating_sub(1);
    }

    fn draw_path(&mut self, _: &BezPath, _: DrawProps<'_>, _: &DrawMode) {}
    fn push_clip_path(&mut self, _: &ClipPath) {}
    fn push_transparency_group(&mut self, _: f32, _: Option<SoftMask<'_>>, _: BlendMode, _: bool, _: bool) {}
    fn draw_image(&mut self, _: Image<'_, '_>, _: ImageDrawProps<'_>) {}
    fn pop_clip(&mut self) {}
    fn pop_transparency_group(&mut self) {}
}
