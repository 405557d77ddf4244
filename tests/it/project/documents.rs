//! Checks the shipped pipelines and documentation: files parse, links resolve, and baoctl accepts
//! every command line in them.

use std::{
    collections::BTreeSet,
    ffi::{OsStr, OsString},
    fs,
    path::{Path, PathBuf},
};

use baoctl::{cli::Cli, sim::scenario::Scenario};
use clap::error::ErrorKind;
use k8s_openapi::api::{
    admissionregistration::v1::{ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding},
    batch::v1::Job,
    core::v1::ServiceAccount,
    rbac::v1::RoleBinding,
};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;

use crate::support::program::baoctl;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn files(folder: &str, extension: &str) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = fs::read_dir(root().join(folder))
        .unwrap_or_else(|error| panic!("{folder}: {error}"))
        .map(|entry| entry.expect("an entry").path())
        .filter(|path| path.extension().is_some_and(|found| found == extension))
        .collect();
    files.sort();
    assert!(files.len() >= 3, "{folder} has only {files:?}");
    files
}

fn pages() -> Vec<PathBuf> {
    let folders = ["docs/guides", "docs/reference", "docs/development"];
    folders.iter().flat_map(|it| files(it, "md")).collect()
}

fn manuals() -> Vec<PathBuf> {
    let mut manuals = pages();
    manuals.push(root().join(".github/SECURITY.md"));
    manuals.push(root().join("README.md"));
    manuals.push(root().join("examples/README.md"));
    manuals
}

/// Returns the parse error for a command line, if any.
fn refused(words: &[String]) -> Option<String> {
    let words: Vec<OsString> = words.iter().map(OsString::from).collect();
    match Cli::of(&words) {
        Ok(_) => None,
        Err(error) if error.kind() == ErrorKind::DisplayHelp => None,
        Err(error) => Some(error.to_string()),
    }
}

/// Extracts the baoctl command from a shell line, up to the next command or redirection.
fn typed(line: &str) -> Option<Vec<String>> {
    let words = shlex::split(line)?;
    let words = words.into_iter().skip_while(|word| word != "baoctl");
    let ends = |word: &String| ["|", "||", "&&", ">", ">>", "#"].contains(&word.as_str());
    let words: Vec<String> = words.take_while(|word| !ends(word)).collect();
    (words.len() > 1).then_some(words)
}

/// Collects every string in a manifest, and joins a baoctl container's arguments into one line.
fn texts(value: &Value, found: &mut Vec<String>) {
    match value {
        Value::String(text) => found.push(text.clone()),
        Value::Array(values) => values.iter().for_each(|value| texts(value, found)),
        Value::Object(fields) => {
            if let (Some(Value::Array(command)), Some(Value::Array(arguments))) =
                (fields.get("command"), fields.get("args"))
                && command.first().is_some_and(|program| program == "baoctl")
            {
                let words = command.iter().chain(arguments).filter_map(Value::as_str);
                found.push(shlex::try_join(words).expect("no NUL"));
            }
            fields.values().for_each(|value| texts(value, found));
        }
        _ => {}
    }
}

#[test]
fn every_command_line_of_the_pipelines_is_accepted() {
    let mut files = files("examples/pipelines", "yaml");
    // These files run no command.
    files.retain(|file| {
        !file.ends_with("argo-cd-application.yaml")
            && !file.ends_with("snapshot-claim.yaml")
            && !file.ends_with("snapshot-shell.yaml")
    });
    files.push(root().join("examples/job.yaml"));
    for file in files {
        let name = file.display();
        let manifests = serde_yaml::from_multiple::<Value>(&read(&file))
            .unwrap_or_else(|error| panic!("{name}: {error}"));
        let mut found = Vec::new();
        for manifest in &manifests {
            texts(manifest, &mut found);
        }
        // Pipelines define the flags that preflight and upgrade share in `$UPGRADE`.
        let shared = found.iter().find(|text| text.starts_with("--to "));
        let shared = shared.cloned().unwrap_or_default();
        let lines = found.iter().flat_map(|text| text.lines());
        let commands: Vec<Vec<String>> = lines
            .filter_map(|line| typed(&line.replace("$UPGRADE", &shared)))
            .collect();
        assert!(!commands.is_empty(), "{name} has no command");
        for words in commands {
            assert_eq!(refused(&words), None, "{name}: {words:?}");
        }
    }
}

