//! What common LaTeX commands and environments print.

pub enum Command {
    Text(&'static str),
    /// A combining mark for the next letter.
    Accent(char),
    /// Prints a space. So many arguments are not text.
    Skip(usize),
    /// Changes the font, possibly within a word.
    Inline,
}

#[rustfmt::skip]
pub fn command(name: &str) -> Command {
    use Command::{Accent, Inline, Skip, Text};
    match name {
        "`" => Accent('\u{300}'), "'" => Accent('\u{301}'), "^" => Accent('\u{302}'), "~" => Accent('\u{303}'),
        "=" => Accent('\u{304}'), "u" => Accent('\u{306}'), "." => Accent('\u{307}'), "\"" => Accent('\u{308}'),
        "r" => Accent('\u{30A}'), "H" => Accent('\u{30B}'), "v" => Accent('\u{30C}'), "d" => Accent('\u{323}'),
        "c" => Accent('\u{327}'), "k" => Accent('\u{328}'), "b" => Accent('\u{331}'),
        "ss" => Text("ß"), "ae" => Text("æ"), "AE" => Text("Æ"), "oe" => Text("œ"), "OE" => Text("Œ"),
        "o" => Text("ø"), "O" => Text("Ø"), "aa" => Text("å"), "AA" => Text("Å"), "l" => Text("ł"),
        "L" => Text("Ł"), "i" => Text("ı"), "j" => Text("j"), "dh" => Text("ð"), "DH" => Text("Ð"),
        "th" => Text("þ"), "TH" => Text("Þ"), "dj" => Text("đ"), "DJ" => Text("Đ"), "&" => Text("&"),
        "%" => Text("%"), "$" => Text("$"), "#" => Text("#"), "_" => Text("_"), "TeX" => Text("TeX"),
        "LaTeX" => Text("LaTeX"), "dots" | "ldots" => Text("…"),
        "textquotesingle" | "textquoteright" => Text("'"),
        "-" | "/" | "@" | "emph" | "textbf" | "textit" | "textsc" | "textsf" | "textsl" | "texttt"
        | "textrm" | "textup" | "textnormal" | "underline" | "mbox" | "em" | "bf" | "it" | "sc" | "rm"
        | "tt" | "bfseries" | "itshape" | "scshape" | "protect" | "relax" => Inline,
        "label" | "index" | "input" | "include" | "includegraphics" | "includepdf" | "url"
        | "href" | "bibitem" | "bibliography" | "bibliographystyle" | "addbibresource"
        | "documentclass" | "usepackage" | "vspace" | "hspace" | "color" | "textcolor"
        | "colorbox" | "cellcolor" | "rowcolor" | "pagestyle" | "thispagestyle"
        | "pagenumbering" | "selectlanguage" | "foreignlanguage" | "hypertarget" | "hyperlink"
        | "hypersetup" | "lstset" | "lstinputlisting" | "tikzset" | "captionsetup" | "cline"
        | "cmidrule" | "parbox" | "scalebox" | "raisebox" | "rotatebox" | "ensuremath"
        | "hyphenation" | "newcounter" | "stepcounter" | "texorpdfstring" | "fancyhead" | "fancyfoot"
        | "lhead" | "chead" | "rhead" | "lfoot" | "cfoot" | "rfoot" => Skip(1),
        "setlength" | "addtolength" | "setcounter" | "addtocounter" | "multicolumn"
        | "multirow" | "resizebox" | "rule" | "fontsize" | "newtheorem" | "markboth" => Skip(2),
        "newenvironment" | "renewenvironment" | "definecolor" | "addcontentsline" => Skip(3),
        "hyperref" => Skip(0),
        _ => Skip(usize::from(name.contains("cite") || name.ends_with("ref"))),
    }
}

/// The number of an environment's arguments that are not text, or `None` if its content is not text either.
#[rustfmt::skip]
pub fn environment(name: &str) -> Option<usize> {
    match name.trim_end_matches('*') {
        "equation" | "align" | "alignat" | "flalign" | "gather" | "multline" | "eqnarray" | "math"
        | "displaymath" | "tikzpicture" | "tikzcd" | "picture" | "pspicture" | "comment"
        | "filecontents" => None,
        "tabularx" | "tabulary" | "wrapfigure" | "list" => Some(2),
        "tabular" | "longtable" | "minipage" | "subfigure" | "multicols" | "column" | "spacing"
        | "thebibliography" | "otherlanguage" | "minted" => Some(1),
        _ => Some(0),
    }
}
