//! Colors, symbols and line wrapping for text output.

use std::borrow::Cow;

use textwrap::{
    Options, WordSeparator, WordSplitter,
    core::{Word, display_width},
};

use crate::model::{check::finding::Verdict, text::ci_commands::escape_text};

use super::columns::Columns;

/// The indentation that `Look::line` gives the text when a long prefix is printed on a line of its
/// own.
const ALONE: usize = 6;

/// The display settings of stdout or stderr.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Look {
    /// Whether the output is a terminal.
    pub terminal: bool,
    /// Whether to use color.
    pub color: bool,
    /// Whether the locale supports Unicode.
    pub unicode: bool,
    /// The width at which lines wrap.
    pub columns: Columns,
    /// The level of detail.
    pub detail: Detail,
}

/// The level of detail in text output.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Detail {
    /// The default level.
    #[default]
    Usual,
    /// Also shows internal IDs and update strategy changes (`-v`).
    Verbose,
    /// Like `Verbose`, and tables keep every column even if they do not fit (`-o wide`).
    Wide,
}

/// The color or emphasis of a text. The text must also be understandable without this styling.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tone {
    /// Unstyled text.
    Normal,
    /// A heading.
    Strong,
    /// A success.
    Good,
    /// A warning or notice.
    Notice,
    /// An error.
    Bad,
    /// A secondary detail.
    Faint,
}

/// Splits a line at its spaces, except before the unit of a duration.
fn words(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let is_break = |at: &usize| {
        let next = line[*at..].split(' ').next().unwrap_or_default();
        !next.is_empty()
            && !matches!(
                next.trim_end_matches([',', '.', ';', ':', ')']),
                "ms" | "s" | "min"
            )
    };
    let ends = line
        .match_indices(' ')
        .map(|(at, _)| at + 1)
        .filter(is_break);
    let mut start = 0;
    Box::new(
        ends.chain([line.len()])
            .map(move |end| Word::from(&line[std::mem::replace(&mut start, end)..end])),
    )
}

impl Look {
    /// Whether internal details are shown: true with `-v` or `-o wide`.
    #[must_use]
    pub(crate) const fn is_verbose(self) -> bool {
        matches!(self.detail, Detail::Verbose | Detail::Wide)
    }

    /// Removes control characters from the text, and colors it if color is enabled.
    #[must_use]
    pub fn paint(self, tone: Tone, text: &str) -> String {
        let text = printable(text);
        let code = match tone {
            Tone::Strong => "1",
            Tone::Good => "32",
            Tone::Notice => "33",
            Tone::Bad => "31",
            Tone::Faint => "2",
            Tone::Normal => return text.into_owned(),
        };
        if self.color {
            format!("\u{1b}[{code}m{text}\u{1b}[0m")
        } else {
            text.into_owned()
        }
    }

    /// Formats `text` after the prefix `front`, wrapped to the output's width. Continuation lines
    /// are indented to align with the text.
    #[must_use]
    pub fn line(self, front: &str, tone: Tone, text: &str) -> String {
        let Some(columns) = self.columns.now() else {
            return format!("{front}{}", self.paint(tone, text));
        };
        let width = display_width(front);
        // A prefix that takes more than half the width gets its own line.
        let (mut lines, indent) = if width > columns / 2 {
            (vec![front.trim_end().to_owned()], ALONE)
        } else {
            (Vec::new(), width)
        };
        let options = Options::new(columns - indent)
            .word_separator(WordSeparator::Custom(words))
            .break_words(false)
            // Do not break pod and image names at their hyphens.
            .word_splitter(WordSplitter::NoHyphenation);
        for piece in textwrap::wrap(&printable(text), options) {
            let piece = self.paint(tone, &piece);
            lines.push(if lines.is_empty() {
                format!("{front}{piece}")
            } else {
                format!("{:indent$}{piece}", "")
            });
        }
        lines.join("\n")
    }

