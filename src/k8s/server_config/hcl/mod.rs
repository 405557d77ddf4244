//! Parses HCL 1, the language of OpenBao's configuration files, and its JSON dialect.
//!
//! The HCL crates implement HCL 2, which rejects many valid files. This parser never backtracks
//! over more than one token, so its time is linear in the size of the file.

mod json;
mod literal;
mod native;
mod write;

use serde_json::Value;
use winnow::error::ContextError;

pub(super) use self::write::write;

/// The maximum nesting depth, which limits the parser's recursion. Each label counts as a level.
/// Real files have fewer than ten levels.
const MAX_DEPTH: usize = 64;
/// The maximum length of a key or label. It limits memory use: in JSON, many blocks can share one
/// label, and each gets a copy.
const MAX_KEY_BYTES: usize = 1024;

/// Keys and their values in the order of the file. A key can be repeated.
pub(super) type Items = Vec<(String, Node)>;

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Node {
    /// A string, a number or a boolean.
    Scalar(Value),
    List(Vec<Node>),
    /// The body of a block, or an object.
    Object(Items),
    /// The next label of a block: `a "b" {}` is the key `a` with the label `b`.
    Labels(Items),
}

/// An error describes the problem with a constant, so it cannot quote the file.
type Error = ContextError<&'static str>;
type Parsed<T> = Result<T, Error>;

/// Parses a file. Like OpenBao, it selects the dialect by the first character.
///
/// # Errors
/// The problem and its position. The text is never quoted, because it can hold credentials.
pub(super) fn parse(text: &str) -> Result<Items, String> {
    let text = text.replace("\r\n", "\n");
    let mut rest = text.as_str();
    let items = if text.starts_with('\u{feff}') {
        Err(problem("OpenBao does not accept a byte order mark"))
    } else if text.trim_start().starts_with('{') {
        json::file(&mut rest)
    } else {
        native::file(&mut rest)
    };
    items.map_err(|error| {
        let before = &text[..text.len() - rest.len()];
        let line = before.split('\n').count();
        let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
        let why = error.context().next().unwrap_or(&"unexpected character");
        format!("invalid syntax at line {line}, column {column}: {why}")
    })
}

fn problem(why: &'static str) -> Error {
    let mut error = Error::new();
    error.push(why);
    error
}

/// Returns `depth + 1`, or fails if that exceeds the nesting limit.
fn deeper(depth: usize) -> Parsed<usize> {
    if depth >= MAX_DEPTH {
        return Err(problem("too many levels of nesting"));
    }
    Ok(depth + 1)
}

/// The key of an item and the labels that follow it.
#[derive(Default)]
struct Keys(Vec<String>);

impl Keys {
    /// Adds a key, and returns the depth of what follows it.
    fn push(&mut self, key: String, depth: usize) -> Parsed<usize> {
        if key.len() > MAX_KEY_BYTES {
            return Err(problem("the key or label is too long"));
        }
        self.0.push(key);
        deeper(depth)
    }

    fn with_value(mut self, mut value: Node) -> (String, Node) {
        loop {
            let key = self.0.pop().unwrap_or_default();
            if self.0.is_empty() {
                return (key, value);
            }
            value = Node::Labels(vec![(key, value)]);
        }
    }
}
