//! Converts between the model state and the `Observation` and `History` that `decide` uses.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    time::Duration,
};

use baoctl::{
    decide::observed::{
        history::{
            History, LeaderSince as HistoryLeaderSince, Reading as HistoryReading, Refusal,
            StepDown, Unpaused,
        },
        recent_commits::{Commit, Commits},
    },
    model::{
        cluster::{Cluster, ClusterSpec, Manager},
        fact::Fact,
        kubernetes::workload::{ContainerState, Pod as PodView, UpdateStrategy, Workload},
        names::{ClusterRef, PodName, PodRef, Pool, ResourceVersion},
        observation::Observation,
        operation_lock::OperationLock,
        operator::status::{Condition, UpgradeStatus},
        run::{
            intent::Order,
            record::{PinnedTarget, RunRecord},
        },
        server::{
            node::{Health, LeaderAnswer, NodeView},
            raft::{Membership, Peer},
        },
        version::Version,
    },
};
use jiff::Timestamp;

use crate::state::{
    Cr, Declared, Down, Driver, LeaderSince, Lock, MOST, Mark, Mem, Phase, Reading, Refused,
    SETTLED, State, Strategy, View,
};

/// The duration of one step of the model's clock.
pub(crate) const TICK: Duration = Duration::from_secs(4);

/// The current time. It is constant, because states store only ages.
pub(crate) const NOW: Duration = Duration::from_secs(10_000);

/// The committed Raft index. It is constant, because states store only the lag behind it.
const COMMITTED: u64 = 100;

/// The inputs of `decide` that are constant for one model configuration.
#[derive(Debug)]
pub(crate) struct Fixed {
    pub n: u8,
    pub one_way: bool,
    pub old: Version,
    pub new: Version,
    run: RunRecord,
    blank: Observation,
    names: Vec<PodName>,
    addresses: Vec<String>,
}

pub(crate) fn start() -> Timestamp {
    Timestamp::from_second(1_795_000_000).expect("a moment")
}

pub(crate) fn image(version: &Version) -> String {
    format!("openbao:{version}")
}

impl Fixed {
    pub(crate) fn new(n: u8, one_way: bool, order: Order) -> Self {
        let old = Version::new(2, if one_way { 6 } else { 7 }, 1);
        let new = Version::new(2, 7, 2);
        let names: Vec<PodName> = (0..u32::from(n)).map(|i| PodName::of("prod", i)).collect();
        let addresses = (0..n)
            .map(|i| format!("https://prod-{i}.prod.vault.svc:8200"))
            .collect();
        let run = RunRecord {
            from_image: Some(image(&old)),
            order,
            paused_before: Some(false),
            ..RunRecord::new(
                "1".to_owned(),
                "alice".to_owned(),
                start(),
                old.clone(),
                PinnedTarget {
                    version: new.clone(),
                    image: image(&new),
                    admitted_image: None,
                    config_written_at: None,
                    revision: None,
                    replicas: u32::from(n),
                    cluster_uid: "cr".to_owned(),
                    cluster_id: None,
                },
            )
        };
        let blank = Observation {
            at: start(),
            cluster: Fact::Known(cluster(u32::from(n))),
            voters: Fact::Known(Workload {
                name: "prod".to_owned(),
                uid: "set".to_owned(),
                resource_version: ResourceVersion("0".to_owned()),
                generation: 2,
                observed_generation: 2,
                replicas: u32::from(n),
                strategy: UpdateStrategy::OnDelete,
                ordered_ready: true,
                retention: baoctl::model::kubernetes::retention::ClaimRetention::default(),
                image: None,
                template_by: None,
                is_managed_by_baoctl: false,
                current_revision: "old".to_owned(),
                update_revision: "old".to_owned(),
                grace_seconds: 30,
                min_ready_seconds: 0,
                spares_sealed: Fact::Known(true),
                maintenance: false,
                maintenance_ours: false,
                rendered: None,
                operator_hold: false,
                config_hash: None,
                startup_seconds: 0,
                probe_seconds: 0,
                pods: Vec::new(),
                warnings: Vec::new(),
            }),
            read_replicas: Fact::Known(None),
            other_colour: Fact::Known(None),
            colour_parts: Fact::Known(None),
            hook: Fact::Known(None),
            nodes: BTreeMap::new(),
            candidates: names
                .iter()
                .map(|name| (name.clone(), Fact::Known(true)))
                .collect(),
            membership: Fact::Known(Membership {
                peers: names
                    .iter()
                    .map(|name| Peer {
                        id: name.to_string(),
                        address: String::new(),
                        pod: Some(name.clone()),
                        voter: true,
                        version: None,
                    })
                    .collect(),
                autopilot: None,
                assumed: false,
            }),
            disruptions_allowed: Fact::Known(None),
            budget: None,
            active_jobs: Fact::Known(Vec::new()),
        };
        Self {
            n,
            one_way,
            old,
            new,
            run,
            blank,
            names,
            addresses,
        }
    }

