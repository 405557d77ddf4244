//! The requests that a command sends to the API server, as its log shows them.

use std::{collections::BTreeMap, fs, time::Duration};

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use crate::support::served::Server;

/// On an overloaded machine, a response can become too old to be shared before the command ends.
const SHARED_FOR: SignedDuration = SignedDuration::from_secs(2);

#[test]
fn status_reads_no_object_twice() {
    for strategy in ["chart", "rollingUpdate"] {
        let scenario =
            format!("name: x\nto: 2.6.2\ncluster: {{ version: 2.6.1, strategy: {strategy} }}\n");
        let server = Server::start(&format!("requests-{strategy}"), &scenario);
        let soon = server.world().now() + Duration::from_secs(1);
        server.world().go_on_alone(soon);
        let log = tempfile::NamedTempFile::new().expect("a file");
        server.run(&format!(
            "status prod -n vault --log-file {}",
            log.path().display()
        ));

        let text = fs::read_to_string(&log).expect("the log");
        let mut sent_at = BTreeMap::new();
        for line in text.lines().filter(|it| it.contains("API request")) {
            let line: Value = serde_json::from_str(line).expect("JSON");
            let fields = &line["fields"];
            let ended: Timestamp = line["timestamp"]
                .as_str()
                .expect("a time")
                .parse()
                .expect("a time");
            let sent =
                ended - SignedDuration::from_millis(fields["ms"].as_i64().expect("a duration"));
            let read = format!("{} {}", fields["path"], fields["selector"]);
            // A connection to a server is no object, and this API server refuses it.
            if !read.contains("/pods/")
                && let Some(earlier) = sent_at.insert(read.clone(), sent)
            {
                assert!(
                    ended.duration_since(earlier) >= SHARED_FOR,
                    "{read} is repeated in {text}"
                );
            }
        }
        assert!(
            sent_at.keys().any(|it| it.contains("/statefulsets/prod")),
            "{text}"
        );
    }
}
