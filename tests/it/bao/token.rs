//! The OpenBao token: login, renewal, denial, revocation and redaction.

use std::time::Duration;

use baoctl::{
    bao::TokenSource,
    ports::{BaoNodes, PortError},
};

use crate::support::bao_fixtures::{
    CANARY_JWT, CANARY_TOKEN, Client, Reply, Scratch, Script, StoppedClock, answer, by_login,
    by_token, denied, errors, pod, recorded, valid_token,
};

const TOKEN: &str = "x-vault-request=true x-vault-token=s.canary-token-4711";
const LOGIN: &str = "openbao-0 POST /v1/auth/jwt-operator/login content-type=application/json \
                     x-vault-request=true {\"role\":\"upgrade\",\"jwt\":\"eyJ.canary-jwt-4711\"}";

#[tokio::test]
async fn a_login_returns_the_policies_ttl_and_capabilities_of_the_token() {
    let script = Script::default();
    script.then([
        recorded("2.7.2", "jwt-login"),
        recorded("2.7.2", "capabilities-self"),
    ]);
    let client = by_login(&script, &StoppedClock::default());
    let paths = ["sys/step-down", "sys/seal", "sys/unheard-of"];
    let login = client.login(&pod(0), &paths).await.expect("a login");
    assert_eq!(login.policies, ["default", "upgrade"]);
    assert_eq!(login.ttl_s, 900);
    assert_eq!(
        login.source,
        "TokenRequest for upgrade, login at auth/jwt-operator as upgrade"
    );
    let may = |path: &str, may: &[&str]| {
        (
            path.to_owned(),
            may.iter().map(ToString::to_string).collect::<Vec<_>>(),
        )
    };
    assert_eq!(
        login.capabilities,
        [
            may("sys/step-down", &["sudo", "update"]),
            may("sys/seal", &["deny"]),
            may("sys/unheard-of", &[])
        ]
    );
    let seen = script.seen();
    assert_eq!(seen[0], LOGIN);
    assert_eq!(
        seen[1],
        format!(
            "openbao-0 POST /v1/sys/capabilities-self content-type=application/json {TOKEN} {}",
            r#"{"paths":["sys/step-down","sys/seal","sys/unheard-of"]}"#
        ),
    );
    script.then([answer(204, "")]);
    client.revoke().await;
    client.revoke().await;
    assert_eq!(
        script.seen(),
        [format!("openbao-0 POST /v1/auth/token/revoke-self {TOKEN}")]
    );
}

#[tokio::test]
async fn a_user_supplied_token_is_looked_up_and_never_revoked() {
    let script = Script::default();
    script.then([
        recorded("2.6.2", "jwt-lookup-self"),
        recorded("2.6.2", "capabilities-self"),
    ]);
    let client = by_token(&script);
    let login = client
        .login(&pod(0), &["sys/step-down"])
        .await
        .expect("a login");
    assert_eq!((login.source.as_str(), login.ttl_s), ("--token-file", 895));
    client.revoke().await;
    assert_eq!(
        script.seen()[0],
        format!("openbao-0 GET /v1/auth/token/lookup-self {TOKEN}")
    );
}

#[tokio::test]
async fn the_error_for_an_expired_token_names_its_source() {
    let script = Script::default();
    script.then([recorded("2.6.2", "jwt-lookup-self"), answer(204, "")]);
    let client = by_token(&script);
    client.step_down(&pod(0)).await.expect("queued");
    let denied = || errors(403, "permission denied");
    script.then([denied(), denied(), denied(), denied()]);
    let error = client.step_down(&pod(0)).await.expect_err("it ended");
    assert_eq!(
        error.to_string(),
        "forbidden: the token (--token-file) is invalid or has expired"
    );
}

