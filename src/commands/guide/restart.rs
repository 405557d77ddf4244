//! Offers a standalone server's plain restart as the alternative to its migration.

use super::{Guide, Seen, environment::Environment};
use crate::{
    commands::preflight::standalone,
    decide::{facts::storage_advice, preflight::restart_offer},
    error::Error,
    model::{advice::command::Command, check::finding::Finding, server::node::NodeView},
};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    Restart,
    Migration,
}

impl<E: Environment> Guide<'_, E> {
    /// Asks how to apply a pending change. Returns `None` if a plain restart cannot apply one.
    pub(super) async fn choose_way(&mut self, seen: &Seen<E>) -> Result<Option<Way>, Error> {
        let wants_other = self.image.is_some()
            || self
                .arguments
                .to
                .as_ref()
                .is_some_and(|it| !super::values::has_target(&seen.observed, it));
        let server = if wants_other || storage_advice::migrate(&seen.observed).is_none() {
            None
        } else {
            seen.server().await
        };
        if server.is_none_or(|it| storage_advice::plain_restart(&it, &seen.observed).is_none())
            // The migration has its own checks, which explain an error.
            || !self.check_restart(seen, false).await.is_ok_and(|it| restart_offer(&it).is_some())
        {
            return Ok(None);
        }
        self.user.begin(&format!(
            "Its pending change, with {}, passes the checks. Either way, the server is down until \
             it is unsealed.",
            seen.template_image().unwrap_or_default()
        ));
        let options = [
            "Restart it on its present storage",
            "Migrate it to Raft, so that baoctl can upgrade and back it up",
        ];
        let chosen = self
            .user
            .ask(|it| it.select("To apply the change:", options.map(str::to_owned).into(), 0))
            .await?;
        self.is_confirmed = true;
        Ok(Some([Way::Restart, Way::Migration][chosen]))
    }

    async fn check_restart(&self, seen: &Seen<E>, with_trial: bool) -> Result<Vec<Finding>, Error> {
        let request = self.request()?;
        let work = self
            .user
            .unless_stopped(standalone::check(&seen.session, &request, with_trial));
        seen.session.leaving_no_token(work).await
    }

    /// Tries the change, prints the restart, and waits until the new server serves.
    pub(super) async fn restart_by_hand(&mut self) -> Result<(), Error> {
        let mut seen = self.look().await?;
        let mut findings = self.check_restart(&seen, true).await?;
        let Some(offer) = restart_offer(&findings) else {
            findings.retain(|it| it.verdict.stops());
            return Err(self.refusal(&findings));
        };
        let mut steps = offer.next_steps.clone();
        steps.retain(|it| {
            it.command
                .as_ref()
                .is_some_and(|it| it.program == Command::KUBECTL)
        });
        self.user.suggestions = self.user.suggestions.clone().within(&seen.session);
        self.user.advise("In another terminal", &steps);
        let only_pod = |it: &Seen<E>| Some(it.observed.voters.known()?.pods.first()?.pod.clone());
        let old = only_pod(&seen);
        let serves = async |seen: &Seen<E>| {
            let new = only_pod(seen).filter(|it| Some(it) != old.as_ref());
            let is_unsealed = new.is_some_and(|it| {
                seen.observed
                    .node(&it.name)
                    .is_some_and(NodeView::is_unsealed)
            });
            (is_unsealed && !seen.has_outdated_pods())
                .then_some(())
                .ok_or(None)
        };
        self.wait(
            &mut seen,
            "the new server is unsealed",
            "the running pod",
            serves,
        )
        .await
    }
}
