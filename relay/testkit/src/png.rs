//! Makes screenshots small enough to keep in the repository.

use flate2::read::{ZlibDecoder, ZlibEncoder};
use flate2::{Compression, Crc};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::Read as _;

const SIGNATURE: &[u8] = b"\x89PNG\r\n\x1a\n";

type Colour = [u8; 3];

/// Reduces a screenshot to a palette of 256 colours, which is plenty for text and charts.
pub fn with_palette(png: &[u8]) -> Vec<u8> {
    let mut header = contents(png, b"IHDR");
    assert_eq!(header[8..], [8, 2, 0, 0, 0], "a screenshot has three bytes per pixel");
    header[9] = 3;
    let width = u32::from_be_bytes(header[..4].try_into().expect("four bytes")) as usize;
    let pixels = pixels(&contents(png, b"IDAT"), width);
    let palette = palette(&pixels);
    let (mut rows, mut nearest) = (Vec::new(), BTreeMap::new());
    for row in pixels.chunks(width) {
        rows.push(0);
        for pixel in row {
            let find = || (0..palette.len()).min_by_key(|at| distance(palette[*at], *pixel));
            rows.push(nearest.entry(pixel).or_insert_with(find).expect("a colour") as u8);
        }
    }
    let mut data = Vec::new();
    ZlibEncoder::new(&rows[..], Compression::best()).read_to_end(&mut data).expect("it is in memory");
    let mut png = SIGNATURE.to_vec();
    for (kind, content) in
        [(b"IHDR", header), (b"PLTE", palette.concat()), (b"IDAT", data), (b"IEND", vec![])]
    {
        let (chunk, mut crc) = ([&kind[..], &content].concat(), Crc::new());
        crc.update(&chunk);
        png.extend([&(content.len() as u32).to_be_bytes()[..], &chunk, &crc.sum().to_be_bytes()].concat());
    }
    png
}

/// Joins the chunks of one kind.
fn contents(png: &[u8], kind: &[u8; 4]) -> Vec<u8> {
    let (mut rest, mut joined) = (&png[SIGNATURE.len()..], Vec::new());
    while let Some((length, chunk)) = rest.split_first_chunk() {
        let end = kind.len() + u32::from_be_bytes(*length) as usize;
        joined.extend(chunk[..end].strip_prefix(kind).unwrap_or_default());
        rest = &chunk[end + 4..];
    }
    joined
}

/// Decompresses the rows, and reverses their filters.
fn pixels(data: &[u8], width: usize) -> Vec<Colour> {
    let (mut rows, mut pixels, mut above) = (Vec::new(), Vec::new(), vec![[0; 3]; width + 1]);
    ZlibDecoder::new(data).read_to_end(&mut rows).expect("a screenshot is valid");
    for filtered in rows.chunks(1 + 3 * width) {
        let mut row = vec![[0u8; 3]; width + 1];
        for (at, byte) in filtered[1..].iter().enumerate() {
            let (x, channel) = (at / 3, at % 3);
            let [left, up, corner] = [row[x], above[x + 1], above[x]].map(|it| i32::from(it[channel]));
            let predicted = match filtered[0] {
                0 => 0,
                1 => left,
                2 => up,
                3 => (left + up) / 2,
                _ => [left, up, corner]
                    .into_iter()
                    .min_by_key(|it| (left + up - corner - it).abs())
                    .expect("three"),
            };
            row[x + 1][channel] = byte.wrapping_add(predicted as u8);
        }
        pixels.extend(&row[1..]);
        above = row;
    }
    pixels
}

/// The most frequent colours, without those that look like one that is already chosen.
fn palette(pixels: &[Colour]) -> Vec<Colour> {
    let mut counts = BTreeMap::<Colour, u32>::new();
    pixels.iter().for_each(|pixel| *counts.entry(*pixel).or_default() += 1);
    let mut colours: Vec<Colour> = counts.keys().copied().collect();
    colours.sort_by_key(|colour| Reverse(counts[colour]));
    let mut palette = Vec::new();
    for colour in colours {
        if palette.len() < 256 && palette.iter().all(|chosen| distance(*chosen, colour) > 100) {
            palette.push(colour);
        }
    }
    palette
}

fn distance(one: Colour, other: Colour) -> u32 {
    (0..3).map(|channel| u32::from(one[channel].abs_diff(other[channel])).pow(2)).sum()
}
