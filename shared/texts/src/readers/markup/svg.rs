//! Reader for SVG: extracts the text that is drawn, including labels in embedded HTML.

use super::parser::{Element, Node, Parser};
use super::spacing;
use crate::input::Refusal;
use crate::readers::css::{Display, Styles};
use crate::readers::html;
use crate::records::writer::TextWriter;

#[derive(Default)]
struct OpenElement {
    has_text: bool,
    is_block: bool,
    /// For a `switch`, whether one of its alternatives has been read.
    has_chosen: Option<bool>,
}

#[derive(Default)]
struct Drawing {
    styles: Styles,
    open: Vec<OpenElement>,
    /// The horizontal positions of the next letters.
    positions: String,
}

pub fn read(root: &Element, parser: &mut Parser<'_>, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let mut drawing = Drawing::default();
    drawing.start(root, parser, out)?;
    let mut is_root_styled = false;
    while let Some(node) = parser.next()? {
        // The root precedes the style sheet, whose selectors often start with its id.
        if !is_root_styled && drawing.open.len() == 1 && !drawing.styles.is_empty() {
            is_root_styled = true;
            drawing.styles.leave();
            drawing.open.clear();
            drawing.start(root, parser, out)?;
        }
        match node {
            Node::Start(element) => drawing.start(&element, parser, out)?,
            Node::End => {
                drawing.styles.leave();
                if drawing.open.pop().is_some_and(|own| own.is_block) {
                    out.end_line()?;
                }
            }
            Node::Text(text) => {
                if drawing.open.last().is_some_and(|own| own.has_text) && drawing.styles.current().is_shown()
                {
                    out.push_collapsed(&spacing::restore(text, &std::mem::take(&mut drawing.positions)))?;
                }
            }
        }
    }
    Ok(())
}

impl Drawing {
    fn start(
        &mut self,
        element: &Element,
        parser: &mut Parser<'_>,
        out: &mut TextWriter<'_>,
    ) -> Result<(), Refusal> {
        let (name, attributes) = (&*element.name, element.attributes());
        let attributes: Vec<(&str, &str)> =
            attributes.iter().map(|(name, value)| (*name, &**value)).collect();
        let value = |name| attributes.iter().find(|own| own.0 == name).map(|own| own.1);
        self.styles.allow(element.bytes());
        if name == "style" {
            let sheet = parser.content()?;
            self.styles.allow(sheet.len());
            return self.styles.add(&sheet, value("media").unwrap_or_default());
        }
        if matches!(name, "title" | "desc" | "metadata" | "script")
            || value("requiredExtensions").is_some_and(|own| !own.contains("w3.org"))
            || value("systemLanguage").is_some_and(|own| !own.contains("en"))
            || self
                .open
                .last_mut()
                .and_then(|own| own.has_chosen.as_mut())
                .is_some_and(|own| std::mem::replace(own, true))
        {
            return parser.skip();
        }
        let declaration = |name| Some(format!("{name}:{};", value(name)?));
        let defaults: String = ["display", "visibility"].into_iter().filter_map(declaration).collect();
        let display = self.styles.enter(name, &attributes, &defaults)?.display;
        let is_label = matches!(name, "text" | "foreignobject" | "flowpara" | "flowdiv" | "textarea");
        let is_block = display != Display::None
            && (is_label || html::is_block(name) || name != "tspan" && display != Display::Inline);
        if is_block {
            out.end_line()?;
        } else if value("y").is_some() || value("x").is_some() && value("dy").is_some() {
            out.push_collapsed(" ")?;
        }
        value("x").unwrap_or_default().clone_into(&mut self.positions);
        let has_text = is_label || self.open.last().is_some_and(|own| own.has_text);
        self.open.push(OpenElement { has_text, is_block, has_chosen: (name == "switch").then_some(false) });
        Ok(())
    }
}
