//! Which of the stores on a volume `migrate` copies, and how to start the server on another.

use super::{Draft, migrate::IN_HA_MODE};
use crate::{
    decide::{
        repair::migration::{self, Running},
        run_choice::Refusal,
    },
    model::{
        advice::next_step::NextStep,
        config::{
            server_config::Server,
            store::{Store, StoreKind},
        },
        repair::{FoundStore, Scan},
    },
};

impl<'a> Draft<'a> {
    /// Selects the only store, or the one that the user names. A running server does not settle the
    /// choice, because it may have returned to old files, or have been initialized again.
    pub(super) fn source(
        &mut self,
        server: &Server,
        running: Running,
        scan: &'a Scan,
    ) -> Result<&'a FoundStore, Refusal> {
        let pod = &server.pod;
        let wanted = self.request.options.source.as_ref();
        // A container can start on a ConfigMap that Kubernetes has not refreshed yet.
        let is_reported = |it: &Store| !matches!(running, Running::On(kind) if kind != it.kind);
        let configured = server
            .running
            .as_ref()
            .and_then(Store::of)
            .filter(is_reported);
        let is_up = matches!(running, Running::On(_));
        let may_be_in_use = |it: &Store| match running {
            Running::On(kind) => it.kind == kind && configured.as_ref().is_none_or(|own| own == it),
            _ => true,
        };
        let matching: Vec<&FoundStore> = scan
            .stores
            .iter()
            .filter(|it| wanted.map_or(may_be_in_use(&it.store), |wanted| it.store == *wanted))
            .collect();
        let current = if scan.stores.len() > 1 {
            scan.current()
        } else {
            None
        };
        let why = match (&matching[..], current.filter(|_| wanted.is_none())) {
            ([found], Some(current)) if *found != current => {
                format!("{pod} runs on outdated data: {}", outdated(found, current))
            }
            ([found], _) if found.store.kind == StoreKind::Raft => {
                format!("the data of {pod} is already in {}", found.store)
            }
            ([_, ..], Some(current)) => format!(
                "the volume of {pod} holds several stores, and {}",
                is_current(current)
            ),
            ([found], _) if found.is_locked => {
                format!("a migration has locked the {}", found.store)
            }
            ([found], _) if wanted.is_none() && scan.stores.len() > 1 => format!(
                "{pod} runs on the {}, but its volume holds other data, which may be the right one",
                found.store
            ),
            ([found], _) if !found.store.has_plain_path() => format!(
                "the path of the {} has other characters than letters, digits and /._-",
                found.store
            ),
            ([found], _) if !may_be_in_use(&found.store) => {
                let why = format!(
                    "{pod} is initialized with other data than the {}",
                    found.store
                );
                return Err(Refusal::new(why)
                    .steps(self.to_start_on("To return to that storage first", server, found))
                    .run(
                        "When you have checked its data",
                        self.request.command(&self.cluster.reference),
                    ));
            }
            ([found], _) => {
                self.warnings
                    .push(format!("Only the {} is copied", found.store));
                let others = scan.stores.iter().filter(|it| it != found);
                self.warnings.extend(
                    others.map(|it| {
                        format!("The volume also holds {}, which is not copied", it.store)
                    }),
                );
                let newer = current.filter(|it| it != found);
                self.warnings
                    .extend(newer.map(|it| {
                        format!("The data to copy is outdated: {}", outdated(found, it))
                    }));
                return Ok(found);
            }
            ([], _) => match wanted.or(configured.as_ref().filter(|_| is_up)) {
                Some(store) => {
                    format!("the claim that {pod} is configured to use has no readable {store}")
                }
                None => {
                    format!("the volume of {pod} has no readable data in file or pebbledb storage")
                }
            },
            _ => {
                let all: Vec<String> = matching.iter().map(|it| it.store.to_string()).collect();
                format!(
                    "it is unknown which of these has the current data of {pod}: {}",
                    all.join(", ")
                )
            }
        };
        let is_in_use = |it: &Store| is_up && may_be_in_use(it);
        Err(Refusal::new(why).steps(self.choices(server, scan, is_in_use)))
    }

    /// The steps for each store on the volume, the current one first.
    fn choices(
        &self,
        server: &Server,
        scan: &Scan,
        is_in_use: impl Fn(&Store) -> bool,
    ) -> Vec<NextStep> {
        let current = if scan.stores.len() > 1 {
            scan.current()
        } else {
            None
        };
        let is_raft = |it: &FoundStore| it.store.kind == StoreKind::Raft;
        // baoctl 0.3.0 left the source of a migration unlocked.
        let is_settled = |it: &FoundStore| {
            let mut all = scan.stores.iter();
            is_raft(it) && is_in_use(&it.store) && all.all(|other| other.is_locked != (other == it))
        };
        let mut choices: Vec<&FoundStore> = scan.stores.iter().collect();
        choices.retain(|it| it.store.has_plain_path() && !is_settled(it));
        choices.sort_by_key(|it| (Some(*it) != current, it.is_locked, is_raft(it)));
        // Enabling the chart's HA mode replaces the migrated Raft path with the default one.
        let is_stray = Store::of(&server.next)
            .is_some_and(|it| it.kind == StoreKind::Raft && scan.find(&it).is_none())
            && current.is_some_and(is_raft);
        choices
            .into_iter()
            .flat_map(|it| self.advise_on_store(server, it, current))
            .chain(is_stray.then(|| NextStep::note(IN_HA_MODE)))
            .collect()
    }

    /// The steps that migrate a store, or that start the server on it if it cannot be migrated.
    fn advise_on_store(
        &self,
        server: &Server,
        found: &FoundStore,
        current: Option<&FoundStore>,
    ) -> Vec<NextStep> {
        let (to, age) = match current {
            Some(current) if current == found => ("To", "current "),
            Some(_) => ("Only to", "outdated "),
            None => ("Only to", ""),
        };
        let written = found.written.map(|it| format!(" (last written {it})"));
        let store = format!("the {age}{}{}", found.store, written.unwrap_or_default());
        if found.is_locked {
            self.to_start_on(&format!("{to} return to {store}"), server, found)
        } else if found.store.kind == StoreKind::Raft {
            self.to_start_on(&format!("{to} use {store}"), server, found)
        } else {
            let command = self.request.command(&self.cluster.reference);
            let command = command.flag("--from", found.store.argument());
            let mut steps = vec![NextStep::run(format!("{to} migrate {store}"), command)];
            // The user has returned to this store, and other values keep the server from it.
            if current == Some(found) && Store::of(&server.next).as_ref() != Some(&found.store) {
                steps.extend(self.to_start_on(
                    &format!("Alternatively, to stay on {store}"),
                    server,
                    found,
                ));
            }
            steps
        }
    }

    fn to_start_on(&self, purpose: &str, server: &Server, found: &FoundStore) -> Vec<NextStep> {
        migration::to_return(purpose, &self.migration_from(server, found), self.view)
    }
}

fn is_current(current: &FoundStore) -> String {
    let time = current.chosen.map(|it| format!(" at {it}"));
    format!(
        "the {} is current, because baoctl migrated to it or selected it{}",
        current.store,
        time.unwrap_or_default()
    )
}

fn outdated(old: &FoundStore, current: &FoundStore) -> String {
    let why = is_current(current);
    if old.written > current.chosen {
        format!(
            "{why}. It lacks what was written to the {} since then",
            old.store
        )
    } else {
        why
    }
}
