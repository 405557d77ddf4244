//! Compares a lower memory limit with what a running server uses, because a trial has none of its data.

use k8s_openapi::api::core::v1::Container;

use crate::{
    k8s::{adapter::Kube, client::quantity::thousandths},
    model::names::PodName,
    ports::Clock,
};

/// Describes the limit if nothing shows that the server fits into it.
pub(super) async fn untested_limit<C: Clock + 'static>(
    kube: &Kube<C>,
    pod: &PodName,
    server: &Container,
) -> Option<String> {
    let limit = server.resources.as_ref()?.limits.as_ref()?.get("memory")?;
    let limit = thousandths(&limit.0)? / 1000;
    // A process can end before its file is read.
    let command = ["/bin/sh", "-c", "cat /proc/[0-9]*/status; true"];
    let status = kube.exec(pod.as_str(), &command).await.unwrap_or_default();
    shortfall(limit, &status).map(|why| format!("limits.memory ({pod} {why})"))
}

/// The kernel can drop the pages of files, so only the others count.
fn shortfall(limit: i64, status: &str) -> Option<String> {
    let amounts = status.lines().filter_map(|line| {
        let amount = line.strip_prefix("RssAnon:")?.split_whitespace().next()?;
        amount.parse::<i64>().ok()
    });
    let used = amounts.sum::<i64>() << 10;
    if used == 0 {
        return Some("does not show how much it uses".to_owned());
    }
    // The heap of a server grows between two garbage collections.
    (limit < used + used / 2).then(|| format!("already uses {} MiB", used >> 20))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_needs_a_margin_above_the_memory_of_all_processes() {
        let status = "RssAnon:\t   92160 kB\nRssFile:\t  900000 kB\nRssAnon:\t 10240 kB\n";
        assert_eq!(shortfall(150 << 20, status), None);
        assert_eq!(
            shortfall(128 << 20, status).as_deref(),
            Some("already uses 100 MiB")
        );
        assert!(shortfall(1 << 40, "").is_some());
    }
}
