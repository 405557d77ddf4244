//! Implements `RepairNodes`: joins a server to the cluster, initializes a server, and uploads a
//! snapshot.

use std::{collections::BTreeSet, io, time::Duration};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use futures::{Stream, TryStreamExt as _, stream};
use http::StatusCode;
use hyper::body::Bytes;
use secrecy::SecretString;
use serde::Deserialize;
use serde_json::json;

use super::{
    auth::Jwt,
    call::{Call, accepted, refusal, whole},
    client::BaoClient,
    transport::{RepairTransport, Transport},
};
use crate::{
    model::{
        kubernetes::workload::Pod,
        names::PodName,
        repair::{Marker, MountIds, Repair, SealKey},
    },
    ports::{
        Clock, PortError,
        repair::{RepairNodes, TemporaryRoot},
    },
};

/// The longest time that baoctl relies on a marker. A marker is a wrapping token that is created
/// before a restore: once the token is gone, the snapshot has been applied. The limit is one hour
/// less than `MARKER_TTL`, so that an expired token is not mistaken for a completed restore.
///
/// A marker that an administrator revokes cannot be told from an applied snapshot.
const MARKER_LIFE: Duration = Duration::from_hours(23);
const MARKER_TTL: &str = "24h";

impl<T: RepairTransport, J: Jwt, C: Clock> RepairNodes for BaoClient<T, J, C> {
    async fn join(
        &self,
        pod: &Pod,
        leader: &Pod,
        advertised: Option<&str>,
        is_voter: bool,
    ) -> Result<(), PortError> {
        let route = self.caller.transport.route_to(leader).await?;
        let pem = |der: &[u8]| {
            let text = STANDARD.encode(der);
            format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n")
        };
        // The new server trusts exactly the certificate that baoctl has verified.
        let verified = route.certificate.as_deref().map(pem);
        let verified = verified
            .as_deref()
            .map(|it| (it, route.server_name.as_str()));
        let send = async |address: &str, trust: Option<(&str, &str)>| {
            let (certificate, name) = trust.unwrap_or_default();
            let call = Call::put("sys/storage/raft/join").with(&json!({
                "leader_api_addr": address,
                "leader_ca_cert": certificate,
                "leader_tls_servername": name,
                "non_voter": !is_voter,
            }))?;
            whole::<serde_json::Value>(&self.caller.send(pod, call, None).await?).map(drop)
        };
        match (send(&route.address, verified).await, advertised) {
            // Retry with the leader's advertised address: the listener that baoctl uses may be on
            // the loopback interface, where other servers cannot reach it. That address can also
            // have another certificate, which only the server's own CAs can verify.
            (Err(error @ PortError::Other(_)), Some(address)) => {
                if verified.is_some() && send(address, verified).await.is_ok() {
                    return Ok(());
                }
                send(address, None).await.map_err(|_| error)
            }
            (result, _) => result,
        }
    }

    async fn initialize(&self, pod: &Pod) -> Result<TemporaryRoot, PortError> {
        #[derive(Deserialize)]
        struct Initialized {
            #[serde(default)]
            keys: Option<Vec<String>>,
            root_token: String,
        }
        let is_shamir = self.read_seal_status(pod).await?.keys().is_some();
        let shares = if is_shamir {
            json!({ "secret_shares": Repair::TEMPORARY_SHARES, "secret_threshold": Repair::TEMPORARY_THRESHOLD })
        } else {
            json!({ "recovery_shares": Repair::TEMPORARY_SHARES, "recovery_threshold": Repair::TEMPORARY_THRESHOLD })
        };
        let call = Call::put("sys/init").with(&shares)?;
        let response = self.caller.send(pod, call, None).await?;
        if response.status() != StatusCode::OK {
            return Err(refusal(response.status(), response.body()));
        }
        // Discard the parser's error, because it could quote the keys.
        let made: Initialized = serde_json::from_slice(response.body())
            .map_err(|_| PortError::other("cannot parse the response of sys/init"))?;
        if is_shamir {
            for key in made
                .keys
                .into_iter()
                .flatten()
                .take(Repair::TEMPORARY_THRESHOLD as usize)
            {
                let call = Call::put("sys/unseal").with(&json!({ "key": key }))?;
                whole::<serde_json::Value>(&self.caller.send(pod, call, None).await?)?;
            }
        }
        Ok(TemporaryRoot {
            token: SecretString::from(made.root_token),
            seal: if is_shamir {
                SealKey::Different
            } else {
                SealKey::Same
            },
        })
    }

