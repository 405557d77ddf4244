//! The settings of the `bao` CLI: its environment variables and the token of `bao login`.

use std::{
    env,
    ffi::{OsStr, OsString},
    io,
    path::{self, Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use http::Uri;
use secrecy::{ExposeSecret as _, SecretString};

use crate::{
    bao::token_scope::TokenOrigin,
    cli::access::AccessArgs,
    input::{self, Limit},
    k8s,
};

/// How long a token helper may run. It may have to wait for the user to unlock a keychain.
const HELPER_TIMEOUT: Duration = Duration::from_secs(60);

/// Reads the user's settings for the `bao` CLI. If `AccessArgs::flags_only` is true, as it is for
/// the clusters of a fleet, every setting is treated as unset.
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

    /// Reads the variable with exactly this name. A blank value counts as unset.
    pub(super) fn exactly(self, name: &str) -> Option<Variable> {
        let value = env::var_os(name)
            .filter(|it| self.is_read && !it.to_string_lossy().trim().is_empty())?;
        Some(Variable {
            name: name.to_owned(),
            value,
        })
    }

    /// Reads the variable `BAO_<suffix>`, or `VAULT_<suffix>` if that is unset.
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

    /// Where `bao` would find its token, apart from `BAO_TOKEN`.
    pub(super) fn token_store(self) -> Option<TokenStore> {
        if let Some(variable) = self.exactly("VAULT_TOKEN") {
            return Some(TokenStore::Variable(variable));
        }
        match self.token_helper() {
            Some(path) => self.runs_helper.then(|| TokenStore::Helper {
                path,
                address: self.variable("ADDR").map(|it| it.value),
            }),
            None => self
                .file("TOKEN_PATH", ".vault-token")
                .map(TokenStore::File),
        }
    }

    fn token_helper(self) -> Option<String> {
        let file = self.file("CONFIG_PATH", ".bao")?;
        let text = input::read_text(&file, Limit::TOKEN).map_err(|error| error.to_string());
        let config = text.and_then(|text| k8s::parse_config(&text));
        let config =
            config.inspect_err(|why| tracing::warn!("cannot read {}: {why}", file.display()));
        let helper = config.ok()?.get("token_helper")?.as_str()?.to_owned();
        // `bao` resolves a relative path against the working directory and never searches PATH.
        Some(path::absolute(helper).ok()?.to_string_lossy().into_owned())
    }

    /// Returns the path in the `BAO_<suffix>` or `VAULT_<suffix>` variable, or else
    /// `$HOME/<in_home>`. Returns `None` if that path is not a file.
    fn file(self, suffix: &str, in_home: &str) -> Option<PathBuf> {
        let named = self.variable(suffix).map(|it| it.path().to_owned());
        let file = named.or_else(|| Some(self.exactly("HOME")?.path().join(in_home)))?;
        file.is_file().then_some(file)
    }
}

/// Where `bao` keeps a token that the user did not pass explicitly to this command.
pub(super) enum TokenStore {
    Variable(Variable),
    Helper {
        path: String,
        /// The address of the server whose token the helper should return.
        address: Option<OsString>,
    },
    File(PathBuf),
}

impl TokenStore {
    pub(super) fn origin(&self) -> TokenOrigin {
        let (source, explicit_form) = match self {
            Self::Variable(Variable { name, .. }) => {
                (name.clone(), format!("set BAO_TOKEN=\"${name}\""))
            }
            Self::Helper { path, .. } => (
                format!("the token helper {path}"),
                format!("set BAO_TOKEN=\"$({} get)\"", quoted(path)),
            ),
            Self::File(file) => (
                format!("`bao login`, in {}", file.display()),
                format!("pass --token-file {}", quoted(&file.to_string_lossy())),
            ),
        };
        TokenOrigin {
            source,
            explicit_form,
        }
    }

    /// Reads the token. A failure is only a warning, because the user did not explicitly ask for
    /// this token.
    pub(super) async fn read(&self) -> Option<SecretString> {
        let token = match self {
            Self::Variable(variable) => Ok(input::trim_token(&variable.text()).into()),
            Self::Helper { path, address } => ask(helper_command(path, address.as_deref())).await,
            Self::File(file) => input::read_token(file),
        };
        let token = token.inspect_err(|error| {
            let source = self.origin().source;
            tracing::warn!("cannot read the token from {source}: {error}");
        });
        token.ok().filter(|it| !it.expose_secret().is_empty())
    }
}

fn quoted(text: &str) -> String {
    shlex::try_quote(text).unwrap_or_default().into_owned()
}

/// Builds the command `<path> get`, in the same way as `bao`. The command runs in the user's shell,
/// so a helper script needs no `#!` line. The server's address is passed in both `BAO_ADDR` and
/// `VAULT_ADDR`.
fn helper_command(path: &str, address: Option<&OsStr>) -> Command {
    let shell = env::var_os("SHELL").filter(|shell| !shell.is_empty());
    let mut command = Command::new(shell.unwrap_or_else(|| "/bin/sh".into()));
    command.arg("-c").arg(format!("{} get", quoted(path)));
    if let Some(address) = address {
        command.env("BAO_ADDR", address).env("VAULT_ADDR", address);
    }
    command
}

async fn ask(mut command: Command) -> io::Result<SecretString> {
    let asked = tokio::task::spawn_blocking(move || {
        command.stdin(Stdio::null()).stdout(Stdio::piped());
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
