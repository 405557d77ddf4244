//! The flags that `-h` lists, and the texts after the flags.

use std::fmt::Write;

use crate::model::exit_code::ExitCode;

/// The flags that `-h` lists, in every command that has them. `--help` lists all flags.
pub(super) const COMMON_FLAGS: &[&str] = &[
    "accept-one-way",
    "all-contexts",
    "all-namespaces",
    "as-operator",
    "chart",
    "context",
    "contexts",
    "cr-only",
    "dry-run",
    "fail",
    "fail-on",
    "faults",
    "file",
    "for",
    "from",
    "from-cluster",
    "hand-over",
    "ignore-check",
    "image",
    "index",
    "leader",
    "list-checks",
    "list-targets",
    "log-lines",
    "lost",
    "namespace",
    "only",
    "openbao-policy",
    "output",
    "quiet",
    "reason",
    "reinitialize",
    "replicas",
    "restart",
    "survivor",
    "scenario",
    "secret",
    "seed",
    "seeds",
    "selector",
    "set-image",
    "snapshot",
    "snapshot-claim",
    "snapshot-dir",
    "soak",
    "strategy",
    "subject",
    "take-over",
    "timeout",
    "to",
    "token-file",
    "until",
    "verbose",
    "verify",
    "wait",
    "watch",
    "wave",
    "yes",
];

/// Hides all other flags from `-h`. This is not an attribute on each flag, because
/// `clap_mangen` omits the description of a flag that is hidden from the short help.
pub(super) fn shorten(command: clap::Command) -> clap::Command {
    command
        .mut_args(|argument| {
            let hidden = argument
                .get_long()
                .is_some_and(|flag| !COMMON_FLAGS.contains(&flag));
            argument.hide_short_help(hidden)
        })
        .mut_subcommands(shorten)
}

/// The heading and the first three examples, for a `-h` that has no room for all of them.
pub(super) fn first_examples(examples: &str) -> String {
    examples.lines().take(4).collect::<Vec<_>>().join("\n")
}

/// Of `baoctl`.
pub(super) const ROOT_EXAMPLES: &str = "\
Examples:
  Try an upgrade on a simulated cluster:
    baoctl rehearse rolling --to 2.7.2
  Check whether a cluster is ready to upgrade:
    baoctl preflight prod -n vault --to 2.7.2 --accept-one-way --snapshot prod.snap
  Preview the plan, then upgrade:
    baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way --snapshot prod.snap --dry-run
    baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way --snapshot prod.snap
  Show the status, then finish an interrupted upgrade:
    baoctl status prod -n vault
    baoctl resume prod -n vault";

/// Of `baoctl fleet`.
pub(super) const FLEET_EXAMPLES: &str = "\
Examples:
  baoctl rehearse fleet fleet.yaml
  baoctl fleet plan fleet.yaml
  baoctl fleet upgrade fleet.yaml --snapshot-dir snapshots
  baoctl fleet manifests fleet.yaml --image registry.example.com/baoctl --snapshot-claim snapshots";

/// Of `baoctl preflight`.
pub(super) const PREFLIGHT_EXAMPLES: &str = "\
Examples:
  baoctl preflight prod -n vault --to 2.7.2 --accept-one-way --snapshot prod.snap
  baoctl preflight --to 2.7.2 --only raft --only auth.login
  baoctl preflight prod --to 2.7.2 --fail-on warn -o json";

/// Of `baoctl upgrade rolling`.
pub(super) const ROLLING_EXAMPLES: &str = "\
Examples:
  baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way --snapshot prod.snap --dry-run
  baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way --snapshot prod.snap
  baoctl upgrade rolling prod -n vault --to 2.6.2 --yes --timeout 30m -o ndjson
  baoctl upgrade rolling prod --to 2.6.2 --as-operator
  baoctl upgrade rolling prod --restart

Press Ctrl-C to stop at the next safe point; `baoctl resume` continues from there.
Press Ctrl-C again to exit immediately.";

/// Of `baoctl upgrade bluegreen`.
pub(super) const BLUE_GREEN_EXAMPLES: &str = "\
Examples:
  baoctl upgrade bluegreen prod -n vault --to 2.6.2 --dry-run
  baoctl upgrade bluegreen prod -n vault --to 2.6.2 --until ready
  baoctl upgrade promote prod -n vault --until cutover
  baoctl upgrade promote prod -n vault
  baoctl upgrade rollback prod -n vault

