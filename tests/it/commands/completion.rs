//! Shell completion, and the `name` and `jsonpath` output formats.

use crate::support::{program::command, served::Server};

/// Returns the completions for the last word, requested as the fish shell does.
fn offered(server: &Server, line: &str, last: &str) -> Vec<String> {
    let mut asked = server.command("--");
    let output = asked
        .args(line.split_whitespace())
        .arg(last)
        .env("BAOCTL_COMPLETE", "fish")
        .output()
        .expect("the binary runs");
    assert!(output.stderr.is_empty(), "{output:?}");
    let text = String::from_utf8(output.stdout).expect("UTF-8");
    let names = text.lines().filter_map(|line| line.split('\t').next());
    names.map(str::to_owned).collect()
}

#[test]
fn completion_offers_cluster_namespace_and_context_names() {
    let server = Server::start("completion", "name: x\nto: 2.7.2\n");
    for (line, last, names) in [
        ("baoctl status -n vault", "p", vec!["prod"]),
        ("baoctl status -n vault --kind statefulset", "p", vec![]),
        // The context's default namespace has no cluster, so the name includes the namespace.
        ("baoctl upgrade rolling", "v", vec!["vault/prod"]),
        ("baoctl status prod -n", "", vec!["vault"]),
        ("baoctl preflight --context", "", vec!["c"]),
    ] {
        let attempt = |_| {
            let all = offered(&server, line, last).into_iter();
            all.filter(|name| !name.starts_with('-'))
                .collect::<Vec<_>>()
        };
        // Completion gives up after two seconds, which a busy machine can need.
        let offered = (0..5)
            .map(attempt)
            .find(|it| !it.is_empty())
            .unwrap_or_default();
        assert_eq!(offered, names, "{line} {last}");
    }
    assert!(offered(&server, "baoctl", "pre").contains(&"preflight".to_owned()));
}

#[test]
fn completion_without_a_kubeconfig_prints_no_error() {
    let output = command("-- baoctl status")
        .arg("")
        .env("BAOCTL_COMPLETE", "fish")
        .env("KUBECONFIG", "/nowhere")
        .output()
        .expect("the binary runs");
    assert_eq!(output.status.code(), Some(0));
    assert!(output.stderr.is_empty(), "{output:?}");
}

/// Otherwise baoctl could exit with 0 without upgrading, and a pipeline would report success.
#[test]
fn an_exported_completion_variable_does_not_stop_a_command_from_running() {
    for shell in ["1", "bash"] {
        let output = command("version")
            .env("BAOCTL_COMPLETE", shell)
            .output()
            .expect("the binary runs");
        let told = String::from_utf8_lossy(&output.stdout);
        assert!(told.contains(env!("CARGO_PKG_VERSION")), "{shell}: {told}");
    }
}

#[test]
fn name_and_jsonpath_output_print_only_the_requested_value() {
    let server = Server::start("values", "name: x\nto: 2.7.2\n");
    for (line, value) in [
        (
            "status prod -n vault -o name",
            "openbaocluster.openbao.org/prod\n",
        ),
        ("status -A -o name", "openbaocluster.openbao.org/prod\n"),
        (
            "status -A -o jsonpath={.clusters[*].cluster.name}",
            "prod\n",
        ),
        (
            "status prod -n vault -o jsonpath={.outcome}/{.exitCode}",
            "unreachable/10\n",
        ),
        ("status gone -n vault -o jsonpath={.error.code}", "usage\n"),
    ] {
        let output = server.run(line);
        assert_eq!(String::from_utf8_lossy(&output.stdout), value, "{output:?}");
    }
    let output = server.run("status prod -n vault -o jsonpath={.a[}");
    assert_eq!(output.status.code(), Some(2));
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(
        told.contains("JSONPath expression") || told.contains("brace"),
        "{told}"
    );
}

#[test]
fn chart_clusters_and_their_namespaces_are_offered() {
    let server = Server::start("chart-completion", "name: x\nto: 2.7.2\n");
    super::chart::install(&server, "team", ["old"; 3]);
    assert_eq!(
        offered(&server, "baoctl status -n team", "b"),
        ["bao-openbao"]
    );
    assert_eq!(offered(&server, "baoctl status", "t"), ["team/bao-openbao"]);
    assert_eq!(offered(&server, "baoctl status -n", ""), ["team", "vault"]);
}
