//! Turns the listing of the Rust API into a program that uses every line, and compiles it against today's crates.
//!
//! The compiler decides what is compatible, so an alias for a renamed type or a more general parameter passes. Under the
//! path of a module, type or trait, the lines are:
//!
//! | line | meaning |
//! |---|---|
//! | `::Name` | a re-export or an alias |
//! | `::NAME: T` | a constant, or a variant without fields |
//! | `::name<T>(A, B) -> R where P` | a function, or a tuple variant |
//! | `.field: T`, `::Variant.field: T` | a field |
//! | `matches {a,b}`, `matches ::A{} \| ::B{0:_}` | all fields, or all variants with their fields |
//! | `implements A+B` | traits |
//! | `can be implemented where P {ITEMS}` | the required items of a trait |
//! | `impl<T> for TYPE where P` | what `Self` is in the lines nested in it |
//!
//! `, `, `: ` and ` -> ` never occur inside a type, and `_` is a type that has no public name.

use super::listing::Listing;
use crate::workspace::Workspace;
use anyhow::{Context, ensure};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// Imported by the program, so that the listing needs only their names.
pub const IMPORTS: [&str; 9] = [
    "bytes::Bytes",
    "serde::Serialize",
    "serde::de::DeserializeOwned",
    "std::borrow::Cow",
    "std::collections::BTreeMap",
    "std::collections::BTreeSet",
    "std::fmt::Debug",
    "std::fmt::Display",
    "std::hash::Hash",
];

pub struct Library {
    pub package_id: String,
    metadata: PathBuf,
}

/// The libraries that clippy has checked, and their dependencies, by the name of the crate.
pub fn libraries(messages: &[Value]) -> BTreeMap<String, Library> {
    let library = |message: &Value| {
        // What a build script or a macro depends on also has an .rlib.
        let [file] = message["filenames"].as_array()?.as_slice() else { return None };
        let is_library = message["target"]["kind"][0] == "lib" && message["profile"]["test"] == false;
        let metadata = file.as_str().filter(|file| is_library && file.ends_with(".rmeta"))?.into();
        let library = Library { package_id: message["package_id"].as_str()?.to_owned(), metadata };
        Some((message["target"]["name"].as_str()?.to_owned(), library))
    };
    messages.iter().filter_map(library).collect()
}

/// The lines that do not compile, each with the compiler's first error.
pub fn errors(
    workspace: &Workspace,
    libraries: &BTreeMap<String, Library>,
    listing: &Listing,
) -> anyhow::Result<Vec<String>> {
    let lines: Vec<&Vec<String>> = listing.0.iter().collect();
    let mut program = String::new();
    for (index, line) in lines.iter().enumerate() {
        let code = function(line).with_context(|| format!("cannot understand {}", line.join(" ")))?;
        program += &format!("fn line_{index}{code}\n");
    }
    program += &format!("use {{{}}};\nfn any<T>() -> T {{ loop {{}} }}\n", IMPORTS.join(", "));
    let folder = workspace.emptied("compatibility/rust")?;
    std::fs::write(folder.join("program.rs"), program)?;

    let mut rustc = workspace.command(std::env::var_os("RUSTC").unwrap_or("rustc".into()));
    rustc.current_dir(folder).args(["program.rs", "--edition=2024", "--crate-type=lib", "--emit=metadata"]);
    rustc.args(["--cap-lints=allow", "--error-format=short", "--color=never"]);
    for folder in libraries.values().filter_map(|it| it.metadata.parent()).collect::<BTreeSet<_>>() {
        rustc.arg(format!("-Ldependency={}", folder.display()));
    }
    rustc.args(libraries.iter().map(|(name, it)| format!("--extern={name}={}", it.metadata.display())));
    let output = rustc.output().context("cannot start rustc")?;

    let (messages, mut errors) = (String::from_utf8_lossy(&output.stderr), BTreeMap::new());
    let located = |message: &str| {
        let (number, rest) = message.strip_prefix("program.rs:")?.split_once(':')?;
        Some((*lines.get(number.parse::<usize>().ok()? - 1)?, rest.split_once(' ')?.1.to_owned()))
    };
    for (line, error) in messages.lines().filter_map(located) {
        errors.entry(line.as_slice()).or_insert(error);
    }
    ensure!(output.status.success() || !errors.is_empty(), "rustc failed:\n{messages}");
    let outermost =
        errors.iter().filter(|(line, _)| (1..line.len()).all(|end| !errors.contains_key(&line[..end])));
    Ok(outermost.map(|(line, error)| format!("{}\n      {error}", line.join(" "))).collect())
}

