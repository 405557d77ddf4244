//! The settings of the `bao` CLI: its environment variables and the token of `bao login`.

use std::{
    env,
    ffi::OsString,
    io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use http::Uri;
use secrecy::{ExposeSecret as _, SecretString};

use crate::{
    cli::access::AccessArgs,
    input::{self, Limit},
    k8s,
};

/// A token helper may wait for a keychain to be unlocked.
const HELPER_TIMEOUT: Duration = Duration::from_secs(60);

/// The user's settings, or none for one cluster of a fleet.
#[derive(Clone, Copy)]
pub(super) struct BaoCli {
    is_read: bool,
    runs_helper: bool,
}

/// An environment variable that is set.
pub(super) struct Variable {
    pub(super) name: String,
    pub(super) value: OsString,
}

impl Variable {
    pub(super) fn path(&self) -> &Path {
        Path::new(&self.value)
    }

    pub(super) fn text(&self) -> String {
        self.value.to_string_lossy().into_owned()
    }
}

impl BaoCli {
    pub(super) const fn of(access: &AccessArgs) -> Self {
        Self {
            is_read: !access.flags_only,
            runs_helper: true,
        }
    }

    pub(super) const fn without_helper(self) -> Self {
        Self {
            runs_helper: false,
            ..self
        }
    }

    /// Exactly this variable, unless it is blank.
    pub(super) fn exactly(self, name: &str) -> Option<Variable> {
        let value = env::var_os(name)
            .filter(|it| self.is_read && !it.to_string_lossy().trim().is_empty())?;
        Some(Variable {
            name: name.to_owned(),
            value,
        })
    }

    /// `BAO_SUFFIX`, or else `VAULT_SUFFIX`.
    pub(super) fn variable(self, suffix: &str) -> Option<Variable> {
        let mut prefixes = ["BAO", "VAULT"].into_iter();
        prefixes.find_map(|prefix| self.exactly(&format!("{prefix}_{suffix}")))
    }

    /// The name that `bao` expects in the server's certificate.
    pub(super) fn server_name(self) -> Option<String> {
        self.variable("TLS_SERVER_NAME")
            .map(|it| it.text())
            .or_else(|| {
                let address: Uri = self.variable("ADDR")?.text().parse().ok()?;
                Some(address.host()?.trim_matches(['[', ']']).to_owned())
            })
    }

    /// The token that `bao login` stored, and where. A store that cannot be read is reported and
    /// skipped, because the user did not ask for it.
    pub(super) async fn stored_token(self) -> Option<(SecretString, String)> {
        let (token, source) = if let Some(helper) = self.token_helper() {
            let helper = self.runs_helper.then_some(helper)?;
            (
                ask(helper.clone()).await,
                format!("the token helper {helper}"),
            )
        } else {
            let file = self.file("TOKEN_PATH", ".vault-token")?;
            (
                input::read_token(&file),
                format!("`bao login`, in {}", file.display()),
            )
        };
        let token = token
            .inspect_err(|error| tracing::warn!("cannot read the token from {source}: {error}"));
        Some((
            token.ok().filter(|it| !it.expose_secret().is_empty())?,
            source,
        ))
    }

    fn token_helper(self) -> Option<String> {
        let file = self.file("CONFIG_PATH", ".bao")?;
        let text = input::read_text(&file, Limit::TOKEN).map_err(|error| error.to_string());
        let config = text.and_then(|text| k8s::parse_config(&text));
        let config =
            config.inspect_err(|why| tracing::warn!("cannot read {}: {why}", file.display()));
        let helper = config.ok()?.get("token_helper")?.as_str()?.to_owned();
        // Like `bao`, which never searches the PATH for it.
        Path::new(&helper).is_absolute().then_some(helper)
    }

    /// The file that a variable names, or else one in the home directory, if it exists.
    fn file(self, suffix: &str, in_home: &str) -> Option<PathBuf> {
        let named = self.variable(suffix).map(|it| it.path().to_owned());
        let file = named.or_else(|| Some(self.exactly("HOME")?.path().join(in_home)))?;
        file.is_file().then_some(file)
    }
}

/// Runs `HELPER get`.
async fn ask(helper: String) -> io::Result<SecretString> {
    let asked = tokio::task::spawn_blocking(move || {
        let mut command = Command::new(helper);
        command
            .arg("get")
            .stdin(Stdio::null())
            .stdout(Stdio::piped());
        let mut child = command.spawn()?;
        let output = child
            .stdout
            .take()
            .map(|it| input::read_limited(it, Limit::TOKEN));
        let status = child.wait()?;
        let output = output.transpose()?.unwrap_or_default();
        if !status.success() {
            return Err(io::Error::other(format!("it failed with {status}")));
        }
        Ok(SecretString::from(input::trim_token(
            &String::from_utf8_lossy(&output),
        )))
    });
    tokio::time::timeout(HELPER_TIMEOUT, asked).await??
}
