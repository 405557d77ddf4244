//! Computes a server's effective configuration from its pod spec, ConfigMaps and Secrets.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Container, Pod, Volume};

use super::{
    environment::Environment,
    settings::{self, Origins, SealValues},
    sources::{Contents, Source, Sources},
    syntax,
    volumes::{self, Projection},
};
use crate::{
    k8s::{client::errors::clean, workload::config_files::CONFIG},
    model::config::{
        server_config::{Gap, Listener, Plugin, ServerConfig},
        setting::ChartCopy,
    },
};

/// The key of the configuration in the chart's ConfigMap (`docs/facts/chart.md` H4).
pub(super) const CHART_KEY: &str = "extraconfig-from-values.hcl";
/// The chart's start script copies the configuration to this file, and passes it to the server.
pub(in crate::k8s) const CHART_COPY: &str = "/tmp/storageconfig.hcl";
/// The words that the chart's start script replaces in the copied configuration, each with the
/// environment variable of the same name.
pub(in crate::k8s) const CHART_PLACEHOLDERS: [&str; 6] = [
    "HOST_IP",
    "POD_IP",
    "HOSTNAME",
    "API_ADDR",
    "TRANSIT_ADDR",
    "RAFT_ADDR",
];

/// What generates the servers' ConfigMap.
#[derive(Clone, Copy)]
pub(in crate::k8s) enum Generated {
    /// The operator renders one file and controls the server's arguments.
    Operator,
    /// The chart lets the user add more files.
    Chart,
}

impl Generated {
    pub(in crate::k8s) const fn key(self) -> &'static str {
        match self {
            Self::Operator => CONFIG,
            Self::Chart => CHART_KEY,
        }
    }

    /// Returns true if a change to the ConfigMap means that a server must restart. False for the
    /// operator, which never changes the Raft path or the node ID. The operator also rewrites the
    /// ConfigMap after a blue/green upgrade without restarting the servers.
    pub(super) const fn changes_need_restart(self) -> bool {
        matches!(self, Self::Chart)
    }
}

/// The inputs that determine the configuration of one server, either in its current pod or in the
/// pod that will replace it.
pub(super) struct Launch<'a> {
    pub(super) generated: Generated,
    pub(super) config_map: &'a str,
    pub(super) name: &'a str,
    /// The current pod called `name`, if it exists.
    pub(super) pod: Option<&'a Pod>,
    pub(super) container: &'a Container,
    pub(super) volumes: &'a [Volume],
    /// When the server read its ConfigMaps and Secrets. If `None`, their current contents apply.
    pub(super) started: Option<Timestamp>,
    /// When baoctl last found the chart's ConfigMap equal to the server's copy. It has no copy of the others.
    pub(super) compared: Option<Timestamp>,
    /// The contents of [`CHART_COPY`] in the running container, or why reading it failed. `None` if
    /// no read was attempted.
    pub(super) copy: Option<&'a Result<String, String>>,
}

/// The result of [`Launch::describe`].
#[derive(Default)]
pub(super) struct Description {
    pub(super) config: ServerConfig,
    seal: SealValues,
    /// The ConfigMaps and Secrets that have not been fetched yet. The caller must fetch them and
    /// call `describe` again.
    pub(super) unread: BTreeSet<Source>,
    /// The ConfigMaps and Secrets that were changed or deleted after the server started.
    pub(super) changed: BTreeSet<Source>,
    /// Whether [`CHART_COPY`] must be read from the running container, because the ConfigMap or
    /// Secret that it was copied from is in `changed`.
    pub(super) needs_copy: bool,
}

impl Description {
    /// Records why part of the configuration is unknown. Only one reason is kept: `Unreadable`
    /// takes precedence over `Inaccessible`, because it stops the upgrade.
    fn lacks(&mut self, gap: Gap) {
        if self.config.gap.is_none() || gap.is_fault() {
            self.config.gap = Some(gap);
        }
    }

    fn parse(&mut self, what: &str, text: &str) {
        match syntax::merge(text, &mut self.config).and_then(|()| syntax::parse(text)) {
            Ok(file) => settings::merge(&file, &mut self.config, &mut self.seal),
            Err(why) => {
                let error = format!("cannot parse {what}: {why}");
                self.config.syntax_error = Some(error.clone());
                self.lacks(Gap::Unreadable(error));
            }
        }
    }
}

