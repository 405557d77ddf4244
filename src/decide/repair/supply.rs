//! Whether the claims that replace a server's old ones can be bound.

use crate::{
    decide::run_choice::Refusal,
    model::{
        inventory::{Binding, Capacity, Inventory, PersistentVolume, Supply},
        names::PodName,
    },
};

/// Refuses if nothing would bind a new claim of one of `pods`. Otherwise returns the warnings.
pub(crate) fn check_supply(
    pods: &[&PodName],
    supply: &Supply,
    inventory: &Inventory,
) -> Result<Vec<String>, Refusal> {
    let mut warnings = Vec::new();
    let mut free = supply.volumes.known().cloned();
    for (pod, (template, wanted)) in pods
        .iter()
        .flat_map(|pod| supply.templates.iter().map(move |it| (pod, it)))
    {
        let claim = format!("{template}-{pod}");
        let old = inventory.all().find(|(_, it)| it.name == claim);
        let old = old.and_then(|(_, it)| inventory.volume(it));
        if let Some(old) = old.filter(|it| it.capacity.bytes > wanted.bytes) {
            warnings.push(format!(
                "The old volume of {claim} has {} MiB, but the new claim requests {} MiB",
                old.capacity.bytes >> 20,
                wanted.bytes >> 20
            ));
        }
        let unchecked = |why: Option<&str>| {
            format!(
                "baoctl cannot check that new claims can be bound: {}",
                why.unwrap_or_default()
            )
        };
        let Some(classes) = supply.classes.known() else {
            warnings.push(unchecked(supply.classes.unknown()));
            continue;
        };
        let class = classes.iter().find(|it| match &wanted.class {
            Some(name) => it.name == *name,
            None => it.is_default,
        });
        if class.is_some_and(|it| it.has_provisioner) {
            continue;
        }
        let Some(free) = &mut free else {
            warnings.push(unchecked(supply.volumes.unknown()));
            continue;
        };
        let name = wanted.class.as_ref().or(class.map(|it| &it.name));
        let name = name.map_or("", String::as_str);
        let found = free.iter().position(|it| fits(it, &claim, name, wanted));
        let Some(found) = found else {
            let why = match (class, name) {
                (Some(_), _) => format!("StorageClass {name} has no provisioner"),
                (None, "") => "it has no StorageClass".to_owned(),
                (None, _) => format!("StorageClass {name} does not exist"),
            };
            let message = format!(
                "nothing would bind a new claim {claim}: {why}, and no free PersistentVolume fits"
            );
            return Err(Refusal::new(message).hint(format!(
                "Create the class, or an empty PersistentVolume of that class with {} MiB and {}. \
                 Then repeat this command",
                wanted.bytes >> 20,
                wanted.access_modes.join(", ")
            )));
        };
        free.remove(found);
    }
    warnings.dedup();
    Ok(warnings)
}

fn fits(volume: &PersistentVolume, claim: &str, class: &str, wanted: &Capacity) -> bool {
    let offered = &volume.capacity;
    let is_available = match &volume.binding {
        Binding::Free => offered.class.as_deref().unwrap_or_default() == class,
        Binding::Reserved(name) => name == claim,
        Binding::Taken => false,
    };
    is_available
        && offered.bytes >= wanted.bytes
        && wanted
            .access_modes
            .iter()
            .all(|it| offered.access_modes.contains(it))
}
