//! Whether a repair may start, and its steps.

mod absent;
mod member;
mod migrate;
mod migration_source;
mod quorum;
mod restore;

pub(super) use self::restore::may_upload;
use crate::{
    decide::{
        facts::{cluster_ids, image_version, members},
        repair::{
            View, checks, joined,
            last_image::{self, LastImage},
            new_volume, pins, resume,
            steps::consequences,
        },
        run_choice::Refusal,
    },
    model::{
        advice::command::Command,
        assessment::{Assessment, ProblemId},
        cluster::Cluster,
        kubernetes::workload::Workload,
        names::PodName,
        observation::Observation,
        repair::{Goal, Method, Migration, Repair, Request, SealKey, Step, Volume},
    },
};

const ACCEPT: &str =
    "If the other data is the right one, pass --accept-data-loss. The files are still set aside";

/// A repair that may start or continue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) repair: Repair,
    /// What the user should know before confirming.
    pub(crate) warnings: Vec<String>,
}

/// A plan, and the reasons why it may not start. They are collected, so that the user can remove
/// all of them before the next attempt.
pub(crate) struct Proposal {
    plan: Plan,
    obstacles: Vec<Refusal>,
}

impl Proposal {
    pub(crate) const fn repair(&mut self) -> &mut Repair {
        &mut self.plan.repair
    }

    pub(crate) fn accepted(self) -> Result<Plan, Refusal> {
        self.obstacles
            .into_iter()
            .reduce(Refusal::and)
            .map_or(Ok(self.plan), Err)
    }
}

/// Returns the ID of the OpenBao cluster whose data a new repair keeps. This matters when the
/// servers report different cluster IDs. Returns `None` for a restore or a cancellation, or if the
/// ID cannot be determined.
pub(crate) fn kept_cluster(
    request: &Request,
    observed: &Observation,
    whole: &Assessment,
) -> Option<String> {
    match &request.goal {
        Goal::Member { pod } => whole.original_id.clone().or_else(|| {
            let groups = cluster_ids::groups(observed).into_iter();
            let largest =
                groups.max_by_key(|(_, pods)| pods.iter().filter(|it| **it != pod).count());
            request
                .options
                .accepts_data_loss
                .then_some(largest?.0.to_owned())
        }),
        Goal::Quorum { survivor, .. } => {
            cluster_ids::of(observed.node(survivor)?).map(str::to_owned)
        }
        Goal::Migrate => whole.original_id.clone(),
        Goal::Restore { .. } | Goal::Start | Goal::Use { .. } | Goal::Cancel => None,
    }
}

