//! What the reader of a run's progress already knows, or cannot act on. Only text omits it, and `-v` does not.

use std::borrow::Cow;

use crate::{
    event::EventKind,
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
            remark::{self, Remark},
        },
        run::action::Action,
    },
};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Audience {
    #[default]
    Anyone,
    /// A simulated cluster has no mounts or clients to warn about.
    Rehearsal,
    /// A person confirms the plan and watches each step. The guide has already shown these findings.
    Person(Vec<Finding>),
}

impl Audience {
    /// The user can do nothing about this warning.
    pub(super) fn skips_warning(message: &str) -> bool {
        message == remark::MOUNTS_BY_LOG
    }

    /// The part of an event that is worth printing.
    pub(super) fn news<'a>(&self, event: &'a EventKind) -> Option<Cow<'a, EventKind>> {
        let without = |findings: &[Finding], is_known: &dyn Fn(&Finding) -> bool| -> Vec<Finding> {
            findings
                .iter()
                .filter(|it| it.verdict.stops() || !is_known(it))
                .cloned()
                .collect()
        };
        match (self, event) {
            (_, EventKind::Warning { message, .. }) if Self::skips_warning(message) => None,
            (Self::Rehearsal, EventKind::PreflightDone { findings }) => {
                let findings = without(findings, &|it| {
                    it.verdict == Verdict::Warn
                        && (it.id == CheckId::VersionBehavior
                            || it.remark == Some(Remark::MountsUnread))
                });
                Some(Cow::Owned(EventKind::PreflightDone { findings }))
            }
            (Self::Person(known), EventKind::PreflightDone { findings: all }) => {
                let is_quiet =
                    |it: &Finding| matches!(it.verdict, Verdict::Pass | Verdict::Skipped);
                let findings = without(all, &|it| {
                    !is_quiet(it)
                        && known
                            .iter()
                            .any(|old| (&old.id, &old.message) == (&it.id, &it.message))
                });
                let has_news = findings
                    .iter()
                    .any(|it| !is_quiet(it) && remark::of(it, all).is_none());
                has_news.then_some(Cow::Owned(EventKind::PreflightDone { findings }))
            }
            (Self::Person(known), EventKind::Warning { message, .. })
                if known
                    .iter()
                    .any(|it| *message == format!("{}: {}", it.id, it.message)) =>
            {
                None
            }
            (Self::Person(_), EventKind::Planned { plan }) => {
                let mut plan = plan.clone();
                plan.step_down_fallback = None;
                Some(Cow::Owned(EventKind::Planned { plan }))
            }
            (
                Self::Person(_),
                EventKind::RunStarted { .. }
                | EventKind::LeaseAcquired
                | EventKind::PodReplaced { .. }
                | EventKind::SnapshotVerified { .. }
                | EventKind::Finished { .. }
                | EventKind::ActionDone {
                    action: Action::Begin { .. },
                    ..
                }
                | EventKind::ActionStarted {
                    action:
                        Action::TakeSnapshot { .. } | Action::StepDown { .. } | Action::RemoveRecord,
                },
            ) => None,
            _ => Some(Cow::Borrowed(event)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_guide_repeats_no_warning_but_shows_a_changed_one_and_every_failure() {
        let old = Finding::warn("bao.tls".into(), "expires in May");
        let failed = Finding::fail("raft.in-sync".into(), "behind");
        let audience = Audience::Person(vec![old.clone(), failed.clone()]);
        let shown = |findings| match audience
            .news(&EventKind::PreflightDone { findings })
            .as_deref()
        {
            Some(EventKind::PreflightDone { findings }) => findings.clone(),
            _ => Vec::new(),
        };
        assert_eq!(shown(vec![old.clone()]), []);
        let new = Finding::warn("bao.tls".into(), "expires today");
        assert_eq!(shown(vec![old, new.clone(), failed.clone()]), [new, failed]);
    }
}