impl Launch<'_> {
    pub(super) fn describe(&self, sources: &Sources) -> Description {
        let mut found = Description::default();
        let env = Environment::of(self.container, self.name, self.pod, |reference| {
            self.read(&reference.source, reference.optional, sources, &mut found)
        });
        let name = self.config_map;
        match self.generated {
            Generated::Operator => {
                let projection = Projection::of_config_map(name, self.volumes);
                let render = |text: &str| rendered_by_operator(text, self.name);
                self.merge(&[projection], CONFIG, sources, &mut found, render);
            }
            Generated::Chart => {
                for path in config_paths(self.container, &env) {
                    if path == CHART_COPY {
                        self.merge_copy(name, &env, sources, &mut found);
                    } else if let Some((all, within)) = self.projected(&path) {
                        self.merge(&all, &within, sources, &mut found, str::to_owned);
                    } else {
                        let path = clean(&path);
                        let why = format!("{path} does not come from a ConfigMap or Secret");
                        found.lacks(Gap::Inaccessible(why));
                    }
                }
            }
        }
        if let Some(source) = found.changed.first()
            && found.config.gap.is_none()
        {
            let copied = found.needs_copy && found.changed.len() == 1;
            if !copied {
                found.lacks(Gap::Inaccessible(self.replaced(source)));
            }
        }
        if found.config.has_unknown_log_level && !may_override_log_level(self.container) {
            found.config.invalid_setting =
                Some("log_level is not one of trace, debug, info, warn and error");
        }
        let words = command_words(self.container, &env);
        let mut flags = words
            .iter()
            .filter(|it| it.starts_with('-'))
            .map(|it| it.trim_start_matches('-'));
        if flags.any(|it| matches!(it, "recovery" | "recovery=true")) {
            found.config.is_in_recovery_mode = true;
            found.config.invalid_setting = Some(
                "the flag -recovery selects recovery mode, in which a server serves no requests",
            );
        }
        let config = &mut found.config;
        env.override_files(config);
        let seal = config.seal.as_deref().unwrap_or_default();
        let origins = Origins {
            env: &env,
            container: self.container,
            volumes: self.volumes,
        };
        config.seal_settings = origins.seal(seal, &found.seal);
        let key = config.key_references.first();
        config.has_updated_key_file = key
            .and_then(|it| it.strip_prefix("file://"))
            .is_some_and(|it| volumes::is_updated(it, self.container, self.volumes));
        let directory = self.container.working_dir.as_deref().unwrap_or_default();
        if let Some(path) = config.path.as_mut().filter(|path| !path.starts_with('/')) {
            *path = format!("{directory}/{path}");
        }
        config.mounts = volumes::mounts(self.container, self.volumes, &env);
        // Show a placeholder for the pod's IP address, because the next pod gets another one.
        if let Some(ip) = env.get("POD_IP") {
            for address in config
                .api_address
                .iter_mut()
                .chain(&mut config.cluster_address)
            {
                *address = address.replace(&format!("//{ip}:"), "//POD_IP:");
            }
        }
        sanitize(config);
        found
    }

    fn replaced(&self, source: &Source) -> String {
        format!("{source} changed after {} started", self.name)
    }

    fn projected(&self, path: &str) -> Option<(Vec<Projection>, String)> {
        volumes::projected(path, self.container, self.volumes)
    }

    /// Returns the data of a ConfigMap or Secret as the server read it. If that is unknown, returns
    /// `None` and records the reason in `found`.
    fn read<'s>(
        &self,
        source: &Source,
        optional: bool,
        sources: &'s Sources,
        found: &mut Description,
    ) -> Option<&'s BTreeMap<String, String>> {
        if let Some(Ok(contents)) = sources.get(source) {
            let version = contents.as_ref().map(Contents::version);
            found.config.version.0.insert(source.clone(), version);
        }
        match sources.get(source) {
            None => drop(found.unread.insert(source.clone())),
            Some(Err(gap)) => {
                found.config.has_denied_source |= matches!(gap, Gap::Inaccessible(_));
                found.lacks(gap.clone());
            }
            Some(Ok(None)) if optional => {}
            Some(Ok(None)) if self.started.is_some() => drop(found.changed.insert(source.clone())),
            Some(Ok(None)) => found.lacks(Gap::Unreadable(format!("{source} does not exist"))),
            Some(Ok(Some(contents))) => {
                let is_chart = matches!(source, Source::ConfigMap(name) if name == self.config_map);
                if is_chart {
                    found.config.chart.clone_from(&contents.chart);
                }
                let compared = if is_chart { self.compared } else { None };
                if self.started.is_none() || contents.changed <= self.started.max(compared) {
                    found.config.is_assumed |= self.started.is_some() && !contents.is_dated;
                    return Some(&contents.data);
                }
                found.changed.insert(source.clone());
            }
        }
        None
    }

    /// Parses the configuration at `within`, a path inside a volume, and adds the settings to
    /// `found`. The path can be one file or a directory of files. `render` replaces the
    /// placeholders in each file.
    fn merge(
        &self,
        projections: &[Projection],
        within: &str,
        sources: &Sources,
        found: &mut Description,
        render: impl Fn(&str) -> String,
    ) {
        let mut files = BTreeMap::new();
        let mut all_read = true;
        for projection in projections {
            let source = &projection.source;
            let data = self.read(source, projection.optional, sources, found);
            all_read &= data.is_some();
            for (key, text) in data.into_iter().flatten() {
                if let Some(path) = projection
                    .path_of(key)
                    .filter(|path| is_loaded(path, within))
                {
                    files.insert(path, (format!("{} in {source}", clean(key)), text));
                }
            }
        }
        if let Some(first) = projections.first()
            && all_read
            && files.is_empty()
            && !within.is_empty()
        {
            let why = format!("{} has no file {}", first.source, clean(within));
            found.lacks(Gap::Unreadable(why));
        }
        for (what, text) in files.values() {
            found.parse(what, &render(text));
        }
    }

    fn merge_copy(
        &self,
        name: &str,
        env: &Environment,
        sources: &Sources,
        found: &mut Description,
    ) {
        let (projections, within) = self
            .projected(&format!("/openbao/config/{CHART_KEY}"))
            .unwrap_or_else(|| {
                let source = Source::ConfigMap(name.to_owned());
                (vec![Projection::whole(source)], CHART_KEY.to_owned())
            });
        let render = |text: &str| {
            let placeholders = CHART_PLACEHOLDERS.iter();
            placeholders.fold(text.to_owned(), |text, name| match env.get(name) {
                Some(value) => text.replace(name, value),
                None => text,
            })
        };
        if let Some(Ok(text)) = self.copy {
            let what = format!("{CHART_COPY} in {}", self.name);
            let mut copied = Description::default();
            let mut stored = Description::default();
            copied.parse(&what, text);
            Launch {
                started: None,
                ..*self
            }
            .merge(&projections, &within, sources, &mut stored, render);
            if copied.config.settings != stored.config.settings {
                found.needs_copy = true;
                found.config.copy = ChartCopy::Outdated;
                found
                    .changed
                    .extend(projections.first().map(|it| it.source.clone()));
            }
            return found.parse(&what, text);
        }
        self.merge(&projections, &within, sources, found, render);
        let mut changed = projections.iter().map(|projection| &projection.source);
        let Some(source) = changed.find(|source| found.changed.contains(source)) else {
            return;
        };
        found.needs_copy = true;
        let replaced = self.replaced(source);
        found.lacks(Gap::Inaccessible(match self.copy {
            Some(Err(why)) => format!("{replaced}, and {why}"),
            _ => replaced,
        }));
    }
}