    async fn root_mounts(&self, pod: &Pod) -> Result<BTreeSet<String>, PortError> {
        self.read_root_mounts(pod).await
    }

    async fn mount_ids(&self, pod: &Pod) -> Result<MountIds, PortError> {
        self.read_mount_ids(pod).await
    }

    async fn send_padding(&self, pod: &Pod, bytes: u32) -> Result<(), PortError> {
        // A server in any state reads this whole request without a token, and then rejects it
        // because it has no key.
        let request = Call::put("sys/unseal").request(None)?;
        let body = " ".repeat(bytes as usize) + "{}";
        let size = body.len() as u64;
        let pieces = stream::iter([Ok(Bytes::from(body))]);
        let response = self
            .caller
            .transport
            .upload(pod, request, size, pieces)
            .await?;
        match response.status() {
            StatusCode::BAD_REQUEST => Ok(()),
            status => Err(refusal(status, response.body())),
        }
    }

    async fn create_marker(
        &self,
        leader: &Pod,
        root: Option<&TemporaryRoot>,
    ) -> Result<Marker, PortError> {
        #[derive(Deserialize)]
        struct Wrapped {
            wrap_info: WrapInfo,
        }
        #[derive(Deserialize)]
        struct WrapInfo {
            token: String,
            ttl: u64,
        }
        let call = Call::put("sys/wrapping/wrap").wrapped_for(MARKER_TTL);
        let call = call.with(&json!({}))?;
        let now = self.tokens.clock().wall();
        let response = match root {
            Some(root) => self.caller.send(leader, call, Some(&root.token)).await?,
            None => self.send(leader, call).await?.0,
        };
        let WrapInfo { token, ttl } = whole::<Wrapped>(&response)?.wrap_info;
        let life = MARKER_LIFE.min(Duration::from_secs(ttl) * 9 / 10);
        Ok(Marker {
            token,
            expires: now.saturating_add(life).unwrap_or(now),
            pod: Some(leader.pod.name.clone()),
            is_applied: false,
        })
    }

    async fn upload(
        &self,
        leader: &Pod,
        size: u64,
        pieces: impl Stream<Item = io::Result<Vec<u8>>>,
        seal: SealKey,
        root: Option<&TemporaryRoot>,
    ) -> Result<(), PortError> {
        let path = match seal {
            SealKey::Same => "sys/storage/raft/snapshot",
            SealKey::Different => "sys/storage/raft/snapshot-force",
        };
        let request = Call::put(path).request(Some(&self.upload_token(leader, root).await?))?;
        let pieces = pieces.map_ok(Bytes::from);
        let response = self
            .caller
            .transport
            .upload(leader, request, size, pieces)
            .await?;
        accepted(response.status(), response.body())
    }

    async fn token_for(
        &self,
        leader: &Pod,
        root: Option<&TemporaryRoot>,
    ) -> Result<SecretString, PortError> {
        let token = self.upload_token(leader, root).await?;
        // The transport refuses to send a token to a server outside its scope.
        let call = Call::read("sys/leader");
        whole::<serde_json::Value>(&self.caller.send(leader, call, Some(&token)).await?)?;
        Ok(token)
    }

    fn flags_in(&self, pod: &PodName) -> Vec<String> {
        self.caller.transport.flags_in(pod)
    }
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    async fn upload_token(
        &self,
        leader: &Pod,
        root: Option<&TemporaryRoot>,
    ) -> Result<SecretString, PortError> {
        if let Some(root) = root {
            return Ok(root.token.clone());
        }
        Ok(self
            .tokens
            .session(&self.caller, leader)
            .await?
            .token
            .clone())
    }
}
