//! The fleet file. `docs/schema/fleet.json` is generated from these types.
//!
//! Some fields have both a default and `schemars(required)`. They stay optional: the attribute only
//! stops the schema from allowing `null`.

use std::{
    collections::BTreeMap,
    env,
    num::NonZeroU16,
    path::{Path, PathBuf},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use serde_yaml::Spanned;

use super::values::{
    AsOperator, Connect, Image, Kind, Label, Name, Selector, SoakTime, Span, not_blank, parallelism,
};
use crate::{
    cli::change::ChangeArgs,
    commands::preflight::check_ids,
    error::Error,
    input::{self, Limit},
    model::{
        check::waiver::Waiver,
        exit_code::ExitCode,
        fleet::ClusterId,
        names::ClusterRef,
        platform::ApiGroup,
        text::yaml::{self, YamlError},
        version::Version,
    },
};

/// A target version and the waves in which clusters are upgraded to it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Fleet {
    api_version: ApiVersion,
    kind: FleetKind,
    /// The name of the fleet, which is part of the names of its Jobs.
    pub(super) name: Label,
    /// The OpenBao version to upgrade to.
    pub(super) to: Version,
    /// The waves, in order.
    #[cfg_attr(test, schemars(with = "Vec<Wave>", length(min = 1)))]
    pub(super) waves: Vec<Spanned<Wave>>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
enum ApiVersion {
    #[serde(rename = "baoctl.openbao.org/v1")]
    V1,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
enum FleetKind {
    Fleet,
}

/// Clusters that are upgraded together.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Wave {
    /// The name of the wave, which must be unique in the file.
    pub(super) name: Label,
    /// How many clusters are upgraded at a time.
    #[serde(default = "one", deserialize_with = "parallelism")]
    pub(super) parallelism: NonZeroU16,
    /// How long the clusters must stay healthy on the target version before the next wave starts.
    #[serde(
        default,
        deserialize_with = "not_blank",
        skip_serializing_if = "SoakTime::is_omitted"
    )]
    #[cfg_attr(test, schemars(required))]
    pub(super) soak: Option<SoakTime>,
    /// The safety checks to waive for every cluster of the wave.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) waivers: Vec<Waiver>,
    /// Access settings for every cluster of the wave.
    #[serde(default)]
    pub(super) access: Access,
    /// The clusters, in the order in which they start.
    #[cfg_attr(test, schemars(with = "Vec<Entry>", length(min = 1)))]
    pub(super) clusters: Vec<Spanned<Entry>>,
}

const fn one() -> NonZeroU16 {
    NonZeroU16::MIN
}

/// One cluster by namespace and name, or several by selector.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(super) struct Entry {
    /// The kubeconfig context of the cluster. Omit it to use the default context.
    #[serde(
        deserialize_with = "not_blank",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(test, schemars(required))]
    pub(super) context: Option<String>,
    /// The namespace of the cluster. Required with `name`, and optional with `selector`.
    #[serde(
        deserialize_with = "not_blank",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(test, schemars(required))]
    pub(super) namespace: Option<Name>,
    /// The name of the OpenBaoCluster, or of the Helm chart's StatefulSet.
    #[serde(
        deserialize_with = "not_blank",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(test, schemars(required))]
    pub(super) name: Option<Name>,
    /// A label selector for OpenBaoClusters and Helm chart StatefulSets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) selector: Option<Selector>,
    /// The kind of object that represents the cluster, like --kind.
    #[serde(
        deserialize_with = "not_blank",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(test, schemars(required))]
    pub(super) kind: Option<Kind>,
    /// The API group of the OpenBaoCluster, like --api-group.
    #[serde(
        deserialize_with = "not_blank",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(test, schemars(required))]
    pub(super) api_group: Option<ApiGroup>,
    /// The container image to upgrade to, like --image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) image: Option<Image>,
    /// Whether baoctl sets the image in a Helm chart's StatefulSet itself, like --set-image.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) set_image: bool,
    /// How long a new pod may take to become Ready and catch up, like --start-timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) start_timeout: Option<Span>,
    /// The safety checks to waive in addition to those of the wave.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) waivers: Vec<Waiver>,
    /// The access settings of this cluster, each of which overrides that of the wave.
    pub(super) access: Access,
}

