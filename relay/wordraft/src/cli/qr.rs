//! Renders links as QR codes on the terminal.

use qrcode::render::unicode::Dense1x2;
use qrcode::{EcLevel, QrCode};

/// Black on white in any terminal theme: some phones cannot read inverted codes.
const COLOURS: &str = "\x1b[38;5;16;48;5;231m";
const NO_COLOURS: &str = "\x1b[0m";

/// Draws two modules per character. `None`: the text is too long for a QR code.
pub fn code(text: &str) -> Option<String> {
    // A screen needs little error correction, and smaller codes scan better.
    let code = QrCode::with_error_correction_level(text, EcLevel::L).ok()?;
    let lines = code.render::<Dense1x2>().build();
    Some(lines.lines().map(|line| format!("{COLOURS}{line}{NO_COLOURS}\n")).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use rqrr::PreparedImage;

    #[test]
    fn a_camera_reads_the_link() {
        let link = "http://192.168.1.20:3000/r/lobby#watch.20270131T1800Z.abcdefghijklmnopqrstuvwx&ca=0123456789abcdef0123456789abcdef";
        let code = code(link).unwrap();
        let line = |line: &str| {
            let line = line.strip_prefix(COLOURS).unwrap().strip_suffix(NO_COLOURS).unwrap();
            line.chars().collect::<Vec<char>>()
        };
        let lines: Vec<Vec<char>> = code.lines().map(line).collect();
        assert!(lines.len() < 30 && lines[0].len() < 60, "it has room on a terminal");
        // As large as a camera would see it.
        const DOT: usize = 4;
        let is_dark = |x: usize, y: usize| {
            let (x, y) = (x / DOT, y / DOT);
            let half = if y.is_multiple_of(2) { '▀' } else { '▄' };
            lines[y / 2][x] == '█' || lines[y / 2][x] == half
        };
        let (width, height) = (lines[0].len() * DOT, lines.len() * 2 * DOT);
        let mut image = PreparedImage::prepare_from_bitmap(width, height, is_dark);
        let found: Vec<String> = image.detect_grids().iter().map(|grid| grid.decode().unwrap().1).collect();
        assert_eq!(found, [link]);
    }

    #[test]
    fn what_no_code_has_room_for_has_none() {
        assert_eq!(code(&"x".repeat(3_000)), None);
    }
}
