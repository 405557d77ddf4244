//! The progress of a fleet upgrade: a live row for each cluster on a terminal, lines otherwise.

use std::{
    collections::BTreeMap,
    io::{self, Write as _},
    time::Duration,
};

use crate::{
    event::{
        EventKind,
        fleet::{FleetEvent, FleetEventKind, SCHEMA},
    },
    model::fleet::{ClusterId, MemberReport, MemberState},
    ui::{
        Format, Renderer as _, Screen,
        document::Document,
        event_filter::EventFilter,
        ndjson::Ndjson,
        status_line::StatusLine,
        style::Tone,
        wording::{self, count},
    },
};

/// Shows the events of a fleet upgrade, then its result.
pub(crate) struct FleetView {
    screen: Screen,
    stream: Option<Ndjson<io::Stdout>>,
    status: Option<StatusLine>,
    /// Whether a wave is soaking. The status line then shows a countdown instead of the rows.
    is_soaking: bool,
    running: BTreeMap<ClusterId, Row>,
}

/// A cluster whose upgrade is running.
#[derive(Default)]
struct Row {
    planned: usize,
    done: usize,
    activity: String,
    worth: EventFilter,
}

impl FleetView {
    pub(crate) fn new(screen: Screen) -> Self {
        let is_streamed = screen.format == Format::Ndjson;
        Self {
            screen,
            stream: is_streamed.then(|| Ndjson::with_schema(io::stdout(), SCHEMA)),
            status: None,
            is_soaking: false,
            running: BTreeMap::new(),
        }
    }

    pub(crate) fn event(&mut self, event: &FleetEvent) -> io::Result<()> {
        let is_transient = matches!(&event.kind, FleetEventKind::ClusterEvent { event, .. } if !event.is_recorded());
        if let Some(stream) = self.stream.as_mut()
            && !is_transient
        {
            stream.write(event)?;
        }
        if !self.screen.shows_progress() {
            return Ok(());
        }
        let look = self.screen.err;
        let is_live = self.screen.is_live();
        let line = self.take(&event.kind).map(|(tone, text)| {
            let form = if is_live {
                "%H:%M:%SZ "
            } else {
                "%Y-%m-%d %H:%M:%SZ "
            };
            look.line(&event.at.strftime(form).to_string(), tone, &text)
        });
        let print = || {
            line.iter()
                .try_for_each(|line| writeln!(io::stderr(), "{line}"))
        };
        if !is_live {
            return print();
        }
        let rows = self.rows(&event.kind);
        let soak = match &event.kind {
            FleetEventKind::Soaking { wave, seconds } => {
                Some((wave, Duration::from_secs(*seconds)))
            }
            _ => None,
        };
        if std::mem::replace(&mut self.is_soaking, soak.is_some()) {
            self.status = None;
        }
        let status = self.status.get_or_insert_with(|| StatusLine::new(look));
        match soak {
            Some((wave, length)) => status.count_down(&format!("wave {wave}: soaking"), length),
            None => status.rows(&rows),
        }
        if line.is_some() {
            status.aside(print)
        } else {
            Ok(())
        }
    }

    pub(crate) fn close(&mut self, result: &Document) -> io::Result<()> {
        self.status = None;
        if let Some(stream) = &mut self.stream {
            return stream.close(result);
        }
        self.screen.print(result)
    }

    /// Updates the rows from an event, and returns the permanent line to print for it, if any.
    fn take(&mut self, event: &FleetEventKind) -> Option<(Tone, String)> {
        Some(match event {
            FleetEventKind::WaveStarted { wave, clusters } => (
                Tone::Strong,
                format!(
                    "wave {wave}: upgrading {}",
                    count(*clusters as u64, "cluster")
                ),
            ),
            FleetEventKind::AwaitingWave { wave } => {
                (Tone::Normal, format!("waiting for the Job of wave {wave}"))
            }
            FleetEventKind::Soaking { wave, seconds } => (
                Tone::Normal,
                format!("wave {wave}: soaking for {seconds} s more, then checking its health"),
            ),
            FleetEventKind::SoakRestarted { cluster, cause } => (
                Tone::Notice,
                format!("{cluster}: the soak starts again, because {cause}"),
            ),
            FleetEventKind::ResumingWithoutGate { cluster } => (
                Tone::Notice,
                format!(
                    "{cluster}: resuming, without waiting for a soak, the upgrade that the same \
                     Kubernetes user started after this Job was created"
                ),
            ),
            FleetEventKind::ClusterStarted { cluster } => {
                let activity = "running preflight".to_owned();
                self.running.insert(
                    cluster.clone(),
                    Row {
                        activity,
                        ..Row::default()
                    },
                );
                return None;
            }
            FleetEventKind::ClusterEvent { cluster, event } => {
                let (tone, text) = self.of_cluster(cluster, event)?;
                (tone, format!("{cluster}: {text}"))
            }
            FleetEventKind::ClusterFinished { result } => {
                self.running.remove(&result.cluster);
                finished(result)
            }
        })
    }

