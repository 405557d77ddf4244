//! What a repair tells the user: its progress, where the old data is, and the next commands.

use super::{View, held_back, joined, new_volume, receivers};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    assessment::{Assessment, ProblemId, Role, Severity},
    config::{
        server_config::{SHAMIR, Server},
        store::{Store, StoreKind},
    },
    inventory::Inventory,
    names::{ClusterRef, PodName},
    observation::Observation,
    repair::{
        Goal, Method, Repair, Report, Retained, SealKey, ServerRow, SetAside, Step, StepRow, Volume,
    },
    run::record::RunRecord,
};

/// A shell script that moves the current Raft files in `$1` to `$1/$2-replaced`, and moves the old
/// ones back from `$1/$2`.
const SWAP: &str = r#"cd "$1" && ls "$2/vault.db" && mkdir "$2-replaced" && mv vault.db raft $(ls node-id 2>/dev/null) "$2-replaced" && mv "$2"/* ."#;

/// A shell script that lists the databases that repairs have set aside in `$1`, the newest first. It
/// omits the directories with a suffix, which hold temporary clusters.
const LIST: &str = r#"cd "$1" && ls -t baoctl-????????/vault.db"#;

pub(crate) fn to_continue(repair: &Repair, cluster: &ClusterRef) -> Vec<NextStep> {
    let finish = format!("To finish the {}", repair.goal.noun());
    let cancel = NextStep::run("To cancel it", Goal::Cancel.command(cluster, ""));
    if repair.goal == Goal::Migrate && repair.migration.as_ref().is_some_and(|it| it.is_outdated) {
        return vec![cancel];
    }
    let mut steps = vec![NextStep::run(finish, repair.command(cluster))];
    steps.extend((repair.goal != Goal::Cancel).then_some(cancel));
    steps
}

/// The command that ends a repair although it needs a lost node. `lost_node` returns that of a pod.
pub(super) fn abandon_node<'a>(
    repair: &Repair,
    cluster: &ClusterRef,
    lost_node: impl Fn(&PodName) -> Option<&'a String>,
) -> NextStep {
    let receiver =
        (repair.temporary_server()).filter(|it| receivers::would_meet_old_data(it, repair));
    if let Some(node) = receiver.and_then(lost_node) {
        return receivers::cancel_without(&[node], repair, cluster);
    }
    NextStep::run(
        "If the node cannot return, end this repair. `baoctl status` then prints one that uses a \
         new volume",
        Goal::Cancel.command(cluster, "").arg("--skip-unreachable"),
    )
}

/// Like `to_continue`, but omits the commands that the cluster's problems would halt.
pub(crate) fn to_end(
    repair: &Repair,
    cluster: &ClusterRef,
    assessment: &Assessment,
    observed: &Observation,
) -> Vec<NextStep> {
    if let Some(problem) = assessment
        .problems
        .iter()
        .find(|it| it.id == ProblemId::DataDiffers)
    {
        return problem.next_steps.clone();
    }
    let is_lost = |pod: &&PodName| {
        assessment
            .servers
            .iter()
            .any(|it| it.pod == **pod && it.condition == Some(ProblemId::NodeLost))
    };
    let mut steps = to_continue(repair, cluster);
    if repair
        .remaining()
        .flat_map(Step::needs_nodes_of)
        .chain(repair.temporary_server())
        .any(|it| is_lost(&it))
    {
        return vec![
            abandon_node(repair, cluster, |pod| {
                if is_lost(&pod) {
                    observed.pod(pod)?.node.as_ref()
                } else {
                    None
                }
            }),
            NextStep::run("If it returns, continue", repair.command(cluster)),
        ];
    }
    let renewed = repair
        .goal
        .replaced()
        .iter()
        .filter(|pod| repair.remaining().any(|it| it.renews(pod)));
    let nodes = renewed
        .filter(is_lost)
        .filter_map(|it| observed.pod(it)?.node.as_ref());
    if let Some(step) = new_volume::stating_off(repair.command(cluster), nodes) {
        steps[0] = step;
    }
    steps
}