    /// Builds the run record. `newest` is whether the target version has been the leader.
    pub(crate) fn run(&self, newest: bool) -> RunRecord {
        RunRecord {
            newest_active: Some(self.version(newest).clone()),
            ..self.run.clone()
        }
    }

    pub(crate) fn version(&self, new: bool) -> &Version {
        if new { &self.new } else { &self.old }
    }

    /// Returns a reference to the pod with this ordinal, or to its predecessor if `outlived` is
    /// set.
    pub(crate) fn pod_ref(&self, ordinal: u8, outlived: bool) -> PodRef {
        PodRef {
            name: self.names[usize::from(ordinal)].clone(),
            uid: format!("{}{ordinal}", if outlived { 'x' } else { 'u' }),
        }
    }

    /// The ordinal of a pod.
    pub(crate) fn ordinal(&self, pod: &PodRef) -> u8 {
        (0..self.n)
            .find(|i| self.names[usize::from(*i)] == pod.name)
            .expect("a pod of this cluster")
    }

    /// Builds an observation from the cached Kubernetes objects in `view` and the servers' actual
    /// state.
    pub(crate) fn observed(&self, state: &State, view: &View, quiet: bool) -> Observation {
        let mut observed = self.blank.clone();
        if let Fact::Known(cluster) = &mut observed.cluster {
            self.fill_cluster(cluster, &view.cr);
            if !quiet {
                cluster.resource_version = ResourceVersion(fingerprint(view).to_string());
            }
        }
        if let Fact::Known(set) = &mut observed.voters {
            set.observed_generation = if view.set == view.controller { 2 } else { 1 };
            set.strategy = match view.set.strategy {
                Strategy::Partition(partition) => UpdateStrategy::RollingUpdate {
                    partition: u32::from(partition),
                    max_unavailable_above_one: false,
                },
                Strategy::OnDelete => UpdateStrategy::OnDelete,
            };
            set.image = Some(image(self.version(view.set.new_image)));
            set.update_revision = revision(view.controller.new_image);
            set.pods = (0..self.n)
                .filter(|i| view.pods[usize::from(*i)].phase.exists())
                .map(|i| self.pod(i, view))
                .collect();
        }
        for i in (0..self.n).filter(|i| view.pods[usize::from(*i)].phase.exists()) {
            let node = self.node(state, view, i);
            observed
                .nodes
                .insert(self.names[usize::from(i)].clone(), node);
        }
        if self.n > 1 {
            let ready = (0..self.n).filter(|i| state.up(self.n, *i)).count();
            observed.disruptions_allowed =
                Fact::Known(Some(i32::from(ready == usize::from(self.n))));
        }
        if baoctl::decide::facts::leadership::leader(&observed).is_err() {
            observed.membership = Fact::not_read("no leader is agreed on");
        }
        observed
    }