/// The code that uses a line: a function without its name.
fn function(line: &[String]) -> Option<String> {
    let (path, scope, member) = match line {
        [path] => return Some(format!("() {{ use ::{path} as _; }}")),
        [_, scope] if is_scope(scope) => return Some("() {}".to_owned()),
        [path, member] => (path, None, member),
        [path, scope, member] => (path, Some(scope), member),
        _ => return None,
    };
    if let Some(rest) = member.strip_prefix("can be implemented") {
        return Some(format!(
            "() {{ struct Own<This>(This); impl<This: {path}> {path} for Own<This>{rest} }}"
        ));
    }
    let (scope, scope_bounds) = scope.map_or(("", ""), |scope| split(scope, " where "));
    let (generics, this) = scope.strip_prefix("impl").map_or(("", path.as_str()), |it| split(it, " for "));
    let owner = if scope.is_empty() { path.clone() } else { format!("<{this}>") };
    let (member, own_bounds) = split(member, " where ");
    let (name, kind) = split(member, ": ");
    let mut generics: Vec<&str> = parameters(generics).collect();

    let (signature, body) = if let Some(traits) = member.strip_prefix("implements ") {
        // A bound cannot leave out the lifetime of a reference.
        let traits = traits.replace('&', "&'static ").replace("&'static '", "&'");
        (format!("(it: Self) -> impl {traits}"), "it".to_owned())
    } else if let Some(patterns) = member.strip_prefix("matches ") {
        let arm =
            |pattern| if pattern == "_" { "_ => {}".to_owned() } else { format!("{path}{pattern} => {{}}") };
        let arms: String = patterns.split(" | ").map(arm).collect();
        ("(it: &Self)".to_owned(), format!("match it {{ {arms} }}"))
    } else if let Some((name, rest)) = member.split_once('(').filter(|_| kind.is_empty()) {
        let (name, own) = name.split_at(name.find('<').unwrap_or(name.len()));
        generics.extend(parameters(own));
        let named = parameters(own).filter(|it| !it.starts_with('\''));
        let named: Vec<&str> = named.map(|it| split(it.trim_start_matches("const "), ":").0).collect();
        call(&format!("{owner}{name}::<{}>", named.join(",")), rest)?
    } else if let Some((variant, field)) = name.split_once('.') {
        let pattern = format!("{path}{variant} {{ {field}: it, .. }}");
        (
            "(it: &Self)".to_owned(),
            format!("if let {pattern} = it {{ let _: *const {kind} = &raw const *it; }}"),
        )
    } else if kind.is_empty() {
        ("()".to_owned(), format!("use ::{path}{name} as _;"))
    } else {
        ("()".to_owned(), format!("let _: {kind} = {owner}{name};"))
    };
    generics.sort_by_key(|name| !name.starts_with('\''));
    let bounds: Vec<&str> = [scope_bounds, own_bounds].into_iter().filter(|it| !it.is_empty()).collect();
    let code = format!("<{}>{signature} where {} {{ {body} }}", generics.join(","), bounds.join(","));
    Some(replace_self(&code, this))
}

/// The parameters and the body of a function that calls `function`. `rest` is `A, B) -> R`.
fn call(function: &str, rest: &str) -> Option<(String, String)> {
    let (inputs, result) = split(rest, " -> ");
    let (mut parameters, mut arguments) = (Vec::new(), Vec::new());
    for (index, kind) in inputs.strip_suffix(')')?.split_terminator(", ").enumerate() {
        parameters.extend((kind != "_").then(|| format!("a{index}: {kind}")));
        arguments.push(if kind == "_" { "any()".to_owned() } else { format!("a{index}") });
    }
    let call = format!("{function}({})", arguments.join(", "));
    let body = match result.strip_prefix("impl ") {
        Some(bound) => format!("let _: &dyn {bound} = &{call};"),
        None if result.is_empty() => format!("{call};"),
        None => format!("let _: {result} = {call};"),
    };
    Some((format!("({})", parameters.join(", ")), body))
}

fn is_scope(line: &str) -> bool {
    line.starts_with("impl<") || line.starts_with("impl ")
}

fn split<'a>(text: &'a str, separator: &str) -> (&'a str, &'a str) {
    text.split_once(separator).unwrap_or((text, ""))
}

/// The parts of `<'a,T>`.
fn parameters(generics: &str) -> impl Iterator<Item = &str> {
    generics.trim_matches(['<', '>']).split_terminator(',')
}

fn replace_self(code: &str, this: &str) -> String {
    let is_separator = |letter: char| !letter.is_alphanumeric() && letter != '_';
    let replace = |word: &str| match word.trim_end_matches(is_separator) {
        "Self" => word.replacen("Self", this, 1),
        _ => word.to_owned(),
    };
    code.split_inclusive(is_separator).map(replace).collect()
}
