//! The questions that precede a plan. Each function blocks until the user has answered.

use std::io::{self, Write as _};

use inquire::{
    Confirm, InquireError, Password, PasswordDisplayMode, Select, Text,
    ui::{RenderConfig, Styled},
    validator::Validation,
};
use rustix::termios::{self, LocalModes, OptionalActions, QueueSelector, Termios};
use secrecy::SecretString;

use super::style::{Look, printable};

/// Why a question has no answer.
#[derive(Debug)]
pub(crate) enum Unanswered {
    Escape,
    Interrupt,
    Terminal(String),
}

impl From<InquireError> for Unanswered {
    fn from(error: InquireError) -> Self {
        match error {
            InquireError::OperationCanceled => Self::Escape,
            InquireError::OperationInterrupted => Self::Interrupt,
            other => Self::Terminal(other.to_string()),
        }
    }
}

/// Prepares the terminal for a question, and restores it when dropped. The prompt cannot do that
/// if a signal ends the command while it waits for a key.
pub(crate) struct Keyboard(Termios);

impl Keyboard {
    pub(crate) fn take() -> io::Result<Self> {
        let saved = termios::tcgetattr(io::stdin())?;
        let mut silent = saved.clone();
        // The prompt turns the echo off only while it reads a key, so a pasted token could appear.
        silent.local_modes -= LocalModes::ECHO | LocalModes::ICANON | LocalModes::ISIG;
        termios::tcsetattr(io::stdin(), OptionalActions::Now, &silent)?;
        discard_input();
        Ok(Self(saved))
    }
}

impl Drop for Keyboard {
    fn drop(&mut self) {
        // The first sequence clears what an abandoned prompt has left below the cursor.
        const RESET: &str = "\u{1b}[J\u{1b}[?25h";
        // Neither can succeed if the terminal is gone.
        let _ = termios::tcsetattr(io::stdin(), OptionalActions::Flush, &self.0);
        let _ = write!(io::stderr(), "{RESET}");
    }
}

/// Discards what the user typed while baoctl was busy, so that it answers no question.
pub(crate) fn discard_input() {
    let _ = termios::tcflush(io::stdin(), QueueSelector::IFlush);
}

fn style(look: Look) -> RenderConfig<'static> {
    let style = if look.color {
        RenderConfig::default_colored()
    } else {
        RenderConfig::empty()
    };
    style.with_canceled_prompt_indicator(Styled::new(""))
}

pub(crate) fn confirm(look: Look, question: &str) -> Result<bool, Unanswered> {
    let question = printable(question);
    let prompt = Confirm::new(&question).with_default(false);
    Ok(prompt.with_render_config(style(look)).prompt()?)
}

/// Returns the position of the chosen option. The cursor starts at `first`.
pub(crate) fn select(
    look: Look,
    question: &str,
    options: &[String],
    first: usize,
) -> Result<usize, Unanswered> {
    let options = options.iter().map(|it| printable(it)).collect();
    let question = printable(question);
    let prompt = Select::new(&question, options)
        .with_starting_cursor(first)
        .with_page_size(10)
        .with_help_message("choose with the arrow keys, or type to filter")
        .with_formatter(&|it| it.value.split(' ').next().unwrap_or_default().to_owned());
    Ok(prompt.with_render_config(style(look)).raw_prompt()?.index)
}

/// Asks again while `objection` returns a message.
pub(crate) fn text(
    look: Look,
    question: &str,

    objection: fn(&str) -> Option<String>,
) -> Result<String, Unanswered> {
    let validator = move |answer: &str| {
        let objection = objection(answer).map(|it| printable(&it).into_owned());
        Ok(objection.map_or(Validation::Valid, |it| Validation::Invalid(it.into())))
    };
    let prompt = Text::new(question).with_validator(validator);
    Ok(prompt.with_render_config(style(look)).prompt()?)
}

pub(crate) fn secret(look: Look, question: &str) -> Result<SecretString, Unanswered> {
    let prompt = Password::new(question)
        .without_confirmation()
        .with_display_mode(PasswordDisplayMode::Masked);
    Ok(prompt.with_render_config(style(look)).prompt()?.into())
}
