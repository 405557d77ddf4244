//! Finds credentials in free text, such as log lines, events and error messages.
//!
//! The Kubernetes and OpenBao clients redact text as soon as they read it, before they truncate it.
//! Fault diagnosis later searches the redacted text for known messages, so redaction must replace
//! only the credential and keep the words around it.

use std::{borrow::Cow, ops::Range, sync::OnceLock};

use regex::Regex;

use crate::model::text::sanitize::{between_escapes, without_escapes};

pub(crate) const REDACTED: &str = "REDACTED";

/// Name endings for credentials that a person chooses. The value can be several words.
const PASSWORD_NAMES: [&str; 5] = ["password", "passwd", "passphrase", "pwd", "_pass"];
/// Name endings for credentials whose value can be any single word.
const SECRET_NAMES: [&str; 4] = ["secret", "secret_id", "secretid", "pin"];
/// Name endings for generated credentials. A short, plain word after such a name is prose, not a
/// credential.
const TOKEN_NAMES: [&str; 5] = ["token", "credential", "credentials", "signature", "sig"];
const LONGEST_PLAIN_WORD: usize = 10;
/// What can follow the name of a credential to describe its form, as in `unseal_key_b64`.
const FORM_SUFFIXES: [&str; 9] = [
    "b64", "base64", "hex", "pem", "encoded", "raw", "data", "value", "share",
];

/// Words that are not a flag's value, but continue a sentence, as in `--token is required`.
const LINKING_WORDS: &str =
    "and are can flag for has if in instead is must needs option or requires to was when with";
/// Phrases that mark the end of an unquoted password.
const REJECTIONS: [&str; 5] = [
    "was rejected",
    "was refused",
    "is invalid",
    "is incorrect",
    "has expired",
];

/// Words that start an error message or a log field, and so are not a credential. Go joins errors
/// with colons, so `cannot read password: permission denied` would otherwise seem to contain a
/// password.
const CAUSE_WORDS: &str = "accessdenied accessdeniedexception address bad cannot check-and-set \
                           client.timeout code connection context could denied dial eof err error \
                           expired failed forbidden get i/o invalid key lookup missing no \
                           nocredentialproviders not open permission post put read rpc timeout \
                           tls token unable unauthorized unexpected unknown x509";

/// In a server's log, a `key` that starts with one of these is a storage path, not a credential.
const STORAGE_PATHS: [&str; 6] = [
    "audit/",
    "auth/",
    "core/",
    "logical/",
    "namespaces/",
    "sys/",
];
const BLANKS: [char; 2] = [' ', '\t'];

/// A credential that is recognized by its form.
struct Form {
    /// Every match contains one of these strings. The regular expression runs only on texts that
    /// contain one, which most do not.
    hints: &'static [&'static str],
    /// A regular expression whose first capture group is the credential.
    pattern: &'static str,
    /// Whether a match is a credential, given the text before it, the match and the text after it.
    confirm: fn(&str, &str, &str) -> bool,
}

