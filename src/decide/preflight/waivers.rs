//! The one rule for when a waiver ends: it covers the change for which it was given, and no later one.

use std::collections::BTreeSet;

use super::GivenWaivers;
use super::Intent;
use crate::{
    decide::facts::versions::is_reversible,
    model::{
        check::{CheckId, waiver::Waiver},
        config::server_config::{Gap, Server, config_written_at},
        run::record::RunRecord,
        version_data::VersionData,
    },
};

/// The parts of the present change that a chosen run does not have.
pub(crate) struct Declared<'a> {
    /// The configuration of a chart cluster. It is empty if it was not read.
    pub(crate) servers: &'a [Server],
    /// The other fields of an OpenBaoCluster that have a pending change.
    pub(crate) pending_spec: BTreeSet<String>,
}

/// The run that a waiver was given for, and the one that is about to be checked.
struct Succession<'a> {
    earlier: &'a RunRecord,
    run: &'a RunRecord,
    declared: &'a Declared<'a>,
    versions: &'a VersionData,
}

impl Succession<'_> {
    fn is_same_change(&self) -> bool {
        let (old, new) = (&self.earlier.target, &self.run.target);
        old.version == new.version
            && old.is_image(Some(&new.image))
            && old.revision == new.revision
            && old.replicas == new.replicas
            && (!self.run.kind().has_user_template() || self.has_same_configuration())
    }

    /// A configuration that could not be read may have changed.
    fn has_same_configuration(&self) -> bool {
        let servers = self.declared.servers;
        let has_failed = |it: &Server| matches!(it.next.gap, Some(Gap::RequestFailed(_)));
        // The record of an earlier release has only the time of its start.
        let checked = (self.earlier.target.config_written_at).or(Some(self.earlier.started_at));
        !servers.is_empty()
            && !servers.iter().any(has_failed)
            && config_written_at(servers) <= checked
    }

    fn has_new_spec_field(&self) -> bool {
        let checked = self.earlier.pending_spec.as_ref();
        checked.is_some_and(|it| !self.declared.pending_spec.is_subset(it))
    }

    /// A rollback only undoes the change. Under the operator, one that comes too late returns to the same image.
    fn undoes_change(&self) -> bool {
        self.run.abandoned.is_some()
            || !self.run.kind().has_user_template()
                && self.earlier.abandoned.as_ref() == Some(&self.run.target.version)
    }

    /// Whether the version takes no step that the earlier run did not take.
    fn has_same_step(&self) -> bool {
        let Self { earlier, run, .. } = self;
        let (accepted, to) = (&earlier.target.version, &run.target.version);
        let is_earlier_patch =
            earlier.abandoned.is_none() && to < accepted && to.line() == accepted.line();
        [&earlier.from, accepted].contains(&to)
            || earlier.abandoned.as_ref() == Some(to)
            || is_earlier_patch
    }

    fn keeps(&self, waiver: &Waiver) -> bool {
        use CheckId::{ConfigAudit, ConfigSeal, OperatorSpec};
        let Self { earlier, run, .. } = self;
        match waiver {
            Waiver::IgnoreCheck(_) if self.undoes_change() => true,
            Waiver::IgnoreCheck(OperatorSpec | ConfigAudit | ConfigSeal) => {
                self.is_same_change() && !self.has_new_spec_field()
            }
            Waiver::IgnoreCheck(_) => self.is_same_change(),
            Waiver::AcceptOneWay => self.has_same_step(),
            Waiver::AllowNoSnapshot => {
                self.has_same_step() || is_reversible(self.versions, &run.from, &run.target.version)
            }
            // These depend on the cluster, and the correction of a change needs them too.
            Waiver::AllowDowntime => earlier.target.replicas == run.target.replicas,
            Waiver::WaitForUnseal | Waiver::NoToken => true,
        }
    }
}

/// Removes the waivers that were given for another change: those of the `stored` run from `run`, and those of
/// the command line from `given`. Also notes whether the checks of the `stored` run cover `run`.
pub(super) fn end_outdated(
    run: &mut RunRecord,
    intent: &Intent,
    given: &mut GivenWaivers,
    stored: Option<&RunRecord>,
    declared: &Declared<'_>,
) {
    let chosen = run.clone();

    let after = |earlier| Succession {
        earlier,
        run: &chosen,
        declared,
        versions: &intent.versions,
    };
    run.lacks_checks = true;
    if let Some(stored) = stored {
        let it = after(stored);
        run.waivers
            .retain(|waiver| it.keeps(waiver) || !stored.waives(waiver));
        run.accepted_doubts
            .retain(|id| it.keeps(&Waiver::IgnoreCheck(*id)));
        run.lacks_checks = stored.lacks_checks || stored.is_cure() || !it.is_same_change();
    }
    // The flags of an unattended command stand for every commit.
    if let Some(first) = given.first_run.as_deref().filter(|_| !intent.is_unattended) {
        let it = after(first);
        given.flags.retain(|waiver| it.keeps(waiver));
        given
            .accepted_doubts
            .retain(|id| it.keeps(&Waiver::IgnoreCheck(*id)));
    }
    if !run.kind().has_user_template() {
        run.pending_spec = Some(declared.pending_spec.clone());
    }
}
