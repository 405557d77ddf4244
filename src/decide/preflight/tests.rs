//! Tests of the preflight checks. Each starts from a healthy cluster and introduces one fault.

mod access;
mod agreement;
mod backup;
mod blocked;
mod blue_green;
mod configuration;
mod consent;
mod members;
mod ownership_marks;
mod resource;
mod servers;
mod version_data;
mod waivers;
mod workload;

use std::time::Duration;

use super::{Intent, check, evaluate};
use crate::{
    decide::{
        example::{Example, image, start},
        example_parts::certificate,
        preflight::Preflight,
    },
    model::{
        assessment::Assessment,
        blue_green::status::{BlueGreenPhase, BlueGreenStatus},
        check::{
            CheckId, Scope,
            finding::{Finding, Verdict},
            waiver::Waiver,
        },
        evidence::Evidence,
        fact::Fact,
        kubernetes::{service::Service, workload::UpdateStrategy},
        operation_lock::OperationLock,
        run::{action::Action, record::RunRecord},
        survey::{DryRun, Login, Permission, Survey},
    },
};

/// Modifies the healthy fixture for one test case.
type Mutation = fn(&mut Healthy);

fn each_fails(mutations: &[(&str, Mutation)]) {
    for (id, mutate) in mutations {
        assert_eq!(Healthy::new().verdict(id, mutate), Verdict::Fail, "{id}");
    }
}

fn each_is(id: &str, cases: &[(Mutation, Verdict)]) {
    for (nth, (mutate, wanted)) in cases.iter().enumerate() {
        assert_eq!(
            Healthy::new().verdict(id, mutate),
            *wanted,
            "{id}, case {nth}"
        );
    }
}

/// All inputs of preflight, set up so that no check fails.
struct Healthy {
    intent: Intent,
    run: RunRecord,
    resuming: bool,
    world: Example,
    survey: Survey,
}

impl Healthy {
    fn new() -> Self {
        let mut world = Example::three("2.6.2");
        world.run.waivers = vec![Waiver::AcceptOneWay, Waiver::AllowNoSnapshot];
        let intent = Intent {
            user: world.run.user.clone(),
            ..Intent::new(world.cluster().reference.clone())
        };
        let permission = Permission {
            group: "apps".to_owned(),
            resource: "statefulsets".to_owned(),
            verb: "patch".to_owned(),
            name: None,
            namespace: None,
            why: "partition and template".to_owned(),
        };
        let all = |path: &str, may: &[&str]| {
            let may = may.iter().map(|may| (*may).to_owned());
            (path.to_owned(), may.collect())
        };
        let survey = Survey {
            server_version: Fact::Known("1.37".to_owned()),
            clock_skew_s: Fact::Known(0),
            permissions: vec![(permission, Fact::Known(true))],
            dry_runs: vec![(Action::Complete, DryRun::Accepted)],
            config: Fact::Known("seal \"static\" {\n}\nstorage \"raft\" {\n}\n".to_owned()),
            evidence: Evidence {
                configuration: Fact::Known((0..3).map(configuration::server).collect()),
                services: Fact::Known(vec![Service {
                    name: "prod".to_owned(),
                    selector: [].into(),
                    headless: true,
                    publishes_not_ready: true,
                    endpoints: Vec::new(),
                    target_ports: [].into(),
                }]),
                ..Evidence::unread()
            },
            backends: None,
            login: Fact::Known(Login {
                source: "TokenRequest".to_owned(),
                policies: vec!["openbao-operator-upgrade".to_owned()],
                ttl_s: 3600,
                uses_left: None,
                is_repeated: false,
                capabilities: vec![
                    all("sys/step-down", &["sudo", "update"]),
                    all("sys/storage/raft/autopilot/state", &["read"]),
                ],
            }),
            idle_entry: Fact::Known(true),
            autopilot: Fact::Known(None),
            forwards: Vec::new(),
            login_deferred: false,
            no_trust: None,
            lease_holder: Fact::Known(None),
            room: Fact::Known(None),
            claims: Fact::Known(Vec::new()),
            kube_nodes: Fact::Known(None),
            free_bytes: Fact::Known(None),
            last_snapshot_bytes: None,
            certificate: certificate(start() + Duration::from_hours(24)),
            ..Survey::unread(world.observed.clone())
        };
        Self {
            intent,
            run: world.run.clone(),
            resuming: false,
            world,
            survey,
        }
    }