    /// The symbol for a verdict. All symbols of one character set have the same width.
    #[must_use]
    pub const fn mark(self, verdict: Verdict) -> &'static str {
        match (verdict, self.unicode) {
            (Verdict::Pass, true) => "✓",
            (Verdict::Fail, true) => "✗",
            (Verdict::Skipped | Verdict::Ignored, true) => "·",
            (Verdict::Warn, true) => "!",
            (Verdict::Unknown, true) => "?",
            (Verdict::Pass, false) => "[ok]  ",
            (Verdict::Warn, false) => "[warn]",
            (Verdict::Fail, false) => "[FAIL]",
            (Verdict::Unknown, false) => "[?]   ",
            (Verdict::Ignored, false) => "[ign] ",
            (Verdict::Skipped, false) => "[skip]",
        }
    }

    /// An arrow to the right.
    #[must_use]
    pub const fn arrow(self) -> &'static str {
        if self.unicode { "→" } else { "->" }
    }
}

/// The tone of a verdict.
#[must_use]
pub const fn tone(verdict: Verdict) -> Tone {
    match verdict {
        Verdict::Pass => Tone::Good,
        Verdict::Warn | Verdict::Ignored => Tone::Notice,
        Verdict::Fail | Verdict::Unknown => Tone::Bad,
        Verdict::Skipped => Tone::Faint,
    }
}

/// Returns the text on one line, with control characters removed and CI logging commands such as
/// `::error` escaped. Text from a cluster is untrusted, and could otherwise forge output.
#[must_use]
pub fn printable(text: &str) -> Cow<'_, str> {
    let hostile =
        |c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    if !text.contains(hostile) {
        return escape_text(text);
    }
    let spaced: String = text
        .chars()
        .map(|c| if c.is_whitespace() { ' ' } else { c })
        .filter(|c| !hostile(*c))
        .collect();
    Cow::Owned(escape_text(&spaced).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_removed_from_printed_text() {
        let look = Look::default();
        assert_eq!(
            look.paint(Tone::Bad, "a\u{1b}[2Jb\r\nc\u{202e}d"),
            "a[2Jb  cd"
        );
    }

    #[test]
    fn a_line_is_broken_between_words_and_never_within_a_name() {
        let look = Look {
            columns: Columns::Exactly(30),
            ..Look::default()
        };
        assert_eq!(
            look.line(
                "12:30:02 ",
                Tone::Normal,
                "prod-2 is not Ready: ContainerCreating"
            ),
            "12:30:02 prod-2 is not Ready:\n         ContainerCreating"
        );
        assert_eq!(
            look.line(
                "  ",
                Tone::Normal,
                "a mention of baoctl resume is wrapped too"
            ),
            "  a mention of baoctl resume\n  is wrapped too"
        );
        let endless = Look::default().line("  ", Tone::Normal, &"word ".repeat(90));
        assert_eq!(endless.lines().count(), 1);
    }

    #[test]
    fn wrapping_does_not_expose_a_ci_command() {
        let look = Look {
            columns: Columns::Exactly(30),
            ..Look::default()
        };
        assert_eq!(
            look.line(
                "  ",
                Tone::Normal,
                "log: #\u{1}#[error]0123456789 ::error::x"
            ),
            "  log: ## [error]0123456789\n  \\::error::x"
        );
    }

    #[test]
    fn without_colour_there_is_no_escape_code() {
        for tone in [
            Tone::Strong,
            Tone::Good,
            Tone::Notice,
            Tone::Bad,
            Tone::Faint,
        ] {
            assert_eq!(Look::default().paint(tone, "x"), "x");
        }
    }

    #[test]
    fn a_line_does_not_break_before_the_unit_of_a_duration() {
        let words: Vec<&str> = words("start  6.2 s, 3 servers (1 min)")
            .map(|it| it.word)
            .collect();
        assert_eq!(words, ["start", "6.2 s,", "3", "servers", "(1 min)"]);
    }
}