fn may_override_log_level(server: &Container) -> bool {
    let words = server.command.iter().chain(&server.args).flatten();
    let mut texts = words.chain(server.env.iter().flatten().map(|it| &it.name));
    server.env_from.iter().flatten().next().is_some()
        || texts.any(|it| it.contains("-log-level") || it.contains("_LOG_LEVEL"))
}

/// The words of a container's command and arguments, including those of a shell script among them.
fn command_words(container: &Container, env: &Environment) -> Vec<String> {
    let words = container.command.iter().chain(&container.args);
    let script: Vec<String> = words.flatten().map(|word| env.expand(word)).collect();
    let script = script.join(" ").replace(['"', '\''], "");
    let words = script.split(|c: char| c.is_whitespace() || ";&|\\".contains(c));
    words
        .filter(|it| !it.is_empty())
        .map(str::to_owned)
        .collect()
}

/// Returns the value of each `-config` flag, or the chart's default file if there is none. The
/// chart passes the flags inside a shell script.
pub(super) fn config_paths(container: &Container, env: &Environment) -> Vec<String> {
    let words = command_words(container, env);
    let mut words = words.iter().map(String::as_str);
    let mut paths = Vec::new();
    while let Some(word) = words.next() {
        match word
            .strip_prefix("--config")
            .or(word.strip_prefix("-config"))
        {
            Some("") => paths.extend(words.next()),
            Some(rest) => paths.extend(rest.strip_prefix('=')),
            None => {}
        }
    }
    if paths.is_empty() {
        paths.push(CHART_COPY);
    }
    paths.into_iter().map(str::to_owned).collect()
}

pub(in crate::k8s) fn rendered_by_operator(text: &str, pod: &str) -> String {
    text.replace("$${", "${").replace("${HOSTNAME}", pod)
}

/// Returns true if the server loads `file` when `-config` points to `within`. It does if `file` is
/// `within` itself, or is a `.hcl` or `.json` file directly in the directory `within`. Both paths
/// are relative to a volume.
pub(super) fn is_loaded(file: &str, within: &str) -> bool {
    let (directory, name) = file.rsplit_once('/').unwrap_or(("", file));
    let extension = name.rsplit_once('.').map(|(_, extension)| extension);
    file == within || directory == within && matches!(extension, Some("hcl" | "json"))
}

/// Makes every value safe to print.
fn sanitize(config: &mut ServerConfig) {
    let texts = [
        &mut config.storage,
        &mut config.path,
        &mut config.node_id,
        &mut config.seal,
        &mut config.api_address,
        &mut config.cluster_address,
        &mut config.service_registration,
    ];
    for text in texts.into_iter().flatten() {
        *text = clean(text);
    }
    config.disabled_seals = config.disabled_seals.iter().map(|it| clean(it)).collect();
    let plugins = config.plugins.iter();
    config.plugins = plugins
        .map(|plugin| Plugin::new(&clean(&plugin.kind), &clean(&plugin.name)))
        .collect();
    let listeners = config.listeners.iter().map(|listener| Listener {
        address: clean(&listener.address),
        tls: listener.tls,
    });
    config.listeners = listeners.collect();
}