/// Round-trips a manifest through its Kubernetes type, which drops unknown fields.
fn known<T: DeserializeOwned + Serialize>(manifest: &Value) -> Value {
    let read: T = serde_json::from_value(manifest.clone()).expect("its kind");
    serde_json::to_value(read).expect("JSON")
}

#[test]
fn the_example_jobs_have_no_unknown_kubernetes_fields() {
    let files = [
        "job",
        "pipelines/argo-cd-operator",
        "pipelines/flux-operator",
    ];
    let texts = files.map(|name| read(&root().join(format!("examples/{name}.yaml"))));
    let documents = texts.iter().flat_map(|text| {
        let documents = serde_yaml::from_multiple::<Value>(text);
        documents.expect("YAML documents")
    });
    for manifest in documents {
        let same = match manifest["kind"].as_str() {
            // This is a Flux custom resource, for which k8s-openapi has no type.
            Some("Kustomization") => continue,
            Some("Job") => {
                let pod = &manifest["spec"]["template"]["spec"];
                // The Jobs' ServiceAccount does not mount a token automatically.
                assert_eq!(pod["automountServiceAccountToken"], true, "no token");
                known::<Job>(&manifest)
            }
            Some("RoleBinding") => known::<RoleBinding>(&manifest),
            Some("ServiceAccount") => known::<ServiceAccount>(&manifest),
            Some("ValidatingAdmissionPolicy") => known::<ValidatingAdmissionPolicy>(&manifest),
            Some("ValidatingAdmissionPolicyBinding") => {
                known::<ValidatingAdmissionPolicyBinding>(&manifest)
            }
            other => panic!("{other:?}"),
        };
        assert_eq!(same, manifest);
    }
}

#[test]
fn every_command_line_of_the_documents_is_accepted() {
    let mut count = 0;
    for file in manuals() {
        let text = read(&file);
        // Collect each line of a code block, and each inline code span, which may wrap across
        // lines.
        let mut fenced = false;
        let mut lines = Vec::new();
        let mut prose = String::new();
        for line in text.lines() {
            if line.starts_with("```") {
                fenced = !fenced;
            } else if fenced {
                lines.push(line.to_owned());
            } else {
                prose.push_str(line);
                prose.push(' ');
            }
        }
        let quoted = prose.split('`').skip(1).step_by(2);
        lines.extend(quoted.map(ToOwned::to_owned));
        let commands: Vec<Vec<String>> = lines
            .iter()
            .map(|line| {
                line.replace(" --release", "")
                    .replace("cargo run -- ", "baoctl ")
            })
            .filter(|line| line.starts_with("baoctl ") && !line.contains('…'))
            .filter_map(|line| typed(&line))
            .collect();
        count += commands.len();
        for words in commands {
            let problem = refused(&words);
            assert_eq!(problem, None, "{}: {words:?}", file.display());
        }
    }
    assert!(count > 150, "found only {count} commands");
}

/// The anchors that GitHub derives from a page's headings.
fn anchors(page: &str) -> Vec<String> {
    let prose = page.split("```").step_by(2).flat_map(str::lines);
    prose
        .filter(|line| line.starts_with('#'))
        .map(|heading| heading.trim_start_matches('#').trim().to_lowercase())
        .map(|heading| heading.replace(' ', "-"))
        .map(|heading| heading.replace(|c: char| !c.is_alphanumeric() && !"-_".contains(c), ""))
        .collect()
}

