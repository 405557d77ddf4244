//! Reads the ControllerRevisions of a StatefulSet.

use std::{collections::BTreeSet, rc::Rc};

use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::ResourceExt as _;

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, wire},
        names::{CONTAINER, is_name},
    },
    model::kubernetes::{template_revision::TemplateRevision, workload::Workload},
    ports::{Clock, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    pub(crate) async fn read_revisions(
        &self,
        set: &Workload,
    ) -> Result<Vec<TemplateRevision>, PortError> {
        Ok(self
            .owned_revisions(set)
            .await?
            .iter()
            .map(|it| parse(it))
            .collect())
    }

    pub(in crate::k8s) async fn owned_revisions(
        &self,
        set: &Workload,
    ) -> Result<Vec<Rc<ControllerRevision>>, PortError> {
        let (mut all, _) = self
            .list::<ControllerRevision>("controllerrevisions", "")
            .await?;
        all.retain(|it| it.owner_references().iter().any(|it| it.uid == set.uid));
        Ok(all)
    }

    pub(crate) async fn read_named_revisions(
        &self,
        set: &Workload,
    ) -> Result<Vec<TemplateRevision>, PortError> {
        let mut names = BTreeSet::from([&set.current_revision, &set.update_revision]);
        names.extend(set.pods.iter().map(|it| &it.revision));
        let mut found = Vec::new();
        for name in names.into_iter().filter(|it| is_name(it)) {
            found.extend(self.read_revision(name).await?.as_ref().map(parse));
        }
        Ok(found)
    }

    pub(in crate::k8s) async fn read_revision(
        &self,
        name: &str,
    ) -> Result<Option<ControllerRevision>, PortError> {
        let namespace = &self.reference.namespace;
        let path = format!("/apis/apps/v1/namespaces/{namespace}/controllerrevisions/{name}");
        wire::get(&self.own, "controllerrevisions", &path).await
    }
}

pub(in crate::k8s) fn parse(revision: &ControllerRevision) -> TemplateRevision {
    let containers = revision.data.0.pointer("/spec/template/spec/containers");
    let mut containers = containers
        .and_then(|it| it.as_array())
        .into_iter()
        .flatten();
    let server = containers.find(|it| it["name"] == CONTAINER);
    TemplateRevision {
        name: revision.name_any(),
        number: revision.revision.unwrap_or_default(),
        created: revision.creation_timestamp().map(|it| it.0),
        image: server.and_then(|it| it["image"].as_str()).map(clean),
    }
}
