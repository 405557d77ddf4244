//! Chooses the cluster and the target version.

use std::cmp::Ordering;

use super::{Guide, Seen, environment::Environment};
use crate::{
    cli::target::TargetArgs,
    commands::{
        connect::{
            api_server::{ApiServer, unconfigured},
            elsewhere::{self, Found},
            session::KubeSession,
        },
        dialog::user::User,
        preflight::pending,
        status::all_namespaces::filter,
        version,
    },
    decide::{
        facts::{data_version, image_version, versions},
        run_choice::declared::{self, Stage},
    },
    error::Error,
    k8s::Comparing,
    model::{
        check::CheckId,
        evidence::Evidence,
        exit_code::ExitCode,
        names::{ClusterRef, is_name},
        version::Version,
        version_data::VersionData,
    },
    ui::wording::count,
};

pub(in crate::commands) struct Selection {
    pub(in crate::commands) cluster: ClusterRef,
    /// `None` for the in-cluster configuration.
    pub(in crate::commands) context: Option<String>,
    /// Whether an OpenBaoCluster has the same name, so that commands need `--kind`.
    pub(in crate::commands) needs_kind: bool,
    /// False if only the search has selected the cluster. Any user who can create a StatefulSet could
    /// have created it, so it gets no token until this user has seen its name.
    pub(in crate::commands) is_confirmed: bool,
}

pub(super) async fn cluster(
    target: &TargetArgs,
    name: Option<&str>,
    user: &User,
) -> Result<Selection, Error> {
    let connection = user.destinations.logged_in(target, None).await?;
    let client = connection.client().map_err(unconfigured)?;
    let context = connection.context().map(str::to_owned);
    let own = target.namespace.as_deref();
    let own = own.unwrap_or_else(|| connection.default_namespace());
    let search = filter(target, target.namespace.as_deref(), None);
    let found = elsewhere::clusters(&client, search, own).await;
    let mut found = found.map_err(|error| ApiServer::of(&connection).unread(error))?;
    found.retain(|it| name.is_none_or(|name| it.cluster.name == name));
    let has_twin = |one: &Found| {
        one.is_statefulset
            && found
                .iter()
                .any(|it| it != one && it.cluster == one.cluster)
    };
    let (chosen, is_confirmed) = match &found[..] {
        // The user may be allowed to read a cluster without listing it. Otherwise this explains the failure.
        [] => {
            return Ok(Selection {
                context,
                cluster: Box::pin(read_unlisted(target, name, user)).await?,
                needs_kind: false,
                is_confirmed: true,
            });
        }
        [only] => (only, only.cluster.namespace == own),
        several => {
            let label = |it: &Found| {
                let platform = if it.is_statefulset {
                    "Helm chart"
                } else {
                    "operator"
                };
                format!("{} ({platform})", it.cluster)
            };
            let options: Vec<String> = several.iter().map(label).collect();
            let first = several.iter().position(|it| it.cluster.namespace == own);
            (
                &several[user
                    .ask(|it| it.select("Cluster:", options, first.unwrap_or(0)))
                    .await?],
                true,
            )
        }
    };
    Ok(Selection {
        context,
        cluster: chosen.cluster.clone(),
        needs_kind: has_twin(chosen),
        is_confirmed,
    })
}

/// A Role shows its cluster only to a user who knows the namespace, so this asks for it.
async fn read_unlisted(
    target: &TargetArgs,
    name: Option<&str>,
    user: &User,
) -> Result<ClusterRef, Error> {
    let read = async |target: &TargetArgs| {
        let kubernetes = KubeSession::open_to_read(&user.destinations, target, name).await?;
        Ok::<_, Error>(kubernetes.cluster().await?.reference)
    };
    let found = Box::pin(read(target)).await;
    let is_forbidden = found
        .as_ref()
        .is_err_and(|it| it.exit_code() == ExitCode::Unreachable);
    if !is_forbidden || target.namespace.is_some() {
        return found;
    }
    user.say("No cluster is in the namespaces that you may list.");
    let objection = |it: &str| (!is_name(it)).then(|| "Enter the name of a namespace".to_owned());
    let namespace = user
        .ask(|it| it.text("Namespace of the cluster:", objection))
        .await?;
    Box::pin(read(&TargetArgs {
        namespace: Some(namespace),
        ..target.clone()
    }))
    .await
}

/// The oldest version that a server reports, or else the one that the cluster declares.
pub(super) fn running<E: Environment>(seen: &Seen<E>) -> Option<Version> {
    let reported = image_version::of_responding_voters(&seen.observed).min();
    let recorded = || seen.cluster().current_version.as_deref()?.parse().ok();
    reported.cloned().or_else(recorded)
}

