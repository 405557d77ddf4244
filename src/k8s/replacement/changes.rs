//! Lists what differs between two pod templates, and between two configurations.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::manifest::named;

use crate::{
    k8s::{
        client::{errors::capped, quantity::thousandths},
        names::CONTAINER,
        server_config::CREATES_DIRECTORY,
    },
    model::{
        config::{
            change::{Aspect, Change, Code, Shown},
            pending_change::DERIVED_LABELS,
            server_config::{Server, ServerConfig},
        },
        image::repository,
        kubernetes::probe::Probe,
    },
};

const LONGEST: usize = 100;

/// What the running side of a comparison is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Baseline {
    Template,
    /// Admission adds to a pod, so what only the pod has is not a change.
    Pod,
}

/// The values that the API server fills in, which a proposed template does not have yet.
#[rustfmt::skip]
const DEFAULTS: &[(&str, &str)] = &[
    ("apiVersion", "v1"), ("defaultMode", "420"), ("divisor", "0"), ("dnsPolicy", "ClusterFirst"),
    ("expirationSeconds", "3600"), ("failureThreshold", "3"), ("hostNetwork", "false"),
    ("imagePullPolicy", "IfNotPresent"), ("initialDelaySeconds", "0"), ("periodSeconds", "10"),
    ("protocol", "TCP"), ("readOnly", "false"), ("restartPolicy", "Always"),
    ("schedulerName", "default-scheduler"), ("scheme", "HTTP"), ("successThreshold", "1"),
    ("terminationGracePeriodSeconds", "30"), ("terminationMessagePath", "/dev/termination-log"),
    ("terminationMessagePolicy", "File"), ("timeoutSeconds", "1"), ("type", ""), ("value", ""),
];
/// The API server sets these.
const DERIVED: [&str; 2] = ["serviceAccount", "creationTimestamp"];
/// The collections whose items are compared by a key: the field, that key and the name of an item.
const COLLECTIONS: &[(&str, &str, &str)] = &[
    ("annotations", "", "annotation"),
    ("containers", "name", "container"),
    ("env", "name", "variable"),
    ("imagePullSecrets", "name", "image pull secret"),
    ("initContainers", "name", "init container"),
    ("labels", "", "label"),
    ("nodeSelector", "", "nodeSelector"),
    ("tolerations", "key", "toleration"),
    ("volumeMounts", "mountPath", "mount"),
    ("volumes", "name", "volume"),
];
/// The fields whose members are listed one by one, even if the whole field is new.
const GROUPS: [&str; 6] = [
    "affinity",
    "lifecycle",
    "limits",
    "requests",
    "resources",
    "securityContext",
];
/// The fields whose values can hold credentials. No list is shown either, such as a command line.
const HIDDEN: [&str; 5] = ["annotations", "csi", "env", "flexVolume", "lifecycle"];

fn collection(field: &str) -> Option<&'static (&'static str, &'static str, &'static str)> {
    COLLECTIONS.iter().find(|it| it.0 == field)
}

fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        _ => None,
    }
}

/// Removes defaults and empty fields, and turns collections into objects.
fn normalized(field: &str, value: &Value) -> Value {
    let members: Map<String, Value> = match (value, collection(field)) {
        (Value::Array(items), Some((_, key, _))) => {
            let name = |it: &Value| it[key].as_str().unwrap_or("*").to_owned();
            items
                .iter()
                .map(|it| (name(it), normalized("", it)))
                .collect()
        }
        (Value::Array(items), None) if items.is_empty() => return Value::Null,
        (Value::Array(items), None) => return items.iter().map(|it| normalized("", it)).collect(),
        (Value::Object(fields), _) => {
            let fields = fields.iter().filter(|it| {
                ![DERIVED, DERIVED_LABELS]
                    .as_flattened()
                    .contains(&it.0.as_str())
            });
            fields
                .map(|(key, it)| (key.clone(), normalized(key, it)))
                .filter(|it| !it.1.is_null())
                .collect()
        }
        _ if scalar(value).is_some_and(|it| DEFAULTS.contains(&(field, &it))) => {
            return Value::Null;
        }
        _ => return value.clone(),
    };
    if members.is_empty() {
        Value::Null
    } else {
        members.into()
    }
}

/// A path in a template, and its old and new value.
type Difference<'a> = (Vec<&'a str>, &'a Value, &'a Value);