/// The file and the anchor of each relative link on a page.
fn links(page: &Path) -> Vec<(PathBuf, String)> {
    let text = read(page);
    let links = text.split("](").skip(1);
    links
        .filter_map(|rest| rest.split(')').next())
        .filter(|link| !link.contains("://"))
        .map(|link| match link.split_once('#').unwrap_or((link, "")) {
            ("", anchor) => (page.to_owned(), anchor.to_owned()),
            (path, anchor) => (page.with_file_name(path), anchor.to_owned()),
        })
        .collect()
}

#[test]
fn every_relative_link_leads_to_a_file_and_heading() {
    let mut pages = manuals();
    pages.extend(files("docs/facts", "md"));
    pages.push(root().join("CHANGELOG.md"));
    for page in pages {
        for (target, anchor) in links(&page) {
            let found =
                target.exists() && (anchor.is_empty() || anchors(&read(&target)).contains(&anchor));
            assert!(found, "{}: {}#{anchor}", page.display(), target.display());
        }
    }
}

#[test]
fn every_page_is_linked_from_its_index() {
    for (folder, indexes) in [
        ("docs/guides", &["README.md"][..]),
        ("docs/reference", &["docs/reference/README.md", "README.md"]),
        (
            "docs/development",
            &[
                "docs/development/contributing.md",
                "docs/development/architecture.md",
            ],
        ),
    ] {
        let linked: Vec<PathBuf> = (indexes.iter())
            .flat_map(|index| links(&root().join(index)))
            .filter_map(|(file, _)| file.canonicalize().ok())
            .collect();
        for page in files(folder, "md") {
            let page = page.canonicalize().expect("a file");
            assert!(linked.contains(&page), "{indexes:?}: {}", page.display());
        }
    }
}

/// The pages that baoctl prints, or cites in its version data, its schemas or an example that users copy.
/// Each has the text that its reader looks for.
const NAMED_PAGES: &[(&str, &str)] = &[
    ("docs/facts/openbao.md", "### O44 "),
    ("docs/guides/gitops.md", "## Snapshots"),
    ("docs/guides/installation.md", "## Container image"),
    ("docs/guides/maintenance.md", "### If a migration fails"),
    ("docs/guides/operator.md", "## Upgrades declared in Git"),
    ("docs/guides/pipelines.md", "#upgrades-declared-in-git)"),
    ("docs/guides/runbook.md", "## Recover a baoctl run"),
    (
        "docs/guides/snapshots.md",
        "## Restore a snapshot into a new cluster",
    ),
    ("docs/guides/upgrade-to-2.7.md", "Install the plugins"),
    ("docs/reference/authentication.md", "--service-account"),
    ("docs/reference/permissions.md", "## Read-only access"),
    ("docs/reference/problems.md", "## Problem ids"),
    ("docs/reference/version-data.md", "kind: VersionData"),
    ("docs/schema/fleet.json", "$schema"),
];

#[test]
fn every_page_that_baoctl_names_has_its_topic() {
    for (path, text) in NAMED_PAGES {
        assert!(read(&root().join(path)).contains(text), "{path}: {text}");
    }
}

#[test]
fn every_page_that_baoctl_names_is_listed() {
    let mut files = below(&root().join("src"), &["rs", "yaml"]);
    files.extend(below(&root().join("examples"), &["yaml", "tpl", "txt"]));
    let mut named = 0;
    for file in files {
        let text = read(&file);
        // Users do not see the comments of the Rust source.
        let lines = text.lines().filter(|it| !it.trim_start().starts_with("//"));
        let words = lines
            .filter_map(|line| line.split(" // ").next())
            .flat_map(|line| line.split(|c: char| !c.is_alphanumeric() && !"/.-".contains(c)));
        let paths = words.map(|word| word.trim_end_matches('.'));
        for path in paths.filter(|it| it.starts_with("docs/") && it.contains('.')) {
            let is_listed = NAMED_PAGES.iter().any(|(it, _)| *it == path);
            assert!(is_listed, "{}: {path}", file.display());
            named += 1;
        }
    }
    assert!(named > 20, "found only {named} paths");
}

