//! Runs the preflight checks, and turns the flags that they ask for into questions.

use super::{
    Guide,
    environment::{Environment, SessionOf},
};
use crate::{
    cli::{self, preflight::PreflightArgs},
    commands::preflight::{self, ReportContext, confirmed::covered_flag},
    error::Error,
    model::{
        advice::next_step::NextStep,
        check::{
            CheckId,
            finding::{Finding, Verdict, reported},
            missing_flag::MissingFlag,
        },
        exit_code::ExitCode,
    },
    ui::{document::Document, preflight_table, wording::sentence},
};

/// What the user can decide so that a check passes. There is no question that ignores a failed check
/// other than a doubt, or that ends another user's pause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Question {
    Token,
    Unpause,
    Downtime,
    ManualUnseal,
    Snapshot,
}

impl Question {
    fn of(finding: &Finding) -> Option<Self> {
        match finding.missing_flags.first() {
            _ if finding.verdict != Verdict::Fail => None,

            Some(MissingFlag::EndPause) if finding.id == CheckId::OperatorTemplate => {
                Some(Self::Unpause)
            }
            Some(MissingFlag::AllowDowntime) => Some(Self::Downtime),
            Some(MissingFlag::WaitForUnseal) => Some(Self::ManualUnseal),
            Some(MissingFlag::Snapshot(_)) => Some(Self::Snapshot),
            None if finding.id.is_of_token() => Some(Self::Token),
            _ => None,
        }
    }
}

/// The questions that these findings raise, or else the findings that refuse the upgrade. A question
/// that was `asked` before has not helped.
fn triage<'a>(
    findings: &'a [Finding],
    asked: &[Question],
) -> Result<Vec<(Question, &'a Finding)>, Vec<Finding>> {
    let mut open = Vec::new();
    let mut others = Vec::new();
    for (finding, _) in reported(findings) {
        match Question::of(finding).filter(|it| !asked.contains(it)) {
            Some(question) => open.push((question, finding)),
            None if finding.verdict.stops() => others.push(finding.clone()),
            None => {}
        }
    }
    open.sort_by_key(|(question, _)| *question);
    open.dedup_by_key(|(question, _)| *question);
    // Only more access can let baoctl evaluate a check that it could not.
    let may_clear = others.iter().all(|it| it.verdict == Verdict::Unknown)
        && open.iter().any(|(it, _)| *it == Question::Token);
    if others.is_empty() || may_clear {
        Ok(open)
    } else {
        Err(others)
    }
}

fn applies_after_migration(finding: &Finding) -> bool {
    Question::of(finding).is_some()
        || finding.id.is_of_version()
            && finding.id != CheckId::VersionRemovedStorage
            && finding.verdict != Verdict::Unknown
}

