//! Sends single reads and conditional writes as raw HTTP requests.
//!
//! `kube::Api` is not used, for two reasons. Its JSON patches would need another dependency. Also,
//! kube 5's `Api::evict` sends its options as `delete_options`, a name that the API server ignores,
//! so the UID precondition would be lost.

use std::collections::BTreeMap;

use http::Request;
use k8s_openapi::ByteString;
use kube::{Client, core::DynamicObject};
use secrecy::{ExposeSecret, SecretString};
use serde::{
    Deserialize,
    de::{DeserializeOwned, value::BorrowedStrDeserializer},
};
use serde_json::{Value, json};

use super::errors::port_error;
use crate::ports::{PortError, WriteMode};

/// The name baoctl's own writes carry in managedFields.
pub(crate) const MANAGER: &str = "baoctl";

/// The type of a patch.
#[derive(Clone, Copy)]
pub(crate) enum Patch {
    /// JSON merge patch.
    Merge,
    /// Strategic merge patch: lists of built-in kinds merge by key.
    Strategic,
    /// JSON patch.
    Json,
    /// Forced server-side apply under this manager's name.
    Apply(&'static str),
}

impl Patch {
    const fn content_type(self) -> &'static str {
        match self {
            Self::Merge => "application/merge-patch+json",
            Self::Strategic => "application/strategic-merge-patch+json",
            Self::Json => "application/json-patch+json",
            Self::Apply(_) => "application/apply-patch+yaml",
        }
    }
}

/// Patches the object at `path`.
pub(crate) async fn patch<T: DeserializeOwned>(
    client: &Client,
    what: &str,
    path: &str,
    kind: Patch,
    body: &Value,
    mode: WriteMode,
) -> Result<T, PortError> {
    let mut query = match kind {
        Patch::Apply(manager) => format!("fieldManager={manager}&force=true"),
        _ => format!("fieldManager={MANAGER}"),
    };
    if mode == WriteMode::DryRun {
        query.push_str("&dryRun=All");
    }
    let request = Request::patch(format!("{path}?{query}"))
        .header(http::header::ACCEPT, "application/json")
        .header(http::header::CONTENT_TYPE, kind.content_type());
    send(client, what, request, body).await
}

/// Sends a POST to `path`, to create an object or call a subresource.
pub(crate) async fn create<T: DeserializeOwned>(
    client: &Client,
    what: &str,
    path: &str,
    body: &Value,
    mode: WriteMode,
) -> Result<T, PortError> {
    let request = Request::post(with_mode(path, mode))
        .header(http::header::ACCEPT, "application/json")
        .header(http::header::CONTENT_TYPE, "application/json");
    send(client, what, request, body).await
}

/// Replaces the object at `path`.
pub(crate) async fn replace<T: DeserializeOwned>(
    client: &Client,
    what: &str,
    path: &str,
    body: &Value,
    mode: WriteMode,
) -> Result<T, PortError> {
    let request = Request::put(with_mode(path, mode))
        .header(http::header::ACCEPT, "application/json")
        .header(http::header::CONTENT_TYPE, "application/json");
    send(client, what, request, body).await
}

/// Deletes the object at `path`, only if it has this UID.
pub(crate) async fn delete(
    client: &Client,
    what: &str,
    path: &str,
    uid: &str,
    mode: WriteMode,
) -> Result<(), PortError> {
    delete_within(client, what, path, uid, None, mode).await
}

/// With a grace period of 0, a pod is removed without waiting for its kubelet.
pub(crate) async fn delete_within(
    client: &Client,
    what: &str,
    path: &str,
    uid: &str,
    grace_seconds: Option<u32>,
    mode: WriteMode,
) -> Result<(), PortError> {
    let mut options = json!({
        "apiVersion": "v1",
        "kind": "DeleteOptions",
        "propagationPolicy": "Background",
        "preconditions": { "uid": uid },
    });
    if mode == WriteMode::DryRun {
        options["dryRun"] = json!(["All"]);
    }
    if let Some(seconds) = grace_seconds {
        options["gracePeriodSeconds"] = json!(seconds);
    }
    let request = Request::delete(path).header(http::header::CONTENT_TYPE, "application/json");
    send::<Value>(client, what, request, &options)
        .await
        .map(drop)
}

