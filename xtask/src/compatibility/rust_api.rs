//! Lists the public API of the offered crates, from rustdoc's JSON. Hidden items count, since they keep released names. Modules
//! named `internal` do not.

use super::listing::Listing;
use super::rust_program::Library;
use super::rust_syntax::{Definition, Syntax, definition, items, variant};
use crate::packages::CRATES;
use crate::workspace::{Workspace, check, output_of};
use anyhow::{Context, ensure};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The format of rustdoc's JSON that this module reads, and a compiler that writes it.
const FORMAT: (u64, &str) = (57, "1.95");

/// Traits that programs do not name.
const INTERNAL_TRAITS: [&str; 3] = ["Drop", "StructuralPartialEq", "TrivialClone"];

/// Only the names of these traits are listed. The first changes with a feature, and the second has a blanket implementation.
const NAMED_TRAITS: [&str; 2] = ["questions::Registry", "questions::Spool"];

/// The protocol's messages may gain variants: a driver passes them on without looking.
const OPEN_ENUMS: [&str; 11] = [
    "node::api::Reply",
    "node::api::Request",
    "node::state_machine::Change",
    "node::state_machine::Command",
    "node::wire::peer::BlockMessage",
    "node::wire::peer::Gossip",
    "node::wire::peer::PeerMessage",
    "node::wire::peer::Proposal",
    "node::wire::peer::TaskMessage",
    "session::frames::ClientFrame",
    "session::frames::RelayFrame",
];

/// The listing is compiled with the feature `mutations`, which gives these one more field.
const WITH_MUTATION: [&str; 2] = ["node::NodeConfig", "raft::Config"];

/// Whether this rustdoc writes the format that [`list`] reads. It documents an empty crate to find out.
pub fn can_list(workspace: &Workspace) -> bool {
    let mut rustdoc = workspace.command("rustdoc");
    rustdoc.env("RUSTC_BOOTSTRAP", "1").args([
        "-",
        "-Zunstable-options",
        "--output-format=json",
        "--output=-",
    ]);
    let documentation = output_of(&mut rustdoc).and_then(|json| serde_json::from_str::<Value>(&json).ok());
    documentation.is_some_and(|documentation| documentation["format_version"] == FORMAT.0)
}

pub fn list(workspace: &Workspace, libraries: &BTreeMap<String, Library>) -> anyhow::Result<Listing> {
    let crates = document(workspace, libraries)?;
    let mut exports = Vec::new();
    for documentation in &crates {
        let root = item(documentation, &documentation["root"]);
        let name = root["name"].as_str().context("a crate has no name")?;
        exports.push(Export { path: name.to_owned(), documentation, item: root, is_hidden: false });
        add_exports(&mut exports, documentation, root, name);
    }
    // An item is listed in full under its best path, and as a name under the others.
    exports.sort_by_key(|export| (export.is_hidden, export.path.matches("::").count(), export.path.clone()));
    let mut paths: BTreeMap<Definition, Option<String>> = crates.iter().flat_map(own_definitions).collect();
    for export in &exports {
        if let Some(path) = export.definition().and_then(|definition| paths.get_mut(&definition)) {
            path.get_or_insert_with(|| export.path.clone());
        }
    }
    let mut lister = Lister { listing: Listing::default(), seen: BTreeSet::new() };
    for export in &exports {
        let best = export.definition().and_then(|definition| paths.get(&definition)?.as_ref());
        let syntax = Syntax { documentation: export.documentation, paths: &paths, this: String::new() };
        lister.export(&syntax, export, best == Some(&export.path));
    }
    Ok(lister.listing)
}

