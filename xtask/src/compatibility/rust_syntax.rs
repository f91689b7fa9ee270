//! Writes the types and signatures of rustdoc's JSON as Rust, in the form that [`super::rust_program`] reads.
//!
//! `None` means that something has no public name.

use super::rust_program::IMPORTS;
use serde_json::Value;
use std::collections::BTreeMap;

const PRELUDE: &str = "AsMut AsRef Box Clone Copy Default DoubleEndedIterator Eq ExactSizeIterator Extend Fn FnMut \
    FnOnce From FromIterator Future Into IntoIterator Iterator Option Ord PartialEq PartialOrd Result Send Sized String \
    Sync TryFrom Vec";

/// Where an item is defined, and its kind. It identifies the item across crates.
pub type Definition = (String, String);

pub fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

/// The name and the content of an enum's variant.
pub fn variant(value: &Value) -> (&str, &Value) {
    let first = value.as_object().and_then(|object| object.iter().next());
    first.map_or((value.as_str().unwrap_or_default(), &Value::Null), |(name, content)| (name, content))
}

pub fn definition(documentation: &Value, id: &Value) -> Option<Definition> {
    let summary = &documentation["paths"][id.to_string()];
    let path: Vec<&str> = items(&summary["path"]).iter().filter_map(Value::as_str).collect();
    Some((path.join("::"), summary["kind"].as_str()?.to_owned()))
}

/// The public path of a dependency's item. Rustdoc knows only where it is defined, often in a private module.
fn foreign(path: &str) -> Option<String> {
    let parts: Vec<&str> = path.split("::").collect();
    // A message of the protocol may carry such a type, which stays free to change.
    if crate::packages::INTERNAL_CRATES
        .iter()
        .any(|name| name.strip_prefix("wordraft-") == parts.first().copied())
    {
        return None;
    }

    let public = match parts[..] {
        ["core", "sync", "atomic", name] => format!("std::sync::atomic::{name}"),
        ["core" | "alloc" | "std", module, .., name] => {
            let is_alias = name == "Result" && module != "result";
            let is_in_prelude = PRELUDE.split(' ').any(|known| known == name) && !is_alias;
            if is_in_prelude { name.to_owned() } else { format!("std::{module}::{name}") }
        }
        ["redb", .., name @ ("FileBackend" | "InMemoryBackend")] => format!("redb::backends::{name}"),
        ["tokio", module, .., name] => format!("tokio::{module}::{name}"),
        ["serde_core", "de", .., name] => format!("serde::de::{name}"),
        ["serde_core", .., name] => format!("serde::{name}"),
        [first, .., name] => format!("{first}::{name}"),
        _ => return None,
    };
    Some(if IMPORTS.contains(&public.as_str()) { (*parts.last()?).to_owned() } else { public })
}

fn join(parts: impl Iterator<Item = Option<String>>, separator: &str) -> Option<String> {
    Some(parts.collect::<Option<Vec<_>>>()?.join(separator))
}

/// `start`, the list and `end`, or nothing if the list is empty.
pub fn enclosed(start: &str, list: &[String], end: &str) -> String {
    if list.is_empty() { String::new() } else { format!("{start}{}{end}", list.join(",")) }
}

#[derive(Clone)]
pub struct Syntax<'a> {
    pub documentation: &'a Value,
    /// The public path of each item of our crates, if it has one.
    pub paths: &'a BTreeMap<Definition, Option<String>>,
    /// The type that is written as `Self`.
    pub this: String,
}