    fn fill_cluster(&self, cluster: &mut Cluster, cr: &Cr) {
        cluster.operator_mut().expect("an operator").spec.paused = Some(cr.paused);
        cluster.spec.version = match cr.version {
            Declared::Old => self.old.to_string(),
            Declared::Target => self.new.to_string(),
            Declared::Other => "9.9.9".to_owned(),
        };
        cluster.spec.image = Some(image(self.version(cr.version == Declared::Target)));
        cluster.run = Fact::Known(cr.record.map(|newest| self.run(newest)));
        cluster.current_version = Some(self.version(cr.current_new).to_string());
        let status = &mut cluster.operator_mut().expect("an operator").status;
        status.upgrade = cr.upgrade.map(|(partition, mask)| UpgradeStatus {
            target_version: self.new.to_string(),
            from_version: self.old.to_string(),
            started_at: None,
            current_partition: u32::from(partition),
            completed_pods: ordinals(mask),
            failure_reason: None,
            failure_message: None,
            inputs: None,
        });
        status.operation_lock = match cr.lock {
            Lock::Free => None,
            Lock::Ours => Some(self.run.holder()),
            Lock::Dead => Some("baoctl/alice/0".to_owned()),
            Lock::Foreign => Some("openbaocluster/backup".to_owned()),
        }
        .map(|holder| OperationLock {
            operation: "Upgrade".to_owned(),
            holder,
            message: None,
            renewed_at: None,
        });
        if cr.acknowledged {
            status.conditions = vec![Condition {
                kind: "Available".to_owned(),
                status: "Unknown".to_owned(),
                reason: "Paused".to_owned(),
                message: String::new(),
                observed_generation: None,
            }];
        }
    }

    fn pod(&self, ordinal: u8, view: &View) -> PodView {
        let pod = view.pods[usize::from(ordinal)];
        PodView {
            revision: revision(pod.new),
            terminating: pod.phase == Phase::Terminating,
            ready: pod.phase == Phase::Up,
            image: Some(image(self.version(pod.new))),
            container: if pod.phase == Phase::Broken {
                ContainerState::Waiting {
                    reason: "CrashLoopBackOff".to_owned(),
                    message: None,
                }
            } else {
                ContainerState::Running { since: None }
            },
            container_ready: pod.phase == Phase::Up,
            ..PodView::made(self.pod_ref(ordinal, false), u32::from(ordinal))
        }
    }

    fn node(&self, state: &State, view: &View, ordinal: u8) -> NodeView {
        let seen = view.pods[usize::from(ordinal)].phase;
        let pod = state.pod(ordinal);
        let same = view.outlived & (1 << ordinal) == 0;
        let dialled = matches!(seen, Phase::Up | Phase::Starting | Phase::Sealed);
        if !dialled || !same || !matches!(pod.phase, Phase::Up | Phase::Sealed) {
            return NodeView::unknown("no answer");
        }
        let sealed = pod.phase == Phase::Sealed;
        let active = state.leader == Some(ordinal);
        let now = start() + NOW;
        let health = Health {
            initialized: true,
            sealed,
            standby: !active,
            version: Some(self.version(pod.new).clone()),
            cluster_id: None,
            server_time: Some(now),
            keys: None,
            storage: None,
            node_id: None,
        };
        let leader = if sealed {
            Fact::not_read("sealed")
        } else if active && state.stepping {
            // A server that is stepping down does not respond to leader queries (see `rules`).
            Fact::not_read("no answer")
        } else {
            let named = state.leader.map(|leader| {
                if state.agreed || active {
                    leader
                } else {
                    (leader + 1) % self.n
                }
            });
            Fact::Known(LeaderAnswer {
                is_self: active,
                leader_cluster_address: None,
                leader_address: named.map(|leader| self.addresses[usize::from(leader)].clone()),
                active_time: active.then(|| now - TICK * u32::from(state.led)),
                committed_index: Some(COMMITTED),
                applied_index: Some(if pod.behind { COMMITTED - 1 } else { COMMITTED }),
            })
        };
        NodeView {
            health: Fact::Known(health),
            leader,
        }
    }

