//! Permission checks, the caller's user name, the API server's version, ServiceAccount tokens, and
//! the OpenBao cluster's CA and configuration file.

use futures::{StreamExt, stream};
use http::Request;
use http_body_util::BodyExt;
use jiff::{Timestamp, fmt::rfc2822};
use k8s_openapi::api::{
    authentication::v1::SelfSubjectReview,
    authorization::v1::{LocalSubjectAccessReview, SelfSubjectAccessReview},
    core::v1::ConfigMap,
};
use kube::Client;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use serde_json::json;

use super::{
    adapter::Kube,
    names::{self, core_path},
    rules::Rules,
};
use crate::{
    k8s::{
        client::{
            errors::{clean, port_error},
            wire,
        },
        operator::profile::served_groups,
    },
    model::{cluster::Cluster, fact::Fact, names::PodName, survey::Permission},
    ports::{Clock, Freshness, PortError, WriteMode},
};

/// The maximum number of concurrent access reviews.
const REVIEWS: usize = 8;
/// The lifetime of a ServiceAccount token. 600 s is the minimum that the API server grants.
const TOKEN_SECONDS: u32 = 600;

/// Checks each permission and returns the results in order. A permission without a namespace is
/// checked in `namespace`; an empty namespace means cluster-wide.
pub(super) async fn review(
    client: &Client,
    namespace: &str,
    permissions: &[Permission],
) -> Vec<(Permission, Fact<bool>)> {
    let rules = &Rules::read(client, namespace).await;
    stream::iter(permissions.iter().cloned())
        .map(|permission| async move {
            if rules.confirm(&permission) {
                return (permission, Fact::Known(true));
            }
            let allowed = allowed(client, namespace, &permission).await;
            (permission, Fact::from(allowed))
        })
        .buffered(REVIEWS)
        .collect()
        .await
}

async fn allowed(
    client: &Client,
    namespace: &str,
    permission: &Permission,
) -> Result<bool, PortError> {
    let (resource, subresource) = match permission.resource.split_once('/') {
        Some((resource, subresource)) => (resource, Some(subresource)),
        None => (permission.resource.as_str(), None),
    };
    let body = json!({
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {
            "resourceAttributes": {
                "group": permission.group,
                "resource": resource,
                "subresource": subresource,
                "verb": permission.verb,
                "name": permission.name,
                "namespace": permission.namespace.as_deref().unwrap_or(namespace),
            },
        },
    });
    let path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
    let review: SelfSubjectAccessReview = wire::create(
        client,
        "SelfSubjectAccessReview",
        path,
        &body,
        WriteMode::Real,
    )
    .await?;
    Ok(review.status.is_some_and(|status| status.allowed))
}

impl<C: Clock + 'static> Kube<C> {
    /// Whether the ServiceAccount of `pod` may create TokenReviews. Returns `None` if baoctl may not ask.
    pub(crate) async fn may_review_tokens(&self, pod: &PodName) -> Result<Option<bool>, PortError> {
        let pods = self.pods(Freshness::Watched).await?;
        let spec = pods
            .iter()
            .find(|it| it.metadata.name.as_deref() == Some(pod.as_str()))
            .and_then(|it| it.spec.as_ref());
        let Some(account) = spec.and_then(|it| it.service_account_name.as_ref()) else {
            return Ok(None);
        };
        let namespace = &self.reference.namespace;
        let body = json!({
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "LocalSubjectAccessReview",
            "metadata": { "namespace": namespace },
            "spec": {
                "user": format!("system:serviceaccount:{namespace}:{account}"),
                "groups": [
                    "system:authenticated",
                    "system:serviceaccounts",
                    format!("system:serviceaccounts:{namespace}"),
                ],
                "resourceAttributes": {
                    "group": "authentication.k8s.io",
                    "resource": "tokenreviews",
                    "verb": "create",
                    "namespace": namespace,
                },
            },
        });
        let path = format!(
            "/apis/authorization.k8s.io/v1/namespaces/{namespace}/localsubjectaccessreviews"
        );
        let review = wire::create::<LocalSubjectAccessReview>(
            &self.own,
            "LocalSubjectAccessReview",
            &path,
            &body,
            WriteMode::Real,
        );
        match review.await {
            Ok(review) => Ok(review.status.map(|it| it.allowed)),
            Err(error) if error.is_transient() => Err(error),
            Err(_) => Ok(None),
        }
    }
}

/// Returns the API server's version and its clock skew (its time minus `now`, in seconds), both
/// from one response.
pub(super) async fn server(
    client: &Client,
    now: Timestamp,
) -> Result<(String, Fact<i64>), PortError> {
    #[derive(Deserialize)]
    struct Info {
        major: String,
        minor: String,
    }
    let what = "the API server's version";
    let request = Request::get("/version")
        .body(kube::client::Body::empty())
        .map_err(|error| port_error(what, kube::Error::HttpError(error)))?;
    let answer = client
        .send(request)
        .await
        .map_err(|error| port_error(what, error))?;
    let skew = answer
        .headers()
        .get(http::header::DATE)
        .and_then(|date| {
            rfc2822::DateTimeParser::new()
                .parse_timestamp(date.as_bytes())
                .ok()
        })
        .map_or_else(
            || Fact::invalid("the response has no Date header"),
            |date| Fact::Known(date.as_second() - now.as_second()),
        );
    let status = answer.status();
    let bytes = answer
        .into_body()
        .collect()
        .await
        .map_err(|error| port_error(what, error))?
        .to_bytes();
    let info: Info = serde_json::from_slice(&bytes).map_err(|_| {
        PortError::other(format!(
            "{what}: the response (status {status}) contains no version"
        ))
    })?;
    Ok((clean(&format!("{}.{}", info.major, info.minor)), skew))
}

