//! The plan of `repair quorum`.

use super::Draft;
use crate::{
    decide::{
        facts::{absent_servers, held_back, image_version, leadership, members, versions},
        repair::{
            View, checks, joined,
            loss::{self, Loss},
            survivor, uncompared,
        },
        run_choice::Refusal,
        safety::irreversible,
    },
    model::{
        advice::command::Command,
        assessment::ProblemId,
        config::server_config::ServerConfig,
        fact::Fact,
        kubernetes::workload::Pod,
        names::PodName,
        repair::{Restart, Step},
        server::raft::quorum,
    },
};

impl<'a> Draft<'a> {
    /// The survivor's pod. Refuses if the cluster may have a leader, or if the survivor is
    /// missing, is not unsealed, or may have no data.
    fn survivor(&self, name: &PodName) -> Result<&'a Pod, Refusal> {
        let view = self.view;
        if view.is_unsealed(name) && view.has_temporary_shares(name) {
            let why = format!("{name} holds only the temporary cluster of a cancelled restore");
            let choice = Command::baoctl("repair quorum", &self.cluster.reference);
            return Err(Refusal::new(why).run("To see how to get your data back", choice));
        }
        survivor::check_lost(view).map_err(|it| self.status(it.message).steps(it.next_steps))?;
        let Some(pod) = view.observed.pod(name) else {
            return Err(match held_back::reason(name, &view.observed) {
                Some(why) => self
                    .status(why)
                    .steps([held_back::remedy(&self.cluster.reference)]),
                None => self.status(format!("pod {name} does not exist")),
            });
        };
        if view.index(name).is_none() || !view.is_unsealed(name) {
            let why = format!("{name} is not unsealed, so baoctl cannot tell what data it has");
            return Err(self.status(why));
        }
        if let Some(Fact::Unknown(why)) = view.temporary.get(name) {
            let why = format!(
                "{name} did not report its seal status, so baoctl cannot tell what data it has: \
                 {why}"
            );
            let command = self.request.command(&self.cluster.reference);
            return Err(Refusal::new(why).run("To try again", command));
        }
        Ok(pod)
    }

    pub(super) fn quorum(
        &mut self,
        name: &PodName,
        lost: &[PodName],
    ) -> Result<Vec<Step>, Refusal> {
        let view = self.view;
        let absent = absent_servers::with_volumes(self.set, &view.inventory);
        lost.iter()
            .filter(|it| !absent.contains(it))
            .chain([name])
            .try_for_each(|pod| self.known(pod))?;
        let others: Vec<PodName> = self.set.pod_names().filter(|pod| pod != name).collect();
        if lost.contains(name) || others.iter().any(|pod| !lost.contains(pod)) {
            let why = format!(
                "--lost must name every other voter, because each is rebuilt from {name}: {}",
                joined(&others)
            );
            return Err(Refusal::usage(why));
        }
        // Raft has no other way to change the address of a server that must stay the leader.
        let leader = view
            .leader()
            .filter(|it| leadership::leads_at_loopback(&it.pod.name, &view.observed));
        let leader = leader.filter(|it| it.pod.name == *name);
        let survivor = leader.map_or_else(|| self.survivor(name), Ok)?;
        self.check(checks::no_read_replicas(view));
        self.check_nodes_off(leader.is_none() && uncompared::exist(view));
        if leader.is_some() {
            self.compare_with_leader(&others);
        } else {
            self.compare(name, &others);
            self.may_lead(survivor)?;
        }
        self.volumes.push(checks::volume(name, view)?);
        self.check(checks::keeps_seal(name, view));
        let mut blocked = Vec::new();
        let mut renewals = Vec::new();
        for pod in &others {
            self.check(checks::rejoins(pod, survivor, self.set, view));
            match self.clears(pod)? {
                // An empty server can still run with the loopback address.
                Step::SetAside { pod } if leader.is_none() && view.blank.contains(&pod) => {}
                Step::SetAside { pod } => blocked.push(pod),
                step => renewals.push(step),
            }
        }
        self.check_new_volumes_can_be_read(name, &others);
        let fence = self.fence_absent(name)?;
        let address = self.address(survivor)?;
        let mut steps = vec![Step::TrySave { pod: name.clone() }];
        // Stop the other servers first. If they returned, they could elect a leader with the old
        // data and depose the survivor.
        steps.extend(fence.block);
        steps.extend(
            blocked
                .iter()
                .map(|pod| Step::SetAside { pod: pod.clone() }),
        );
        steps.extend((!blocked.is_empty()).then(|| Step::Replace {
            pods: blocked.clone(),
        }));
        steps.extend(renewals);
        steps.push(Step::Recover {
            pod: name.clone(),
            address,
        });
        steps.push(Step::Lead {
            pod: name.clone(),
            restart: Restart::Undecided,
        });
        let running = view
            .server(name)
            .and_then(|it| configured_address(it.running.as_ref()?));
        if running.is_some_and(members::is_loopback) {
            self.check(checks::keeps_image(name, survivor, self.set, view));
            steps.push(Step::replace(name));
        }
        steps.extend(self.rebuilds(&others, &blocked));
        steps.extend(fence.release);
        steps.push(Step::Verify);
        Ok(steps)
    }

    /// The survivor leads only once the former voters cannot return on their old files. If only their
    /// new pods can show that, they need nodes before the old claims are given up.
    fn check_new_volumes_can_be_read(&mut self, survivor: &PodName, others: &[PodName]) {
        let view = self.view;
        let lost = others.iter().filter(|it| view.lost_node(it).is_some());
        let mut claims = lost.filter_map(|it| view.claims_of(it)).flatten();
        let reusable = claims.find(|it| !view.inventory.cannot_return(it.volume.as_ref()));
        let Some((shortage, claim)) = view.whole.node_shortage.as_ref().zip(reusable) else {
            return;
        };
        let why = format!(
            "{survivor} cannot lead until a replaced server has started, because the provisioner \
             could give the new claim {} its old files",
            claim.name
        );
        match shortage.pending {
            Some(pending) if pending < quorum(1 + others.len()) => {}
            Some(_) => self.check(Err(Refusal::new(why).steps(view.remedies()))),
            None => self.warnings.push(why),
        }
    }

    /// The survivor's address in the new Raft configuration. The others must be able to reach it.
    fn address(&mut self, survivor: &Pod) -> Result<String, Refusal> {
        let view = self.view;
        let name = &survivor.pod.name;
        let current = raft_address(survivor, view).ok_or_else(|| {
            Refusal::new(format!("the Raft address of {name} is unknown")).hint(
                "Pass a token from before the outage that can read sys/storage/raft/configuration",
            )
        })?;
        let running = view
            .server(name)
            .and_then(|it| configured_address(it.running.as_ref()?));
        if !members::is_loopback(&current) && !running.is_some_and(members::is_loopback) {
            return Ok(current);
        }
        self.check(checks::keeps_address(name, view));
        let next = view
            .server(name)
            .and_then(|it| configured_address(&it.next));
        let next = next
            .filter(|it| !members::is_loopback(it))
            .map(str::to_owned);
        next.ok_or_else(|| {
            Refusal::new(format!(
                "{name} has no cluster address that other servers can reach"
            ))
            .run(
                "Set cluster_addr to the pod's DNS name. In the Helm chart, remove \
                 server.ha.clusterAddr. Then run",
                self.request.command(&self.cluster.reference),
            )
        })
    }

    /// A leader has every write that its members have acknowledged, but not the data of other servers.
    fn compare_with_leader(&mut self, others: &[PodName]) {
        let view = self.view;
        for pod in others {
            let is_covered = match view.condition(pod) {
                Some(ProblemId::Empty) => true,
                Some(ProblemId::AheadOfLeader | ProblemId::SeveralClusters) => false,
                _ => view.peer(pod).is_some() || !view.inventory.may_have_volume(pod),
            };
            if !is_covered {
                self.risk(format!("{pod} may hold data that the leader lacks"), None);
            }
        }
    }

    /// Refuses a survivor whose version can no longer become leader. Also refuses one that would
    /// make an upgrade irreversible by becoming leader, unless `--accept-data-loss` is set.
    fn may_lead(&mut self, survivor: &Pod) -> Result<(), Refusal> {
        let observed = &self.view.observed;
        let name = &survivor.pod.name;
        let Some(version) = image_version::of_pod(survivor, observed) else {
            return Ok(());
        };
        let run = observed.recorded_run();
        if let Some(newer) = run.and_then(|run| irreversible::find_lockout(&version, run, observed))
        {
            let why = format!("{name} runs {version}, which cannot lead since {newer} has led");
            return Err(Refusal::new(why).hint(format!(
                "Name a survivor that runs {newer}, or recreate {name} with that version"
            )));
        }
        let pods = self.set.pods.iter();
        let oldest = pods
            .filter_map(|it| image_version::of_pod(it, observed))
            .chain(run.map(|it| it.from.clone()))
            .min();
        match oldest.filter(|it| versions::is_one_way(it, &version)) {
            Some(oldest) if run.is_none_or(|run| irreversible::is_ahead(run, observed)) => self
                .risk(
                    format!(
                        "{name} runs {version}, and once it leads, the cluster cannot return to \
                         {oldest}"
                    ),
                    Some(format!(
                        "To keep that possibility, name a survivor that runs {oldest}"
                    )),
                ),
            _ => {}
        }
        Ok(())
    }

    /// Refuses the recovery if the survivor may lack data that another server has, or if enough
    /// voters are unsealed to elect a leader normally. With `--accept-data-loss`, only adds
    /// warnings.
    fn compare(&mut self, survivor: &PodName, lost: &[PodName]) {
        let view = self.view;
        let own = view.health(survivor).and_then(|it| it.cluster_id.as_ref());
        let is_only_cluster = view.foreign.is_empty() && view.observed.recorded_run().is_none();
        if !is_only_cluster && view.whole.original_id.as_ref() != own {
            self.risk(
                format!("{survivor} is not known to have the data of the original cluster"),
                None,
            );
        }
        let absent = absent_servers::voters(self.set, &view.inventory, view.list());
        let voters = (1 + lost.len() + absent.len()).max(view.whole.health.voters);
        let compared = loss::by_choosing(survivor, lost, voters, view);
        for Loss { why, remedy, .. } in compared
            .into_iter()
            .chain(loss::by_giving_up(survivor, view))
        {
            self.risk(why, remedy);
        }
        for pod in lost
            .iter()
            .filter(|it| view.condition(it) == Some(ProblemId::CorruptData))
        {
            self.warnings.push(format!(
                "The damaged files of {pod} may hold writes that {survivor} lacks"
            ));
        }
    }
}

fn configured_address(config: &ServerConfig) -> Option<&str> {
    let url = config.cluster_address.as_deref()?;
    let address = url
        .split_once("://")
        .map_or(url, |(_, rest)| rest)
        .trim_end_matches('/');
    Some(address).filter(|it| it.contains(':') && !it.contains(['$', '{']))
}

/// The Raft address that a server advertises now. Prefers the configuration, because the member
/// list can hold an outdated address.
fn raft_address(pod: &Pod, view: &View) -> Option<String> {
    let config = view
        .server(&pod.pod.name)
        .and_then(|it| it.running.as_ref());
    let listed = view.peer(&pod.pod.name).map(|peer| peer.address.as_str());
    match config.and_then(configured_address) {
        Some(address) if address.starts_with("POD_IP:") => {
            Some(address.replacen("POD_IP", pod.ip.as_ref()?, 1))
        }
        address => listed.or(address).map(str::to_owned),
    }
}