fn document(workspace: &Workspace, libraries: &BTreeMap<String, Library>) -> anyhow::Result<Vec<Value>> {
    // Only rustdoc gets RUSTC_BOOTSTRAP: build scripts watch it, and everything would be compiled again.
    let rustdoc = workspace.emptied("compatibility/rustdoc")?.join("rustdoc");
    std::fs::write(&rustdoc, "#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc \"$@\"\n")?;
    crate::os::make_executable(&rustdoc)?;
    let flags = "-Zunstable-options --output-format=json --document-hidden-items --cap-lints=allow";
    let packages = CRATES.into_iter().chain(["wordraft-shared"]);
    // Selecting only these packages leaves out the features that are for this project's tests.
    let mut cargo = workspace.cargo(&["doc", "--locked", "--lib", "--no-deps"]);
    cargo.args(packages.clone().flat_map(|name| ["--package", name]));
    check(cargo.env("RUSTDOC", rustdoc).env("RUSTDOCFLAGS", flags))?;
    let read = |package: &str| {
        let found =
            libraries.iter().find(|(_, library)| library.package_id.contains(&format!("#{package}@")));
        let (name, _) = found.with_context(|| format!("{package} has no library"))?;
        let file = workspace.target().join(format!("doc/{name}.json"));
        let json = std::fs::read(&file).with_context(|| format!("cannot read {}", file.display()))?;
        let documentation: Value = serde_json::from_slice(&json)?;
        ensure!(
            documentation["format_version"] == FORMAT.0,
            "this rustdoc writes another JSON format: record with Rust {}, or update FORMAT in {}",
            FORMAT.1,
            file!()
        );
        Ok(documentation)
    };
    packages.map(read).collect()
}

/// Null for the items of other crates.
fn item<'a>(documentation: &'a Value, id: &Value) -> &'a Value {
    &documentation["index"][id.to_string()]
}

/// The public items among these, without those for one kind of processor: the listing must compile everywhere.
fn offered<'a>(documentation: &'a Value, ids: &'a Value) -> impl Iterator<Item = &'a Value> {
    let all = items(ids).iter().map(|id| item(documentation, id));
    all.filter(|item| !item.is_null() && !has_attribute(item, "target_arch"))
}

fn has_attribute(item: &Value, text: &str) -> bool {
    item["attrs"].to_string().contains(text)
}

fn own_definitions(documentation: &Value) -> impl Iterator<Item = (Definition, Option<String>)> {
    let all = documentation["index"].as_object().into_iter().flatten();
    let own = all.filter(|(_, item)| item["crate_id"] == 0);
    own.filter_map(|(_, item)| Some((definition(documentation, &item["id"])?, None)))
}

struct Export<'a> {
    path: String,
    documentation: &'a Value,
    item: &'a Value,
    is_hidden: bool,
}

impl Export<'_> {
    fn definition(&self) -> Option<Definition> {
        definition(self.documentation, &self.item["id"])
    }
}

fn add_exports<'a>(exports: &mut Vec<Export<'a>>, documentation: &'a Value, module: &'a Value, path: &str) {
    for entry in offered(documentation, &module["inner"]["module"]["items"]) {
        let (name, item) = match variant(&entry["inner"]) {
            ("use", import) if import["is_glob"] == true => {
                add_exports(exports, documentation, item(documentation, &import["id"]), path);
                continue;
            }
            ("use", import) => (&import["name"], item(documentation, &import["id"])),
            ("module", module) if module["is_stripped"] == true => continue,
            _ => (&entry["name"], entry),
        };
        let Some(name) = name.as_str().filter(|name| *name != super::INTERNAL) else { continue };
        let path = format!("{path}::{name}");
        add_exports(exports, documentation, item, &path);
        exports.push(Export { path, documentation, item, is_hidden: has_attribute(entry, "doc(hidden)") });
    }
}

struct Lister {
    listing: Listing,
    /// The implementations that are listed, by their location. Rustdoc has them under each type that they mention.
    seen: BTreeSet<*const Value>,
}

impl Lister {
    fn export(&mut self, syntax: &Syntax, export: &Export, is_best_path: bool) {
        let (kind, content) = variant(&export.item["inner"]);
        if kind == "module" || is_best_path && matches!(kind, "struct" | "enum" | "trait") {
            let line = self.listing.add(&[], &export.path);
            match kind {
                "module" => {}
                "trait" if NAMED_TRAITS.contains(&export.path.as_str()) => {}
                "trait" => self.of_trait(syntax, &line, content),
                _ => self.of_type(syntax, &line, export.item),
            }
        } else if let Some((module, name)) = export.path.rsplit_once("::") {
            let line = self.listing.add(&[], module);
            self.listing.add(&line, value(syntax, name, export.item).unwrap_or_else(|| format!("::{name}")));
        }
    }