    /// Builds the `History` from the process's in-memory state.
    pub(crate) fn history(&self, driver: &Driver) -> History {
        let mem = &driver.mem;
        let mut history = History {
            operator_quiet: mem.quiet,
            begun: mem.begun,
            image_set: mem.image_set.then_some(Pool::Voters).into_iter().collect(),
            published: mem
                .published
                .map(|(partition, mask)| (u32::from(partition), ordinals(mask))),
            // In the model, an idle operator never reacts to baoctl's writes, so skip the wait
            // before the upgrade is marked as complete.
            still_since: ago(if mem.quiet {
                crate::state::OLDEST
            } else {
                mem.still
            }),
            fingerprint: vec![
                if mem.quiet {
                    "0".to_owned()
                } else {
                    mem.fingerprint.to_string()
                },
                "0".to_owned(),
            ],
            unpaused: mem.unpaused.then_some(Unpaused { by: None }),
            evicted: (0..self.n)
                .flat_map(|i| {
                    let times = usize::from(mem.evicted[usize::from(i)]);
                    std::iter::repeat_n(self.names[usize::from(i)].clone(), times)
                })
                .collect(),
            // A tick is longer than the polling interval, so a server is in sync exactly if it has
            // applied the current index.
            commits: Commits {
                looks: vec![NOW; 2],
                last: Some((COMMITTED, NOW)),
                young: vec![Commit {
                    index: COMMITTED,
                    after: NOW,
                }],
            },
            ..History::default()
        };
        history.leader = mem.leader_since.map(|leader_since| HistoryLeaderSince {
            pod: self.pod_ref(leader_since.pod, leader_since.outlived),
            since: ago(leader_since.age),
            seen_at: Some(start() + ago(leader_since.age)),
            active_time: None,
            witnessed: leader_since.witnessed,
        });
        for i in 0..self.n {
            let reading = mem.readings[usize::from(i)];
            let mark = match reading.mark {
                Mark::Unset => None,
                Mark::Next => Some(COMMITTED + 1),
                Mark::Reached => Some(COMMITTED),
            };
            let last = ago(u8::from(reading.old));
            let reading = HistoryReading {
                mark,
                count: reading.count,
                last,
            };
            history
                .readings
                .insert(self.pod_ref(i, false).uid.clone(), reading);
            if mem.released & (1 << i) != 0 {
                history.released.insert(self.pod_ref(i, false).uid, NOW);
            }
        }
        history.step_downs = self.step_downs(mem);
        history.refused = mem.refused.map(|refused| Refusal {
            pod: self.pod_ref(refused.pod, false),
            // Compress the two-minute wait after a conflict into three ticks. A shorter wait only
            // adds behaviors to check.
            at: ago(refused.age * if refused.conflict { 10 } else { 1 }),
            why: String::new(),
            conflict: refused.conflict,
        });
        history
    }

    fn step_downs(&self, mem: &Mem) -> Vec<StepDown> {
        let Some(last) = mem.down else {
            return Vec::new();
        };
        let long_ago = |pod| StepDown {
            node: pod,
            at: Duration::ZERO,
            accepted: true,
            left: false,
            settled: true,
        };
        let mut tries = mem.tries;
        if !last.outlived {
            tries[usize::from(last.pod)] -= 1;
        }
        let mut all: Vec<StepDown> = (0..self.n)
            .flat_map(|i| (0..tries[usize::from(i)]).map(move |_| i))
            .map(|i| long_ago(self.pod_ref(i, false)))
            .collect();
        while all.len() + 1 < usize::from(mem.all_tries) {
            all.insert(0, long_ago(self.pod_ref(0, true)));
        }
        all.push(StepDown {
            node: self.pod_ref(last.pod, last.outlived),
            at: ago(last.age),
            accepted: true,
            left: last.left,
            settled: last.settled,
        });
        all
    }

