//! Reader for LaTeX: extracts the prose, without commands, comments, formulas and citations.
//!
//! TeX is a programming language, and this does not run it. An unknown command is dropped and its arguments are kept. Only
//! short macros without arguments are expanded, once, where they are defined.

mod commands;

use crate::input::unpack::Budget;
use crate::input::{Refusal, Remark};
use crate::readers::script::Script;
use crate::records::writer::TextWriter;
use commands::Command;
use std::collections::BTreeMap;
use unicode_normalization::char::compose;

/// Longer macros, and further ones, are treated as unknown commands.
const MACRO_BYTES_MAX: usize = 100;
const MACROS_MAX: usize = 10_000;

type Macros<'a> = BTreeMap<&'a str, String>;

#[derive(Default)]
struct Source<'a> {
    rest: &'a str,
    text: String,
    accent: Option<char>,
    is_preamble: bool,
    /// Whether `"a` means "ä", as in babel's German.
    has_shorthands: bool,
    /// The open braces of a title in the preamble.
    title_depth: usize,
}

pub fn read(text: &str, budget: &Budget, out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
    let code = || text.lines().filter_map(|line| line.split('%').next());
    let is_preamble = code().any(|line| line.contains("\\begin{document}") && !line.contains("\\verb"));
    let has_shorthands = code().any(|line| {
        line.contains("german") && (line.contains("\\usepackage") || line.contains("\\documentclass"))
    });
    let (mut source, mut macros) =
        (Source { rest: text, is_preamble, has_shorthands, ..Source::default() }, Macros::new());
    while !source.rest.is_empty() {
        let before = source.rest.len();
        if let Some((name, body)) = source.step(&macros)
            && body.len() <= MACRO_BYTES_MAX
            && !body.contains('#')
            && macros.len() < MACROS_MAX
        {
            let mut body = Source { rest: body, ..Source::default() };
            while !body.rest.is_empty() {
                body.step(&macros);
            }
            macros.extend((body.text.len() <= MACRO_BYTES_MAX).then_some((name, body.text)));
        }
        budget.charge(source.text.len().saturating_sub(before - source.rest.len()))?;
        if !source.is_preamble || source.title_depth > 0 {
            out.push(&source.text)?;
        }
        source.text.clear();
    }
    Ok(vec![Remark::Latex])
}

/// The text of a value in BibTeX. Databases escape neither `5%` nor `$5`.
pub fn value(text: &str) -> String {
    if !text.contains(['\\', '{', '}', '$', '~']) {
        return text.to_owned();
    }
    let has_price =
        text.match_indices('$').any(|(at, _)| text[at + 1..].trim_start().starts_with(char::is_numeric));
    let has_formulas = !has_price && text.matches('$').count().is_multiple_of(2);

    let mut source = Source { rest: text, ..Source::default() };
    while let Some(next) = source.rest.chars().next() {
        if next == '%' || next == '$' && !has_formulas {
            source.text.push(next);
            source.rest = &source.rest[1..];
        } else {
            source.step(&Macros::new());
        }
    }
    source.text
}

impl<'a> Source<'a> {
    /// Converts one character or command. Returns the name and body of a macro that it defines.
    fn step(&mut self, macros: &Macros<'a>) -> Option<(&'a str, &'a str)> {
        match self.next()? {
            '\\' => return self.command(macros),
            '%' => {
                self.until("\n");
                self.rest = self.rest.trim_start_matches([' ', '\t']);
            }
            '$' => self.formula(),
            '{' => self.title_depth += usize::from(self.title_depth > 0),
            '}' => {
                (self.title_depth, self.accent) = (self.title_depth.saturating_sub(1), None);
                // Two arguments are two words, but `{\c c}{\~a}` is part of one.
                if self.rest.starts_with('{') && !self.rest[1..].starts_with(['\\', '}']) {
                    self.print(' ');
                }
            }
            '~' | '&' => self.print(' '),
            '"' if self.has_shorthands && self.rest.starts_with(['a', 'o', 'u', 'A', 'O', 'U']) => {
                self.accent = Some('\u{308}')
            }
            '"' if self.has_shorthands && self.eat("s") => self.print('ß'),
            '"' if self.has_shorthands && (self.eat("-") || self.eat("|")) => {}
            letter => self.print(letter),
        }
        None
    }

