//! Raft membership changes: the requests, and how the responses are interpreted.

use baoctl::{
    model::names::PodName,
    ports::{BaoNodes, PortError},
};

use crate::support::bao_fixtures::{
    Client, Reply, Script, answer, by_token, denied, errors, pod, recorded,
};

const HEAD: &str = "content-type=application/json x-vault-no-request-forwarding=1 \
                    x-vault-request=true x-vault-token=s.canary-token-4711";

/// The endpoints under `sys/storage/raft/` that change the membership.
const CHANGES: [&str; 3] = ["promote", "demote", "remove-peer"];

async fn ask(client: &Client, change: &str, id: &PodName) -> Result<(), PortError> {
    match change {
        "promote" => client.promote(&pod(0), id).await,
        "demote" => client.demote(&pod(0), id).await,
        _ => client.remove_peer(&pod(0), id).await,
    }
}

async fn change(change: &str, replies: impl IntoIterator<Item = Reply>) -> Result<(), PortError> {
    let script = Script::default();
    script
        .then([recorded("2.7.2", "jwt-lookup-self")])
        .then(replies);
    let id = PodName::of("openbao", 3);
    let result = ask(&by_token(&script), change, &id).await;
    let put = format!(
        "openbao-0 PUT /v1/sys/storage/raft/{change} {HEAD} {{\"server_id\":\"openbao-3\"}}"
    );
    let seen = script.seen();
    let sent: Vec<_> = seen.iter().filter(|line| line.contains(" PUT ")).collect();
    assert_eq!(sent, [&put]);
    result
}

#[tokio::test]
async fn a_membership_change_is_sent_once_and_only_to_the_leader() {
    let conflict = Err(PortError::Conflict {
        what: "the active server".to_owned(),
    });
    for name in CHANGES {
        assert_eq!(change(name, [answer(204, "")]).await, Ok(()), "{name}");
        assert_eq!(change(name, [answer(307, "")]).await, conflict, "{name}");
        let text = "local node not active but active cluster node not found";
        assert_eq!(change(name, [errors(500, text)]).await, conflict, "{name}");
        let result = change(name, denied()).await;
        assert!(
            matches!(&result, Err(PortError::Forbidden(text)) if text.contains(name)),
            "{result:?}"
        );
    }
}

/// The change may already be fully or partly applied, so none of these responses proves success or
/// failure.
#[tokio::test]
async fn an_ambiguous_response_leaves_the_outcome_of_a_change_unknown() {
    for name in CHANGES {
        for reply in [
            Reply::Broken,
            errors(500, "server is not a non-voter"),
            errors(500, "server is already a non-voter"),
            errors(500, "server openbao-3 not found in raft configuration"),
            errors(500, "raft is already shutdown"),
            errors(500, "leadership lost while committing log"),
            answer(200, ""),
        ] {
            let result = change(name, [reply]).await;
            assert!(
                matches!(result, Err(PortError::NoAnswer(_))),
                "{name}: {result:?}"
            );
        }
    }
}

#[tokio::test]
async fn removing_the_leader_is_rejected_without_a_request() {
    let script = Script::default();
    let id = PodName::of("openbao", 0);
    let result = by_token(&script).remove_peer(&pod(0), &id).await;
    assert!(matches!(result, Err(PortError::Invalid(_))), "{result:?}");
    assert!(script.seen().is_empty());
}
