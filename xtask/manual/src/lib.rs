//! Renders the project's documents as HTML, so that every server can show its own manual without the internet.

use pulldown_cmark::{Event, HeadingLevel, Options, Parser, Tag, TagEnd, html};
use std::io;
use std::path::{Path, PathBuf};

const FRAME: &str = include_str!("frame.html");

/// The table of contents. Its headings and links make the sidebar.
const CONTENTS: &str = "docs/README.md";

/// The folders with documents, relative to the repository.
const FOLDERS: [&str; 3] = ["", "docs/", "docs/decisions/"];

/// A page or picture of the manual. Links begin with `/manual/`.
pub struct File {
    /// Its path below `/manual/`. That of a page has no extension.
    pub address: String,
    pub source: PathBuf,
    /// `None` for a picture, which is the same as its source.
    pub text: Option<String>,
}

/// Renders the documents of the repository at `root`.
pub fn files(root: &Path) -> io::Result<Vec<File>> {
    let mut paths = Vec::new();
    for folder in FOLDERS {
        for entry in std::fs::read_dir(root.join(folder))? {
            let path = format!("{folder}{}", entry?.file_name().to_string_lossy());
            if path.ends_with(".md")
                || !folder.is_empty() && [".svg", ".yaml", ".png"].iter().any(|ending| path.ends_with(ending))
            {
                paths.push(path);
            }
        }
    }
    paths.sort();

    let contents = contents(&std::fs::read_to_string(root.join(CONTENTS))?, &paths);
    let mut files = Vec::new();
    for path in &paths {
        let source = root.join(path);
        let text = (!path.ends_with(".png")).then(|| std::fs::read_to_string(&source)).transpose()?;
        let text = text
            .map(|text| if path.ends_with(".md") { render(path, &text, &paths, &contents) } else { text });
        files.push(File { address: address(path).to_owned(), source, text });
    }
    Ok(files)
}

/// `docs/keys.md` is at `keys`, and the README is the first page.
fn address(path: &str) -> &str {
    if path == "README.md" { "" } else { path.trim_start_matches("docs/").trim_end_matches(".md") }
}

/// Where a link in the document `from` leads. `None` if its target, such as a source file, is not in the manual.
fn resolve(from: &str, link: &str, paths: &[String]) -> Option<String> {
    if link.contains("://") || link.starts_with('#') {
        return Some(link.to_owned());
    }
    let (file, anchor) = link.split_at(link.find('#').unwrap_or(link.len()));
    let mut parts: Vec<&str> = from.split('/').collect();
    parts.pop();
    for part in file.split('/') {
        match part {
            ".." => _ = parts.pop(),
            "" => parts.push("README.md"),
            part => parts.push(part),
        }
    }
    let path = parts.join("/");
    paths.contains(&path).then(|| format!("/manual/{}{anchor}", address(&path)))
}

/// The anchor that GitHub gives a heading, since the documents link to those.
fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|letter| letter.is_alphanumeric() || " -_".contains(*letter));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

/// A part of the manual, or a page in it.
struct Entry {
    /// As HTML.
    title: String,
    /// `None` for a part.
    url: Option<String>,
}

fn contents(text: &str, paths: &[String]) -> Vec<Entry> {
    let events: Vec<Event<'_>> = Parser::new(text).collect();
    let entry = |at: usize| {
        let url = match &events[at] {
            Event::Start(Tag::Heading { level: HeadingLevel::H2, .. }) => None,
            Event::Start(Tag::Link { dest_url, .. }) => Some(resolve(CONTENTS, dest_url, paths)?),
            _ => return None,
        };
        Some(Entry { title: escaped(text_of(&events[at..])), url })
    };
    (0..events.len()).filter_map(entry).collect()
}

/// The text of the element that the first event starts.
fn text_of(events: &[Event<'_>]) -> String {
    let Some(Event::Start(tag)) = events.first() else { return String::new() };
    let inside = events.iter().take_while(|event| **event != Event::End(tag.to_end()));
    inside
        .filter_map(
            |event| if let Event::Text(text) | Event::Code(text) = event { Some(&**text) } else { None },
        )
        .collect()
}

fn escaped(text: String) -> String {
    let mut escaped = String::new();
    html::push_html(&mut escaped, [Event::Text(text.into())].into_iter());
    escaped
}

fn sidebar(contents: &[Entry], here: &str) -> String {
    let item = |Entry { title, url }: &Entry| match url {
        None => format!("<b>{title}</b>"),
        Some(url) if url == here => format!("<a href=\"{url}\" aria-current=\"page\">{title}</a>"),
        Some(url) => format!("<a href=\"{url}\">{title}</a>"),
    };
    contents.iter().map(item).collect()
}

/// Links to the previous and the next page.
fn neighbours(contents: &[Entry], here: &str) -> String {
    let pages: Vec<_> =
        contents.iter().filter_map(|entry| Some((entry.url.as_ref()?, &entry.title))).collect();
    let link = |pair: &[(&String, &String)]| match pair {
        [(url, title), (this, _)] if *this == here => format!("<a rel=\"prev\" href=\"{url}\">← {title}</a>"),
        [(this, _), (url, title)] if *this == here => format!("<a rel=\"next\" href=\"{url}\">{title} →</a>"),
        _ => String::new(),
    };
    pages.windows(2).map(link).collect()
}

/// Links to the sections of a page.
fn sections(events: &[Event<'_>]) -> String {
    let is_section =
        |at: &usize| matches!(events[*at], Event::Start(Tag::Heading { level: HeadingLevel::H2, .. }));
    let headings = (0..events.len()).filter(is_section).map(|at| text_of(&events[at..]));
    headings.map(|heading| format!("<a href=\"#{}\">{}</a>", anchor(&heading), escaped(heading))).collect()
}

fn render(path: &str, text: &str, paths: &[String], contents: &[Entry]) -> String {
    let events: Vec<Event<'_>> = Parser::new_ext(text, Options::ENABLE_TABLES).collect();
    let here = format!("/manual/{}", address(path));
    let frame = FRAME
        .replace("{title}", &escaped(text_of(&events)))
        .replace("{sidebar}", &sidebar(contents, &here))
        .replace("{sections}", &sections(&events))
        .replace("{neighbours}", &neighbours(contents, &here));
    let mut is_linked = true;
    let events = events.iter().cloned().enumerate().filter_map(|(at, mut event)| {
        match &mut event {
            Event::Start(Tag::Heading { id, .. }) => *id = Some(anchor(&text_of(&events[at..])).into()),
            Event::Start(Tag::Link { dest_url, .. }) => {
                let target = resolve(path, dest_url, paths);
                is_linked = target.is_some();
                *dest_url = target?.into();
            }
            Event::Start(Tag::Image { dest_url, .. }) => {
                *dest_url = resolve(path, dest_url, paths).unwrap_or_default().into()
            }
            Event::End(TagEnd::Link) if !is_linked => return None,
            _ => {}
        }
        Some(event)
    });
    let mut body = String::new();
    html::push_html(&mut body, events);
    // Wide tables and code scroll, which the keyboard must reach. An empty header cell heads nothing.
    let body = body
        .replace("<table>", "<table tabindex=\"0\">")
        .replace("<pre>", "<pre tabindex=\"0\">")
        .replace("<th></th>", "<td></td>");
    frame.replace("{body}", &body)
}