/// Builds the report of a repair's servers and steps. `before` is the view from which the repair
/// was planned.
pub(crate) fn report(repair: Option<&Repair>, before: &View) -> Report {
    let servers = before.whole.servers.iter().map(|server| ServerRow {
        pod: server.pod.clone(),
        condition: match (server.condition, server.role) {
            (None, Role::Leader) => "leader",
            (condition, _) => condition.map_or("healthy", ProblemId::name),
        },
        cluster_id: server.cluster_id.clone(),
        index: before.index(&server.pod),
    });
    let servers = servers.collect();
    let Some(repair) = repair else {
        return Report {
            servers,
            ..Report::default()
        };
    };
    let steps = repair
        .steps
        .iter()
        .enumerate()
        .map(|(number, step)| StepRow {
            description: step.to_string(),
            done: number < repair.done,
        });
    Report {
        servers,
        steps: steps.collect(),
        set_aside: kept(repair),
        retained: retained(repair),
        backup: repair.backup.clone(),
        later_backups: repair.later_backups.clone(),
        unchecked: Vec::new(),
        destination: if repair.goal == Goal::Migrate {
            (repair.volumes.first()).map(|it| Store::new(StoreKind::Raft, &it.path))
        } else {
            None
        },
    }
}

fn retained(repair: &Repair) -> Vec<Retained> {
    let all = repair.retired().filter_map(|(pod, it)| {
        Some(Retained {
            pod: pod.clone(),
            claim: it.name.clone(),
            volume: it.volume.clone()?,
        })
    });
    all.collect()
}

/// The directories in which the repair has set Raft files aside and not put them back.
fn kept(repair: &Repair) -> Vec<SetAside> {
    let is_put_back = |pod: &PodName| {
        repair
            .completed()
            .any(|it| *it == Step::PutBack { pod: pod.clone() })
    };
    let mut all = Vec::new();
    for step in repair.completed() {
        let (pod, suffix) = match step {
            Step::SetAside { pod } | Step::Recover { pod, .. } if !is_put_back(pod) => (pod, ""),
            Step::Discard { pod } => (pod, "-unfinished"),
            _ => continue,
        };
        let volume = repair
            .volume(pod)
            .filter(|it| it.has_data || !suffix.is_empty() && it.claim_uid.is_some());
        let found = volume.map(|it| SetAside {
            pod: pod.clone(),
            claim: it.claim.clone(),
            path: format!(
                "{}/{}{suffix}",
                it.path.trim_end_matches('/'),
                repair.directory()
            ),
        });
        all.extend(
            found
                .filter(|it| !all.contains(it))
                .into_iter()
                .collect::<Vec<_>>(),
        );
    }
    all
}

fn gives_data(step: &Step, server: &PodName) -> bool {
    matches!(step, Step::Join { pod, .. } | Step::Bootstrap { pod } | Step::PutBack { pod } if pod == server)
}

/// The servers that a cancellation has left blocked, empty or removed.
fn left_out(repair: &Repair) -> impl Iterator<Item = &PodName> {
    let volumes = repair.volumes.iter().filter(|volume| {
        let steps = repair
            .completed()
            .filter(|it| it.changes_files_of() == Some(&volume.pod));
        match steps.last() {
            Some(Step::SetAside { .. } | Step::Discard { .. }) => true,
            Some(Step::PutBack { .. }) => !volume.has_data,
            Some(Step::Unblock { pod }) => !repair.completed().any(|it| gives_data(it, pod)),
            None => {
                repair.completed().any(|it| {
                    it.renews(&volume.pod)
                        || *it
                            == Step::RemovePeer {
                                pod: volume.pod.clone(),
                            }
                }) && !repair.completed().any(|it| gives_data(it, &volume.pod))
            }
            _ => false,
        }
    });
    volumes.map(|it| &it.pod)
}

