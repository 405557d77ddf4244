//! Parses the text of a kubeconfig as kubectl does.
//!
//! Unlike kubectl, kube's parser rejects repeated keys, `null` and incomplete entries, even in
//! parts of the file that the selected context does not use. Its errors also quote the lines
//! around a mistake, which can hold a credential.

use kube::config::Kubeconfig;
use serde_json::{Map, Value, json};
use serde_yaml::{DuplicateKeyPolicy, NonFiniteFloatPolicy, Options};

use super::yaml_limits;

/// The type that kube's parser expects for a kubeconfig value.
enum Shape {
    Text,
    Flag,
    /// One of these strings. Any other string is treated as absent.
    OneOf(&'static [&'static str]),
    /// The content of an extension, which a login plugin receives unchanged.
    Any,
    List(&'static Shape),
    /// An object with arbitrary keys.
    Map(&'static Shape),
    /// An object with these fields. Any other field is treated as optional text.
    Fields(&'static [(&'static str, Shape)]),
    /// A field that kube requires and kubectl does not.
    Required(&'static Shape),
}

use Shape::{Any, Fields, Flag, List, OneOf, Required, Text};

const NAME: (&str, Shape) = ("name", Required(&Text));
const EXTENSIONS: (&str, Shape) = (
    "extensions",
    List(&Fields(&[NAME, ("extension", Required(&Any))])),
);
const CLUSTER: Shape = Fields(&[
    ("insecure-skip-tls-verify", Flag),
    ("disable-compression", Flag),
    EXTENSIONS,
]);
const CONTEXT: Shape = Fields(&[("cluster", Required(&Text)), EXTENSIONS]);
const EXEC: Shape = Fields(&[
    ("args", List(&Text)),
    ("env", List(&Fields(&[("value", Required(&Text))]))),
    (
        "interactiveMode",
        OneOf(&["Never", "IfAvailable", "Always"]),
    ),
    ("provideClusterInfo", Flag),
]);
const USER: Shape = Fields(&[
    ("as-groups", List(&Text)),
    ("as-user-extra", Shape::Map(&List(&Text))),
    (
        "auth-provider",
        Fields(&[NAME, ("config", Shape::Map(&Text))]),
    ),
    ("exec", EXEC),
    EXTENSIONS,
]);
const FILE: Shape = Fields(&[
    ("clusters", List(&Fields(&[NAME, ("cluster", CLUSTER)]))),
    ("contexts", List(&Fields(&[NAME, ("context", CONTEXT)]))),
    ("users", List(&Fields(&[NAME, ("user", USER)]))),
    ("preferences", Fields(&[("colors", Flag), EXTENSIONS])),
    EXTENSIONS,
]);

/// Parses a kubeconfig. An error never quotes a value, because it can be a credential.
pub(super) fn parse(text: &str) -> Result<Kubeconfig, String> {
    let mut reader = text.as_bytes();
    let mut documents = serde_yaml::read_with_options(&mut reader, options(text));
    let first = documents.next().transpose().map_err(|error| {
        if yaml_limits::is_exceeded(&error) {
            return format!("the kubeconfig {}", yaml_limits::EXCEEDED);
        }
        let line = error.location().map(|at| format!(", line {}", at.line()));
        let line = line.unwrap_or_default();
        format!("the kubeconfig is not valid YAML{line}")
    })?;
    let first = first.map(document).transpose()?.unwrap_or_default();
    // Unlike kubectl, which reads only the first YAML document, baoctl also merges the later ones.
    // Stop at the first invalid one without an error, because kubectl accepts such a file.
    let mut others = documents.map_while(|it| document(it.ok()?).ok());
    let merged = others.try_fold(first, Kubeconfig::merge);
    merged.map_err(|error| error.to_string())
}

fn options(text: &str) -> Options {
    let mut options = yaml_limits::options_for(text);
    options.duplicate_keys = DuplicateKeyPolicy::LastWins;
    // Keep values such as `no` or `007` as text. `conform` converts them if the field is a boolean.
    options.strict_booleans = true;
    options.leading_zero_numbers_as_strings = true;
    options.allow_numeric_underscores = false;
    options.non_finite_float_policy = NonFiniteFloatPolicy::AsString;
    options.with_snippet = false;
    options
}

fn document(mut value: Value) -> Result<Kubeconfig, String> {
    conform(&mut value, &FILE);
    let Some(fields) = value.as_object_mut() else {
        return Err("the file is not a kubeconfig: it has no fields".to_owned());
    };
    for (field, expected) in [("apiVersion", "v1"), ("kind", "Config")] {
        if fields
            .remove(field)
            .is_some_and(|it| it != "" && it != expected)
        {
            return Err(format!(
                "the file is not a kubeconfig: {field} must be {expected}"
            ));
        }
    }
    serde_path_to_error::deserialize(value)
        .map_err(|error| format!("{} has the wrong type in the kubeconfig", error.path()))
}

/// Rewrites what kubectl accepts into what kube accepts. A value of the wrong type is unchanged.
fn conform(value: &mut Value, shape: &Shape) {
    match (shape, &mut *value) {
        (Required(shape), _) => conform(value, shape),
        (Text, Value::Null) => *value = json!(""),
        (Text, Value::Bool(_) | Value::Number(_)) => *value = value.to_string().into(),
        (Flag, Value::String(word)) => match word.to_lowercase().as_str() {
            "y" | "yes" | "on" | "true" => *value = true.into(),
            "n" | "no" | "off" | "false" => *value = false.into(),
            _ => {}
        },
        (OneOf(words), Value::String(word)) if !words.contains(&word.as_str()) => {
            *value = Value::Null;
        }
        (List(_), Value::Null) => *value = json!([]),
        (List(shape), Value::Array(elements)) => {
            for element in elements {
                conform(element, shape);
            }
        }
        (Shape::Map(shape), Value::Object(entries)) => {
            for entry in entries.values_mut() {
                conform(entry, shape);
            }
        }
        (Fields(_), Value::Null) => {
            *value = json!({});
            conform(value, shape);
        }
        (Fields(shapes), Value::Object(fields)) => conform_fields(fields, shapes),
        _ => {}
    }
}

