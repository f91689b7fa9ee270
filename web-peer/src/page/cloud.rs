//! A word cloud. Words are set in centred lines, the most frequent in the middle, so that none overlap and the same list
//! always gives the same picture.

use super::chart::Bar;
use super::export;
use yew::prelude::*;

const WIDTH: f64 = 480.0;
const WORDS_MAX: usize = 40;
const SIZES: [f64; 2] = [16.0, 56.0];
const GAP: f64 = 14.0;

/// A word with its font size and estimated width.
struct Word<'a> {
    label: &'a str,
    size: f64,
    width: f64,
}

/// The lines from top to bottom. The area of a word grows with its frequency.
fn lines(bars: &[Bar]) -> Vec<Vec<Word<'_>>> {
    let most = bars.iter().map(|bar| bar.value).max().unwrap_or(1) as f64;
    let least = bars.iter().map(|bar| bar.value).min().unwrap_or(0) as f64;
    let mut lines: Vec<Vec<Word<'_>>> = Vec::new();
    for bar in bars {
        let share = ((bar.value as f64).sqrt() - least.sqrt()) / (most.sqrt() - least.sqrt()).max(1e-9);
        let em = |letter: char| match letter {
            'i' | 'j' | 'l' | 'f' | 't' | 'r' | ' ' | '\'' => 0.44,
            'm' | 'w' | '\u{2e80}'.. => 1.0,
            _ => 0.64,
        };
        let ems: f64 = bar.label.chars().map(em).sum();
        let size = (SIZES[0] + share * (SIZES[1] - SIZES[0])).min(WIDTH / ems);
        let word = Word { label: &bar.label, size, width: ems * size };
        // Outer lines are shorter, which rounds the cloud.
        let limit = WIDTH * (1.0 - 0.04 * lines.len().saturating_sub(1) as f64).max(0.55);
        match lines.last_mut().filter(|line| width_of(line) + GAP + word.width <= limit) {
            Some(line) => line.insert(if line.len() % 2 == 0 { 0 } else { line.len() }, word),
            None => lines.push(vec![word]),
        }
    }
    let (below, above): (Vec<_>, Vec<_>) = lines.into_iter().enumerate().partition(|(at, _)| at % 2 == 0);
    above.into_iter().rev().chain(below).map(|(_, line)| line).collect()
}

fn width_of(line: &[Word<'_>]) -> f64 {
    line.iter().map(|word| word.width + GAP).sum::<f64>() - GAP
}

#[derive(PartialEq, Properties)]
pub struct Props {
    /// By descending frequency.
    pub bars: Vec<Bar>,
    /// Names the texts in a saved picture.
    pub of: String,
    pub on_word: Callback<String>,
}

/// Keyboards and screen readers use the list next to it, which has the same words.
#[component]
pub fn Cloud(props: &Props) -> Html {
    let (chart, mut y, mut drawn) = (use_node_ref(), 0.0, Vec::new());
    for line in lines(&props.bars[..props.bars.len().min(WORDS_MAX)]) {
        let height = line.iter().map(|word| word.size).fold(0.0, f64::max);
        let mut x = (WIDTH - width_of(&line)) / 2.0;
        for Word { label, size, width } in line {
            let word = label.to_owned();
            drawn.push(html! {
                <text x={format!("{:.0}", x + width / 2.0)} y={format!("{:.0}", y + height * 0.9)} font-size={format!("{size:.0}")}
                    class={(size < 24.0).then_some("rare")} onclick={props.on_word.reform(move |_| word.clone())}>{ label }</text>
            });
            x += width + GAP;
        }
        y += height * 1.25;
    }
    let title = format!("Frequent words in {}", props.of);
    html! {
        <figure>
            <svg class="cloud" ref={chart.clone()} viewBox={format!("0 0 {WIDTH} {y:.0}")} role="img" aria-label="The most frequent words as a word cloud">{ for drawn }</svg>
            <p class="saves">{ export::picture("word cloud", &chart, &title, "The larger a word, the more frequent it is.") }</p>
        </figure>
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn every_word_fits_once() {
        let bars: Vec<Bar> = (1..=40)
            .map(|rank| Bar { label: "w".repeat(rank * 7 % 60 + 1), value: 1000 / rank as u64 })
            .collect();
        let lines = lines(&bars);
        assert_eq!(lines.iter().map(Vec::len).sum::<usize>(), bars.len());
        assert!(lines.iter().all(|line| width_of(line) <= WIDTH + 1e-6));
    }
}
