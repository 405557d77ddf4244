//! A port-forward that takes longer to open than the timeout for a server's response.

use std::time::Duration;

use serde_json::json;

use crate::{
    commands::input_files::file,
    support::{
        mock_api::{self, Reply},
        port_forward::Pods,
        served::Server,
    },
};

#[test]
fn servers_behind_a_slow_port_forward_are_observed() {
    let server = Server::start("slow-forward", "name: x\nto: 2.7.2\n");
    let (tls, ca) = mock_api::tls();
    let pods = Pods {
        delay: Duration::from_secs(3),
        tls,
        script: Box::new(|_, _| {
            Reply::Json(json!({
                "initialized": true, "sealed": false, "standby": true, "version": "2.6.99",
                "ha_enabled": true, "raft_applied_index": 1, "raft_committed_index": 1,
            }))
        }),
    };
    let kubeconfig = pods.serve(server.address);
    let output = server.run(&format!(
        "status prod -n vault -o json --kubeconfig {} --ca-cert {} --tls-server-name localhost",
        file("slow-kubeconfig", kubeconfig),
        file("slow-ca", ca),
    ));
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(stdout.contains("2.6.99"), "{stdout}{stderr}");
    assert!(stderr.contains("connection to prod-0 is slow"), "{stderr}");
}