/// Returns the user name that the API server reports. The name becomes part of a lock holder
/// identity, so characters such as `/`, which separates the identity's parts, are replaced with
/// `-`.
///
/// # Errors
///
/// The request fails, or the API server does not support `SelfSubjectReview`.
pub async fn user(client: &Client) -> Result<String, PortError> {
    let body = json!({
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "SelfSubjectReview",
    });
    let path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    let review: SelfSubjectReview =
        wire::create(client, "SelfSubjectReview", path, &body, WriteMode::Real).await?;
    let name = review
        .status
        .and_then(|status| status.user_info)
        .and_then(|user| user.username)
        .unwrap_or_default();
    let fit: String = name
        .chars()
        .take(128)
        .map(|c| match c {
            c if c.is_ascii_alphanumeric() => c,
            '.' | '_' | '@' | ':' | '-' => c,
            _ => '-',
        })
        .collect();
    Ok(if fit.is_empty() {
        "unknown".to_owned()
    } else {
        fit
    })
}

/// Returns true if the API server serves the kind `OpenBaoCluster`. Use this after a 404, which can
/// mean that either the object or its kind is missing.
///
/// # Errors
///
/// The API server does not respond, or denies the request.
pub async fn serves_clusters(client: &Client) -> Result<bool, PortError> {
    Ok(!served_groups(client).await?.is_empty())
}

impl<C: Clock + 'static> Kube<C> {
    /// Requests a token with this audience for the operator's upgrade ServiceAccount.
    ///
    /// The account may be missing, because the operator creates it only on demand
    /// (`docs/facts/operator.md` P8). baoctl then creates it, if `allow_account_creation` has been
    /// called.
    ///
    /// # Errors
    ///
    /// A request to the API server fails, or the account is missing and may not be created. The
    /// error never contains a token.
    pub async fn login_token(&self, audience: &str) -> Result<SecretString, PortError> {
        self.ensure_upgrade_account().await?;
        self.account_token(&names::upgrade_account(&self.reference), Some(audience))
            .await
    }

    /// Requests a token for an existing ServiceAccount. If `audience` is `None`, the token is for
    /// the API server.
    pub(crate) async fn account_token(
        &self,
        account: &str,
        audience: Option<&str>,
    ) -> Result<SecretString, PortError> {
        #[derive(Deserialize)]
        struct Answer<'a> {
            #[serde(borrow)]
            status: Status<'a>,
        }
        #[derive(Deserialize)]
        struct Status<'a> {
            token: &'a str,
        }
        let what = format!("token for serviceaccount {account}");
        let body = json!({
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "spec": { "audiences": Vec::from_iter(audience), "expirationSeconds": TOKEN_SECONDS },
        });
        let path = core_path(&self.reference.namespace, "serviceaccounts", account);
        let request = Request::post(format!("{path}/token"))
            .header(http::header::ACCEPT, "application/json")
            .header(http::header::CONTENT_TYPE, "application/json")
            .body(body.to_string().into_bytes())
            .map_err(|error| port_error(&what, kube::Error::HttpError(error)))?;
        let text = wire::secret_text(&self.own, &what, request).await?;
        // Drop the parser's message, which may quote the token.
        serde_json::from_str::<Answer<'_>>(text.expose_secret())
            .map(|answer| SecretString::from(answer.status.token))
            .map_err(|_| PortError::other(format!("{what}: the response contains no token")))
    }

    /// Returns the cluster's CA certificates as PEM.
    ///
    /// # Errors
    ///
    /// The Secret cannot be read, or has no `ca.crt` key.
    pub async fn ca_bundle(&self) -> Result<Vec<u8>, PortError> {
        let secret = format!("{}-tls-ca", self.reference.name);
        wire::secret_key(&self.own, &self.reference.namespace, &secret, "ca.crt").await
    }

    pub(super) async fn read_config(&self, cluster: &Cluster) -> Result<String, PortError> {
        let name = cluster.config_map();
        let what = format!("configmap {name}");
        let path = core_path(&self.reference.namespace, "configmaps", &name);
        let key = self.layout().config.key();
        wire::get::<ConfigMap>(&self.own, &what, &path)
            .await?
            .ok_or_else(|| PortError::NotFound(what.clone()))?
            .data
            .and_then(|mut data| {
                // From 0.8, the operator's key has a digest. `Launch` follows each pod's volume.
                let has_digest = |it: &String| it.starts_with("config-");
                data.remove(key)
                    .or_else(|| data.into_iter().find(|it| has_digest(&it.0)).map(|it| it.1))
            })
            .ok_or_else(|| PortError::NotFound(format!("key {key} of {what}")))
    }
}
