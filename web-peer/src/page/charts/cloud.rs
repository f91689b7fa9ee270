//! A word cloud. Each word takes the first free place on a spiral from the centre, so the same list gives the same picture.

use super::svg::{Canvas, colour, length};
use super::{Chart, Content, Drawing, Props, offer};
use crate::page::browser::address;
use crate::page::browser::format::capitalised;
use crate::page::state::request::Options;
use crate::page::state::top_words::WordCount;
use crate::page::state::word_rules::has_usual_totals;
use crate::page::state::word_uses::use_uses;
use crate::page::widgets::export;
use node::state_machine::Job;
use std::rc::Rc;
use wasm_bindgen::JsCast as _;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, window};
use words::{Mode, WordOptions};
use yew::prelude::*;

const WORDS: usize = 75;
/// Every system has one of these, and all have the same widths. The style sheet names them too.
const FONT: &str = "bold 100px Arial, Helvetica, 'Liberation Sans', sans-serif";
const PADDING: f64 = 2.0;

/// A word's width, ascent and descent at font size 1.
type Extent = [f64; 3];

struct Placed {
    size: f64,
    /// Left, top, right and bottom.
    edges: [f64; 4],
}

fn measure(bars: &[WordCount]) -> Option<Vec<Extent>> {
    let canvas: HtmlCanvasElement = window()?.document()?.create_element("canvas").ok()?.unchecked_into();
    let context: CanvasRenderingContext2d = canvas.get_context("2d").ok()??.unchecked_into();
    context.set_font(FONT);
    let sizes = bars.iter().map(|bar| context.measure_text(&bar.label).ok());
    sizes
        .map(|it| {
            it.map(|it| {
                [it.width(), it.actual_bounding_box_ascent(), it.actual_bounding_box_descent()]
                    .map(|it| it / 100.0)
            })
        })
        .collect()
}

fn overlap(one: &[f64; 4], other: &[f64; 4]) -> bool {
    one[0] < other[2] && other[0] < one[2] && one[1] < other[3] && other[1] < one[3]
}

/// Shrinks all words until each has a place.
fn pack(bars: &[WordCount], extents: &[Extent], [width, height]: [f64; 2]) -> Vec<Placed> {
    let [most, least] =
        [bars.first(), bars.last()].map(|bar| bar.map_or(0.0, |bar| (bar.value as f64).sqrt()));
    let weights: Vec<f64> = bars
        .iter()
        .map(|bar| 1.0 + 3.5 * ((bar.value as f64).sqrt() - least) / (most - least).max(1.0))
        .collect();
    let area: f64 = weights
        .iter()
        .zip(extents)
        .map(|(weight, [wide, up, down])| weight * weight * wide * (up + down))
        .sum();

    let spiral: Vec<[f64; 2]> = (0..6000)
        .map(f64::from)
        .map(|step| {
            let radius = 0.56 * (step / 6000.0).sqrt();
            let (sine, cosine) = (step * 2.399_963).sin_cos();
            [width * (0.5 + radius * cosine), height * (0.5 + radius * sine)]
        })
        .collect();

    let attempt = |scale: f64| {
        let mut placed: Vec<Placed> = Vec::new();
        for (weight, [wide, up, down]) in weights.iter().zip(extents) {
            let size = (weight * scale).min(0.8 * width / wide);
            let half_width = size * wide / 2.0 + 1.5 * PADDING;
            let half_height = size * (up + down) / 2.0 + PADDING;
            let edges = spiral
                .iter()
                .map(|[x, y]| [x - half_width, y - half_height, x + half_width, y + half_height])
                .find(|it| {
                    it[0] >= 0.0
                        && it[1] >= 0.0
                        && it[2] <= width
                        && it[3] <= height
                        && placed.iter().all(|other| !overlap(it, &other.edges))
                })?;
            placed.push(Placed { size, edges });
        }
        Some(placed)
    };

    let largest = (0.44 * width * height / area).sqrt().min(height / 4.0 / weights.first().unwrap_or(&1.0));
    (0..30).find_map(|step| attempt(largest * 0.93f64.powi(step))).unwrap_or_default()
}

#[derive(Clone, PartialEq)]
pub struct Cloud {
    /// By descending frequency.
    bars: Rc<[WordCount]>,
    size: [f64; 2],
}

#[derive(PartialEq, Properties)]
pub struct FigureProps {
    pub title: String,
    pub bars: Vec<WordCount>,
    /// The count that they are from.
    pub job: Option<Rc<Job>>,
    pub on_word: Callback<String>,
}