Press Ctrl-C to stop at the next safe point; `baoctl resume` continues from there.
Press Ctrl-C again to exit immediately.";

/// Of `baoctl rehearse rolling`.
pub(super) const REHEARSE_EXAMPLES: &str = "\
Examples:
  baoctl rehearse rolling --to 2.7.2
  baoctl rehearse rolling --scenario examples/leader-dies.yaml --seed 7
  baoctl rehearse rolling --to 2.7.2 --from-cluster prod -n vault --save prod.yaml
  baoctl rehearse rolling --to 2.7.2 --seeds 0..10000 --faults all
  baoctl rehearse rolling --to 2.7.2 --leader 0 --crashes

A rehearsal runs on a simulated cluster in virtual time. It does not change any real cluster.";

/// Of `baoctl rehearse bluegreen`.
pub(super) const REHEARSE_BLUE_GREEN_EXAMPLES: &str = "\
Examples:
  baoctl rehearse bluegreen --to 2.6.2 --from 2.6.1
  baoctl rehearse bluegreen --to 2.7.2 --leader 1 --crashes
  baoctl rehearse bluegreen --to 2.7.2 --seeds 0..100 --faults all

A rehearsal runs on a simulated cluster in virtual time. It does not change any real cluster.";

/// Of `baoctl status`.
pub(super) const STATUS_EXAMPLES: &str = "\
Examples:
  baoctl status prod -n vault
  baoctl status -o json";

/// Of `baoctl pause`.
pub(super) const PAUSE_EXAMPLES: &str = "\
Examples:
  baoctl pause prod -n vault --reason 'storage maintenance until noon'
  baoctl resume prod -n vault";

/// Of `baoctl resume`.
pub(super) const RESUME_EXAMPLES: &str = "\
Examples:
  baoctl resume prod -n vault
  Finish an upgrade that the operator is stuck in:
    baoctl resume prod -n vault --take-over";

/// Of `baoctl support-bundle`.
pub(super) const SUPPORT_BUNDLE_EXAMPLES: &str = "\
Examples:
  baoctl support-bundle prod -n vault
  baoctl support-bundle prod -n vault --to 2.7.2 --log-lines 0 --file prod.tar.gz";

/// Of `baoctl snapshot`.
pub(super) const SNAPSHOT_EXAMPLES: &str = "\
Examples:
  baoctl snapshot save prod prod.snap -n vault
  baoctl snapshot verify prod.snap";

pub(super) const RESTORE_EXAMPLES: &str = "\
Examples:
  baoctl restore prod prod.snap -n vault --dry-run
  baoctl restore prod prod.snap -n vault
  baoctl restore prod prod.snap -n vault --reinitialize";

pub(super) const REPAIR_EXAMPLES: &str = "\
Examples:
  baoctl repair member prod prod-2 -n vault
  baoctl repair quorum prod -n vault
  baoctl repair quorum prod -n vault --survivor prod-1 --lost prod-0,prod-2
  baoctl repair cancel prod -n vault";

/// Of `baoctl rbac`.
pub(super) const RBAC_EXAMPLES: &str = "\
Examples:
  baoctl rbac prod -n vault --subject group:openbao-upgraders | kubectl apply -f -
  baoctl rbac prod -n vault --for bluegreen --subject serviceaccount:ci:baoctl
  baoctl rbac --openbao-policy | bao policy write baoctl -";

/// Of `baoctl completions`.
pub(super) const COMPLETIONS_EXAMPLES: &str = "\
Examples:
  baoctl completions bash > ~/.local/share/bash-completion/completions/baoctl
  baoctl completions zsh > \"${fpath[1]}/_baoctl\"
  baoctl completions fish > ~/.config/fish/completions/baoctl.fish";

/// Examples, then the exit codes.
pub(super) fn with_exit_codes(examples: &str) -> String {
    let mut text = format!("{examples}\n\nExit codes (the same in every output format):");
    for code in ExitCode::ALL {
        // Writing to a String cannot fail.
        let _ = write!(text, "\n  {:>3}  {}", code.number(), code.meaning());
    }
    text
}
