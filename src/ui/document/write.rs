//! Writes result documents as JSON, YAML, templated text or names.

use std::io::{self, BufWriter, Write};

use crate::model::text::{
    ci_commands::{escape_json, escape_text},
    json_template::JsonTemplate,
};

use super::Document;

/// Writes the document as indented JSON.
///
/// # Errors
/// If writing to `out` fails.
pub fn json(out: &mut dyn Write, document: &Document) -> io::Result<()> {
    let mut lines = EscapedLines {
        out: BufWriter::new(out),
        line: Vec::new(),
    };
    serde_json::to_writer_pretty(&mut lines, document)?;
    lines.write_all(b"\n")?;
    lines.flush()
}

/// Escapes JSON line by line, because the list of a large fleet has many megabytes.
struct EscapedLines<W> {
    out: W,
    line: Vec<u8>,
}

impl<W: Write> Write for EscapedLines<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.line.extend_from_slice(bytes);
        if bytes.ends_with(b"\n") {
            self.out
                .write_all(escape_json(&String::from_utf8_lossy(&self.line)).as_bytes())?;
            self.line.clear();
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Writes the document as YAML.
///
/// # Errors
/// If writing to `out` fails.
pub fn yaml(out: &mut dyn Write, document: &Document) -> io::Result<()> {
    let text = serde_yaml::to_string(document).map_err(io::Error::other)?;
    out.write_all(escape_text(text.trim_end()).as_bytes())?;
    out.write_all(b"\n")
}

/// Writes `template`, filled in from the document's JSON. Output that is not empty ends with a
/// newline.
///
/// # Errors
/// If writing to `out` fails.
pub fn filled(out: &mut dyn Write, template: &JsonTemplate, document: &Document) -> io::Result<()> {
    let text = template.fill(&serde_json::to_value(document)?);
    out.write_all(escape_text(&text).as_bytes())?;
    if text.is_empty() || text.ends_with('\n') {
        return Ok(());
    }
    out.write_all(b"\n")
}

/// Writes the names of the objects in the document, one per line, for `-o name`.
///
/// # Errors
/// If writing to `out` fails.
pub fn names(out: &mut dyn Write, document: &Document) -> io::Result<()> {
    document
        .names()
        .iter()
        .try_for_each(|name| writeln!(out, "{name}"))
}

#[cfg(test)]
mod tests {
    use crate::{
        model::{
            check::{finding::Finding, waiver::Waiver},
            exit_code::ExitCode,
            names::{ClusterRef, PodName, Pool},
            run::{
                intent::Order,
                plan::{Plan, PlanStep},
            },
            version::Version,
        },
        ui::document::{ErrorBody, PreflightReport, UpgradePlan, UpgradeResult},
    };

    use super::*;

    fn plan() -> Plan {
        Plan {
            cluster: ClusterRef {
                namespace: "vault".into(),
                name: "no".into(),
            },
            from: Version::new(2, 6, 2),
            to: Version::new(2, 7, 2),
            image: "openbao:2.7.2".into(),
            order: Order::ReverseOrdinal,
            order_reason: "0: leads - \u{2192} #1".into(),
            leader: Some(PodName("1.0".into())),
            leader_moves: 1,
            steps: vec![PlanStep {
                internal: false,
                text: "replace".into(),
                writes: None,
                pod: Some(PodName("prod-2".into())),
                pool: Some(Pool::ReadReplicas),
            }],
            point_of_no_return: Some(0),
            colours: None,
            config_changes: Vec::new(),
            client_impact: None,
            step_down_fallback: None,
            probe_seconds: None,
            uses_maintenance: false,
            waivers: vec![
                Waiver::IgnoreCheck("raft.in-sync".into()),
                Waiver::AcceptOneWay,
            ],
        }
    }

    #[test]
    fn json_and_yaml_output_have_the_same_content() {
        let documents = [
            Document::PreflightReport(Box::new(PreflightReport::new(
                ExitCode::Unreachable,
                Vec::new(),
            )))
            .with_error(ErrorBody {
                code: "unreachable".into(),
                message: "no: 'answer'\n# of any kind".into(),
                hint: None,
                next_steps: Vec::new(),
            }),
            Document::UpgradeResult(Box::new(UpgradeResult::new(ExitCode::Ok))),
            Document::UpgradePlan(Box::new(UpgradePlan::new(
                ExitCode::Ok,
                Some(plan()),
                vec![Finding::warn("raft.autopilot".into(), "unhealthy for 3 s")],
            ))),
        ];
        for document in documents {
            let mut text = Vec::new();
            let mut lines = Vec::new();
            json(&mut text, &document).expect("written");
            yaml(&mut lines, &document).expect("written");
            let lines = String::from_utf8(lines).expect("UTF-8");
            let from_json: Document = serde_json::from_slice(&text).expect("JSON");
            let from_yaml: serde_json::Value = serde_yaml::from_str(&lines).expect("YAML");
            assert_eq!(from_json, document);
            assert_eq!(from_yaml, serde_json::to_value(&document).expect("a value"));
            assert_eq!(from_yaml["apiVersion"], "baoctl.openbao.org/v1");
            assert_eq!(from_yaml["exitCode"], document.exit_code().number());
        }
    }
}