/// Defines `Access`, whose fields are all optional and merge in the same way. The closure after
/// each field copies its value to the equivalent command-line flag.
macro_rules! access {
    ($(#[doc = $doc:literal] $field:ident: $kind:ty => $set:expr,)*) => {
        /// How to connect and authenticate to a cluster. Each field matches a command-line flag.
        #[derive(Debug, Clone, Default, Serialize, Deserialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[serde(rename_all = "camelCase", deny_unknown_fields, default)]
        pub(super) struct Access {
            $(
                #[doc = $doc]
                #[serde(deserialize_with = "not_blank", skip_serializing_if = "Option::is_none")]
                #[cfg_attr(test, schemars(required))]
                pub(super) $field: Option<$kind>,
            )*
        }

        impl Access {
            /// Fills the settings that are not set here from `wave`.
            fn or(self, wave: Self) -> Self {
                Self { $($field: self.$field.or(wave.$field),)* }
            }

            pub(super) fn set_flags(self, change: &mut ChangeArgs) {
                $(if let Some(value) = self.$field {
                    let set: fn(&mut ChangeArgs, $kind) = $set;
                    set(change, value);
                })*
            }
        }
    };
}

access! {
    /// Impersonates the operator: true finds its ServiceAccount, NAMESPACE/NAME specifies it.
    as_operator: AsOperator => |to, it| to.lock.as_operator = it.account(),
    /// Whether to use the operator's maintenance annotation, like --maintenance-override.
    maintenance_override: bool => |to, it| to.lock.maintenance_override = it,
    /// A file with an OpenBao token, relative to the fleet file.
    token_file: PathBuf => |to, it| to.access.token_file = Some(it),
    /// The mount path of the OpenBao auth method, like --auth-mount.
    auth_mount: String => |to, it| (to.access.auth_mount, to.access.given.auth_mount) = (it, true),
    /// The OpenBao role to log in with, like --auth-role.
    auth_role: String => |to, it| to.access.auth_role = Some(it),
    /// The ServiceAccount to log in to OpenBao as, like --service-account.
    service_account: Name => |to, it| to.access.service_account = Some(it.to_string()),
    /// A file with a JWT to log in with, relative to the fleet file.
    jwt_file: PathBuf => |to, it| to.access.jwt_file = Some(it),
    /// The audience of the ServiceAccount token for the login, like --jwt-audience.
    jwt_audience: String =>
        |to, it| (to.access.jwt_audience, to.access.given.jwt_audience) = (it, true),
    /// A file with CA certificates, relative to the fleet file.
    ca_cert: PathBuf => |to, it| to.access.ca_cert = Some(it),
    /// The name to verify in the servers' certificates, like --tls-server-name.
    tls_server_name: String => |to, it| to.access.tls_server_name = Some(it),
    /// A file with a client certificate, relative to the fleet file.
    client_cert: PathBuf => |to, it| to.access.client_cert = Some(it),
    /// A file with the private key of the client certificate, relative to the fleet file.
    client_key: PathBuf => |to, it| to.access.client_key = Some(it),
    /// Whether a token may be sent to servers that do not use TLS, like --allow-plain-http.
    allow_plain_http: bool => |to, it| to.access.allow_plain_http = it,
    /// How to connect to the pods, like --connect.
    connect: Connect => |to, it| to.access.connect = it.into(),
}

impl Access {
    /// Merges these settings over those of `wave`. A token file and a login are alternatives. So a
    /// token file here discards the wave's login settings, and a login setting here discards the
    /// wave's token file.
    fn over(self, wave: &Self) -> Self {
        let mut wave = wave.clone();
        if self.token_file.is_some() {
            (wave.auth_mount, wave.auth_role, wave.jwt_audience) = (None, None, None);
            (wave.service_account, wave.jwt_file) = (None, None);
        } else if self.has_login_setting() {
            wave.token_file = None;
        }
        self.or(wave)
    }

    const fn has_login_setting(&self) -> bool {
        self.auth_mount.is_some()
            || self.auth_role.is_some()
            || self.jwt_audience.is_some()
            || self.service_account.is_some()
            || self.jwt_file.is_some()
    }

    pub(super) fn files_mut(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        let files = [
            &mut self.token_file,
            &mut self.jwt_file,
            &mut self.ca_cert,
            &mut self.client_cert,
            &mut self.client_key,
        ];
        files.into_iter().flatten()
    }
}

impl Wave {
    pub(super) fn soak(&self) -> Duration {
        self.soak.map_or_default(|soak| soak.0)
    }
}

impl Entry {
    /// The cluster, if the entry names one.
    pub(super) fn id(&self) -> Option<ClusterId> {
        Some(ClusterId {
            context: self.context.clone(),
            cluster: ClusterRef {
                namespace: self.namespace.as_ref()?.to_string(),
                name: self.name.as_ref()?.to_string(),
            },
        })
    }

    /// This entry with the waivers and access settings of its wave.
    pub(super) fn in_wave(&self, wave: &Wave) -> Self {
        let own = self.waivers.iter().filter(|it| !wave.waivers.contains(it));
        Self {
            waivers: wave.waivers.iter().chain(own).cloned().collect(),
            access: self.access.clone().over(&wave.access),
            ..self.clone()
        }
    }

    fn problem(&self) -> Option<String> {
        let access = &self.access;
        let operator = access.as_operator.as_ref().and_then(AsOperator::account);
        let unknown = self.waivers.iter().find_map(|waiver| match waiver {
            Waiver::IgnoreCheck(id) => check_ids::why_unknown(*id),
            _ => None,
        });
        let why = match (&self.name, &self.selector, &self.namespace) {
            (Some(_), Some(_), _) => "specify either name or selector, not both",
            (None, None, _) => "specify a name or a selector",
            (Some(_), _, None) => "a name requires a namespace",
            _ if self
                .context
                .as_ref()
                .is_some_and(|it| it.contains(char::is_control)) =>
            {
                "context must be the name of a kubeconfig context"
            }
            _ if operator.is_some() && access.maintenance_override == Some(true) => {
                "specify either asOperator or maintenanceOverride, not both"
            }
            _ if access.jwt_file.is_some() && access.service_account.is_some() => {
                "specify either jwtFile or serviceAccount, not both"
            }
            _ if access.client_cert.is_some() != access.client_key.is_some() => {
                "clientCert and clientKey require each other"
            }
            _ => return unknown,
        };
        Some(why.to_owned())
    }
}

pub(super) fn line<T>(item: &Spanned<T>) -> usize {
    usize::try_from(item.referenced.line()).unwrap_or_default()
}

impl Fleet {
    /// Reads and validates a fleet file. Resolves the relative paths in it against the file's
    /// directory.
    pub(super) fn read(file: &Path) -> Result<Self, Error> {
        let text = input::read_text(file, Limit::FLEET).map_err(|error| {
            let message = format!("cannot read the fleet file {}", file.display());
            Error::new(ExitCode::Usage, message).because(error)
        })?;
        let mut fleet = Self::parse(&text).map_err(|error| invalid(file, error))?;
        let directory = file.parent().unwrap_or(Path::new(""));
        for wave in &mut fleet.waves {
            let Wave {
                access, clusters, ..
            } = &mut wave.value;
            let entries = clusters.iter_mut().map(|it| &mut it.value.access);
            for path in entries.chain([access]).flat_map(Access::files_mut) {
                *path = locate(path, directory, env::home_dir());
            }
        }
        Ok(fleet)
    }

    pub(super) fn parse(text: &str) -> Result<Self, YamlError> {
        let fleet: Self = yaml::read(text).map_err(|error| YamlError {
            // Remove the `.value` that `Spanned` adds to the field path, because the file has no
            // such level.
            field: error.field.replace("].value", "]"),
            ..error
        })?;
        fleet.check()?;
        Ok(fleet)
    }

    fn check(&self) -> Result<(), YamlError> {
        let wrong = |line, field: String, why: String| Err(YamlError { line, field, why });
        if self.waves.is_empty() {
            return wrong(
                0,
                "waves".to_owned(),
                "specify at least one wave".to_owned(),
            );
        }
        let mut waves = BTreeMap::new();
        let mut clusters = BTreeMap::new();
        for (at, item) in self.waves.iter().enumerate() {
            let wave = &item.value;
            let field = format!("waves[{at}]");
            if let Some(first) = waves.insert(wave.name.to_string(), line(item)) {
                let why = format!("the wave on line {first} is also named {}", wave.name);
                return wrong(line(item), field, why);
            }
            if wave.clusters.is_empty() {
                return wrong(line(item), field, "specify at least one cluster".to_owned());
            }
            for (at, item) in wave.clusters.iter().enumerate() {
                let twice = item.value.id().and_then(|id| {
                    let first = clusters.insert(id.clone(), line(item))?;
                    Some(format!("{id} is also listed on line {first}"))
                });
                if let Some(why) = item.value.in_wave(wave).problem().or(twice) {
                    return wrong(line(item), format!("{field}.clusters[{at}]"), why);
                }
            }
        }
        Ok(())
    }

    /// The name of a wave's Job, and of the objects that belong to it.
    pub(super) fn job_name(&self, wave: &Wave) -> String {
        format!("baoctl-{}-{}", self.name, wave.name)
    }
}

/// Resolves a path in the fleet file. Expands `~`, because no shell has done so.
fn locate(path: &Path, directory: &Path, home: Option<PathBuf>) -> PathBuf {
    match (path.strip_prefix("~"), home) {
        (Ok(rest), Some(home)) => home.join(rest),
        _ => directory.join(path),
    }
}

pub(super) fn invalid(file: &Path, error: YamlError) -> Error {
    let message = format!("{} is not a valid fleet file", file.display());
    Error::new(ExitCode::Usage, message).because(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str =
        "apiVersion: baoctl.openbao.org/v1\nkind: Fleet\nname: all\nto: 2.7.2\nwaves:\n";

    #[test]
    fn an_invalid_fleet_file_is_reported_with_the_line_and_cause() {
        let wave = |lines: &str| format!("{HEAD}- name: one\n{lines}");
        let entry = |fields: &str| wave(&format!("  clusters:\n  - {{ {fields} }}\n"));
        let named = |fields: &str| entry(&format!("namespace: a, name: b, {fields}"));
        let cases = [
            (HEAD.replace("/v1", "/v2"), "line 1", "unknown value"),
            (HEAD.replace(" Fleet", ""), "line 2", "the value is blank"),
            (HEAD.replace("2.7.2", "latest"), "line 4", "latest"),
            (
                wave("  paralelism: 2\n"),
                "line 7",
                "did you mean \"parallelism\"",
            ),
            (
                wave("  parallelism: 0\n"),
                "line 7",
                "parallelism: must be at least 1",
            ),
            (
                wave("  parallelism:\n"),
                "line 7",
                "parallelism: the value is blank",
            ),
            (
                named("setImage: maybe"),
                "line 8",
                "\"maybe\" is not true or false",
            ),
            (
                named("image: &i a, setImage: *i"),
                "line 8",
                "\"a\" is not true or false",
            ),
            (named("access: *none"), "line 8", "no earlier anchor"),
            (
                wave("  name: two\n"),
                "line 7, waves[0]: ",
                "specified twice",
            ),
            (
                format!("---\n# a\n---\n{}", wave("  soak: 30\n")),
                "line 10",
                "a unit",
            ),
            (wave("  soak: 30\n"), "line 7", "a unit is required"),
            (wave("  soak: -1\n"), "line 7", "must not be negative"),
            (named("startTimeout: 0"), "line 8", "omit it"),
            (HEAD.replace(" 2.7.2", ""), "line 4", "the value is blank"),
            (HEAD.replacen(' ', "\u{a0}", 1), "line 1", "no-break space"),
            (
                wave("  waivers: [{ acceptOneWay: true }]\n"),
                "line 7",
                "write only the name",
            ),
            (
                named("access: { jwtFile: a, serviceAccount: b }"),
                "line 8",
                "either jwtFile or serviceAccount",
            ),
            (named("") + "---\nname: b\n", "line 10", "more than one"),
            (wave("  clusters: []\n"), "line 6", "at least one cluster"),
            (entry("name: b"), "line 8", "requires a namespace"),
            (entry("namespace: a"), "line 8", "a name or a selector"),
            (
                entry("namespace: a, name: --yes"),
                "line 8",
                "not a valid name",
            ),
            (entry("selector: 'a=b=c'"), "line 8", "label selector"),
            (named("selector: a=b"), "line 8", "not both"),
            (
                named("access: { token: s.x }"),
                "line 8",
                "unknown field \"token\"",
            ),
            (
                named("access: { clientCert: c }"),
                "line 8",
                "require each other",
            ),
            (
                named("waivers: [{ ignoreCheck: raft.in-synk }]"),
                "line 8",
                "raft.in-sync",
            ),
            (
                named("") + "  - { namespace: a, name: b }\n",
                "line 9",
                "also listed on line 8",
            ),
            (
                named("") + "- { name: one, clusters: [] }\n",
                "line 9",
                "also named one",
            ),
        ];
        for (text, line, cause) in cases {
            assert_mistake(&text, line, cause);
        }
    }

    fn assert_mistake(text: &str, line: &str, cause: &str) {
        let error = Fleet::parse(text).expect_err(text).to_string();
        assert!(
            error.starts_with(line) && error.contains(cause),
            "{error}\n{text}"
        );
    }

    #[test]
    fn a_fleet_file_may_contain_empty_yaml_documents_and_many_aliases() {
        let first = "  - { namespace: a, name: b, kind: StatefulSet, access: &a { caCert: ca } }\n";
        let others =
            (0..150).map(|at| format!("  - {{ namespace: a, name: n{at}, access: *a }}\n"));
        let others = others.collect::<Vec<_>>().concat();
        let text = format!(
            "---\n# empty\n---\n{HEAD}- name: one\n  clusters:\n{first}{others}---\n# end\n...\n\n"
        );
        let fleet = Fleet::parse(&text).expect("a fleet");
        let clusters = &fleet.waves[0].value.clusters;
        assert_eq!(clusters[0].value.kind, Some(Kind::StatefulSet));
        assert_eq!(clusters[150].value.access.ca_cert, Some("ca".into()));
    }

    #[test]
    fn the_soak_duration_accepts_zero_and_day_units() {
        let schema = serde_json::to_value(schemars::schema_for!(Fleet)).expect("a schema");
        for (soak, seconds) in [
            ("0", 0),
            ("'0'", 0),
            ("0s", 0),
            ("1d", 86_400),
            ("1d12h", 129_600),
        ] {
            let text = format!("{HEAD}- {{ name: a, soak: {soak}, clusters: [selector: a] }}\n");
            let fleet = Fleet::parse(&text).expect(soak);
            assert_eq!(fleet.waves[0].value.soak().as_secs(), seconds);
            let written = serde_yaml::to_string(&fleet).expect("YAML");
            assert_eq!(written.contains("soak"), seconds > 0, "{written}");
            assert!(
                jsonschema::is_valid(&schema, &serde_yaml::from_str(&text).expect("YAML")),
                "{soak}"
            );
        }
    }

    #[test]
    #[ignore = "long"]
    fn exponentially_expanding_yaml_aliases_are_refused() {
        let level = |at: usize| {
            format!(
                ", &a{} {{ <<: [{}] }}",
                at + 1,
                vec![format!("*a{at}"); 9].join(", ")
            )
        };
        let levels = (0..12).map(level).collect::<Vec<_>>().concat();
        let text = format!("{HEAD}- name: a\n  access: {{ <<: [&a0 {{ caCert: c }}{levels}] }}\n");
        let error = Fleet::parse(&text).expect_err("too large").to_string();
        assert!(error.contains("aliases are expanded"), "{error}");
    }

    #[test]
    fn a_path_is_relative_to_the_file_or_the_home_directory() {
        for (path, located) in [
            ("a", "dir/a"),
            ("~/a", "/home/a"),
            ("~a", "dir/~a"),
            ("/a", "/a"),
        ] {
            let found = locate(Path::new(path), Path::new("dir"), Some("/home".into()));
            assert_eq!(found, Path::new(located));
        }
    }

    #[test]
    fn a_blank_cluster_identifier_soak_or_access_setting_is_refused() {
        let schema = serde_json::to_value(schemars::schema_for!(Access)).expect("a schema");
        let access = schema["properties"].as_object().expect("fields").keys();
        let wave = format!("{HEAD}- name: one\n  clusters:\n  - selector: a=b\n");
        let mut cases = vec![("  soak".to_owned(), "line 9, waves[0].soak".to_owned())];
        for field in ["context", "namespace", "name", "kind", "apiGroup"] {
            let place = format!("line 9, waves[0].clusters[0].{field}");
            cases.push((format!("    {field}"), place));
        }
        for field in access {
            let place = format!("line 10, waves[0].access.{field}");
            cases.push((format!("  access:\n    {field}"), place));
            let place = format!("line 10, waves[0].clusters[0].access.{field}");
            cases.push((format!("    access:\n      {field}"), place));
        }
        for (field, place) in cases {
            for blank in ["", " ", " ~", " null", " ''", " ' '"] {
                let text = format!("{wave}{field}:{blank}\n");
                let error = Fleet::parse(&text).expect_err(&text).to_string();
                assert!(error.starts_with(&place), "{error}\n{text}");
                assert!(
                    blank.contains('\'') || error.contains("is blank"),
                    "{error}"
                );
            }
        }
    }

    #[test]
    fn a_selector_must_not_exclude_a_blank_value() {
        for selector in ["a!=", "a != ,b=c", "a notin ()", "a notin (b, )"] {
            let text = format!("{HEAD}- name: one\n  clusters:\n  - selector: {selector}\n");
            let error = Fleet::parse(&text).expect_err(&text).to_string();
            assert!(error.contains("excludes a blank value"), "{error}");
        }
    }

    #[test]
    fn a_named_cluster_accepts_a_null_selector_image_and_start_timeout() {
        let entry = "{ namespace: a, name: b, selector: null, image: null, startTimeout: null }";
        let fleet = Fleet::parse(&format!("{HEAD}- name: one\n  clusters: [{entry}]\n"));
        let fleet = fleet.expect("a fleet");
        assert!(fleet.waves[0].value.clusters[0].value.image.is_none());
    }

    #[test]
    fn a_cluster_inherits_its_waves_waivers_and_overrides_individual_access_settings() {
        let fleet = Fleet::parse(&format!(
            "{HEAD}- name: one\n  waivers: [acceptOneWay]\n  access: {{ caCert: ca, tokenFile: a \
             }}\n  clusters:\n  - {{ selector: a=b, waivers: [allowDowntime], access: {{ \
             tokenFile: b }} }}\n"
        ))
        .expect("a fleet");
        let wave = &fleet.waves[0].value;
        let entry = wave.clusters[0].value.in_wave(wave);
        assert_eq!(entry.waivers, [Waiver::AcceptOneWay, Waiver::AllowDowntime]);
        assert_eq!(entry.access.ca_cert, Some("ca".into()));
        assert_eq!(entry.access.token_file, Some("b".into()));
    }

    #[test]
    fn a_clusters_token_file_overrides_its_waves_login_settings_and_vice_versa() {
        let merged = |own: &str, wave: &str| {
            let [own, wave] = [own, wave].map(|it| serde_yaml::from_str::<Access>(it).expect(it));
            serde_yaml::to_string(&own.over(&wave)).expect("YAML")
        };
        for field in [
            "authMount",
            "authRole",
            "serviceAccount",
            "jwtFile",
            "jwtAudience",
        ] {
            let login = &format!("{field}: a\n");
            let token = "tokenFile: t\n";
            assert_eq!(&merged(login, token), login);
            assert_eq!(merged(token, login), token);
        }
        assert_eq!(
            merged("authRole: a", "authMount: b"),
            "authMount: b\nauthRole: a\n"
        );
    }

    #[test]
    fn the_schema_is_current_and_accepts_the_example() {
        let schema = crate::ui::schema::of_input::<Fleet>("fleet.json");
        let text = include_str!("../../../examples/fleet.yaml");
        Fleet::parse(text).expect("a valid example");
        let mut example: serde_json::Value = serde_yaml::from_str(text).expect("YAML");
        assert_eq!(
            jsonschema::validate(&schema, &example)
                .err()
                .map(|it| it.to_string()),
            None
        );
        example["waves"][0]["token"] = "secret".into();
        assert!(!jsonschema::is_valid(&schema, &example));
    }
}