const FORMS: [Form; 14] = [
    // A shell that runs with `set -x` prints the operands of its commands.
    Form {
        hints: &["unseal"],
        pattern: r#"(?-u)\bunseal(?: +-[\w=:/.-]+)* +['"]?([A-Za-z0-9+/]{40,}=*)"#,
        confirm: |_, _, _| true,
    },
    Form {
        hints: &["curl"],
        pattern: r#"\bcurl\b[^\n]* (?:-[a-zA-Z]*u|--user) *['"]?[^\s:]*:([^\s'"]+)"#,
        confirm: |_, _, _| true,
    },
    // A static seal's key that was mistaken for the name of its file or variable.
    Form {
        hints: &["file://", "env://", "environment variable"],
        pattern: r"(?-u)(?:://|open |variable )([0-9a-fA-F]{64}\b|[A-Za-z0-9+/]{43}=)",
        confirm: |_, _, _| true,
    },
    Form {
        hints: &["PRIVATE KEY"],
        // Matches a whole key, or a partial key at the start or end of a truncated text.
        pattern: concat!(
            r"(?s)(-----BEGIN [A-Z ]*PRIVATE KEY-----(?:.*?-----END [A-Z ]*PRIVATE KEY-----|",
            r"(?:(?:[ \r\n]|\\n)+(?:[A-Za-z0-9+/=]{16,}|[A-Za-z0-9+/=]+\z))*)|",
            r"\A(?:[A-Za-z0-9+/=]+\r?\n)+-----END [A-Z ]*PRIVATE KEY-----)",
        ),
        confirm: |_, _, _| true,
    },
    Form {
        hints: &["s.", "b.", "r."],
        pattern: r"(?-u)(hv[sbr]\.[\w-]{20,}|[sbr]\.(?:[\w-]{64,}|[A-Za-z0-9]{24,}))",
        confirm: |before, token, _| is_openbao_token(before, token),
    },
    Form {
        hints: &["eyJ"],
        pattern: r"(?-u)(eyJ[\w-]+\.[\w-]+\.[\w-]*)",
        confirm: |_, _, _| true,
    },
    Form {
        hints: &["AKIA", "ASIA"],
        pattern: r"(?-u)\b((?:AKIA|ASIA)[A-Z0-9]{16})\b",
        confirm: |_, _, _| true,
    },
    Form {
        hints: &["earer ", "EARER ", "asic "],
        pattern: r#"(?i-u)\b(?:bearer|authorization[\\":=\[ ]+basic) ([\w+/=.~-]+)"#,
        confirm: |_, value, _| !starts_a_cause(value),
    },
    // The user and password of a URL.
    Form {
        hints: &["@"],
        pattern: r#"://([^/\s"]+)@"#,
        confirm: |_, _, after| !after.starts_with("@sha256:"),
    },
    // A URL's user and password, if the password has an unescaped slash. `host:port/` must not
    // match.
    Form {
        hints: &["@"],
        pattern: r#"://([^/\s":@]*:[0-9]*[^/\s"0-9][^\s"@]*)@"#,
        confirm: |_, _, after| !after.starts_with("@sha256:"),
    },
    // A URL's user and password, if the password has a space or a quote.
    Form {
        hints: &["@"],
        pattern: r#"://([^/\s":@]+:[0-9]*[^/\s"0-9][^/\n@]{0,64})@[A-Za-z0-9]"#,
        confirm: |_, _, after| !after.starts_with("@sha256:"),
    },
    // The user and password of a percent-encoded URL.
    Form {
        hints: &["%40"],
        pattern: r"(?i-u)%3A%2F%2F([\w.~-]*%3A[\w.~%-]+)%40",
        confirm: |_, _, _| true,
    },
    Form {
        hints: &["dsn", "DSN"],
        pattern: r#"(?:dsn|DSN)[\\"=: ]+[A-Za-z0-9_.-]+:([^/\s"][^\s"]*)@"#,
        confirm: |_, _, _| true,
    },
    // A connection string without a scheme, such as `user:password@tcp(host)/database`.
    Form {
        hints: &["@"],
        pattern: r#"[A-Za-z0-9_]:([^/\s"][^\s"]*)@(?:(?:tcp|unix)?\(|[A-Za-z0-9.-]+(?::[0-9]|/))"#,
        confirm: |_, _, after| !after.starts_with("@sha256:"),
    },
];

/// Replaces each credential with `REDACTED`.
pub(crate) fn redacted(text: &str) -> Cow<'_, str> {
    redacted_as(text, REDACTED)
}

