//! Which printed commands repeat each flag that the user typed.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    /// Selects the Kubernetes cluster or user, so kubectl and Helm get it too.
    Connection { helm: &'static str },
    /// Added to every baoctl command that has the same flag.
    Carried,
    /// Added only if the printed command repeats the user's command.
    Kept,
    /// Like `Kept`, but only adds protection or output, so a command that is suggested in place of
    /// a refused one gets it too.
    Protective,
    /// Like `Protective`, with a placeholder, because the value can contain secrets.
    Masked,
    /// Never added.
    Omitted,
}

/// Whether a flag also works on another machine: it names no file, account or time limit.
pub(super) fn is_portable(name: &str) -> bool {
    matches!(
        name.trim_start_matches('-'),
        "context" | "kind" | "api-group" | "as-operator" | "tls-server-name"
    ) || of(name) == Some(Class::Kept)
}

/// The class of the flag with this long name. A test fails if a flag has none.
pub(super) fn of(name: &str) -> Option<Class> {
    let connection = |helm| Class::Connection { helm };
    Some(match name.strip_prefix("--")? {
        "kubeconfig" => connection("--kubeconfig"),
        "context" => connection("--kube-context"),
        "as" => connection("--kube-as-user"),
        "as-group" => connection("--kube-as-group"),
        // How baoctl reaches the cluster and its servers.
        "kind" | "api-group" | "request-timeout" | "as-operator" | "maintenance-override"
        | "token-file" | "auth-mount" | "auth-role" | "service-account" | "jwt-file"
        | "jwt-audience" | "ca-cert" | "tls-server-name" | "client-cert" | "client-key"
        | "allow-plain-http" | "allow-root-token" | "connect"
        // How it does its work.
        | "version-data" | "timeout" | "wait" | "start-timeout" | "step-down-via"
        | "step-down-timeout" | "step-timeout" | "verify-timeout" | "helper-image"
        | "helper-label" | "end-pause" | "reason" | "junit" | "summary" => {
            Class::Carried
        }
        // What an upgrade does, and the risks that the user accepts for it.
        "to" | "image" | "set-image" | "restart" | "take-over" | "cr-only" | "hand-over"
        | "order" | "until" | "until-point-of-no-return" | "soak" | "delete-blue-volumes"
        | "delete-leftover-volumes" | "no-trial"
        | "no-verify" | "ignore-check" | "allow-downtime" | "allow-no-snapshot"
        | "accept-one-way" | "no-token"
        // The same for a repair.
        | "survivor" | "lost" | "reinitialize" | "different-seal-key" | "backup" | "new-volume"
        | "node-off" | "skip-unreachable" | "accept-new-version" | "allow-unread-config"
        | "allow-init-script" | "allow-slow-restore" | "from" | "use" | "write-values" | "storage"
        // What a read-only command shows.
        | "filename" | "strategy" | "only" | "fail-on" | "list-checks" | "list-targets" | "check"
        | "watch" | "all-namespaces" | "selector" | "contexts" | "all-contexts" | "file"
        | "log-lines" | "for" | "subject" | "openbao-policy" | "rolling-update" | "self-init"
        // Fleets and rehearsals.
        | "snapshot-dir" | "snapshot-claim" | "secret" | "wave" | "index" | "remote-kubeconfig"
        | "matches" | "fail" | "replicas" | "leader" | "scenario" | "seed" | "seeds" | "speed"
        | "chart" | "from-cluster" | "save" | "crashes" | "unpauses" | "standstills" | "back"
        | "any-cluster" | "faults" => Class::Kept,
        "dry-run" | "snapshot" | "force" | "trial" | "wait-for-unseal" | "record" | "log-file" => {
            Class::Protective
        }
        "verify" => Class::Masked,
        // Consent applies to the plan or the loss that the user has seen, and not to the next one.
        "yes" | "unattended" | "accept-data-loss"
        // Each printed command names its own namespace.
        | "namespace"
        // The user who pastes a command chooses its output.
        | "output" | "color" | "progress" | "quiet" | "verbose" | "help" | "version" => {
            Class::Omitted
        }
        _ => return None,
    })
}
