//! Modules must have no import cycles, and must not import the compatibility aliases in
//! `released.rs`.

use std::collections::{BTreeMap, BTreeSet};

use crate::project::layering::sources;

/// A module path without `crate`.
type Path = Vec<String>;
type Graph = BTreeMap<String, BTreeSet<String>>;

/// The folders in which import cycles between individual files are also forbidden.
const FOLDERS_WITHOUT_FILE_CIRCLES: &[&str] = &["decide"];

#[test]
fn sibling_folders_have_no_import_cycles() {
    let imports = imports();
    let folders: BTreeSet<&[String]> = imports.keys().flat_map(|file| parents(file)).collect();
    let mut circles = Vec::new();
    for folder in &folders {
        let is_checked = |child: &[String]| {
            let layer = folder.first().map_or("", String::as_str);
            folders.contains(child) || FOLDERS_WITHOUT_FILE_CIRCLES.contains(&layer)
        };
        let child = |path: &[String]| {
            let child = path.get(..=folder.len())?;
            (child.starts_with(folder) && is_checked(child)).then(|| child.join("::"))
        };
        let mut graph = Graph::new();
        for (file, paths) in &imports {
            if let Some(from) = child(file) {
                let others = paths.iter().filter_map(|path| child(path));
                let others: Vec<String> = others.filter(|to| *to != from).collect();
                graph.entry(from).or_default().extend(others);
            }
        }
        circles.extend(graph.keys().find_map(|start| circle(start, &graph)));
    }
    assert!(folders.len() > 40, "{folders:?}");
    assert!(circles.is_empty(), "{circles:#?}");
}

#[test]
fn product_code_does_not_import_compatibility_aliases() {
    let sources = sources();
    let mut released = BTreeSet::new();
    for (layer, file, code) in &sources {
        if file.ends_with("/released.rs") {
            let (aliases, shims) = code.split_once("\nuse ").unwrap_or((code, ""));
            let modules = shims
                .lines()
                .filter_map(|line| line.strip_prefix("pub mod "));
            let modules = modules.map(|name| name.trim_end_matches(" {").to_owned());
            let names = use_statements(aliases).into_iter().map(|(_, name)| name);
            let names = names.chain(modules);
            released.extend(names.map(|name| vec![layer.clone(), name]));
            released.insert(vec![layer.clone(), "released".to_owned()]);
        }
    }
    assert!(released.len() > 30, "{released:?}");
    let mut wrong = Vec::new();
    // Tests may use the compatibility aliases.
    for (layer, file, code) in sources.iter().filter(|it| !it.1.contains("/tests")) {
        let exports = format!("src/{layer}/mod.rs") == *file;
        let product = code
            .split("#[cfg(test)]\nmod tests {")
            .next()
            .unwrap_or(code);
        for path in paths(file, product) {
            let is_export = exports && path.last().is_some_and(|name| name == "*");
            if !is_export && released.iter().any(|it| path.starts_with(it)) {
                wrong.push(format!("{file}: {}", path.join("::")));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn the_cycle_checker_finds_a_cycle_and_resolves_relative_imports() {
    let names = |list: &[&str]| list.iter().map(|name| (*name).to_owned()).collect();
    let graph = Graph::from([
        ("a".to_owned(), names(&["b"])),
        ("b".to_owned(), names(&["c", "d"])),
        ("c".to_owned(), names(&["a"])),
    ]);
    assert_eq!(circle("a", &graph).as_deref(), Some("a -> b -> c -> a"));
    assert_eq!(circle("d", &graph), None);
    let code = "use super::{gates, pool::{self, hold as h}};\nfn f() { crate::a::b() }";
    let found = paths("src/decide/safety/x.rs", code);
    assert_eq!(
        found.iter().map(|it| it.join("::")).collect::<Vec<_>>(),
        [
            "decide::safety::gates",
            "decide::safety::pool",
            "decide::safety::pool::hold",
            "a::b"
        ]
    );
}

/// What the product code of each module imports.
fn imports() -> BTreeMap<Path, Vec<Path>> {
    let is_test = |file: &str| ["tests", "example"].iter().any(|it| file.contains(it));
    let sources = sources().into_iter();
    let sources = sources.filter(|(_, file, _)| !is_test(file) && !file.ends_with("/released.rs"));
    sources
        .map(|(_, file, code)| {
            let code = code.split("\nmod tests {").next().unwrap_or_default();
            (module(&file), paths(&file, code))
        })
        .collect()
}

fn module(file: &str) -> Path {
    let names = file.trim_end_matches(".rs").split('/').skip(1);
    names.filter(|it| *it != "mod").map(str::to_owned).collect()
}

fn parents(module: &[String]) -> impl Iterator<Item = &[String]> {
    (0..module.len()).map(|length| &module[..length])
}

/// The absolute paths in the `use` statements and after `crate::`.
fn paths(file: &str, code: &str) -> Vec<Path> {
    let own = module(file);
    let mut written: Vec<Path> = use_statements(code).into_iter().map(|it| it.0).collect();
    for (at, _) in code.match_indices("crate::") {
        if !code[..at].ends_with("use ") {
            let mut words = code[at..].split(|c: char| !c.is_alphanumeric() && !"_:".contains(c));
            let names = words.next().unwrap_or_default().split("::");
            written.push(names.map(str::to_owned).collect());
        }
    }
    let resolve = |path: Path| {
        let (first, rest) = path.split_first()?;
        let base = match first.as_str() {
            "crate" => &[],
            "self" => &own[..],
            "super" => own.split_last()?.1,
            _ => return None,
        };
        Some([base, rest].concat())
    };
    written.into_iter().filter_map(resolve).collect()
}

/// Returns each path in the `use` statements, with its local name or alias.
fn use_statements(code: &str) -> Vec<(Path, String)> {
    let mut found = Vec::new();
    for (at, _) in code.match_indices("use ") {
        if code[..at].ends_with(|c: char| !c.is_whitespace()) {
            continue;
        }
        let statement = code[at + "use ".len()..].split(';').next();
        let mut groups = vec![String::new()];
        for part in statement
            .unwrap_or_default()
            .split_inclusive(['{', '}', ','])
        {
            let item = part.trim_end_matches(['{', '}', ',']).trim();
            let full = format!("{}{item}", groups.last().expect("balanced braces"));
            if part.ends_with('{') {
                groups.push(full);
                continue;
            }
            if !item.is_empty() {
                let (path, alias) = full.split_once(" as ").unwrap_or((&full, ""));
                let path = path.trim_end_matches("::self").split("::");
                let path: Path = path.map(str::to_owned).collect();
                let name = Some(alias).filter(|it| !it.is_empty());
                let name = name.unwrap_or(path.last().expect("a name")).to_owned();
                found.push((path, name));
            }
            if part.ends_with('}') {
                groups.pop();
            }
        }
    }
    found
}

/// A chain of imports from `start` back to itself.
fn circle(start: &str, graph: &Graph) -> Option<String> {
    let mut chains = vec![vec![start]];
    let mut seen = BTreeSet::new();
    while let Some(chain) = chains.pop() {
        for next in graph.get(*chain.last()?).into_iter().flatten() {
            let longer = [&chain[..], &[next.as_str()]].concat();
            if next == start {
                return Some(longer.join(" -> "));
            }
            if seen.insert(next) {
                chains.push(longer);
            }
        }
    }
    None
}
