//! Draws a link as a QR code.

use qrcode::{Color, EcLevel, QrCode};
use std::fmt::Write as _;
use yew::prelude::*;

/// The quiet zone of a QR code, in modules.
const MARGIN: usize = 4;

/// Empty if the text is too long. Black on white in every theme, because some phones cannot read inverted codes.
pub fn qr_code(text: &str) -> Html {
    // A screen needs little error correction, and smaller codes scan better.
    let Ok(code) = QrCode::with_error_correction_level(text, EcLevel::L) else { return Html::default() };
    let side = code.width() + 2 * MARGIN;
    let view = format!("0 0 {side} {side}");
    html! {
        <svg class="qr" viewBox={view} shape-rendering="crispEdges" role="img" aria-label="The link as a QR code">
            <path fill="#fff" d={format!("M0 0h{side}v{side}H0z")} />
            <path fill="#000" d={dark_squares(&code)} />
        </svg>
    }
}

fn dark_squares(code: &QrCode) -> String {
    let mut path = String::new();
    for (y, row) in code.to_colors().chunks(code.width()).enumerate() {
        for (x, _) in row.iter().enumerate().filter(|(_, colour)| **colour == Color::Dark) {
            let _ = write!(path, "M{} {}h1v1h-1z", x + MARGIN, y + MARGIN);
        }
    }
    path
}
