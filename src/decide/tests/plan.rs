//! Tests that the plan shown for confirmation lists every step and every write.

use crate::{
    decide::{
        example::{Example, image},
        example_parts::survey,
        planning::outline::outline,
    },
    model::{
        fact::Fact,
        kubernetes::workload::Workload,
        names::{PodName, Pool},
        run::{intent::Order, plan::Plan, record::SnapshotRecord},
    },
};

fn plan(world: &Example) -> Plan {
    outline(&world.run, &survey(&world.observed), "asked for")
}

/// An idle cluster with the given leader ordinal and pod order.
fn rest(leader: u32, order: Order) -> Example {
    let mut world = Example::three("2.6.2");
    world.lead(leader);
    world.run.order = order;
    world
}

/// An idle cluster with `prod-0` as leader and one read replica.
fn with_replica(order: Order) -> Example {
    let mut world = rest(0, order);
    let mut workload: Workload = world.voters().clone();
    workload.name = "prod-read".to_owned();
    workload.replicas = 1;
    workload.pods.truncate(1);
    workload.pods[0].pod.name = PodName::of("prod-read", 0);
    world.observed.read_replicas = Fact::Known(Some(workload));
    world
}

fn texts(plan: &Plan) -> Vec<&str> {
    plan.steps.iter().map(|step| step.text.as_str()).collect()
}

fn writes(plan: &Plan, text: &str) -> String {
    plan.steps
        .iter()
        .find(|step| step.text.starts_with(text))
        .unwrap_or_else(|| panic!("{text} in {:?}", texts(plan)))
        .writes
        .clone()
        .unwrap_or_default()
}

const OWN: [&str; 2] = [
    "acquire the operation lock",
    "record the run and pause the operator",
];
const END: [&str; 2] = ["write the final status", "return control to the operator"];

const HELD: &str =
    "hold the voters with the partition, so that unpausing the operator does not replace any pod";

fn declared() -> String {
    format!(
        "set spec.version to 2.7.2 and spec.image to {}",
        image("2.7.2")
    )
}

#[test]
fn leader_last_names_the_leader_last_and_the_point_of_no_return() {
    let plan = plan(&rest(1, Order::LeaderLast));
    let declare = declared();
    let pods = [
        HELD,
        declare.as_str(),
        "set the image of the voters",
        "replace prod-2",
        "replace prod-0",
        "step down prod-1, wait for a new leader, then wait 12 s; this step is irreversible",
        "replace prod-1",
    ];
    assert_eq!(texts(&plan), [&OWN[..], &pods[..], &END[..]].concat());
    assert_eq!(plan.point_of_no_return, Some(7));
    assert_eq!(plan.leader, Some(PodName::of("prod", 1)));
    assert_eq!(plan.leader_moves, 1);
    assert_eq!(plan.cluster.name, "prod");
    assert_eq!(plan.order_reason, "asked for");
    assert_eq!(
        writes(&plan, "replace prod-2"),
        "statefulset/prod partition 2"
    );
    for passed_over in ["prod-0", "prod-1"] {
        assert_eq!(
            writes(&plan, &format!("replace {passed_over}")),
            format!(
                "pod/{passed_over} eviction, statefulset/prod OnDelete until the pod is recreated"
            )
        );
    }
    let last = plan.steps.iter().find(|step| step.text == "replace prod-1");
    let last = last.expect("the last voter");
    assert_eq!(last.pod, Some(PodName::of("prod", 1)));
    assert_eq!(last.pool, Some(Pool::Voters));
}

#[test]
fn reverse_ordinal_moves_the_leader_to_ordinal_0_and_then_lowers_the_partition() {
    let led = plan(&rest(0, Order::ReverseOrdinal));
    let declare = declared();
    let pods = [
        HELD,
        declare.as_str(),
        "set the image of the voters",
        "replace prod-2",
        "replace prod-1",
        "step down prod-0, wait for a new leader, then wait 12 s; this step is irreversible",
        "replace prod-0",
    ];
    assert_eq!(texts(&led), [&OWN[..], &pods[..], &END[..]].concat());
    assert_eq!(
        writes(&led, "replace prod-2"),
        "statefulset/prod partition 2"
    );
    let steered = plan(&rest(2, Order::ReverseOrdinal));
    assert_eq!(
        texts(&steered)[2],
        "move leadership to ordinal 0, using up to 4 step-downs 12 s apart"
    );
    assert_eq!(texts(&steered).len(), texts(&led).len() + 1);
    assert_eq!(steered.leader_moves, 2);
}

#[test]
fn a_reversible_upgrade_has_no_point_of_no_return() {
    let mut world = rest(0, Order::LeaderLast);
    world.run.from = "2.7.1".parse().expect("a version");
    let plan = plan(&world);
    assert_eq!(plan.point_of_no_return, None);
    assert!(texts(&plan).contains(&"step down prod-0, wait for a new leader, then wait 12 s"));
}

#[test]
fn one_voter_is_replaced_without_a_step_down_and_the_downtime_is_named() {
    let mut world = Example::of("2.6.2", 1);
    world.run.order = Order::LeaderLast;
    let plan = plan(&world);
    assert_eq!(
        texts(&plan)[5..6],
        ["replace prod-0: the cluster is down while it restarts"]
    );
    assert_eq!(plan.point_of_no_return, Some(5));
    assert_eq!(plan.leader_moves, 0);
    assert_eq!(plan.steps.len(), 8);
}

