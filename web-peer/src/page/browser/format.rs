//! Formats numbers, sizes and times.

pub use questions::report::thousands as count;

use base::time::Time;

/// Removes characters that change the direction of text: in a name, they would affect the rest of the sentence.
pub fn sentence(mut text: String) -> String {
    text.retain(|c| !matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'));
    text
}

/// `-1234.5` as `−1,234.50`.
pub fn figure(number: f64) -> String {
    let hundredths = (number.abs() * 100.0).round() as u64;
    let sign = if number < 0.0 && hundredths > 0 { "−" } else { "" };
    format!("{sign}{}.{:02}", count(hundredths / 100), hundredths % 100)
}

/// A frequency per million, with decimals only below 100.
pub fn rate(number: f64) -> String {
    if number > 0.0 && number < 99.995 { figure(number) } else { count(number.round() as u64) }
}

/// Decimal units, as disks and networks are sold: `1.5 MB`.
pub fn bytes(bytes: u64) -> String {
    const UNITS: [&str; 5] = ["kB", "MB", "GB", "TB", "PB"];
    if bytes < 1000 {
        return format!("{bytes} B");
    }
    let mut value = bytes as f64 / 1000.0;
    let mut unit = 0;
    while value >= 999.95 && unit + 1 < UNITS.len() {
        value /= 1000.0;
        unit += 1;
    }
    if value < 9.95 { format!("{value:.1} {}", UNITS[unit]) } else { format!("{value:.0} {}", UNITS[unit]) }
}

pub fn seconds(micros: u64) -> String {
    match micros {
        0..1_000 => "under 1 ms".to_owned(),
        1_000..1_000_000 => format!("{} ms", micros / 1_000),
        1_000_000..60_000_000 => {
            // Formatting a float would add its tables to the first load.
            let tenths = (micros + 50_000) / 100_000;
            format!("{}.{} s", tenths / 10, tenths % 10)
        }
        _ => format!("{} min {} s", micros / 60_000_000, micros / 1_000_000 % 60),
    }
}

/// `3 s left`.
pub fn time_left(seconds: u32) -> String {
    match seconds {
        0 => "less than 1 s left".to_owned(),
        1..60 => format!("{seconds} s left"),
        60..3600 => format!("{} min {} s left", seconds / 60, seconds % 60),
        _ => format!("{} h {} min left", seconds / 3600, seconds / 60 % 60),
    }
}

pub fn percent(part: u64, whole: u64) -> String {
    format!("{} %", part.saturating_mul(100).checked_div(whole).unwrap_or(0))
}

/// The local time of day, `14:02:07`.
pub fn clock(time: Time) -> String {
    let date = js_sys::Date::new(&(time.as_millis() as f64).into());
    format!("{:02}:{:02}:{:02}", date.get_hours(), date.get_minutes(), date.get_seconds())
}

/// `1 voter`, `5 voters`.
pub fn plural(number: u64, one: &str, many: &str) -> String {
    format!("{} {}", count(number), if number == 1 { one } else { many })
}

/// `Ash`, `Ash and Birch`, `Ash, Birch and Cedar`.
pub fn list(names: &[String]) -> String {
    match names {
        [others @ .., last] if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => names.concat(),
    }
}

/// Cuts a text after `chars_max` characters.
pub fn shorten(text: &str, chars_max: usize) -> String {
    match text.char_indices().nth(chars_max) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

pub fn capitalised(name: &str) -> String {
    let mut letters = name.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

/// In the reader's own notation.
pub fn day_and_time(time: Time) -> String {
    let date = js_sys::Date::new(&(time.as_millis() as f64).into());
    date.to_locale_string("default", &wasm_bindgen::JsValue::UNDEFINED).into()
}

/// A stored text without its marks for headings and records.
pub fn readable(text: &str) -> String {
    text.replace(char::from(base::RECORD_BOUNDARY), "\n")
        .replace(|letter: char| letter.is_control() && !"\n\t".contains(letter), "")
}
