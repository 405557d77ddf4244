//! Generates the JSON Schemas in `docs/schema/`, and checks that they are up to date.
//!
//! `BLESS=1 cargo test --lib schema` regenerates them.

use std::{env, fs, path::Path};

use schemars::{
    JsonSchema, Schema,
    generate::SchemaSettings,
    transform::{Transform as _, transform_subschemas},
};
use serde_json::{Value, json};

use crate::model::exit_code::ExitCode;

use super::{
    document::{API_VERSION, Document},
    ndjson::{FleetLine, Line},
};

/// Returns the schema for serializing `T`. Unlike in a schema for deserializing, a field that is
/// always written is required.
fn text<T: JsonSchema>() -> String {
    let generator = SchemaSettings::draft2020_12()
        .for_serialize()
        .into_generator();
    pretty(generator.into_root_schema_for::<T>())
}

/// Generates the schema of an input file of type `T`, checks that `docs/schema/{name}` matches it,
/// and returns it.
pub(crate) fn of_input<T: JsonSchema>(name: &str) -> Value {
    let generator = SchemaSettings::draft2020_12().into_generator();
    let schema = pretty(generator.into_root_schema_for::<T>());
    check(name, &schema);
    serde_json::from_str(&schema).expect("JSON")
}

fn pretty(mut schema: Schema) -> String {
    for_readers.transform(&mut schema);
    let mut text = serde_json::to_string_pretty(&schema).expect("JSON");
    text.push('\n');
    text
}

fn for_readers(schema: &mut Schema) {
    if let Some(Value::String(description)) = schema.get_mut("description") {
        *description = first_sentence(description);
    }
    if let Some(version) = schema.pointer_mut("/properties/apiVersion") {
        version["const"] = json!(API_VERSION);
        if let Some(outcome) = schema.pointer_mut("/properties/outcome") {
            outcome["enum"] = json!(ExitCode::ALL.map(ExitCode::outcome));
        }
    }
    transform_subschemas(&mut for_readers, schema);
}

/// Returns the first sentence of a doc comment, without references to `.md` files. That sentence
/// describes the value, and the rest is for maintainers.
fn first_sentence(comment: &str) -> String {
    let mut text = comment.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some(end) = text.find(". ") {
        text.truncate(end + 1);
    }
    while let Some(source) = text.find(".md` ") {
        let from = text[..source].rfind(" (").expect("a source in brackets");
        let to = text[source..].find(')').expect("a closing bracket") + source;
        text.replace_range(from..=to, "");
    }
    text
}

fn check(name: &str, schema: &str) {
    assert!(!schema.contains("[`"), "{name}: a link into the code");
    let file = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("docs/schema")
        .join(name);
    if env::var_os("BLESS").is_some() {
        fs::write(file, schema).expect("written");
    } else {
        assert!(
            fs::read_to_string(file).is_ok_and(|kept| kept == schema),
            "docs/schema/{name} is outdated: BLESS=1 cargo test --lib schema"
        );
    }
}

#[test]
fn the_committed_schemas_match_the_rust_types() {
    check("document.json", &text::<Document>());
    check("event.json", &text::<Line>());
    check("fleet-event.json", &text::<FleetLine>());
}