/// The contents of a page's code blocks in one language.
fn code_blocks<'a>(page: &'a str, language: &str) -> Vec<&'a str> {
    let blocks = page.split("```").skip(1).step_by(2);
    blocks
        .filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n'))
        .collect()
}

/// Real scenarios run the commands of these pages.
#[test]
fn each_main_job_of_the_readme_is_on_its_page() {
    let pages = ["rolling", "blue-green", "pause"]
        .map(|it| read(&root().join(format!("docs/guides/{it}.md"))));
    let tested: Vec<&str> = pages
        .iter()
        .flat_map(|it| it.lines().map(str::trim))
        .collect();
    let readme = read(&root().join("README.md"));
    let jobs = readme
        .split("\n## ")
        .find(|it| it.starts_with("The main jobs"));
    let blocks = code_blocks(jobs.expect("the section"), "console");
    assert!(blocks.len() >= 4, "{blocks:?}");
    for line in blocks.into_iter().flat_map(str::lines) {
        assert!(tested.contains(&line), "{line}");
    }
}

#[test]
#[ignore = "long"]
fn the_documented_rehearsals_succeed() {
    let pages = ["README.md", "docs/reference/rehearsals.md"].map(|name| read(&root().join(name)));
    let lines: BTreeSet<&str> = pages
        .iter()
        .flat_map(|page| code_blocks(page, "console"))
        .flat_map(str::lines)
        .filter_map(|line| {
            line.strip_prefix("cargo run -- ")
                .or(line.strip_prefix("baoctl "))
        })
        .filter(|line| line.starts_with("rehearse "))
        .collect();
    assert!(lines.len() >= 4, "found only {lines:?}");
    for line in lines {
        let output = baoctl(line);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(0), "{line}: {stderr}");
    }
}

#[test]
fn the_documented_scenario_is_valid() {
    let page = read(&root().join("docs/development/faults.md"));
    let scenarios = code_blocks(&page, "yaml");
    assert!(!scenarios.is_empty());
    for scenario in scenarios {
        Scenario::parse(scenario).unwrap_or_else(|error| panic!("{error}"));
    }
}

/// The schema lists the variants of `HaltReason`, and its own test keeps it current.
#[test]
fn every_halt_reason_has_a_cause_and_a_remedy() {
    let schema = read(&root().join("docs/schema/document.json"));
    let schema: Value = serde_json::from_str(&schema).expect("JSON");
    let variants = schema["$defs"]["HaltReason"]["oneOf"].as_array();
    let causes = schema["$defs"]["HaltCause"]["oneOf"].as_array();
    let mut reasons: Vec<&str> = variants
        .expect("the halt reasons")
        .iter()
        .chain(causes.expect("the causes"))
        .map(|variant| variant["const"].as_str().expect("a name"))
        .collect();
    let page = read(&root().join("docs/reference/halt-reasons.md"));
    let mut documented = Vec::new();
    for row in page.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<&str> = row.trim_matches('|').split('|').map(str::trim).collect();
        assert!(cells.len() == 3 && !cells.contains(&""), "{row}");
        documented.push(cells[0].trim_matches('`'));
    }
    reasons.sort_unstable();
    documented.sort_unstable();
    assert_eq!(documented, reasons);
}

#[test]
fn every_file_path_in_the_documentation_exists() {
    let mut named = 0;
    for manual in manuals() {
        let text = read(&manual);
        let quoted = text.split('`').skip(1).step_by(2);
        let folders = ["src/", "tests/", "docs/", "examples/", "completions/"];
        for path in quoted.filter(|word| folders.iter().any(|folder| word.starts_with(folder))) {
            let path = path.split_whitespace().next().unwrap_or(path);
            assert!(root().join(path).exists(), "{}: {path}", manual.display());
            named += 1;
        }
    }
    assert!(named > 40, "only {named} files are named");
}

