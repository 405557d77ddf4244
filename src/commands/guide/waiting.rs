//! Watches the cluster while the user applies a change in another terminal.

use super::{Guide, POLL, Seen, environment::Environment};
use crate::{
    decide::{
        assessment::assess,
        diagnosis::stall::{self, Causes},
    },
    engine::{self, examine::Occasion},
    error::Error,
    model::{
        assessment::Problem, exit_code::ExitCode, kubernetes::chart_hold::ALL_PODS,
        run::pause::PauseRequest,
    },
    ports::{Clock as _, Freshness},
    ui::wording::sentence,
};

impl<E: Environment> Seen<E> {
    async fn refresh(&mut self) -> Result<(), Error> {
        self.session.kubernetes.clock.sleep(POLL).await;
        self.observed = Box::pin(engine::observe(self.session.ports(), Freshness::Fresh)).await;
        Ok(())
    }

    /// Helm's revision is read before the next observation, which therefore shows its effect.
    async fn helm_revision(&self) -> Result<Option<u32>, Error> {
        Ok(self
            .session
            .kubernetes
            .kube
            .helm_revision()
            .await
            .map(|it| it.0))
    }
}

impl<E: Environment> Guide<'_, E> {
    fn check_pause(&self, seen: &Seen<E>) -> Result<(), Error> {
        let pause = seen.cluster().pause_requested.as_ref();
        match pause.filter(|it| {
            Some(*it) != self.known_pause.as_ref()
                && it.reason.as_deref() != Some(PauseRequest::GUIDE_WAITS)
        }) {
            Some(pause) => {
                self.has_paused.set(false);
                Err(Error::new(
                    ExitCode::Paused,
                    format!("{} was paused by {pause}", self.cluster),
                ))
            }
            None => Ok(()),
        }
    }

    /// Observes the cluster until `is_met` succeeds. Its error can have a message for the user. `setting` is
    /// what Helm must change.
    pub(super) async fn wait(
        &self,
        seen: &mut Seen<E>,
        condition: &str,
        setting: &str,
        mut is_met: impl AsyncFnMut(&Seen<E>) -> Result<(), Option<String>>,
    ) -> Result<(), Error> {
        let mut busy = None;
        let mut unread = None;
        let mut causes = Causes::default();
        let mut problems = Vec::<Problem>::new();
        let mut checked_at = seen.session.kubernetes.clock.monotonic();
        let mut revision = self.user.unless_stopped(seen.helm_revision()).await?;
        let mut deployed = revision;
        loop {
            self.check_pause(seen)?;
            // A sync or another user can end the hold, or switch to RollingUpdate, at any time.
            if seen.partition().is_some_and(|it| it < ALL_PODS) {
                busy = None;
                self.user
                    .begin("Kubernetes is now free to replace the pods without checks.");
                self.hold(seen).await?;
            }
            let failure = seen.observed.voters.unknown().map(str::to_owned);
            let message = match &failure {
                Some(_) if failure == unread => None,
                Some(why) => Some(format!("The StatefulSet cannot be read: {why}")),
                None => match is_met(seen).await {
                    Ok(()) => break,
                    Err(message) => {
                        let is_new = deployed > revision;
                        revision = revision.max(deployed);
                        message.or(revision.filter(|_| is_new).map(|it| {
                            format!(
                                "Helm has deployed revision {it}, but that did not change \
                                 {setting}. Check where you put the values."
                            )
                        }))
                    }
                },
            };
            unread = failure;
            if let Some(message) = message {
                busy = None;
                self.user.say(&message);
            }
            // These were found before the last observation, so the awaited change is not among them.
            for problem in problems.drain(..) {
                busy = None;
                self.user.advise(
                    &format!("Problem: {}", problem.message),
                    &self
                        .user
                        .suggestions
                        .clone()
                        .within(&seen.session)
                        .steps(&problem.advice().collect::<Vec<_>>()),
                );
            }
            let text = format!("waiting until {condition}; press Ctrl-C to stop");
            busy.get_or_insert_with(|| self.user.busy(&text));
            if seen.session.kubernetes.clock.monotonic() >= checked_at + stall::INTERVAL {
                let examiner = seen.session.examiner();
                let evidence =
                    async { Ok(examiner.examine(&seen.observed, Occasion::Run(None)).await) };
                problems = causes.news(assess(
                    &seen.observed,
                    &self.user.unless_stopped(evidence).await?,
                ));
                checked_at = seen.session.kubernetes.clock.monotonic();
            }
            if revision.is_some() {
                deployed = self.user.unless_stopped(seen.helm_revision()).await?;
            }
            self.user.unless_stopped(seen.refresh()).await?;
        }
        drop(busy);
        self.user.say(&sentence(condition));
        Ok(())
    }
}
