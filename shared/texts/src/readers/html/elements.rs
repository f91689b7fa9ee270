//! The default display and parsing rules of HTML elements.

use html5ever::tokenizer::states::RawKind;
use html5ever::{LocalName, local_name as name};

/// Returns the tokenizer state for elements whose content is raw text rather than markup.
pub fn raw_text(name: &str) -> Option<RawKind> {
    match name {
        "script" => Some(RawKind::ScriptData),
        "style" | "noscript" | "iframe" | "noframes" => Some(RawKind::Rawtext),
        "title" | "textarea" => Some(RawKind::Rcdata),
        _ => None,
    }
}

/// Includes the metadata of SVG, MathML and Office, and ruby annotations (pronunciation).
#[rustfmt::skip]
pub fn is_never_shown(name: &str) -> bool {
    raw_text(name).is_some() || matches!(name,
        "template" | "datalist" | "object" | "video" | "audio" | "canvas" | "desc" | "metadata"
        | "annotation" | "annotation-xml" | "xml" | "rt" | "rp")
}

#[rustfmt::skip]
pub fn is_void(name: &str) -> bool {
    matches!(name,
        "area" | "base" | "br" | "col" | "embed" | "hr" | "img" | "input" | "link" | "meta" | "param"
        | "source" | "track" | "wbr")
}

/// Elements that break a line. All others are inline, including unknown ones.
#[rustfmt::skip]
pub fn is_block(name: &str) -> bool {
    matches!(name,
        "address" | "article" | "aside" | "blockquote" | "body" | "br" | "button" | "caption"
        | "center" | "dd" | "details" | "dialog" | "dir" | "div" | "dl" | "dt" | "fieldset"
        | "figcaption" | "figure" | "footer" | "form" | "h1" | "h2" | "h3" | "h4" | "h5" | "h6" | "header"
        | "hgroup" | "hr" | "input" | "legend" | "li" | "listing" | "main" | "math" | "menu" | "mi" | "mn"
        | "mo" | "mtext" | "nav" | "ol" | "optgroup" | "option" | "p" | "pre" | "search" | "section"
        | "select" | "summary" | "svg" | "table" | "td" | "text" | "th" | "tr" | "ul" | "xmp")
}

/// Whether browsers know an element of this name.
#[rustfmt::skip]
pub fn is_known(name: &str) -> bool {
    is_block(name) || is_void(name) || is_never_shown(name) || matches!(name,
        "a" | "abbr" | "b" | "bdi" | "bdo" | "big" | "cite" | "code" | "colgroup" | "del" | "dfn" | "em"
        | "font" | "head" | "html" | "i" | "ins" | "kbd" | "label" | "mark" | "nobr" | "picture" | "q"
        | "ruby" | "s" | "samp" | "small" | "span" | "strike" | "strong" | "sub" | "sup" | "tbody"
        | "tfoot" | "thead" | "time" | "tt" | "u" | "var")
}

/// Finds the outermost `open` element that a start tag closes.
pub fn implied_end<'a>(
    start: &str,
    open: impl DoubleEndedIterator<Item = &'a LocalName> + ExactSizeIterator,
) -> Option<usize> {
    let (closed, scope): (&[LocalName], &[LocalName]) = match start {
        "li" => (&[name!("li"), name!("p")], &[name!("ul"), name!("ol"), name!("table")]),
        "dt" | "dd" => (&[name!("dt"), name!("dd"), name!("p")], &[name!("dl"), name!("table")]),
        "td" | "th" => (&[name!("td"), name!("th")], &[name!("table")]),
        "tr" => (&[name!("tr"), name!("td"), name!("th")], &[name!("table")]),
        "tbody" | "tfoot" => (&[name!("thead"), name!("tbody"), name!("tr")], &[name!("table")]),
        "option" | "optgroup" => (&[name!("option")], &[name!("select")]),
        "rt" | "rp" | "rb" | "rtc" => (&[name!("rt"), name!("rp")], &[name!("ruby")]),
        "p" | "div" | "section" | "article" | "table" | "ul" | "ol" | "dl" | "blockquote" | "pre" | "h1"
        | "h2" | "h3" | "h4" | "h5" | "h6" => {
            (&[name!("p")], &[name!("table"), name!("button"), name!("object"), name!("template")])
        }
        _ => return None,
    };
    let inside = open.enumerate().rev().take_while(|(_, name)| !scope.contains(name));
    inside.filter(|(_, name)| closed.contains(name)).last().map(|(at, _)| at)
}
