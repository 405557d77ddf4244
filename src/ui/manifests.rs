//! Prints Roles and their bindings as manifests for `kubectl apply -f -`.

use std::io::{self, Write};

use serde_json::{Value, json};

use crate::model::rights::{Grants, Role, Rule, Subject};

const GROUP: &str = "rbac.authorization.k8s.io";

/// Writes YAML documents, with a comment that explains each rule.
///
/// # Errors
/// When the output cannot be written to.
pub fn yaml(out: &mut dyn Write, grants: &Grants) -> io::Result<()> {
    for (nth, role) in grants.roles.iter().enumerate() {
        if nth > 0 {
            writeln!(out, "---")?;
        }
        head(out, role, "")?;
        writeln!(out, "rules:")?;
        for rule in &role.rules {
            writeln!(out, "  # {}", rule.why.join("; "))?;
            writeln!(out, "  - apiGroups: [{}]", word(rule.group))?;
            writeln!(out, "    resources: [{}]", word(rule.resource))?;
            if !rule.objects.is_empty() {
                let names: Vec<String> = rule.objects.iter().map(|name| word(name)).collect();
                writeln!(out, "    resourceNames: [{}]", names.join(", "))?;
            }
            writeln!(out, "    verbs: [{}]", rule.verbs.join(", "))?;
        }
        if !grants.subjects.is_empty() {
            writeln!(out, "---")?;
            binding(out, role, &grants.subjects)?;
        }
    }
    Ok(())
}

fn head(out: &mut dyn Write, role: &Role, more: &str) -> io::Result<()> {
    writeln!(out, "apiVersion: {GROUP}/v1\nkind: {}{more}", kind(role))?;
    writeln!(out, "metadata:\n  name: {}", word(&role.name))?;
    match &role.namespace {
        Some(namespace) => writeln!(out, "  namespace: {}", word(namespace)),
        None => Ok(()),
    }
}

fn binding(out: &mut dyn Write, role: &Role, subjects: &[Subject]) -> io::Result<()> {
    head(out, role, "Binding")?;
    writeln!(out, "roleRef:\n  apiGroup: {GROUP}\n  kind: {}", kind(role))?;
    writeln!(out, "  name: {}\nsubjects:", word(&role.name))?;
    for subject in subjects {
        let subject = subject_of(subject);
        let fields = ["kind", "apiGroup", "name", "namespace"].into_iter();
        let fields = fields.filter_map(|field| Some((field, subject[field].as_str()?)));
        for (nth, (field, value)) in fields.enumerate() {
            let mark = if nth == 0 { "-" } else { " " };
            writeln!(out, "  {mark} {field}: {}", word(value))?;
        }
    }
    Ok(())
}

const fn kind(role: &Role) -> &'static str {
    match role.namespace {
        Some(_) => "Role",
        None => "ClusterRole",
    }
}

/// Writes the same objects as one JSON `List`.
///
/// # Errors
/// When the output cannot be written to.
pub fn json(out: &mut dyn Write, grants: &Grants) -> io::Result<()> {
    let mut items = Vec::new();
    for role in &grants.roles {
        let kind = kind(role);
        let mut metadata = json!({ "name": role.name });
        if let Some(namespace) = &role.namespace {
            metadata["namespace"] = json!(namespace);
        }
        items.push(json!({
            "apiVersion": format!("{GROUP}/v1"),
            "kind": kind,
            "metadata": metadata,
            "rules": role.rules.iter().map(rule_of).collect::<Vec<_>>(),
        }));
        if !grants.subjects.is_empty() {
            items.push(json!({
                "apiVersion": format!("{GROUP}/v1"),
                "kind": format!("{kind}Binding"),
                "metadata": metadata,
                "roleRef": { "apiGroup": GROUP, "kind": kind, "name": role.name },
                "subjects": grants.subjects.iter().map(subject_of).collect::<Vec<_>>(),
            }));
        }
    }
    let list = json!({ "apiVersion": "v1", "kind": "List", "items": items });
    writeln!(out, "{list:#}")
}

fn rule_of(rule: &Rule) -> Value {
    let mut value = json!({
        "apiGroups": [rule.group],
        "resources": [rule.resource],
        "verbs": rule.verbs,
    });
    if !rule.objects.is_empty() {
        value["resourceNames"] = json!(rule.objects);
    }
    value
}

fn subject_of(subject: &Subject) -> Value {
    match subject {
        Subject::User(name) => json!({ "kind": "User", "apiGroup": GROUP, "name": name }),
        Subject::Group(name) => json!({ "kind": "Group", "apiGroup": GROUP, "name": name }),
        Subject::ServiceAccount { namespace, name } => json!({
            "kind": "ServiceAccount",
            "name": name,
            "namespace": namespace,
        }),
    }
}

/// Formats a string as a YAML scalar, quoted unless it is certain to parse as that string.
fn word(text: &str) -> String {
    let plain = text
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '/' | '-' | '_'));
    let same = || serde_yaml::from_str::<Value>(text).is_ok_and(|read| read == text);
    // YAML 1.1 parsers read these as booleans.
    let truth = ["y", "n", "yes", "no", "on", "off"].contains(&text.to_lowercase().as_str());
    if plain && !truth && text.starts_with(|c: char| c.is_ascii_alphabetic()) && same() {
        text.to_owned()
    } else {
        Value::from(text).to_string()
    }
}

#[cfg(test)]
mod tests {
    use crate::model::{
        names::ClusterRef,
        rights::{ClusterKind, Purpose},
    };

    use super::*;

    #[test]
    fn json_and_yaml_manifests_match_even_for_names_that_need_quoting() {
        for (namespace, name) in [
            ("vault", "prod"),
            ("no", "1.0"),
            ("on", "null"),
            ("1e3", "0x1"),
        ] {
            let cluster = ClusterRef {
                namespace: namespace.to_owned(),
                name: name.to_owned(),
            };
            let subjects = [
                "user:jane: #1 \"x\"",
                "user:true",
                "group:system:masters",
                "serviceaccount:baoctl",
                "serviceaccount:ci:7",
            ]
            .map(|text| text.parse().expect(text));
            for purpose in Purpose::BASIC {
                let operator = Some((namespace, name));
                let kind = ClusterKind::OpenBaoCluster;
                let grants = Grants::least(purpose, kind, &cluster, operator, &subjects);
                let mut lines = Vec::new();
                let mut text = Vec::new();
                yaml(&mut lines, &grants).expect("written");
                json(&mut text, &grants).expect("written");
                let lines = String::from_utf8(lines).expect("UTF-8");
                let documents = serde_yaml::from_multiple::<Value>(&lines).expect("YAML");
                let list: Value = serde_json::from_slice(&text).expect("JSON");
                assert_eq!(Value::from(documents), list["items"], "{lines}");
            }
        }
    }
}
