//! Whether the new pods have the key that encrypts the cluster's root key.

use crate::model::{
    check::{CheckId, finding::Finding},
    config::{server_config::ServerConfig, setting::SealSetting},
};

const ID: CheckId = CheckId::ConfigSeal;

/// The finding for two configurations of the same seal type, if its key changes.
pub(super) fn compare(running: &ServerConfig, next: &ServerConfig) -> Option<Finding> {
    if name(running, "current_key_id").is_some() {
        static_keys(running, next)
    } else {
        external_key(running, next)
    }
}

fn name<'a>(config: &'a ServerConfig, setting: &str) -> Option<&'a str> {
    match config.seal_settings.get(setting)? {
        SealSetting::Name(name) => Some(name),
        SealSetting::Location(_) | SealSetting::Material(_) => None,
    }
}

/// The ID and the value of each key of a static seal, the current one first.
fn keys(config: &ServerConfig) -> Vec<(&str, Option<&SealSetting>)> {
    let slots = [
        ("current_key_id", "current_key"),
        ("previous_key_id", "previous_key"),
    ];
    let key = |(id, value)| Some((name(config, id)?, config.seal_settings.get(value)));
    slots.into_iter().filter_map(key).collect()
}

fn static_keys(running: &ServerConfig, next: &ServerConfig) -> Option<Finding> {
    let before = keys(running);
    let after = keys(next);
    let ids = |keys: &[(&str, _)]| keys.iter().map(|it| it.0).collect::<Vec<_>>().join(", ");
    if after.is_empty() {
        let message = "baoctl cannot see the key IDs of the static seal in the new pods";
        return Some(
            Finding::warn(ID, message).remedy(format!("Check that they include {}", ids(&before))),
        );
    }
    let change = format!(
        "the key IDs of the static seal change from {} to {}",
        ids(&before),
        ids(&after)
    );
    let kept = |id| after.iter().find(|it| it.0 == id);
    let keep = |id| format!("Keep key {id} as previous_key_id and previous_key");
    let mut warning = (ids(&before) != ids(&after)).then(|| Finding::warn(ID, change.clone()));
    for (place, (id, value)) in before.iter().enumerate() {
        match (kept(*id).map(|it| it.1), value) {
            (None, _) if place == 0 => {
                let message = format!("{change}, so the new pods would not unseal");
                return Some(Finding::fail(ID, message).remedy(keep(id)));
            }
            // The new configuration drops the previous key. A self-initialized cluster still needs
            // that key: it has no recovery keys, so its leader never re-encrypts the root key with
            // the current one (`docs/facts/openbao.md` O34).
            (None, _) if running.initializes_itself || next.initializes_itself => {
                let message = format!(
                    "{change}, but a cluster that initialized itself has no recovery keys, so it \
                     still needs key {id}"
                );
                let remedy = format!(
                    "{}. If a leader has logged `upgrading stored keys` since the rotation, pass \
                     --ignore-check {ID}",
                    keep(id)
                );
                return Some(Finding::fail(ID, message).remedy(remedy));
            }
            (None, _) => {
                let remedy = format!(
                    "{}, unless a leader has logged `upgrading stored keys` since the rotation",
                    keep(id)
                );
                warning = Some(Finding::warn(ID, change.clone()).remedy(remedy));
            }
            (Some(Some(SealSetting::Material(new))), Some(SealSetting::Material(old)))
                if new != old =>
            {
                let message = format!(
                    "the value of key {id} of the static seal changes, so the new pods would not \
                     unseal"
                );
                return Some(
                    Finding::fail(ID, message)
                        .remedy(format!("Give the new key another ID. {}", keep(id))),
                );
            }
            (Some(new), old) if new != *old && warning.is_none() => {
                let message = format!("key {id} of the static seal comes from another source");
                warning =
                    Some(Finding::warn(ID, message).remedy("Check that its value is the same"));
            }
            (Some(_), _) => {}
        }
    }
    warning
}

