//! Modules must have no import cycles.

use std::collections::{BTreeMap, BTreeSet};

use crate::project::layering::{SELECTORS, sources};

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

/// The path and the code of each source file, without tests.
pub(super) fn product_code() -> impl Iterator<Item = (String, String)> {
    let is_test = |file: &str| ["tests", "example"].iter().any(|it| file.contains(it));
    let sources = sources().into_iter();
    let sources = sources.filter(move |(_, file, _)| !is_test(file));
    sources.map(|(_, file, code)| {
        let code = code.split("\nmod tests {").next().unwrap_or_default();
        (file, code.to_owned())
    })
}

/// What the product code of each module imports. A selector calls rules that are built on the shared ones, as
/// a trait calls its implementations, so its imports close no cycle.
fn imports() -> BTreeMap<Path, Vec<Path>> {
    product_code()
        .map(|(file, code)| {
            let mut paths = paths(&file, &code);
            if SELECTORS.iter().any(|it| file.starts_with(it)) {
                paths.retain(|path| path.starts_with(&module(&file)[..2]));
            }
            (module(&file), paths)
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
pub(super) fn paths(file: &str, code: &str) -> Vec<Path> {
    let own = module(file);
    let mut written = use_statements(code);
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

/// Returns each path in the `use` statements.
fn use_statements(code: &str) -> Vec<Path> {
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
                let (path, _) = full.split_once(" as ").unwrap_or((&full, ""));
                let path = path.trim_end_matches("::self").split("::");
                found.push(path.map(str::to_owned).collect());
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
