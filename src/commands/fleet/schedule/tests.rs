//! The schedule on clusters that only take time.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    sync::mpsc::channel,
};

use futures::future::join;

use super::*;
use crate::{
    commands::{
        fleet::{
            clusters::EventSink,
            member::{self, Scope, Selected, Selection},
        },
        rehearse::fleet_clock::FleetClock,
    },
    engine::StopReason,
    model::fleet::MemberState::{Failed, Pending, Stopped, Unhealthy as Sick, UpToDate, Upgraded},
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
    /// This cluster becomes unhealthy at this second.
    breaks: Option<(&'static str, i64)>,
    selected: &'static str,
    /// More waves.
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
            selected: "d",
            more: "",
            upgraded: RefCell::default(),
            starts: RefCell::default(),
        }
    }

    fn second(&self) -> i64 {
        self.now().duration_since(self.began).as_secs()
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
        let (fleet, file) = (
            Fleet::parse(&format!("{FLEET}{}", self.more)).expect("a fleet"),
            Path::new("fleet.yaml"),
        );
        let (stopper, stop) = Stop::new();
        let progress = Progress(channel().0);
        let upgrade = async {
            let members = member::resolve(&fleet, file, &Scope::default(), self).await?;
            let mut schedule = Schedule::new(&fleet, self, &members, &stop);
            schedule.check_all(file).await?;
            schedule.run(&progress).await;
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
            is_chart: false,
        };
        Ok(names.into_iter().map(selected).collect())
    }

    async fn check(&self, member: &Member) -> Result<Checked, Error> {
        let name = &member.id.cluster.name;
        let plan =
            Document::UpgradePlan(Box::new(UpgradePlan::new(ExitCode::Ok, None, Vec::new())));
        Ok(Checked {
            uid: name.trim_end_matches("-alias").to_owned(),
            strategy: FleetStrategy::Rolling,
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
        _: FleetStrategy,
        _: EventSink,
        stop: &Stop,
    ) -> Document {
        let name = member.id.cluster.name.clone();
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
        result(ExitCode::Ok)
    }

    async fn healthy_since(&self, member: &Member) -> Result<Timestamp, Unhealthy> {
        let name = &member.id.cluster.name;
        if self
            .breaks
            .is_some_and(|(broken, at)| broken == name && self.second() >= at)
        {
            return Err(Unhealthy {
                code: ExitCode::HaltedAtRisk,
                why: "no leader".to_owned(),
            });
        }
        Ok(self.upgraded.borrow()[name])
    }
}

#[test]
fn a_wave_keeps_its_parallelism_and_the_next_waits_for_its_soak() {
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
fn a_cluster_that_breaks_during_the_soak_holds_the_next_wave() {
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
fn an_interrupted_soak_continues_where_it_was() {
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