/// Evicts a pod, only if it has this UID.
pub(crate) async fn evict(
    client: &Client,
    namespace: &str,
    pod: &str,
    uid: &str,
    grace_seconds: Option<u32>,
    mode: WriteMode,
) -> Result<(), kube::Error> {
    let path = format!("/api/v1/namespaces/{namespace}/pods/{pod}/eviction");
    let mut body = json!({
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": { "name": pod, "namespace": namespace },
        "deleteOptions": { "preconditions": { "uid": uid } },
    });
    if let Some(seconds) = grace_seconds {
        body["deleteOptions"]["gracePeriodSeconds"] = json!(seconds);
    }
    let request = Request::post(with_mode(&path, mode))
        .header(http::header::ACCEPT, "application/json")
        .header(http::header::CONTENT_TYPE, "application/json")
        .body(body.to_string().into_bytes())
        .map_err(kube::Error::HttpError)?;
    client.request_text(request).await.map(drop)
}

/// Reads the object at `path`. Returns `None` if it does not exist.
pub(crate) async fn get<T: DeserializeOwned>(
    client: &Client,
    what: &str,
    path: &str,
) -> Result<Option<T>, PortError> {
    let request = Request::get(path)
        .header(http::header::ACCEPT, "application/json")
        .body(Vec::new())
        .map_err(|error| port_error(what, kube::Error::HttpError(error)))?;
    match client.request(request).await {
        Ok(object) => Ok(Some(object)),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        Err(error) => Err(port_error(what, error)),
    }
}

/// Reads one key of a Secret. The response is parsed here, because kube logs a body that it cannot
/// parse, which would expose the Secret's other keys.
pub(crate) async fn secret_key(
    client: &Client,
    namespace: &str,
    secret: &str,
    key: &str,
) -> Result<Vec<u8>, PortError> {
    // Borrow from the response buffer, which is wiped on drop, so that no copy of the Secret's
    // other keys stays in memory.
    #[derive(Deserialize)]
    struct Data<'a> {
        #[serde(borrow, default)]
        data: BTreeMap<&'a str, &'a str>,
    }
    let what = format!("secret {secret}");
    let request = Request::get(format!("/api/v1/namespaces/{namespace}/secrets/{secret}"))
        .header(http::header::ACCEPT, "application/json")
        .body(Vec::new())
        .map_err(|error| port_error(&what, kube::Error::HttpError(error)))?;
    let text = secret_text(client, &what, request).await?;
    let object: Data<'_> = serde_json::from_str(text.expose_secret())
        .map_err(|_| PortError::other(format!("{what}: the response is not a Secret")))?;
    let encoded = object
        .data
        .get(key)
        .ok_or_else(|| PortError::NotFound(format!("key {key} of {what}")))?;
    ByteString::deserialize(BorrowedStrDeserializer::<serde_json::Error>::new(encoded))
        .map(|bytes| bytes.0)
        .map_err(|_| PortError::other(format!("{what}: {key} is not valid base64")))
}

/// Returns the body of a response that contains a secret. The body is wiped on drop.
pub(crate) async fn secret_text(
    client: &Client,
    what: &str,
    request: Request<Vec<u8>>,
) -> Result<SecretString, PortError> {
    client
        .request_text(request)
        .await
        .map(SecretString::from)
        .map_err(|error| port_error(what, error))
}

/// Parses a resourceVersion as a number. The API defines it as opaque, but in practice it is an
/// etcd revision. Returns `None` if it is not a number, and so cannot be compared.
pub(crate) fn revision(version: Option<&str>) -> Option<u64> {
    version?.parse().ok()
}

/// The resourceVersion, which every stored object has.
pub(crate) fn version_of(object: &DynamicObject) -> &str {
    let version = object.metadata.resource_version.as_deref();
    version.unwrap_or_default()
}

fn with_mode(path: &str, mode: WriteMode) -> String {
    match mode {
        WriteMode::Real => format!("{path}?fieldManager={MANAGER}"),
        WriteMode::DryRun => format!("{path}?fieldManager={MANAGER}&dryRun=All"),
    }
}

async fn send<T: DeserializeOwned>(
    client: &Client,
    what: &str,
    request: http::request::Builder,
    body: &Value,
) -> Result<T, PortError> {
    let request = request
        .body(body.to_string().into_bytes())
        .map_err(|error| port_error(what, kube::Error::HttpError(error)))?;
    client
        .request(request)
        .await
        .map_err(|error| port_error(what, error))
}
