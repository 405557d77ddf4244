//! Writes parsed items as HCL 1.

use serde_json::Value;

use super::{Items, Node};

pub(in crate::k8s::server_config) fn write(items: &Items) -> String {
    items
        .iter()
        .map(|(key, node)| item(&quoted(key), node))
        .collect()
}

/// `keys` is the key of an item, followed by the labels so far.
fn item(keys: &str, node: &Node) -> String {
    match node {
        Node::Labels(labels) => labels
            .iter()
            .map(|(label, node)| item(&format!("{keys} {}", quoted(label)), node))
            .collect(),
        Node::Object(_) => format!("{keys} {}\n", value(node)),
        // OpenBao reads the digits of a file mode as they are written, and the parser keeps only the value.
        Node::Scalar(Value::Number(number)) if keys.ends_with("mode\"") => match number.as_u64() {
            Some(mode @ ..=0o777) => format!("{keys} = 0{mode:o}\n"),
            _ => format!("{keys} = {number}\n"),
        },
        Node::Scalar(_) | Node::List(_) => format!("{keys} = {}\n", value(node)),
    }
}

fn value(node: &Node) -> String {
    match node {
        Node::Scalar(Value::String(text)) => quoted(text),
        Node::Scalar(other) => other.to_string(),
        Node::List(nodes) => format!(
            "[{}]",
            nodes.iter().map(value).collect::<Vec<_>>().join(", ")
        ),
        Node::Object(items) | Node::Labels(items) => format!("{{\n{}}}", write(items)),
    }
}

/// Escapes `$` too, because no escape sequence is resolved within `${...}`.
fn quoted(text: &str) -> String {
    Value::from(text).to_string().replace('$', "\\u0024")
}
