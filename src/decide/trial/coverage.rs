//! What a trial will show, and which changes nothing tests. Both are known before the confirmation.

use std::collections::BTreeSet;

use crate::model::{
    check::{CheckId, finding::Finding},
    config::{
        change::{Aspect, Change, Code},
        destination::Purpose,
    },
    trial::{Design, Outcome, Witness},
};

const ID: CheckId = CheckId::ConfigUntested;

/// How many items a message names.
const NAMED: usize = 5;

/// Whether a trial that passes shows that a server can use the seal.
pub(crate) fn proves_seal(design: &Design) -> bool {
    let mut reached = design
        .destinations
        .iter()
        .filter(|it| it.server == Witness::Has);
    design.restriction.is_none() || reached.any(|it| it.destination.purpose == Purpose::Seal)
}

/// Warns about the changes that no trial covers and no standby takes first. If a trial is waived or blocked,
/// its own check reports that.
pub(crate) fn finding<'a>(
    changes: impl IntoIterator<Item = &'a Change>,
    has_spare: bool,
    design: Option<&Design>,
) -> Finding {
    let trial = design.filter(|it| !matches!(it.obstacle, Some(Outcome::NotRun(_))));
    let is_untested = |aspect: &Aspect| match aspect {
        Aspect::Liveness | Aspect::Start | Aspect::Container(_, Code::Untried) => true,
        Aspect::Container(name, Code::MayBeTried) => {
            trial.is_some_and(|it| !it.init_containers.contains(name))
        }
        _ => false,
    };
    let names = changes
        .into_iter()
        .filter(|it| !has_spare && is_untested(&it.aspect))
        .map(|it| &it.name);
    let left_out = trial
        .iter()
        .filter(|_| !has_spare)
        .flat_map(|it| &it.untried_changes);
    let names: BTreeSet<&String> = names.chain(left_out).collect();
    let unchecked = listed(names.into_iter().cloned().collect())
        .map(|it| format!("nothing tests your change to {it} before it can cause an outage"));
    // The manifests of a proposal can also open the way, so only the upgrade can test it.
    let unreached = trial.filter(|it| !it.is_proposal).and_then(|design| {
        // A standby uses the seal and the plugins, and `config.audit` reports an audit sink.
        let open = design.destinations.iter().filter(|it| {
            it.is_new
                && it.server == Witness::Unknown
                && !has_spare
                && !matches!(it.destination.purpose, Purpose::Audit(_))
        });
        let names = listed(open.map(|it| it.destination.to_string()).collect())?;
        Some(format!(
            "nothing tests whether a new server reaches {names}: {}",
            design.restriction.as_ref()?
        ))
    });
    let parts: Vec<String> = unchecked.into_iter().chain(unreached).collect();
    if parts.is_empty() {
        return Finding::pass(ID, "no change is known to be untested");
    }
    warning(&parts)
}

pub(super) fn warning(reasons: &[String]) -> Finding {
    Finding::warn(ID, reasons.join("; ")).remedy("Try the change on another cluster first")
}

pub(super) fn listed(mut items: Vec<String>) -> Option<String> {
    let more = items.len().saturating_sub(NAMED);
    items.truncate(NAMED);
    items.extend((more > 0).then(|| format!("and {more} more")));
    (!items.is_empty()).then(|| items.join(", "))
}
