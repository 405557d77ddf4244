//! The checks of storage, node IDs, seals, plugins and Services.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    decide::example::Example,
    model::{
        check::finding::Verdict::{Fail, Pass, Skipped, Unknown, Warn},
        config::{
            plugin_settings::{Binary, Checksum, Stanza},
            server_config::{Gap, Plugin, SealStatus, Server, ServerConfig},
            storage::{Backing, Mount},
        },
        fact::Fact,
        kubernetes::service::{ACTIVE_LABEL, Service},
        names::PodName,
        server::{
            backends::{Backend, Backends},
            raft::Membership,
        },
    },
};

use super::{Healthy, each_is};

const UUID: &str = "0f4bd3f0-8a35-4c0e-b1f9-6d1f3a0f6c9b";

pub(super) fn server(ordinal: u32) -> Server {
    let pod = PodName::of("prod", ordinal);
    let config = ServerConfig {
        storage: Some("raft".to_owned()),
        path: Some("/data".to_owned()),
        mounts: vec![Mount {
            path: "/data".to_owned(),
            sub_path: String::new(),
            backing: Backing::Claim(format!("data-{pod}")),
        }],
        node_id: Some(pod.to_string()),
        seal: Some("static".to_owned()),
        service_registration: Some("kubernetes".to_owned()),
        ..ServerConfig::default()
    };
    Server {
        pod,
        reported: Some(SealStatus {
            seal: config.seal.clone(),
            storage: config.storage.clone(),
        }),
        running: Some(config.clone()),
        next: config,
        next_labels: BTreeMap::new(),
        changed_since_start: BTreeSet::new(),
        uses_host_network: false,
    }
}

impl Healthy {
    fn servers(&mut self) -> &mut Vec<Server> {
        let Fact::Known(servers) = &mut self.survey.evidence.configuration else {
            panic!("no servers")
        };
        servers
    }

    /// Changes the configuration that replacement pods will start with.
    pub(super) fn next(&mut self, change: impl Fn(&mut ServerConfig)) {
        self.servers()
            .iter_mut()
            .for_each(|server| change(&mut server.next));
    }

    fn running(&mut self, change: impl Fn(&mut ServerConfig)) {
        let running = self
            .servers()
            .iter_mut()
            .filter_map(|it| it.running.as_mut());
        running.for_each(change);
    }

    fn both(&mut self, change: impl Fn(&mut ServerConfig)) {
        self.next(&change);
        self.running(&change);
    }

    fn one_voter(&mut self) {
        self.world = Example::of("2.6.2", 1);
        self.run.target.replicas = 1;
        self.servers().truncate(1);
    }

    fn with_seal(&mut self, seal: &str) {
        self.both(|config| config.seal = Some(seal.to_owned()));
        for reported in self
            .servers()
            .iter_mut()
            .filter_map(|it| it.reported.as_mut())
        {
            reported.seal = Some(seal.to_owned());
        }
    }

    /// The running servers generated their IDs, as the chart's do by default.
    fn with_generated_ids(&mut self) {
        self.running(|config| config.node_id = None);
        if let Fact::Known(members) = &mut self.world.observed.membership {
            members
                .peers
                .iter_mut()
                .for_each(|peer| peer.id = UUID.to_owned());
        }
    }

    fn without_token(&mut self) {
        let pods: Vec<PodName> = self.world.voters().pod_names().collect();
        self.world.observed.membership = Fact::Known(Membership::assumed(&pods));
    }

    fn with_mount(&mut self, kind: &str, name: &str, change: impl Fn(&mut Backends)) {
        let mut backends = Backends::default();
        backends.mounted.push(Backend {
            path: "team/corp/".to_owned(),
            plugin: Plugin::new(kind, name),
            external: false,
            namespace: "team/".to_owned(),
            name: "corp/".to_owned(),
            version: None,
        });
        change(&mut backends);
        self.survey.backends = Some(Fact::Known(backends));
    }

