//! Shows the change to the user's Helm values, and waits until the user's own tool has applied it.

use super::{
    Guide, Seen,
    environment::{Environment, SessionOf},
};
use crate::{
    commands::{
        pause::{self, Rollout},
        preflight::{early_snapshot, proposal},
    },
    decide::facts::{image_version, storage_advice::Release},
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        chart::{InstalledChart, TemplateOwner, helm_upgrade_to, nest_values},
        check::{CheckId, finding::Verdict},
        config::server_config::Server,
        exit_code::ExitCode,
        image,
        kubernetes::chart_hold::ChartHold,
        observation::Observation,
        run::pause::PauseRequest,
        version::Version,
    },
    ports::{Inspection, Workloads as _},
    ui::wording::sentence,
};

pub(super) const APPLIED: &str = "your values are applied";

/// The values that turn the image `current` into `next`, as lines of YAML.
fn image_values(current: &str, next: &str) -> Vec<String> {
    let repository = image::repository(next);
    let mut fields = Vec::new();
    if repository != image::repository(current) {
        let (registry, path) = repository
            .split_once('/')
            .unwrap_or(("docker.io", repository));
        fields.extend([("registry", registry), ("repository", path)]);
    }
    fields.push(("tag", next[repository.len()..].trim_start_matches(':')));
    // Without quotes, YAML would read some tags as numbers.
    let field = |(key, value): (&str, &str)| format!("    {key}: {}", serde_json::json!(value));
    let headings = ["server:", "  image:"].map(str::to_owned);
    headings
        .into_iter()
        .chain(fields.into_iter().map(field))
        .collect()
}

/// Whether the template has the target. If its tag shows no version, any new image may be the target,
/// and the trial and the run check that.
pub(super) fn has_target(observed: &Observation, to: &Version) -> bool {
    let Some((set, image)) =
        (observed.voters.known()).and_then(|it| Some((it, it.image.as_ref()?)))
    else {
        return false;
    };
    if image_version::by_tag(image, observed).is_some() {
        return image_version::contradiction(image, to, observed).is_none();
    }
    let outdated = set
        .pods
        .iter()
        .filter(|it| it.revision != set.update_revision);
    let mut images = outdated.filter_map(|it| it.image.as_deref());
    images.any(|it| it != image && !image::is_mirror(it, image))
}

impl<E: Environment> Seen<E> {
    pub(super) async fn server(&self) -> Option<Server> {
        let kube = self.session.ports().kube;
        let set = self.observed.voters.known()?;
        let servers = kube.servers(self.cluster(), set, Inspection::Objects).await;
        servers.ok()?.into_iter().next()
    }

    pub(super) fn partition(&self) -> Option<u32> {
        self.observed.voters.known()?.partition()
    }
}