fn compare<'a>(
    path: Vec<&'a str>,
    old: &'a Value,
    new: &'a Value,
    found: &mut Vec<Difference<'a>>,
) {
    let (parent, field) = match path[..] {
        [.., parent, field] => (parent, field),
        _ => ("", ""),
    };
    let amount = |it: &Value| {
        thousandths(
            it.as_str()
                .filter(|_| ["requests", "limits"].contains(&parent))?,
        )
    };
    if old == new || amount(old).is_some_and(|it| Some(it) == amount(new)) {
        return;
    }
    let is_group = path.len() < 2
        || collection(parent).is_none() && (collection(field).is_some() || GROUPS.contains(&field));
    let is_one_item = ["affinity", "env", "lifecycle", "tolerations"].contains(&parent);
    if is_group || old.is_object() && new.is_object() && !is_one_item {
        let members = [old, new].into_iter().filter_map(Value::as_object);
        for key in members.flat_map(Map::keys).collect::<BTreeSet<_>>() {
            compare(
                [&path[..], &[key.as_str()]].concat(),
                &old[key],
                &new[key],
                found,
            );
        }
    } else {
        found.push((path, old, new));
    }
}

/// The changes other than the server's image. `probes` are those of `new` that baoctl can check.
pub(super) fn of_template(
    old: &Value,
    baseline: Baseline,
    new: &Value,
    probes: &[Probe],
) -> Vec<Change> {
    let spec = &new["spec"];
    let [old, new] = [old, new].map(|it| normalized("", it));
    let mut found = Vec::new();
    compare(Vec::new(), &old, &new, &mut found);
    found.retain(|(path, _, new)| {
        path[1..] != ["containers", CONTAINER, "image"]
            && (baseline == Baseline::Template || !new.is_null())
    });
    let changes = found.into_iter().map(|(path, old, new)| {
        let shown = |value: &Value| match scalar(value) {
            _ if value.is_null() => Shown::Absent,
            Some(text) if !path.iter().any(|it| HIDDEN.contains(it)) => {
                Shown::Value(capped(&text, LONGEST))
            }
            _ => Shown::Hidden,
        };
        let path = path
            .strip_prefix(&["spec", "containers", CONTAINER])
            .unwrap_or(&path[1..]);
        Change {
            name: name(path),
            aspect: aspect(path, old, new, spec, probes),
            from: shown(old),
            to: shown(new),
        }
    });
    changes.collect()
}

fn name(mut path: &[&str]) -> String {
    let mut words = Vec::new();
    while let [field, item, rest @ ..] = path
        && let Some((.., noun)) = collection(field)
    {
        words.push(format!("{noun} {item}"));
        path = rest;
    }
    words.push(path.strip_prefix(&["resources"]).unwrap_or(path).join("."));
    capped(&words.join(" "), LONGEST)
}

fn limit(amount: &Value) -> i64 {
    amount.as_str().and_then(thousandths).unwrap_or(i64::MAX)
}

/// Whether an init container or a sidecar works as before, although this `field` of it has changed.
fn keeps_code(field: &[&str], old: &Value, new: &Value, spec: &Value) -> bool {
    match field {
        // The trial starts the server's own image.
        ["image"] => {
            let [before, after] = [old, new].map(|it| it.as_str().map(repository));
            before == after
                && named(&spec["containers"], CONTAINER).is_some_and(|it| it["image"] == *new)
        }
        ["resources", "limits", "memory"] => limit(new) >= limit(old),
        ["livenessProbe" | "readinessProbe" | "startupProbe"] => new.is_null(),
        [
            "imagePullPolicy"
            | "ports"
            | "resizePolicy"
            | "resources"
            | "terminationMessagePath"
            | "terminationMessagePolicy",
            ..,
        ]
        | ["lifecycle", "preStop"] => true,
        _ => false,
    }
}

/// Only an init container that shares a temporary directory with the server can supply one of its files.
fn new_code(list: &str, name: &str, spec: &Value) -> Code {
    let server = named(&spec["containers"], CONTAINER);
    let init = named(&spec[list], name)
        .filter(|it| list == "initContainers" && it["restartPolicy"].is_null());
    let mut temporary = (spec["volumes"].as_array().into_iter().flatten())
        .filter(|it| it["emptyDir"].is_object())
        .filter_map(|it| it["name"].as_str());
    let is_shared = |volume: &str| {
        [server, init]
            .iter()
            .all(|it| it.is_some_and(|it| named(&it["volumeMounts"], volume).is_some()))
    };
    if temporary.any(is_shared) {
        Code::MayBeTried
    } else {
        Code::Untried
    }
}

/// The list and the name of a container that mounts this volume, if the server does not.
fn sole_user<'a>(volume: &str, spec: &'a Value) -> Option<(&'static str, &'a str)> {
    let users: Vec<_> = ["containers", "initContainers"]
        .into_iter()
        .flat_map(|list| {
            let containers = spec[list].as_array().into_iter().flatten();
            let users = containers.filter(|it| named(&it["volumeMounts"], volume).is_some());
            users.filter_map(move |it| Some((list, it["name"].as_str()?)))
        })
        .collect();
    users
        .first()
        .copied()
        .filter(|_| users.iter().all(|it| it.1 != CONTAINER))
}