    /// The chart's default Service and its `-active` Service.
    fn with_services(&mut self) {
        let pods = &self.world.voters().pods;
        let service = |name: &str, selector: &[(&str, &str)], count| Service {
            name: name.to_owned(),
            selector: selector
                .iter()
                .map(|(k, v)| ((*k).to_owned(), (*v).to_owned()))
                .collect(),
            headless: false,
            publishes_not_ready: true,
            target_ports: [8200].into(),
            endpoints: pods.iter().take(count).map(|pod| pod.pod.clone()).collect(),
        };
        self.survey.evidence.services = Fact::Known(vec![
            service("prod", &[], 3),
            service("prod-active", &[(ACTIVE_LABEL, "true")], 1),
        ]);
    }
}

/// Makes the configuration unreadable, as if the ConfigMap was overwritten or the file is in a
/// Secret.
fn hide(config: &mut ServerConfig) {
    *config = ServerConfig {
        mounts: config.mounts.clone(),
        gap: Some(Gap::Inaccessible("hidden".to_owned())),
        ..ServerConfig::default()
    };
}

#[test]
fn the_data_must_be_persistent_and_stay_in_place() {
    fn outside(config: &mut ServerConfig) {
        config.path = Some("/home/openbao".to_owned());
    }
    each_is(
        "workload.storage",
        &[
            (|_| (), Pass),
            (|f| f.both(outside), Fail),
            (|f| f.running(outside), Fail),
            (|f| f.next(outside), Fail),
            (
                |f| f.next(|it| it.path = Some("/data/raft".to_owned())),
                Fail,
            ),
            (|f| f.next(|it| it.storage = Some("file".to_owned())), Fail),
            (
                |f| f.next(|it| it.mounts[0].sub_path = "new".to_owned()),
                Fail,
            ),
            (
                |f| f.both(|it| it.mounts[0].backing = Backing::HostPath("/a".to_owned())),
                Warn,
            ),
            (
                |f| {
                    f.resuming = true;
                    f.running(outside);
                },
                Fail,
            ),
        ],
    );
}

#[test]
fn an_unknown_path_stops_the_upgrade_of_fewer_than_three_voters() {
    each_is(
        "workload.storage",
        &[
            (
                |f| {
                    f.run.target.replicas = 2;
                    f.running(hide);
                },
                Unknown,
            ),
            (|f| f.running(hide), Warn),
            (
                |f| {
                    f.one_voter();
                    f.running(hide);
                },
                Unknown,
            ),
            (
                |f| {
                    f.running(hide);
                    f.running(|it| it.mounts.clear());
                },
                Fail,
            ),
            (
                |f| f.next(|it| it.gap = Some(Gap::Unreadable("HCL 1".to_owned()))),
                Unknown,
            ),
        ],
    );
}

#[test]
fn a_node_id_change_is_detected_with_or_without_a_token() {
    fn generated(config: &mut ServerConfig) {
        config.node_id = None;
    }
    each_is(
        "raft.node-id",
        &[
            (|_| (), Pass),
            (
                |f| {
                    f.with_generated_ids();
                    f.next(generated);
                },
                Pass,
            ),
            (
                |f| f.both(|it| it.node_id = Some("${POD_NAME}".to_owned())),
                Pass,
            ),
            (Healthy::with_generated_ids, Fail),
            (
                |f| {
                    f.with_generated_ids();
                    f.without_token();
                },
                Fail,
            ),
            (|f| f.next(generated), Fail),
            (
                |f| {
                    f.next(generated);
                    f.running(hide);
                },
                Fail,
            ),
            (
                |f| {
                    f.next(generated);
                    f.without_token();
                },
                Fail,
            ),
            (
                |f| {
                    f.running(hide);
                    f.without_token();
                },
                Warn,
            ),
            // The user reverts the setting after one pod started with the wrong ID.
            (
                |f| {
                    f.with_generated_ids();
                    f.next(generated);
                    f.servers()[2].running = server(2).running;
                },
                Pass,
            ),
        ],
    );
}

