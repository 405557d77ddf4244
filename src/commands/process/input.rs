//! Waits for the user on a separate thread, so that a signal can end the command meanwhile.

use std::{
    io::{self, Write as _},
    thread,
};

use tokio::sync::oneshot;

use crate::ui::{
    prompt::{self, Consent, PromptError},
    style::Look,
};

/// Runs a blocking prompt. Returns `None` if its thread has panicked.
pub(crate) async fn answer<T: Send + 'static>(
    ask: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let mut line = OpenLine(true);
    let (sender, answer) = oneshot::channel();
    thread::spawn(move || {
        // The receiver is gone if a signal arrived first.
        let _ = sender.send(ask());
    });
    let answer = answer.await;
    line.0 = false;
    answer.ok()
}

/// Like [`prompt::consent`], but can be cancelled.
pub(crate) async fn consent(
    question: String,
    word: Option<String>,
    yes: bool,
    look: Look,
) -> Result<Consent, PromptError> {
    let at_once = yes && word.is_none();
    let ask = move || prompt::consent(&question, word.as_deref(), yes, look);
    if !prompt::can_ask() || at_once {
        return ask();
    }
    answer(ask).await.unwrap_or(Ok(Consent::Declined))
}

/// Ends the prompt's line when dropped, if the prompt is still unanswered.
struct OpenLine(bool);

impl Drop for OpenLine {
    fn drop(&mut self) {
        if self.0 {
            let _ = writeln!(io::stderr());
        }
    }
}