impl<E: Environment> Guide<'_, E> {
    /// Asks until the checks pass, and returns their findings. If the template is yet to change, the
    /// checks include the trial.
    pub(super) async fn check(&mut self) -> Result<(SessionOf<E>, Vec<Finding>), Error> {
        self.check_only(|_| true).await
    }

    /// Like `check`, for an upgrade that follows a migration. That has its own checks of the server.
    pub(super) async fn check_target(&mut self) -> Result<SessionOf<E>, Error> {
        let (session, findings) = self.check_only(applies_after_migration).await?;
        self.show_warnings(findings);
        Ok(session)
    }

    async fn check_only(
        &mut self,
        applies: fn(&Finding) -> bool,
    ) -> Result<(SessionOf<E>, Vec<Finding>), Error> {
        let mut session = self.log_in().await?;
        let mut asked = Vec::new();
        loop {
            let work = self.user.unless_stopped(self.findings(&session));
            let mut findings = session.leaving_no_token(work).await?;
            findings.retain(applies);
            // The other questions come first, because their answers can remove a doubt.
            let doubts: Vec<Finding> = findings
                .extract_if(.., |it| it.is_doubt && it.verdict.stops())
                .collect();
            let open = triage(&findings, &asked).map_err(|causes| self.refusal(&causes))?;
            if open.is_empty() && !self.create_account(&session).await {
                self.ask_about_doubts(&doubts).await?;
                return Ok((session, findings));
            }
            for (question, finding) in &open {
                if *question == Question::Token {
                    let why = Some(finding.message.as_str());
                    Box::pin(self.login.ask_for_token(&self.user, self, session, why)).await?;
                    session = self.log_in().await?;
                } else {
                    self.ask(*question, finding, &session).await?;
                }
                asked.push(*question);
            }
            // The new account of the operator's login can show that the login does not work.
            if open.is_empty() {
                session = self.log_in().await?;
            }
        }
    }

    async fn ask_about_doubts(&mut self, doubts: &[Finding]) -> Result<(), Error> {
        for doubt in doubts {
            self.show(std::slice::from_ref(doubt));
            let consequence = "baoctl cannot show that this change is safe.";
            self.user.require(consequence, "Accept the risk?").await?;
            self.accepted_doubts.push(doubt.id);
        }
        Ok(())
    }

    /// Creates the ServiceAccount of the operator's login, if it is missing. Only then can the checks
    /// show whether that login works. The upgrade reports a failure.
    async fn create_account(&self, session: &SessionOf<E>) -> bool {
        let kube = &session.kubernetes.kube;
        kube.allow_account_creation();
        let exists = session.access.jwt && kube.ensure_upgrade_account().await.is_ok();
        let note = if exists { kube.created_account() } else { None };
        note.inspect(|it| self.user.say(&sentence(it))).is_some()
    }

    async fn findings(&self, session: &SessionOf<E>) -> Result<Vec<Finding>, Error> {
        let request = self.request()?;

        let arguments = PreflightArgs {
            to: self.to.clone(),
            image: self.image.clone(),
            ..request.as_preflight()
        };
        let caller = ReportContext {
            manifests: None,

            screen: Some(self.user.screen),
            is_guided: true,
            has_person: false,
            takes_over: request.driver_change.takes_over(),
        };
        let report =
            preflight::report(session, &arguments, caller, self.versions, |_| request.goal);
        let suggestions = self.user.suggestions.clone().within(session);
        match suggestions.document(Box::pin(report).await?) {
            Document::PreflightReport(report) => Ok(report.findings),
            _ => Err(Error::new(
                ExitCode::Unexpected,
                "the checks gave no report",
            )),
        }
    }

    async fn ask(
        &mut self,
        question: Question,
        finding: &Finding,
        session: &SessionOf<E>,
    ) -> Result<(), Error> {
        let found = sentence(&finding.message);
        if let Some(flag) = covered_flag(finding, session, self.typed.has("--snapshot")) {
            // The user may have to apply their values before the plan asks for confirmation.
            self.user.say(&found);
            self.answer(flag);
            return Ok(());
        }
        let (consequence, text) = match question {
            // The finding then refuses the upgrade, and names its flag.
            Question::Token | Question::Snapshot => return Ok(()),
            Question::Downtime => (found.as_str(), "Accept the downtime?"),
            Question::Unpause => (
                "The operator must render the new pod template, but spec.paused is set. While it \
                 runs, it undoes manual changes to its objects.",
                "Unpause the operator for a few seconds?",
            ),
            Question::ManualUnseal => (found.as_str(), "Will you unseal them?"),
        };
        self.user.require(consequence, text).await?;
        self.user.say("");
        finding.missing_flags.iter().for_each(|it| self.answer(it));
        Ok(())
    }

    /// Prints the findings that need attention, unless the user has read them.
    pub(super) fn show_warnings(&mut self, mut findings: Vec<Finding>) {
        findings.retain(|it| {
            it.verdict == Verdict::Pass
                || !self.in_menu.contains(&it.id) && !self.shown.contains(it)
        });
        self.show(&findings);
        self.shown.extend(findings);
    }

    fn show(&self, findings: &[Finding]) {
        self.user
            .print(|out| preflight_table::notable(out, self.user.screen.err, findings));
    }

    pub(super) fn refusal(&self, causes: &[Finding]) -> Error {
        self.user.begin("These checks stop the upgrade:");
        self.show(causes);
        let ids: Vec<&str> = causes.iter().map(|it| it.id.as_str()).collect();
        let message = format!("preflight failed; see {} above", ids.join(", "));
        let hints = causes
            .iter()
            .flat_map(|it| &it.next_steps)
            .filter(|it| it.command.is_none());
        let mut words = hints.flat_map(|it| it.description.split([' ', ',', '.']));
        let other = words.find(|it| it.starts_with("--") && cli::guide::lacks(it));
        Error::new(ExitCode::PreflightFailed, message)
            .steps(other.map(|it| NextStep::run(format!("To use {it}, add it to"), self.command())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn questions(findings: &[Finding], asked: &[Question]) -> Result<Vec<Question>, Vec<CheckId>> {
        match triage(findings, asked) {
            Ok(open) => Ok(open.into_iter().map(|(it, _)| it).collect()),
            Err(causes) => Err(causes.into_iter().map(|it| it.id).collect()),
        }
    }

    fn needing(id: &str, flag: &str) -> Finding {
        Finding::fail(id.into(), "").needs(flag.to_owned().into())
    }

    #[test]
    fn each_missing_flag_is_asked_for_once() {
        let findings = [
            needing("backup.snapshot", "--snapshot prod.snap"),
            needing("workload.downtime", "--allow-downtime"),
            needing("workload.disruption-budget", "--allow-downtime"),
            Finding::warn("version.behavior".into(), ""),
        ];
        let expected = vec![Question::Downtime, Question::Snapshot];
        assert_eq!(questions(&findings, &[]), Ok(expected));
        let refused = questions(&findings, &[Question::Snapshot]);
        assert_eq!(refused, Err(vec![CheckId::BackupSnapshot]));
    }

    #[test]
    fn a_failed_safety_check_refuses_before_any_question() {
        for cause in [
            Finding::fail("raft.in-sync".into(), ""),
            Finding::unknown("raft.in-sync".into(), ""),
            needing(
                "workload.statefulset",
                "--ignore-check workload.statefulset",
            ),
            needing("cluster.paused-by", "--end-pause"),
        ] {
            let findings = [
                needing("bao.auto-unseal", "--wait-for-unseal"),
                cause.clone(),
            ];
            assert_eq!(questions(&findings, &[]), Err(vec![cause.id]));
        }
    }

    #[test]
    fn a_migration_waits_for_the_questions_and_the_checks_of_the_target() {
        let mut findings = vec![
            Finding::fail(CheckId::WorkloadStorage, ""),
            Finding::fail(CheckId::VersionRemovedStorage, ""),
            needing("bao.auto-unseal", "--wait-for-unseal"),
            Finding::fail(CheckId::VersionRemovedPlugins, ""),
        ];
        findings.retain(applies_after_migration);
        assert_eq!(
            questions(&findings, &[]),
            Err(vec![CheckId::VersionRemovedPlugins])
        );
        assert_eq!(
            questions(&findings[..1], &[]),
            Ok(vec![Question::ManualUnseal])
        );
    }

    #[test]
    fn a_weak_token_is_replaced_before_an_inconclusive_check_refuses() {
        let findings = [
            Finding::fail(CheckId::AuthCapabilities, ""),
            Finding::unknown("raft.autopilot".into(), ""),
        ];
        assert_eq!(questions(&findings, &[]), Ok(vec![Question::Token]));
    }
}
