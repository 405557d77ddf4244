//! Shares refreshed OIDC tokens with kubectl through the kubeconfig.

use std::{
    collections::HashMap,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use regex::{Captures, Regex};
use serde_json::json;

use crate::{
    input::{self, Limit},
    k8s::client::{configuration::UserOrigin, kubeconfig},
};

pub(super) const ID_TOKEN: &str = "id-token";
pub(super) const REFRESH_TOKEN: &str = "refresh-token";

type Settings = HashMap<String, String>;

pub(super) struct Store {
    origin: UserOrigin,
    /// The provider's settings as they were last seen in the file.
    stored: Settings,
}

impl Store {
    pub(super) const fn new(origin: UserOrigin, stored: Settings) -> Self {
        Self { origin, stored }
    }

    /// The provider's settings, if another program has changed them.
    pub(super) fn changed_settings(&mut self) -> Option<Settings> {
        let (_, settings) = self.find().filter(|(_, now)| *now != self.stored)?;
        self.stored.clone_from(&settings);
        Some(settings)
    }

    /// Writes changed tokens to the kubeconfig. Edits the text directly, to preserve the file's
    /// comments and layout.
    pub(super) fn save(&mut self, settings: &Settings) -> io::Result<()> {
        let changed = [ID_TOKEN, REFRESH_TOKEN].into_iter().filter_map(|key| {
            let (old, new) = self.stored.get(key).zip(settings.get(key))?;
            (old != new && !old.is_empty()).then_some((key, old, new))
        });
        let changed: Vec<_> = changed.collect();
        if changed.is_empty() {
            return Ok(());
        }
        let missing = || io::Error::other("the kubeconfig is not a regular file, or has changed");
        let (file, _) = self.find().ok_or_else(missing)?;
        let _lock = Lock::take(file)?;
        let mut text = input::read_text(file, Limit::KUBECONFIG)?;
        for (key, old, new) in changed {
            text = replace_value(&text, key, old, new)
                .ok_or_else(|| io::Error::other(format!("cannot find {key} in the kubeconfig")))?;
        }
        // Overwrite the file in place, as kubectl does, so that it keeps its owner, mode and links.
        fs::write(file, text)?;
        if let Some((_, stored)) = self.find() {
            self.stored = stored;
        }
        Ok(())
    }

    /// The first file that defines the user, and the provider's settings in it.
    fn find(&self) -> Option<(&Path, Settings)> {
        let mut files = self.origin.files.iter().filter(|file| file.is_file());
        let (file, user) = files.find_map(|file| {
            let mut users = kubeconfig::read(file).ok()?.auth_infos.into_iter();
            Some((file, users.find(|user| user.name == self.origin.name)?))
        })?;
        let settings = user.auth_info?.auth_provider?.config;
        // The kubeconfig of another cluster can replace the file, and have a user of the same name.
        let is_kept = |key: &str| settings.get(key) == self.stored.get(key);
        (is_kept("idp-issuer-url") && is_kept("client-id")).then_some((file, settings))
    }
}

fn replace_value(text: &str, key: &str, old: &str, new: &str) -> Option<String> {
    let old = regex::escape(old);
    let entry = Regex::new(&format!(r#"({key}["']?\s*:\s*)["']?{old}["']?([\s,}}]|$)"#)).ok()?;
    let replacement = |found: &Captures<'_>| format!("{}{}{}", &found[1], json!(new), &found[2]);
    let replaced = entry.replace_all(text, replacement);
    (replaced != text).then(|| replaced.into_owned())
}

/// The lock file that kubectl creates while it writes a kubeconfig.
struct Lock(PathBuf);

impl Lock {
    fn take(file: &Path) -> io::Result<Self> {
        let mut path = file.as_os_str().to_owned();
        path.push(".lock");
        match File::create_new(&path) {
            Ok(_) => Ok(Self(path.into())),
            Err(error) => Err(io::Error::other(format!("{}: {error}", path.display()))),
        }
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_whole_value_of_the_key_is_replaced() {
        for (text, expected) in [
            ("id-token: a.b # a.b\n", Some("id-token: \"$1\" # a.b\n")),
            ("{id-token: 'a.b'}", Some("{id-token: \"$1\"}")),
            ("\"id-token\":\"a.b\",", Some("\"id-token\":\"$1\",")),
            ("id-token: a.bc\nother: a.b\n", None),
        ] {
            let replaced = replace_value(text, ID_TOKEN, "a.b", "$1");
            assert_eq!(replaced.as_deref(), expected);
        }
    }
}