fn external_key(running: &ServerConfig, next: &ServerConfig) -> Option<Finding> {
    let mut settings: Vec<&str> = running
        .seal_settings
        .keys()
        .chain(next.seal_settings.keys())
        .copied()
        .collect();
    settings.sort_unstable();
    settings.dedup();
    settings.retain(|it| running.seal_settings.get(it) != next.seal_settings.get(it));
    let renamed = |it: &&str| {
        Some(format!(
            "{it} changes from {} to {}",
            name(running, it)?,
            name(next, it)?
        ))
    };
    let renamed: Vec<String> = settings.iter().filter_map(renamed).collect();
    if !renamed.is_empty() {
        let message = format!(
            "the seal's {}, so the new pods may not unseal",
            renamed.join(", and ")
        );
        return Some(Finding::fail(ID, message).remedy(format!(
            "Restore the previous key for this upgrade. If the key service can still decrypt with \
             it, pass --ignore-check {ID}"
        )));
    }
    // Only warn about the other changes: a setting that appears unset may have a default, or come
    // from a Secret.
    (!settings.is_empty()).then(|| {
        Finding::warn(
            ID,
            format!("these settings of the seal change: {}", settings.join(", ")),
        )
        .remedy("Check that they still select the same key")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{
        check::finding::Verdict::{self, Fail, Warn},
        config::setting::Digest,
    };

    fn seal(settings: &[(&'static str, &str)]) -> ServerConfig {
        let setting = |&(name, value): &(&'static str, &str)| {
            let digest = Digest([value.as_bytes()[0]; 32]);
            (
                name,
                match name {
                    "current_key" | "previous_key" => SealSetting::Material(digest),
                    "address" => SealSetting::Location(digest),
                    _ => SealSetting::Name(value.to_owned()),
                },
            )
        };
        ServerConfig {
            seal_settings: settings.iter().map(setting).collect(),
            ..ServerConfig::default()
        }
    }

    fn verdict(running: &ServerConfig, next: &ServerConfig) -> Option<Verdict> {
        compare(running, next).map(|it| it.verdict)
    }

    #[test]
    fn a_static_seal_must_keep_the_running_key() {
        let one = seal(&[("current_key_id", "one"), ("current_key", "a")]);
        let two = seal(&[("current_key_id", "two"), ("current_key", "b")]);
        let mut both = seal(&[
            ("current_key_id", "two"),
            ("current_key", "b"),
            ("previous_key_id", "one"),
            ("previous_key", "a"),
        ]);
        let overwritten = seal(&[("current_key_id", "one"), ("current_key", "b")]);
        assert_eq!(verdict(&one, &one), None);
        assert_eq!(verdict(&one, &two), Some(Fail));
        assert_eq!(verdict(&one, &overwritten), Some(Fail));
        assert_eq!(verdict(&one, &both), Some(Warn));
        assert_eq!(verdict(&both, &one), Some(Fail));
        assert_eq!(verdict(&both, &two), Some(Warn));
        both.initializes_itself = true;
        assert_eq!(verdict(&both, &two), Some(Fail));
    }

    #[test]
    fn an_external_key_may_move_but_not_be_renamed() {
        let running = seal(&[("key_name", "unseal"), ("address", "a")]);
        assert_eq!(verdict(&running, &running), None);
        assert_eq!(
            verdict(&running, &seal(&[("key_name", "unseal"), ("address", "b")])),
            Some(Warn)
        );
        assert_eq!(verdict(&running, &seal(&[("address", "a")])), Some(Warn));
        let renamed = compare(&running, &seal(&[("key_name", "other"), ("address", "a")]))
            .expect("a finding");
        assert_eq!(renamed.verdict, Fail);
        assert!(
            renamed
                .message
                .contains("key_name changes from unseal to other"),
            "{renamed:?}"
        );
    }
}
