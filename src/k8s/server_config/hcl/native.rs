//! The native syntax of HCL 1, in which a line break has no meaning.

use winnow::{
    Parser as _,
    token::{take_till, take_until},
};

use super::{
    Items, Keys, Node, Parsed, deeper,
    literal::{Dialect, boolean, heredoc, identifier, number, skip, skip_whitespace, string},
    problem,
};

pub(super) fn file(input: &mut &str) -> Parsed<Items> {
    // HCL 1 reserves these two characters, even in comments.
    if let Some(offset) = input.find(['\0', '\u{e123}']) {
        *input = &input[offset..];
        return Err(problem("unexpected character"));
    }
    let items = items(input, 0)?;
    if input.is_empty() {
        Ok(items)
    } else {
        Err(problem("the brace closes no block"))
    }
}

/// Skips whitespace and comments, and returns the next character without consuming it.
fn peek(input: &mut &str) -> Parsed<Option<char>> {
    loop {
        skip_whitespace(input);
        if input.starts_with('#') || input.starts_with("//") {
            take_till(0.., '\n').parse_next(input)?;
        } else if input.starts_with("/*") {
            ("/*", take_until(0.., "*/"), "*/")
                .context("the comment is not closed")
                .parse_next(input)?;
        } else {
            return Ok(input.chars().next());
        }
    }
}

/// Attributes and blocks, up to a closing brace or the end of the file.
fn items(input: &mut &str, depth: usize) -> Parsed<Items> {
    let mut items = Items::new();
    while !matches!(peek(input)?, None | Some('}')) {
        items.extend(item(input, depth)?);
        peek(input)?;
        skip(input, ",");
    }
    Ok(items)
}

fn item(input: &mut &str, mut depth: usize) -> Parsed<Option<(String, Node)>> {
    let mut keys = Keys::default();
    loop {
        let key = match (peek(input)?, keys.0.len()) {
            (Some('{'), 1..) => return Ok(Some(keys.with_value(value(input, depth)?))),
            (Some('='), 1) => {
                skip(input, "=");
                // HCL 1 ignores an attribute whose value is missing at the end of the file.
                return match peek(input)? {
                    Some(_) => Ok(Some(keys.with_value(value(input, depth)?))),
                    None => Ok(None),
                };
            }
            (Some('"'), _) => string(input, Dialect::Native)?,
            (_, count) => {
                let name = identifier.verify(|name: &str| !matches!(name, "true" | "false"));
                let mut name = name.context(match count {
                    0 => "expected the name of an attribute or block",
                    1 => "expected '=' or '{'",
                    _ => "expected '{'",
                });
                name.parse_next(input)?.to_owned()
            }
        };
        depth = keys.push(key, depth)?;
    }
}

fn value(input: &mut &str, depth: usize) -> Parsed<Node> {
    let scalar = match peek(input)? {
        Some('{') => {
            skip(input, "{");
            let items = items(input, depth)?;
            '}'.context("expected '}'").parse_next(input)?;
            return Ok(Node::Object(items));
        }
        Some('[') => return list(input, deeper(depth)?),
        Some('"') => string(input, Dialect::Native)?.into(),
        Some('<') => heredoc(input)?.into(),
        Some('0'..='9' | '-' | '.') => number(input, Dialect::Native)?,
        _ => {
            let mut boolean = boolean.context("expected a value; a string needs double quotes");
            boolean.parse_next(input)?.into()
        }
    };
    Ok(Node::Scalar(scalar))
}

/// Parses a list. HCL 1 allows extra commas, and the comma after a nested list is optional.
fn list(input: &mut &str, depth: usize) -> Parsed<Node> {
    skip(input, "[");
    let mut elements = Vec::new();
    let mut needs_comma = false;
    loop {
        peek(input)?;
        if skip(input, "]") {
            return Ok(Node::List(elements));
        } else if skip(input, ",") {
            needs_comma = false;
        } else if needs_comma {
            return Err(problem("expected ',' or ']'"));
        } else {
            let element = value(input, depth)?;
            needs_comma = !matches!(element, Node::List(_));
            elements.push(element);
        }
    }
}
