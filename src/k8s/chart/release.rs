//! Reads Helm's record of a release. It includes the values, so no part of it may reach an error or a log.

use std::io::{BufReader, Read as _};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use k8s_openapi::api::core::v1::Secret;
use kube::{ResourceExt as _, api::ListParams};
use serde::Deserialize;

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, wire},
    },
    model::{
        chart::InstalledChart,
        names::{Pool, is_name},
    },
    ports::{Clock, Freshness},
};

const LARGEST_RECORD: u64 = 64 << 20;

#[derive(Deserialize)]
struct Record {
    chart: Chart,
    manifest: String,
}

#[derive(Deserialize)]
struct Chart {
    metadata: Metadata,
}

#[derive(Deserialize)]
struct Metadata {
    name: String,
    version: String,
}

impl<C: Clock + 'static> Kube<C> {
    /// The number of the deployed revision, and the name of its Secret. Returns `None` if the user
    /// may not list Secrets, or if there is no record, as with Argo CD.
    pub(crate) async fn helm_revision(&self) -> Option<(u32, String)> {
        let set = self
            .statefulset(&self.reference.name, Pool::Voters, Freshness::Watched)
            .await
            .ok()??;
        let release = set
            .annotations()
            .get("meta.helm.sh/release-name")
            .filter(|it| is_name(it))?;
        let params =
            ListParams::default().labels(&format!("owner=helm,status=deployed,name={release}"));
        let records = self.api::<Secret>().list_metadata(&params).await.ok()?;
        records
            .iter()
            .filter_map(|it| Some((it.labels().get("version")?.parse().ok()?, it.name_any())))
            .max()
    }

    pub(crate) async fn installed_chart(&self) -> Option<InstalledChart> {
        let (_, secret) = self.helm_revision().await?;
        let record =
            wire::secret_key(&self.own, &self.reference.namespace, &secret, "release").await;
        parse(&record.ok()?, &self.reference.name)
    }
}

fn parse(record: &[u8], statefulset: &str) -> Option<InstalledChart> {
    let compressed = STANDARD.decode(record).ok()?;
    let json = flate2::read::GzDecoder::new(&compressed[..]).take(LARGEST_RECORD);
    let Record { chart, manifest } = serde_json::from_reader(BufReader::new(json)).ok()?;
    let name = format!("  name: {statefulset}");
    // Helm heads each object with its template, as in `PARENT/charts/ALIAS/templates/FILE`.
    let object = manifest.split("\n# Source: ").find(|it| {
        ["kind: StatefulSet", &name]
            .iter()
            .all(|line| it.lines().any(|it| it == *line))
    })?;
    let (charts, _) = object.lines().next()?.split_once("/templates/")?;
    let path: Vec<String> = charts
        .split("/charts/")
        .skip(1)
        .map(str::to_owned)
        .collect();
    let is_plain = path
        .concat()
        .chars()
        .all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
    is_plain.then(|| InstalledChart {
        name: clean(&chart.metadata.name),
        version: clean(&chart.metadata.version),
        path,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::chart::nest_values;

    fn record(source: &str) -> Vec<u8> {
        let object = |source, name| {
            format!(
                "---\n# Source: {source}/templates/a.yaml\nkind: StatefulSet\nmetadata:\n  name: \
                 {name}\n"
            )
        };
        let manifest = object("platform/charts/db", "prod-db") + &object(source, "prod");
        let json = serde_json::json!({ "chart": { "metadata": { "name": "platform", "version": "1.4.0" } }, "manifest": manifest });
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        serde_json::to_writer(&mut gzip, &json).expect("JSON");
        STANDARD.encode(gzip.finish().expect("gzip")).into_bytes()
    }

    #[test]
    fn the_values_belong_below_each_dependency_that_leads_to_the_statefulset() {
        for (source, expected) in [
            ("openbao", "server: {}"),
            ("platform/charts/secrets", "secrets:\n  server: {}"),
            (
                "platform/charts/base/charts/openbao",
                "base:\n  openbao:\n    server: {}",
            ),
        ] {
            let chart = parse(&record(source), "prod").expect(source);
            assert_eq!(
                (
                    nest_values(&chart.path, "server: {}").as_str(),
                    chart.version.as_str()
                ),
                (expected, "1.4.0")
            );
        }
    }

    #[test]
    fn a_damaged_or_unrelated_record_is_unknown() {
        let whole = record("openbao");
        assert_eq!(parse(&whole, "other"), None);
        assert_eq!(parse(&record("a/charts/b: c"), "prod"), None);
        assert!((0..whole.len() / 2).all(|end| parse(&whole[..end], "prod").is_none()));
    }
}
