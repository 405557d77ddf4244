//! Finds out what has started this process, if it runs in a pod of the cluster's namespace.

use k8s_openapi::api::{batch::v1::Job, core::v1::Pod};
use kube::{ResourceExt as _, api::ListParams};

use crate::{
    k8s::{adapter::Kube, names::is_name},
    ports::Clock,
};

impl<C: Clock + 'static> Kube<C> {
    /// Whether that is a Job without a CronJob, such as a hook of Argo CD.
    pub(crate) async fn runs_once(&self) -> bool {
        let job = self.own_job().await;
        job.is_some_and(|it| it.owner_references().iter().all(|it| it.kind != "CronJob"))
    }

    pub(crate) async fn is_hook_of_argo_cd(&self) -> bool {
        let job = self.own_job().await;
        job.is_some_and(|it| is_hook(&it))
    }

    async fn own_job(&self) -> Option<Job> {
        let name = std::env::var("HOSTNAME").ok().filter(|it| is_name(it))?;
        let pod = self.api::<Pod>().get(&name).await.ok()?;
        let owner = pod.owner_references().iter().find(|it| it.kind == "Job")?;
        // The printed Roles may only list Jobs.
        let named = ListParams::default().fields(&format!("metadata.name={}", owner.name));
        self.api::<Job>().list(&named).await.ok()?.items.pop()
    }
}

pub(super) fn is_hook(job: &Job) -> bool {
    job.annotations().contains_key("argocd.argoproj.io/hook")
}