    /// The verdict of check `id` after the fixture is modified.
    fn verdict(self, id: &str, mutate: impl FnOnce(&mut Self)) -> Verdict {
        self.finding(id, mutate).verdict
    }

    /// The finding of check `id` after the fixture is modified.
    fn finding(self, id: &str, mutate: impl FnOnce(&mut Self)) -> Finding {
        self.findings(mutate)
            .into_iter()
            .find(|finding| finding.id == id)
            .unwrap_or_else(|| panic!("there is no finding {id}"))
    }

    /// The findings of all checks after the fixture is modified.
    fn findings(mut self, mutate: impl FnOnce(&mut Self)) -> Vec<Finding> {
        mutate(&mut self);
        self.survey.observed = self.world.observed.clone();
        check(&self.intent, &self.run, self.resuming, &self.survey).findings
    }

    /// The findings if the cluster has the problems of this assessment.
    fn findings_with(&self, assessment: &Assessment) -> Vec<Finding> {
        evaluate(&Preflight {
            intent: &self.intent,
            run: &self.run,
            resuming: self.resuming,
            survey: &self.survey,
            assessment,
        })
    }
}

#[test]
fn a_healthy_cluster_passes_and_every_check_reports_a_finding() {
    let findings = Healthy::new().findings(|_| {});
    let stops: Vec<_> = findings
        .iter()
        .filter(|finding| finding.verdict.stops())
        .collect();
    assert!(stops.is_empty(), "{stops:?}");
    let mut ids: Vec<&str> = findings.iter().map(|finding| finding.id.as_str()).collect();
    let mut listed: Vec<&str> = CheckId::ALL
        .iter()
        .filter(|it| matches!(it.rules().scope, Scope::All | Scope::Operator))
        .map(|it| it.as_str())
        .collect();
    ids.sort_unstable();
    listed.sort_unstable();
    assert_eq!(ids, listed);
}

#[test]
fn each_access_or_cluster_resource_fault_fails_the_matching_check() {
    let mutations: &[(&str, Mutation)] = &[
        ("kube.permissions", |f| {
            f.survey.permissions[0].1 = Fact::Known(false);
        }),
        ("kube.admission", |f| {
            f.survey.dry_runs[0].1 = DryRun::Denied {
                policy: Some("lock".to_owned()),
                message: "prohibited".to_owned(),
            };
        }),
        ("cluster.exists", |f| f.world.operator().deleting = true),
        ("cluster.initialized", |f| {
            f.world.operator().status.initialized = false;
        }),
        ("cluster.profile-set", |f| {
            f.world.operator().spec.profile = None;
        }),
        ("cluster.strategy", |f| {
            f.world.operator().spec.blue_green = true;
        }),
        ("cluster.operation-lock", |f| {
            f.world.operator().status.operation_lock = Some(OperationLock {
                operation: "Backup".to_owned(),
                holder: "openbaocluster/backup".to_owned(),
                message: None,
                renewed_at: None,
            });
        }),
        ("cluster.unfinished-upgrade", |f| {
            f.world.operator().status.blue_green = Some(BlueGreenStatus {
                phase: Some(BlueGreenPhase::Syncing),
                ..BlueGreenStatus::default()
            });
        }),
        ("cluster.break-glass", |f| {
            f.world.operator().status.break_glass = true;
        }),
        ("backup.snapshot", |f| {
            f.world.operator().spec.pre_upgrade_snapshot = true;
            f.run.waivers = vec![Waiver::AcceptOneWay];
        }),
    ];
    each_fails(mutations);
}