    /// Returns the line under which `Self` is this type, and the syntax there.
    fn scope<'a>(
        &mut self,
        syntax: &Syntax<'a>,
        line: &[String],
        this: String,
        (generics, predicates): (String, String),
    ) -> (Vec<String>, Syntax<'a>) {
        let line = match this == line[0] && generics.is_empty() {
            true => line.to_vec(),
            false => self.listing.add(line, format!("impl{generics} for {this}{predicates}")),
        };
        (line, Syntax { this, ..syntax.clone() })
    }

    fn of_type(&mut self, syntax: &Syntax, line: &[String], item: &Value) {
        let (_, content) = variant(&item["inner"]);
        if let Some(generics) = syntax.generics(&content["generics"]) {
            let this = format!("{}{}", line[0], generics.0.replace("const ", "").replace(":usize", ""));
            let (line, syntax) = self.scope(syntax, line, this, generics);
            for member in fields(&syntax, "", &content["kind"]).into_iter().chain(variants(&syntax, content))
            {
                self.listing.add(&line, member);
            }
            if let Some(patterns) = exhaustive_match(syntax.documentation, &line[0], item) {
                self.listing.add(&line, patterns);
            }
        }
        let mut traits: BTreeMap<Vec<String>, BTreeSet<String>> = BTreeMap::new();
        for implementation in offered(syntax.documentation, &content["impls"]) {
            if self.seen.insert(implementation)
                && let Some((line, name)) =
                    self.implementation(syntax, line, &implementation["inner"]["impl"])
            {
                traits.entry(line).or_default().insert(name);
            }
        }
        for (line, names) in traits {
            self.listing.add(&line, format!("implements {}", Vec::from_iter(names).join("+")));
        }
    }

    /// Lists inherent items. Returns a trait with its scope, since the traits of a scope share one line.
    fn implementation(
        &mut self,
        syntax: &Syntax,
        line: &[String],
        block: &Value,
    ) -> Option<(Vec<String>, String)> {
        let (this, mut generics) = (syntax.kind(&block["for"])?, syntax.generics(&block["generics"])?);
        if block["trait"].is_null() {
            let (line, syntax) = self.scope(syntax, line, this, generics);
            self.values(&syntax, &line, &block["items"]);
            return None;
        }
        let mut name = Syntax { this: this.clone(), ..syntax.clone() }.path(&block["trait"])?;
        let is_wanted = match block["is_synthetic"] == true {
            true => matches!(name.as_str(), "Send" | "Sync") && generics.0.is_empty(),
            false => block["blanket_impl"].is_null() && !INTERNAL_TRAITS.iter().any(|it| name.ends_with(it)),
        };
        if name == "serde::de::Deserialize<'de>" && generics.0 == "<'de>" {
            (name, generics) = ("DeserializeOwned".to_owned(), Default::default());
        }
        (is_wanted && block["is_negative"] == false)
            .then(|| (self.scope(syntax, line, this, generics).0, name))
    }

    fn of_trait(&mut self, syntax: &Syntax, line: &[String], content: &Value) {
        let generics = ("<This>".to_owned(), format!(" where This:{}", line[0]));
        let (scope, _) = self.scope(syntax, line, "This".to_owned(), generics);
        self.values(syntax, &scope, &content["items"]);
        if let Some(implementation) = required_items(syntax, content) {
            self.listing.add(line, implementation);
        }
    }

    fn values(&mut self, syntax: &Syntax, line: &[String], ids: &Value) {
        for item in offered(syntax.documentation, ids) {
            if let Some(member) = item["name"].as_str().and_then(|name| value(syntax, name, item)) {
                self.listing.add(line, member);
            }
        }
    }
}