#[test]
fn a_removed_seal_needs_its_plugin() {
    fn plugin(config: &mut ServerConfig) {
        config.plugins.insert(Plugin::new("kms", "awskms"));
    }
    each_is(
        "version.removed-seal",
        &[
            (|f| f.with_seal("awskms"), Fail),
            (
                |f| {
                    f.with_seal("awskms");
                    f.next(plugin);
                },
                Pass,
            ),
            (
                |f| {
                    f.with_seal("gcpckms");
                    f.next(plugin);
                },
                Fail,
            ),
            (
                |f| f.next(|it| it.disabled_seals.extend(["pkcs11".to_owned()])),
                Fail,
            ),
            // The configuration has no seal stanza, so only the server's status shows the seal
            // type.
            (
                |f| {
                    f.with_seal("awskms");
                    f.both(|it| it.seal = None);
                },
                Fail,
            ),
            (
                |f| {
                    f.with_seal("awskms");
                    f.both(hide);
                },
                Unknown,
            ),
            (|f| f.both(hide), Pass),
        ],
    );
    each_is("bao.auto-unseal", &[(|f| f.both(hide), Pass)]);
}

#[test]
fn a_change_of_seal_is_refused_and_other_changes_are_shown() {
    each_is(
        "config.seal",
        &[
            (|f| f.next(|it| it.seal = None), Fail),
            (
                |f| {
                    f.running(hide);
                    f.next(|it| it.seal = Some("transit".to_owned()));
                },
                Fail,
            ),
            (|f| f.both(hide), Pass),
        ],
    );
    let finding = Healthy::new().finding("config.changes", |f| {
        f.next(|it| it.service_registration = None);
    });
    assert_eq!(finding.verdict, Warn);
    assert_eq!(finding.message.matches("service_registration").count(), 1);
}

