//! Reports the namespaces with their own seal that a run leaves sealed.

use super::Upgrade;
use crate::decide::facts::unseal;
use crate::{
    bao::Transport,
    commands::{connect::first_reads::PAUSE, output::show::Show},
    decide::{
        assessment::sealed_namespaces,
        facts::downtime,
        run_choice::{unattended::SETTLES, work::Run},
    },
    engine,
    error::Error,
    model::{exit_code::ExitCode, observation::Observation, server::backends::NamespaceSeal},
    ports::{Clock, Freshness},
};

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// The namespaces that the run seals, and that an unsealer must open before it counts as a success.
    pub(super) async fn namespaces_to_await(
        &self,
        run: &Run,
        observed: &Observation,
    ) -> Vec<NamespaceSeal> {
        let is_confirmed = self.request.has_person && unseal::is_manual(&run.record);
        let is_awaited =
            (self.policy.has_key_holders || is_confirmed) && downtime::is_unavoidable(&run.record);
        if !is_awaited {
            return Vec::new();
        }
        let mut seals = Box::pin(self.session.examiner().namespace_seals(observed)).await;
        seals.found.retain(|it| !it.is_sealed);
        seals.found
    }

    /// Fails if one of the `awaited` namespaces stays sealed, and warns about any other.
    pub(super) async fn await_namespaces(
        &self,
        awaited: &[NamespaceSeal],
        show: &mut Show,
    ) -> Result<(), Error> {
        let session = self.session;
        let clock = &self.session.kubernetes.clock;
        let deadline = clock.monotonic() + SETTLES.unsigned_abs();
        loop {
            let observed = Box::pin(engine::observe(session.ports(), Freshness::Watched)).await;
            let seals = Box::pin(session.examiner().namespace_seals(&observed)).await;
            let lost: Vec<NamespaceSeal> = (awaited.iter())
                .filter(|it| !seals.found.contains(it))
                .filter(|it| {
                    seals.gap.is_some() || seals.found.iter().any(|now| now.path() == it.path())
                })
                .map(|it| NamespaceSeal {
                    is_sealed: true,
                    ..it.clone()
                })
                .collect();
            let Some(problem) = sealed_namespaces(&lost) else {
                let sealed = sealed_namespaces(&seals.found).map(|it| it.message);
                for warning in seals.unchecked().into_iter().chain(sealed) {
                    if !show.result.warnings.contains(&warning) {
                        show.result.warnings.push(warning);
                    }
                }
                return Ok(());
            };
            if clock.monotonic() >= deadline || self.stop.requested().is_some() {
                let message = format!("the change is applied, but {}", problem.message);
                return Err(Error::new(ExitCode::Halted, message).steps(problem.next_steps));
            }
            clock.sleep(5 * PAUSE).await;
        }
    }
}
