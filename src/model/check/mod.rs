//! The IDs of the preflight checks, and the rules that their table gives them.

pub mod finding;
pub mod missing_flag;
pub(crate) mod one_way_limit;
pub mod remark;
mod rules;
mod table;
pub mod waiver;

use std::{
    collections::BTreeSet,
    fmt,
    sync::{Mutex, PoisonError},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use self::table::CheckId;
pub(crate) use self::{
    rules::{Check, Excuse, Need, Scope, Waivable, When},
    table::check_functions,
};
use crate::model::text::sanitize::sanitized;

/// Declares the table. The model cannot name the functions, so `decide` expands `check_functions!`.
macro_rules! checks {
    ($($name:ident $id:literal $function:expr, $rules:expr;)*) => {
        /// The ID of a preflight check.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum CheckId {
            $($name,)*
            /// An ID that this release lacks, from a file or from the record of another release.
            Other(&'static str),
        }

        impl CheckId {
            pub(crate) const ALL: &[Self] = &[$(Self::$name,)*];

            pub(crate) const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$name => $id,)*
                    Self::Other(id) => id,
                }
            }

            pub(crate) const fn rules(self) -> Check {
                match self {
                    $(Self::$name => const { $rules },)*
                    Self::Other(_) => Check::new(""),
                }
            }
        }

        macro_rules! check_functions {
            () => { [$((CheckId::$name, $function),)*] };
        }
        pub(crate) use check_functions;
    };
}
use checks;

impl CheckId {
    /// The part of the ID before the dot.
    pub(crate) fn category(self) -> &'static str {
        self.as_str().split('.').next().unwrap_or_default()
    }

    pub(crate) fn is_of_token(self) -> bool {
        self.category() == Self::AuthLogin.category()
    }

    pub(crate) fn is_of_raft(self) -> bool {
        self.category() == Self::RaftOneLeader.category()
    }

    pub(crate) fn is_of_version(self) -> bool {
        self.category() == Self::VersionSemver.category()
    }

    pub(crate) const fn needs(self, need: Need) -> bool {
        self.rules().has_need(need)
    }

    pub(crate) const fn needs_leader(self) -> bool {
        self.needs(Need::Leader) || self.needs(Need::Login)
    }

    pub(crate) const fn is_excused_by(self, excuse: Excuse) -> bool {
        self.rules().has_excuse(excuse)
    }
}

impl From<&str> for CheckId {
    fn from(id: &str) -> Self {
        /// Each unknown ID is allocated once, however often its record is read.
        static OTHERS: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
        let id = sanitized(id, 253);
        if let Some(known) = Self::ALL.iter().find(|it| it.as_str() == id) {
            return *known;
        }
        let mut others = OTHERS.lock().unwrap_or_else(PoisonError::into_inner);
        let id = others
            .get(id.as_str())
            .copied()
            .unwrap_or_else(|| id.leak());
        others.insert(id);
        Self::Other(id)
    }
}

impl fmt::Display for CheckId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl Serialize for CheckId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for CheckId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(String::deserialize(deserializer)?.as_str().into())
    }
}

/// Tests name a check as users do.
#[cfg(test)]
impl PartialEq<&str> for CheckId {
    fn eq(&self, id: &&str) -> bool {
        self.as_str() == *id
    }
}