/// Names and German nouns get their capitals back. Keyboards and screen readers use the list next to it, which has the same words.
#[component]
pub fn CloudFigure(FigureProps { title, bars, job, on_word }: &FigureProps) -> Html {
    let bars = &bars[..bars.len().min(WORDS)];

    // It takes another pass over the texts.
    let is_small = |job: &&Rc<Job>| {
        job.documents.len() <= 200 && job.totals().map(|(_, it)| it.bytes).sum::<u64>() < 20_000_000
    };
    let job = job
        .as_ref()
        .filter(is_small)
        .filter(|job| has_usual_totals(job.options.mode) && !address::hides_texts());
    let plain = bars.iter().filter(|bar| job.is_some() && bar.label.chars().all(char::is_lowercase));
    let spellings: Vec<_> = plain.flat_map(|bar| [bar.label.clone(), capitalised(&bar.label)]).collect();
    let mut options = Options::default().among(&job.map(|job| job.id.to_string()).unwrap_or_default());
    options.common.mode =
        Some(job.map_or(Mode::Words, |job| job.options.mode.current()).toggled(WordOptions::CASE));
    let uses = use_uses(spellings, &options);

    let count = |word: &str| uses.iter().find(|(other, _)| other == word).map_or(0, |(_, count)| *count);
    let spelled = |word: &str| {
        Some(capitalised(word))
            .filter(|name| count(name) > 2 * count(word))
            .unwrap_or_else(|| word.to_owned())
    };
    let bars: Rc<[WordCount]> =
        bars.iter().map(|bar| WordCount { label: spelled(&bar.label), ..*bar }).collect();

    let chart = |title, size| Chart::new(title, "", Content::Cloud(Cloud { bars: bars.clone(), size }));
    let on_screen = chart("The most frequent words as a word cloud", [480.0, 380.0]);
    let on_slide = chart(title, [export::WIDTH, 430.0]);
    let on_mark = on_word.reform(move |rank: usize| bars[rank].label.clone());

    let figure = use_node_ref();
    let shown = figure.clone();
    let onclick = move |_| _ = shown.cast::<web_sys::Element>().map(|figure| figure.request_fullscreen());
    html! {
        <figure ref={figure}>
            <button class="link enlarge" {onclick}>{ "Full screen" }</button>
            <Drawing chart={on_screen} {on_mark} />
            { offer("word cloud", &on_slide, "") }
        </figure>
    }
}

pub(super) fn draw(props: &Props, cloud: &Cloud) -> Canvas {
    let [width, height] = cloud.size;
    let words = html! { <Words cloud={cloud.clone()} on_mark={props.on_mark.clone().unwrap_or_default()} /> };
    Canvas { class: "cloud", width, height, elements: vec![words] }
}

#[derive(PartialEq, Properties)]
struct WordsProps {
    cloud: Cloud,
    on_mark: Callback<usize>,
}

/// A component, so that the costly layout outlasts a render.
#[component]
fn Words(WordsProps { cloud, on_mark }: &WordsProps) -> Html {
    let layout = use_memo(cloud.clone(), |Cloud { bars, size }| {
        let extents = measure(bars).unwrap_or_default();
        pack(bars, &extents, *size).into_iter().zip(extents).collect::<Vec<_>>()
    });

    let mut words = Vec::new();
    for (rank, (Placed { size, edges: [left, top, right, _] }, [_, ascent, _])) in layout.iter().enumerate() {
        let x = length((left + right) / 2.0);
        let y = length(top + PADDING + ascent * size);
        let onclick = on_mark.reform(move |_| rank);
        words.push(html! { <text {x} {y} font-size={length(*size)} class={colour(rank)} {onclick}>{ &cloud.bars[rank].label }</text> });
    }
    words.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn every_word_has_a_place_of_its_own() {
        let bars: Vec<WordCount> = (1..=WORDS)
            .map(|rank| WordCount { label: "w".repeat(rank * 7 % 60 + 1), value: 1000 / rank as u64 })
            .collect();
        let extents: Vec<_> = bars.iter().map(|bar| [0.8 * bar.label.len() as f64, 0.7, 0.2]).collect();
        let placed = pack(&bars, &extents, [480.0, 340.0]);
        assert_eq!(placed.len(), WORDS);
        assert!(
            placed
                .iter()
                .all(|one| placed.iter().filter(|other| overlap(&one.edges, &other.edges)).count() == 1)
        );
    }
}
