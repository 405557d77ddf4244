//! Selects the flags that `-h` lists, and defines the examples and exit codes that help shows below
//! the flags.

use std::fmt::Write;

use textwrap::{Options, WordSeparator, WordSplitter};

use crate::model::exit_code::ExitCode;

/// The flags that `-h` lists, in every command that has them. `--help` lists all flags.
pub(super) const COMMON_FLAGS: &[&str] = &[
    "accept-data-loss",
    "accept-one-way",
    "all-contexts",
    "all-namespaces",
    "allow-downtime",
    "chart",
    "check",
    "context",
    "contexts",
    "cr-only",
    "dry-run",
    "fail",
    "fail-on",
    "faults",
    "file",
    "filename",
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
    "new-volume",
    "node-off",
    "only",
    "openbao-policy",
    "output",
    "quiet",
    "reason",
    "reinitialize",
    "replicas",
    "restart",
    "scenario",
    "secret",
    "seed",
    "seeds",
    "selector",
    "set-image",
    "skip-unreachable",
    "snapshot",
    "snapshot-claim",
    "snapshot-dir",
    "soak",
    "strategy",
    "subject",
    "survivor",
    "take-over",
    "timeout",
    "to",
    "token-file",
    "trial",
    "unattended",
    "until",
    "verbose",
    "verify",
    "wait",
    "watch",
    "wave",
    "write-values",
    "yes",
];

/// Hides the flags that are not in `COMMON_FLAGS` from `-h`. This is done here and not with an
/// attribute on each flag, because `clap_mangen` would then omit those flags' descriptions from the
/// man pages.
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

/// Keeps each example command on one line in the help. A wrapped command would lose its last flags,
/// such as `--dry-run`, when it is pasted.
///
/// clap wraps the text below the flags, but not the help template. So this function wraps every
/// line except the commands, and moves the text into the template.
pub(super) fn keep_commands_whole(
    command: clap::Command,
    is_long: bool,
    width: usize,
) -> clap::Command {
    let command = command.mut_subcommands(|it| keep_commands_whole(it, is_long, width));
    let long = if is_long {
        command.get_after_long_help()
    } else {
        None
    };
    let Some(text) = long.or(command.get_after_help()).map(ToString::to_string) else {
        return command;
    };
    let wrap = |line: &str| {
        let words = line.trim_start();
        let is_indented = words.len() < line.len();
        if is_indented && (words.starts_with("baoctl ") || words.starts_with("kubectl ")) {
            return line.to_owned();
        }
        let options = Options::new(width)
            .subsequent_indent(if is_indented { "       " } else { "" })
            .word_separator(WordSeparator::AsciiSpace)
            .word_splitter(WordSplitter::NoHyphenation)
            .break_words(false);
        textwrap::fill(line, options)
    };
    let text = text.lines().map(wrap).collect::<Vec<_>>().join("\n");
    command.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{{all-args}}\n\n{text}"
    ))
}

/// Returns the heading and the first three examples, to keep `-h` short.
pub(super) fn first_examples(examples: &str) -> String {
    examples.lines().take(4).collect::<Vec<_>>().join("\n")
}

pub(super) const ROOT_EXAMPLES: &str = "\
Examples:
  Upgrade a cluster, and answer baoctl's questions:
    baoctl upgrade
  Upgrade an operator's cluster, or a Helm chart's after `helm upgrade`:
    baoctl upgrade rolling -n vault --to 2.7.2
    baoctl upgrade rolling -n vault
  Try an upgrade on a simulated cluster:
    baoctl rehearse rolling --to 2.7.2
  Upgrade in a pipeline, where flags give the consents that an irreversible upgrade needs:
    baoctl upgrade rolling -n vault --to 2.7.2 --unattended --accept-one-way=2.7 --snapshot \
                                        /backup/
  Show the status, then finish an interrupted upgrade:
    baoctl status -n vault
    baoctl resume -n vault
  Replace a damaged member, recover from lost quorum, or restore a snapshot:
    baoctl repair member prod prod-2 -n vault
    baoctl repair quorum prod -n vault
    baoctl restore prod prod.snap -n vault";

pub(super) const UPGRADE_EXAMPLES: &str = "\
Without a subcommand, baoctl needs a terminal. It finds the cluster, asks for what the upgrade \
                                           needs, and prints the commands for a pipeline. You can \
                                           answer in advance with the connection flags and \
                                           waivers of `upgrade rolling`.

Examples:
  baoctl upgrade
  baoctl upgrade vault/prod --to 2.7.2 --ca-cert ca.pem";

pub(super) const FLEET_EXAMPLES: &str = "\
Examples:
  baoctl rehearse fleet fleet.yaml
  baoctl fleet plan fleet.yaml
  baoctl fleet upgrade fleet.yaml --snapshot-dir snapshots
  baoctl fleet manifests fleet.yaml --image registry.example.com/baoctl --snapshot-claim snapshots";

pub(super) const PREFLIGHT_EXAMPLES: &str = "\
Examples:
  baoctl preflight -n vault --to 2.7.2
  baoctl preflight -n vault -f rendered.yaml
  baoctl preflight --to 2.7.2 --only raft --only auth.login
  baoctl preflight prod --to 2.7.2 --fail-on warn -o json";