#[test]
fn read_replicas_are_replaced_first_by_partition_and_without_downtime() {
    for order in [Order::LeaderLast, Order::ReverseOrdinal] {
        let plan = plan(&with_replica(order));
        assert_eq!(
            texts(&plan)[5..7],
            ["set the image of the read replicas", "replace prod-read-0"]
        );
        assert_eq!(
            writes(&plan, "replace prod-read-0"),
            "statefulset/prod-read partition 0"
        );
    }
    let mut none = with_replica(Order::LeaderLast);
    if let Fact::Known(Some(workload)) = &mut none.observed.read_replicas {
        workload.replicas = 0;
    }
    assert!(
        !texts(&plan(&none))
            .iter()
            .any(|text| text.contains("read replicas"))
    );
}

#[test]
fn a_resumed_plan_lists_only_the_remaining_pods() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    let left = plan(&world);
    let replaced = |plan: &Plan| {
        plan.steps
            .iter()
            .filter_map(|step| step.pod.as_ref().map(ToString::to_string))
            .collect::<Vec<_>>()
    };
    assert_eq!(replaced(&left), ["prod-1", "prod-0"]);
    // prod-2 matches the current template, but that template does not have the target image.
    world.voters_mut().image = Some(image("2.7.1"));
    assert_eq!(replaced(&plan(&world)), ["prod-2", "prod-1", "prod-0"]);
}

#[test]
fn a_pending_snapshot_is_listed_before_the_spec_change() {
    let mut world = rest(0, Order::LeaderLast);
    world.run.snapshot_wanted = Some("/backup/prod.snap".to_owned());
    let wanted = "save a Raft snapshot to /backup/prod.snap and verify it";
    assert_eq!(texts(&plan(&world))[2], wanted);
    world.run.snapshot = Some(SnapshotRecord {
        file: "/backup/prod.snap".to_owned(),
        index: 100,
        bytes: 1,
        sha256: "00".to_owned(),
        at: world.run.started_at,
        version: None,
    });
    assert!(!texts(&plan(&world)).contains(&wanted));
}

#[test]
fn the_plan_shows_the_value_to_which_spec_paused_is_restored() {
    let mut world = rest(0, Order::LeaderLast);
    let end = "return control";
    assert!(writes(&plan(&world), end).ends_with("spec.paused=false"));
    world.run.paused_before = Some(true);
    assert!(writes(&plan(&world), end).ends_with("spec.paused=true"));
}

#[test]
fn a_resumed_plan_lists_only_the_remaining_steps() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(1);
    world.finish(2);
    let half = plan(&world);
    let left = [
        "replace prod-0",
        "step down prod-1, wait for a new leader, then wait 12 s; this step is irreversible",
        "replace prod-1",
    ];
    assert_eq!(texts(&half), [&left[..], &END].concat());
    assert_eq!(half.leader_moves, 1);
    // An upgraded server is leader, so no step-down is needed.
    world.finish(0);
    world.lead(0);
    let led = plan(&world);
    assert_eq!(texts(&led), [&["replace prod-1"][..], &END].concat());
    assert_eq!((led.leader_moves, led.point_of_no_return), (0, None));
}

#[test]
fn a_leader_that_runs_the_target_is_not_stepped_down_for_ordinal_0() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.finish(2);
    world.lead(2);
    let plan = plan(&world);
    let left = ["replace prod-1", "replace prod-0"];
    assert_eq!(texts(&plan), [&left[..], &END].concat());
    assert_eq!((plan.leader_moves, plan.point_of_no_return), (0, None));
}

/// Once the spec has the target version, the run no longer moves leadership to ordinal 0.
#[test]
fn a_resumed_run_leaves_an_old_leader_for_last_whatever_its_order() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.lead(1);
    world.finish(2);
    let plan = plan(&world);
    let left = [
        "replace prod-0",
        "step down prod-1, wait for a new leader, then wait 12 s; this step is irreversible",
        "replace prod-1",
    ];
    assert_eq!(texts(&plan), [&left[..], &END].concat());
    assert!(writes(&plan, "replace prod-0").starts_with("pod/prod-0 eviction"));
    assert_eq!(plan.leader_moves, 1);
}

#[test]
fn a_rollback_lists_only_the_pods_that_were_upgraded() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    world.run.abandoned = Some(world.run.target.version.clone());
    (world.run.target.version, world.run.target.image) = (world.run.from.clone(), image("2.6.2"));
    let plan = plan(&world);
    let disruptive = |text: &&str| text.starts_with("replace") || text.starts_with("step down");
    let steps: Vec<&str> = texts(&plan).into_iter().filter(disruptive).collect();
    assert_eq!((steps, plan.leader_moves), (vec!["replace prod-2"], 0));
}

#[test]
fn a_rollback_marks_the_steps_that_depend_on_the_restored_template() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    world.run.abandoned = Some(world.run.target.version.clone());
    world.run.target.version = world.run.from.clone();
    world.run.target.image = "mirror.example/openbao:2.6.2".to_owned();
    let plan = plan(&world);
    let steps = texts(&plan);
    let condition = "if it differs from the restored template";
    for step in [
        "replace prod-2".to_owned(),
        format!("step down prod-0 {condition}, wait for a new leader, then wait 12 s"),
        format!("replace prod-0 {condition}"),
    ] {
        assert!(steps.contains(&step.as_str()), "{step}: {steps:#?}");
    }
}
