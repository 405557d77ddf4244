//! The ConfigMaps and Secrets that configure a server.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::{
    api::core::v1::{ConfigMap, Secret},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};

pub(in crate::k8s) use crate::model::config::checked_input::Source;
use crate::{
    k8s::{
        adapter::Kube,
        client::wire,
        names::{core_path, is_name},
    },
    model::{
        chart::CHART_LABEL,
        config::{checked_input::SourceVersion, server_config::Gap, setting::Digest},
    },
    ports::{Clock, PortError},
};

/// An object's data. Not `Debug`, because it can hold credentials.
#[derive(Clone)]
pub(in crate::k8s) struct Contents {
    pub(in crate::k8s) data: BTreeMap<String, String>,
    /// When the data was last written, as far as the API server records it.
    pub(in crate::k8s) changed: Option<Timestamp>,
    /// Whether the API server has recorded that time. Otherwise, `changed` is only the creation.
    pub(in crate::k8s) is_dated: bool,
    /// The name and version of the chart that has rendered the object.
    pub(in crate::k8s) chart: Option<String>,
}

impl Contents {
    pub(in crate::k8s) fn version(&self) -> SourceVersion {
        SourceVersion {
            written_at: self.changed,
            digest: Digest::of(&format!("{:?}", self.data)),
        }
    }
}

/// The result of reading each source: `None` if it does not exist.
pub(super) type Sources = BTreeMap<Source, Result<Option<Contents>, Gap>>;

impl<C: Clock + 'static> Kube<C> {
    pub(in crate::k8s) async fn read_source(
        &self,
        source: &Source,
    ) -> Result<Option<Contents>, Gap> {
        let what = source.to_string();
        let (Source::ConfigMap(name) | Source::Secret(name)) = source;
        // Validate the name, because it becomes part of a URL.
        if !is_name(name) {
            return Err(Gap::Unreadable(format!("{what} has an invalid name")));
        }
        let path = |plural| core_path(&self.reference.namespace, plural, name);
        let found = match source {
            Source::ConfigMap(_) => wire::get::<ConfigMap>(&self.own, &what, &path("configmaps"))
                .await
                .map(|found| found.map(|map| (map.metadata, map.data.unwrap_or_default()))),
            Source::Secret(_) => wire::get::<Secret>(&self.own, &what, &path("secrets"))
                .await
                .map(|found| found.map(decoded)),
        };
        match found {
            Ok(found) => Ok(found.map(|(metadata, data)| Contents {
                data,
                changed: data_changed(&metadata)
                    .max(metadata.creation_timestamp.as_ref().map(|it| it.0)),
                is_dated: data_changed(&metadata).is_some(),
                chart: metadata.labels.and_then(|mut it| it.remove(CHART_LABEL)),
            })),
            Err(PortError::Forbidden(_)) => {
                Err(Gap::Inaccessible(format!("you cannot get {what}")))
            }
            // Omit the error for a Secret, because a decoding error can quote its data.
            Err(_) if matches!(source, Source::Secret(_)) => {
                Err(Gap::RequestFailed(format!("reading {what} failed")))
            }
            Err(error) => Err(Gap::RequestFailed(format!(
                "reading {what} failed: {error}"
            ))),
        }
    }
}

pub(in crate::k8s) fn failed_read(gap: &Gap) -> Option<PortError> {
    match gap {
        Gap::RequestFailed(why) => Some(PortError::other(why.clone())),
        Gap::Unreadable(_) | Gap::Inaccessible(_) => None,
    }
}

pub(super) fn decoded(secret: Secret) -> (ObjectMeta, BTreeMap<String, String>) {
    let data = secret.data.into_iter().flatten();
    let data = data.map(|(key, bytes)| (key, String::from_utf8_lossy(&bytes.0).into_owned()));
    (secret.metadata, data.collect())
}

fn data_changed(metadata: &ObjectMeta) -> Option<Timestamp> {
    let writes = metadata
        .managed_fields
        .iter()
        .flatten()
        .filter_map(|entry| {
            let fields = &entry.fields_v1.as_ref()?.0;
            fields.get("f:data").or(fields.get("f:stringData"))?;
            entry.time.as_ref()
        });
    writes.map(|time| time.0).max()
}
