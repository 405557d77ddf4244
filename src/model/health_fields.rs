//! Serializes cluster health under both of its released names, `health` and `standing`.
//!
//! Use it with `#[serde(flatten)]`. A serde alias would reject input that has both names.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};

use super::cluster_health::ClusterHealth;

#[derive(Serialize, Deserialize)]
// The schema requires only `health`, because output from release d775ce9 has no `standing` and must
// still match it.
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(extend("required" = ["health"])))]
pub(crate) struct HealthFields<T> {
    /// The leader, the quorum and the state of each voter.
    health: T,
    /// Deprecated: use `health`, which has the same value.
    #[cfg_attr(test, schemars(extend("deprecated" = true)))]
    standing: T,
}

pub(crate) fn serialize<T: Serialize, S: Serializer>(
    health: &T,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    HealthFields {
        health,
        standing: health,
    }
    .serialize(serializer)
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<ClusterHealth, D::Error> {
    deserialize_optional(deserializer)?.ok_or_else(|| D::Error::missing_field("health"))
}

pub(crate) fn deserialize_optional<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<ClusterHealth>, D::Error> {
    let fields = HealthFields::<Option<ClusterHealth>>::deserialize(deserializer)?;
    Ok(fields.health.or(fields.standing))
}
