//! Enforces the dependency rules between layers that `src/lib.rs` describes.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use crate::project::circles;

/// Which layers a layer may import. `None`: any.
const ALLOWED_IMPORTS: &[(&str, Option<&[&str]>)] = &[
    ("lib", Some(&[])),
    ("main", Some(&["commands"])),
    ("commands", None),
    ("error", None),
    ("engine", Some(&["ports", "decide", "event", "model"])),
    ("ui", Some(&["event", "model"])),
    ("decide", Some(&["model"])),
    ("event", Some(&["model"])),
    ("ports", Some(&["model"])),
    ("k8s", Some(&["ports", "input", "model"])),
    ("bao", Some(&["ports", "input", "model"])),
    ("sim", Some(&["k8s", "bao", "ports", "model"])),
    ("cli", Some(&["model"])),
    ("model", Some(&[])),
    ("logging", Some(&["model"])),
    ("input", Some(&[])),
];

/// External crates, and the layers that may use them.
const PLACES: &[(&[&str], &[&str])] = &[
    (&["kube", "k8s_openapi"], &["k8s", "sim"]),
    (
        &[
            "hyper",
            "hyper_util",
            "http_body_util",
            "rustls",
            "tokio_rustls",
        ],
        &["bao", "k8s", "sim"],
    ),
    (&["indicatif", "quick_junit"], &["ui"]),
    (&["clap", "clap_complete"], &["cli", "commands", "main"]),
    (
        &["tokio"],
        &["bao", "commands", "engine", "k8s", "ports", "sim"],
    ),
];

/// Layers that must not read the system clock. Callers pass the time in.
const TIMELESS: &[&str] = &["model", "decide", "event", "ports", "ui", "engine"];

