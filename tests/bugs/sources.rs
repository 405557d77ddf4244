//! Applies the injected bugs to a copy of baoctl's sources.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use serde::Deserialize;

/// An entry of `wrong_rules.yaml`: a source edit that injects a bug.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Replacement {
    file: PathBuf,
    /// The whole lines to replace. They must occur exactly once in the file, ignoring indentation.
    rule: String,
    /// The replacement code.
    wrong: String,
}

/// Returns every file under `src` with the bugs injected, keyed by its path relative to `root`.
///
/// # Errors
/// Lists the entries of `wrong_rules.yaml` whose `rule` does not match exactly once.
pub(crate) fn with_wrong_rules(root: &Path) -> Result<BTreeMap<PathBuf, String>, String> {
    let src = Path::new("src");
    let mut sources = below(root, src).map_err(|error| error.to_string())?;
    let rules = fs::read_to_string(root.join("tests/bugs/wrong_rules.yaml"));
    let rules = rules.map_err(|error| error.to_string())?;
    let rules: Vec<Replacement> =
        serde_yaml::from_str(&rules).map_err(|error| error.to_string())?;
    let mut lost = Vec::new();
    for Replacement { file, rule, wrong } in rules {
        let text = sources.get(&file).map_or("", String::as_str);
        match replaced(text, &rule, &wrong) {
            Some(text) => drop(sources.insert(file, text)),
            None => lost.push(format!("{}:\n{rule}", file.display())),
        }
    }
    if !lost.is_empty() {
        let lost = lost.join("\n");
        return Err(format!(
            "tests/bugs/wrong_rules.yaml replaces lines that are not there once:\n{lost}"
        ));
    }
    let asks = sources
        .values_mut()
        .filter(|text| text.contains("bugs::has("));
    for text in asks {
        *text = text.replacen("\nuse ", "\nuse crate::bugs::{self, Bug};\nuse ", 1);
    }
    let added = root.join("tests/bugs/added");
    sources.extend(below(&added, src).map_err(|error| error.to_string())?);
    Ok(sources)
}

/// Reads all files under `folder`, keyed by their paths relative to `root`.
///
/// # Errors
/// Fails if a file cannot be read.
pub(crate) fn below(root: &Path, folder: &Path) -> io::Result<BTreeMap<PathBuf, String>> {
    let mut found = BTreeMap::new();
    read(root, folder, &mut found)?;
    Ok(found)
}

fn read(root: &Path, folder: &Path, to: &mut BTreeMap<PathBuf, String>) -> io::Result<()> {
    for entry in fs::read_dir(root.join(folder))? {
        let entry = entry?;
        let path = folder.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            read(root, &path, to)?;
        } else {
            to.insert(path, fs::read_to_string(entry.path())?);
        }
    }
    Ok(())
}

/// Replaces `lines` in `text`. Returns `None` unless they occur exactly once.
fn replaced(text: &str, lines: &str, by: &str) -> Option<String> {
    let wanted: Vec<&str> = lines.trim().lines().map(str::trim).collect();
    let all: Vec<&str> = text.lines().collect();
    let is_here = |window: &[&str]| {
        window
            .iter()
            .map(|line| line.trim())
            .eq(wanted.iter().copied())
    };
    let mut places = all.windows(wanted.len()).enumerate();
    let mut places = places.by_ref().filter(|(_, window)| is_here(window));
    let (at, _) = places.next()?;
    if places.next().is_some() {
        return None;
    }
    let (before, rest) = all.split_at(at);
    let after = &rest[wanted.len()..];
    Some([before, &[by], after].concat().join("\n"))
}
