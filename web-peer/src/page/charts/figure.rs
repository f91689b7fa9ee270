//! A chart with its caption, drawn to the width of the screen.

use super::multiples::Kind;
use super::{Drawing, Props};
use crate::page::browser::lifecycle::Listener;
use web_sys::{Element, window};
use yew::prelude::*;

#[component]
pub fn Figure(props: &Props) -> Html {
    let frame = use_node_ref();
    let width = use_width(frame.clone());
    let drawing = html! { <Drawing {width} ..props.clone() /> };
    let caption = html! { <figcaption class="quiet">{ &props.chart.caption }</figcaption> };

    // Bars can fill several screens, so their unit comes first.
    let has_bars = props.chart.multiples().is_some_and(|multiples| multiples.kind == Kind::Bars);
    let parts = if has_bars { [caption, drawing] } else { [drawing, caption] };
    html! { <figure ref={frame}>{ for parts }</figure> }
}

/// How much larger than usual the page's text is, as on a projector. The chart grows with it.
fn zoom() -> Option<f64> {
    let style = window()?.get_computed_style(&window()?.document()?.document_element()?).ok()??;
    Some(style.get_property_value("font-size").ok()?.trim_end_matches("px").parse::<f64>().ok()? / 16.0)
}

/// The width of an element, so that a chart is drawn to size and its text is never scaled down.
#[hook]
fn use_width(element: NodeRef) -> f64 {
    let width = use_state_eq(|| 960);
    use_effect_with((), {
        let width = width.setter();
        move |()| {
            let measure = move || {
                // A hidden view has no width.
                if let Some(pixels @ 1..) = element.cast::<Element>().map(|element| element.client_width()) {
                    width.set((f64::from(pixels) / zoom().unwrap_or(1.0)) as u32);
                }
            };
            measure();
            let listener = window().map(|window| Listener::new(window.into(), "resize", move |_| measure()));
            move || drop(listener)
        }
    });
    f64::from(*width)
}
