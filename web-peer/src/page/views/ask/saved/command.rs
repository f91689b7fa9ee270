//! The command that gives the same answer as a request. Options have the names of the parameters.

use web_sys::UrlSearchParams;

const COMMANDS: [&str; 11] = [
    "changes",
    "collocates",
    "compare",
    "dispersion",
    "find",
    "frequencies",
    "keywords",
    "mentions",
    "trend",
    "variety",
    "words",
];

const POSITIONAL: [&str; 5] = ["a", "b", "words", "word", "phrase"];

/// They change only how the page shows an answer.
const PAGES_OWN: [&str; 4] = ["labels", "matches", "names", "cursor"];

/// The options that a command reads from a file, and what the file has.
const FILES: [[&str; 3]; 3] = [
    ["without", "hidden.txt", "the words that you hid, one on each line"],
    ["lemmas", "lemmas.txt", "your list of lemmas"],
    ["reference_list", "reference.txt", "your frequency list"],
];

/// For a POSIX shell. `None` if no command asks this.
pub fn command(path: &str, room: &str) -> Option<String> {
    let (route, query) = path.split_once('?').unwrap_or((path, ""));
    if !COMMANDS.contains(&route) {
        return None;
    }

    // A command's limit applies to each group, where a request has a limit for its page and `top` for each group.
    let is_grouped_list = route == "words" && query.contains("&top=");

    let mut values = Vec::new();
    let mut options = Vec::new();
    let mut files = Vec::new();
    for pair in query.split('&') {
        let name = pair.split('=').next()?;
        let value = UrlSearchParams::new_with_str(pair).ok()?.get(name).unwrap_or_default();
        if value.is_empty() || PAGES_OWN.contains(&name) || is_grouped_list && name == "limit" {
            continue;
        }
        let name = if is_grouped_list && name == "top" { "limit" } else { name };
        let option = format!("--{}", name.replace('_', "-"));
        if POSITIONAL.contains(&name) {
            values.push(value);
        } else if let Some([_, file, content]) = FILES.iter().find(|[known, ..]| *known == name) {
            options.push(format!("{option}={file}"));
            files.push(format!("{file} has {content}"));
        } else if !is_flag(name) {
            options.push(format!("{option}={}", quoted(&value)));
        } else if value == "true" {
            options.push(option);
        }
    }

    let mut words = vec!["wordraft".to_owned(), route.to_owned()];
    words.extend((route == "compare").then(|| "--stored".to_owned()));
    words.extend(options);
    words.push(format!("--room={}", quoted(room)));
    words.extend(values.iter().any(|value| value.starts_with('-')).then(|| "--".to_owned()));
    words.extend(values.iter().map(|value| quoted(value)));
    words.extend((!files.is_empty()).then(|| format!("# {}", files.join("; "))));
    Some(words.join(" "))
}

fn is_flag(name: &str) -> bool {
    ["regex", "keep_negations", "exclusive", "counts", "by_text", "any"].contains(&name)
}

fn quoted(text: &str) -> String {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.,:".contains(&byte));
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[wasm_bindgen_test::wasm_bindgen_test]
    fn what_people_typed_stays_text_in_a_command() {
        let path =
            "find?documents=by%3DO%27Neil&regex=true&keep_negations=false&labels=true&phrase=-%24(rm+x)";
        let expected = r"wordraft find --documents='by=O'\''Neil' --regex --room=lobby -- '-$(rm x)'";
        assert_eq!(command(path, "lobby").unwrap(), expected);
        assert_eq!(command("passage?at=0", "lobby"), None);
    }
}
