//! The confirmation prompt before a change.

use std::io::{self, BufRead, IsTerminal, Write};

use super::style::{Look, Tone};

/// The user's answer to the prompt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consent {
    /// The user confirmed, at the prompt or with `--yes`.
    Given,
    /// The user gave any other answer.
    Declined,
}

/// Why the user could not be prompted.
#[derive(Debug, thiserror::Error)]
pub enum PromptError {
    /// There is no terminal to ask on.
    #[error("confirmation is required, but there is no terminal to prompt on")]
    NeedsTerminal,
    /// The terminal failed.
    #[error("cannot prompt on the terminal")]
    Io(#[from] io::Error),
}

/// Whether there is a terminal to ask on.
#[must_use]
pub fn can_ask() -> bool {
    io::stdin().is_terminal()
}

/// Lets a command that has read a pipe to its end ask on the terminal, if it shows its output there.
pub(crate) fn reopen_terminal() {
    if io::stderr().is_terminal()
        && let Ok(terminal) = std::fs::File::options()
            .read(true)
            .write(true)
            .open("/dev/tty")
    {
        // After a failure, the command runs as it does without a terminal.
        let _ = rustix::stdio::dup2_stdin(terminal);
    }
}

/// Prompts on the process's terminal. `yes` skips the prompt, unless the user must type a
/// confirmation `word`.
///
/// # Errors
/// Fails immediately if a prompt is required and stdin is not a terminal.
pub fn consent(
    question: &str,
    word: Option<&str>,
    yes: bool,
    look: Look,
) -> Result<Consent, PromptError> {
    if yes && word.is_none() {
        return Ok(Consent::Given);
    }
    if !can_ask() {
        return Err(PromptError::NeedsTerminal);
    }
    // Do not lock stderr, because baoctl must still be able to write there if a signal interrupts
    // the prompt.
    let mut input = io::stdin().lock();
    let mut out = io::stderr();
    ask(question, word, look, &mut input, &mut out)
}

/// Prompts on the given streams. The question should name the target. If `word` is given, the user
/// must type it to confirm. Otherwise `y` or `yes` confirms. Any other answer declines, including
/// an empty line or end of input.
///
/// # Errors
/// When the terminal cannot be read or written.
pub fn ask(
    question: &str,
    word: Option<&str>,
    look: Look,
    input: &mut dyn BufRead,
    out: &mut dyn Write,
) -> Result<Consent, PromptError> {
    let question = look.line("", Tone::Strong, question);
    let choice = word.map_or_else(|| "[y/N]".to_owned(), |it| format!("[type {it} to accept]"));
    // Keep the choice and the answer on one line.
    let used = textwrap::core::display_width(question.lines().last().unwrap_or_default());
    let needed = used + choice.len() + word.unwrap_or("yes").len() + 2;
    let fits = look.columns.now().is_none_or(|columns| needed < columns);
    write!(out, "{question}{}{choice} ", if fits { " " } else { "\n" })?;
    out.flush()?;
    let mut answer = String::new();
    if input.read_line(&mut answer)? == 0 {
        writeln!(out)?;
    }
    let answer = answer.trim().to_ascii_lowercase();
    let given = word.map_or(matches!(answer.as_str(), "y" | "yes"), |word| {
        answer == word.to_ascii_lowercase()
    });
    Ok(if given {
        Consent::Given
    } else {
        Consent::Declined
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(typed: &str) -> Consent {
        let mut out = Vec::new();
        let consent = ask(
            "Upgrade vault/prod to 2.7.2?",
            None,
            Look::default(),
            &mut typed.as_bytes(),
            &mut out,
        )
        .expect("answered");
        assert!(out.starts_with(b"Upgrade vault/prod to 2.7.2? [y/N] "));
        consent
    }

    #[test]
    fn only_y_or_yes_confirms() {
        for typed in ["y\n", "Yes\n", " YES \n"] {
            assert_eq!(answer(typed), Consent::Given, "{typed:?}");
        }
        for typed in ["\n", "", "n\n", "yeah\n", "prod\n"] {
            assert_eq!(answer(typed), Consent::Declined, "{typed:?}");
        }
    }

    #[test]
    fn a_prompt_that_requires_a_specific_word_accepts_nothing_else() {
        for (typed, wanted) in [
            ("2.7.2\n", Consent::Given),
            ("y\n", Consent::Declined),
            ("yes\n", Consent::Declined),
            ("\n", Consent::Declined),
        ] {
            let mut out = Vec::new();
            let word = Some("2.7.2");
            let input = &mut typed.as_bytes();
            let given = ask("Begin?", word, Look::default(), input, &mut out).expect("answered");
            assert_eq!(given, wanted, "{typed:?}");
            assert!(out.starts_with(b"Begin? [type 2.7.2 to accept] "));
        }
    }

    #[test]
    fn consent_given_in_advance_skips_the_prompt() {
        let consent = consent("?", None, true, Look::default()).expect("not asked");
        assert_eq!(consent, Consent::Given);
    }
}
