//! Serves a simulated cluster over HTTP, so that the baoctl binary can reach it with a kubeconfig.

use std::{
    fmt::Write as _,
    fs,
    io::{BufRead, BufReader, Read, Write as _},
    net::{SocketAddr, TcpListener, TcpStream},
    process::{Command, Output},
    sync::{Arc, Mutex, MutexGuard},
    thread,
};

use baoctl::sim::{
    fixture,
    kubernetes::{Caller, Handled, Key, Kind},
    scenario::Scenario,
    world::World,
};
use http::Request;
use k8s_openapi::ByteString;
use serde_json::json;

use crate::support::{bao_server::authority, program::command};

/// A local simulated API server with the cluster `vault/prod`. Requests run as the user `least`.
pub(crate) struct Server {
    world: Arc<Mutex<World>>,
    kubeconfig: String,
    pub(crate) address: SocketAddr,
}

impl Server {
    pub(crate) fn start(name: &str, scenario: &str) -> Self {
        let scenario = Scenario::parse(scenario).expect("a scenario");
        let mut world = fixture::world(&scenario, 1);
        let ca = ByteString(authority().pem().into_bytes());
        let secret = Key::new(Kind::Secret, "vault", "prod-tls-ca");
        let now = world.now();
        let patch = json!({ "data": { "ca.crt": ca } });
        assert!(world.kubernetes.edit(&secret, patch, "test", now));
        let world = Arc::new(Mutex::new(world));
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = listener.local_addr().expect("an address");
        let served = Arc::clone(&world);
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let world = Arc::clone(&served);
                thread::spawn(move || answer(stream, &world));
            }
        });
        let folder = format!("{}/served-{name}", env!("CARGO_TARGET_TMPDIR"));
        fs::create_dir_all(&folder).expect("a folder");
        let kubeconfig = format!("{folder}/config");
        let text = format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: c\n\
             clusters: [{{name: c, cluster: {{server: 'http://{address}'}}}}]\n\
             contexts: [{{name: c, context: {{cluster: c, user: u}}}}]\n\
             users: [{{name: u, user: {{token: none}}}}]\n"
        );
        fs::write(&kubeconfig, text).expect("written");
        Self {
            world,
            kubeconfig,
            address,
        }
    }

    /// Builds a baoctl command that uses this API server.
    pub(crate) fn command(&self, line: &str) -> Command {
        let mut command = command(line);
        command.env("KUBECONFIG", &self.kubeconfig);
        command
    }

    /// Runs baoctl against this API server.
    pub(crate) fn run(&self, line: &str) -> Output {
        self.command(line).output().expect("the binary runs")
    }

    /// Locks and returns the state of the simulated cluster.
    pub(crate) fn world(&self) -> MutexGuard<'_, World> {
        self.world.lock().expect("no panic")
    }
}

/// Serves one request and closes the connection. Port-forwards to pods are not supported.
fn answer(mut stream: TcpStream, world: &Mutex<World>) -> Option<()> {
    let mut reader = BufReader::new(stream.try_clone().ok()?);
    let mut line = String::new();
    reader.read_line(&mut line).ok()?;
    let mut words = line.split(' ');
    let mut request = Request::builder().method(words.next()?).uri(words.next()?);
    let mut length = 0;
    loop {
        let mut line = String::new();
        reader.read_line(&mut line).ok()?;
        let Some((name, value)) = line.trim_end().split_once(": ") else {
            break;
        };
        if name.eq_ignore_ascii_case("content-length") {
            length = value.parse().ok()?;
        }
        request = request.header(name, value);
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body).ok()?;
    let request = request.body(body.into()).ok()?;
    let mut world = world.lock().ok()?;
    let now = world.now();
    let Handled::Whole(response) = world
        .kubernetes
        .handle(&request, &Caller::admin("least"), now)
    else {
        return None;
    };
    drop(world);
    let mut head = format!("HTTP/1.1 {}\r\nconnection: close\r\n", response.status());
    for (name, value) in response.headers() {
        write!(head, "{name}: {}\r\n", value.to_str().ok()?).ok()?;
    }
    write!(head, "content-length: {}\r\n\r\n", response.body().len()).ok()?;
    stream.write_all(head.as_bytes()).ok()?;
    stream.write_all(response.body()).ok()
}