/// `path` starts at the pod's spec, its metadata or the server's container. `spec` is that of the new pod.
fn aspect(path: &[&str], old: &Value, new: &Value, spec: &Value, probes: &[Probe]) -> Aspect {
    let is_removed = new.is_null();

    let selects_service = |name: &str| {
        let parts = [
            "PROXY",
            "_ENDPOINT",
            "VAULT_ADDR",
            "BAO_ADDR",
            "TRANSIT_ADDR",
        ];
        parts.iter().any(|it| name.to_uppercase().contains(it))
    };
    match *path {
        ["resources", "limits", "memory"] if limit(new) < limit(old) => Aspect::Memory,
        [.., "resources", "requests", _]
        | [
            "affinity"
            | "nodeSelector"
            | "tolerations"
            | "priorityClassName"
            | "topologySpreadConstraints",
            ..,
        ] => Aspect::Placement,
        ["containers" | "initContainers", _] if is_removed => Aspect::Server,
        // baoctl has written this container from the server's own settings.
        ["initContainers", _] if new["command"][2] == CREATES_DIRECTORY => Aspect::Inert,
        [
            list @ ("containers" | "initContainers"),
            name,
            ref field @ ..,
        ] => {
            let code = if keeps_code(field, old, new, spec) {
                Code::Same
            } else {
                new_code(list, name, spec)
            };
            Aspect::Container(capped(name, LONGEST), code)
        }
        ["labels" | "serviceAccountName", ..] => Aspect::Identity,
        ["dnsConfig" | "dnsPolicy" | "envFrom" | "hostAliases", ..] => Aspect::Routing,
        ["env", name] if selects_service(name) => Aspect::Routing,
        ["volumes", volume, ..] if let Some((list, name)) = sole_user(volume, spec) => {
            Aspect::Container(capped(name, LONGEST), new_code(list, name, spec))
        }
        ["securityContext" | "volumeMounts" | "volumes", ..] => Aspect::Files,
        [
            "args"
            | "automountServiceAccountToken"
            | "enableServiceLinks"
            | "env"
            | "imagePullPolicy"
            | "imagePullSecrets"
            | "resources"
            | "runtimeClassName"
            | "schedulerName"
            | "workingDir",
            ..,
        ] => Aspect::Server,
        [field, ..] if probes.iter().any(|it| field == format!("{}Probe", it.kind)) => {
            Aspect::Probe
        }
        [
            "annotations"
            | "ports"
            | "resizePolicy"
            | "shareProcessNamespace"
            | "stdin"
            | "terminationGracePeriodSeconds"
            | "terminationMessagePath"
            | "terminationMessagePolicy"
            | "tty",
            ..,
        ]
        | ["lifecycle", "preStop"] => Aspect::Inert,
        _ if is_removed => Aspect::Inert,
        ["livenessProbe", ..] => Aspect::Liveness,
        _ => Aspect::Start,
    }
}

/// The blocks and keys that differ, if both configurations are known.
pub(in crate::k8s) fn of_config(server: &Server) -> Vec<Change> {
    let next = &server.next;
    let running = server
        .running
        .as_ref()
        .filter(|it| !it.is_partial() && !next.is_partial());
    running.map_or_default(|it| of_settings(it, next))
}

pub(super) fn of_settings(running: &ServerConfig, next: &ServerConfig) -> Vec<Change> {
    let none = BTreeMap::new();
    let mut changes = Vec::new();
    let mut add = |name: &str, exists: [bool; 2]| {
        let [from, to] = exists.map(|it| if it { Shown::Hidden } else { Shown::Absent });
        // Only a leader registers the declared plugins.
        let is_for_leader = exists[1] && name.trim_start().starts_with("plugin");
        changes.push(Change {
            name: capped(&format!("config {name}"), LONGEST),
            aspect: if is_for_leader {
                Aspect::Leader
            } else {
                Aspect::Server
            },
            from,
            to,
        });
    };
    for (block, old, new) in differing(&running.settings, &next.settings) {
        if block.is_empty() || old.and(new).is_some() {
            for (key, old, new) in differing(old.unwrap_or(&none), new.unwrap_or(&none)) {
                add(&format!("{block} {key}"), [old.is_some(), new.is_some()]);
            }
        } else {
            add(block, [old.is_some(), new.is_some()]);
        }
    }
    changes
}

fn differing<'a, T: PartialEq>(
    old: &'a BTreeMap<String, T>,
    new: &'a BTreeMap<String, T>,
) -> impl Iterator<Item = (&'a String, Option<&'a T>, Option<&'a T>)> {
    let keys: BTreeSet<_> = old.keys().chain(new.keys()).collect();
    keys.into_iter()
        .map(|it| (it, old.get(it), new.get(it)))
        .filter(|it| it.1 != it.2)
}