#[test]
fn a_mount_of_a_removed_plugin_needs_a_replacement() {
    fn ldap() -> Plugin {
        Plugin::new("auth", "ldap")
    }
    each_is(
        "version.removed-plugins",
        &[
            (|f| f.with_mount("auth", "oidc", |_| ()), Pass),
            (|f| f.with_mount("auth", "ldap", |_| ()), Fail),
            (
                |f| {
                    f.with_mount("auth", "ldap", |it| {
                        it.mounted[0].external = true;
                        it.declared.push((ldap(), String::new()));
                    });
                },
                Fail,
            ),
            (|f| f.with_mount("secret", "openldap", |_| ()), Fail),
            (
                |f| f.with_mount("auth", "ldap", |it| it.mounted[0].external = true),
                Pass,
            ),
            (
                |f| {
                    f.with_mount("auth", "ldap", |it| {
                        it.registered.push((ldap(), String::new()));
                    });
                },
                Pass,
            ),
            (
                |f| {
                    f.with_mount("auth", "ldap", |_| ());
                    f.next(|it| it.plugins.extend([ldap()]));
                },
                Fail,
            ),
            (
                |f| {
                    f.with_mount("secret", "ldap", |_| ());
                    f.next(|it| it.plugins.extend([ldap()]));
                },
                Fail,
            ),
            (
                |f| f.survey.backends = Some(Fact::not_read("timeout")),
                Unknown,
            ),
        ],
    );
    let unread = |has_trial: bool| {
        Healthy::new().finding("version.removed-plugins", |f| {
            f.with_mount("auth", "oidc", |it| {
                it.denied.push(("+/sys/auth".to_owned(), "read".to_owned()));
            });
            f.run
                .waivers
                .extend((!has_trial).then(crate::decide::trial::waiver));
            f.run
                .waivers
                .extend((!has_trial).then(crate::decide::trial::waiver));
        })
    };
    assert_eq!(unread(true).verdict, Skipped);
    let finding = unread(false);
    assert_eq!(finding.verdict, Warn);
    assert!(
        finding
            .remedy
            .expect("a remedy")
            .contains(r#"path "+/sys/auth""#)
    );
}

#[test]
fn removing_service_registration_warns_and_fails_with_a_single_voter() {
    fn dropped(f: &mut Healthy) {
        f.with_services();
        f.next(|it| it.service_registration = None);
    }
    each_is(
        "service.selectors",
        &[
            (Healthy::with_services, Pass),
            (dropped, Warn),
            (
                |f| {
                    f.one_voter();
                    dropped(f);
                },
                Fail,
            ),
        ],
    );
}

#[test]
fn a_service_that_reaches_sealed_pods_is_named_with_its_alternative() {
    let finding = Healthy::new().finding("service.not-ready-addresses", Healthy::with_services);
    assert_eq!(finding.verdict, Warn);
    assert!(finding.message.contains("Service prod "), "{finding:?}");
    assert!(finding.remedy.expect("a remedy").contains("prod-active"));
}

#[test]
fn an_uninitialized_server_is_reported_as_not_initialized() {
    let finding = Healthy::new().finding("bao.unsealed", |f| {
        if let Fact::Known(health) = &mut f.world.node(1).health {
            (health.initialized, health.sealed) = (false, true);
        }
    });
    assert!(finding.message.contains("not initialized"), "{finding:?}");
}

#[test]
fn a_removed_audit_format_is_refused_if_a_stanza_shows_it() {
    fn from_2_4(fine: &mut Healthy, format: &str) {
        fine.run.from = "2.4.4".parse().expect("a version");
        fine.next(|it| it.audit_formats = [format.to_owned()].into());
    }
    each_is(
        "version.removed-audit",
        &[
            (|_| (), Pass),
            (|f| from_2_4(f, "json"), Warn),
            (|f| from_2_4(f, "jsonx"), Fail),
        ],
    );
}

#[test]
fn a_change_in_behavior_is_reported_if_the_upgrade_brings_it_to_a_mount() {
    for (from, to, mount, verdict) in [
        ("2.6.2", "2.7.2", "kubernetes", Warn),
        ("2.6.2", "2.6.4", "kubernetes", Warn),
        ("2.7.0", "2.7.1", "kubernetes", Warn),
        ("2.6.4", "2.7.2", "kubernetes", Pass),
        ("2.6.2", "2.6.3", "kubernetes", Pass),
        ("2.6.2", "2.7.2", "oidc", Pass),
        ("2.6.2", "2.7.1", "oidc", Warn),
    ] {
        let found = Healthy::new().verdict("version.behavior", |f| {
            [f.run.from, f.run.target.version] =
                [from, to].map(|it| it.parse().expect("a version"));
            f.with_mount("auth", mount, |_| ());
        });
        assert_eq!(found, verdict, "{from} to {to} with {mount}");
    }
}

#[test]
fn a_mount_keeps_the_plugin_version_that_it_was_tuned_to() {
    let ldap = || Plugin::new("auth", "ldap");
    for (pinned, declared, tuned_to) in [
        (None, &["v1.0.0"][..], Some("v1.0.0")),
        (Some("v1.0.0"), &["1.0.0"], None),
        (Some("v1.0.0"), &["v2.0.0"], Some("v2.0.0")),
        (Some("v1.0.0"), &["v1.0.0", "v2.0.0"], None),
    ] {
        let finding = Healthy::new().finding("version.removed-plugins", |f| {
            let entry = (ldap(), "v1.0.0".to_owned());
            f.with_mount("auth", "ldap", |it| {
                it.registered.push(entry.clone());
                it.declared.push(entry.clone());
                it.mounted[0].version = pinned.map(str::to_owned);
            });
            f.next(|next| {
                next.plugin_settings
                    .stanzas
                    .extend(declared.iter().map(|it| Stanza {
                        plugin: ldap(),
                        version: Some((*it).to_owned()),
                        binary: Binary::Command,
                        checksum: Checksum::Valid,
                    }));
            });
        });
        assert_eq!(finding.verdict, tuned_to.map_or(Pass, |_| Fail));
        let command = finding.next_steps.iter().find_map(|it| it.command.as_ref());
        assert_eq!(
            command.map(ToString::to_string),
            tuned_to.map(|it| format!("bao auth tune -namespace=team/ -plugin-version={it} corp/"))
        );
    }
}

#[test]
fn a_plugin_fault_is_excused_only_by_a_configuration_that_is_known_to_run() {
    for (is_assumed, verdict) in [(false, Pass), (true, Fail)] {
        let finding = Healthy::new().finding("config.plugins", |f| {
            f.both(|config| {
                config.is_assumed = is_assumed;
                config.plugin_settings.stanzas.push(Stanza {
                    plugin: Plugin::new("auth", "ldap"),
                    version: Some("latest".to_owned()),
                    binary: Binary::Command,
                    checksum: Checksum::Valid,
                });
            });
        });
        assert_eq!(finding.verdict, verdict, "{finding:?}");
    }
}