impl Syntax<'_> {
    pub fn kind(&self, kind: &Value) -> Option<String> {
        let written = match variant(kind) {
            ("resolved_path", path) => self.path(path)?,
            ("primitive", name) if name == "never" => return None,
            ("generic" | "primitive", name) => name.as_str()?.to_owned(),
            ("tuple", kinds) if items(kinds).len() == 1 => format!("({},)", self.kinds(kinds)?),
            ("tuple", kinds) => format!("({})", self.kinds(kinds)?),
            ("slice", item) => format!("[{}]", self.kind(item)?),
            ("array", array) => format!("[{};{}]", self.kind(&array["type"])?, array["len"].as_str()?),
            ("borrowed_ref", reference) => {
                let lifetime = reference["lifetime"].as_str().map(|name| format!("{name} "));
                let mutable = if reference["is_mutable"] == true { "mut " } else { "" };
                let target = self.kind(&reference["type"])?;
                let target = if target.contains('+') { format!("({target})") } else { target };
                format!("&{}{mutable}{target}", lifetime.unwrap_or_default())
            }
            ("impl_trait", bounds) => format!("impl {}", self.bounds(bounds)?),
            ("dyn_trait", object) => {
                let traits = items(&object["traits"]).iter().map(|bound| self.trait_bound(bound));
                let lifetime = object["lifetime"].as_str().map(|name| Some(name.to_owned()));
                format!("dyn {}", join(traits.chain(lifetime), "+")?)
            }
            ("function_pointer", function) => {
                let inputs = items(&function["sig"]["inputs"]).iter().map(|input| self.kind(&input[1]));
                format!("fn({}){}", join(inputs, ",")?, self.arrow(&function["sig"]["output"])?)
            }
            ("qualified_path", path) => {
                let (owner, bound) = (self.kind(&path["self_type"])?, self.path(&path["trait"])?);
                format!("<{owner} as {bound}>::{}", path["name"].as_str()?)
            }
            _ => return None,
        };
        Some(if written == self.this { "Self".to_owned() } else { written })
    }

    fn kinds(&self, kinds: &Value) -> Option<String> {
        join(items(kinds).iter().map(|kind| self.kind(kind)), ",")
    }

    fn arrow(&self, output: &Value) -> Option<String> {
        Some(if output.is_null() { String::new() } else { format!("->{}", self.kind(output)?) })
    }

    pub fn path(&self, path: &Value) -> Option<String> {
        let definition = definition(self.documentation, &path["id"])?;
        let name = self.paths.get(&definition).map_or_else(|| foreign(&definition.0), Clone::clone)?;
        let (form, list) = variant(&path["args"]);
        if form == "parenthesized" {
            return Some(format!("{name}({}){}", self.kinds(&list["inputs"])?, self.arrow(&list["output"])?));
        }
        let arguments = items(&list["args"]).iter().map(|argument| match variant(argument) {
            ("type", kind) => self.kind(kind),
            ("const", constant) => constant["expr"].as_str().map(str::to_owned),
            (_, lifetime) => lifetime.as_str().map(str::to_owned),
        });
        let constraints = items(&list["constraints"]).iter().map(|constraint| {
            let name = constraint["name"].as_str()?;
            match variant(&constraint["binding"]) {
                ("equality", term) => Some(format!("{name}={}", self.kind(&term["type"])?)),
                (_, bounds) => Some(format!("{name}:{}", self.bounds(bounds)?)),
            }
        });
        Some(name + &enclosed("<", &arguments.chain(constraints).collect::<Option<Vec<_>>>()?, ">"))
    }

    pub fn bounds(&self, bounds: &Value) -> Option<String> {
        let written = items(bounds).iter().filter_map(|bound| match variant(bound) {
            ("trait_bound", bound) => Some(self.trait_bound(bound)),
            ("outlives", lifetime) => Some(lifetime.as_str().map(str::to_owned)),
            _ => None,
        });
        join(written, "+")
    }

    fn trait_bound(&self, bound: &Value) -> Option<String> {
        let maybe = if bound["modifier"] == "maybe" { "?" } else { "" };
        Some(format!("{}{maybe}{}", binder(bound), self.path(&bound["trait"])?))
    }

    /// `<'a,T>`, and ` where T:Bound`.
    pub fn generics(&self, generics: &Value) -> Option<(String, String)> {
        let (mut names, mut predicates) = (Vec::new(), Vec::new());
        for parameter in items(&generics["params"]) {
            let name = parameter["name"].as_str()?;
            match variant(&parameter["kind"]) {
                ("type", kind) if kind["is_synthetic"] == true => {}
                ("const", constant) => names.push(format!("const {name}:{}", self.kind(&constant["type"])?)),
                (_, kind) => {
                    names.push(name.to_owned());
                    let bounds = self.bounds(&kind["bounds"])?;
                    predicates.extend((!bounds.is_empty()).then(|| format!("{name}:{bounds}")));
                }
            }
        }
        for predicate in
            items(&generics["where_predicates"]).iter().filter_map(|it| it.get("bound_predicate"))
        {
            let (kind, bounds) = (self.kind(&predicate["type"])?, self.bounds(&predicate["bounds"])?);
            predicates.push(format!("{}{kind}:{bounds}", binder(predicate)));
        }
        Some((enclosed("<", &names, ">"), enclosed(" where ", &predicates, "")))
    }

    pub fn kind_or_any(&self, kind: &Value) -> String {
        self.kind(kind).unwrap_or_else(|| "_".to_owned())
    }

    /// A function as its callers see it.
    pub fn call(&self, name: &str, function: &Value) -> Option<String> {
        let (generics, predicates) = self.generics(&function["generics"])?;
        let inputs = items(&function["sig"]["inputs"]).iter().map(|input| self.kind_or_any(&input[1]));
        let inputs = inputs.collect::<Vec<_>>().join(", ");
        let output = &function["sig"]["output"];
        let mut result = if output.is_null() { "()".to_owned() } else { self.result(output) };
        if function["header"]["is_async"] == true {
            result = format!("impl Future<Output={result}>");
        }
        let arrow = if result == "()" { String::new() } else { format!(" -> {result}") };
        Some(format!("::{name}{generics}({inputs}){arrow}{predicates}"))
    }

    /// Of an opaque type, the program can check only a trait that has trait objects.
    fn result(&self, output: &Value) -> String {
        let first = self.path(&output["impl_trait"][0]["trait_bound"]["trait"]);
        let has_objects = |bound: &String| {
            ["Iterator", "DoubleEndedIterator", "ExactSizeIterator", "Future"]
                .iter()
                .any(|it| bound.starts_with(it))
        };
        let opaque = first.filter(has_objects).map(|bound| format!("impl {bound}"));
        let written = opaque.or_else(|| self.kind(output).filter(|it| !it.starts_with("impl ")));
        written.filter(|it| it.rfind("impl ").unwrap_or(0) == 0).unwrap_or_else(|| "_".to_owned())
    }

    /// A required method, as those who implement the trait write it.
    pub fn method(&self, name: &str, function: &Value) -> Option<String> {
        let (generics, predicates) = self.generics(&function["generics"])?;
        let inputs = items(&function["sig"]["inputs"]).iter().map(|input| {
            Some(format!("{}:{}", if input[0] == "self" { "self" } else { "_" }, self.kind(&input[1])?))
        });
        let (inputs, arrow) = (join(inputs, ",")?, self.arrow(&function["sig"]["output"])?);
        let body = if arrow.starts_with("->impl Future") { "async{todo!()}" } else { "todo!()" };
        Some(format!("fn {name}{generics}({inputs}){arrow}{predicates}{{{body}}}"))
    }
}

/// `for<'a>`.
fn binder(bound: &Value) -> String {
    let names =
        items(&bound["generic_params"]).iter().filter_map(|it| it["name"].as_str().map(str::to_owned));
    enclosed("for<", &names.collect::<Vec<_>>(), ">")
}
