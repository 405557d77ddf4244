//! Compares the commands that baoctl prints with the actual state of the cluster.

use super::{PODS, claim_of, key};
use crate::sim::{kubernetes::Kind, world::World};

/// What the checker has to know about baoctl's output so far.
#[derive(Default)]
pub(super) struct Advice {
    /// Whether the remedy that loses nothing came first, when a remedy was last printed.
    is_lossless_first: bool,
    /// A printed command that would delete storage in use, and the user of that storage.
    pub(super) harmful: Option<String>,
}

fn has(command: &[String], words: &[&str]) -> bool {
    command.iter().any(|it| words.contains(&it.as_str()))
}

impl World {
    /// Examines the commands of one output, in the order in which they were printed.
    pub(crate) fn review_advice(&mut self, commands: &[Vec<String>]) {
        if let Some(verb) = self.lossless_remedy()
            && let Some(first) = commands.iter().find(|it| has(it, &[verb, "quorum"]))
        {
            self.repair.advice.is_lossless_first = has(first, &[verb]);
        }
        for command in commands {
            if let Some(user) = self.victim_of(command) {
                let why = format!("`{}` would delete the data of {user}", command.join(" "));
                self.repair.advice.harmful = Some(why);
            }
        }
    }

    /// The `kubectl` verb that would restore quorum with all data, unless baoctl printed it first.
    pub(super) fn unmentioned_remedy(&self) -> Option<&'static str> {
        if self.repair.advice.is_lossless_first {
            return None;
        }
        self.lossless_remedy()
    }

    fn lossless_remedy(&self) -> Option<&'static str> {
        let can_start =
            |pod: &str| self.kubernetes.is_mountable(pod) && !self.kubernetes.is_crashing(pod);
        let has_node = |pod: &str| can_start(pod) && !self.kubernetes.is_node_down(pod);
        let is_wanted = |pod: &str| self.wanted_pods().contains(&pod);
        let can_elect = |runs: &dyn Fn(&str) -> bool| self.servers.can_elect_among(runs);
        if can_elect(&|pod| is_wanted(pod) && has_node(pod)) {
            None
        } else if can_elect(&has_node) {
            Some("scale")
        } else {
            can_elect(&can_start).then_some("taint")
        }
    }

    /// The claim or server whose current data a command would delete.
    fn victim_of(&self, command: &[String]) -> Option<String> {
        let deletes = has(command, &["delete"]);
        if has(command, &["pv", "persistentvolume"]) {
            let reclaims = command.iter().any(|it| it.contains("\"Delete\""));
            let mut names = command.iter().filter(|_| deletes || reclaims);
            return names.find_map(|it| Some(self.kubernetes.user_of_source(it)?.to_owned()));
        }
        let victim = if deletes && has(command, &["pvc", "persistentvolumeclaim"]) {
            PODS.into_iter().find(|pod| {
                has(command, &[&claim_of(pod).name])
                    && self.kubernetes.object(&key(Kind::Pod, pod)).is_some()
                    && self.servers.has_data(pod)
            })
        } else if deletes && has(command, &["pod", "pods"]) {
            let mut pods = PODS.into_iter();
            pods.find(|pod| has(command, &[pod]) && self.kubernetes.is_doomed(&claim_of(pod)))
        } else if has(command, &["rm"]) {
            let pod = PODS.into_iter().find(|pod| has(command, &[pod]))?;
            let inner = command.splitn(2, |it| it == "--").nth(1)?;
            let before = self.servers.files(pod);
            let after = self.try_exec(pod, inner)?.files;
            let mut live = ["vault.db", "raft/raft.db"].into_iter();
            live.any(|it| before.get(it) != after.get(it))
                .then_some(pod)
        } else {
            None
        };
        victim.map(str::to_owned)
    }
}