/// Replaces each credential with `mark`.
pub(crate) fn redacted_as<'t>(text: &'t str, mark: &str) -> Cow<'t, str> {
    let mut found = credentials(text);
    if text.contains('\u{1b}') {
        // A color code can separate a credential from its name or split it, so also search the
        // text without the codes. `offsets` maps each byte of that text to its original position.
        let offsets: Vec<usize> = between_escapes(text).into_iter().flatten().collect();
        let plain = credentials(&without_escapes(text)).into_iter();
        let plain = plain.filter(|range| !range.is_empty());
        found.extend(plain.map(|range| offsets[range.start]..offsets[range.end - 1] + 1));
    }
    if found.is_empty() {
        return Cow::Borrowed(text);
    }
    found.sort_by_key(|range| range.start);
    let mut out = String::new();
    let mut done = 0;
    for range in found {
        if range.start >= done {
            out.push_str(&text[done..range.start]);
            out.push_str(mark);
        }
        done = done.max(range.end);
    }
    Cow::Owned(out + &text[done..])
}

fn credentials(text: &str) -> Vec<Range<usize>> {
    let mut found = named_values(text);
    found.extend(flag_values(text));
    found.extend(known_forms(text));
    found
}

/// Removes the entries of an audit device from a container's log, because they describe client
/// requests.
pub(crate) fn without_audit_entries(log: &str) -> String {
    let is_entry = |line: &str| {
        let line = without_escapes(line);
        let mut types = line.split("\"type\":").skip(1).map(str::trim_start);
        types.any(|it| it.starts_with("\"request\"") || it.starts_with("\"response\""))
    };
    let lines = log.split_inclusive('\n');
    lines.filter(|line| !is_entry(line)).collect()
}

/// Whether a setting or variable of this name holds a credential.
pub(crate) fn is_sensitive(name: &str) -> bool {
    NameKind::at_end_of(name).is_some()
}

fn known_forms(text: &str) -> Vec<Range<usize>> {
    static COMPILED: [OnceLock<Regex>; FORMS.len()] = [const { OnceLock::new() }; FORMS.len()];
    let mut found = Vec::new();
    for (form, compiled) in FORMS.iter().zip(&COMPILED) {
        if !form.hints.iter().any(|hint| text.contains(hint)) {
            continue;
        }
        let compile = || Regex::new(form.pattern).expect("the patterns are constant and tested");
        let matches = compiled.get_or_init(compile).captures_iter(text);
        for value in matches.filter_map(|groups| groups.get(1)) {
            if (form.confirm)(&text[..value.start()], value.as_str(), &text[value.end()..]) {
                found.push(value.range());
            }
        }
    }
    found
}

/// Returns true if `token` is an OpenBao token. The token pattern can also match the end of a host
/// name or Go function name, so this checks the text before the match.
fn is_openbao_token(before: &str, token: &str) -> bool {
    let follows_color = without_color(before).len() < before.len();
    let follows_escape = ends_with_any(before, &["\\n", "\\t", "%3D", "%20"]);
    if !before.ends_with(is_name_char) || follows_color || follows_escape {
        return true;
    }
    token.contains(|c: char| c.is_ascii_uppercase())
        && (token.contains(|c: char| c.is_ascii_digit()) || !before.ends_with(char::is_alphabetic))
}

