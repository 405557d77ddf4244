//! Tests the scheduling of fleet waves, with fake clusters whose upgrades only advance the clock.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    sync::mpsc::channel,
};

use futures::future::join;
use jiff::{SignedDuration, Timestamp};

use super::*;
use crate::{
    commands::{
        fleet::{
            clusters::{EventSink, UnfinishedRun},
            job::run_index,
            member::{self, Scope, Selected, Selection},
        },
        rehearse::fleet_clock::FleetClock,
    },
    engine::StopReason,
    k8s::{JobState, WaveJob},
    model::{
        advice::next_step::NextStep,
        fleet::{
            FleetStrategy,
            MemberState::{Failed, Pending, Stopped, Unhealthy as Sick, UpToDate, Upgraded},
        },
        run::pause::PauseRequest,
    },
    sim::executor::Pace,
    ui::document::{Document, UpgradePlan, UpgradeResult},
};

/// Every upgrade takes 100 s, unless it fails after 10 s.
const FLEET: &str = "
apiVersion: baoctl.openbao.org/v1
kind: Fleet
name: all
to: 2.7.2
waves:
  - name: one
    parallelism: 2
    soak: 10m
    clusters: [{ namespace: n, name: a }, { namespace: n, name: b }, { namespace: n, name: c }]
  - name: two
    clusters: [{ namespace: n, selector: tier=prod }]
";

