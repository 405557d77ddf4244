//! Finds the CA of a Helm chart cluster in the Secrets that its servers mount.

use std::path::Path;

use k8s_openapi::api::core::v1::{Container, KeyToPath, Volume};

use crate::{
    k8s::{adapter::Kube, client::wire, workload::statefulsets},
    model::{
        kubernetes::endpoint::Endpoints,
        names::{Pool, is_name},
    },
    ports::{Clock, Freshness, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    /// Returns a PEM bundle of the certificates to trust, and the Secret name and key that each
    /// came from. The bundle starts with the listener's own certificate, because many Secrets hold
    /// no CA. The first CA that can be read, if any, follows it.
    pub(crate) async fn listener_ca(
        &self,
        endpoints: &Endpoints,
    ) -> Result<(Vec<u8>, Vec<(String, String)>), PortError> {
        let set = self
            .statefulset(&self.reference.name, Pool::Voters, Freshness::Fresh)
            .await?;
        let missing = || PortError::NotFound("a Secret with the listener's certificate".to_owned());
        let container = set
            .as_deref()
            .and_then(statefulsets::server)
            .ok_or_else(missing)?;
        let pod = set.as_deref().and_then(|it| it.spec.template.spec.as_ref());
        let volumes = pod.and_then(|it| it.volumes.as_deref()).unwrap_or_default();
        let locate = |file: &String| secret_file(container, volumes, file);
        let certificate = endpoints.certificate_file.as_ref();
        let (secret, key) = certificate.and_then(locate).ok_or_else(missing)?;
        let read = async |secret: &str, key: &str| {
            wire::secret_key(&self.own, &self.reference.namespace, secret, key).await
        };
        let mut bundle = read(&secret, &key).await?;
        let variables = container.env.iter().flatten();
        let variables =
            variables.filter(|it| matches!(it.name.as_str(), "BAO_CACERT" | "VAULT_CACERT"));
        let named = endpoints
            .authorities
            .iter()
            .chain(variables.filter_map(|it| it.value.as_ref()));
        let beside = (secret.clone(), "ca.crt".to_owned());
        let mut keys = vec![(secret, key)];
        for (secret, key) in [beside].into_iter().chain(named.filter_map(locate)) {
            if let Ok(authority) = read(&secret, &key).await {
                bundle.push(b'\n');
                bundle.extend(authority);
                keys.push((secret, key));
                break;
            }
        }
        Ok((bundle, keys))
    }

    /// Reads the certificates again from the Secret keys that `listener_ca` returned.
    pub(crate) async fn certificates_in(
        &self,
        keys: &[(String, String)],
    ) -> Result<Vec<u8>, PortError> {
        let mut bundle = Vec::new();
        for (secret, key) in keys {
            bundle
                .extend(wire::secret_key(&self.own, &self.reference.namespace, secret, key).await?);
            bundle.push(b'\n');
        }
        Ok(bundle)
    }
}

/// Returns the name and key of the Secret that is mounted at the path `file` in the container.
fn secret_file(container: &Container, volumes: &[Volume], file: &str) -> Option<(String, String)> {
    let mounts = container.volume_mounts.iter().flatten();
    let mounts =
        mounts.filter_map(|it| Some((it, Path::new(file).strip_prefix(&it.mount_path).ok()?)));
    let (mount, rest) = mounts.max_by_key(|(it, _)| it.mount_path.len())?;
    let within = Path::new(mount.sub_path.as_deref().unwrap_or_default()).join(rest);
    let within = within.to_str()?.trim_end_matches('/');
    let volume = volumes.iter().find(|it| it.name == mount.name)?;
    let direct = volume
        .secret
        .iter()
        .filter_map(|it| Some((it.secret_name.as_ref()?, it.items.as_deref())));
    let sources = volume
        .projected
        .iter()
        .flat_map(|it| it.sources.iter().flatten());
    let projected = sources
        .filter_map(|it| it.secret.as_ref())
        .map(|it| (&it.name, it.items.as_deref()));
    let key = |items: Option<&[KeyToPath]>| match items {
        None | Some([]) => Some(within.to_owned()),
        Some(items) => items
            .iter()
            .find(|it| it.path == within)
            .map(|it| it.key.clone()),
    };
    let mut secrets = direct.chain(projected).filter(|(name, _)| is_name(name));
    secrets.find_map(|(name, items)| Some((name.clone(), key(items)?)))
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_file_is_traced_through_mounts_items_and_projections() {
        let container = from_value(json!({ "name": "openbao", "volumeMounts": [
            { "name": "plain", "mountPath": "/tls" },
            { "name": "items", "mountPath": "/tls/nested/" },
            { "name": "plain", "mountPath": "/etc/one.pem", "subPath": "tls.crt" },
            { "name": "projected", "mountPath": "/all" },
            { "name": "csi", "mountPath": "/csi" },
        ]}));
        let volumes: Result<Vec<Volume>, _> = from_value(json!([
            { "name": "plain", "secret": { "secretName": "a" } },
            { "name": "items", "secret": { "secretName": "b", "items": [{ "key": "k", "path": "x.crt" }] } },
            { "name": "projected", "projected": { "sources": [{ "secret": { "name": "c" } }] } },
            { "name": "csi", "csi": { "driver": "certificates" } },
        ]));
        let container = container.expect("a container");
        let volumes = volumes.expect("volumes");
        for (file, expected) in [
            ("/tls/tls.crt", Some("a tls.crt")),
            ("/tls/nested/x.crt", Some("b k")),
            ("/tls/nested/y.crt", None),
            ("/etc/one.pem", Some("a tls.crt")),
            ("/all/ca.crt", Some("c ca.crt")),
            ("/csi/tls.crt", None),
            ("/tls2/tls.crt", None),
        ] {
            let found =
                secret_file(&container, &volumes, file).map(|(name, key)| format!("{name} {key}"));
            assert_eq!(found.as_deref(), expected, "{file}");
        }
    }
}