/// Maps the first letter of an ID to the pages that define those IDs.
const EXPLAINED: &[(char, &[&str])] = &[
    ('O', &["docs/facts/openbao.md"]),
    ('P', &["docs/facts/operator.md"]),
    (
        'K',
        &["docs/facts/kubernetes.md", "docs/development/invariants.md"],
    ),
    ('H', &["docs/facts/chart.md"]),
    ('F', &["docs/development/faults.md"]),
];

/// Recursively lists the files in `folder` that have one of the extensions.
fn below(folder: &Path, extensions: &[&str]) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            files.extend(below(&path, extensions));
        } else if path
            .extension()
            .and_then(OsStr::to_str)
            .is_some_and(|found| extensions.contains(&found))
        {
            files.push(path);
        }
    }
    files.sort();
    files
}

/// The ids that a page explains: each begins a heading or a row of a table.
fn explained(page: &str) -> BTreeSet<String> {
    read(&root().join(page))
        .lines()
        .filter_map(|line| line.strip_prefix("### ").or(line.strip_prefix("| ")))
        .filter_map(|rest| rest.split(' ').next())
        .map(ToOwned::to_owned)
        .collect()
}

/// Returns the IDs in a line's comment that consist of the letter `kind` and a number.
fn cited(line: &str, kind: char) -> Vec<&str> {
    let comment = line.split_once("//").map_or("", |(_, comment)| comment);
    let words = comment.split(|c: char| !c.is_alphanumeric());
    words
        .filter(|word| {
            word.strip_prefix(kind).is_some_and(|number| {
                !number.is_empty() && number.chars().all(|c| c.is_ascii_digit())
            })
        })
        .collect()
}

#[test]
fn every_id_cited_in_a_comment_is_defined_in_the_docs() {
    let mut files = below(&root().join("src"), &["rs"]);
    files.extend(below(&root().join("tests"), &["rs"]));
    for (kind, pages) in EXPLAINED {
        let known: BTreeSet<String> = pages.iter().flat_map(|page| explained(page)).collect();
        let mut count = 0;
        for file in &files {
            for line in read(file).lines() {
                for id in cited(line, *kind) {
                    assert!(known.contains(id), "{}: {id} in {pages:?}", file.display());
                    count += 1;
                }
            }
        }
        assert!(count > 0, "nobody cites {kind}");
    }
}

/// Returns the string literals assigned to `field` in Rust source code.
fn texts_of<'a>(source: &'a str, field: &str) -> Vec<&'a str> {
    let begin = format!("{field}: \"");
    source
        .lines()
        .filter_map(|line| line.trim().strip_prefix(begin.as_str()))
        .map(|text| text.trim_end_matches("\","))
        .collect()
}

#[test]
fn the_documented_invariants_match_the_invariant_checker() {
    let rules = read(&root().join("src/sim/oracle/rules.rs"));
    let checked: BTreeSet<&str> = texts_of(&rules, "id").into_iter().collect();
    let rows = explained("docs/development/invariants.md");
    let documented: BTreeSet<&str> = rows
        .iter()
        .map(String::as_str)
        .filter(|id| id.starts_with(['S', 'R', 'G', 'L']))
        .collect();
    assert!(checked.len() > 30, "{checked:?}");
    assert_eq!(documented, checked);
}

#[test]
fn no_file_cites_notes_outside_the_repository() {
    // The patterns are concatenated so that this file does not match them.
    let absent = [
        ["contracts", "/"].concat(),
        ["shared/", "reference"].concat(),
        ["-live", ".md"].concat(),
    ];
    for folder in ["src", "tests", "docs"] {
        for file in below(&root().join(folder), &["rs", "md", "yaml"]) {
            let text = read(&file);
            for name in &absent {
                assert!(!text.contains(name.as_str()), "{}: {name}", file.display());
            }
        }
    }
}
