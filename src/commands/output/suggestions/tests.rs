//! Tests that suggested commands inherit the flags that they need from the current command.

use serde_json::json;

use super::*;
use crate::{
    cli::typed::tests::assert_parses,
    decide::{diagnosis::advice::Halted, example::Example, facts::limits::START_TIMEOUT},
    model::{
        fact::Fact,
        names::PodName,
        run::{halt::HaltReason, record::RunRecord},
    },
};

impl Suggestions {
    /// Returns `line` as baoctl would print it, with the inherited flags added.
    fn text(&self, line: &str) -> String {
        let mut args = shlex::split(line).expect("a command line");
        let program = args.remove(0);
        self.command(Command { program, args }).to_string()
    }
}

fn typed(line: &str) -> Suggestions {
    Suggestions::of(&crate::cli::typed::tests::typed(line))
}

#[test]
fn suggested_commands_inherit_the_context_and_impersonation_flags() {
    let typed = typed(
        "baoctl --context 'prod eu' --as jane upgrade rolling prod -n vault --to 2.7.2 \
         --as-operator",
    );
    for (printed, pasted) in [
        (
            "baoctl resume prod -n vault",
            "baoctl resume prod -n vault --context 'prod eu' --as jane --as-operator",
        ),
        (
            "kubectl -n vault describe pod prod-2",
            "kubectl -n vault --context 'prod eu' --as jane describe pod prod-2",
        ),
        (
            "kubectl taint nodes node-1 a=b:NoExecute",
            "kubectl --context 'prod eu' --as jane taint nodes node-1 a=b:NoExecute",
        ),
        (
            "baoctl status prod -n vault",
            "baoctl status prod -n vault --context 'prod eu' --as jane",
        ),
        (
            "bao operator raft remove-peer -n",
            "bao operator raft remove-peer -n",
        ),
    ] {
        assert_eq!(typed.text(printed), pasted);
    }
}

/// The operator's admission policy denies these writes to all other users, including administrators
/// (P12).
#[test]
fn with_as_operator_suggested_kubectl_writes_impersonate_the_operator() {
    let account = "ops/bao".parse().expect("an account");
    let typed = typed("baoctl resume prod -n vault --as-operator");
    let typed = typed.running("vault", Some(&account));
    assert_eq!(
        typed.text("kubectl -n vault delete pod prod-1"),
        "kubectl -n vault --as system:serviceaccount:ops:bao delete pod prod-1"
    );
    let look = "kubectl -n vault describe pod prod-1";
    assert_eq!(typed.text(look), look);
}

#[test]
fn when_run_as_a_kubectl_plugin_suggested_commands_use_the_plugin_name() {
    assert_eq!(
        typed("kubectl-openbao_upgrade status --context eu").text("baoctl resume prod -n vault"),
        "kubectl openbao-upgrade resume prod -n vault --context eu"
    );
}

#[test]
fn suggested_commands_inherit_the_kind_flag_only_for_a_statefulset() {
    let line = "baoctl resume prod -n vault";
    assert_eq!(
        typed("baoctl status prod -n vault --kind statefulset").text(line),
        format!("{line} --kind statefulset")
    );
    assert_eq!(
        typed("baoctl status sts/prod").text(line),
        format!("{line} --kind statefulset")
    );
    assert_eq!(typed("baoctl status openbaocluster/prod").text(line), line);
}

#[test]
fn a_suggested_command_is_unchanged_if_there_are_no_flags_to_inherit() {
    let typed = typed("baoctl status prod -n vault");
    let line = "baoctl resume prod -n vault";
    assert_eq!(typed.text(line), line);
}

#[test]
fn as_operator_and_maintenance_override_are_added_to_commands_that_accept_them() {
    let named = typed("baoctl resume prod -n vault --as-operator=ops/bao");
    assert_eq!(
        named.text("baoctl resume prod -n vault"),
        "baoctl resume prod -n vault --as-operator=ops/bao"
    );
    let line = "baoctl status prod -n vault";
    assert_eq!(named.text(line), line);
    let marked = typed("baoctl preflight prod -n vault --to 2.7.2 --maintenance-override");
    assert_eq!(
        marked.text("baoctl upgrade rolling prod -n vault --to 2.7.2"),
        "baoctl upgrade rolling prod -n vault --maintenance-override --to 2.7.2"
    );
}

/// A server with a large database starts just as slowly after a resume, so it needs the same
/// timeout.
#[test]
fn a_suggested_resume_inherits_the_start_timeout_and_step_down_method() {
    let line = "baoctl upgrade rolling prod -n vault --to 2.7.2 --start-timeout 30m";
    let typed = typed(&format!("{line} --step-down-via job"));
    for (printed, pasted) in [
        (
            "baoctl resume prod -n vault",
            "baoctl resume prod -n vault --start-timeout 30m --step-down-via job",
        ),
        (
            "baoctl resume prod -n vault --start-timeout 60m",
            "baoctl resume prod -n vault --step-down-via job --start-timeout 60m",
        ),
        ("baoctl status prod -n vault", "baoctl status prod -n vault"),
    ] {
        assert_eq!(typed.text(printed), pasted);
    }
}

