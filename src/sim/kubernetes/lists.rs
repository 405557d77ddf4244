//! The merge strategy of each list field: by key, as a set, or atomic.

use serde_json::Value;

/// How a list is owned and merged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum List {
    /// The list is replaced as a whole.
    Atomic,
    /// Items are merged by these key fields.
    Keyed(&'static [&'static str]),
    /// Items are merged by value.
    Set,
}

/// An object's schema type, built-in or custom, which determines how its fields merge.
#[derive(Debug, Clone, Copy)]
pub(super) struct Shape {
    /// Whether the kind is built in, rather than defined by a CustomResourceDefinition.
    pub(super) builtin: bool,
}

impl Shape {
    /// The merge strategy of the list field with this name.
    pub(super) fn list(self, field: &str) -> List {
        match field {
            "conditions" => List::Keyed(&["type"]),
            "ownerReferences" => List::Keyed(&["uid"]),
            "finalizers" => List::Set,
            _ if !self.builtin => List::Atomic,
            "containers" | "initContainers" | "env" | "volumes" => List::Keyed(&["name"]),
            "volumeMounts" => List::Keyed(&["mountPath"]),
            "ports" => List::Keyed(&["containerPort", "protocol"]),
            _ => List::Atomic,
        }
    }

    /// Whether the map field with this name is atomic, so that it is replaced as a whole.
    pub(super) fn one_value(self, field: &str) -> bool {
        self.builtin && matches!(field, "selector" | "nodeSelector" | "fieldRef")
    }
}

/// The key of a list item in managedFields format. `fields` must be sorted by name.
pub(super) fn key(item: &Value, fields: &[&str]) -> String {
    let mut key = "k:{".to_owned();
    for field in fields {
        let value = match item.get(*field) {
            Some(value) => value.to_string(),
            None if *field == "protocol" => "\"TCP\"".to_owned(),
            None => continue,
        };
        if !key.ends_with('{') {
            key.push(',');
        }
        key.push('"');
        key.push_str(field);
        key.push_str("\":");
        key.push_str(&value);
    }
    key.push('}');
    key
}
