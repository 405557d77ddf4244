//! Runs the preflight checks, and turns the flags that they ask for into questions.

use std::{
    env, io,
    path::{Path, PathBuf},
};

use super::{Guide, RealSession, user::sentence};
use crate::{
    cli::preflight::PreflightArgs,
    commands::{
        preflight::{self, Extras, flags::unused},
        snapshot::check_destination,
    },
    error::Error,
    model::{
        check_id,
        exit_code::ExitCode,
        finding::{Finding, Verdict, reported},
    },
    ui::{document::Document, preflight_table, questions},
};

/// What the user can decide so that a check passes. There is no question for `--ignore-check`, or
/// for ending another user's pause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Question {
    Token,
    Impersonation,
    Downtime,
    ManualUnseal,
    Snapshot,
}

impl Question {
    fn of(finding: &Finding) -> Option<Self> {
        let flag = finding.missing_flags.first();
        match flag.and_then(|it| it.split(' ').next()) {
            _ if finding.verdict != Verdict::Fail => None,
            Some("--as-operator") => Some(Self::Impersonation),
            Some("--allow-downtime") => Some(Self::Downtime),
            Some("--wait-for-unseal") => Some(Self::ManualUnseal),
            Some("--snapshot") => Some(Self::Snapshot),
            None if check_id::OF_TOKEN.contains(&finding.id.as_str()) => Some(Self::Token),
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
    let (mut open, mut others) = (Vec::new(), Vec::new());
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
        && open.iter().any(|(it, _)| *it <= Question::Impersonation);
    if others.is_empty() || may_clear {
        Ok(open)
    } else {
        Err(others)
    }
}

/// No shell expands a name that the user types at a question.
fn expanded(file: &str) -> PathBuf {
    let home = file.strip_prefix("~/").zip(env::home_dir());
    home.map_or_else(|| file.into(), |(rest, home)| home.join(rest))
}

impl Guide<'_> {
    /// Asks until the checks pass, and returns their findings. If the template is yet to change, the
    /// checks include the trial.
    pub(super) async fn check(&mut self) -> Result<(RealSession, Vec<Finding>), Error> {
        let (mut session, mut asked) = (self.log_in().await?, Vec::new());
        loop {
            let work = self.user.unless_stopped(self.findings(&session));
            let findings = session.leaving_no_token(work).await?;
            let open = triage(&findings, &asked).map_err(|causes| self.refusal(&causes))?;
            if open.is_empty() {
                return Ok((session, findings));
            }
            for (question, finding) in &open {
                self.ask(*question, finding).await?;
                asked.push(*question);
            }
            self.user.say("");
            if open.iter().any(|(it, _)| *it <= Question::Impersonation) {
                session = self.log_in().await?;
            }
        }
    }

    async fn findings(&self, session: &RealSession) -> Result<Vec<Finding>, Error> {
        let request = self.request()?;
        let change = &request.change;
        let arguments = PreflightArgs {
            cluster: request.cluster.clone(),
            to: self.to.clone(),
            image: self.image.clone(),
            strategy: None,
            only: Vec::new(),
            list_checks: false,
            list_targets: false,
            snapshot: change.run.snapshot.clone(),
            end_pause: change.run.end_pause,
            fail_on: crate::cli::preflight::FailOn::Fail,
            waivers: change.waivers.clone(),
            lock: change.lock.clone(),
            access: change.access.clone(),
            reports: change.reports.clone(),
        };
        let extras = Extras {
            manifests: None,
            trial: change.supplement.trial,
            screen: Some(self.user.screen),
            is_guided: true,
        };
        let report =
            preflight::report(session, &arguments, extras, self.versions, |_| request.goal);
        let suggestions = self.user.suggestions.clone().on(session.cluster.platform());
        match suggestions.document(Box::pin(report).await?) {
            Document::PreflightReport(report) => Ok(report.findings),
            _ => Err(Error::new(
                ExitCode::Unexpected,
                "the checks gave no report",
            )),
        }
    }

    async fn ask(&mut self, question: Question, finding: &Finding) -> Result<(), Error> {
        let found = sentence(&finding.message);
        let (consequence, text) = match question {
            Question::Token => return self.ask_for_token(Some(&finding.message)).await,
            Question::Snapshot => return self.ask_for_snapshot(&found).await,
            Question::Downtime => (found.as_str(), "Accept the downtime?"),
            Question::ManualUnseal => (found.as_str(), "Will you unseal each new pod?"),
            Question::Impersonation => (
                "The operator's admission policy denies your writes, so baoctl would send those \
                 as the operator's ServiceAccount.",
                "Impersonate the operator?",
            ),
        };
        self.user.require(consequence, text).await?;
        finding.missing_flags.iter().for_each(|it| self.answer(it));
        Ok(())
    }

    async fn ask_for_snapshot(&mut self, consequence: &str) -> Result<(), Error> {
        self.user.begin(consequence);
        let default = unused(Path::new(&format!("{}.snap", self.cluster.name)), None);
        let objection = |file: &str| {
            let checked = check_destination(&expanded(file), false, "");
            checked.err().map(|it| it.to_string())
        };
        let question = move |look| {
            questions::text(
                look,
                "Snapshot file:",
                &default.to_string_lossy(),
                objection,
            )
        };
        let file = self.user.ask(question).await?;
        self.answer(&format!("--snapshot {}", expanded(&file).display()));
        Ok(())
    }

    /// Prints the findings that need attention.
    pub(super) fn show(&self, findings: &[Finding]) {
        let _ = preflight_table::notable(&mut io::stderr(), self.user.screen.err, findings);
    }

    fn refusal(&self, causes: &[Finding]) -> Error {
        self.user.begin("These checks stop the upgrade:");
        self.show(causes);
        let ids: Vec<&str> = causes.iter().map(|it| it.id.as_str()).collect();
        let message = format!("preflight failed; see {} above", ids.join(", "));
        Error::new(ExitCode::PreflightFailed, message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn questions(findings: &[Finding], asked: &[Question]) -> Result<Vec<Question>, Vec<String>> {
        match triage(findings, asked) {
            Ok(open) => Ok(open.into_iter().map(|(it, _)| it).collect()),
            Err(causes) => Err(causes.into_iter().map(|it| it.id).collect()),
        }
    }

    fn needing(id: &str, flag: &str) -> Finding {
        Finding::fail(id, "").needs(flag)
    }

    #[test]
    fn each_missing_flag_is_asked_for_once() {
        let findings = [
            needing("backup.snapshot", "--snapshot prod.snap"),
            needing("workload.downtime", "--allow-downtime"),
            needing("workload.disruption-budget", "--allow-downtime"),
            Finding::warn("version.behavior", ""),
        ];
        let expected = vec![Question::Downtime, Question::Snapshot];
        assert_eq!(questions(&findings, &[]), Ok(expected));
        let refused = questions(&findings, &[Question::Snapshot]);
        assert_eq!(refused, Err(vec!["backup.snapshot".to_owned()]));
    }

    #[test]
    fn a_failed_safety_check_refuses_before_any_question() {
        for cause in [
            Finding::fail("raft.in-sync", ""),
            Finding::unknown("raft.in-sync", ""),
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
    fn a_weak_token_is_replaced_before_an_inconclusive_check_refuses() {
        let findings = [
            Finding::fail(check_id::AUTH_CAPABILITIES, ""),
            Finding::unknown("raft.autopilot", ""),
        ];
        assert_eq!(questions(&findings, &[]), Ok(vec![Question::Token]));
    }
}