pub(super) const ROLLING_EXAMPLES: &str = "\
Examples:
  baoctl upgrade rolling -n vault --to 2.7.2   # with the operator
  baoctl upgrade rolling -n vault              # with the Helm chart, after helm upgrade
  baoctl upgrade rolling -n vault --restart
  baoctl upgrade rolling -n vault --to 2.7.2 --dry-run
  baoctl upgrade rolling -n vault --unattended --snapshot /snapshots/ --timeout 30m

Press Ctrl-C to stop at the next safe point; `baoctl resume` continues from there.
Press Ctrl-C again to exit immediately.";

pub(super) const BLUE_GREEN_EXAMPLES: &str = "\
Examples:
  baoctl upgrade bluegreen -n vault --to 2.7.2
  baoctl upgrade bluegreen -n vault --to 2.7.2 --until ready
  baoctl upgrade promote -n vault
  baoctl upgrade abort -n vault
  baoctl upgrade rollback -n vault

Press Ctrl-C to stop at the next safe point; `baoctl resume` continues from there.
Press Ctrl-C again to exit immediately.";

pub(super) const REHEARSE_EXAMPLES: &str = "\
Examples:
  baoctl rehearse rolling --to 2.7.2
  baoctl rehearse rolling --scenario examples/leader-dies.yaml --seed 7
  baoctl rehearse rolling --to 2.7.2 --from-cluster prod -n vault --save prod.yaml
  baoctl rehearse rolling --to 2.7.2 --seeds 0..10000 --faults all
  baoctl rehearse rolling --to 2.7.2 --leader 0 --crashes

A rehearsal runs on a simulated cluster in virtual time. It does not change any real cluster.";

pub(super) const REHEARSE_BLUE_GREEN_EXAMPLES: &str = "\
Examples:
  baoctl rehearse bluegreen --to 2.6.2 --from 2.6.1
  baoctl rehearse bluegreen --to 2.7.2 --leader 1 --crashes
  baoctl rehearse bluegreen --to 2.7.2 --seeds 0..100 --faults all

A rehearsal runs on a simulated cluster in virtual time. It does not change any real cluster.";

pub(super) const STATUS_EXAMPLES: &str = "\
Examples:
  baoctl status -n vault
  baoctl status -n vault --check
  baoctl status -o json";

pub(super) const PAUSE_EXAMPLES: &str = "\
Examples:
  Hold a rollout while you apply new Helm values, then upgrade:
    baoctl pause -n vault
    baoctl upgrade rolling -n vault
  Pause for maintenance:
    baoctl pause -n vault --reason 'storage maintenance until noon'
    baoctl resume -n vault";

pub(super) const RESUME_EXAMPLES: &str = "\
Examples:
  baoctl resume -n vault
  Finish an upgrade that the operator is stuck in:
    baoctl resume -n vault --take-over";

pub(super) const SUPPORT_BUNDLE_EXAMPLES: &str = "\
Examples:
  baoctl support-bundle prod -n vault
  baoctl support-bundle prod -n vault --to 2.7.2 --log-lines 0 --file prod.tar.gz";

pub(super) const SNAPSHOT_EXAMPLES: &str = "\
Examples:
  baoctl snapshot save prod prod.snap -n vault
  baoctl snapshot verify prod.snap
  baoctl snapshot verify prod prod.snap -n vault --trial";

pub(super) const RESTORE_EXAMPLES: &str = "\
Arguments:
  [CLUSTER]  Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
  <FILE>     Snapshot to restore

Examples:
  baoctl restore prod prod.snap -n vault --dry-run
  baoctl restore prod prod.snap -n vault
  baoctl restore prod prod.snap -n vault --reinitialize";

pub(super) const REPAIR_EXAMPLES: &str = "\
Examples:
  baoctl repair member prod prod-2 -n vault
  baoctl repair start prod -n vault
  baoctl repair quorum prod -n vault
  baoctl repair quorum prod -n vault --survivor prod-1 --lost prod-0,prod-2
  baoctl repair cancel prod -n vault";

pub(super) const MIGRATE_EXAMPLES: &str = "\
Examples:
  baoctl migrate openbao -n vault --write-values raft.yaml
  baoctl migrate openbao -n vault --dry-run
  baoctl migrate openbao -n vault";

pub(super) const RBAC_EXAMPLES: &str = "\
Examples:
  baoctl rbac prod -n vault --subject group:openbao-upgraders | kubectl apply -f -
  baoctl rbac prod -n vault --for bluegreen --subject serviceaccount:ci:baoctl
  baoctl rbac --openbao-policy | bao policy write baoctl -";

pub(super) const COMPLETIONS_EXAMPLES: &str = "\
Examples:
  baoctl completions bash > ~/.local/share/bash-completion/completions/baoctl
  baoctl completions zsh > \"${fpath[1]}/_baoctl\"
  baoctl completions fish > ~/.config/fish/completions/baoctl.fish";

/// Appends the table of exit codes to the examples.
pub(super) fn with_exit_codes(examples: &str) -> String {
    with_codes(examples, ExitCode::ALL)
}

/// The same, for a command without `--timeout`.
pub(super) fn with_untimed_exit_codes(examples: &str) -> String {
    with_codes(
        examples,
        ExitCode::ALL
            .into_iter()
            .filter(|it| *it != ExitCode::TimedOut),
    )
}

fn with_codes(examples: &str, codes: impl IntoIterator<Item = ExitCode>) -> String {
    let mut text = format!("{examples}\n\nExit codes (the same in every output format):");
    for code in codes {
        // Writing to a String cannot fail.
        let _ = write!(text, "\n  {:>3}  {}", code.number(), code.meaning());
    }
    text
}