/// The next steps after a cancellation, which depend on the cluster that it has left.
pub(crate) fn after_cancellation(
    repair: &Repair,
    cluster: &ClusterRef,
    view: &View,
) -> Vec<NextStep> {
    let mut steps = Vec::new();
    if matches!(repair.cancelled, Some(Goal::Use { .. })) {
        steps.push(NextStep::run(
            "The cancellation changed no lock. To see which storage can start, and to choose one",
            Goal::Migrate.command(cluster, ""),
        ));
    }
    // A server on a new claim may have joined through `retry_join`.
    let mut left_out: Vec<&PodName> = left_out(repair)
        .filter(|it| {
            !repair.is_absent(it)
                && (repair.changes_files_of(it)
                    || view
                        .condition(it)
                        .is_some_and(|it| it != ProblemId::NonVoter))
        })
        .collect();
    let is_withheld = |pod: &PodName| view.is_withheld(pod) && !left_out.contains(&pod);
    if view.leader().is_none() && !left_out.is_empty() && view.all_pods().iter().any(is_withheld) {
        steps.push(held_back::remedy(cluster));
    }
    let is_withdrawn = repair
        .completed()
        .any(|it| matches!(it, Step::Withdraw { .. }));
    match (
        repair
            .cancelled
            .as_ref()
            .filter(|_| view.leader().is_none()),
        &repair.backup,
    ) {
        (Some(goal @ Goal::Quorum { survivor, .. }), _) if is_withdrawn && !left_out.is_empty() => {
            let description = format!(
                "If {survivor} does not lead once it is unsealed, recover the quorum again"
            );
            // The blocked servers can no longer be compared with the survivor.
            let command = goal.command(cluster, "").arg("--accept-data-loss");
            steps.push(NextStep::run(description, command));
            left_out.clear();
        }
        (
            Some(Goal::Restore {
                method: Method::Running,
                seal: SealKey::Different,
                ..
            }),
            Some(backup),
        ) => {
            let goal = Goal::Restore {
                sha256: String::new(),
                method: Method::Reinitialize,
                seal: SealKey::Same,
            };
            let description = "Only to return to the old data, if you lack the snapshot's seal key";
            steps.push(NextStep::run(
                description,
                restore_backup(&goal, &backup.file, repair, cluster),
            ));
        }
        _ => {}
    }
    for pod in left_out {
        // The leader may no longer list the server, whose data is already set aside.
        let command = Goal::Member { pod: pod.clone() }
            .command(cluster, "")
            .arg("--accept-data-loss");
        let description = format!(
            "{pod} has not rejoined. If the cluster has a leader, give it the leader's data"
        );
        let on_lost_node =
            new_volume::with_nodes_off(command.clone(), std::slice::from_ref(pod), view);
        steps.push(on_lost_node.unwrap_or_else(|| NextStep::run(description, command)));
    }
    steps.push(NextStep::run(
        "To see the state of the cluster",
        Command::baoctl("status", cluster),
    ));
    if let Some(pod) = repair.stale.first() {
        let needs_keys = view.server(pod).and_then(Server::next_seal) == Some(SHAMIR);
        let restart = Command::baoctl("upgrade rolling", cluster)
            .arg("--restart")
            .args(needs_keys.then_some("--wait-for-unseal"));
        let pods = joined(&repair.stale);
        steps.push(NextStep::run(
            format!(
                "{pods} may grant access by the old policies. Once all voters are healthy, \
                 restart them with a token for upgrades"
            ),
            restart,
        ));
    }
    steps
}