struct Fake {
    clock: FleetClock,
    began: Timestamp,
    fails: &'static str,
    /// The name of a cluster, and the second at which it becomes unhealthy.
    breaks: Option<(&'static str, i64)>,
    /// The name of a cluster, and the seconds at which it restarts. It recovers immediately.
    restarts: (&'static str, Vec<i64>),
    /// The run on cluster d: the second at which it started, and whether this user started it.
    unfinished: Option<(i64, bool)>,
    /// Whether the unfinished run on cluster d is a rollback.
    is_rollback: bool,
    /// The second at which every cluster was paused.
    paused: Option<i64>,
    selected: &'static str,
    /// YAML for additional waves, which is appended to `FLEET`.
    more: &'static str,
    upgraded: RefCell<BTreeMap<String, Timestamp>>,
    starts: RefCell<Vec<(String, i64)>>,
}

impl Fake {
    fn new() -> Self {
        let clock = FleetClock::new(Pace::Max);
        Self {
            began: clock.now(),
            clock,
            fails: "",
            breaks: None,
            restarts: ("", Vec::new()),
            unfinished: None,
            is_rollback: false,
            paused: None,
            selected: "d",
            more: "",
            upgraded: RefCell::default(),
            starts: RefCell::default(),
        }
    }

    fn second(&self) -> i64 {
        self.now().duration_since(self.began).as_secs()
    }

    fn time(&self, second: i64) -> Timestamp {
        self.began + SignedDuration::from_secs(second)
    }

    fn fleet(&self) -> Fleet {
        Fleet::parse(&format!("{FLEET}{}", self.more)).expect("a fleet")
    }

    /// Runs the Job's pod for cluster d. Wave one was upgraded and both Jobs were created at
    /// second 0.
    fn run_job(&self, own_job: JobState) -> Result<Vec<MemberReport>, Error> {
        let first_wave = ["a", "b", "c"].map(|name| (name.to_owned(), self.began));
        self.upgraded.borrow_mut().extend(first_wave);
        let read_job = async |name: &str| {
            let is_own = name.ends_with("two");
            Ok(Some(WaveJob {
                created: self.began,
                state: if is_own { own_job } else { JobState::Complete },
            }))
        };
        let fleet = self.fleet();
        let (_stopper, stop) = Stop::new();
        self.clock.run(async {
            let members = member::resolve(&fleet, Path::new(""), &Scope::default(), self).await?;
            let mut schedule = Schedule::new(&fleet, self, &members, &stop);
            let ended = run_index(&mut schedule, 3, &read_job, &Progress(channel().0)).await?;
            let has_failed = schedule
                .reports
                .iter()
                .any(|it| it.exit_code != ExitCode::Ok);
            assert_eq!(ended.is_break(), has_failed);
            Ok(schedule.reports)
        })
    }

    fn starts(&self) -> String {
        let starts = self.starts.take().into_iter();
        starts
            .map(|(name, at)| format!("{name}@{at}"))
            .collect::<Vec<_>>()
            .join(" ")
    }

    /// Runs the fleet, with Ctrl-C after some seconds.
    fn run(&self, interrupt: Option<u64>) -> Result<Vec<MemberState>, Error> {
        let fleet = self.fleet();
        let file = Path::new("fleet.yaml");
        let (stopper, stop) = Stop::new();
        let progress = Progress(channel().0);
        let upgrade = async {
            let members = member::resolve(&fleet, file, &Scope::default(), self).await?;
            let mut schedule = Schedule::new(&fleet, self, &members, &stop);
            schedule.check_all(file).await?;
            let ended = schedule.run(&progress).await;
            let has_failed = schedule
                .reports
                .iter()
                .any(|it| it.exit_code != ExitCode::Ok);
            assert_eq!(ended.is_break(), has_failed || stop.requested().is_some());
            Ok(schedule.reports.iter().map(|it| it.state).collect())
        };
        let user = async {
            if let Some(seconds) = interrupt {
                self.sleep(Duration::from_secs(seconds)).await;
                stopper.ask(StopReason::Interrupted);
            }
        };
        self.clock.run(join(upgrade, user)).0
    }
}

fn result(code: ExitCode) -> Document {
    Document::UpgradeResult(Box::new(UpgradeResult::new(code)))
}

impl Clusters for Fake {
    fn now(&self) -> Timestamp {
        self.clock.now()
    }

    async fn sleep(&self, duration: Duration) {
        self.clock.sleep(duration).await;
    }

    async fn select(&self, _: &Selection<'_>, _: usize) -> Result<Vec<Selected>, Error> {
        let names: BTreeSet<&str> = self.selected.split_whitespace().collect();
        let selected = |name: &str| Selected {
            namespace: "n".to_owned(),
            name: name.to_owned(),
            kind: crate::model::rights::ClusterKind::OpenBaoCluster,
        };
        Ok(names.into_iter().map(selected).collect())
    }

    async fn read(&self, member: &Member) -> Result<Found, Error> {
        let name = &member.id.cluster.name;
        let run = |(second, is_own)| UnfinishedRun {
            to: self.fleet().to,
            started_at: self.time(second),
            is_own,
            abandoned: self.is_rollback.then(|| self.fleet().to),
            resume: NextStep::note("resume"),
        };
        let pause = |second| PauseRequest {
            by: "me".to_owned(),
            at: self.time(second),
            reason: None,
            paused_before: None,
        };
        Ok(Found {
            uid: name.trim_end_matches("-alias").to_owned(),
            server: String::new(),
            login: &OPERATOR.login,
            strategy: FleetStrategy::Rolling,
            pause: self.paused.map(pause),
            unfinished: if name == "d" {
                self.unfinished.map(run)
            } else {
                None
            },
        })
    }

    async fn check(&self, member: &Member) -> Result<Checked, Error> {
        let name = &member.id.cluster.name;
        let plan =
            Document::UpgradePlan(Box::new(UpgradePlan::new(ExitCode::Ok, None, Vec::new())));
        Ok(Checked {
            found: self.read(member).await?,
            from: None,
            document: if self.upgraded.borrow().contains_key(name) {
                result(ExitCode::Ok)
            } else {
                plan
            },
        })
    }

    async fn upgrade(
        &self,
        member: &Member,
        approved: &Found,
        _: EventSink,
        stop: &Stop,
    ) -> Document {
        let name = member.id.cluster.name.clone();
        if self.paused.is_some() && approved.pause.is_none() {
            return result(ExitCode::Paused);
        }
        if self.upgraded.borrow().contains_key(&name) {
            return result(ExitCode::Ok);
        }
        self.starts.borrow_mut().push((name.clone(), self.second()));
        if name == self.fails {
            self.sleep(Duration::from_secs(10)).await;
            return result(ExitCode::Halted);
        }
        if unless_stopped(stop, self.sleep(Duration::from_secs(100)))
            .await
            .is_none()
        {
            return result(ExitCode::Interrupted);
        }
        self.upgraded.borrow_mut().insert(name, self.now());
        let mut upgraded = UpgradeResult::new(ExitCode::Ok);
        upgraded.run = Some("run".to_owned());
        Document::UpgradeResult(Box::new(upgraded))
    }

    async fn health(&self, member: &Member) -> Result<Healthy, Unhealthy> {
        let name = &member.id.cluster.name;
        if self
            .breaks
            .is_some_and(|(broken, at)| broken == name && self.second() >= at)
        {
            return Err(Unhealthy::new(
                ExitCode::HaltedAtRisk,
                "no leader".to_owned(),
            ));
        }
        let (restarting, seconds) = &self.restarts;
        let restarts = seconds.iter().map(|second| self.time(*second));
        let restarts = restarts.filter(|at| restarting == name && *at <= self.now());
        Ok(Healthy {
            at: self.now(),
            since: restarts.fold(self.upgraded.borrow()[name], Ord::max),
            event: "a pod restarted".to_owned(),
        })
    }
}

#[test]
fn a_wave_respects_its_parallelism_and_soaks_before_the_next_wave_starts() {
    let fake = Fake::new();
    assert_eq!(fake.run(None).expect("a run"), [Upgraded; 4]);
    assert_eq!(fake.starts(), "a@0 b@0 c@100 d@800");
}

#[test]
fn after_a_failure_running_upgrades_finish_and_none_starts() {
    let mut fake = Fake {
        fails: "a",
        ..Fake::new()
    };
    assert_eq!(
        fake.run(None).expect("a run"),
        [Failed, Upgraded, Pending, Pending]
    );
    assert_eq!(fake.starts(), "a@0 b@0");
    fake.fails = "";
    assert_eq!(
        fake.run(None).expect("a run"),
        [Upgraded, UpToDate, Upgraded, Upgraded]
    );
    assert_eq!(fake.starts(), "a@100 c@100 d@800");
}

#[test]
fn a_cluster_that_becomes_unhealthy_during_the_soak_blocks_the_next_wave() {
    let fake = Fake {
        breaks: Some(("b", 500)),
        ..Fake::new()
    };
    assert_eq!(
        fake.run(None).expect("a run"),
        [Upgraded, Sick, Upgraded, Pending]
    );
    fake.starts();
    assert_eq!(
        fake.run(None).expect("a run"),
        [UpToDate, Sick, UpToDate, Pending]
    );
    assert_eq!(fake.starts(), "");
}

#[test]
fn an_interrupt_stops_every_upgrade_and_starts_none() {
    let fake = Fake::new();
    assert_eq!(
        fake.run(Some(50)).expect("a run"),
        [Stopped, Stopped, Pending, Pending]
    );
}

#[test]
fn an_interrupted_soak_resumes_with_its_remaining_time() {
    let fake = Fake::new();
    assert_eq!(
        fake.run(Some(300)).expect("a run"),
        [Upgraded, Upgraded, Upgraded, Pending]
    );
    fake.starts();
    fake.run(None).expect("a run");
    assert_eq!(fake.starts(), "d@800");
}

#[test]
fn a_cluster_matched_twice_or_a_selector_without_a_match_is_an_error() {
    for (selected, cause) in [
        ("b d", "line 12, n/b is also matched on line 10"),
        (
            "a-alias",
            "line 12, n/a-alias is the same cluster as n/a on line 10",
        ),
        ("", "line 12, the selector tier=prod matches no cluster"),
    ] {
        let fake = Fake {
            selected,
            ..Fake::new()
        };
        let error = fake.run(None).expect_err(selected);
        assert_eq!(error.exit_code(), ExitCode::Usage);
        assert!(
            error.body().message.ends_with(cause),
            "{}",
            error.body().message
        );
        assert_eq!(fake.starts(), "");
    }
}

#[test]
fn a_wave_that_is_up_to_date_does_not_skip_the_soak_before_it() {
    let fake = Fake {
        more: "  - { name: three, clusters: [{ namespace: n, name: e }] }\n",
        ..Fake::new()
    };
    fake.upgraded
        .borrow_mut()
        .insert("d".to_owned(), fake.began);
    fake.run(None).expect("a run");
    assert_eq!(fake.starts(), "a@0 b@0 c@100 e@800");
}

#[test]
fn a_pod_restart_resets_the_soak_timer() {
    let fake = Fake {
        restarts: ("b", vec![700]),
        ..Fake::new()
    };
    assert_eq!(fake.run(None).expect("a run"), [Upgraded; 4]);
    assert_eq!(fake.starts(), "a@0 b@0 c@100 d@1300");
}

#[test]
fn a_cluster_that_keeps_restarting_during_the_soak_blocks_the_next_wave() {
    let fake = Fake {
        restarts: ("b", (1..100).map(|it| it * 90).collect()),
        ..Fake::new()
    };
    assert_eq!(
        fake.run(None).expect("a run"),
        [Upgraded, Sick, Upgraded, Pending]
    );
}

#[test]
fn the_last_wave_is_health_checked_even_when_the_command_is_rerun() {
    let fake = Fake {
        breaks: Some(("d", 900)),
        ..Fake::new()
    };
    assert_eq!(
        fake.run(None).expect("a run"),
        [Upgraded, Upgraded, Upgraded, Sick]
    );
    assert_eq!(
        fake.run(None).expect("a run"),
        [UpToDate, UpToDate, UpToDate, Sick]
    );
}

fn states(reports: &[MemberReport]) -> Vec<MemberState> {
    reports.iter().map(|it| it.state).collect()
}

#[test]
fn a_job_does_not_resume_a_run_it_did_not_start_if_an_earlier_wave_is_unhealthy() {
    // The unfinished run was started by an earlier Job, or by another user.
    for run in [(-60, true), (0, false)] {
        let fake = Fake {
            unfinished: Some(run),
            breaks: Some(("a", 0)),
            ..Fake::new()
        };
        let reports = fake.run_job(JobState::Unfinished).expect("a run");
        assert_eq!(states(&reports), [Sick, Pending, Pending, Pending]);
        assert_eq!(reports[3].next_steps, [NextStep::note("resume")]);
        assert_eq!(fake.starts(), "");

        let fake = Fake {
            unfinished: Some(run),
            ..Fake::new()
        };
        let error = fake.run_job(JobState::Failed).expect_err("a failed index");
        assert_eq!(error.exit_code(), ExitCode::PreflightFailed);
        fake.run_job(JobState::Unfinished).expect("a run");
        assert_eq!(fake.starts(), "d@600");
    }
}

#[test]
fn a_job_that_resumes_its_own_run_skips_the_soak_but_not_the_health_check() {
    let fake = Fake {
        unfinished: Some((0, true)),
        breaks: Some(("a", 0)),
        ..Fake::new()
    };
    let reports = fake.run_job(JobState::Unfinished).expect("a run");
    assert_eq!(states(&reports), [Sick, Pending, Pending, Pending]);
    assert_eq!(fake.starts(), "");

    let fake = Fake {
        unfinished: Some((0, true)),
        ..Fake::new()
    };
    let reports = fake.run_job(JobState::Failed).expect("a run");
    assert_eq!(reports[3].state, Upgraded);
    assert_eq!(fake.starts(), "d@0");
}

#[test]
fn a_job_in_the_last_wave_checks_its_clusters_health_after_the_upgrade() {
    let fake = Fake {
        breaks: Some(("d", 700)),
        ..Fake::new()
    };
    let reports = fake.run_job(JobState::Unfinished).expect("a run");
    assert_eq!(reports[3].state, Sick);
}

#[test]
fn a_job_ends_only_a_pause_that_is_older_than_the_job() {
    for (second, state) in [(-1, Upgraded), (0, Stopped)] {
        let fake = Fake {
            paused: Some(second),
            ..Fake::new()
        };
        let reports = fake.run_job(JobState::Unfinished).expect("a run");
        assert_eq!(reports[3].state, state);
    }
}

#[test]
fn a_job_does_not_reverse_a_rollback() {
    let fake = Fake {
        unfinished: Some((0, true)),
        is_rollback: true,
        ..Fake::new()
    };
    let reports = fake.run_job(JobState::Unfinished).expect("a run");
    assert_eq!(reports[3].state, MemberState::Blocked);
    assert_eq!(reports[3].next_steps, [NextStep::note("resume")]);
    assert_eq!(fake.starts(), "");
}

#[test]
fn a_job_reports_a_cluster_that_it_did_not_change_as_up_to_date() {
    let fake = Fake::new();
    for (state, seconds) in [(Upgraded, Some(0)), (UpToDate, None)] {
        let reports = fake.run_job(JobState::Unfinished).expect("a run");
        assert_eq!((reports[3].state, reports[3].seconds), (state, seconds));
    }
}