#[tokio::test]
async fn a_root_token_is_refused_before_it_is_used() {
    let script = Script::default();
    script.then([answer(200, r#"{"data":{"policies":["root"],"ttl":0}}"#)]);
    let result = by_token(&script).step_down(&pod(0)).await;
    let error = result.expect_err("root").to_string();
    assert!(
        error.starts_with("forbidden: baoctl does not accept a root token"),
        "{error}"
    );
    assert_eq!(script.seen().len(), 1);
}

async fn logged_in(script: &Script, clock: &StoppedClock) -> Client {
    let client = by_login(script, clock);
    script.then([recorded("2.7.2", "jwt-login"), answer(204, "")]);
    client.step_down(&pod(0)).await.expect("queued");
    assert_eq!(script.seen().len(), 2);
    client
}

#[tokio::test]
async fn a_login_is_repeated_at_two_thirds_of_the_token_ttl() {
    let script = Script::default();
    let clock = StoppedClock::default();
    let client = logged_in(&script, &clock).await;
    clock.advance(Duration::from_secs(599));
    script.then([answer(204, "")]);
    client.step_down(&pod(0)).await.expect("queued");
    assert_eq!(script.seen().len(), 1);

    clock.advance(Duration::from_secs(1));
    script.then([recorded("2.7.2", "jwt-login"), answer(204, "")]);
    client.step_down(&pod(0)).await.expect("queued");
    assert_eq!(script.seen()[0], LOGIN);
    // The old and the new token are still valid, so both are revoked.
    script.then([answer(204, ""), Reply::Broken]);
    client.revoke().await;
    assert_eq!(script.seen().len(), 2);
}

#[tokio::test]
async fn after_a_failed_relogin_the_old_token_is_used_until_it_expires() {
    let script = Script::default();
    let clock = StoppedClock::default();
    let client = logged_in(&script, &clock).await;
    clock.advance(Duration::from_secs(600));
    script.then([errors(500, "local node not active"), answer(204, "")]);
    client.step_down(&pod(0)).await.expect("queued");
    clock.advance(Duration::from_secs(300));
    script.then([errors(500, "local node not active")]);
    assert!(client.step_down(&pod(0)).await.is_err());
    script.seen();
}

#[tokio::test]
async fn an_expired_token_triggers_at_most_one_login_per_minute() {
    let script = Script::default();
    let clock = StoppedClock::default();
    let client = logged_in(&script, &clock).await;
    let denied = || errors(403, "permission denied");
    script.then([denied(), denied(), recorded("2.7.2", "jwt-login"), denied()]);
    let result = client.step_down(&pod(0)).await;
    assert!(matches!(result, Err(PortError::Forbidden(_))));
    let seen = script.seen();
    assert!(seen[1].contains("sys/internal/ui/mounts"), "{seen:?}");
    assert_eq!(seen[2], LOGIN);
    // The new token was also denied, so the client waits before it logs in again.
    script.then([denied()]);
    client.step_down(&pod(0)).await.expect_err("denied");
    assert_eq!(script.seen().len(), 1);
    clock.advance(Duration::from_secs(60));
    script.then([denied(), denied(), recorded("2.7.2", "jwt-login")]);
    script.then([answer(204, "")]);
    client.step_down(&pod(0)).await.expect("queued");
}

#[tokio::test]
async fn a_token_that_lacks_the_capability_is_kept() {
    let script = Script::default();
    let clock = StoppedClock::default();
    let client = logged_in(&script, &clock).await;
    script.then(denied());
    let error = client.step_down(&pod(0)).await.expect_err("denied");
    assert!(error.to_string().contains(r#"path "sys/step-down""#));
    assert_eq!(script.seen().len(), 2);
}

#[tokio::test]
async fn a_token_that_may_not_revoke_itself_stays_in_use() {
    let script = Script::default();
    let clock = StoppedClock::default();
    let client = logged_in(&script, &clock).await;
    script.then([errors(403, "permission denied"), answer(204, "")]);
    client.revoke().await;
    client.step_down(&pod(0)).await.expect("queued");
    assert!(!script.seen().contains(&LOGIN.to_owned()));
}

/// These error messages come from OpenBao 2.6.2 and 2.7.2.
#[tokio::test]
async fn a_refused_login_names_its_cause() {
    let invalid = |text: &str| vec![errors(400, &format!("error validating token: {text}"))];
    let forbidden = |text| errors(403, text);
    let cases = [
        (
            vec![errors(
                400,
                r#"error validating claims: claim "sub" does not match any associated bound claim values"#,
            )],
            "another ServiceAccount",
        ),
        (
            invalid("error verifying token signature: fetching keys oidc: get keys failed: 503"),
            "could not download the signing keys",
        ),
        (
            invalid("invalid subject (sub) claim"),
            "another ServiceAccount",
        ),
        (
            invalid("invalid audience (aud) claim"),
            "another JWT audience",
        ),
        (invalid("invalid issuer (iss) claim"), "another JWT issuer"),
        (
            invalid(
                "error verifying token signature: no known key successfully validated the token \
                 signature",
            ),
            "does not know the key",
        ),
        (
            invalid("invalid expiration time (exp) claim"),
            "has expired",
        ),
        (
            vec![errors(400, r#"role "upgrade" could not be found"#)],
            "does not exist",
        ),
        (
            vec![errors(400, r#"invalid role name "upgrade""#)],
            "does not exist",
        ),
        (
            vec![errors(400, "could not load configuration")],
            "not configured",
        ),
        (
            vec![forbidden("namespace not authorized")],
            "another ServiceAccount",
        ),
        (
            vec![
                forbidden("permission denied"),
                forbidden("permission denied"),
            ],
            "no auth method is mounted at auth/jwt-operator",
        ),
        (
            vec![forbidden("permission denied"), errors(400, "missing role")],
            "Kubernetes API server",
        ),
    ];
    for (replies, cause) in cases {
        let script = Script::default();
        script.then(replies);
        let client = by_login(&script, &StoppedClock::default());
        let error = client.login(&pod(0), &[]).await.expect_err("refused");
        assert!(error.to_string().contains(cause), "{error}");
        script.seen();
    }
}

#[tokio::test]
async fn a_probe_write_falls_back_to_response_wrapping_if_token_renewal_is_refused() {
    let denied = || errors(403, "1 error occurred: permission denied");
    let alive = valid_token;
    let renewals = [
        vec![errors(400, "batch tokens cannot be renewed")],
        vec![errors(400, "lease is not renewable")],
        vec![denied(), alive()],
    ];
    for refused in renewals {
        let script = Script::default();
        let clock = StoppedClock::default();
        let client = logged_in(&script, &clock).await;
        let sent = refused.len();
        script.then(refused);
        script.then([answer(200, r#"{"wrap_info":{"ttl":1}}"#)]);
        client.touch(&pod(0)).await.expect("an entry");
        let seen = script.seen();
        assert_eq!(seen.len(), sent + 1);
        assert!(
            seen[0].contains("PUT /v1/auth/token/renew-self"),
            "{seen:?}"
        );
        let wrap = seen.last().expect("a request");
        assert!(wrap.contains("PUT /v1/sys/wrapping/wrap"), "{wrap}");
        assert!(wrap.contains("x-vault-wrap-ttl=1s"), "{wrap}");
        // The client remembers that renewal was refused and does not try it again.
        script.then([answer(200, r#"{"wrap_info":{"ttl":1}}"#)]);
        client.touch(&pod(0)).await.expect("an entry");
        assert_eq!(script.seen().len(), 1);
    }
    let script = Script::default();
    let clock = StoppedClock::default();
    let client = logged_in(&script, &clock).await;
    script.then([denied(), alive(), denied(), alive()]);
    script.then([answer(200, r#"{"wrap_info":{"ttl":1}}"#)]);
    client.touch(&pod(0)).await.expect("an entry");
    let read = script.seen().pop().expect("a request");
    assert!(read.contains("GET /v1/sys/storage/raft/autopilot/state"));
    assert!(read.contains("x-vault-wrap-ttl=1s"), "{read}");
    script.then([denied(), alive()]);
    let refused = client.touch(&pod(0)).await;
    assert!(
        matches!(refused, Err(PortError::Forbidden(_))),
        "{refused:?}"
    );
    // A 503 is unrelated to the token's permissions, so it triggers no fallback.
    script.then([errors(503, "Vault is sealed")]);
    assert!(client.touch(&pod(0)).await.is_err());
    assert_eq!(script.seen().len(), 3);
}

#[tokio::test]
async fn no_error_shows_a_token() {
    let mut texts = Vec::new();
    let logins = [
        answer(
            200,
            &format!(r#"{{"auth":{{"client_token":"{CANARY_TOKEN}","policies":"x"}}}}"#),
        ),
        answer(
            200,
            &format!(r#"{{"auth":{{"client_token":["{CANARY_TOKEN}"]}}}}"#),
        ),
        answer(200, &format!(r#"{{"auth":"{CANARY_TOKEN}"}}"#)),
        answer(200, &format!("\"{CANARY_TOKEN}\"")),
        answer(200, r#"{"auth":{"client_token":"","mfa_requirement":{}}}"#),
        answer(500, &format!("{{\"auth\":\"{CANARY_TOKEN}\"}}")),
        errors(400, "error validating token: expired"),
        Reply::Broken,
    ];
    for reply in logins {
        let script = Script::default();
        script.then([reply]);
        let client = by_login(&script, &StoppedClock::default());
        let error = client.step_down(&pod(0)).await.expect_err("no login");
        texts.extend([format!("{error:?}"), error.to_string()]);
    }
    let script = Script::default();
    script.then([
        recorded("2.7.2", "jwt-login"),
        recorded("2.7.2", "capabilities-self"),
    ]);
    let client = by_login(&script, &StoppedClock::default());
    let login = client
        .login(&pod(0), &["sys/step-down"])
        .await
        .expect("a login");
    texts.push(format!("{login:?}"));
    texts.push(serde_json::to_string(&login).expect("json"));
    script.then([errors(500, "x")]);
    texts.push(format!("{:?}", client.step_down(&pod(0)).await));
    for text in texts {
        assert!(
            !text.contains(CANARY_TOKEN) && !text.contains(CANARY_JWT),
            "{text}"
        );
    }
}

#[tokio::test]
async fn a_token_with_invalid_header_characters_is_rejected_without_being_printed() {
    let script = Script::default();
    let source = TokenSource::Given {
        token: format!("{CANARY_TOKEN}\n").into(),
        source: "--token-file".to_owned(),
    };
    let client = Client::new(script, StoppedClock::default(), source);
    let error = client.step_down(&pod(0)).await.expect_err("no header");
    assert_eq!(
        error.to_string(),
        "rejected: the token contains characters that are not valid in an HTTP header"
    );
}

fn lookup(ttl: u64, renewable: bool) -> Reply {
    let data = serde_json::json!({ "policies": ["a"], "ttl": ttl, "creation_ttl": ttl, "renewable": renewable });
    answer(200, &serde_json::json!({ "data": data }).to_string())
}

#[tokio::test]
async fn a_token_that_is_about_to_expire_is_renewed_if_it_can_be() {
    let renewed = r#"{"auth":{"client_token":"t","policies":["a"],"lease_duration":3600}}"#;
    for (renewable, ttl) in [(true, 3600), (false, 20)] {
        let script = Script::default();
        script.then([lookup(20, renewable)]);
        if renewable {
            script.then([answer(200, renewed)]);
        }
        script.then([recorded("2.6.2", "capabilities-self")]);
        let login = by_token(&script)
            .login(&pod(0), &[])
            .await
            .expect("a login");
        assert_eq!((login.ttl_s, login.is_repeated), (ttl, false));
        assert_eq!(
            script
                .seen()
                .iter()
                .any(|it| it.contains(r#"{"increment":3600}"#)),
            renewable
        );
    }
}

#[tokio::test]
async fn a_token_file_is_read_again_after_a_denial() {
    let script = Script::default();
    let scratch = Scratch::new("token-file");
    let file = scratch.0.join("token");
    std::fs::write(&file, "old").expect("written");
    let source = TokenSource::File {
        token: "old".into(),
        file: file.clone(),
    };
    let client = Client::new(script.clone(), StoppedClock::default(), source);
    script.then([lookup(0, false), answer(204, "")]);
    client.step_down(&pod(0)).await.expect("queued");
    std::fs::write(&file, "new\n").expect("written");
    script.then([
        errors(403, "permission denied"),
        lookup(0, false),
        answer(204, ""),
    ]);
    client.step_down(&pod(0)).await.expect("queued");
    assert!(
        script
            .seen()
            .last()
            .is_some_and(|it| it.ends_with("x-vault-token=new"))
    );
}

#[tokio::test]
async fn the_users_token_replaces_a_refused_login_and_is_not_revoked() {
    let script = Script::default();
    let mut client = by_login(&script, &StoppedClock::default());
    client.keep_spare(Some(TokenSource::Given {
        token: "own".into(),
        source: "VAULT_TOKEN".to_owned(),
    }));
    script.then([
        errors(400, r#"role "upgrade" could not be found"#),
        lookup(0, false),
        recorded("2.6.2", "capabilities-self"),
    ]);
    assert_eq!(
        client.login(&pod(0), &[]).await.expect("a login").source,
        "VAULT_TOKEN"
    );
    client.revoke().await;
    assert_eq!(script.seen().len(), 3);
}

#[tokio::test]
async fn login_detects_a_root_token_with_a_single_lookup() {
    let script = Script::default();
    script.then([answer(
        200,
        r#"{"data":{"policies":["root"],"ttl":20,"renewable":true}}"#,
    )]);
    assert!(
        by_token(&script)
            .login(&pod(0), &[])
            .await
            .expect("a login")
            .is_root()
    );
    assert_eq!(script.seen().len(), 1);
}
