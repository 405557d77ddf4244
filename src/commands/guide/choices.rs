//! Chooses the cluster and the target version.

use super::{Guide, Seen, user::User};
use crate::{
    cli::guide::GuideCli,
    commands::{
        connect::{
            api_server::{ApiServer, unconfigured},
            elsewhere::{self, Found},
            session::KubeSession,
        },
        status::all_namespaces::filter,
        version,
    },
    decide::facts::{image_version, versions},
    error::Error,
    model::{names::ClusterRef, version::Version, version_data::VersionData},
    ui::{questions, wording::count},
};

pub(super) struct Selection {
    pub(super) cluster: ClusterRef,
    /// Whether an OpenBaoCluster has the same name, so that commands need `--kind`.
    pub(super) needs_kind: bool,
    /// False if only the search has selected the cluster. Any user who can create a StatefulSet could
    /// have created it, so it gets no token until this user has seen its name.
    pub(super) is_confirmed: bool,
}

pub(super) async fn cluster(cli: &GuideCli, user: &User) -> Result<Selection, Error> {
    let (target, name) = (&cli.target, cli.arguments.cluster.as_deref());
    let connection = user.destinations.logged_in(target, None).await?;
    let client = connection.client().map_err(unconfigured)?;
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
            let kubernetes = KubeSession::open_to_read(&user.destinations, target, name).await?;
            return Ok(Selection {
                cluster: kubernetes.cluster().await?.reference,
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
            let question =
                move |look| questions::select(look, "Cluster:", &options, first.unwrap_or(0));
            (&several[user.ask(question).await?], true)
        }
    };
    Ok(Selection {
        cluster: chosen.cluster.clone(),
        needs_kind: has_twin(chosen),
        is_confirmed,
    })
}

/// The oldest version that a server reports, or else the one that the cluster declares.
pub(super) fn running(seen: &Seen) -> Option<Version> {
    let reported = image_version::of_responding_voters(&seen.observed).min();
    let recorded = || {
        seen.cluster()
            .status
            .current_version
            .as_deref()?
            .parse()
            .ok()
    };
    reported.cloned().or_else(recorded)
}

impl Guide<'_> {
    /// Returns `None` if no newer version is known, or the running one is unknown.
    pub(super) async fn version(&mut self, seen: &Seen) -> Result<Option<Version>, Error> {
        if let Some(to) = &self.cli.arguments.to {
            return Ok(Some(to.clone()));
        }
        let image = self.image.as_deref();
        if let Some(to) = image.and_then(|it| image_version::by_tag(it, &seen.observed)) {
            return Ok(Some(to));
        }
        let Some(from) = running(seen) else {
            return Ok(None);
        };
        let declared = match seen.template_image() {
            Some(image) => image_version::by_tag(image, &seen.observed),
            None => seen.cluster().spec.version.parse().ok(),
        };
        if let Some(declared) = declared.filter(|it| it.without_vendor_suffix() > from) {
            self.user.say(&format!("It is already set to {declared}."));
            return Ok(Some(declared));
        }
        let data = self.versions;
        let offered = versions::offered(data, &from);
        let Some(recommended) = versions::recommended(&from, &offered) else {
            return Ok(None);
        };
        let label = |to: &&Version| label(data, &from, to, *to == offered[recommended]);
        let options: Vec<String> = offered.iter().map(label).collect();
        let question = move |look| questions::select(look, "Upgrade to:", &options, recommended);
        let chosen = self.user.ask(question).await?;
        self.is_confirmed = true;
        Ok(Some(offered[chosen].clone()))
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