/// Plans a new repair, or continues or cancels the `stored` one. `cluster_id` is the result of
/// [`kept_cluster`].
pub(crate) fn propose(
    request: &Request,
    stored: Option<&Repair>,
    cluster_id: Option<String>,
    view: &View,
) -> Result<Proposal, Refusal> {
    let observed = &view.observed;
    let unknown = |why: Option<&str>| {
        Refusal::new(format!(
            "cannot read the cluster: {}",
            why.unwrap_or_default()
        ))
    };
    let cluster = observed
        .cluster
        .known()
        .ok_or_else(|| unknown(observed.cluster.unknown()))?;
    let set = observed
        .voters
        .known()
        .ok_or_else(|| unknown(observed.voters.unknown()))?;
    match stored {
        Some(stored)
            if request.goal == Goal::Cancel || resume::continues(stored, &request.goal) =>
        {
            let plan = resume::resumption(request, stored, cluster, set, view)?;
            return Ok(Proposal {
                plan,
                obstacles: Vec::new(),
            });
        }
        Some(stored) => return Err(Refusal::occupied(stored, request, &cluster.reference)),
        None if request.goal.scans_volume() => checks::cluster(cluster, view)?,
        None => checks::uses_raft(view).and_then(|()| checks::cluster(cluster, view))?,
    }
    let mut draft = Draft {
        request,
        view,
        cluster,
        set,
        volumes: Vec::new(),
        migration: None,
        has_foreign_snapshot: false,
        warnings: Vec::new(),
        obstacles: Vec::new(),
    };
    let steps = draft.steps(cluster_id.is_some());
    let mut steps = steps.map_err(|last| {
        draft
            .obstacles
            .drain(..)
            .rfold(last, |rest, it| it.and(rest))
            .permitted(view)
    })?;
    draft.keeps_key(&steps);
    hide_self_init(&mut steps, set, view);
    let may_be_outvoted = draft.volumes.len() > 1 && must_stand_still(view);
    let newest = set
        .pods
        .iter()
        .max_by_key(|it| image_version::of_pod(it, observed));
    let repair = Repair {
        id: request.id.clone(),
        user: request.user.clone(),
        started_at: request.at,
        goal: request.goal.clone(),
        file: request.snapshot.as_ref().map(|it| it.record.file.clone()),
        paused_before: cluster.paused(),
        cluster_id,
        image: view.leader().or(newest).and_then(|it| it.image.clone()),
        seal: pins::working_seal(&request.id, view),
        cancelled: None,
        pins: Some(pins::current(&request.id, set, view)),
        temporary_shares: None,
        survivor_index: match &request.goal {
            Goal::Quorum { survivor, .. } if may_be_outvoted => view.last_index(survivor),
            _ => None,
        },
        volumes: draft.volumes,
        steps,
        done: 0,
        replacing: None,
        marker: None,
        recovery_marker: None,
        backup_name: request.options.backup.clone(),
        backup: None,
        later_backups: Vec::new(),
        stale: Vec::new(),
        has_foreign_snapshot: draft.has_foreign_snapshot,
        migration: draft.migration,
    };
    let checked = [
        pins::node_ids(&repair, view),
        checks::keeps_claims(&repair, view, |_| true),
        checks::template_fits_config(&repair.goal, set, view),
    ];
    let failed = checked.into_iter().filter_map(Result::err);
    draft.obstacles.extend(failed);
    draft.warnings.extend(consequences(&repair, view));
    Ok(Proposal {
        plan: Plan {
            repair,
            warnings: draft.warnings,
        },
        obstacles: draft.obstacles,
    })
}

/// Adds the steps that keep the operator's first pod from initializing itself, if it is emptied.
fn hide_self_init(steps: &mut Vec<Step>, set: &Workload, view: &View) {
    let first = PodName::of(&set.name, 0);
    let empties_first = steps
        .iter()
        .any(|it| matches!(it, Step::Unblock { pod } | Step::Join { pod, .. } if *pod == first));
    if view.has_self_init.known() == Some(&true) && empties_first {
        steps.insert(0, Step::HideSelfInit);
        steps.push(Step::ShowSelfInit);
    }
}

struct Draft<'a> {
    request: &'a Request,
    view: &'a View,
    cluster: &'a Cluster,
    set: &'a Workload,
    volumes: Vec<Volume>,
    migration: Option<Migration>,
    has_foreign_snapshot: bool,
    obstacles: Vec<Refusal>,
    warnings: Vec<String>,
}

