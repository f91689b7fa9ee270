//! Parses the single words of a scene. Errors say what was expected.

use trace::MemberId;

pub type Parsed<T> = Result<T, String>;

pub fn name(member: MemberId) -> String {
    char::from(b'A' + member as u8).to_string()
}

pub fn member(word: &str, servers: usize) -> Parsed<MemberId> {
    let found = (0..servers).find(|member| name(*member).eq_ignore_ascii_case(word));
    found.ok_or_else(|| format!("expected a server from A to {}, not “{word}”", name(servers - 1)))
}

/// At least one, sorted and without duplicates.
pub fn members(words: &[&str], servers: usize) -> Parsed<Vec<MemberId>> {
    let mut members = words.iter().map(|word| member(word, servers)).collect::<Parsed<Vec<_>>>()?;
    members.sort_unstable();
    members.dedup();
    if members.is_empty() { Err("name at least one server, such as A".to_owned()) } else { Ok(members) }
}

pub fn number(word: &str, min: u64, max: u64) -> Parsed<u64> {
    let number = word.parse().ok().filter(|number| (min..=max).contains(number));
    number.ok_or_else(|| format!("expected a number from {min} to {max}, not “{word}”"))
}

pub fn value(word: &str) -> Parsed<u64> {
    number(word, 0, 999_999)
}

pub fn key(word: &str) -> Parsed<String> {
    match (1..=8).contains(&word.len()) && word.bytes().all(|letter| letter.is_ascii_lowercase()) {
        true => Ok(word.to_owned()),
        false => Err(format!("a key has 1 to 8 lower-case letters, unlike “{word}”")),
    }
}