    fn of_cluster(&mut self, cluster: &ClusterId, event: &EventKind) -> Option<(Tone, String)> {
        let row = self.running.get_mut(cluster)?;
        match event {
            EventKind::Planned { plan } => {
                row.planned = plan.steps.iter().filter(|step| step.pod.is_some()).count();
                return None;
            }
            EventKind::PodDone { .. } => row.done += 1,
            // The `ClusterFinished` event reports the outcome.
            EventKind::Halted { .. } | EventKind::Finished { .. } => return None,
            _ => {}
        }
        if let Some(activity) = wording::status(event) {
            row.activity = activity;
        }
        let should_print = row.worth.should_print(event) || self.screen.wordy;
        if !should_print {
            return None;
        }
        let (tone, text) = wording::event(event, self.screen.err)?;
        let is_notable = matches!(tone, Tone::Notice | Tone::Bad);
        (is_notable || !self.screen.is_live()).then_some((tone, text))
    }

    /// The status lines after `event`: a row for each running cluster, or what happens between
    /// waves.
    fn rows(&self, event: &FleetEventKind) -> Vec<String> {
        if self.running.is_empty() {
            return vec![match event {
                FleetEventKind::AwaitingWave { wave } => {
                    format!("wave {wave}: waiting for its Job")
                }
                FleetEventKind::WaveStarted { wave, .. } => format!("wave {wave}: starting"),
                FleetEventKind::ClusterFinished { result } if finished(result).0 != Tone::Good => {
                    "stopping".to_owned()
                }
                _ => "checking the health of the clusters".to_owned(),
            }];
        }
        let names: Vec<String> = self.running.keys().map(row_name).collect();
        let width = names
            .iter()
            .map(|name| name.chars().count())
            .max()
            .unwrap_or_default();
        let row = |(name, row): (&String, &Row)| match row.planned {
            0 => format!("{name:width$}  {}", row.activity),
            planned => format!(
                "{name:width$}  {}/{planned} pods  {}",
                row.done.min(planned),
                row.activity
            ),
        };
        names.iter().zip(self.running.values()).map(row).collect()
    }
}

/// A cluster's name in the live view. A long name loses its start, which for an EKS context is the
/// same for every cluster, so that the row has room for the progress.
fn row_name(cluster: &ClusterId) -> String {
    const LONGEST: usize = 36;
    let name = cluster.to_string();
    match name.chars().count().checked_sub(LONGEST) {
        None | Some(0) => name,
        Some(surplus) => format!("...{}", name.chars().skip(surplus + 3).collect::<String>()),
    }
}

fn finished(result: &MemberReport) -> (Tone, String) {
    let cluster = &result.cluster;
    let why = result
        .message
        .as_deref()
        .unwrap_or(result.exit_code.meaning());
    match result.state {
        MemberState::Upgraded => (
            Tone::Good,
            format!(
                "{cluster}: upgraded in {} s",
                result.seconds.unwrap_or_default()
            ),
        ),
        MemberState::UpToDate => (Tone::Good, format!("{cluster}: up to date")),
        MemberState::Stopped => (Tone::Notice, format!("{cluster}: {why}")),
        _ => (
            Tone::Bad,
            format!("{cluster}: failed, so no other cluster starts: {why}"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        model::names::ClusterRef,
        ui::{Progress, style::Look},
    };

    #[test]
    fn the_status_line_follows_a_wave() {
        let mut view = FleetView::new(Screen {
            format: Format::Human,
            progress: Progress::None,
            wordy: false,
            out: Look::default(),
            err: Look::default(),
        });
        let mut rows_after = |event: FleetEventKind| {
            view.take(&event);
            view.rows(&event)
        };
        let cluster = ClusterId {
            context: None,
            cluster: ClusterRef {
                namespace: "vault".to_owned(),
                name: "prod".to_owned(),
            },
        };
        let wave = "one".to_owned();
        assert_eq!(
            rows_after(FleetEventKind::AwaitingWave { wave: wave.clone() }),
            ["wave one: waiting for its Job"]
        );
        assert_eq!(
            rows_after(FleetEventKind::WaveStarted { wave, clusters: 2 }),
            ["wave one: starting"]
        );
        for (state, text) in [
            (MemberState::Upgraded, "checking the health of the clusters"),
            (MemberState::Stopped, "stopping"),
        ] {
            let started = FleetEventKind::ClusterStarted {
                cluster: cluster.clone(),
            };
            assert_eq!(rows_after(started), ["vault/prod  running preflight"]);
            let result = Box::new(MemberReport {
                state,
                ..MemberReport::pending(cluster.clone(), "one")
            });
            let finished = FleetEventKind::ClusterFinished { result };
            assert_eq!(rows_after(finished), [text]);
        }
    }
}