#[test]
fn each_version_workload_or_server_fault_fails_the_matching_check() {
    let mutations: &[(&str, Mutation)] = &[
        ("version.no-downgrade", |f| {
            f.run.target.version = "2.6.1".parse().expect("a version");
        }),
        ("version.known-bad-pair", |f| {
            f.run.from = "2.5.4".parse().expect("a version");
            f.run.target.version = "2.6.2".parse().expect("a version");
        }),
        ("version.image-tag", |f| f.run.target.image = image("2.7.1")),
        ("version.image-tag", |f| f.run.target.image = String::new()),
        ("version.removed-seal", |f| {
            f.next(|config| config.seal = Some("awskms".to_owned()));
        }),
        ("version.removed-storage", |f| {
            f.next(|config| config.storage = Some("file".to_owned()));
        }),
        ("workload.statefulset", |f| {
            f.world.voters_mut().ordered_ready = false;
        }),
        ("workload.statefulset", |f| {
            f.world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
                partition: 0,
                max_unavailable_above_one: true,
            };
        }),
        ("workload.replicas-ready", |f| {
            f.world.voters_mut().pods[1].ready = false;
        }),
        ("workload.revisions-clean", |f| {
            f.world.voters_mut().pods[1].revision = "other".to_owned();
        }),
        ("bao.unsealed", |f| {
            if let Fact::Known(health) = &mut f.world.node(1).health {
                health.sealed = true;
            }
        }),
        ("bao.auto-unseal", |f| {
            f.next(|config| config.seal = None);
        }),
        ("bao.tls", |f| {
            f.survey.certificate = certificate(start());
        }),
        ("bao.versions-uniform", |f| {
            if let Fact::Known(health) = &mut f.world.node(1).health {
                health.version = Some("2.6.1".parse().expect("a version"));
            }
        }),
        ("bao.one-cluster-id", |f| {
            if let Fact::Known(health) = &mut f.world.node(1).health {
                health.cluster_id = Some("another".to_owned());
            }
        }),
        ("raft.one-leader", |f| f.world.claims(0, false)),
        ("raft.voters-are-pods", |f| {
            if let Fact::Known(membership) = &mut f.world.observed.membership {
                membership.peers[2].voter = false;
            }
        }),
        ("raft.quorum-margin", |f| f.world.down(2)),
        ("raft.in-sync", |f| {
            if let Fact::Known(answer) = &mut f.world.node(0).leader {
                answer.committed_index = Some(5000);
            }
        }),
        ("raft.addresses", |f| {
            if let Fact::Known(answer) = &mut f.world.node(1).leader {
                answer.leader_address = Some("https://bao.example:8200".to_owned());
            }
        }),
    ];
    each_fails(mutations);
}

#[test]
fn unreadable_data_gives_an_unknown_verdict_that_stops_the_upgrade() {
    let mutations: &[(&str, Mutation)] = &[
        ("kube.reachable", |f| {
            f.survey.server_version = Fact::not_read("x");
        }),
        ("kube.permissions", |f| {
            f.survey.permissions[0].1 = Fact::not_read("x");
        }),
        ("kube.admission", |f| {
            f.survey.dry_runs[0].1 = DryRun::Untried { why: "x".into() };
        }),
        ("auth.login", |f| {
            f.survey.login = Fact::not_read("x");
        }),
        ("version.removed-seal", |f| {
            f.survey.evidence.configuration = Fact::not_read("x");
        }),
        ("workload.disruption-budget", |f| {
            f.world.observed.disruptions_allowed = Fact::not_read("x");
        }),
        ("bao.unsealed", |f| f.world.silent(1)),
        ("bao.tls", |f| {
            f.survey.certificate = Fact::not_read("x");
        }),
        ("raft.voters-are-pods", |f| {
            f.world.observed.membership = Fact::not_read("x");
        }),
        ("cluster.unfinished-upgrade", |f| {
            f.world.cluster().run = Fact::not_read("format 2");
        }),
    ];
    for (id, mutate) in mutations {
        let verdict = Healthy::new().verdict(id, mutate);
        assert_eq!(verdict, Verdict::Unknown, "{id}");
        assert!(verdict.stops());
    }
}