impl<E: Environment> Guide<'_, E> {
    /// Chooses a version or a pending change. Returns false if there is neither.
    pub(super) async fn choose_change(&mut self, seen: &Seen<E>) -> Result<bool, Error> {
        let from = running(seen);
        self.to = self.given_version(seen, from.as_ref());
        let is_declared = self.take_over(seen).await?;
        if self.to.is_some() || is_declared {
            return Ok(true);
        }
        let Some(from) = from else {
            return Ok(true);
        };
        let pending = Box::pin(pending::read(
            &seen.session.kubernetes,
            &seen.observed,
            Comparing::ToApply,
        ))
        .await?
        .pending;
        let needs_restart =
            pending.restarts() == 0 && pending.doubt().is_some_and(|it| it.follows_write());
        let downgraded = data_version::downgraded_from(&seen.observed, &Evidence::unread());
        if let Some(running) = &downgraded {
            self.user.say(&format!(
                "Its pod template has an older version. Set the image back to {running}, or \
                 upgrade."
            ));
        }
        let is_pending = (needs_restart || pending.restarts() > 0 || pending.changes_template())
            && downgraded.is_none()
            && !seen.needs_migration().await;
        let offered = versions::menu(self.versions, &from);
        if !offered.is_empty() {
            let pending = is_pending.then(|| {
                format!(
                    "{:<7} roll out only the pending change (recommended)",
                    from.to_string()
                )
            });
            let labels = offered
                .iter()
                .map(|to| label(self.versions, &from, to, !is_pending && *to == offered[0]));
            let options = pending.into_iter().chain(labels).collect();
            let chosen = self
                .user
                .ask(|it| it.select("Upgrade to:", options, 0))
                .await?;
            self.is_confirmed = true;
            self.to = chosen
                .checked_sub(is_pending.into())
                .map(|it| offered[it].clone());
        }
        if self.to.is_some() {
            self.in_menu = &[CheckId::VersionOneWayPair, CheckId::VersionVulnerable];
        } else if needs_restart {
            self.answer("--restart");
        }
        Ok(self.to.is_some() || is_pending || seen.has_outdated_pods())
    }

    /// The version that a flag names, or else the one that the cluster is already set to. An older one counts only if
    /// the user has waived the check for downgrades.
    fn given_version(&self, seen: &Seen<E>, from: Option<&Version>) -> Option<Version> {
        let by_tag = |image| image_version::by_tag(image, &seen.observed);
        let typed = self
            .arguments
            .to
            .clone()
            .or_else(|| by_tag(self.image.as_deref()?));
        typed.or_else(|| {
            let declared = seen
                .template_image()
                .map_or_else(|| seen.cluster().spec.version.parse().ok(), by_tag)?;
            let waived = &self.arguments.change.waivers.ignore_check;
            let is_wanted = match declared.without_vendor_suffix().cmp(from?) {
                Ordering::Greater => true,
                Ordering::Equal => false,
                Ordering::Less => waived
                    .iter()
                    .any(|it| it == CheckId::VersionNoDowngrade.as_str()),
            };
            is_wanted.then(|| {
                self.user.say(&format!("It is already set to {declared}."));
                declared
            })
        })
    }

    /// Returns whether an OpenBaoCluster declares an upgrade, after asking to take it over if it has started.
    async fn take_over(&mut self, seen: &Seen<E>) -> Result<bool, Error> {
        let cluster = seen.cluster();
        let observed = &seen.observed;
        let stage = declared::stage(cluster, observed);
        if self.image.is_none()
            && self.to == cluster.spec.version.parse().ok()
            && seen.template_image().is_none()
        {
            self.image = declared::corrected_image(cluster, observed).filter(|it| it.contains(':'));
            if let Some(image) = &self.image {
                self.user.say(&format!(
                    "spec.image still has the old version, so baoctl will set it to {image}."
                ));
            }
        }
        if stage == Some(Stage::Started) && !self.typed.has("--take-over") {
            let consequence = "The operator has not finished its own upgrade. baoctl can pause \
                               it, and finish that upgrade.";
            self.user
                .require(consequence, "Take over from the operator?")
                .await?;
            self.answer("--take-over");
        }
        Ok(stage.is_some())
    }
}

fn label(data: &VersionData, from: &Version, to: &Version, is_recommended: bool) -> String {
    let way = if data.is_irreversible(from, to) {
        "irreversible"
    } else {
        "reversible"
    };
    let security = match data.advisories(to).len() {
        0 => "no known vulnerability".to_owned(),
        some => format!("affected by {}", count(some as u64, "security issue")),
    };
    let to = to.to_string();
    let tested = if version::OPENBAO.contains(&to.as_str()) {
        ""
    } else {
        ", untested with baoctl"
    };
    let mark = if is_recommended { " (recommended)" } else { "" };
    format!("{to:<7} {way}, {security}{tested}{mark}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_menu_marks_a_version_that_baoctl_was_not_tested_with() {
        let from = Version::new(2, 6, 1);
        let offer = |to| label(VersionData::built_in(), &from, &to, false);
        assert!(!offer(Version::new(2, 7, 2)).contains("untested"));
        assert!(offer(Version::new(2, 6, 3)).contains("untested"));
    }
}