/// Removes an ANSI color code from the end of the text.
fn without_color(text: &str) -> &str {
    let start = text.strip_suffix('m').and_then(|code| {
        let start = code.trim_end_matches(|c: char| c.is_ascii_digit() || c == ';');
        start.strip_suffix('[')
    });
    start.map_or(text, |start| start.trim_end_matches('\u{1b}'))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum NameKind {
    Password,
    Secret,
    Token,
    Key,
}

impl NameKind {
    fn at_end_of(text: &str) -> Option<Self> {
        Self::without_suffix(text).or_else(|| {
            let unnumbered = text
                .trim_end_matches(|c: char| c.is_ascii_digit())
                .trim_end_matches('_');
            let name = strip_form_suffixes(text).or_else(|| strip_form_suffixes(unnumbered))?;
            Self::without_suffix(name).or(ends_with_any(name, &["keys"]).then_some(Self::Key))
        })
    }

    fn without_suffix(text: &str) -> Option<Self> {
        // Ignore a trailing number, because unseal keys are numbered, as in `Unseal Key 1`.
        let unnumbered = text.trim_end_matches(|c: char| c.is_ascii_digit());
        let is_numbered = unnumbered.len() < text.len();
        if ends_with_any(text, &PASSWORD_NAMES) {
            Some(Self::Password)
        } else if ends_with_any(text, &SECRET_NAMES) || last_word(text).eq_ignore_ascii_case("pass")
        {
            Some(Self::Secret)
        } else if ends_with_any(text, &TOKEN_NAMES) {
            Some(Self::Token)
        } else {
            let is_key = ends_with_any(unnumbered, &["key", "unseal_keys", "recovery_keys"])
                || (is_numbered && ends_with_any(unnumbered, &["key ", "key_"]));
            is_key.then_some(Self::Key)
        }
    }
}

/// Removes all trailing `FORM_SUFFIXES` from a name. Returns `None` if the name has none.
fn strip_form_suffixes(name: &str) -> Option<&str> {
    let stems = std::iter::successors(Some(name), |name| {
        let suffix = FORM_SUFFIXES.iter().find(|it| ends_with_any(name, &[it]))?;
        Some(name[..name.len() - suffix.len()].trim_end_matches(['_', '-']))
    });
    stems.skip(1).last()
}

/// The values in `--name value` and `"--name", "value"`, if the name is that of a credential.
fn flag_values(text: &str) -> Vec<Range<usize>> {
    let mut found: Vec<Range<usize>> = Vec::new();
    for (at, _) in text.match_indices('-') {
        if found.last().is_none_or(|last| last.end <= at) && !text[..at].ends_with(is_name_char) {
            found.extend(flag_value(text, at));
        }
    }
    found
}

fn flag_value(text: &str, flag_start: usize) -> Option<Range<usize>> {
    let after = text[flag_start..].trim_start_matches(is_name_char);
    let flag = &text[flag_start..text.len() - after.len()];
    let name = flag.trim_start_matches('-');
    if name.starts_with("no-") {
        return None;
    }
    let kind = NameKind::at_end_of(name)?;
    let in_list = after.trim_start_matches('\\').strip_prefix("\",");
    let value = in_list
        .or_else(|| after.strip_prefix(BLANKS))?
        .trim_start_matches(BLANKS);
    let start = text.len() - value.len();
    let length = quoted_length(value).unwrap_or_else(|| word_length(value, false));
    let word = value[..length].trim_matches(['"', '\'', '\\']);
    let is_file = kind == NameKind::Key && ends_with_any(word, &[".key", ".pem", "file"]);
    let is_sentence = starts_a_cause(value) || LINKING_WORDS.split(' ').any(|it| it == word);
    let is_value = !(word.is_empty() || word.starts_with('-') || is_file || is_sentence);
    is_value.then_some(start..start + length)
}

/// The values in `name=value` and `name: value`, if the name is that of a credential.
fn named_values(text: &str) -> Vec<Range<usize>> {
    let mut found: Vec<Range<usize>> = Vec::new();
    for (at, _) in text.match_indices([':', '=']) {
        if found.last().is_none_or(|last| last.end <= at) {
            found.extend(named_value(text, at));
        }
    }
    found
}

fn named_value(text: &str, separator: usize) -> Option<Range<usize>> {
    let before = &text[..separator];
    let after = &text[separator + 1..];
    let label = without_color(before).trim_end_matches(BLANKS);
    let name = label.trim_end_matches(['"', '\'', '\\']);
    // The response of `sys/init` lists the unseal keys under the name `keys`.
    let is_key_list = last_word(name) == "keys" && after.trim_start().starts_with('[');
    let kind = NameKind::at_end_of(name).or(is_key_list.then_some(NameKind::Key))?;
    let is_colon = text[separator..].starts_with(':');
    // Do not skip blanks after `name=`: in `password= user=a`, the password is empty.
    let value = if is_colon || before.ends_with(BLANKS) {
        after.trim_start_matches(BLANKS)
    } else {
        after
    };
    let content = value.trim_start_matches(['"', '\'', '\\']);
    if kind == NameKind::Key && STORAGE_PATHS.iter().any(|it| content.starts_with(it)) {
        return None;
    }
    let length = match quoted_length(value).or_else(|| list_length(value)) {
        Some(length) => length,
        None if is_colon && !is_value_after_colon(kind, label, after) => return None,
        None => {
            let is_query = name.trim_end_matches(is_name_char).ends_with(['?', '&']);
            if kind == NameKind::Password && !is_query {
                password_length(value)
            } else {
                word_length(value, is_query)
            }
        }
    };
    let length = match kind {
        NameKind::Password if length > 0 => length + continuation_length(&value[length..]),
        _ => length,
    };
    let start = text.len() - value.len();
    let is_empty = value[..length].chars().all(|c| "\"'\\".contains(c));
    (!is_empty).then_some(start..start + length)
}

/// Returns how many more bytes belong to a password that contains a quote or bracket, such as
/// `"ab"cd`. `rest` is the text after the character that seemed to end the password.
fn continuation_length(rest: &str) -> usize {
    let word = rest.trim_start_matches(['"', '\'']);
    match word.starts_with(char::is_alphanumeric) {
        // YAML escapes a single quote by doubling it.
        true if rest.starts_with('\'') => quoted_length(rest).unwrap_or_default(),
        true => rest.len() - word.len() + word_length(word, false),
        false => 0,
    }
}

/// Returns true if the unquoted text after a colon is a credential, rather than part of a sentence
/// or an address.
fn is_value_after_colon(kind: NameKind, label: &str, after: &str) -> bool {
    let value = after.trim_start_matches(BLANKS);
    if label.ends_with(['"', '\'']) {
        // After a quoted name, a JSON number is a credential. An error message about a named object
        // is not, as in `secrets "bao-token": gone`.
        return value.starts_with(|c: char| c.is_ascii_digit())
            || (kind == NameKind::Password && !starts_a_cause(value));
    }
    let word = last_word(label);
    let is_joined = value.len() == after.len();
    if is_joined && is_part_of_address(kind, label, value) {
        return false;
    }
    if is_joined && kind == NameKind::Password {
        return true;
    }
    // These kubelet errors are followed by the name of a missing Secret or ConfigMap entry, which
    // is not a credential.
    let names_an_entry = ["non-existent secret key", "non-existent config key"];
    let rest = value.trim_start_matches(|c: char| c.is_ascii_lowercase());
    let is_sentence = (kind == NameKind::Key || (kind == NameKind::Token && !is_joined))
        && word.chars().all(char::is_alphabetic)
        && rest.starts_with(' ')
        && value.len() - rest.len() <= LONGEST_PLAIN_WORD;
    // In `bad token: password="a b"`, the credential belongs to `password`, so the text after
    // `token:` is not itself a value.
    let (field, rest) = value.split_at(value.len() - value.trim_start_matches(is_name_char).len());
    let is_field = rest.starts_with('=') && is_sensitive(field);
    !(is_sentence || is_field || starts_a_cause(value) || ends_with_any(label, &names_an_entry))
}

/// Whether `label:value` is a host and port, an image and tag, or part of a user name or an ARN.
fn is_part_of_address(kind: NameKind, label: &str, value: &str) -> bool {
    let word = last_word(label);
    let first = value.split(|c: char| !c.is_ascii_alphanumeric()).next();
    let is_port = first.is_some_and(|it| it.parse::<u16>().is_ok());
    if kind == NameKind::Password {
        return is_port && word.contains('.');
    }
    let before = &label[..label.len() - word.len()];
    let mut parts = before.rsplit(':').skip(1).take(5);
    let is_in_identifier =
        before.ends_with(':') && parts.any(|it| ["system", "arn"].contains(&last_word(it)));
    (is_port && word.contains(['.', '-']))
        || is_in_identifier
        || before.ends_with('/')
        || value.starts_with("//")
}

fn starts_a_cause(text: &str) -> bool {
    let mut words = text.split(|c: char| c.is_whitespace() || ":=,\"\\".contains(c));
    let word = words.next().unwrap_or_default().trim_end_matches('.');
    let mut causes = CAUSE_WORDS.split(' ');
    causes.any(|cause| cause.eq_ignore_ascii_case(word))
}

/// Returns the length of the quoted value at the start of `text`. If the closing quote is missing,
/// the value runs to the end of the line.
fn quoted_length(text: &str) -> Option<usize> {
    // If the value is nested in another quoted text, its quotes are escaped. Count the backslashes
    // to recognize the matching closing quote.
    let escapes = text.len() - text.trim_start_matches('\\').len();
    let closing = match text[escapes..].chars().next()? {
        quote @ ('"' | '\'') => quote,
        // ODBC connection strings quote with braces.
        '{' => '}',
        _ => return None,
    };
    let mut backslashes = 0;
    for (at, c) in text.char_indices().skip(escapes + 1) {
        match c {
            '\n' => return Some(at),
            _ if c == closing && backslashes % (2 * escapes + 2) <= escapes => return Some(at + 1),
            '\\' => backslashes += 1,
            _ => backslashes = 0,
        }
    }
    Some(text.len())
}

/// Returns the length of the bracketed list at the start of `text`. The list can span several
/// lines.
fn list_length(text: &str) -> Option<usize> {
    let items = text.strip_prefix('[')?;
    match items.find(['[', ']']) {
        Some(0) if items.starts_with(']') => Some(0),
        Some(at) if items[at..].starts_with(']') => Some(at + 2),
        // The list was truncated before its closing bracket, so it extends to the end of the text.
        None if items.trim_start().starts_with(['"', '\\']) => Some(text.len()),
        _ => None,
    }
}

/// Returns the length of the unquoted password that starts `text`. A password can contain spaces,
/// so it ends at the end of the line, or before another field or the cause of an error.
fn password_length(text: &str) -> usize {
    let mut length = word_length(text, false);
    if length == 0 || text[..length].contains(REDACTED) {
        return length;
    }
    loop {
        let rest = &text[length..];
        let spaced = rest.trim_start_matches([',', ';']);
        let next = spaced.trim_start_matches(BLANKS);
        let after_name = next.trim_start_matches(is_name_char);
        let is_field = after_name.len() < next.len()
            && (after_name.starts_with('=')
                || after_name
                    .strip_prefix(':')
                    .is_some_and(|it| !it.starts_with(BLANKS))
                || (after_name.starts_with(':')
                    && is_sensitive(&next[..next.len() - after_name.len()])));
        let is_cause = (spaced.len() < rest.len() && starts_a_cause(next))
            || REJECTIONS.iter().any(|it| next.starts_with(it));
        let word = word_length(next, false);
        if next.len() == spaced.len() || word == 0 || is_field || is_cause || next.starts_with("--")
        {
            return length;
        }
        length = text.len() - next.len() + word;
    }
}

fn word_length(text: &str, is_query: bool) -> usize {
    let is_end = |&(at, c): &(usize, char)| match c {
        '"' => true,
        '&' => is_query,
        '\\' => text[at + 1..].starts_with(['"', 'n']),
        _ => c.is_whitespace(),
    };
    let end = text.char_indices().find(is_end);
    let value = &text[..end.map_or(text.len(), |(at, _)| at)];
    value.trim_end_matches([',', ';', ':']).len()
}

fn last_word(text: &str) -> &str {
    &text[text.trim_end_matches(is_name_char).len()..]
}

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-')
}

