//! The production transport against real sockets on the loopback.

use std::time::Duration;

use baoctl::{
    bao::{Identity, NoIdentity, NoTrust, Security, Transport, Trust},
    model::{names::PodName, server::certificate::ServerCertificate},
    ports::{Clock, PortError},
};
use futures::StreamExt;
use http::{Method, StatusCode};

use crate::support::{
    bao_fixtures::{incarnation, pod},
    bao_server::{Does, Server, authority, request},
};

const OK: &str = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}";

#[tokio::test]
async fn a_connection_is_kept_between_requests() {
    let server = Server::new(&[Does::Answer(OK); 3]).await;
    let client = server.client();
    for method in [Method::GET, Method::PUT, Method::GET] {
        assert_eq!(client.call(&pod(0), method).await, Ok(StatusCode::OK));
    }
    let seen = server.seen();
    assert_eq!(
        seen[0],
        (
            1,
            "GET /v1/sys/health HTTP/1.1 host: openbao-0.openbao.ns.svc:8200".to_owned()
        )
    );
    assert!(
        seen.iter().all(|(connection, _)| *connection == 1),
        "{seen:?}"
    );
    let named = ["openbao-0", "green-0"].map(|name| PodName(name.to_owned()));
    let certificate = client.transport.certificate(&pod(0), &named).await;
    let expected = ServerCertificate {
        expires: "2051-02-03T00:00:00Z".parse().expect("a time"),
        not_for: vec![PodName("green-0".to_owned())],
    };
    assert_eq!(certificate, Ok(expected));
    assert_eq!(client.dials.get(), 1);
}

#[tokio::test]
async fn concurrent_requests_share_a_connection() {
    let server = Server::new(&[Does::Answer(OK); 2]).await;
    let client = server.client();
    let pod = pod(0);
    let ask = || client.call(&pod, Method::GET);
    let answers = futures::join!(ask(), ask());
    assert_eq!(answers, (Ok(StatusCode::OK), Ok(StatusCode::OK)));
    assert_eq!(client.dials.get(), 1);
}

#[tokio::test]
async fn a_recreated_pod_gets_a_new_connection() {
    let server = Server::new(&[Does::Answer(OK); 2]).await;
    let client = server.client();
    for uid in ["1", "2"] {
        let answer = client.call(&incarnation(0, uid), Method::GET).await;
        assert_eq!(answer, Ok(StatusCode::OK));
    }
    assert_eq!(client.dials.get(), 2);
}

#[tokio::test]
async fn a_certificate_from_another_ca_is_rejected() {
    let server = Server::new(&[]).await;
    let error = server.trusting(&authority().pem()).get().await;
    let error = error.expect_err("another ca").to_string();
    assert!(error.contains("certificate failed verification"), "{error}");
    // Both CAs have the same subject name, so verification fails on the signature.
    assert!(error.contains("BadSignature"), "{error}");
}

#[tokio::test]
async fn a_certificate_for_another_server_is_rejected() {
    let server = Server::start("openbao-1.openbao.ns.svc", &[]).await;
    let error = server
        .client()
        .get()
        .await
        .expect_err("another name")
        .to_string();
    assert!(error.contains("certificate failed verification"), "{error}");
    assert!(server.seen().is_empty());
}

#[tokio::test]
async fn a_redirect_is_not_followed() {
    let script = &[Does::Answer(
        "HTTP/1.1 307 Temporary Redirect\r\nlocation: https://127.0.0.1:1/\r\ncontent-length: \
         0\r\n\r\n",
    )];
    let server = Server::new(script).await;
    assert_eq!(
        server.client().get().await,
        Ok(StatusCode::TEMPORARY_REDIRECT)
    );
    assert_eq!(server.seen().len(), 1);
}

#[tokio::test]
async fn the_connection_of_a_cancelled_request_is_not_reused() {
    let server = Server::new(&[Does::Answer(OK), Does::Hang, Does::Answer(OK)]).await;
    let client = server.client();
    assert_eq!(client.get().await, Ok(StatusCode::OK));
    let pod = pod(0);
    let mut hanging = Box::pin(client.call(&pod, Method::GET));
    while server.seen().len() < 2 {
        assert!(futures::poll!(&mut hanging).is_pending());
        tokio::task::yield_now().await;
    }
    drop(hanging);
    assert_eq!(client.get().await, Ok(StatusCode::OK));
    let connections: Vec<_> = server.seen().iter().map(|(number, _)| *number).collect();
    assert_eq!(connections, [1, 1, 2]);
}

#[tokio::test]
async fn a_dead_connection_is_reopened_for_a_get() {
    let server = Server::new(&[Does::Answer(OK), Does::Close, Does::Answer(OK)]).await;
    let client = server.client();
    assert_eq!(client.get().await, Ok(StatusCode::OK));
    assert_eq!(client.get().await, Ok(StatusCode::OK));
    let connections: Vec<_> = server.seen().iter().map(|(number, _)| *number).collect();
    assert_eq!(connections, [1, 1, 2]);
}

