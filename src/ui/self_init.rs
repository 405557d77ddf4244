//! Prints the logins for repairs and upgrades as entries of an OpenBaoCluster's `spec.selfInit.requests`.

use std::io::{self, Write};

use serde_json::{Value, json};

use super::policy;
use crate::model::{
    advice::next_step::NextStep,
    rights::{Purpose, login::JwtRole},
};

/// The name of the policy and of the role for repairs.
pub(crate) const ROLE: &str = "baoctl-repair";

/// A role, and the commands that its policy allows.
pub(crate) type Login<'a> = (JwtRole<'a>, Purpose);

fn requests(logins: &[Login<'_>]) -> io::Result<Value> {
    let mut all = Vec::new();
    for (role, purpose) in logins {
        let name = role.name;
        let mut rules = Vec::new();
        policy::hcl(&mut rules, purpose.policy_needs())?;
        all.push(json!({
            "name": format!("{name}-policy"),
            "operation": "update",
            "path": format!("sys/policies/acl/{name}"),
            "policy": { "policy": String::from_utf8_lossy(&rules) },
        }));
        all.push(json!({
            "name": format!("{name}-role"),
            "operation": "update",
            "path": role.path(),
            "data": role.settings(),
        }));
    }
    Ok(Value::Array(all))
}

/// Writes the requests as a YAML list, after a comment with the steps for using them.
pub(crate) fn yaml(
    out: &mut dyn Write,
    logins: &[Login<'_>],
    steps: &[NextStep],
) -> io::Result<()> {
    for step in steps {
        let text = match &step.command {
            Some(command) => format!("{}:\n  {command}", step.description),
            None => format!("{}.", step.description),
        };
        text.lines()
            .try_for_each(|line| writeln!(out, "# {line}"))?;
    }
    let text = serde_yaml::to_string(&requests(logins)?).map_err(io::Error::other)?;
    out.write_all(text.as_bytes())
}

pub(crate) fn json(out: &mut dyn Write, logins: &[Login<'_>]) -> io::Result<()> {
    writeln!(out, "{:#}", requests(logins)?)
}