/// Returns true if `text` ends with any of `endings`, ignoring ASCII case.
fn ends_with_any(text: &str, endings: &[&str]) -> bool {
    endings.iter().any(|ending| {
        let start = text.len().checked_sub(ending.len());
        start.is_some_and(|start| text.as_bytes()[start..].eq_ignore_ascii_case(ending.as_bytes()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `§` marks the start and the end of each credential.
    #[test]
    fn credentials_are_replaced_and_nothing_else() {
        for case in [
            "used §s.PLANTED0123456789abcdefg§.",
            "§hvs.PLANTED-0123456789_abcdefg§",
            "+ bao operator unseal -tls-skip-verify \
             '§PLANTED0123456789abcdefgPLANTED0123456789ab==§'",
            "+ curl -fsS -u admin:§PLANTED§ registry/plugin",
            "at file://§PLANTED0123456789abcdefgPLANTED0123456789ab=§: open \
             §PLANTED0123456789abcdefgPLANTED0123456789ab=§: no such file",
            "\u{1b}[1m§s.plantedplantedplantedplanted§",
            r"rejected\n§s.PLANTEDplantedPLANTEDplanted§",
            "jwt §eyJhbGc.PLANTED.sig-1§ expired",
            "§AKIAPLANTED012345678§",
            "Authorization: Bearer §PLANTED§",
            "Authorization: Basic §UExBTlRFRA==§",
            "X-Vault-Token:§PLANTED§",
            "Unseal Key 1: §PLANTED+/=§",
            "Initial Root Token: §PLANTED§",
            "token=§s.PLANTED0123456789abcdefg§ was rejected",
            "a=1 password=§PLAN,T&ED§ b=2",
            "password: §planted§ was rejected",
            "client_secret:\t§planted§, retrying",
            "password = §plänted§",
            "{User:bao Password:§PLANTED§ Port:1}",
            "key=§PLAN/TED§ encryption_key=§PLANTED§ hmacKey: §PLANTED§",
            "DB_PASS=§PLANTED§ pass=§PLANTED§ bypass=true",
            "api_key: §planted§ was rejected",
            "?sig=§PLANTED§&a=1",
            r#"pin = §"PLAN \" TED"§ a"#,
            "password: §'not planted'§ a",
            "password=§\"truncated planted§\nnext",
            r#"{"secret_id":§"PLANTED"§,"pin": §1234§, "a": 1}"#,
            r#"e="{\"token\":§\"PLAN\\\"TED\"§}""#,
            r#"error="token=§PLANTED§\nCode: 403" a=1"#,
            "bad token: password=§PLANTED§",
            "https://§me:PLAN@TED§@proxy/a",
            "postgres://§me:PLAN/TED§@db:5432/bao",
            "redis://§:PLANTED§@cache",
            "me:§PLANTED§@tcp(db:3306)/bao",
            "me:§PLANTED§@db:5432/bao",
            "Server=db;Uid=me;Pwd=§{PLAN TED}§;",
            "psql --password §PLANTED§ --user bao -token §planted§ a",
            "login --client-secret §'PLAN TED'§ --unseal-key §PLAN/TED=§",
            r#"["--password", §"PLAN TED"§, "--user", "bao"]"#,
            "token:§planted§ was rejected",
            "{SecretID:§PLANTED§ auth.token:§PLANTED§ pin:§1234§ api_key:§PLANTED§ Port:1}",
            "unseal_key_b64=§PLANTED=§ rootTokenHex: §PLANTED§ unseal_key_b64_2=§PLANTED§",
            "client-key-data: §PLANTED§",
            "{\"unseal_keys_b64\": §[\n \"PLANTED\",\n \"PLANTED\"\n]§, \"unseal_shares\": 5}",
            r#"{"keys":§["PLANTED"]§,"keys_base64":§["PLANTED", "PLAN§"#,
            "password: §planted, and not a word§\nnext line",
            "host=db password=§plan ted§ sslmode=disable",
            "passphrase: §plan ted§: connection refused",
            "DB_PASS=§plan ted§, permission denied",
            "password: §plan ted§ token: §PLANTED§",
            r#"error="password=§plan ted§" a"#,
            "PASS: §login§ works",
            "dsn=bao:§PLANTED§@db.internal",
            "'password': §PLANTED§",
            "password=§PLAN\"TED§ a=1",
            "password: §[x]PLANTED§\npwd: §{a}PLANTED§\npasswd: §'it''s PLANTED'§",
            "parse \"postgres://§bao:PLAN TED§@db/bao\": invalid userinfo",
            "\u{1b}[36mpassword\u{1b}[0m=§PLANTED§",
            "?next=https%3A%2F%2F§bao%3APLANTED§%40db",
            "a\n§-----BEGIN EC PRIVATE KEY-----\nPLANTED§",
            "§-----BEGIN PRIVATE KEY-----\nPLANTED\n-----END PRIVATE KEY-----§\nb",
            "§PLANTED\nPLANTED=\n-----END PRIVATE KEY-----§\nb",
            "found §-----BEGIN PRIVATE KEY-----§\nError initializing listener",
        ] {
            let parts = case.split('§').step_by(2);
            let expected = parts.collect::<Vec<_>>().join(REDACTED);
            assert_eq!(redacted(&case.replace('§', "")), expected);
            assert_eq!(redacted(&expected), expected);
        }
    }

    #[test]
    fn a_color_code_does_not_hide_a_credential_or_an_audit_entry() {
        for text in [
            "\u{1b}[1mToken:\u{1b}[0m PLANTEDsecret99",
            "\u{1b}[1mUnseal Key 1:\u{1b}[0m PLANTEDsecret99",
            "\u{1b}[36msecret_id=\u{1b}[0m\"PLANTEDsecret99\"",
            "\u{1b}[36msecret_id\u{1b}[0m=\u{1b}[32m\"PLÄNTED PLANTED\"",
            "é hvs.CAESIAb3dEf6hIj9lMn2pQr\u{1b}[01;31m\u{1b}[K5\u{1b}[m\u{1b}[KPLANTED",
            "{\u{1b}[34m\"type\"\u{1b}[0m:\"request\",\"path\":\"PLANTED\"}",
        ] {
            let shown = redacted(&without_audit_entries(text)).into_owned();
            assert!(!shown.contains("PLANTED"), "{shown:?}");
        }
    }

    #[test]
    fn names_addresses_and_causes_are_kept() {
        for text in [
            "no cache for key: key=core/versions/2.7.2 full_key=core/versions/2.7.2",
            "password= token=\"\" user=bao",
            "error validating token: error verifying token signature: no known key",
            "error verifying token signature: fetching keys oidc: get keys failed",
            "failed to persist token: leadership lost while committing log",
            "invalid bearer token, try again",
            "token: permission denied",
            "token:permission denied",
            "cannot read password: permission denied",
            "--token is required; pass --token-file FILE or --no-token instead",
            "--password --user bao --client-key /tls/tls.key",
            "failed to decode keys: illegal base64 data: secret_shares=5 key_id=1 keys=[]",
            "bao-token:8201 registry/secret:1.2 arn:aws:secretsmanager:eu-west-1:1:secret:bao",
            "MountVolume.SetUp failed for volume \"unseal-key\" : secret \"a\" not found",
            "references non-existent secret key: tls.crt",
            "User \"oidc:me@example.com\" or \"system:serviceaccount:bao-secret:default\"",
            "[{Suffrage:Voter ID:bao-0 Address:bao-0.bao-password:8201}]",
            "bao-0.bao-s.averylongnamespacenameforbao1.svc",
            "vault/handler.ServeTheRequestAfterForwarding(0x1)",
            "registry:5000/openbao:2.7.2@sha256:0123 docker://openbao@sha256:0123",
            "https://bao:8200/v1/auth/userpass/login/me@example.com",
        ] {
            assert_eq!(redacted(text), text);
        }
    }
}