/// The line of a function or a constant.
fn value(syntax: &Syntax, name: &str, item: &Value) -> Option<String> {
    match variant(&item["inner"]) {
        ("function", function) => syntax.call(name, function),
        ("constant" | "assoc_const", constant) => {
            Some(format!("::{name}: {}", syntax.kind_or_any(&constant["type"])))
        }
        _ => None,
    }
}

fn fields(syntax: &Syntax, prefix: &str, kind: &Value) -> Vec<String> {
    let (form, content) = variant(kind);
    let ids = if form == "tuple" { content } else { &content["fields"] };
    let line = |field: &Value| {
        Some(format!(
            "{prefix}.{}: {}",
            field["name"].as_str()?,
            syntax.kind_or_any(&field["inner"]["struct_field"])
        ))
    };
    offered(syntax.documentation, ids).filter_map(line).collect()
}

fn variants(syntax: &Syntax, content: &Value) -> Vec<String> {
    let lines = |item: &Value| {
        let name = format!("::{}", item["name"].as_str().unwrap_or_default());
        let kind = &item["inner"]["variant"]["kind"];
        match variant(kind) {
            ("plain", _) => vec![format!("{name}: Self")],
            ("tuple", ids) => {
                let kinds = offered(syntax.documentation, ids)
                    .map(|it| syntax.kind_or_any(&it["inner"]["struct_field"]));
                vec![format!("{name}({}) -> Self", kinds.collect::<Vec<_>>().join(", "))]
            }
            _ => fields(syntax, &name, kind),
        }
    };
    offered(syntax.documentation, &content["variants"]).flat_map(lines).collect()
}

/// The patterns that stop compiling if the type gains a field or a variant. `None` if programs cannot write any.
fn exhaustive_match(documentation: &Value, path: &str, item: &Value) -> Option<String> {
    let (kind, content) = variant(&item["inner"]);
    if kind == "struct" {
        let mutation = if WITH_MUTATION.contains(&path) { ",mutation" } else { "" };
        return Some(format!("matches {{{}{mutation}}}", all_fields(documentation, item)?));
    }

    let mut patterns = Vec::new();
    for member in offered(documentation, &content["variants"]) {
        let fields = all_fields(documentation, member).unwrap_or_else(|| "..".to_owned());
        patterns.push(format!("::{}{{{fields}}}", member["name"].as_str()?));
    }
    let depends_on_processor = patterns.len() < items(&content["variants"]).len();
    if OPEN_ENUMS.contains(&path) || is_non_exhaustive(item) || depends_on_processor {
        patterns.push("_".to_owned());
    }
    Some(format!("matches {}", patterns.join(" | ")))
}

/// The fields of a struct or a variant, as in a pattern. `None` if a pattern needs `..`.
fn all_fields(documentation: &Value, owner: &Value) -> Option<String> {
    let (form, content) = variant(&variant(&owner["inner"]).1["kind"]);
    if is_non_exhaustive(owner) || content["has_stripped_fields"] == true {
        return None;
    }

    let mut names = Vec::new();
    for id in items(if form == "tuple" { content } else { &content["fields"] }) {
        let name = item(documentation, id)["name"].as_str()?;
        names.push(if form == "tuple" { format!("{name}:_") } else { name.to_owned() });
    }
    Some(names.join(","))
}

fn is_non_exhaustive(item: &Value) -> bool {
    has_attribute(item, "non_exhaustive")
}

/// The smallest implementation of a trait. It takes types and constants from `This`, which is any other implementation.
fn required_items(syntax: &Syntax, content: &Value) -> Option<String> {
    let mut written = Vec::new();
    for item in offered(syntax.documentation, &content["items"]) {
        let name = item["name"].as_str()?;
        written.push(match variant(&item["inner"]) {
            ("function", function) if function["has_body"] == false => syntax.method(name, function)?,
            ("assoc_type", _) => format!("type {name}=This::{name};"),
            ("assoc_const", constant) if constant["value"].is_null() => {
                format!("const {name}:{}=This::{name};", syntax.kind(&constant["type"])?)
            }
            _ => continue,
        });
    }
    Some(format!(
        "can be implemented where Self:{} {{{}}}",
        syntax.bounds(&content["bounds"])?,
        written.join(" ")
    ))
}
