//! The checks before a repair's first write.

use futures::future::join_all;

use super::{Failure, Repairer};
use crate::{
    decide::{
        repair::{Plan, View, check_claim, check_room, check_token, plan, token_paths},
        run_choice::Refusal,
    },
    engine::{Kube, lease::Ownership},
    model::repair::{FileOperation, Repair, Step, Usage, Volume},
    ports::{
        BaoNodes, Clock, PortError, WriteMode,
        repair::{RepairKube, RepairNodes, Signal},
    },
};

pub(crate) struct Prepared {
    pub(crate) view: View,
    pub(crate) plan: Result<Plan, Failure>,
    /// The cluster already has a record of the repair.
    pub(crate) is_resumed: bool,
}

impl<K: Kube + RepairKube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    /// Observes the cluster and plans the repair, without changing the cluster.
    pub(crate) async fn prepare(&self) -> Result<Prepared, PortError> {
        let recorded = self.api(self.kube.recorded()).await?;
        self.run.replace(recorded.run);
        self.stored.replace(recorded.repair.clone());
        let stored = recorded.repair.as_ref();
        let (view, id) = Box::pin(self.view(stored)).await;
        let plan = match plan(self.settings.request, stored, id, &view) {
            Ok(plan) if stored.is_some() => Ok(plan),
            Ok(plan) => Box::pin(self.check_access(&plan.repair, &view))
                .await
                .map(|()| plan),
            Err(refusal) => Err(refusal.into()),
        };
        Ok(Prepared {
            view,
            plan,
            is_resumed: stored.is_some(),
        })
    }

    /// Checks the token's permissions, dry-runs deleting a server pod and creating each helper pod,
    /// and tests sending signals, so that a missing permission does not stop the repair halfway.
    async fn check_access(&self, repair: &Repair, view: &View) -> Result<(), Failure> {
        let needed = token_paths(repair);
        if let Some(leader) = view.leader().filter(|_| !needed.is_empty()) {
            let paths: Vec<&str> = needed.iter().map(|(path, _)| *path).collect();
            let login = self.ports().nodes.login(leader, &paths).await?;
            // baoctl refuses to use a root token: `login` then succeeds with no capabilities, and
            // every other request fails. Report why the members could not be read, which is more
            // useful than a list of missing capabilities.
            if let Some(why) = view
                .observed
                .membership
                .unknown()
                .filter(|_| login.capabilities.is_empty())
            {
                return Err(PortError::Forbidden(why.to_owned()).into());
            }
            check_token(&login, &needed)?;
        }
        if let Some(pod) = view.observed.workloads().flat_map(|set| &set.pods).next() {
            self.api(self.kube.delete_server(&pod.pod, WriteMode::DryRun))
                .await?;
        }
        for volume in &repair.volumes {
            check_claim(
                volume,
                self.api(self.kube.claim_state(&volume.claim)).await?,
            )?;
            let directory = repair.directory();
            let task = self.task(view, volume, &directory, &FileOperation::Inspect);
            match self
                .api(self.kube.start_helper(&task, WriteMode::DryRun))
                .await
            {
                // A conflict is harmless: it means that an interrupted attempt left its helper pod.
                Ok(()) | Err(PortError::Conflict { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        for step in &repair.steps {
            if let Step::Lead { pod, .. } = step {
                let probe = self.api(self.kube.signal(pod, Signal::Probe)).await;
                probe.map_err(|error| Refusal::cannot_signal(pod, &error.to_string()))?;
            }
        }
        Ok(())
    }

    /// Plans again while holding the Lease, and fails if the plan differs from the confirmed one.
    /// For a new repair, also inspects the volumes.
    pub(super) async fn begin(
        &self,
        confirmed: &Repair,
        lease: &Ownership,
    ) -> Result<Repair, Failure> {
        let Prepared {
            view,
            plan,
            is_resumed,
        } = Box::pin(self.prepare()).await?;
        let mut repair = plan?.repair;
        let scope = |it: &Repair| (it.id.clone(), it.cluster_id.clone(), it.steps.clone());
        if scope(&repair) != scope(confirmed) {
            return Err(Refusal::outdated_plan().into());
        }
        if !is_resumed {
            let inspections = repair
                .volumes
                .iter()
                .map(|it| self.inspected(it, &repair, &view, lease));
            repair.volumes = join_all(inspections)
                .await
                .into_iter()
                .collect::<Result<_, _>>()?;
        }
        Ok(repair)
    }

    async fn inspected(
        &self,
        volume: &Volume,
        repair: &Repair,
        view: &View,
        lease: &Ownership,
    ) -> Result<Volume, Failure> {
        let output = self
            .change_files(volume, &FileOperation::Inspect, repair, view, lease)
            .await;
        let output = match output {
            Ok(Some(output)) => output,
            Ok(None) => return Ok(volume.clone()),
            Err(error) => {
                // Delete the helper pod now. The repair has no record yet, so no later run would
                // clean it up.
                let _ = self.api(self.kube.delete_helper(&volume.pod)).await;
                return Err(Refusal::unreachable_volume(volume, &error.to_string()).into());
            }
        };
        let unexpected =
            || PortError::Other(format!("cannot parse the helper pod's output {output:?}"));
        let usage = parse_usage(&output).ok_or_else(unexpected)?;
        let snapshot = self.settings.request.snapshot.as_ref();
        // A restore writes the data twice, as a snapshot and as the database, so require twice the
        // snapshot's size. `>> 9` doubles the size and converts it to KiB.
        check_room(
            volume,
            &usage,
            snapshot.map_or(0, |it| it.record.bytes >> 9),
        )?;
        Ok(Volume {
            has_data: usage.used_kib > 0,
            node_id: volume.node_id.clone().or(usage.node_id),
            ..volume.clone()
        })
    }
}

fn parse_usage(output: &str) -> Option<Usage> {
    let mut words = output.split_whitespace();
    Some(Usage {
        used_kib: words.next()?.parse().ok()?,
        free_kib: words.next()?.parse().ok()?,
        node_id: words.next().map(str::to_owned),
    })
}
