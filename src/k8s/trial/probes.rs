//! Selects the probes that a trial tries, and runs their commands in its pod.

use super::{
    KubeTrial,
    shell::{Shell, word},
};
use crate::{
    model::{
        kubernetes::probe::{Probe, ProbeRun, Target},
        trial::Design,
    },
    ports::{Clock, PortError},
};

/// Prints how many connections have been refused in the pod.
const REFUSED: &str = r#"while read -r kind _ _ _ _ _ _ failed _; do
    [ "$kind" != Tcp: ] || count=$failed; done </proc/net/snmp; echo "$count""#;

/// Sorts the `new` probes by whether they are among the `old` ones, which work on a running server.
pub(super) fn select(design: &mut Design, old: &[Probe], new: &[Probe], has_start_hook: bool) {
    for probe in new {
        let lacks_files = match &probe.target {
            Target::Command(words) => {
                let mut directories = design.empty_directories.iter();
                has_start_hook || directories.any(|it| words.iter().any(|word| word.contains(it)))
            }
            Target::Path(_) => false,
            Target::OpenPort | Target::Unserved(_) => continue,
        };
        match (old.contains(probe), lacks_files) {
            (false, false) => design.changed_probes.push(probe.clone()),
            (false, true) => design
                .untried_changes
                .push(format!("the {} probe", probe.kind)),
            (true, false) if !design.unchanged.image => design.kept_probes.push(probe.clone()),
            (true, _) => {}
        }
    }
}

/// Replaces each number that is the port of a real listener with the port that it has in the trial.
fn with_ports(text: &str, ports: &[(u16, u16)]) -> String {
    let characters: Vec<char> = text.chars().collect();
    let chunks = characters.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    let moved = |part: String| match ports.iter().find(|it| it.0.to_string() == part) {
        Some((_, port)) => port.to_string(),
        None => part,
    };
    chunks.map(|it| moved(it.iter().collect())).collect()
}

impl<C: Clock + 'static> KubeTrial<'_, C> {
    /// The first shell carries the server's output, so this opens another.
    pub(super) async fn run_beside_server(
        &self,
        command: &[String],
    ) -> Result<ProbeRun, PortError> {
        let clock = self.kube.clock.as_ref();
        let ports = self.prepared.borrow().ports.clone();
        let mut shell = Shell::open(&self.kube.api(), &self.design.pod).await?;
        let print = r#"printf %s "${BAO_ADDR:-${VAULT_ADDR:-https://127.0.0.1:8200}}""#;
        let address = word(&with_ports(&shell.run(print, clock).await?.0, &ports));
        let words: Vec<String> = command
            .iter()
            .map(|it| word(&with_ports(it, &ports)))
            .collect();
        let script = format!(
            "export BAO_ADDR={address} VAULT_ADDR={address}; exec {}",
            words.join(" ")
        );
        let asked = clock.monotonic();
        let before = shell.run(REFUSED, clock).await?;
        let started = clock.monotonic();
        let (output, code) = shell.run(&script, clock).await?;
        let round_trip = started.saturating_sub(asked);
        Ok(ProbeRun {
            took: clock.monotonic().saturating_sub(started + round_trip),
            code,
            last_line: self.printable(output).pop(),
            was_refused: code != 0 && shell.run(REFUSED, clock).await? != before,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::kubernetes::probe::ProbeKind;

    #[test]
    fn only_a_whole_number_is_a_port() {
        assert_eq!(
            with_ports(
                "nc -w 80 localhost 8200 && wget [::1]:82000/?code=180",
                &[(8200, 1)]
            ),
            "nc -w 80 localhost 1 && wget [::1]:82000/?code=180"
        );
    }

    #[test]
    fn a_probe_is_tried_if_it_or_its_image_is_new_and_the_trial_has_its_files() {
        let probe = |program: &str| Probe {
            kind: ProbeKind::Liveness,
            target: Target::Command(vec![program.to_owned()]),
            timeout: std::time::Duration::from_secs(1),
        };
        let mut design = Design {
            empty_directories: vec!["/utils".to_owned()],
            ..Design::default()
        };
        let new = ["kept", "new", "/utils/kept", "/utils/new"].map(probe);
        select(
            &mut design,
            &["kept", "/utils/kept"].map(probe),
            &new,
            false,
        );
        assert_eq!(design.changed_probes, [probe("new")]);
        assert_eq!(design.kept_probes, [probe("kept")]);
        assert_eq!(design.untried_changes, ["the liveness probe"]);
    }
}
