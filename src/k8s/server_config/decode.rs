//! Applies OpenBao's rules for case, labels and repetition to a parsed configuration file.
//!
//! In the result:
//!
//! - A key or label whose case OpenBao ignores is in lower case. Others are unchanged.
//! - If an attribute is repeated, the last value wins. Repeated blocks and lists form one list.
//! - A block such as `listener` is nested under its labels, even if the file gives them as
//!   attributes: `listener { type = "tcp" }` is stored in the same place as `listener "tcp" {}`.

use serde_json::{Map, Value};

use super::hcl::{Items, Node};

pub(super) type Body = Map<String, Value>;

/// Blocks whose settings OpenBao passes to a backend, which compares keys exactly.
const BACKENDS: &[&str] = &[
    "backend",
    "ha_backend",
    "ha_storage",
    "hsm",
    "kms",
    "seal",
    "service_registration",
    "storage",
];

/// Nested blocks whose keys ignore case.
const CASELESS_BLOCKS: &[&str] = &[
    "inflight_requests_logging",
    "profiling",
    "retry_join",
    "telemetry",
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Case {
    Ignored,
    Exact,
}

pub(super) fn decode(items: Items) -> Body {
    let mut file = Body::new();
    for (key, node) in items {
        let key = fold_case(&key);
        // The attributes that override the block's labels, in the order of the labels.
        let attributes: &[&str] = match key.as_str() {
            "listener" => &["type"],
            "plugin" => &["type", "name"],
            "audit" => &["type", "path"],
            key if BACKENDS.contains(&key) => &[],
            _ => {
                let value = value(node, nested_case(&key));
                insert(&mut file, key, value);
                continue;
            }
        };
        for_each_block(node, &mut Vec::new(), &mut |labels, items| {
            let (labels, body) = if attributes.is_empty() {
                backend(&key, labels, items)
            } else {
                structure(attributes, labels, items)
            };
            insert_block(&mut file, key.clone(), labels.into_iter(), body);
        });
    }
    file
}

/// Visits each block with its labels.
pub(super) fn for_each_block(
    node: Node,
    labels: &mut Vec<String>,
    visit: &mut impl FnMut(&[String], Items),
) {
    match node {
        Node::Scalar(_) => {}
        Node::Object(items) => visit(labels, items),
        Node::List(nodes) => {
            for node in nodes {
                for_each_block(node, labels, visit);
            }
        }
        Node::Labels(items) => {
            for (label, node) in items {
                labels.push(label);
                for_each_block(node, labels, visit);
                labels.pop();
            }
        }
    }
}

/// Returns a backend block's type and its settings. The type is the first label, or else the name
/// of the block.
fn backend(block: &str, labels: &[String], items: Items) -> (Vec<String>, Body) {
    let kind = labels.first().map_or(block, String::as_str).to_lowercase();
    let mut body = body(items, Case::Exact);
    // Raft reads this setting as JSON, so it can also be a string.
    if let Some(joins) = body.get_mut("retry_join")
        && let Some(Ok(parsed)) = joins.as_str().map(serde_json::from_str::<Vec<Body>>)
    {
        let lower = |join: Body| join.into_iter().map(|(key, it)| (fold_case(&key), it));
        let parsed = parsed.into_iter().map(|join| lower(join).collect::<Body>());
        *joins = parsed.collect();
    }
    (vec![kind], body)
}

/// Returns the labels and settings of a `listener`, `plugin` or `audit` block. OpenBao parses these
/// blocks itself rather than passing them to a backend. A listener's type is converted to lower
/// case. The other labels are case-sensitive.
fn structure(attributes: &[&str], labels: &[String], items: Items) -> (Vec<String>, Body) {
    let body = body(items, Case::Ignored);
    let label = |(index, attribute): (usize, &&str)| {
        let given = body.get(*attribute).and_then(Value::as_str);
        let given = given.filter(|it| !it.is_empty());
        let label = given.or(labels.get(index).map(String::as_str));
        match attributes {
            [_] => label.unwrap_or_default().to_lowercase(),
            _ => label.unwrap_or_default().to_owned(),
        }
    };
    (attributes.iter().enumerate().map(label).collect(), body)
}

fn insert_block(
    parent: &mut Body,
    key: String,
    mut labels: impl Iterator<Item = String>,
    body: Body,
) {
    let Some(label) = labels.next() else {
        return insert(parent, key, body.into());
    };
    if let Value::Object(nested) = parent.entry(key).or_insert_with(|| Body::new().into()) {
        insert_block(nested, label, labels, body);
    }
}

fn body(items: Items, case: Case) -> Body {
    let mut body = Body::new();
    for (key, node) in items {
        let key = match case {
            Case::Ignored => fold_case(&key),
            Case::Exact => key,
        };
        let value = value(node, nested_case(&key));
        insert(&mut body, key, value);
    }
    body
}

fn value(node: Node, case: Case) -> Value {
    match node {
        Node::Scalar(value) => value,
        Node::List(nodes) => nodes.into_iter().map(|node| value(node, case)).collect(),
        Node::Object(items) | Node::Labels(items) => body(items, case).into(),
    }
}

fn insert(body: &mut Body, key: String, value: Value) {
    let is_collection = |value: &Value| value.is_array() || value.is_object();
    let elements = |value| match value {
        Value::Array(elements) => elements,
        block => vec![block],
    };
    let slot = body.entry(key).or_insert(Value::Null);
    *slot = if is_collection(slot) && is_collection(&value) {
        let mut all = elements(slot.take());
        all.extend(elements(value));
        Value::Array(all)
    } else {
        value
    };
}

fn nested_case(key: &str) -> Case {
    if CASELESS_BLOCKS.contains(&key) {
        Case::Ignored
    } else {
        Case::Exact
    }
}

/// Converts a key to lower case. Also maps the long s (U+017F) to `s`, as Go's Unicode case folding
/// does.
fn fold_case(key: &str) -> String {
    key.to_lowercase().replace('\u{17f}', "s")
}
