//! Whether the checked change is only proposed, whether it restarts a server, and what that means for
//! the verdict of each check.

use super::{
    Preflight, TrialUse,
    proposal::{self, ProposedSet},
    read_only, seal,
};
use crate::{
    decide::safety::irreversible,
    model::check::{
        CheckId, Excuse, When,
        finding::{Finding, Verdict},
        missing_flag::MissingFlag,
    },
};

/// What the checks are about.
#[derive(Debug, Clone, Default)]
pub(crate) enum Subject {
    /// A run that this command is about to start or continue.
    #[default]
    Run,
    /// A change that the cluster already has.
    Applied,
    /// An image that is not in the pod template yet.
    Image,
    /// The input of `preflight -f`, whose user may have a read-only Role.
    Manifests(ProposedSet),
}

impl Subject {
    pub(crate) const fn is_proposed(&self) -> bool {
        matches!(self, Self::Image | Self::Manifests(_))
    }

    pub(crate) const fn has_manifests(&self) -> bool {
        matches!(self, Self::Manifests(_))
    }
}

/// How the change restarts servers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Restart {
    #[default]
    ByRun,
    None,
    /// Helm starts or stops the servers.
    ByScaling,
    /// The user restarts the servers, to migrate from Shamir to auto-unseal.
    ByUser,
}

impl Preflight<'_> {
    /// A forced trial is a restart of its own, so all checks apply to it.
    pub(super) fn restart(&self) -> Restart {
        let pending = &self.survey.evidence.pending;
        let is_trial_forced = self.intent.trial == TrialUse::Forced;
        match &self.intent.subject {
            Subject::Run => Restart::ByRun,
            Subject::Manifests(set) if set.refusal(self).is_some() => Restart::ByRun,
            Subject::Manifests(set) if set.scales(self) => Restart::ByScaling,
            _ if seal::refuses_to_leave_shamir(self) => Restart::ByUser,
            Subject::Manifests(_)
                if pending.restarts() == 0 && pending.doubt().is_none() && !is_trial_forced =>
            {
                Restart::None
            }
            _ => Restart::ByRun,
        }
    }
}

/// Whether manifests revert a change, or can be what a pod needs to become Ready. Their commit can also
/// correct something that they do not show, such as a Secret.
fn may_be_correction(preflight: &Preflight<'_>, subject: &Subject) -> bool {
    let run = preflight.run;
    let mut sets = preflight.survey.observed.workloads();
    matches!(subject, Subject::Manifests(set) if set.is_revert)
        || run.from == run.target.version
            && sets.any(|it| it.pods.iter().filter(|it| it.ready).count() < it.replicas as usize)
}

/// Gives a finding its verdict on this occasion.
pub(super) fn conclude(preflight: &Preflight<'_>, mut finding: Finding) -> Finding {
    let pending = &preflight.survey.evidence.pending;
    let when = finding.id.rules().when;
    let needs = |is_flag: fn(&MissingFlag) -> bool| finding.missing_flags.iter().any(is_flag);
    if matches!(preflight.restart(), Restart::ByScaling | Restart::ByUser)
        && needs(MissingFlag::allows_restart)
    {
        return Finding::skipped(finding.id, "baoctl restarts no pod for this change");
    }
    if !preflight.intent.subject.has_manifests() {
        return finding;
    }
    // A proposal restarts nothing, so it needs no consent to a restart. Once it is applied, however,
    // any restart can make an upgrade irreversible, so its consent and its snapshot cannot wait.
    let precedes_apply = needs(MissingFlag::is_one_way)
        || needs(MissingFlag::is_snapshot)
            && !read_only::applies(preflight)
            && irreversible::needs_consent(
                &preflight.intent.versions,
                preflight.run,
                &preflight.survey.observed,
            );
    if finding.verdict.stops() && !finding.missing_flags.is_empty() && !precedes_apply {
        finding.verdict = Verdict::Skipped;
    }
    let faults_change = finding.verdict == Verdict::Fail
        && [CheckId::RaftNodeId, CheckId::RaftAddresses].contains(&finding.id)
        && preflight.restart() != Restart::None;
    if may_be_correction(preflight, &preflight.intent.subject)
        && matches!(preflight.restart(), Restart::None | Restart::ByRun)
        && finding.verdict.stops()
        && (when == When::Unhealthy || finding.id.is_excused_by(Excuse::Correction))
        && !faults_change
    {
        finding.verdict = Verdict::Warn;
        return finding;
    }
    let applies = match when {
        When::Always => true,
        When::Template => pending.changes_template(),
        When::Unhealthy => finding.verdict.stops(),
        When::Restart => false,
    };
    match (preflight.restart(), finding.verdict) {
        (_, Verdict::Pass) => finding,
        (Restart::None, _) if !applies => Finding {
            remark: finding.remark,
            ..Finding::skipped(
                finding.id,
                format!("not affected by this change: {}", finding.message),
            )
        },
        (Restart::ByRun, Verdict::Fail)
            if proposal::may_be_revert(preflight, pending, finding.id) =>
        {
            Finding::warn(
                finding.id,
                format!("if the servers run the live ConfigMap: {}", finding.message),
            )
            .remedy("Apply this change only if it reverts one that the upgrade refused")
        }
        _ => finding,
    }
}
