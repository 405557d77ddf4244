//! `preflight`, `--dry-run`, `--yes` and `--unattended` agree on whether a change is safe. The drawn
//! clusters have no pause of another user and no halt, for which `docs/reference/unattended.md` lists
//! the differences. A simulated cluster has no trial.

use std::{collections::BTreeSet, ops::Range, time::Duration};

use rand_chacha::{
    ChaCha8Rng,
    rand_core::{Rng as _, SeedableRng as _},
};
use serde_json::json;

use super::{
    blue_green::on_a_thread,
    cluster::{Cluster, DONE, REFUSED},
    cure::set_tag,
    everyday::{append, object, with_account, with_role},
};
use crate::{
    cli::trial::TrialArgs, commands::rbac::Account, model::rights::Purpose, sim::kubernetes::Kind,
};

const RESOURCE: (Kind, &str) = (Kind::OpenBaoCluster, "prod");
const WAIVERS: [&str; 3] = [
    "--allow-downtime",
    "--accept-one-way",
    "--allow-no-snapshot",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Platform {
    Chart,
    Rolling,
    BlueGreen,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Change {
    Nothing,
    Version(&'static str),
    Setting(&'static str),
    /// A listener that accepts only a proxy.
    LockOut,
    /// The command names a version that Git does not declare.
    BesideGit,
    /// The commit of a version also changes another field of the spec.
    WithOtherField,
}

const OF_CHART: [Change; 7] = [
    Change::Nothing,
    Change::Version("2.6.3"),
    Change::Version("2.7.2"),
    Change::Version("2.8.0"),
    Change::Setting("log_level = \"debug\""),
    Change::Setting("}"),
    Change::LockOut,
];
const OF_OPERATOR: [Change; 6] = [
    Change::Nothing,
    Change::Version("2.6.3"),
    Change::Version("2.7.2"),
    Change::Version("2.8.0"),
    Change::BesideGit,
    Change::WithOtherField,
];

#[derive(Debug, Clone)]
struct Case {
    platform: Platform,
    replicas: u32,
    role: TrialArgs,
    change: Change,
    flags: String,
}

fn pick<T: Copy>(random: &mut ChaCha8Rng, all: &[T]) -> T {
    all[random.next_u32() as usize % all.len()]
}

impl Case {
    fn draw(seed: u64) -> Self {
        use Platform::{BlueGreen, Chart, Rolling};
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let platform = pick(random, &[Chart, Chart, Rolling, BlueGreen]);
        let changes: &[Change] = if platform == Chart {
            &OF_CHART
        } else {
            &OF_OPERATOR
        };
        let waivers = WAIVERS.map(|it| pick(random, &[it, it, ""]));
        Self {
            platform,
            replicas: pick(random, &[1, 2, 3]),
            role: pick(
                random,
                &[
                    TrialArgs::default(),
                    TrialArgs::default(),
                    TrialArgs::WAIVED,
                ],
            ),
            change: pick(random, changes),
            flags: waivers.join(" "),
        }
    }

    fn new(platform: Platform, replicas: u32, change: Change, flags: &str) -> Self {
        Self {
            platform,
            replicas,
            role: TrialArgs::default(),
            change,
            flags: flags.to_owned(),
        }
    }

    /// The cluster with its change, and the flags of each command.
    fn build(&self) -> (Cluster, String) {
        let (from, to) = match self.change {
            Change::Version("2.8.0") => ("2.7.2", "2.8.0"),
            Change::Version(to) => ("2.6.2", to),
            Change::BesideGit | Change::WithOtherField => ("2.6.2", "2.6.3"),
            _ => ("2.6.2", "2.6.2"),
        };
        let (strategy, purpose, template) = match self.platform {
            Platform::Chart => ("strategy: chart, ", Purpose::Rolling, from),
            Platform::Rolling => ("", Purpose::Rolling, to),
            Platform::BlueGreen => ("strategy: blueGreen, ", Purpose::BlueGreen, to),
        };
        let cluster = Cluster::new(&format!(
            "name: standard\nto: {template}\ncluster: {{ {strategy}version: {from}, replicas: {}, \
             leader: 0 }}\n",
            self.replicas
        ));
        cluster.wait(Duration::from_secs(5));
        let mut cluster = with_role(cluster, purpose, self.role);
        match self.change {
            Change::Version(tag) if self.platform == Platform::Chart => {
                drop(set_tag(&cluster, tag));
            }
            Change::Nothing | Change::Version(_) => {}
            Change::Setting(line) => drop(append(&cluster, line)),
            Change::LockOut => {
                let proxy = "listener \"tcp\" {\nproxy_protocol_behavior = \"deny_unauthorized\"";
                cluster.configure(&append(&cluster, "").replace("listener \"tcp\" {", proxy));
            }
            Change::BesideGit => {
                let spec = json!({ "spec": { "version": format!("v{from}") } });
                cluster.patch(RESOURCE, spec, "argocd-controller");
                let spec = json!({ "spec": { "version": from } });
                cluster.patch(RESOURCE, spec, "argocd-controller");
            }
            Change::WithOtherField => {
                cluster.request_pause();
                let spec = json!({ "spec": { "configuration": { "logLevel": "debug" } } });
                cluster.patch(RESOURCE, spec, "kubectl");
            }
        }
        cluster.wait(Duration::from_secs(2));
        (cluster, format!("prod -n vault --to {to} {}", self.flags))
    }

    /// Returns whether the change is safe, after checking that each command says so.
    fn is_safe(&self) -> bool {
        let upgrade = match self.platform {
            Platform::BlueGreen => "baoctl upgrade bluegreen",
            Platform::Chart | Platform::Rolling => "baoctl upgrade rolling",
        };
        let (mut cluster, flags) = self.build();
        let stopping = cluster.preflight(&flags, None);
        let expected = if stopping.is_empty() { DONE } else { REFUSED };
        for consent in ["--dry-run", "--yes", "--unattended"] {
            if consent == "--unattended" {
                cluster = self.build().0;
            }
            let before = cluster.uids();
            let ended = cluster.paste(&format!("{upgrade} {flags} {consent}"));
            let context = format!("{self:?} {consent} {stopping:?} {}", cluster.report());
            assert_eq!(ended, expected, "{context}");
            let applies = ended == DONE && consent != "--dry-run" && self.change != Change::Nothing;
            let kept = cluster.uids().into_iter().filter(|it| before.contains(it));
            assert_eq!(
                kept.count(),
                if applies { 0 } else { before.len() },
                "{context}"
            );
        }
        stopping.is_empty()
    }
}

fn assert_agreement(seeds: Range<u64>) {
    let answers: BTreeSet<bool> = seeds.map(|seed| Case::draw(seed).is_safe()).collect();
    assert_eq!(answers.len(), 2, "the seeds draw safe and unsafe changes");
}

#[test]
fn all_commands_agree_on_a_change() {
    on_a_thread(|| assert_agreement(0..6));
}

#[test]
#[ignore = "long"]
fn all_commands_agree_on_many_changes() {
    on_a_thread(|| assert_agreement(6..150));
}

#[test]
fn each_doubt_stops_all_commands_until_its_flag_waives_it() {
    on_a_thread(|| {
        for (platform, change, waiver) in [
            (
                Platform::Rolling,
                Change::BesideGit,
                "--ignore-check cluster.gitops-owner",
            ),
            (
                Platform::Rolling,
                Change::WithOtherField,
                "--ignore-check operator.spec",
            ),
            (
                Platform::Chart,
                Change::Version("2.8.0"),
                "--accept-one-way --allow-no-snapshot",
            ),
        ] {
            let case =
                |flags: &str| Case::new(platform, 1, change, &format!("--allow-downtime {flags}"));
            assert!(!case("").is_safe(), "{change:?}");
            assert!(case(waiver).is_safe(), "{change:?}");
        }
        for half in ["--accept-one-way", "--allow-no-snapshot"] {
            assert!(!Case::new(Platform::Rolling, 3, Change::Version("2.8.0"), half).is_safe());
        }
    });
}

#[test]
fn a_read_only_role_checks_an_operator_cluster_and_names_what_it_omits() {
    on_a_thread(|| {
        for (shape, replicas, omits_credentials) in [
            ("", 1, true),
            ("", 3, true),
            ("", 3, false),
            ("strategy: blueGreen,", 3, true),
        ] {
            let cluster = Cluster::new(&format!(
                "name: reader\nto: 2.6.3\ncluster: {{ {shape} replicas: {replicas}, leader: 0 }}\n"
            ));
            cluster.wait(Duration::from_secs(5));
            let account = Account {
                omits_credentials,
                ..Account::default()
            };
            let mut cluster = with_account(cluster, Purpose::Status, &account);
            let before = object(&cluster, RESOURCE.0, RESOURCE.1);
            let findings = cluster.preflight_findings("--to 2.6.3 --allow-downtime", None);
            let stopping: Vec<_> = findings.iter().filter(|it| it.verdict.stops()).collect();
            assert!(stopping.is_empty(), "{shape} {replicas} {stopping:#?}");
            let result = findings.iter().find(|it| it.id == "kube.permissions");
            let message = &result.expect("a finding").message;
            assert!(
                message.contains("did not check") && message.contains("kube.admission"),
                "{message}"
            );
            assert!(
                !omits_credentials || message.contains("the login"),
                "{message}"
            );
            assert_eq!(
                cluster.preflight("--to 2.7.2 --allow-downtime --allow-no-snapshot", None),
                ["version.one-way-pair"]
            );
            assert_eq!(
                object(&cluster, RESOURCE.0, RESOURCE.1)["spec"],
                before["spec"]
            );
        }
    });
}

#[test]
fn resume_does_not_hand_another_seal_of_three_servers_to_the_operator() {
    let mut cluster =
        Cluster::new("name: seal\nto: 2.6.2\ncluster: { version: 2.6.2, replicas: 3 }\n");
    cluster.wait(Duration::from_secs(5));
    cluster.request_pause();
    let spec = json!({ "spec": { "unseal": { "type": "awskms" } } });
    cluster.patch(RESOURCE, spec, "kubectl");
    cluster.paste("baoctl resume prod -n vault --yes");
    assert!(
        cluster.report().contains("change to spec.unseal"),
        "{}",
        cluster.report()
    );
}
