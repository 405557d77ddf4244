//! Whether a replacement fits into the quotas once the running pod is gone.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Pod, ResourceQuota};

use super::if_permitted;
use crate::{
    k8s::{
        adapter::Kube,
        client::quantity::thousandths,
        workload::quotas::{Amounts, each, quota},
    },
    model::kubernetes::room::Quota,
    ports::{Clock, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn quotas(&self) -> Result<Vec<Quota>, PortError> {
        let listed = if_permitted(self.list::<ResourceQuota>("resourcequotas", "").await)?;
        listed
            .iter()
            .flat_map(|it| &it.0)
            .map(|it| quota(it))
            .collect()
    }
}

/// The `error` of a dry run accounts for scopes and for what admission adds, but names only one quota.
pub(super) fn exceeded(
    running: &Pod,
    before: &Pod,
    after: &Pod,
    error: Option<&str>,
    quotas: &[Quota],
) -> Result<Option<String>, PortError> {
    let freed = each(running, &[])?;
    let before = each(before, &[])?;
    let after = each(after, &[])?;
    let listed = quotas.iter().filter(|it| !it.scoped).find_map(|quota| {
        let limit = quota.limits.iter().find(|it| {
            let old = before.get(&it.resource);
            let new = after.get(&it.resource);
            // Admission treats an unchanged amount as it treated that of the running pod.
            let needed = if old == new {
                freed.get(&it.resource)
            } else {
                new
            };
            needed.is_some_and(|needed| is_short(&it.resource, *needed, it.left, &freed))
        })?;
        Some(describe(
            &quota.name,
            &limit.resource,
            &limit.used,
            &limit.hard,
        ))
    });
    Ok(error.and_then(|it| in_error(it, &freed)).or(listed))
}

fn is_short(resource: &str, needed: i64, left: i64, freed: &Amounts) -> bool {
    needed > 0 && needed > left.saturating_add(freed.get(resource).copied().unwrap_or_default())
}

fn describe(quota: &str, resource: &str, used: &str, hard: &str) -> String {
    format!("quota {quota} has no room for it ({resource}: {used} of {hard} in use)")
}

fn in_error(error: &str, freed: &Amounts) -> Option<String> {
    let mut all = shortages(error)?.into_iter();
    all.find(|it| is_short(it.resource, it.needed, it.left, freed))
        .map(|it| describe(it.quota, it.resource, it.used, it.hard))
}

/// A resource for which a quota has refused a pod.
pub(in crate::k8s) struct Shortage<'a> {
    quota: &'a str,
    pub(in crate::k8s) resource: &'a str,
    needed: i64,
    pub(in crate::k8s) left: i64,
    used: &'a str,
    hard: &'a str,
}

/// Reads `exceeded quota: NAME, requested: cpu=2,pods=1, used: cpu=1,pods=3, limited: cpu=2,pods=3`.
pub(in crate::k8s) fn shortages(error: &str) -> Option<Vec<Shortage<'_>>> {
    let part = |label| error.split_once(label)?.1.split(", ").next();
    let amounts = |label| -> Option<BTreeMap<&str, &str>> {
        part(label)?
            .split(',')
            .map(|it| it.split_once('='))
            .collect()
    };
    if error.ends_with('…') {
        return None;
    }
    let quota = part("exceeded quota: ")?;
    let used = amounts(" used: ")?;
    let limited = amounts(" limited: ")?;
    let requested = amounts(" requested: ")?.into_iter();
    let all = requested.filter_map(|(resource, needed)| {
        let used = *used.get(resource)?;
        let hard = *limited.get(resource)?;
        Some(Shortage {
            quota,
            resource,
            needed: thousandths(needed)?,
            left: thousandths(hard)?.saturating_sub(thousandths(used)?),
            used,
            hard,
        })
    });
    Some(all.collect())
}
