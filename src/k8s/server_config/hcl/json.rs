//! The JSON dialect of HCL 1. A JSON library would read it differently: the dialect accepts
//! trailing commas and missing braces, keeps repeated keys, and ignores some of the input.

use serde_json::Value;
use winnow::{
    Parser as _,
    combinator::{alt, eof},
    token::one_of,
};

use super::{
    Items, Keys, Node, Parsed, deeper,
    literal::{Dialect, boolean, identifier, number, skip, skip_whitespace, string},
    problem,
};

/// Parses a file. Text after the outermost object is ignored.
pub(super) fn file(input: &mut &str) -> Parsed<Items> {
    skip_whitespace(input);
    '{'.parse_next(input)?;
    members(input, 0)
}

/// Consumes `token` if it is next, apart from whitespace.
fn skip_token(input: &mut &str, token: &str) -> bool {
    skip_whitespace(input);
    skip(input, token)
}

/// Returns true if the object ends here, at a closing brace (which is consumed) or at the end of
/// the file. An object can end even in the middle of a member. A null character counts as the end
/// of the file.
fn ends_object(input: &mut &str) -> bool {
    skip_token(input, "}") || skip(input, "\0") || input.is_empty()
}

fn members(input: &mut &str, depth: usize) -> Parsed<Items> {
    let mut items = Items::new();
    while let Some(item) = member(input, depth)? {
        items.push(item);
        if !skip_token(input, ",") {
            // Any other token closes the object, so a missing comma hides the members after it.
            let punctuation = one_of(['{', '}', '[', ']', ':', '.', '\0']);
            alt((scalar.void(), punctuation.void(), eof.void()))
                .context("expected ',' or '}'")
                .parse_next(input)?;
            break;
        }
    }
    Ok(items)
}

/// Parses one key and its value. Returns `None` if the object has ended.
fn member(input: &mut &str, mut depth: usize) -> Parsed<Option<(String, Node)>> {
    let mut keys = Keys::default();
    while keys.0.is_empty() || !skip_token(input, ":") {
        if ends_object(input) {
            return Ok(None);
        }
        if !input.starts_with('"') {
            return Err(problem("expected a quoted key and ':'"));
        }
        depth = keys.push(string(input, Dialect::Json)?, depth)?;
    }
    let value = if ends_object(input) {
        None
    } else if skip(input, "{") {
        Some(object(input, depth)?)
    } else if skip(input, "[") {
        list(input, deeper(depth)?)?
    } else {
        Some(Node::Scalar(scalar(input)?))
    };
    Ok(value.map(|value| keys.with_value(value)))
}

/// Parses an object. JSON has no syntax for labels, so the keys count as labels if all the values
/// are objects.
fn object(input: &mut &str, depth: usize) -> Parsed<Node> {
    let items = members(input, depth)?;
    let is_object = |(_, value): &(_, Node)| matches!(value, Node::Object(_) | Node::Labels(_));
    if !items.is_empty() && items.iter().all(is_object) {
        Ok(Node::Labels(items))
    } else {
        Ok(Node::Object(items))
    }
}

/// Parses a list. As in HCL 1, commas, booleans and opening brackets in it are ignored. Returns
/// `None` if a closing brace ends the enclosing object first.
fn list(input: &mut &str, depth: usize) -> Parsed<Option<Node>> {
    let mut elements = Vec::new();
    loop {
        if skip_token(input, "]") {
            return Ok(Some(Node::List(elements)));
        } else if skip(input, "}") {
            return Ok(None);
        } else if skip(input, "{") {
            elements.push(object(input, depth)?);
        } else if input.starts_with("null") {
            return Err(problem("a list cannot contain null"));
        } else if !skip(input, ",") && !skip(input, "[") {
            let element = Some(scalar(input)?).filter(|element| !element.is_boolean());
            elements.extend(element.map(Node::Scalar));
        }
    }
}

/// Parses a string, number or boolean. `null` is read as the empty string.
fn scalar(input: &mut &str) -> Parsed<Value> {
    match input.chars().next() {
        Some('"') => string(input, Dialect::Json).map(Value::from),
        Some('0'..='9' | '-' | '.') => number(input, Dialect::Json),
        _ => {
            let null = identifier.verify(|word: &str| word == "null");
            alt((boolean.map(Value::from), null.value(Value::from(""))))
                .context("expected a value")
                .parse_next(input)
        }
    }
}
