//! Prints a login for repairs as entries of an OpenBaoCluster's `spec.selfInit.requests`.

use std::io::{self, Write};

use serde_json::{Value, json};

use super::policy;
use crate::model::{advice::next_step::NextStep, rights::Purpose};

/// The name of the policy and of the role.
pub(crate) const ROLE: &str = "baoctl-repair";

/// The JWT that the role accepts.
pub(crate) struct Login<'a> {
    pub(crate) mount: &'a str,
    pub(crate) audience: &'a str,
    pub(crate) subject: String,
}

fn requests(login: &Login<'_>) -> io::Result<Value> {
    let mut rules = Vec::new();
    policy::hcl(&mut rules, Purpose::Repair.policy_needs())?;
    Ok(json!([
        {
            "name": format!("{ROLE}-policy"),
            "operation": "update",
            "path": format!("sys/policies/acl/{ROLE}"),
            "policy": { "policy": String::from_utf8_lossy(&rules) },
        },
        {
            "name": format!("{ROLE}-role"),
            "operation": "update",
            "path": format!("auth/{}/role/{ROLE}", login.mount),
            "data": {
                "role_type": "jwt",
                "user_claim": "sub",
                "bound_audiences": [login.audience],
                "bound_subject": login.subject,
                "token_policies": [ROLE],
                "token_no_default_policy": true,
                "token_ttl": "1h",
            },
        },
    ]))
}

/// Writes the requests as a YAML list, after a comment with the steps for using them.
pub(crate) fn yaml(out: &mut dyn Write, login: &Login<'_>, steps: &[NextStep]) -> io::Result<()> {
    for step in steps {
        let text = match &step.command {
            Some(command) => format!("{}:\n  {command}", step.description),
            None => format!("{}.", step.description),
        };
        text.lines()
            .try_for_each(|line| writeln!(out, "# {line}"))?;
    }
    let text = serde_yaml::to_string(&requests(login)?).map_err(io::Error::other)?;
    out.write_all(text.as_bytes())
}

pub(crate) fn json(out: &mut dyn Write, login: &Login<'_>) -> io::Result<()> {
    writeln!(out, "{:#}", requests(login)?)
}
