//! The checks that follow the confirmation, because they create a pod or can leave a request behind.

use super::{Exit, Upgrade, confirm::ask_about_doubts};
use crate::{
    bao::Transport,
    commands::{
        connect::session::Session,
        output::show::Show,
        preflight::{
            evaluation::Checked,
            refusal::{refusal, refusal_with},
            settings,
        },
        trial::{self, LeaderAccess, Planned, Tried},
    },
    decide::{
        facts::{cluster_ids, leadership, pending::next_restart},
        preflight::doubt,
        run_choice::work::Run,
        safety::{irreversible, seal},
    },
    engine,
    event::EventKind,
    model::{
        advice::next_step::NextStep,
        check::{
            CheckId,
            finding::{self, Finding, Verdict},
        },
        config::seal_service::SealTest,
        observation::Observation,
        run::{plan::Plan, record::RunRecord},
    },
    ports::{Clock, Freshness, Probes as _},
    ui::Screen,
};

/// Whether checks that have passed still apply.
#[derive(PartialEq, Eq)]
pub(super) enum Validity {
    Current,
    Outdated,
}

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// With `may_repeat`, returns `Validity::Outdated` instead of refusing an input that has changed.
    pub(super) async fn run_last_checks(
        &self,
        checked: Checked<'_, T, C>,
        run: &mut Run,
        plan: &Plan,
        may_repeat: bool,
        show: &mut Show,
    ) -> Result<Validity, Exit> {
        let Checked {
            checks,
            evaluation,
            trial,
        } = checked;
        let session = self.session;
        let screen = self.request.screen;
        let mut survey = evaluation.survey;
        let mut findings = evaluation.findings;
        session.kubernetes.kube.allow_account_creation();
        let mut later = Vec::new();
        let mut falls_short = false;
        if survey.login_deferred {
            later = Box::pin(checks.evaluate_after_login(&run.record, &mut survey)).await;
        }
        let mut doubts = Vec::new();
        if checks.intent.is_asked {
            doubts = doubt::take_for_prompt(&mut later);
        }
        if refusal(&later).is_none() {
            let tried = Box::pin(run_trial_and_seal_test(
                session,
                trial.as_ref(),
                &run.record,
                &survey.observed,
                screen,
                show,
            ))
            .await;
            if tried.is_outdated && may_repeat {
                return Ok(Validity::Outdated);
            }
            falls_short = tried.falls_short;
            finding::update(&mut later, tried.findings);
            if checks.intent.is_asked {
                doubts.extend(doubt::take_for_prompt(&mut later));
            }
        }
        if refusal(&later).is_none() {
            self.report_late_findings(show, &findings, later.clone())
                .await;
            if !doubts.is_empty() {
                show.settle();
                let given = ask_about_doubts(self.request, session, &doubts, run).await?;
                Exit::unless_given(given, show)?;
            } else if falls_short && checks.intent.is_asked {
                show.settle();
                session.forget_token().await;
                Exit::unless_given(trial::consent_without(screen, false).await?, show)?;
            }
            if !checks.resumed && (trial.is_some() || checks.intent.is_asked) {
                later.extend(
                    Box::pin(check_plan_is_current(
                        session,
                        &run.record,
                        &survey.observed,
                    ))
                    .await,
                );
            }
        }
        let mut last = vec![NextStep::unchanged(&show.besides_replaced())];
        last.extend(next_restart(
            &checks.reading.evidence.pending,
            &survey.observed,
            &run.record,
            false,
        ));
        let Some(error) = refusal_with(&later, last) else {
            Box::pin(settings::accept_reviewer_tokens(
                session,
                &survey,
                &run.record,
            ))
            .await;
            return Ok(Validity::Current);
        };
        finding::update(&mut findings, later);
        self.emit_findings(&findings, plan).await;
        show.result.message = session.kubernetes.kube.created_account();
        Err(Exit::With(show.refuse(&error)))
    }

    pub(super) async fn emit(&self, event: EventKind) {
        self.events
            .emit(self.session.kubernetes.clock.wall(), event)
            .await;
    }

    /// Emits the findings, and the plan if they allow the run.
    pub(super) async fn emit_findings(&self, findings: &[Finding], plan: &Plan) {
        self.emit(EventKind::PreflightDone {
            findings: findings.to_vec(),
        })
        .await;
        if !findings.iter().any(|it| it.verdict.stops()) {
            self.emit(EventKind::Planned {
                plan: Box::new(plan.clone()),
            })
            .await;
        }
    }

    /// Reports the warnings of the checks that ran after the confirmation, and what a trial has shown.
    async fn report_late_findings(&self, show: &mut Show, shown: &[Finding], later: Vec<Finding>) {
        let warns = |finding: &Finding| finding.verdict == Verdict::Warn;
        for finding in later {
            let is_shown = shown.iter().any(|it| it.id == finding.id && warns(it));
            if warns(&finding) && (finding.is_doubt || !is_shown) {
                let message = format!("{}: {}", finding.id, finding.message);
                self.emit(EventKind::Warning {
                    message,
                    is_temporary: false,
                })
                .await;
                show.result.findings.push(finding);
            } else if finding.id == CheckId::TrialServer && finding.verdict == Verdict::Pass {
                show.result.findings.push(finding);
            }
        }
    }
}

/// Runs the trial, if there is one. If no server is spare and nothing has shown that the seal works,
/// also asks the leader.
async fn run_trial_and_seal_test<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    trial: Option<&Planned<'_, C>>,
    run: &RunRecord,
    observed: &Observation,
    screen: Screen,
    show: &mut Show,
) -> Tried {
    let mut tried = Tried::default();
    if let Some(trial) = trial {
        show.settle();
        let access = if leadership::is_claimed(observed) {
            LeaderAccess::SnapshotAndSealTest
        } else {
            LeaderAccess::None
        };
        tried = Box::pin(trial.announced(screen, session, observed, access)).await;
    }
    let nodes = &session.nodes;
    let findings = &mut tried.findings;
    if !findings.iter().any(|it| it.verdict.stops())
        && !nodes.has_working_seal()
        && seal::is_tested_first(run, observed)
        && let (Some(kind), Ok(leader)) = (
            nodes.external_seal(),
            cluster_ids::leader_for_token(observed),
        )
    {
        let test = nodes.test_seal(leader).await;
        if test == SealTest::Passed {
            nodes.note_working_seal();
        }
        findings.extend(test.failure(&kind, &leader.pod.name).map(seal::refusal));
    }
    tried
}

/// The confirmation and the trial take time, in which a pod can restart with the new version.
async fn check_plan_is_current<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    run: &RunRecord,
    planned: &Observation,
) -> Option<Finding> {
    let now = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
    irreversible::may_outrun_snapshot(run, planned, &now).then(|| {
        let message = format!(
            "a pod has restarted with {} since the plan was made, so the snapshot may come too \
             late to return to {}",
            run.target.version, run.from
        );
        Finding::fail(CheckId::BackupSnapshot, message)
            .remedy("Keep any earlier snapshot, and repeat this command to see the new plan")
    })
}