/// The steps that bring back the read replicas that the user stopped for this repair.
pub(crate) fn restart_read_replicas(repair: &Repair, view: &View) -> Option<[NextStep; 2]> {
    let has_replaced_data =
        matches!(repair.goal, Goal::Quorum { .. }) || repair.has_reinitialized();
    let cluster = view.observed.cluster.known().filter(|it| {
        has_replaced_data && repair.paused_before == Some(true) && it.spec.read_replicas > 0
    })?;
    let set = view.observed.read_replicas.known()?.as_ref()?;
    let kubectl = |words| Command::kubectl(&cluster.reference.namespace, words);
    let claims =
        (0..cluster.spec.read_replicas).map(|it| format!("data-{}", PodName::of(&set.name, it)));
    Some([
        NextStep::run(
            "The read replicas cannot rejoin with their old data. When you have checked the \
             cluster's data, delete theirs",
            kubectl("delete pvc --ignore-not-found").args(claims),
        ),
        NextStep::run(
            "Then unpause the operator, which starts them",
            kubectl("patch openbaocluster")
                .arg(&cluster.reference.name)
                .merge_patch(&serde_json::json!({ "spec": { "paused": false } })),
        ),
    ])
}

/// The problems that remain, each followed by its next steps.
pub(crate) fn remaining_problems(view: &View) -> Vec<NextStep> {
    let problems = view.whole.problems.iter();
    problems
        .filter(|it| it.severity != Severity::Warning)
        .flat_map(|it| [vec![NextStep::note(&it.message)], it.next_steps.clone()].concat())
        .collect()
}

/// After the restore of another cluster's snapshot, the backup is the foreign one.
fn restore_backup(goal: &Goal, file: &str, repair: &Repair, cluster: &ClusterRef) -> Command {
    goal.command(cluster, file)
        .args(repair.has_foreign_snapshot.then_some("--accept-data-loss"))
}

/// The beginning of a command that runs in a pod.
fn exec(cluster: &ClusterRef, pod: &PodName) -> Command {
    Command::kubectl(&cluster.namespace, "exec")
        .arg(pod)
        .arg("--")
}

fn swap(cluster: &ClusterRef, volume: &Volume, directory: &str) -> Command {
    let shell = exec(cluster, &volume.pod).words("sh -c").arg(SWAP);
    shell.arg("sh").arg(&volume.path).arg(directory)
}

/// The steps that find and put back the data that a temporary cluster has replaced. The record with
/// the name of that directory is gone.
pub(super) fn return_from_temporary(cluster: &ClusterRef, volume: &Volume) -> [NextStep; 2] {
    let pod = &volume.pod;
    [
        NextStep::run(
            format!(
                "If {pod} had data before the cancelled restore, it is in the first directory \
                 baoctl-ID of this list"
            ),
            exec(cluster, pod)
                .words("sh -c")
                .arg(LIST)
                .arg("ls")
                .arg(&volume.path),
        ),
        NextStep::run(
            format!("Only to return to that data, swap the files, and then delete pod {pod}"),
            swap(cluster, volume, "baoctl-ID"),
        ),
    ]
}

/// The steps that undo a restore with `--reinitialize`.
fn return_to_old_files(repair: &Repair, cluster: &ClusterRef) -> Vec<NextStep> {
    let mut steps = Vec::new();
    // A swap on only some servers would leave two clusters.
    let has_absent = repair.volumes.iter().any(|it| repair.is_absent(&it.pod));
    let can_return = !has_absent && repair.volumes.iter().all(|it| it.has_data);
    steps.extend(has_absent.then(|| {
        NextStep::note(
            "The old data also needs the servers that were scaled away. To read it, copy a \
             directory to an isolated server",
        )
    }));
    if can_return {
        for volume in &repair.volumes {
            let pod = &volume.pod;
            steps.push(NextStep::run(
                format!("Only to return to the old data, swap the files of {pod}"),
                swap(cluster, volume, &repair.directory()),
            ));
        }
    }
    let old = if repair
        .pins
        .as_ref()
        .is_none_or(|it| it.image != repair.image)
    {
        repair.image.as_ref()
    } else {
        None
    };
    let image = old.map_or_default(|it| format!("set the image {it} again, and "));
    steps.extend(can_return.then(|| {
        NextStep::note(format!(
            "After swapping the files of all servers, {image}delete all pods together"
        ))
    }));
    steps
}

