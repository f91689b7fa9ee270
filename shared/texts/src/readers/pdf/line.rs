//! A line of text, and its place on the page.

use hayro_interpret::kurbo::Vec2;

/// Eight degrees, by which a scanned page may be tilted.
const UPRIGHT_COSINE: f64 = 0.99;

/// A horizontal range, from 0 at the left edge of the page to 1 at the right.
#[derive(Clone, Copy, Default)]
pub struct Span {
    pub left: f64,
    pub right: f64,
}

impl Span {
    pub fn overlaps(self, other: Span) -> bool {
        self.left < other.right && other.left < self.right
    }

    pub fn union(self, other: Span) -> Span {
        Span { left: self.left.min(other.left), right: self.right.max(other.right) }
    }
}

#[derive(Clone, Copy)]
pub enum End {
    Left,
    Right,
}

/// A number that is set off at one end of a line, or that is the whole line.
#[derive(Clone, Copy)]
pub struct OuterNumber {
    pub value: u32,
    pub digits: usize,
    pub span: Span,
}

pub struct Line {
    pub text: String,
    /// The position of the baseline, from 0 at the bottom of the page to 1 at the top.
    pub height: f64,
    pub span: Span,
    /// The writing direction, as a unit vector.
    pub direction: Vec2,
    /// The median font size, as a fraction of the page's height.
    pub size: f64,
    /// Whether it has parts that are far apart, such as a title and a page number.
    pub has_tab: bool,
    /// By [`End`].
    pub numbers: [Option<OuterNumber>; 2],
    /// The place of what stands between these numbers, if anything does.
    pub text_span: Option<Span>,
    pub has_tab_in_text: bool,
}

impl Line {
    pub fn is_upright(&self) -> bool {
        self.direction.x > UPRIGHT_COSINE
    }

    pub fn number(&self, end: End) -> Option<OuterNumber> {
        self.numbers[end as usize]
    }

    pub fn without_numbers(&self) -> &str {
        let [left, right] = self.numbers.map(|number| number.map_or(0, |number| number.digits));
        self.text[left..self.text.len() - right].trim()
    }

    pub fn remove_number(&mut self, end: End) {
        let Some(number) = self.numbers[end as usize].take() else { return };
        let rest = match end {
            End::Left => &self.text[number.digits..],
            End::Right => &self.text[..self.text.len() - number.digits],
        };
        self.text = rest.trim().to_owned();
        self.has_tab = self.has_tab_in_text || self.numbers.iter().any(Option::is_some);
    }
}