#[test]
fn each_layer_imports_only_its_allowed_layers() {
    let mut wrong = Vec::new();
    for (layer, file, code) in sources() {
        let arrows = ALLOWED_IMPORTS.iter().find(|(name, _)| *name == layer);
        let Some((_, allowed)) = arrows else {
            wrong.push(format!("{file}: the layer {layer} has no arrows yet"));
            continue;
        };
        for import in imports(&code) {
            let itself = import == layer;
            if !itself && allowed.is_some_and(|allowed| !allowed.contains(&import.as_str())) {
                wrong.push(format!("{file}: {layer} imports {import}"));
            }
            if import == "commands" && layer != "main" && !itself {
                wrong.push(format!("{file}: only main imports commands"));
            }
        }
        if code.contains("super::super::") {
            wrong.push(format!("{file}: super::super:: hides where it leads"));
        }
        let globs = code.replace("use super::*;", "");
        if globs.contains("::*;") {
            wrong.push(format!("{file}: a glob import hides dependencies"));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn external_crates_and_the_system_clock_are_used_only_in_allowed_layers() {
    let mut wrong = Vec::new();
    for (layer, file, code) in sources() {
        for (crates, places) in PLACES {
            for name in *crates {
                if names_crate(&code, name) && !places.contains(&layer.as_str()) {
                    wrong.push(format!("{file}: {layer} names {name}"));
                }
            }
        }
        for source in ["Timestamp::now(", "Instant::now(", "SystemTime::now("] {
            if TIMELESS.contains(&layer.as_str()) && code.contains(source) {
                wrong.push(format!("{file}: {layer} reads a clock by itself"));
            }
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// The files of `decide` that select a platform's rules. Only they may import those.
pub(crate) const SELECTORS: &[&str] = &["src/decide/platform/", "src/decide/preflight/evaluate.rs"];

/// The rules of one platform or protocol, and the folders that may import them besides the selectors.
const PLATFORM_RULES: &[(&str, &[&str])] = &[
    ("decide::chart", &["src/decide/chart/"]),
    (
        "decide::operator",
        &["src/decide/operator/", "src/engine/", "src/commands/"],
    ),
    (
        "decide::operator::partition",
        &["src/decide/operator/partition/"],
    ),
    (
        "decide::operator::on_delete",
        &["src/decide/operator/on_delete/"],
    ),
];

/// The types of one platform, and the calls that return them.
const PLATFORM_TYPES: &[&str] = &[
    "model::operator",
    "model::chart::Chart",
    "model::cluster::Manager",
    "model::platform::Platform",
    "model::run::run_kind::RunKind",
    "model::run::run_kind::ChartRun",
    "model::run::run_kind::PartitionRun",
    "model::run::run_kind::OnDeleteRun",
];
const PLATFORM_CALLS: &[&str] = &[".operator()", ".chart()", ".platform()", ".manager"];

/// What a file uses of a platform, although it may not.
fn find_platform_uses(file: &str, code: &str) -> Vec<&'static str> {
    let is_in = |folders: &[&str]| folders.iter().any(|it| file.starts_with(it));
    if is_in(SELECTORS) {
        return Vec::new();
    }
    let paths = circles::paths(file, code);
    let is_imported = |name: &&str| {
        let name: Vec<String> = name.split("::").map(str::to_owned).collect();
        paths.iter().any(|path| path.starts_with(&name))
    };
    let forbidden = PLATFORM_RULES.iter().filter(|(_, users)| !is_in(users));
    let mut found: Vec<&str> = forbidden.map(|it| it.0).filter(is_imported).collect();
    if is_in(&["src/decide/"]) && !is_in(&["src/decide/chart/", "src/decide/operator/"]) {
        found.extend(PLATFORM_TYPES.iter().copied().filter(is_imported));
        found.extend(PLATFORM_CALLS.iter().filter(|it| code.contains(**it)));
    }
    found
}

#[test]
fn shared_rules_reach_a_platform_only_through_the_selectors() {
    let mut wrong = Vec::new();
    for (file, code) in circles::product_code() {
        for name in find_platform_uses(&file, &code) {
            wrong.push(format!("{file}: uses {name}"));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn the_use_of_a_platform_is_found_only_where_it_is_forbidden() {
    let code = "use crate::{decide::operator::partition::steps, model::operator::status};\nfn f() \
                { c.chart() }";
    assert_eq!(
        find_platform_uses("src/decide/safety/x.rs", code),
        [
            "decide::operator",
            "decide::operator::partition",
            "model::operator",
            ".chart()"
        ]
    );
    for file in ["src/decide/operator/x.rs", "src/engine/x.rs"] {
        assert_eq!(
            find_platform_uses(file, code),
            ["decide::operator::partition"]
        );
    }
    for file in [
        "src/decide/platform/x.rs",
        "src/decide/operator/partition/x.rs",
    ] {
        assert!(find_platform_uses(file, code).is_empty());
    }
}

/// Port methods that need no deadline, because they have their own or nothing blocks on them.
const ENDLESS: &[&str] = &["changed", "snapshot", "requests", "first_seen"];

/// The engine and the commands must call the ports (the Kubernetes and OpenBao interfaces) through
/// `WithDeadlines`, which must put a deadline on every call.
#[test]
fn every_kubernetes_and_openbao_call_has_a_deadline() {
    let mut wrong = Vec::new();
    let mut ports = Vec::new();
    for (layer, file, code) in sources() {
        let code: String = code.split_whitespace().collect();
        if file == "src/engine/with_deadlines.rs" {
            for lines in code.split("forward!{").skip(1) {
                let lines = lines.split('}').next().unwrap_or_default();
                ports.extend(lines.split(";fn").skip(1).map(|it| called(it).to_owned()));
            }
            for (at, _) in code.match_indices("self.port.") {
                let name = called(&code[at + "self.port.".len()..]);
                let before = &code[code[..at].rfind("within").unwrap_or(0)..at];
                let limited = before.matches(',').count() == 2 && !before.contains(';');
                if !limited && !ENDLESS.contains(&name) {
                    wrong.push(format!("{file}: {name} has no deadline"));
                }
                ports.push(name.to_owned());
            }
        } else if layer == "engine"
            && file != "src/engine/mod.rs"
            && code.contains("WithDeadlines::")
        {
            wrong.push(format!("{file}: takes ports apart"));
        }
    }
    assert!(ports.len() > 35, "{ports:?}");
    for (layer, file, code) in sources() {
        if layer != "commands" {
            continue;
        }
        let code: String = code.split_whitespace().collect();
        for raw in [
            "kubernetes.kube.",
            "self.kube.",
            "session.nodes.",
            "self.nodes.",
        ] {
            for (at, _) in code.match_indices(raw) {
                let name = called(&code[at + raw.len()..]);
                let asked = ports.iter().any(|port| port == name);
                if asked && !ENDLESS.contains(&name) {
                    wrong.push(format!("{file}: {raw}{name} has no deadline"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// Write methods that have no dry run, and so take no `WriteMode`.
const WITHOUT_DRY_RUN: &[&str] = &[
    "clear_pause",
    "demote",
    "promote",
    "publish_halt",
    "remove_peer",
    "request_pause",
    "step_down",
    "step_down_job",
    "touch",
];

/// The files that may write to a cluster: `Action` executors, the Lease, `baoctl pause`, and
/// preflight, which checks that the leader can commit a Raft entry.
const WRITERS: &[&str] = &[
    "src/engine/upgrade/execute.rs",
    "src/engine/upgrade/execute_blue_green.rs",
    "src/engine/lease.rs",
    "src/engine/repair/act.rs",
    "src/engine/repair/helper.rs",
    // `prepare.rs` sends only dry-run writes.
    "src/engine/repair/prepare.rs",
    "src/engine/unrecorded.rs",
    // Its helper pod only reads.
    "src/engine/data_version.rs",
    "src/engine/upgrade/survey.rs",
    "src/commands/pause/hold.rs",
    "src/commands/pause/mod.rs",
];

/// Every write of a run must be an `Action`, so that all writes are executed in one place.
#[test]
fn only_allowlisted_files_write_to_the_cluster() {
    let mut writes: Vec<String> = WITHOUT_DRY_RUN
        .iter()
        .map(|&name| name.to_owned())
        .collect();
    for (layer, _, code) in sources() {
        let code: String = code.split_whitespace().collect();
        for port in code.split("asyncfn").skip(1).filter(|_| layer == "ports") {
            let parameters = port.split("->").next().unwrap_or_default();
            if parameters.contains("mode:WriteMode") {
                writes.push(called(port).to_owned());
            }
        }
    }
    assert!(writes.len() > 30, "{writes:?}");
    let mut wrong = Vec::new();
    for (layer, file, code) in sources() {
        let may = WRITERS.contains(&file.as_str()) || file == "src/engine/with_deadlines.rs";
        if may || !["engine", "commands"].contains(&layer.as_str()) {
            continue;
        }
        let code: String = code.split_whitespace().collect();
        for port in ["kube.", "nodes.", "with_deadlines()."] {
            for (at, _) in code.match_indices(port) {
                let name = called(&code[at + port.len()..]);
                if writes.iter().any(|write| write == name) {
                    wrong.push(format!("{file}: {port}{name}"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// Returns the function name from code that starts with a call.
fn called(code: &str) -> &str {
    code.split('(').next().unwrap_or_default()
}

#[test]
fn every_source_file_starts_with_a_module_comment() {
    let mut wrong = Vec::new();
    for path in rust_files(&root().join("src")) {
        let text = fs::read_to_string(&path).expect("a source file");
        let file = relative(&path);
        if !text.starts_with("//! ") {
            wrong.push(format!("{file}: does not open by saying what it owns"));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn every_test_file_is_declared_as_a_module() {
    let here = root().join("tests/it");
    for path in rust_files(&here)
        .iter()
        .filter(|it| !it.ends_with("main.rs"))
    {
        let module = if path.ends_with("mod.rs") {
            path.parent().expect("a folder")
        } else {
            path
        };
        let name = module.file_stem().expect("a name").to_string_lossy();
        let list = module.with_file_name(if module.parent() == Some(&here) {
            "main.rs"
        } else {
            "mod.rs"
        });
        let text = fs::read_to_string(&list).expect("a list of modules");
        assert!(
            text.contains(&format!("mod {name};")),
            "{} does not list {name}",
            relative(&list)
        );
    }
}

#[test]
fn the_import_parser_handles_nested_groups_and_ignores_comments_and_strings() {
    let code = strip(
        "use crate::{model::{a, b}, event::Event};\n// crate::ui::x\n let s = \
         \"crate::bao::y\";\nfn f() { crate::k8s::z() }\npub(crate) fn g() {}",
    );
    let seen: Vec<String> = imports(&code).into_iter().collect();
    assert_eq!(seen, ["event", "k8s", "model"]);
    assert!(names_crate("use kube::Api;", "kube"));
    assert!(names_crate("fn f() -> kube::Client {}", "kube"));
    assert!(!names_crate(
        "use crate::kube::Api; let mykube = 1;",
        "kube"
    ));
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn relative(path: &Path) -> String {
    path.strip_prefix(root())
        .expect("inside the package")
        .display()
        .to_string()
}

fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            files.extend(rust_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    files.sort();
    files
}

/// Returns the layer, path and code of every source file, without comments and string literals.
pub(crate) fn sources() -> Vec<(String, String, String)> {
    rust_files(&root().join("src"))
        .into_iter()
        .map(|path| {
            let file = relative(&path);
            let first = file.split('/').nth(1).expect("a layer");
            let layer = first.strip_suffix(".rs").unwrap_or(first).to_owned();
            let code = strip(&fs::read_to_string(&path).expect("a source file"));
            let code = if layer == "main" {
                code.replace("baoctl::", "crate::")
            } else {
                code
            };
            (layer, file, code)
        })
        .collect()
}

/// Removes line comments and string literals from source code.
fn strip(text: &str) -> String {
    let mut code = String::new();
    let mut rest = text.chars().peekable();
    let mut quoted = false;
    while let Some(c) = rest.next() {
        match c {
            '\\' if quoted => {
                rest.next();
            }
            '\'' if !quoted && rest.peek() == Some(&'"') => {
                rest.next();
            }
            '"' => quoted = !quoted,
            '/' if !quoted && rest.peek() == Some(&'/') => {
                while rest.next_if(|c| *c != '\n').is_some() {}
            }
            c if !quoted => code.push(c),
            _ => {}
        }
    }
    code
}

/// Returns the layers that `code` references through `crate::`, including grouped imports.
fn imports(code: &str) -> BTreeSet<String> {
    let mut layers = BTreeSet::new();
    for (start, _) in code.match_indices("crate::") {
        let before = code[..start].chars().next_back();
        if before.is_some_and(|c| c.is_alphanumeric() || c == '_') {
            continue;
        }
        let after = &code[start + "crate::".len()..];
        if let Some(group) = after.strip_prefix('{') {
            layers.extend(group_heads(group));
        } else {
            layers.extend(head(after));
        }
    }
    layers
}

/// Returns the first segment of each path in a `use` group.
fn group_heads(group: &str) -> Vec<String> {
    let mut heads = Vec::new();
    let mut depth = 0;
    let mut path = String::new();
    for c in group.chars() {
        match c {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => {
                heads.extend(head(&path));
                path.clear();
                continue;
            }
            _ => {}
        }
        path.push(c);
    }
    heads.extend(head(&path));
    heads
}

fn head(path: &str) -> Option<String> {
    let name: String = path
        .trim_start()
        .chars()
        .take_while(|c| c.is_alphanumeric() || *c == '_')
        .collect();
    (!name.is_empty()).then_some(name)
}

fn names_crate(code: &str, name: &str) -> bool {
    code.match_indices(&format!("{name}::")).any(|(start, _)| {
        !code[..start]
            .chars()
            .next_back()
            .is_some_and(|c| c.is_alphanumeric() || c == '_' || c == ':')
    })
}
