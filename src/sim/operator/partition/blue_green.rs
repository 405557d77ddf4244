//! What the operator's blue/green upgrade manager does before the first phase
//! (`docs/facts/operator.md` P33).

use serde_json::{Value, json};

use super::{entry, entry::SOON, pass::Pass, phases};
use crate::sim::{operator::client::Client, scenario::Shape, servers::Servers};

/// Starts a blue/green reconciliation. If there is work to do, takes the operation lock and then
/// advances or cancels the upgrade.
pub(in crate::sim::operator) fn begin(
    client: &mut Client<'_>,
    shape: &Shape,
    servers: &mut Servers,
    mut pass: Pass,
    version: &str,
) -> Pass {
    let phase = pass.text("blueGreen/phase").unwrap_or("Idle").to_owned();
    let under_way = phase != "Idle";
    let current = pass.text("currentVersion").unwrap_or_default();
    let is_current = current.is_empty() || current == version;
    if !under_way && is_current {
        // The operator keeps any operation lock that it holds. Only a finished Cleanup phase
        // releases it.
        return pass;
    }
    if let Some(holder) = entry::foreign_holder(&pass) {
        if under_way {
            pass.error = Some(format!("operation lock is held by {holder}"));
        } else {
            pass.again = Some(SOON);
        }
        return pass;
    }
    let message = format!("blue/green upgrade phase {phase}");
    if let Err(refused) = entry::take_lock(client, shape, &mut pass, &message) {
        pass.error = Some(refused);
        return pass;
    }
    if !is_current {
        phases::advance(client, shape, servers, &mut pass);
        return pass;
    }
    // The operator deletes green regardless of its Raft role, and does not remove its Raft members.
    if let Some(green) = pass.text("blueGreen/greenRevision").map(str::to_owned) {
        let name = format!("{}-{green}", shape.name);
        let path = client.set_path(&name);
        if client.delete(&path).is_ok() {
            let effect = format!("operator: deleted {name}: {version} is current");
            client.told.effects.push(effect);
        }
    }
    if let Some(Value::Object(colours)) = pass.status.get_mut("blueGreen") {
        colours.insert("phase".to_owned(), json!("Idle"));
        colours.retain(|field, _| !["greenRevision", "startTime"].contains(&field.as_str()));
    }
    pass
}
