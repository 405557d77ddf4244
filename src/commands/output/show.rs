//! Passes a command's events to the renderer and accumulates its result.

use std::{cell::OnceCell, fs, future::Future, io, mem, pin::pin, rc::Rc};

use futures::future::{Either, select};
use tokio::sync::mpsc::Receiver;

use super::suggestions::Suggestions;
use crate::{
    bao::Transport,
    commands::{connect::session::Session, shown, trace::Trace},
    error::Error,
    event::Event,
    model::{advice::next_step::NextStep, exit_code::ExitCode, names::PodName},
    ports::Clock,
    ui::{
        Renderer,
        document::{Document, Requests, UpgradeResult},
    },
};

/// The receiver of one command's events.
pub(crate) struct Show {
    renderer: Box<dyn Renderer>,
    receiver: Option<Receiver<Event>>,
    pub(crate) suggestions: Suggestions,
    /// The result accumulated so far.
    pub(crate) result: UpgradeResult,
    /// The flags that can resolve the result's error.
    pub(crate) missing_flags: Rc<OnceCell<Vec<String>>>,
    pub(in crate::commands) trace: Trace,
}

impl Show {
    pub(crate) fn new(
        renderer: Box<dyn Renderer>,
        receiver: Receiver<Event>,
        suggestions: Suggestions,
    ) -> Self {
        Self {
            renderer,
            receiver: Some(receiver),
            suggestions,
            result: UpgradeResult::new(ExitCode::Ok),
            missing_flags: Rc::default(),
            trace: Trace::default(),
        }
    }

    /// Adds a warning to the result, and its steps after those that the result has.
    pub(crate) fn warn(&mut self, message: String, steps: Vec<NextStep>) {
        self.result.warnings.push(message);
        self.result
            .advise([self.result.next_steps.clone(), steps].concat());
    }

    /// Makes this the error of the result, and returns its exit code.
    pub(crate) fn refuse(&mut self, error: &Error) -> ExitCode {
        self.result.error = Some(error.body());
        self.missing_flags.get_or_init(|| error.flags().to_vec());
        error.exit_code()
    }

    /// The end of a sentence that says that nothing was changed.
    pub(crate) fn besides_replaced(&self) -> String {
        match self
            .result
            .replaced
            .iter()
            .flatten()
            .map(PodName::as_str)
            .collect::<Vec<_>>()
            .join(", ")
        {
            names if names.is_empty() => names,
            names => format!(", apart from replacing {names}"),
        }
    }

    /// Waits until all received events are displayed. Call it before prompting the user.
    pub(crate) fn settle(&mut self) {
        self.drain();
        self.renderer.settle();
    }

    /// Passes the queued events to the renderer without waiting for more.
    pub(crate) fn drain(&mut self) {
        while let Some(event) = self
            .receiver
            .as_mut()
            .and_then(|receiver| receiver.try_recv().ok())
        {
            self.take(event);
        }
    }

    fn take(&mut self, event: Event) {
        self.result.record(&event);
        self.trace.observe(&event);
        if let Err(error) = self.renderer.event(&self.suggestions.event(event)) {
            // Dropping the receiver signals the run to stop at its next safe point.
            tracing::debug!(%error, "the screen is gone");
            self.receiver = None;
        }
    }

    /// Displays events while `work` runs, and then the events that remain queued.
    pub(crate) async fn during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        loop {
            let Some(receiver) = self.receiver.as_mut() else {
                return work.await;
            };
            let step = match select(pin!(receiver.recv()), &mut work).await {
                Either::Left((event, _)) => Ok(event),
                Either::Right((outcome, _)) => Err(outcome),
            };
            match step {
                Ok(Some(event)) => self.take(event),
                Ok(None) => return work.await,
                Err(outcome) => {
                    self.drain();
                    return outcome;
                }
            }
        }
    }

    /// Completes the result, presents it and returns it.
    pub(crate) fn close<T: Transport, C: Clock + 'static>(
        mut self,
        session: &Session<T, C>,
        code: ExitCode,
    ) -> Result<Document, Error> {
        self.drain();
        let mut result = mem::replace(&mut self.result, UpgradeResult::new(code));
        result.ended(code);
        let cluster = session.kubernetes.kube.reference();
        result.cluster.get_or_insert_with(|| cluster.clone());
        result.requests = requests(session);
        result.peak_rss_kib = peak_rss_kib();
        self.close_with(Document::UpgradeResult(Box::new(result)))
    }

    /// Presents and returns `document` instead of the accumulated result.
    pub(crate) fn close_with(mut self, document: Document) -> Result<Document, Error> {
        self.drain();
        let document = self.suggestions.document(document);
        shown(self.renderer.close(&document), document.exit_code())?;
        Ok(document)
    }
}

/// Counts the requests sent to Kubernetes and OpenBao so far.
pub(crate) fn requests<T: Transport, C: Clock + 'static>(session: &Session<T, C>) -> Requests {
    use crate::ports::BaoNodes as _;
    Requests {
        api: session
            .kubernetes
            .counts
            .snapshot()
            .into_iter()
            .map(|(verb, count)| (verb.to_owned(), count))
            .collect(),
        bao: session.nodes.requests(),
    }
}

/// The process's peak resident set size, if the system reports it.
pub(crate) fn peak_rss_kib() -> Option<u64> {
    let status: io::Result<String> = fs::read_to_string("/proc/self/status");
    status
        .ok()?
        .lines()
        .find_map(|line| line.strip_prefix("VmHWM:"))?
        .split_whitespace()
        .next()?
        .parse()
        .ok()
}
