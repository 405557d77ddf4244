//! Whole upgrades by an account that has the Role of `baoctl rbac` and nothing else.

use std::{
    cell::RefCell,
    collections::BTreeSet,
    rc::Rc,
    sync::{Arc, atomic::AtomicBool},
};

use serde_json::json;

use crate::{
    cli::{Cli, output::Format},
    commands::{
        output::screen::machine,
        rehearse::{
            command_line,
            event_tap::OutputState,
            process::{USER, open_session, process, request},
            snapshot_file::SnapshotFile,
        },
    },
    engine::{self, Stop},
    model::{
        exit_code::ExitCode,
        names::ClusterRef,
        rights::{ClusterKind, Purpose, Role},
    },
    ports::{Freshness, Leases as _},
    sim::{
        executor::{Ended, Executor, Pace},
        fixture,
        scenario::Scenario,
        strategy::Strategy,
        world::Shared,
    },
};

/// Permissions that baoctl can work without. The first two are cluster-scoped. It reads the CRD only
/// to learn the field names of the installed operator version. The others check the new pods.
const OPTIONAL: [&str; 6] = [
    "get customresourcedefinitions",
    "get nodes",
    "create pods",
    "create pods/exec",
    "get controllerrevisions",
    "list resourcequotas",
];

/// Permissions that only real clusters need. Simulated servers require neither a port-forward nor a
/// CA Secret.
const REAL: [&str; 3] = [
    "create pods/portforward",
    "get pods/portforward",
    "get secrets",
];

/// A simulated cluster in which the user has only the least-privilege Role.
struct Least {
    scenario: Scenario,
    world: Shared,
    stage: Executor,
    role: Role,
}

impl Least {
    fn of(purpose: Purpose, text: &str) -> Self {
        let scenario = Scenario::parse(&format!("name: least\n{text}\n")).expect(text);
        let cluster = ClusterRef {
            namespace: scenario.cluster.namespace.clone(),
            name: scenario.cluster.name.clone(),
        };
        let world = Shared::new(fixture::world(&scenario, 1));
        let kind = match scenario.cluster.strategy {
            Strategy::Chart if scenario.set_image => ClusterKind::WrittenStatefulSet,
            Strategy::Chart => ClusterKind::StatefulSet,
            _ => ClusterKind::OpenBaoCluster,
        };
        let role = Role::least(purpose, kind, &cluster, false);
        world.lock().kubernetes.bind_role(USER, role.clone());
        let called = Arc::new(AtomicBool::new(false));
        let stage = Executor::new(world.clone(), Pace::Max, called).expect("a stage");
        Self {
            scenario,
            world,
            stage,
            role,
        }
    }

    /// Runs the upgrade and returns its exit code.
    fn upgrade(&self) -> ExitCode {
        let told = Rc::new(RefCell::new(OutputState::default()));
        let (_stopper, stop) = Stop::new();
        let run = crate::commands::rehearse::process::Process {
            number: 1,
            purpose: command_line::Purpose::Upgrade,
            variation: crate::commands::rehearse::variation::Variation::default(),
        };
        let screen = machine(Format::Json);
        let file = SnapshotFile::of(&self.scenario);
        let process = process(
            &self.world,
            &self.scenario,
            run,
            &file,
            screen,
            &told,
            &stop,
        );
        match self.stage.play(process) {
            Ended::With(ended) => ended.unwrap_or_else(|error| panic!("{:?}", error.body())),
            Ended::By(death) => panic!("{death:?}"),
        }
    }

    /// Makes the requests of `baoctl status`. First creates the login ServiceAccount, as a previous
    /// upgrade would have done.
    fn look(&self) {
        let account = json!({
            "apiVersion": "v1",
            "kind": "ServiceAccount",
            "metadata": { "namespace": "vault", "name": "prod-upgrade-serviceaccount" },
        });
        let mut world = self.world.lock();
        let now = world.now();
        world.kubernetes.insert(account, "operator", now);
        drop(world);
        // With this flag, the session does not test the admission lock, just as that of `status` does not.
        let line = ["baoctl", "resume", "--maintenance-override"].map(Into::into);
        let cli = Cli::of(&line).expect("a command line");
        let request = request(&cli, machine(Format::Json)).expect("an upgrade");
        let look = async {
            let session = open_session(&self.world, &self.scenario, &request).await;
            let session = session.unwrap_or_else(|error| panic!("{:?}", error.body()));
            let look = Box::pin(engine::observe(session.ports(), Freshness::Fresh));
            let seen = session.leaving_no_token(look).await;
            session
                .kubernetes
                .with_deadlines()
                .lease()
                .await
                .expect("a lease or none");
            seen.membership.unknown().map(str::to_owned)
        };
        assert_eq!(self.stage.play(look), Ended::With(None));
    }

    /// Returns the required permissions that were denied.
    fn refused(&self) -> Vec<String> {
        let world = self.world.lock();
        let asked = world.kubernetes.asked_for().iter();
        let refused = asked.filter(|(right, granted)| !**granted && !OPTIONAL.contains(&&***right));
        refused.map(|(right, _)| right.clone()).collect()
    }