    fn command(&mut self, macros: &Macros<'a>) -> Option<(&'a str, &'a str)> {
        match self.name() {
            "begin" => self.environment(),
            "end" => {
                if self.group() == "document" {
                    // Another document may follow, if files were concatenated.
                    self.until("\\documentclass");
                    self.is_preamble = !self.rest.is_empty();
                }
                self.print('\n');
            }
            "(" => self.skip_formula("\\)"),
            "[" => self.skip_formula("\\]"),
            "endinput" => self.rest = "",
            "iffalse" => {
                while self
                    .next()
                    .is_some_and(|letter| letter != '\\' || !matches!(self.name(), "fi" | "else"))
                {
                }
            }
            // Both commands are only named, as in `\let\ifdraft\iffalse`.
            "let" => {
                for _ in 0..2 {
                    self.rest = self.rest.trim_start_matches(['=', ' ']);
                    if self.eat("\\") {
                        self.name();
                    }
                }
            }
            "verb" => {
                let delimiter = self.next()?.to_string();
                let code = self.until(&delimiter);
                self.text.push_str(code);
            }
            "newcommand" | "renewcommand" | "providecommand" | "def" | "gdef" => {
                let name = if self.eat("\\") { self.name() } else { self.group().trim_start_matches('\\') };
                self.rest = self.rest.trim_start_matches(|letter| !matches!(letter, '{' | '\n'));
                return Some((name, self.group()));
            }
            "title" | "subtitle" | "author" if self.is_preamble => {
                self.skip(0);
                self.title_depth = usize::from(self.eat("{"));
            }
            name @ ("textsuperscript" | "textsubscript") => {
                let end = self.rest.find(|letter: char| letter != '{' && !letter.is_ascii_digit())?;
                self.text.push_str(
                    &Script::of(&name[4..])
                        .unwrap_or_default()
                        .apply(self.rest[..end].trim_start_matches('{')),
                );
                self.rest = &self.rest[end..];
            }
            "item" | "par" => self.print('\n'),
            name if macros.contains_key(name) => self.text.push_str(&macros[name]),
            name => match commands::command(name) {
                Command::Text(text) => text.chars().for_each(|letter| self.print(letter)),
                Command::Accent(mark) => (self.accent, self.rest) = (Some(mark), self.rest.trim_start()),
                Command::Skip(arguments) => self.skip(arguments),
                Command::Inline => {}
            },
        }
        None
    }

    fn environment(&mut self) {
        let name = self.group();
        self.is_preamble &= name != "document";
        let arguments = commands::environment(name);
        self.skip(arguments.unwrap_or(0));
        if arguments.is_none()
            && matches!(name.trim_end_matches('*'), "equation" | "eqnarray" | "align" | "displaymath")
        {
            self.skip_formula(&format!("\\end{{{name}}}"));
        } else if arguments.is_none() || matches!(name, "verbatim" | "Verbatim" | "lstlisting" | "minted") {
            let content = self.until(&format!("\\end{{{name}}}"));
            self.text.extend(arguments.map(|_| content));
        }
    }

    /// Skips past `end`, but not beyond the paragraph: a macro such as `\ee` may have ended the formula.
    fn skip_formula(&mut self, end: &str) {
        while !self.eat(end) && !self.rest.starts_with("\n\n") && self.next().is_some() {}
    }

    /// Skips to the closing `$`, but not beyond the paragraph. Keeps the digit of `CO$_2$`.
    fn formula(&mut self) {
        let (is_display, start) = (self.eat("$"), self.rest);
        while let Some(letter) = self.next()
            && letter != '$'
            && !(letter == '\n' && self.rest.starts_with('\n'))
        {
            if letter == '\\' {
                self.next();
            }
        }
        let digits = start[..start.len() - self.rest.len()].trim_matches(['^', '_', '{', '}', '$']);
        if is_display && self.eat("$") || !start.starts_with(['^', '_']) || digits.parse::<u8>().is_err() {
            return self.print(' ');
        }
        let script = if start.starts_with('^') { Script::Super } else { Script::Sub };
        self.text.push_str(&script.apply(digits));
    }

    fn print(&mut self, letter: char) {
        let Some(mark) = self.accent.take() else { return self.text.push(letter) };
        match compose(if letter == 'ı' { 'i' } else { letter }, mark) {
            Some(composed) => self.text.push(composed),
            None => self.text.extend([letter, mark]),
        }
    }

    /// Takes a command's name. As in TeX, spaces after letters only end the name.
    fn name(&mut self) -> &'a str {
        let letters = self.rest.bytes().take_while(u8::is_ascii_alphabetic).count();
        let (name, rest) = self.rest.split_at(self.rest.ceil_char_boundary(letters.max(1)));
        self.rest = if letters > 0 { rest.trim_start_matches(['*', ' ']) } else { rest };
        name
    }

    /// Prints a space in place of so many arguments, and of the optional ones among them.
    fn skip(&mut self, arguments: usize) {
        for at in 0..arguments.max(1) {
            while let Some(inside) = self.rest.strip_prefix('[')
                && let Some(end) = inside.find(['[', ']']).filter(|end| inside[*end..].starts_with(']'))
            {
                self.rest = &inside[end + 1..];
            }
            if at < arguments {
                self.group();
            }
        }
        self.print(' ');
    }

    /// Takes an argument in braces, if one follows.
    fn group(&mut self) -> &'a str {
        self.rest = self.rest.trim_start();
        if !self.eat("{") {
            return "";
        }
        let (start, mut depth) = (self.rest, 1);
        while let Some(letter) = self.next() {
            match letter {
                '\\' => drop(self.next()),
                '{' => depth += 1,
                '}' if depth == 1 => return &start[..start.len() - self.rest.len() - 1],
                '}' => depth -= 1,
                _ => {}
            }
        }
        start
    }

    fn until(&mut self, end: &str) -> &'a str {
        let (before, rest) = self.rest.split_once(end).unwrap_or((self.rest, ""));
        self.rest = rest;
        before
    }

    fn eat(&mut self, start: &str) -> bool {
        self.rest.strip_prefix(start).map(|rest| self.rest = rest).is_some()
    }

    fn next(&mut self) -> Option<char> {
        self.rest.chars().next().inspect(|letter| self.rest = &self.rest[letter.len_utf8()..])
    }
}
