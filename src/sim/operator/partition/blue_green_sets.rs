//! What the workload controller renders under `BlueGreen` (`docs/facts/operator.md` P32, P34),
//! regardless of who holds the lock and of what the upgrade manager does.
//!
//! Its status is not simulated, because under this strategy the real controller never completes a
//! reconciliation (P37).

use serde_json::{Value, json};

use crate::sim::{
    manifests::{objects::Objects, rendered_colour, rendered_public_service},
    operator::{
        client::{Client, Refused},
        rendering,
    },
    scenario::Shape,
};

/// The phases in which the public Service selects green, and no StatefulSet is rendered.
const GREEN_SERVES: [&str; 2] = ["DemotingBlue", "Cleanup"];

/// Applies the public Service, the servers' Role, and the objects of the revision that the status reports as blue.
pub(in crate::sim::operator) fn render(
    client: &mut Client<'_>,
    shape: &Shape,
    resource: &Value,
) -> Result<(), Refused> {
    let says = |field: &str| resource["status"]["blueGreen"][field].as_str();
    let blue = says("blueRevision").map_or_else(|| shape.revision(), str::to_owned);
    let green_serves = says("phase").is_some_and(|phase| GREEN_SERVES.contains(&phase));
    let serves = if green_serves {
        says("greenRevision")
    } else {
        None
    };
    let serves = serves.unwrap_or(&blue).to_owned();
    if let Some(public_service) = rendered_public_service(shape, &serves) {
        apply(client, "/api/v1", "services", &public_service)?;
    }
    if shape.profile().since_0_4 {
        let revisions: Vec<&str> = [blue.as_str()]
            .into_iter()
            .chain(says("greenRevision"))
            .collect();
        let role = Objects { shape }.server_role(&revisions);
        apply(client, "/apis/rbac.authorization.k8s.io/v1", "roles", &role)?;
    }
    for mut object in rendered_colour(shape, &blue) {
        if object["kind"] == "ConfigMap" {
            rendering::complete(shape, resource, &mut object);
            apply(client, "/api/v1", "configmaps", &object)?;
        } else if !green_serves {
            // Before the first upgrade the status names no image, so blue's template gets the
            // new one as soon as it is declared. Its pods stay as they are.
            let image = says("blueImage").map_or_else(
                || rendering::requested_image(shape, &resource["spec"]),
                str::to_owned,
            );
            object["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
            rendering::complete(shape, resource, &mut object);
            apply(client, "/apis/apps/v1", "statefulsets", &object)?;
        }
    }
    // During an upgrade, the real operator scales the read replicas to 0. That is not simulated.
    let is_idle = says("phase") == Some("Idle") && resource["status"]["operationLock"].is_null();
    if let Some(image) = says("blueImage").filter(|_| is_idle && shape.read_replicas > 0) {
        let [file, set] = rendering::render_replicas(shape, resource, &blue, image);
        apply(client, "/api/v1", "configmaps", &file)?;
        apply(client, "/apis/apps/v1", "statefulsets", &set)?;
    }
    Ok(())
}

fn apply(
    client: &mut Client<'_>,
    group: &str,
    plural: &str,
    object: &Value,
) -> Result<(), Refused> {
    let namespace = &client.key.namespace;
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let path = format!("{group}/namespaces/{namespace}/{plural}/{name}");
    let before = client.kubernetes.revision();
    client.apply(&path, object)?;
    if client.kubernetes.revision() != before {
        let effect = format!("operator: applied {plural} {name}");
        client.told.effects.push(effect);
    }
    Ok(())
}