    /// Stores the updated `History` in the model's process state.
    pub(crate) fn remember(&self, history: &History, mem: &mut Mem, view: &View) {
        mem.begun = history.begun;
        mem.quiet = history.operator_quiet;
        mem.image_set = !history.image_set.is_empty();
        mem.published = history
            .published
            .as_ref()
            .map(|(partition, done)| (small(*partition), mask(done)));
        mem.leader_since = history.leader.as_ref().map(|leader_since| LeaderSince {
            pod: self.ordinal(&leader_since.pod),
            outlived: leader_since.pod.uid.starts_with('x'),
            age: age(leader_since.since).min(SETTLED),
            witnessed: leader_since.witnessed,
        });
        mem.unpaused = history.unpaused.is_some();
        mem.released = 0;
        for i in 0..self.n {
            let evicted = history.times_replaced(&self.names[usize::from(i)]);
            mem.evicted[usize::from(i)] = small(evicted).min(2);
            let uid = self.pod_ref(i, false).uid;
            if history.released.contains_key(&uid) {
                mem.released |= 1 << i;
            }
            let reading = history.readings.get(&uid).cloned().unwrap_or_default();
            mem.readings[usize::from(i)] = Reading {
                mark: match reading.mark {
                    None => Mark::Unset,
                    Some(mark) if mark > COMMITTED => Mark::Next,
                    Some(_) => Mark::Reached,
                },
                count: reading.count,
                // The age matters only between the first and the second in-sync observation.
                old: reading.count != 1 || age(reading.last) > 0,
            };
        }
        mem.all_tries = small(history.step_downs.len()).min(4);
        mem.tries = [0; MOST];
        for step_down in &history.step_downs {
            if step_down.node.uid.starts_with('u') {
                mem.tries[usize::from(self.ordinal(&step_down.node))] += 1;
            }
        }
        mem.down = history.step_downs.last().map(|last| Down {
            pod: self.ordinal(&last.node),
            outlived: last.node.uid.starts_with('x'),
            age: age(last.at),
            left: last.left && !last.settled,
            settled: last.settled,
        });
        mem.refused = history.refused.as_ref().map(|refused| Refused {
            pod: self.ordinal(&refused.pod),
            age: if refused.conflict {
                small(NOW.saturating_sub(refused.at).as_secs() / (10 * TICK.as_secs()))
            } else {
                age(refused.at)
            },
            conflict: refused.conflict,
        });
        if mem.quiet {
            mem.still = 0;
            mem.fingerprint = 0;
        } else {
            mem.still = age(history.still_since);
            mem.fingerprint = fingerprint(view);
        }
    }
}

pub(crate) fn cluster(replicas: u32) -> Cluster {
    Cluster {
        reference: ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        },
        uid: "cr".to_owned(),
        resource_version: ResourceVersion("0".to_owned()),
        generation: 1,
        created: None,
        spec: ClusterSpec {
            replicas,
            ..ClusterSpec::default()
        },
        current_version: None,
        run: Fact::Known(None),
        pause_requested: None,
        manager: Manager::Operator(Box::default()),
    }
}

fn revision(new: bool) -> String {
    if new { "new" } else { "old" }.to_owned()
}

fn fingerprint(view: &View) -> u64 {
    let mut hasher = DefaultHasher::new();
    (view.cr, view.set, view.controller).hash(&mut hasher);
    hasher.finish()
}

fn ordinals(mask: u8) -> Vec<u32> {
    (0..8).filter(|i| mask & (1 << i) != 0).collect()
}

/// Converts pod ordinals to a bitmask.
pub(crate) fn mask(ordinals: &[u32]) -> u8 {
    ordinals.iter().fold(0, |mask, i| mask | (1 << i))
}

/// Converts a number to `u8`, or to `u8::MAX` if it does not fit.
pub(crate) fn small(number: impl TryInto<u8>) -> u8 {
    number.try_into().unwrap_or(u8::MAX)
}

fn ago(ticks: u8) -> Duration {
    NOW.saturating_sub(TICK * u32::from(ticks))
}

fn age(since: Duration) -> u8 {
    small(NOW.saturating_sub(since).as_secs() / TICK.as_secs()).min(crate::state::OLDEST)
}
