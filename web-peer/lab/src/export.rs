//! The current moment as a picture for slides. It is always light, and needs no style sheet.

use crate::controls::millis;
use crate::player::Player;
use crate::{diagram, table};
use yew::prelude::*;

const WIDTH: usize = 1100;
const ROW: usize = 64;
const TOP: usize = 36;
/// Where the messages and the logs begin, and the width of an entry.
const MESSAGES: usize = 210;
const LOGS: usize = 730;
const ENTRY: usize = 72;
const LINE_CHARS: usize = 120;

fn text(x: usize, y: usize, size: usize, content: String) -> Html {
    html! { <text x={x.to_string()} y={y.to_string()} font-size={size.to_string()}>{ content }</text> }
}

pub fn picture(player: &Player) -> Html {
    let (trace, step) = (player.trace(), player.sentence());
    let (rows, columns) = (player.rows().len() * ROW, table::columns(trace, player.step));
    let mut lines = vec![millis(step.at) + ":"];
    for word in step.text.split(' ') {
        match lines.last_mut().filter(|line| line.len() + word.len() < LINE_CHARS) {
            Some(line) => *line += &format!(" {word}"),
            None => lines.push(word.to_owned()),
        }
    }
    let height = TOP + rows + 24 * lines.len() + 24;
    let left = |index: u64| LOGS + (index - columns.start) as usize * ENTRY;
    let row = |(row, member): (usize, usize)| {
        let (state, top) = (player.state(member), TOP + row * ROW);
        let entries = columns.clone().filter_map(|index| state.entry(index)).map(|entry| {
            let (x, is_committed) = (left(entry.index), entry.index <= state.commit);
            html! {
                <>
                    <rect x={x.to_string()} y={(top + 12).to_string()} width={(ENTRY - 8).to_string()} height="40" rx="4" stroke="#546072"
                        fill={if is_committed { "#dbe3ee" } else { "#fff" }} stroke-dasharray={(!is_committed).then_some("3 3")} />
                    { text(x + 6, top + 30, 14, table::label(entry).chars().take(7).collect()) }
                    { text(x + 6, top + 46, 11, format!("term {}", entry.term)) }
                </>
            }
        });
        html! {
            <>
                { text(16, top + 24, 18, format!("{}{}", if state.leads() { "★ " } else { "" }, trace.names(&[member]))) }
                { text(16, top + 41, 12, table::role(trace, state)) }
                { text(16, top + 56, 12, table::faults(trace, player.step, state).unwrap_or_default()) }
                { for entries }
            </>
        }
    };
    html! {
        <svg id="export" width={WIDTH.to_string()} height={height.to_string()} viewBox={format!("0 0 {WIDTH} {height}")}
            font-family="sans-serif" fill="#17202c">
            <rect width="100%" height="100%" fill="#fff" />
            { for columns.clone().map(|index| text(left(index) + 6, TOP - 4, 12, index.to_string())) }
            { for player.rows().into_iter().enumerate().map(row) }
            <svg x={MESSAGES.to_string()} y={TOP.to_string()} width={(LOGS - MESSAGES - 16).to_string()} height={rows.to_string()}>
                { diagram::messages(player, None) }
            </svg>
            { for lines.into_iter().zip(1..).map(|(line, number)| text(16, TOP + rows + 8 + 24 * number, 16, line)) }
        </svg>
    }
}
