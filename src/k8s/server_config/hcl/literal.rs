//! The strings, heredocs, numbers and identifiers of HCL 1.

use serde_json::Value;
use winnow::{
    Parser as _,
    ascii::{digit0, digit1, hex_digit1},
    combinator::{alt, opt, preceded, terminated},
    token::{any, one_of, take, take_till, take_while},
};

use super::{Error, Parsed, problem};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Native,
    Json,
}

/// Consumes `token` if it is next.
pub(super) fn skip(input: &mut &str, token: &str) -> bool {
    input
        .strip_prefix(token)
        .map(|rest| *input = rest)
        .is_some()
}

pub(super) fn skip_whitespace(input: &mut &str) {
    *input = input.trim_start_matches([' ', '\t', '\n', '\r']);
}

pub(super) fn identifier<'a>(input: &mut &'a str) -> Parsed<&'a str> {
    let first = one_of(|c: char| c.is_alphabetic() || c == '_');
    let rest = take_while(0.., |c: char| c.is_alphanumeric() || "_-.".contains(c));
    (first, rest).take().parse_next(input)
}

pub(super) fn boolean(input: &mut &str) -> Parsed<bool> {
    identifier.parse_to().parse_next(input)
}

/// A quoted string. In the native dialect, `${...}` is kept as it is written, and can contain
/// quotes and line breaks.
pub(super) fn string(input: &mut &str, dialect: Dialect) -> Parsed<String> {
    let start = *input;
    '"'.parse_next(input)?;
    // Collect bytes, because an escape sequence can be one byte of a multi-byte character.
    let mut bytes = Vec::new();
    let mut braces = 0_usize;
    loop {
        let before = *input;
        match opt(any).parse_next(input)? {
            Some('"') if braces == 0 => return Ok(String::from_utf8_lossy(&bytes).into_owned()),
            next if matches!(next, None | Some('\0')) || (next == Some('\n') && braces == 0) => {
                *input = start;
                return Err(problem("the string has no closing quote"));
            }
            Some('\\') => {
                let escaped = escape
                    .context("invalid escape sequence")
                    .parse_next(input)?;
                if braces == 0 {
                    bytes.extend(escaped);
                    continue;
                }
            }
            Some('$') if braces == 0 && dialect == Dialect::Native && skip(input, "{") => {
                braces = 1;
            }
            Some('{') if braces > 0 => braces += 1,
            Some('}') if braces > 0 => braces -= 1,
            _ => {}
        }
        bytes.extend(&before.as_bytes()[..before.len() - input.len()]);
    }
}

/// Parses the escape sequence after a backslash. Both dialects use those of Go.
fn escape(input: &mut &str) -> Parsed<Vec<u8>> {
    let digits = |count: usize, radix: u32| {
        take(count)
            .verify(move |digits: &str| digits.chars().all(|c| c.is_digit(radix)))
            .verify_map(move |digits| u32::from_str_radix(digits, radix).ok())
    };
    let named = any.verify_map(|c| Some(b"\x07\x08\x0c\n\r\t\x0b\\\""["abfnrtv\\\"".find(c)?]));
    let byte = alt((preceded('x', digits(2, 16)), digits(3, 8)));
    let byte = byte.verify_map(|code| u8::try_from(code).ok());
    let character = alt((preceded('u', digits(4, 16)), preceded('U', digits(8, 16))));
    let character =
        character.map(|code| char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER));
    alt((
        alt((named, byte)).map(|byte| vec![byte]),
        character.map(|c| c.to_string().into_bytes()),
    ))
    .parse_next(input)
}

/// Parses a heredoc: `<<NAME` or `<<-NAME`, up to a line that contains only the name.
pub(super) fn heredoc(input: &mut &str) -> Parsed<String> {
    let start = *input;
    let name = take_while(1.., |c: char| c.is_alphanumeric() || c == '_');
    let (_, dash, name, _) = ("<<", opt('-'), name, '\n')
        .context("expected <<NAME and a line break")
        .parse_next(input)?;
    let is_indented = dash.is_some();
    let mut lines = Vec::new();
    let indent = loop {
        let Ok(line) = terminated(take_till::<_, _, Error>(0.., '\n'), '\n').parse_next(input)
        else {
            *input = start;
            return Err(problem("the heredoc has no closing line"));
        };
        let indent = line.trim_end_matches('\r').strip_suffix(name);
        match indent.filter(|indent| indent.chars().all(|c| " \t\r\x0b\x0c".contains(c))) {
            // In HCL 1, only an indented name closes `<<-NAME`.
            Some(indent) if !is_indented || line.len() > name.len() => break indent,
            _ => lines.push(line),
        }
    };
    let strips = is_indented && lines.iter().all(|line| line.starts_with(indent));
    let stripped = if strips { indent.len() } else { 0 };
    let lines = lines.iter().flat_map(|line| [&line[stripped..], "\n"]);
    Ok(lines.chain((!is_indented).then_some(indent)).collect())
}

/// A number. One that is out of range is kept as text, which is valid for a string setting.
pub(super) fn number(input: &mut &str, dialect: Dialect) -> Parsed<Value> {
    let exponent = || (one_of(['e', 'E']), opt(one_of(['+', '-'])), digit0);
    let decimal = (digit1, opt(('.', digit0)), opt(exponent())).void();
    let fraction = ('.', digit1, opt(exponent())).void();
    let hexadecimal = ('0', one_of(['x', 'X']), opt(hex_digit1)).void();
    let text = alt(((opt('-'), alt((hexadecimal, decimal))).void(), fraction)).take();
    text.verify_map(|text| number_value(text, dialect))
        .context("invalid number")
        .parse_next(input)
}

fn number_value(text: &str, dialect: Dialect) -> Option<Value> {
    let digits = text.trim_start_matches('-');
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let integer =
        |digits, radix| Some(Value::from(sign * i64::from_str_radix(digits, radix).ok()?));
    let value = match digits.as_bytes() {
        [b'0', b'x' | b'X'] => return None,
        [b'0', b'x' | b'X', ..] if dialect == Dialect::Native => integer(&digits[2..], 16),
        [b'0', b'x' | b'X', ..] => return None,
        _ if digits.contains(['.', 'e', 'E']) => {
            let float = text.parse().ok();
            float
                .and_then(serde_json::Number::from_f64)
                .map(Value::from)
        }
        [b'0', _, ..] if dialect == Dialect::Json => return None,
        [b'0', _, ..] if digits[2..].contains(['8', '9']) => return None,
        [b'0', _, ..] => integer(digits, 8),
        _ => integer(digits, 10),
    };
    Some(value.unwrap_or_else(|| text.into()))
}