#[test]
fn a_suggested_resume_inherits_only_a_non_default_step_down_timeout() {
    let upgrade = "baoctl upgrade rolling prod -n vault";
    let resume = "baoctl resume prod -n vault";
    assert_eq!(typed(upgrade).text(resume), resume);
    assert_eq!(
        typed(&format!("{upgrade} --step-down-timeout 2m")).text(resume),
        format!("{resume} --step-down-timeout 2m")
    );
}

/// Without the context, the user could send an unseal key to a pod of another cluster.
#[test]
fn the_suggested_unseal_command_inherits_the_context() {
    let typed = typed("baoctl --context eu upgrade rolling prod -n vault --to 2.7.2");
    let event = typed.running("vault", None).event(Event {
        seq: 1,
        at: jiff::Timestamp::UNIX_EPOCH,
        event: EventKind::Waiting {
            blockers: vec![Blocker::NodeSealed {
                pod: PodName::of("prod", 2),
                keys: None,
                unseal: Some("kubectl -n vault exec -it prod-2 -- bao operator unseal".to_owned()),
            }],
        },
    });
    let EventKind::Waiting { blockers } = event.event else {
        panic!("a wait")
    };
    let line = "kubectl -n vault --context eu exec -it prod-2 -- bao operator unseal";
    assert!(matches!(&blockers[0], Blocker::NodeSealed { unseal: Some(it), .. } if it == line));
}

fn halt_reasons() -> Vec<HaltReason> {
    let schema = schemars::schema_for!(HaltReason).to_value();
    let variants = schema["oneOf"].as_array().expect("variants").iter();
    variants
        .map(|it| serde_json::from_value(it["const"].clone()).expect("a reason"))
        .collect()
}

#[test]
#[ignore = "long"]
fn the_suggested_commands_for_every_halt_reason_are_valid() {
    let flags =
        typed("baoctl --context eu resume prod --as-operator --start-timeout 1h --ca-cert ca.crt");
    let kinds: [fn(&mut RunRecord); 7] = [
        |_| (),
        |run| run.verify = true,
        |run| run.took_over = true,
        |run| run.abandoned = Some(run.target.version.clone()),
        |run| run.snapshot_wanted = Some("my backups/prod.snap; echo X".to_owned()),
        |run| run.target.revision = Some("prod-2".to_owned()),
        |run| {
            let colours = json!({ "blue": "a", "green": "b", "until": "ready" });
            run.blue_green = serde_json::from_value(colours).expect("colours");
        },
    ];
    let mut commands = 0;
    for (kind, is_recorded) in kinds.into_iter().flat_map(|it| [(it, true), (it, false)]) {
        let mut world = Example::three("2.6.2");
        kind(&mut world.run);
        let Fact::Known(cluster) = &mut world.observed.cluster else {
            panic!("a cluster");
        };
        cluster.run = Fact::Known(is_recorded.then(|| world.run.clone()));
        let cluster = cluster.reference.clone();
        for reason in halt_reasons() {
            let halted = Halted {
                halt: &Halt::new(reason, "").about(&PodName::of("prod", 2)),
                image_in_question: true,
                cluster: &cluster,
                run: &world.run,
                observed: &world.observed,
            };
            for step in halted.next_steps(START_TIMEOUT) {
                let Some(command) = step.command.map(|it| flags.command(it)) else {
                    continue;
                };
                assert_parses(&command);
                assert!(
                    command.program == "bao" || command.args.contains(&"eu".to_owned()),
                    "{command}"
                );
                commands += 1;
            }
        }
    }
    assert!(commands > 1000, "{commands}");
}

#[test]
fn the_version_data_flag_is_added_only_to_commands_that_read_the_file() {
    let flags = typed("baoctl resume --version-data 'my data.yaml'");
    for command in ["resume", "status", "preflight", "upgrade rollback"] {
        let printed = format!("baoctl {command} prod -n vault");
        assert_eq!(
            flags.text(&printed),
            format!("{printed} --version-data 'my data.yaml'")
        );
    }
    assert_eq!(flags.text("baoctl pause prod"), "baoctl pause prod");
}

#[test]
fn a_suggested_shell_loop_passes_the_inherited_flags_for_each_pod() {
    let pods = ["prod-0", "$(false)"].map(|it| PodName(it.to_owned()));
    let command = Command::for_each_pod(&pods, |pod| Command::kubectl("vault", "exec").arg(pod));
    let line = typed("baoctl --context eu status")
        .command(command)
        .to_string()
        .replace("kubectl -n", "echo");
    let output = std::process::Command::new("sh")
        .args(["-c", &line])
        .output()
        .expect("a shell");
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "vault --context eu exec prod-0\nvault --context eu exec $(false)\n"
    );
}

#[test]
fn a_value_that_starts_with_a_hyphen_is_parsed_as_a_value() {
    let flags = typed("baoctl --context=-eu status prod --token-file=-token");
    let command = Command::new(Command::BAOCTL, "resume prod").flag("--snapshot", "-a.snap");
    let command = flags.command(command);
    assert_eq!(
        command.to_string(),
        "baoctl resume prod --snapshot=-a.snap --context=-eu --token-file=-token"
    );
    assert_eq!(flags.command(command.clone()), command);
}