/// The message and the next steps of a repair whose steps are all complete.
pub(crate) fn after_success(
    repair: &Repair,
    cluster: &ClusterRef,
    run: Option<&RunRecord>,
    inventory: &Inventory,
) -> (String, Vec<NextStep>) {
    let kept = kept(repair);
    let mut steps = Vec::new();
    let message = match &repair.goal {
        Goal::Member { pod } => format!("{pod} has rejoined {cluster} with the leader's data"),
        Goal::Restore { .. } => format!("every server of {cluster} serves the snapshot"),
        Goal::Quorum { survivor, .. } if repair.volumes.len() == 1 => {
            format!("{survivor} leads {cluster} with a new Raft configuration")
        }
        Goal::Quorum { survivor, .. } => {
            format!("{cluster} has a quorum again, with the data of {survivor}")
        }
        Goal::Start => format!("the missing pods of {cluster} that have claims were created"),
        Goal::Migrate => format!("{cluster} uses Raft storage"),
        Goal::Use { store } => {
            format!("{cluster} runs on the {store}. All other storage on its volume is locked")
        }
        Goal::Cancel => format!("the repair of {cluster} is cancelled"),
    };
    match (&repair.goal, &repair.backup) {
        (
            Goal::Restore {
                method: Method::Reinitialize,
                ..
            },
            _,
        ) => {
            steps.extend(return_to_old_files(repair, cluster));
        }
        (Goal::Restore { seal, .. }, Some(backup)) => {
            let goal = Goal::Restore {
                sha256: String::new(),
                method: Method::Running,
                seal: *seal,
            };
            let description = match seal {
                SealKey::Same => "Only to return to the old data",
                SealKey::Different => "Only to return to the old data, with its seal key",
            };
            steps.push(NextStep::run(
                description,
                restore_backup(&goal, &backup.file, repair, cluster),
            ));
        }
        // Do not suggest removing the data that was set aside: it can be the only copy.
        (Goal::Cancel, _) => return (message, steps),
        _ if kept.is_empty() => {}
        _ => steps.push(NextStep::note(
            "To read the old data, copy its directory to an isolated server. Do not move it back \
             in this cluster, which has continued without it",
        )),
    }
    let remove = |it: &SetAside| {
        let description = format!(
            "When you no longer need the old data of {}, remove it",
            it.pod
        );
        NextStep::run(
            description,
            exec(cluster, &it.pod).words("rm -r").arg(&it.path),
        )
    };
    steps.extend(
        kept.iter()
            .filter(|it| !repair.is_absent(&it.pod))
            .map(remove),
    );
    steps.extend(retained(repair).iter().map(|it| {
        // Files on a new claim show that it has the old directory, whatever the volumes' settings are.
        if repair.changes_files_of(&it.pod) || !inventory.is_unused(&it.volume) {
            return NextStep::note(format!(
                "Keep the old volume {} of claim {}. A server may use the same storage, which \
                 deleting it would erase",
                it.volume, it.claim
            ));
        }
        let patch = serde_json::json!({ "spec": { "persistentVolumeReclaimPolicy": "Delete" } });
        NextStep::run(
            format!(
                "When you no longer need the old volume of claim {}, let Kubernetes delete it",
                it.claim
            ),
            Command::new(Command::KUBECTL, "patch persistentvolume")
                .arg(&it.volume)
                .merge_patch(&patch),
        )
    }));
    if let Some(run) = run
        && !repair.has_reinitialized()
    {
        steps.insert(
            0,
            NextStep::run("To finish the upgrade", run.resume_command(cluster)),
        );
    }
    (message, steps)
}