fn conform_fields(fields: &mut Map<String, Value>, shapes: &[(&str, Shape)]) {
    fields.retain(|_, value| !value.is_null());
    for (name, shape) in shapes {
        if matches!(shape, Required(_)) {
            fields.entry(*name).or_insert(Value::Null);
        }
    }
    for (name, value) in fields {
        let listed = shapes.iter().find(|(listed, _)| listed == name);
        conform(value, listed.map_or(&Text, |(_, shape)| shape));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn read(text: &str) -> Value {
        json!(parse(text).expect(text))
    }

    #[test]
    fn an_incomplete_entry_does_not_hide_the_others() {
        for entry in [
            "null",
            "{}",
            "{name: null, user: null, cluster: null, context: null}",
            "{context: {}, cluster: {extensions: [{name: a}, {extension: 1}, null]}}",
            "{context: {cluster: null, user: null}}",
            "{user: {auth-provider: {name: gcp, config: null}}}",
            "{user: {auth-provider: {config: {a: null}}, as-user-extra: {a: null}}}",
            "{user: {exec: {interactiveMode: '', provideClusterInfo: null, args: [null]}}}",
            "{user: {exec: {env: [{name: A}, {name: B, value: null}, null]}}}",
        ] {
            let lists = ["clusters", "contexts", "users"];
            let text = lists.map(|list| format!("{list}: [{entry}, {{name: used}}]\n"));
            let config = read(&text.concat());
            for list in lists {
                assert_eq!(config[list][1]["name"], "used", "{entry}");
            }
        }
    }

    #[test]
    fn the_last_value_of_a_repeated_key_applies() {
        let config = read(
            "current-context: a\ncurrent-context: b\nusers: [{name: a}]\nusers: [{name: b, user: \
             {token: t}, user: {username: u}}]\n",
        );
        assert_eq!(config["current-context"], "b");
        let users = json!([{ "name": "b", "user": { "username": "u" } }]);
        assert_eq!(config["users"], users);
    }

    #[test]
    fn the_field_decides_the_type_of_a_value() {
        for name in ["no", "007", "2024", "1_000", "inf", "2024-01-01"] {
            let config = read(&format!("current-context: {name}"));
            assert_eq!(config["current-context"], name);
        }
        let config = read(
            "1: 2\nshared: &shared {insecure-skip-tls-verify: yes}\nclusters:\n- cluster: {\n<<: \
             *shared, extensions: [{name: e, extension: {a: null, b: 1}}]\n}\n",
        );
        let cluster = &config["clusters"][0]["cluster"];
        assert_eq!(cluster["insecure-skip-tls-verify"], true);
        let extension = &cluster["extensions"][0]["extension"];
        assert_eq!(*extension, json!({ "a": null, "b": 1 }));
    }

    #[test]
    fn a_later_document_adds_entries_and_causes_no_error() {
        let config = read("kind: ''\ncurrent-context: a\n---\nusers: [{name: b}]\n---\n[ {{\n");
        assert_eq!(config["current-context"], "a");
        assert_eq!(config["users"][0]["name"], "b");
    }

    #[test]
    fn an_error_gives_the_location_but_not_the_value() {
        for (text, expected) in [
            (
                "users:\n- user:\n    token: @s3cret\n",
                "not valid YAML, line 3",
            ),
            (
                "users: [{user: {as-groups: s3cret}}]",
                "users[0].user.as-groups has",
            ),
            ("kind: s3cret", "kind must be Config"),
            ("s3cret", "not a kubeconfig"),
        ] {
            let error = parse(text).expect_err(text);
            assert!(error.contains(expected), "{error}");
            assert!(!error.contains("s3cret"), "{error}");
        }
    }

    #[test]
    #[ignore = "long"]
    fn many_merge_keys_are_read_and_exponential_aliases_exceed_the_limit() {
        let entries = "- {name: a, context: {<<: *c}}\n".repeat(11_000);
        let config = parse(&format!("c: &c {{cluster: c}}\ncontexts:\n{entries}"));
        assert_eq!(config.expect("a kubeconfig").contexts.len(), 11_000);
        let level = |n: u32| format!("a{n}: &a{n} [{}]", format!("*a{},", n - 1).repeat(9));
        let levels = (1..10).map(level).collect::<Vec<_>>().join("\n");
        let error = parse(&format!("a0: &a0 [x]\n{levels}")).expect_err("too large");
        assert!(error.contains(yaml_limits::EXCEEDED), "{error}");
    }

    #[test]
    #[ignore = "long"]
    fn a_dense_file_is_read_and_a_deeply_nested_one_is_not_called_invalid() {
        let entries = "- {name: a, context: {cluster: c, user: u}}\n".repeat(30_000);
        let config = parse(&format!("contexts:\n{entries}")).expect("a kubeconfig");
        assert_eq!(config.contexts.len(), 30_000);
        let error =
            parse(&format!("a: {}{}", "[".repeat(80), "]".repeat(80))).expect_err("too deep");
        assert!(error.contains(yaml_limits::EXCEEDED), "{error}");
    }
}
