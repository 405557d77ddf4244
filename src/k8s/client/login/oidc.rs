//! Refreshes the ID token of the kubeconfig's `oidc` auth provider.
//!
//! kube's implementation is not used: it ignores the provider's CA and the proxy, and does not
//! store a rotated refresh token, which would log the user out of kubectl.

use std::{collections::HashMap, time::Duration};

use http::{
    Request, StatusCode, Uri,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use http_body_util::{BodyExt as _, Limited};
use jiff::Timestamp;
use kube::{Config, client::Body};
use secrecy::SecretString;
use serde_json::Value;
use tokio::time::timeout;

use super::oidc_store::{ID_TOKEN, REFRESH_TOKEN, Store};
use crate::{
    input::Limit,
    k8s::client::{
        configuration::{UserOrigin, certificates},
        connector::{Connector, basic_auth},
        errors::{chain, clean},
        kubeconfig, proxy,
    },
};

const TIMEOUT: Duration = Duration::from_secs(30);
/// A token is refreshed this long before it expires.
const MARGIN: Duration = Duration::from_secs(10);

pub(super) struct Oidc {
    settings: HashMap<String, String>,
    store: Store,
}

impl Oidc {
    pub(super) fn new(settings: HashMap<String, String>, origin: UserOrigin) -> Self {
        let store = Store::new(origin, settings.clone());
        Self { settings, store }
    }

    /// Returns the ID token and the time at which to refresh it next. First refreshes a token that
    /// is missing or about to expire. Also refreshes a rejected token, if there is a refresh token.
    pub(super) async fn token(
        &mut self,
        mut is_rejected: bool,
    ) -> Result<(SecretString, Option<Timestamp>), String> {
        // Reload the settings, because kubectl may have used and replaced the refresh token.
        if let Some(settings) = self.store.changed_settings() {
            is_rejected &= settings.get(ID_TOKEN) == self.settings.get(ID_TOKEN);
            self.settings = settings;
        }
        let is_due = |token| refresh_time(token).is_some_and(|at| at <= Timestamp::now());
        let can_refresh = self.setting(REFRESH_TOKEN).is_ok();
        if self.setting(ID_TOKEN).map_or(true, is_due) || (is_rejected && can_refresh) {
            let refreshed = timeout(TIMEOUT, self.refresh()).await;
            refreshed
                .unwrap_or_else(|_| Err(format!("timed out after {} s", TIMEOUT.as_secs())))
                .map_err(|error| format!("cannot refresh the expired OIDC token: {error}"))?;
        }
        let token = self.setting(ID_TOKEN)?;
        Ok((token.into(), refresh_time(token)))
    }

    fn setting(&self, name: &str) -> Result<&str, String> {
        let value = self.settings.get(name).filter(|value| !value.is_empty());
        let value = value.ok_or_else(|| format!("the kubeconfig has no {name}"))?;
        Ok(value)
    }

    async fn refresh(&mut self) -> Result<(), String> {
        let refresh_token = self.setting(REFRESH_TOKEN)?;
        let issuer = self.setting("idp-issuer-url")?.trim_end_matches('/');
        let discovery = Request::get(format!("{issuer}/.well-known/openid-configuration"));
        let (status, metadata) = self.send(discovery, String::new()).await?;
        let endpoint = metadata["token_endpoint"].as_str();
        let endpoint = endpoint.ok_or_else(|| refused("a token endpoint", status, &metadata))?;
        let (status, tokens) = self.redeem(endpoint, refresh_token).await?;
        for (setting, field) in [(ID_TOKEN, "id_token"), (REFRESH_TOKEN, "refresh_token")] {
            if let Some(token) = tokens[field].as_str().filter(|token| !token.is_empty()) {
                self.settings.insert(setting.to_owned(), token.to_owned());
            }
        }
        if let Err(error) = self.store.save(&self.settings) {
            tracing::warn!(
                "could not store the refreshed OIDC tokens, so you may have to log in again after \
                 this command: {error}"
            );
        }
        match tokens["id_token"] {
            Value::String(_) => Ok(()),
            _ => Err(refused("an ID token", status, &tokens)),
        }
    }

    /// Exchanges the refresh token for new tokens. Providers expect the client's credentials either
    /// in a header or in the form, so both are tried.
    async fn redeem(&self, endpoint: &str, token: &str) -> Result<(StatusCode, Value), String> {
        let id = self.setting("client-id")?;
        let secret = self.setting("client-secret").ok();
        let post =
            || Request::post(endpoint).header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let mut fields = vec![("grant_type", "refresh_token"), ("refresh_token", token)];
        let encode = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect();
        let (user, password): (String, String) = (encode(id), encode(secret.unwrap_or_default()));
        if let Some(header) = basic_auth(&user, &password) {
            let request = post().header(AUTHORIZATION, header);
            let (status, response) = self.send(request, form(&fields)).await?;
            if status.is_success() {
                return Ok((status, response));
            }
        }
        fields.push(("client_id", id));
        fields.extend(secret.map(|secret| ("client_secret", secret)));
        self.send(post(), form(&fields)).await
    }

    async fn send(
        &self,
        request: http::request::Builder,
        body: String,
    ) -> Result<(StatusCode, Value), String> {
        let request = request.body(Body::from(body.into_bytes()));
        let request = request.map_err(|_| "the identity provider's URL is not valid")?;
        let pool = self.connector(request.uri())?.pool(None);
        let response = pool.request(request).await.map_err(|error| chain(&error))?;
        let status = response.status();
        let body = Limited::new(response.into_body(), Limit::LOGIN_RESPONSE.bytes());
        let body = body.collect().await.map_err(|error| chain(&*error))?;
        let json = serde_json::from_slice(&body.to_bytes());
        Ok((status, json.unwrap_or_default()))
    }

    fn connector(&self, address: &Uri) -> Result<Connector, String> {
        if address.scheme_str() != Some("https") && !proxy::is_local(address) {
            return Err("the identity provider does not use TLS".to_owned());
        }
        let authority = kubeconfig::pem(
            "idp-certificate-authority",
            self.setting("idp-certificate-authority-data").ok(),
            self.setting("idp-certificate-authority").ok(),
        )?;
        let mut config = Config::new(address.clone());
        config.root_cert = authority.as_deref().map(certificates).transpose()?;
        config.proxy_url = proxy::select(None, address)?;
        Connector::new(&config)
    }
}

fn form(fields: &[(&str, &str)]) -> String {
    let mut form = form_urlencoded::Serializer::new(String::new());
    form.extend_pairs(fields).finish()
}

/// Builds the message for a response that lacks `wanted`. It quotes only the error code, because
/// the description can contain the refresh token.
fn refused(wanted: &str, status: StatusCode, response: &Value) -> String {
    let code = response["error"].as_str().map(clean);
    let code = code.map_or_default(|code| format!(", {code}"));
    format!("the identity provider did not return {wanted} ({status}{code})")
}

/// The time shortly before the token expires, or `None` if it is not a JWT with an expiry time.
fn refresh_time(token: &str) -> Option<Timestamp> {
    let claims = crate::input::jwt_claims(token)?;
    let expires = Duration::try_from_secs_f64(claims["exp"].as_f64()?).ok()?;
    let due = expires.saturating_sub(MARGIN);
    Timestamp::UNIX_EPOCH.checked_add(due).ok()
}
