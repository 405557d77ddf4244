//! Connections to the API server that fall silent without being closed.

use std::time::Duration;

use baoctl::k8s::{Client, Connection, RequestDeadline, Target};
use futures::{AsyncReadExt as _, FutureExt as _};
use http::Request;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpListener, TcpStream},
    sync::broadcast,
    task::JoinHandle,
};

use crate::commands::input_files::file;

const WATCH: &str = "/api/v1/pods?watch=true";
const OPEN: &[u8] = b"HTTP/1.1 200 OK\r\n\r\n";
const COMPLETE: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";

/// A client whose timers expire only when the test says so.
struct Link {
    listener: TcpListener,
    client: Client,
    expired: broadcast::Sender<u64>,
}

impl Link {
    async fn new(name: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let text = format!(
            "current-context: c\ncontexts: [{{name: c, context: {{cluster: c}}}}]\n\
             clusters: [{{name: c, cluster: {{server: 'http://{address}'}}}}]\n"
        );
        let target = Target {
            kubeconfig: Some(file(name, text).into()),
            ..Target::default()
        };
        let expired = broadcast::Sender::new(8);
        let timers = expired.clone();
        let deadline = RequestDeadline::new(Duration::from_secs(10), move |duration| {
            let mut expired = timers.subscribe();
            async move {
                while expired
                    .recv()
                    .await
                    .is_ok_and(|it| it != duration.as_secs())
                {}
            }
            .boxed()
        });
        let connection = Connection::open(&target, deadline)
            .await
            .expect("a connection");
        Self {
            listener,
            client: connection.client().expect("a client"),
            expired,
        }
    }

    /// Sends a request that must arrive on a new connection. The task ends with the response.
    async fn request(&self, path: &str) -> (TcpStream, JoinHandle<()>) {
        let request = Request::get(path).body(Vec::new()).expect("a request");
        let client = self.client.clone();
        let task = tokio::spawn(async move {
            let body = client.request_stream(request).await.expect("a response");
            Box::pin(body)
                .read_to_end(&mut Vec::new())
                .await
                .expect("a clean end");
        });
        let mut socket = unless_hung(self.listener.accept())
            .await
            .expect("a connection")
            .0;
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(socket.read_u8().await.expect("a request"));
        }
        (socket, task)
    }

    /// Lets the timers of this length expire until the task ends.
    async fn expire(&self, seconds: u64, task: JoinHandle<()>) {
        unless_hung(async {
            while !task.is_finished() {
                let _ = self.expired.send(seconds);
                tokio::task::yield_now().await;
            }
        })
        .await;
        task.await.expect("no error");
    }
}

async fn unless_hung<T>(work: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(60), work)
        .await
        .expect("it hangs")
}

#[tokio::test]
async fn a_quiet_watch_ends_without_an_error() {
    let link = Link::new("quiet-watch").await;
    let (mut socket, watch) = link.request(WATCH).await;
    socket.write_all(OPEN).await.expect("sent");
    link.expire(30, watch).await;
}

#[tokio::test]
async fn a_stalled_request_ends_the_watches_and_idle_connections_but_can_still_succeed() {
    let link = Link::new("stalled-request").await;
    let (mut watched, watch) = link.request(WATCH).await;
    watched.write_all(OPEN).await.expect("sent");
    let (mut stalled, late) = link.request("/stalled").await;
    let (mut idle, served) = link.request("/served").await;
    idle.write_all(COMPLETE).await.expect("sent");
    served.await.expect("a response");
    assert!(!watch.is_finished());

    link.expire(5, watch).await;
    let _on_a_new_connection = link.request("/next").await;
    stalled.write_all(COMPLETE).await.expect("sent");
    late.await.expect("a response");
}
