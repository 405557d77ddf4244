//! Finds, reads and merges kubeconfig files as kubectl does.

use std::{
    env, io,
    path::{MAIN_SEPARATOR, Path, PathBuf},
};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use kube::config::Kubeconfig;

use super::kubeconfig_text;
use crate::input::{self, Limit};

/// The merged configuration.
pub(super) struct Merged {
    pub(super) kubeconfig: Kubeconfig,
    /// The files that exist, in order of precedence.
    pub(super) files: Vec<PathBuf>,
}

/// The files that `$KUBECONFIG` lists.
pub(super) fn listed_files() -> Vec<PathBuf> {
    let list = env::var_os("KUBECONFIG").unwrap_or_default();
    let files = env::split_paths(&list);
    files.filter(|file| !file.as_os_str().is_empty()).collect()
}

/// `~/.kube/config`, if the user has a home directory.
pub(super) fn default_file() -> Option<PathBuf> {
    env::home_dir().map(|home| home.join(".kube/config"))
}

/// Returns true only if the file is known not to exist. Returns false if that cannot be determined,
/// for example in an unreadable directory.
pub(super) fn is_missing(file: &Path) -> bool {
    file.try_exists().is_ok_and(|exists| !exists)
}

/// Reads `--kubeconfig`, the files in `$KUBECONFIG`, or `~/.kube/config`.
pub(super) fn load(flag: Option<&Path>) -> Result<Merged, String> {
    let mut candidates = flag.map_or_else(listed_files, |file| vec![file.to_owned()]);
    if candidates.is_empty() {
        candidates.push(default_file().ok_or("HOME is not set")?);
    }
    if candidates.len() > 1 {
        candidates.retain(|file| !is_missing(file));
    }
    if candidates.is_empty() {
        return Err("none of the files in KUBECONFIG exists".to_owned());
    }
    let mut kubeconfig = Kubeconfig::default();
    for file in &candidates {
        let merged = kubeconfig.merge(read(file)?);
        kubeconfig = merged.map_err(|error| format!("{}: {error}", file.display()))?;
    }
    Ok(Merged {
        kubeconfig,
        files: candidates,
    })
}

/// Reads and parses one kubeconfig file. kube's own reader is not used, because it has no size
/// limit.
pub(super) fn read(file: &Path) -> Result<Kubeconfig, String> {
    let text = input::read_text(file, Limit::KUBECONFIG);
    let text = text.map_err(|error| unreadable(file, &error))?;
    let mut kubeconfig =
        kubeconfig_text::parse(&text).map_err(|error| format!("{}: {error}", file.display()))?;
    // Treat the empty `current-context` that kubectl writes as unset, so that it does not hide the
    // value in a later file.
    kubeconfig.current_context.take_if(|name| name.is_empty());
    resolve_paths(&mut kubeconfig, file.parent().unwrap_or(Path::new("")));
    Ok(kubeconfig)
}

pub(super) fn unreadable(file: &Path, error: &io::Error) -> String {
    format!("cannot read {}: {error}", file.display())
}

/// Resolves the paths in a kubeconfig against its directory. An empty path counts as unset.
fn resolve_paths(kubeconfig: &mut Kubeconfig, directory: &Path) {
    let resolve = |path: &mut Option<String>| {
        let given = path.take().filter(|path| !path.is_empty());
        *path = given.map(|path| directory.join(path).to_string_lossy().into_owned());
    };
    let clusters = kubeconfig.clusters.iter_mut();
    for cluster in clusters.filter_map(|named| named.cluster.as_mut()) {
        resolve(&mut cluster.certificate_authority);
    }
    let users = kubeconfig.auth_infos.iter_mut();
    for user in users.filter_map(|named| named.auth_info.as_mut()) {
        resolve(&mut user.client_certificate);
        resolve(&mut user.client_key);
        resolve(&mut user.token_file);
        // A command without a separator is looked up in PATH.
        if let Some(exec) = &mut user.exec
            && (exec.command.as_ref()).is_some_and(|command| command.contains(MAIN_SEPARATOR))
        {
            resolve(&mut exec.command);
        }
    }
}

/// The PEM of a field such as `client-key`, from its `-data` form or from its file.
pub(super) fn pem(
    field: &str,
    data: Option<&str>,
    file: Option<&str>,
) -> Result<Option<Vec<u8>>, String> {
    if let Some(data) = data.filter(|data| !data.is_empty()) {
        let data: String = data.split_whitespace().collect();
        let bytes = STANDARD.decode(data);
        let bytes = bytes.map_err(|_| format!("{field}-data is not valid base64"))?;
        return Ok(Some(input::normalize_pem(&bytes)));
    }
    let read = |file| input::read_pem(file).map_err(|error| unreadable(file, &error));
    let pem = file.map(Path::new).map(read).transpose();
    pem.map_err(|error| format!("{field}: {error}"))
}