    /// Returns the permissions in the Role that no request used.
    fn unused(&self) -> BTreeSet<String> {
        let world = self.world.lock();
        let asked = world.kubernetes.asked_for();
        let rules = self.role.rules.iter();
        let rights = rules.flat_map(|rule| {
            let verbs = rule.verbs.iter();
            verbs.map(|verb| format!("{verb} {}", rule.resource))
        });
        rights.filter(|right| !asked.contains_key(right)).collect()
    }
}

const COLOURED: &str =
    "to: 2.6.2\ncluster: { strategy: blueGreen, version: 2.6.1, prePromotionHook: true }";

/// Runs each upgrade, and returns the permissions in the Role that none of them used.
fn unused(purpose: Purpose, upgrades: &[(&str, ExitCode)]) -> BTreeSet<String> {
    let unused = upgrades.iter().map(|(text, code)| {
        let least = Least::of(purpose, text);
        assert_eq!(least.upgrade(), *code, "{text}");
        assert_eq!(least.refused(), [""; 0], "{text}");
        least.unused()
    });
    let common = unused.reduce(|all, unused| &all & &unused);
    common.expect("an upgrade")
}

#[test]
fn the_rolling_upgrade_role_has_no_missing_or_unused_permissions() {
    let upgrades = [
        ("to: 2.7.2", ExitCode::Ok),
        (
            "to: 2.7.2\ncluster: { readReplicas: 1, leader: 2 }",
            ExitCode::Ok,
        ),
        // A failing pod exercises the permissions that baoctl needs for diagnosis.
        (
            "to: 2.7.2\nfaults: [{ when: { event: podReplaced, pod: prod-2 }, what: { crashLoop: \
             {} } }]",
            ExitCode::Halted,
        ),
    ];
    assert_eq!(
        unused(Purpose::Rolling, &upgrades),
        REAL.map(str::to_owned).into()
    );
}

#[test]
fn the_helm_chart_upgrade_role_has_no_missing_or_unused_permissions() {
    const FAULT: &str =
        "faults: [{ when: { event: podReplaced, pod: prod-2 }, what: { crashLoop: {} } }]";
    let chart = "to: 2.7.2\ncluster: { strategy: chart }";
    for chart in [chart, &format!("{chart}\nsetImage: true")] {
        let upgrades = [
            (chart, ExitCode::Ok),
            (&with_one_replica(chart, ""), ExitCode::Ok),
            (&format!("{chart}\n{FAULT}"), ExitCode::Halted),
        ];
        assert_eq!(
            unused(Purpose::Rolling, &upgrades),
            REAL[..2].iter().map(ToString::to_string).collect(),
            "{chart}"
        );
    }
}

fn with_one_replica(chart: &str, more: &str) -> String {
    let chart = chart.replace(
        "strategy:",
        &format!("replicas: 1, leader: 0, {more}strategy:"),
    );
    format!("{chart}\nwaivers: [allowDowntime]")
}

#[test]
fn pod_delete_permission_is_required_only_if_the_pdb_never_allows_an_eviction() {
    let chart = "to: 2.7.2\ncluster: { strategy: chart }";
    for (text, code) in [
        (with_one_replica(chart, ""), ExitCode::PreflightFailed),
        (with_one_replica(chart, "budget: false, "), ExitCode::Ok),
        (format!("{chart}\nwaivers: [allowDowntime]"), ExitCode::Ok),
    ] {
        let least = Least::of(Purpose::Rolling, &text);
        let mut older = least.role.clone();
        for rule in &mut older.rules {
            rule.verbs.retain(|verb| *verb != "delete");
        }
        least.world.lock().kubernetes.bind_role(USER, older);
        assert_eq!(least.upgrade(), code, "{text}");
    }
}

#[test]
#[ignore = "long"]
fn the_blue_green_upgrade_role_has_no_missing_or_unneeded_permissions() {
    let fails =
        format!("{COLOURED}\nfaults: [{{ when: {{ after: 1s }}, what: {{ hookFails: {{}} }} }}]");
    let replicas = COLOURED.replace("strategy:", "readReplicas: 1, strategy:");
    let upgrades = [
        (COLOURED, ExitCode::Ok),
        (&fails, ExitCode::Halted),
        (&replicas, ExitCode::Ok),
    ];
    let mut wanted = BTreeSet::from(REAL.map(str::to_owned));
    // These permissions are needed but not exercised here. Server-side apply implicitly requires
    // `create`, volumes are deleted only on request, and read replicas are evicted only if the
    // partition does not control them.
    wanted.extend(
        [
            "create configmaps",
            "create pods/eviction",
            "create statefulsets",
            "delete persistentvolumeclaims",
            "get pods",
        ]
        .map(str::to_owned),
    );
    assert_eq!(unused(Purpose::BlueGreen, &upgrades), wanted);
}

#[test]
fn the_status_role_allows_every_required_status_request() {
    for text in ["to: 2.7.2\ncluster: { readReplicas: 1 }", COLOURED] {
        let least = Least::of(Purpose::Status, text);
        least.look();
        assert_eq!(least.refused(), [""; 0], "{text}");
    }
}