#[tokio::test]
async fn a_get_is_tried_at_most_twice() {
    let server = Server::new(&[Does::Answer(OK), Does::Close, Does::Close]).await;
    let client = server.client();
    assert_eq!(client.get().await, Ok(StatusCode::OK));
    assert!(matches!(client.get().await, Err(PortError::NoAnswer(_))));
    assert_eq!(server.seen().len(), 3);
}

#[tokio::test]
async fn a_put_or_post_is_never_sent_twice() {
    for method in [Method::PUT, Method::POST] {
        let server = Server::new(&[Does::Answer(OK), Does::Close]).await;
        let client = server.client();
        assert_eq!(client.get().await, Ok(StatusCode::OK));
        let result = client.call(&pod(0), method).await;
        assert!(matches!(result, Err(PortError::NoAnswer(_))), "{result:?}");
        assert_eq!(server.seen().len(), 2);
    }
}

#[tokio::test]
async fn a_failed_dial_is_not_repeated_within_a_second() {
    let server = Server::new(&[Does::Answer(OK)]).await;
    let client = server.trusting(&authority().pem());
    assert!(client.get().await.is_err());
    let error = client.get().await.expect_err("too early");
    assert!(
        error
            .to_string()
            .starts_with("no response: waiting to reconnect: "),
        "{error}"
    );
    assert_eq!(client.dials.get(), 1);
    // The backoff does not apply to a recreated pod, and it expires after one second.
    assert!(
        client
            .call(&incarnation(0, "2"), Method::GET)
            .await
            .is_err()
    );
    assert_eq!(client.dials.get(), 2);
    client.clock.advance(Duration::from_secs(1));
    assert!(
        client
            .call(&incarnation(0, "2"), Method::GET)
            .await
            .is_err()
    );
    assert_eq!(client.dials.get(), 3);
}

#[tokio::test]
async fn the_next_request_reuses_the_pending_dial_of_a_cancelled_request() {
    let server = Server::new(&[Does::Answer(OK)]).await;
    let client = server.client();
    let pod = pod(0);
    let mut dialling = Box::pin(client.call(&pod, Method::GET));
    assert!(futures::poll!(&mut dialling).is_pending());
    drop(dialling);
    client.clock.advance(Duration::from_secs(2));
    assert_eq!(client.get().await, Ok(StatusCode::OK));
    assert_eq!(client.dials.get(), 1);
    assert_eq!(server.seen().len(), 1);
}

#[tokio::test]
async fn a_hanging_dial_is_reported_as_slow_and_times_out_after_20_seconds() {
    // This listener accepts connections and never responds.
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0")
        .await
        .expect("a port");
    let server = Server::new(&[]).await;
    let client = server.dialling(listener.local_addr().expect("an address"));
    let pod = pod(0);
    let mut first = Box::pin(client.call(&pod, Method::GET));
    let _accepted = loop {
        assert!(futures::poll!(&mut first).is_pending());
        if let Some(accepted) = futures::FutureExt::now_or_never(listener.accept()) {
            break accepted;
        }
        tokio::task::yield_now().await;
    };
    client.clock.advance(Duration::from_secs(2));
    drop(first);
    for (age, said) in [
        (
            2,
            "the connection is slow, or the server hangs: still connecting after 2.0 s",
        ),
        (
            16,
            "the connection is slow, or the server hangs: still connecting after 16.0 s",
        ),
        (20, "the connection timed out after 20 s"),
    ] {
        let now = client.clock.monotonic();
        client
            .clock
            .advance(Duration::from_secs(age).saturating_sub(now));
        let mut next = Box::pin(client.get());
        assert!(futures::poll!(&mut next).is_pending());
        client.clock.advance(Duration::from_millis(300));
        let error = next.await.expect_err("nobody answers").to_string();
        assert_eq!(error, format!("no response: {said}"));
        assert_eq!(client.dials.get(), 1);
    }
    let error = client.get().await.expect_err("too early").to_string();
    assert_eq!(
        error,
        "no response: waiting to reconnect: no response: the connection timed out after 20 s"
    );
}

#[tokio::test]
async fn a_response_larger_than_4_mib_is_rejected() {
    let server = Server::new(&[Does::Answer(
        "HTTP/1.1 200 OK\r\ncontent-length: 5000000\r\n\r\n",
    )])
    .await;
    let error = server.client().get().await.expect_err("too long");
    assert_eq!(
        error.to_string(),
        "the response is larger than 4194304 bytes"
    );
}