impl<E: Environment> Guide<'_, E> {
    /// Checks and tries the new image, and then has the user apply it.
    pub(super) async fn change_image(
        &mut self,
        from: Option<&Version>,
        to: &Version,
    ) -> Result<(), Error> {
        let (session, mut findings) = Box::pin(self.check()).await?;
        // The next step holds the rollout, and the plan repeats the accepted risks.
        findings.retain(|it| it.id != CheckId::ChartStrategy || it.verdict != Verdict::Warn);
        self.user.say("The checks pass.");
        self.show_warnings(findings);
        if from.is_none_or(|it| it.line() != to.line()) {
            Box::pin(self.save_early_snapshot(&session)).await?;
        }
        self.hold(&self.look().await?).await?;
        let mut seen = self.look().await?;
        let current = seen.template_image().unwrap_or_default().to_owned();
        let next = self
            .image
            .clone()
            .or_else(|| proposal::image_with_version(to, &seen.observed));
        let next = next.unwrap_or_else(|| format!("{}:{to}", image::repository(&current)));
        if current.contains('@') && !next.contains('@') {
            self.user.begin(
                "Your image is pinned by digest. To keep a pin, append the new image's digest to \
                 this tag.",
            );
        }
        self.user.say(
            "With a tag in your values, new versions of the chart no longer upgrade the server.",
        );
        let chart = seen.session.kubernetes.kube.installed_chart().await;
        let values = image_values(&current, &next).join("\n");
        let (action, values) = match &chart {
            Some(chart) => ("Set this", nest_values(&chart.path, &values)),
            None => (
                "If a parent chart includes OpenBao, the following belongs below that \
                 dependency's name. Set this",
                values,
            ),
        };
        self.request_values(&seen, chart.as_ref(), action, &values)
            .await;
        self.risk = Some(format!(
            "Once your values have {to}, a pod that restarts can start with it, without checks. \
             Finish the upgrade soon, or keep the old image in your values"
        ));
        let mut reported = current;
        let is_applied = async |seen: &Seen<E>| {
            let image = seen.template_image().filter(|it| *it != reported);
            if has_target(&seen.observed, to) {
                return Ok(());
            }
            Err(image.map(|image| {
                image.clone_into(&mut reported);
                format!("The template now has {image}, which is not {to}.")
            }))
        };
        self.wait(&mut seen, APPLIED, "the pod template's image", is_applied)
            .await
    }

    async fn save_early_snapshot(&self, session: &SessionOf<E>) -> Result<(), Error> {
        let Some(path) = self.request()?.change.run.snapshot else {
            return Ok(());
        };
        let saved = Box::pin(early_snapshot::save(session, self.user.screen, &path));
        let file = session
            .leaving_no_token(self.user.unless_stopped(saved))
            .await?;
        self.user.say(&sentence(&early_snapshot::describe(&file)));
        Ok(())
    }

    /// With `RollingUpdate`, keeps Kubernetes from replacing the pods when the values are applied.
    pub(super) async fn hold(&self, seen: &Seen<E>) -> Result<(), Error> {
        let kubernetes = &seen.session.kubernetes;
        if kubernetes.kube.chart_hold() == ChartHold::Unneeded {
            return Ok(());
        }
        self.has_paused.set(true);
        let reason = Some(PauseRequest::GUIDE_WAITS);
        let (result, rollout) = Box::pin(pause::request(kubernetes, reason)).await?;
        if rollout == Rollout::Unheld {
            let error = Error::new(ExitCode::PreflightFailed, result.warnings.join("; "));
            return Err(error.steps(result.next_steps.into_iter().take(1)));
        }
        self.user.begin(
            "The rollout is held, so new values replace no pod. Do not use Helm's --force-replace \
             or Flux's upgrade.force, which remove the hold.",
        );
        Ok(())
    }

    /// Shows `lines`, which the user puts into their values, and how to apply those.
    pub(super) async fn request_values(
        &self,
        seen: &Seen<E>,
        chart: Option<&InstalledChart>,
        action: &str,
        lines: &str,
    ) {
        let cluster = seen.cluster();
        let owner = cluster.template_owner();
        let whose = owner.map_or_default(|it| format!(" for {it}"));
        self.user.begin(&format!("{action} in your values{whose}:"));
        self.user.quote(lines);
        let server = seen.server().await;
        let release = server.as_ref().map(|server| Release { cluster, server });
        let apply = match (owner, chart) {
            (Some(TemplateOwner::HelmRelease(name)), Some(chart)) => Some(NextStep::run(
                format!(
                    "Apply only that change. CHART is your {} chart, and VALUES has all your \
                     values",
                    chart.name
                ),
                helm_upgrade_to(name, &cluster.reference.namespace, Some(&chart.version)),
            )),
            _ => release.map(|it| it.apply("Change nothing else")),
        };
        let mut steps = Vec::from_iter(apply);
        if let Some(TemplateOwner::HelmRelease(name)) = owner {
            let command = Command::new(Command::HELM, "get values").arg(name);
            steps.push(NextStep::run(
                "If you have no values file, start with the output of",
                command
                    .flag("-n", &cluster.reference.namespace)
                    .words("-o yaml"),
            ));
        }
        self.user.advise("Then, in another terminal", &steps);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::example::Example;

    #[test]
    fn the_values_have_only_what_changes_and_keep_the_tag_a_string() {
        let values = |next| {
            let lines = image_values("example.com/openbao/openbao:2.6.2", next);
            crate::model::text::yaml::read::<serde_json::Value>(&lines.join("\n")).expect("YAML")
                ["server"]["image"]
                .clone()
        };
        assert_eq!(
            values("example.com/openbao/openbao:2.7"),
            serde_json::json!({ "tag": "2.7" })
        );
        assert_eq!(
            values("example.org:5000/a/b:2.7.2@sha256:ab"),
            serde_json::json!({ "registry": "example.org:5000", "repository": "a/b", "tag": "2.7.2@sha256:ab" })
        );
    }

    #[test]
    fn only_the_target_or_a_new_image_without_a_version_ends_the_wait() {
        for (tag, has_changed, expected) in [
            ("2.7.2", true, true),
            ("2.7.22", true, false),
            ("2.6.2", false, false),
            ("stable", true, true),
            ("stable", false, false),
        ] {
            let mut observed = Example::three("2.6.2").observed;
            let crate::model::fact::Fact::Known(set) = &mut observed.voters else {
                panic!("no StatefulSet");
            };
            let image = Some(format!("openbao:{tag}"));
            set.image.clone_from(&image);
            set.update_revision = "next".to_owned();
            if !has_changed {
                for pod in &mut set.pods {
                    pod.image.clone_from(&image);
                }
            }
            let to = Version::new(2, 7, 2);
            assert_eq!(has_target(&observed, &to), expected, "{tag} {has_changed}");
        }
    }
}
