//! What an output can show.

use std::borrow::Cow;

use textwrap::{Options, WordSeparator, WordSplitter, core::display_width};

use crate::model::{ci_commands::escape_text, finding::Verdict};

use super::columns::Columns;

/// How far in a text stands whose front has a line of its own.
const ALONE: usize = 6;

/// The abilities of one of the two outputs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Look {
    /// It is a terminal.
    pub terminal: bool,
    /// Colours are wanted.
    pub color: bool,
    /// The locale can show more than ASCII.
    pub unicode: bool,
    /// Where lines end.
    pub columns: Columns,
    /// How much is told.
    pub detail: Detail,
}

/// How much a table tells.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Detail {
    /// What most people need.
    #[default]
    Usual,
    /// Also shows internal IDs and update strategy changes (`-v`).
    Verbose,
    /// All there is.
    Wide,
}

/// The weight of a piece of text; never its only meaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tone {
    /// As it comes.
    Normal,
    /// A heading.
    Strong,
    /// Something reached.
    Good,
    /// Something to know.
    Notice,
    /// Something wrong.
    Bad,
    /// Detail.
    Faint,
}

impl Look {
    /// Whether internal details are shown: true with `-v` or `-o wide`.
    #[must_use]
    pub(crate) const fn is_verbose(self) -> bool {
        matches!(self.detail, Detail::Verbose | Detail::Wide)
    }

    /// The text in its tone, free of whatever could steer a terminal.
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

    /// A line of text in its tone after what stands in front of it, broken between
    /// words where the output ends; what is broken off stands below the text.
    #[must_use]
    pub fn line(self, front: &str, tone: Tone, text: &str) -> String {
        let Some(columns) = self.columns.now() else {
            return format!("{front}{}", self.paint(tone, text));
        };
        let width = display_width(front);
        // A front that leaves too little room stands on a line of its own.
        let (mut lines, indent) = if width > columns / 2 {
            (vec![front.trim_end().to_owned()], ALONE)
        } else {
            (Vec::new(), width)
        };
        let options = Options::new(columns - indent)
            .word_separator(WordSeparator::AsciiSpace)
            // Names of pods and images have hyphens.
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

    /// The sign of a verdict, always of the same width in one look.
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

/// The text on one line and without control characters or CI logging commands: what comes
/// from a cluster may have been written to deceive whoever reads it.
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
    fn text_of_the_cluster_cannot_steer_the_terminal() {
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
}
