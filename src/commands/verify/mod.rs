//! Connects `--verify` to a run.

mod output;
mod shell;

use self::shell::Shell;
use crate::{
    cli::verify::VerifyArgs,
    engine::Verifier,
    error::Error,
    model::{exit_code::ExitCode, names::ClusterRef, run::record::RunRecord},
};

/// Returns the verifier for this process's `--verify` command, if any. The command is never read
/// from the cluster.
pub(super) fn verifier(args: &VerifyArgs, cluster: &ClusterRef) -> Option<Verifier> {
    let shell = Shell::new(args.verify.clone()?, cluster.clone());
    Some(Verifier::new(Box::new(shell), args.verify_timeout))
}

/// Records in the run whether it uses a `--verify` command.
///
/// # Errors
/// Fails if the run was started with `--verify`, and neither `--verify` nor `--no-verify` was
/// passed.
pub(super) fn record(
    args: &VerifyArgs,
    run: &mut RunRecord,
    cluster: &ClusterRef,
) -> Result<(), Error> {
    if args.verify.is_some() || args.no_verify {
        run.verify = !args.no_verify;
    } else if run.requires_verify() {
        let message = format!(
            "run {} on {cluster} was started with --verify, and baoctl does not store the \
             command; nothing was changed",
            run.id
        );
        return Err(Error::new(ExitCode::PreflightFailed, message)
            .hint("Run the same command again with --verify COMMAND")
            .hint("To continue without the smoke test, pass --no-verify instead"));
    }
    Ok(())
}