impl Draft<'_> {
    fn steps(&mut self, is_original_known: bool) -> Result<Vec<Step>, Refusal> {
        match &self.request.goal {
            Goal::Member { pod } => self.member(pod, is_original_known),
            Goal::Restore {
                method: Method::Running,
                ..
            } => self.restore(),
            Goal::Restore {
                method: Method::Reinitialize,
                ..
            } => self.reinitialize(),
            Goal::Quorum { survivor, lost } => self.quorum(survivor, lost),
            Goal::Start => self.start(),
            Goal::Migrate => self.migrate(),
            Goal::Use { store } => self.use_store(store),
            Goal::Cancel => Err(Refusal::new(
                "this cluster has no unfinished repair or restore",
            )),
        }
    }

    /// Notes a failed check that the rest of the plan does not depend on.
    fn check(&mut self, result: Result<(), Refusal>) {
        self.obstacles.extend(result.err());
    }

    /// `needs_consent` says whether the plan also needs `--accept-data-loss`.
    fn check_nodes_off(&mut self, needs_consent: bool) {
        let flag = (needs_consent || self.request.options.accepts_data_loss)
            .then_some("--accept-data-loss");
        self.check(new_volume::check_nodes_off(
            &self.request.goal,
            flag,
            self.view,
        ));
    }

    fn known(&self, pod: &PodName) -> Result<(), Refusal> {
        let voters: Vec<PodName> = self.set.pod_names().collect();
        if voters.contains(pod) {
            return Ok(());
        }
        Err(Refusal::usage(format!(
            "{pod} is not one of the voters' pods: {}",
            joined(&voters)
        )))
    }

    fn status(&self, why: String) -> Refusal {
        Refusal::new(why).run(
            "To see the problems",
            Command::baoctl("status", &self.cluster.reference),
        )
    }

    /// Refuses the repair because it risks losing data. With `--accept-data-loss`, only adds a
    /// warning.
    fn risk(&mut self, why: String, remedy: Option<String>) {
        if self.request.options.accepts_data_loss {
            self.warnings.push(why);
            return;
        }
        let refusal = Refusal::new(why).steps(self.view.remedies());
        let refusal = remedy.into_iter().fold(refusal, Refusal::hint);
        self.obstacles.push(refusal.hint(ACCEPT));
    }

    /// Without its key, the last unsealed server is the only one that can read the data. If a standby
    /// restarts first, that tests the key.
    fn keeps_key(&mut self, steps: &[Step]) {
        let is_intended = matches!(
            self.request.goal,
            Goal::Restore {
                seal: SealKey::Different,
                ..
            }
        );
        let restarts_last = steps.iter().any(|it| match it {
            Step::Lead { .. } => true,
            // The servers restart together if the snapshot has another Raft TLS key.
            Step::RollingRestart => {
                (self.set.replicas < 3 || self.has_foreign_snapshot) && !is_intended
            }
            Step::Bootstrap { .. } => !is_intended,
            _ => false,
        });
        if !restarts_last {
            return;
        }
        let Some(key) = self.view.replaced_key.as_ref() else {
            return;
        };
        let why = format!(
            "{key} changed after the servers read their seal key from it, so they may not unseal \
             again"
        );
        if self.request.options.accepts_data_loss {
            return self.warnings.push(why);
        }
        let command = self.request.command(&self.cluster.reference);
        self.obstacles.push(
            Refusal::new(why)
                .hint(
                    "Restart no server. If the key has changed, put back the one that the servers \
                     started with",
                )
                .run(
                    "Only once you have checked that it is the same key",
                    command.arg("--accept-data-loss"),
                ),
        );
    }

    /// Adds this pod's volume to the plan, and checks that its server may safely start empty.
    fn empties(&mut self, pod: &PodName) -> Result<(), Refusal> {
        self.volumes.push(checks::volume(pod, self.view)?);
        self.check(checks::starts_empty(pod, self.view, self.request));
        Ok(())
    }

    /// Like `empties`, and returns the step that takes the old data from a replaced member.
    fn clears(&mut self, pod: &PodName) -> Result<Step, Refusal> {
        self.empties(pod)?;
        let volume = checks::volume(pod, self.view)?;
        let Some(why) = new_volume::reason(&volume, self.request, self.view) else {
            return Ok(Step::SetAside { pod: pod.clone() });
        };
        let (step, warning) = new_volume::step(&volume, why, self.view)?;
        self.warnings.push(warning);
        let shortage = self.view.whole.node_shortage.clone().map(|it| it.advice);
        let shortage =
            shortage.filter(|it| self.view.lost_node(pod).is_some() && !self.warnings.contains(it));
        self.warnings.extend(shortage);
        Ok(step)
    }

    /// The steps that join `pods` to the cluster. A `blocked` pod is replaced first, which ends its
    /// restart backoff.
    fn rebuilds(&self, pods: &[PodName], blocked: &[PodName]) -> Vec<Step> {
        let mut steps = Vec::new();
        for pod in pods {
            if blocked.contains(pod) {
                steps.extend([Step::replace(pod), Step::Unblock { pod: pod.clone() }]);
            }
            steps.push(self.join(pod));
        }
        // Servers that need no request from baoctl can start together.
        if !self.set.ordered_ready && pods.iter().all(|it| self.view.joins_itself(it)) {
            steps.sort_by_key(|it| matches!(it, Step::Join { .. }));
        }
        steps
    }

    fn join(&self, pod: &PodName) -> Step {
        let view = self.view;
        // Keep a former non-voter as a non-voter if the cluster has at least three voters. Without
        // a leader, only the survivor's member list shows which servers those were.
        let had_no_vote = view.other_list.as_ref().is_some_and(|list| {
            list.voters().count() >= 3 && list.peer(pod).is_some_and(|it| !it.voter)
        });
        let is_voter = !had_no_vote && !members::is_spare(pod, &view.observed);
        Step::Join {
            pod: pod.clone(),
            is_voter,
        }
    }

    fn start(&mut self) -> Result<Vec<Step>, Refusal> {
        let view = self.view;
        let set = self.set;
        let pods: Vec<PodName> = set
            .pod_names()
            .filter(|pod| view.is_withheld(pod))
            .collect();
        if pods.is_empty() {
            return Err(self.status("the StatefulSet withholds no pod that has a claim".to_owned()));
        }
        for pod in &pods {
            self.check(checks::gets_template(pod, set));
            for other in set
                .pods
                .iter()
                .filter(|it| view.is_unsealed(&it.pod.name) || view.is_sealed(&it.pod.name))
            {
                self.check(checks::rejoins(pod, other, set, view));
            }
        }
        if view.leader().is_none() && !checks::belongs_to_upgrade(set.image.as_ref(), set, view) {
            self.check_last_image();
        }
        Ok(vec![Step::Start { pods }])
    }

    /// Asks for consent if the missing servers may start with another version than they last ran.
    fn check_last_image(&mut self) {
        let now = self.set.image.as_deref().unwrap_or_default();
        let evidence = match last_image::of(self.set, self.view) {
            LastImage::Same => return,
            // An older version cannot lead on newer data, but does not damage it.
            LastImage::FirstTemplate => {
                return self.warnings.push(format!(
                    "baoctl cannot read the history of the pod template. If a newer version than \
                     {now} has led the cluster, the servers may not elect a leader"
                ));
            }
            LastImage::Other { pod, image } => format!("{pod} last ran {image}"),
            LastImage::Unknown(why) => {
                format!("baoctl cannot tell which image they last ran: {why}")
            }
        };
        let why = format!(
            "the missing servers would start with {now}, but {evidence}. A newer version can \
             upgrade the data irreversibly, and an older one may be unable to lead"
        );
        if self.request.options.accepts_new_version {
            return self.warnings.push(why);
        }
        let command = self.request.command(&self.cluster.reference);
        self.obstacles.push(
            Refusal::new(why)
                .hint("Look up the last completed upgrade in your deployment history")
                .run(
                    "Once the template has that version, or one that you want to upgrade to",
                    command.arg("--accept-new-version"),
                ),
        );
    }
}

/// Whether a growing Raft index would show a leader that baoctl does not see. With a loopback address, each
/// election adds an entry, although no server becomes active.
fn must_stand_still(view: &View) -> bool {
    let only_elects = view.whole.problem(ProblemId::LoopbackAddress).is_some()
        && view.observed.possible_voters().all(|it| view.responds(&it));
    view.leader().is_none() && !only_elects
}
