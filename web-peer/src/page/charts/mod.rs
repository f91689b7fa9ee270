//! Pictures of figures, for the screen and for export.
//!
//! A view describes a [`Chart`]. [`Drawing`] turns it into SVG, [`Figure`] fits that to the screen, and [`offer`] puts it into the export
//! menu. A new kind of chart is a variant of [`Content`], with a function that draws it from the elements in `svg`.

pub mod cloud;
mod figure;
pub mod multiples;
pub mod plot;
pub mod ranking;
pub mod rows;
pub mod scale;
mod svg;

pub use figure::Figure;

use crate::page::widgets::export;
use std::rc::Rc;
use svg::Canvas;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Chart {
    pub title: String,
    pub caption: String,
    pub content: Content,
}

#[derive(PartialEq)]
pub enum Content {
    Multiples(multiples::Multiples),
    Plot(plot::Plot),
    Rows(Vec<rows::Row>),
    Cloud(cloud::Cloud),
}

impl Chart {
    pub fn new(title: &str, caption: &str, content: Content) -> Rc<Chart> {
        Rc::new(Chart { title: title.to_owned(), caption: caption.to_owned(), content })
    }

    pub fn multiples(&self) -> Option<&multiples::Multiples> {
        if let Content::Multiples(multiples) = &self.content { Some(multiples) } else { None }
    }

    /// The marks of all panels.
    pub fn marks(&self) -> impl Iterator<Item = &multiples::Mark> {
        self.multiples().into_iter().flat_map(|all| &all.panels).flat_map(|panel| &panel.marks)
    }
}

#[derive(Clone, PartialEq, Properties)]
pub struct Props {
    pub chart: Rc<Chart>,
    /// Multiples are laid out for this width. Other charts have a fixed size, and are scaled.
    #[prop_or(export::WIDTH)]
    pub width: f64,
    #[prop_or_default]
    pub selected: Option<usize>,
    /// Receives the id of a clicked mark, or the rank of a word in a cloud.
    #[prop_or_default]
    pub on_mark: Option<Callback<usize>>,
}

#[component]
pub fn Drawing(props: &Props) -> Html {
    let Canvas { class, width, height, elements } = match &props.chart.content {
        Content::Multiples(multiples) => multiples::draw(props, multiples),
        Content::Plot(plot) => plot::draw(plot),
        Content::Rows(rows) => rows::draw(rows),
        Content::Cloud(cloud) => cloud::draw(props, cloud),
    };
    html! {
        <svg {class} viewBox={format!("0 0 {width} {height:.0}")} role="img" aria-label={props.chart.title.clone()}>{ for elements }</svg>
    }
}

/// Offers a chart as the files `NAME.png` and `NAME.svg`. `more` follows the caption.
pub fn offer(name: &str, chart: &Rc<Chart>, more: &str) -> Html {
    let caption = format!("{} {more}", chart.caption);
    export::picture(name, &chart.title, &caption, html! { <Drawing chart={chart.clone()} /> })
}
