//! Remembers on this machine that an image has started, so that the upgrade after `preflight` does not
//! try it again. Any other trial also depends on the cluster's data or its nodes, and is repeated.

use std::{fs, path::PathBuf};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::files::{created, state_directory};
use crate::model::{
    config::setting::Digest,
    names::is_name,
    trial::{Outcome, PassedTrial},
    version::Version,
};

#[derive(Serialize, Deserialize)]
struct TriedImage {
    inputs: [u8; 32],
    at: Timestamp,
    version: Option<Version>,
}

fn directory(uid: &str) -> Option<PathBuf> {
    Some(
        state_directory()
            .filter(|_| is_name(uid))?
            .join(".image-tried"),
    )
}

/// `uid` is the cluster's.
pub(super) fn load(uid: &str) -> Option<PassedTrial> {
    let text = fs::read(directory(uid)?.join(uid)).ok()?;
    let TriedImage {
        inputs,
        at,
        version,
    } = serde_json::from_slice(&text).ok()?;
    Some(PassedTrial {
        inputs: Digest(inputs),
        at,
        outcome: Outcome::Started {
            version,
            limit: None,
        },
    })
}

/// Stores the cluster's last trial, or forgets the previous one. After a failure, the trial is only repeated.
pub(super) fn store(uid: &str, trial: Option<&PassedTrial>) -> Option<()> {
    let directory = directory(uid)?;
    let Some(PassedTrial {
        inputs,
        at,
        outcome: Outcome::Started {
            version,
            limit: None,
        },
    }) = trial
    else {
        return fs::remove_file(directory.join(uid)).ok();
    };
    let tried = TriedImage {
        inputs: inputs.0,
        at: *at,
        version: version.clone(),
    };
    fs::write(
        created(directory)?.join(uid),
        serde_json::to_vec(&tried).ok()?,
    )
    .ok()
}
