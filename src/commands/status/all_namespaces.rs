//! `baoctl status --all-namespaces`: the clusters of one or more Kubernetes clusters.

use std::collections::BTreeSet;

use futures::{StreamExt as _, stream};

use crate::{
    cli::{status::StatusArgs, target::TargetArgs},
    commands::{
        connect::{
            Destinations,
            api_server::{ApiServer, unconfigured},
        },
        shown,
    },
    error::Error,
    k8s::{self, ClusterFilter},
    model::{advice::command::Command, exit_code::ExitCode, version_data::VersionData},
    ui::{
        Screen,
        document::{ClusterList, ClusterSummary, ContextError, Document, VersionDataUse},
    },
};

/// How many contexts are listed concurrently. Each holds one page of API results in memory.
const CONTEXTS: usize = 4;

/// The clusters of one context, and what could not be listed.
struct Listed {
    clusters: Vec<ClusterSummary>,
    warnings: Vec<String>,
}

pub(crate) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &StatusArgs,
    data: &VersionData,
) -> Result<ExitCode, Error> {
    let selector = arguments.selector.as_deref();
    let contexts = contexts(target, arguments)?;
    let mut list = ClusterList::new(Vec::new());
    if contexts.is_empty() {
        let listed = of_context(target, selector, None).await?;
        (list.clusters, list.warnings) = (listed.clusters, listed.warnings);
    }
    let in_context = async |context: String| {
        let target = TargetArgs {
            context: Some(context.clone()),
            ..target.clone()
        };
        let listed = of_context(&target, selector, Some(&context)).await;
        (context, listed)
    };
    let mut results = stream::iter(contexts).map(in_context).buffered(CONTEXTS);
    while let Some((context, listed)) = results.next().await {
        match listed {
            Ok(listed) => {
                list.clusters.extend(listed.clusters);
                list.warnings
                    .extend(listed.warnings.iter().map(|it| format!("{context}: {it}")));
            }
            Err(error) => list.unreachable.push(ContextError {
                context,
                error: error.body(),
            }),
        }
    }
    if !list.unreachable.is_empty() {
        let names: Vec<&str> = list
            .unreachable
            .iter()
            .map(|it| it.context.as_str())
            .collect();
        let message = format!("these contexts could not be listed: {}", names.join(", "));
        list.error = Some(Error::new(ExitCode::Unreachable, message).body());
        list.exit_code = ExitCode::Unreachable;
        list.exit_code.outcome().clone_into(&mut list.outcome);
    }
    for warning in &list.warnings {
        // A failed write to stderr cannot be reported.
        let _ = screen.announce(warning);
    }
    let code = list.exit_code;
    list.version_data = Some(add_vulnerabilities(&mut list.clusters, data));
    let document = Document::ClusterList(Box::new(list));

    shown(screen.print(&document), code)
}

/// Sets the known vulnerabilities of each cluster, and returns a description of the version data
/// that was used.
fn add_vulnerabilities(clusters: &mut [ClusterSummary], data: &VersionData) -> VersionDataUse {
    let mut unknown = BTreeSet::new();
    for cluster in clusters {
        let Some(text) = &cluster.current_version else {
            continue;
        };
        let version = text.parse().ok();
        let ids = version.iter().flat_map(|it| data.advisories(it));
        cluster.vulnerabilities = ids.map(str::to_owned).collect();
        cluster.vulnerabilities.shrink_to_fit();
        if !version.is_some_and(|it| data.covers(&it)) {
            unknown.insert(text.clone());
        }
    }
    VersionDataUse {
        unknown_versions: unknown.into_iter().collect(),
        ..VersionDataUse::of(data)
    }
}

/// Returns the contexts from `--contexts` or `--all-contexts`. An empty list means the default
/// context.
fn contexts(target: &TargetArgs, arguments: &StatusArgs) -> Result<Vec<String>, Error> {
    let mut contexts = arguments.contexts.clone();
    if arguments.all_contexts {
        contexts = k8s::contexts(target.kubeconfig.as_deref());
        if contexts.is_empty() {
            let error = Error::new(ExitCode::Unreachable, "no kubeconfig context was found");
            return Err(error.hint("Pass --kubeconfig FILE or set KUBECONFIG"));
        }
    }
    if target.context.is_some() && !contexts.is_empty() {
        let message = "--context conflicts with --contexts and --all-contexts";
        return Err(
            Error::new(ExitCode::Usage, message).hint("Omit --context, or unset BAOCTL_CONTEXT")
        );
    }
    contexts.sort();
    contexts.dedup();
    Ok(contexts)
}

pub(crate) fn filter<'a>(
    target: &TargetArgs,
    namespace: Option<&'a str>,
    selector: Option<&'a str>,
) -> ClusterFilter<'a> {
    ClusterFilter {
        namespace,
        selector,
        kind: target.kind.map(Into::into),
        group: target.api_group,
    }
}

async fn of_context(
    target: &TargetArgs,
    selector: Option<&str>,
    context: Option<&str>,
) -> Result<Listed, Error> {
    let connection = Destinations::default().logged_in(target, None).await?;
    let client = connection.client().map_err(unconfigured)?;
    let mut clusters = Vec::new();
    let mut warnings = Vec::new();
    let filter = filter(target, None, selector);
    let listed = k8s::each_cluster(&client, &filter, |reference, platform, cluster| {
        let image = cluster.known().and_then(|it| it.spec.image.as_deref());
        if image.is_some_and(|image| image.contains('@')) {
            let status = Command::baoctl("status", &reference).optional("--context", context);
            warnings.push(format!(
                "the version of {reference} is unverified, because its image is pinned by digest \
                 and no server was contacted. To see what its servers run: {status}"
            ));
        }
        let mut summary = ClusterSummary::of(reference, &cluster);
        summary.context = context.map(str::to_owned);
        summary.resource = Some(platform.resource());
        clusters.push(summary);
    });
    let forbidden = listed.await.map_err(|error| {
        ApiServer::of(&connection).unread(error).run(
            "If you have access to only one namespace",
            Command::new(Command::BAOCTL, "status CLUSTER -n NAMESPACE"),
        )
    })?;
    clusters.sort_by(|a, b| a.cluster.cmp(&b.cluster));
    let warning = |error| format!("the list may be incomplete: {error}");
    warnings.extend(forbidden.iter().map(warning));
    Ok(Listed { clusters, warnings })
}
