//! The advice about the operator's login, and about its roles after a restore.

use crate::{
    decide::repair::{
        View,
        origin::{self, Origin},
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        operator::spec::RoleBinding,
        repair::Contents,
        rights::{
            Object,
            login::{AUDIENCE, JwtRole, OWN_ROLE},
        },
        server::login_failure::{LoginFailure, NoJwt, Refusal},
    },
};

/// The command that creates the account of the operator's login, if that is what the login lacks. The
/// operator creates it only for its own first upgrade.
pub(crate) fn create_account(failure: &LoginFailure, cluster: &Cluster) -> Option<NextStep> {
    let is_missing = matches!(
        failure,
        LoginFailure::NoJwt {
            cause: NoJwt::NoAccount,
            ..
        }
    );
    let needs_operator = (cluster.operator())
        .is_some_and(|it| it.profile.marks_owned_objects() && !it.profile.keeps_unmarked_objects());
    let preflight = Command::baoctl("preflight", &cluster.reference).arg("--trial");
    is_missing.then(|| {
        NextStep::run(
            "To create the login's ServiceAccount, run once with the Role for upgrades",
            preflight.args(needs_operator.then_some("--as-operator")),
        )
    })
}

/// The steps after a restore that may have brought the operator's roles of another OpenBaoCluster. Until they
/// are done, the operator cannot log in, and its next rollout stalls without an error. `before` is the view
/// from before the restore.
pub(crate) fn rebind_roles(snapshot: &Contents, cluster: &Cluster, before: &View) -> Vec<NextStep> {
    let bindings = cluster
        .operator()
        .map_or(&[][..], |it| &it.spec.role_bindings);
    if bindings.is_empty() || origin::of(snapshot, before) == Origin::Own {
        return Vec::new();
    }
    let why = NextStep::note(
        "If the snapshot is from another OpenBaoCluster, even one of the same name, the operator \
         and baoctl cannot log in until you correct the restored roles. Log in to this cluster as \
         an administrator of the snapshot",
    );
    let write = |it: &RoleBinding| {
        // A snapshot from operator 0.7 lacks this role, and an update of one setting cannot create it.
        if it.role == OWN_ROLE {
            let account = Object::UpgradeAccount.name(&cluster.reference.name, "");
            let role = JwtRole {
                name: OWN_ROLE,
                mount: "jwt-operator",
                audience: AUDIENCE,
                namespace: &cluster.reference.namespace,
                account: &account.unwrap_or_default(),
            };
            return role.steps_to_create().into();
        }
        // Without `role_type`, an update makes the role one for OIDC.
        let command =
            Command::new("bao", "write").arg(format!("auth/jwt-operator/role/{}", it.role));
        vec![NextStep::run(
            format!("To replace the binding of {}", it.role),
            command.arg("role_type=jwt").arg(&it.setting),
        )]
    };
    [why]
        .into_iter()
        .chain(bindings.iter().flat_map(write))
        .collect()
}

/// The commands that create baoctl's own role, if that is what the login lacks.
pub(crate) fn create_role(failure: &LoginFailure, cluster: &Cluster) -> Option<[NextStep; 2]> {
    let LoginFailure::Refused {
        cause: Refusal::NoRole,
        attempt,
        ..
    } = failure
    else {
        return None;
    };
    let role = JwtRole {
        name: OWN_ROLE,
        mount: attempt.path.strip_prefix("auth/")?,
        audience: AUDIENCE,
        namespace: &cluster.reference.namespace,
        account: &Object::UpgradeAccount.name(&cluster.reference.name, "")?,
    };
    (attempt.role == OWN_ROLE).then(|| role.steps_to_create())
}