#[tokio::test]
async fn a_truncated_streamed_body_returns_an_error() {
    const HEAD: &str = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";
    const WHOLE: &str =
        "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n";
    const PART: &str = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\nabc\r\n";
    let server = Server::new(&[Does::Answer(WHOLE), Does::Part(PART), Does::Part(HEAD)]).await;
    let client = server.client();
    for (pieces, whole) in [(1, true), (1, false), (0, false)] {
        let response = client.transport.open(&pod(0), request(Method::GET)).await;
        let items: Vec<_> = response.expect("a head").into_body().collect().await;
        let good = items.iter().filter(|item| item.is_ok()).count();
        assert_eq!((good, items.len() == good), (pieces, whole), "{items:?}");
    }
    // Each download opens its own connection.
    assert_eq!(client.dials.get(), 3);
}

#[test]
fn a_ca_bundle_without_a_valid_certificate_is_rejected() {
    assert_eq!(Trust::from_pem(b"").err(), Some(NoTrust::Empty));
    let broken = b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
    assert!(matches!(
        Trust::from_pem(broken),
        Err(NoTrust::Unreadable(_))
    ));
}

#[tokio::test]
async fn mutual_tls_succeeds_only_with_a_trusted_client_certificate() {
    let server = Server::demanding(&[Does::Answer(OK); 2]).await;
    let named = |identity| Security::Tls {
        trust: server.trust(),
        server_name: None,
        identity,
    };
    let error = server.spoken_to(named(None)).get().await;
    let error = error.expect_err("no certificate").to_string();
    assert!(error.contains("--client-cert FILE"), "{error}");
    let [certificate, key] = &server.client;
    let identity = Identity::from_pem(certificate.as_bytes(), key.as_bytes()).expect("a pair");
    let client = server.spoken_to(named(Some(identity)));
    assert_eq!(client.call(&pod(0), Method::GET).await, Ok(StatusCode::OK));
    // The server rejects a client certificate from another CA.
    let [certificate, key] = crate::support::bao_server::identity(&authority());
    let identity = Identity::from_pem(certificate.as_bytes(), key.as_bytes()).expect("a pair");
    let error = server.spoken_to(named(Some(identity))).get().await;
    assert!(error.is_err(), "{error:?}");
    assert_eq!(server.seen().len(), 1, "{:?}", server.seen());
}

#[test]
fn an_invalid_client_certificate_and_an_invalid_key_have_distinct_errors() {
    let [certificate, key] = crate::support::bao_server::identity(&authority());
    let read = |certificate: &str, key: &str| {
        Identity::from_pem(certificate.as_bytes(), key.as_bytes()).map(drop)
    };
    assert_eq!(read(&certificate, &key), Ok(()));
    assert_eq!(read("nothing", &key), Err(NoIdentity::Certificate));
    assert_eq!(read(&certificate, "nothing"), Err(NoIdentity::Key));
    let encrypted =
        "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
    assert_eq!(read(&certificate, encrypted), Err(NoIdentity::Key));
}

#[tokio::test]
async fn a_listener_without_tls_is_reachable_only_with_plain_http() {
    let server = Server::plain(&[Does::Answer(OK); 1]).await;
    let client = server.spoken_to(Security::Plain);
    assert_eq!(client.call(&pod(0), Method::GET).await, Ok(StatusCode::OK));
    let error = client.transport.certificate(&pod(0), &[]).await;
    let error = error.expect_err("no certificate").to_string();
    assert!(error.contains("does not use TLS"), "{error}");
    // A client that expects TLS sends no request to this listener.
    let error = server.client().get().await.expect_err("no tls").to_string();
    assert!(error.contains("does not use TLS"), "{error}");
    assert_eq!(server.seen().len(), 1);
}

#[tokio::test]
async fn plain_http_is_used_only_if_allowed_and_the_pod_has_no_tls() {
    let server = Server::plain(&[Does::Answer(OK); 1]).await;
    let mut plain = pod(0);
    plain.plain_http = true;
    assert!(server.client().call(&plain, Method::GET).await.is_err());
    let mut client = server.client();
    client.transport = client.transport.with_plain_pods(true);
    assert!(client.call(&pod(1), Method::GET).await.is_err());
    assert_eq!(client.call(&plain, Method::GET).await, Ok(StatusCode::OK));
    assert_eq!(server.seen().len(), 1);
}

#[tokio::test]
async fn a_certificate_for_another_dns_name_of_the_pod_is_accepted() {
    let server = Server::start("*.openbao.ns.svc.cluster.local", &[Does::Answer(OK); 1]).await;
    assert_eq!(server.client().get().await, Ok(StatusCode::OK));
}

#[tokio::test]
async fn a_configured_tls_server_name_is_used_for_every_pod() {
    let server = Server::start("bao.example.com", &[Does::Answer(OK); 1]).await;
    let client = server.spoken_to(Security::Tls {
        trust: server.trust(),
        server_name: Some("bao.example.com".to_owned()),
        identity: None,
    });
    assert_eq!(client.call(&pod(0), Method::GET).await, Ok(StatusCode::OK));
    let named = ["openbao-0", "green-0"].map(|name| PodName(name.to_owned()));
    let certificate = client.transport.certificate(&pod(0), &named).await;
    assert_eq!(certificate.map(|it| it.not_for), Ok(Vec::new()));
}
