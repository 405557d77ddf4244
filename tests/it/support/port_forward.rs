//! Scripted OpenBao servers behind the port-forwards of a simulated API server.

use std::{
    collections::VecDeque,
    io::{self, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    sync::Arc,
    thread,
    time::Duration,
};

use rustls::ServerConfig;
use tungstenite::{
    WebSocket,
    handshake::server::{Request, Response},
};

use crate::support::mock_api::{self, Reply};

type Script = dyn Fn(&str, mock_api::Request) -> Reply + Send + Sync;

pub(crate) struct Pods {
    /// How long a port-forward takes to open.
    pub(crate) delay: Duration,
    pub(crate) tls: Arc<ServerConfig>,
    /// Responds to a request to the named pod.
    pub(crate) script: Box<Script>,
}

/// How a pod's port handles a forwarded connection.
pub(crate) enum Listener {
    Tls(Arc<ServerConfig>),
    Plain,
    /// The kubelet reports this error and closes the port-forward.
    Error(&'static str),
}

type Listeners = dyn Fn(&str) -> Listener + Send + Sync;

impl Pods {
    /// Serves the pods in front of this API server, and returns a kubeconfig for both.
    pub(crate) fn serve(self, api: SocketAddr) -> String {
        let tls = Arc::clone(&self.tls);
        self.serve_with(api, Arc::new(move |_| Listener::Tls(Arc::clone(&tls))))
    }

    /// Like `serve`, but chooses the listener for each connection to the named pod.
    pub(crate) fn serve_with(self, api: SocketAddr, listeners: Arc<Listeners>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let kubeconfig = format!(
            "current-context: c\ncontexts: [{{name: c, context: {{cluster: c}}}}]\n\
             clusters: [{{name: c, cluster: {{server: 'http://{}'}}}}]\n",
            listener.local_addr().expect("an address")
        );
        let pods = Arc::new(self);
        thread::spawn(move || {
            for socket in listener.incoming().flatten() {
                let pods = Arc::clone(&pods);
                let listeners = Arc::clone(&listeners);
                thread::spawn(move || route(socket, api, &pods, &*listeners));
            }
        });
        kubeconfig
    }
}

/// Serves a port-forward, and relays any other request to the API server.
fn route(
    mut socket: TcpStream,
    api: SocketAddr,
    pods: &Pods,
    listeners: &Listeners,
) -> io::Result<()> {
    let mut head = [0; 256];
    socket.peek(&mut head)?;
    let head = String::from_utf8_lossy(&head);
    let Some((path, _)) = head.split_once("/portforward") else {
        let mut upstream = TcpStream::connect(api)?;
        let mut from = socket.try_clone()?;
        let mut to = upstream.try_clone()?;
        thread::spawn(move || io::copy(&mut from, &mut to));
        return io::copy(&mut upstream, &mut socket).map(drop);
    };
    let pod = path.rsplit('/').next().unwrap_or_default();
    thread::sleep(pods.delay);
    let accept = |_: &Request, mut response: Response| {
        let protocol = "v4.channel.k8s.io".parse().expect("a header");
        response
            .headers_mut()
            .insert("sec-websocket-protocol", protocol);
        Ok(response)
    };
    let mut socket = tungstenite::accept_hdr(socket, accept).expect("a handshake");
    // The data channel and the error channel each begin with the port number.
    for channel in [0, 1] {
        let message = [&[channel][..], &8200_u16.to_le_bytes()].concat();
        socket.send(message.into()).map_err(io::Error::other)?;
    }
    let mut channel = DataChannel(socket, VecDeque::new());
    match listeners(pod) {
        Listener::Tls(tls) => {
            // After a failed handshake, the client must still receive the alert.
            let _ = mock_api::serve(&mut channel, tls, &|request| (pods.script)(pod, request));
        }
        Listener::Plain => channel.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n")?,
        Listener::Error(text) => {
            let message = [&[1], text.as_bytes()].concat();
            channel.0.send(message.into()).map_err(io::Error::other)?;
        }
    }
    channel.0.close(None).map_err(io::Error::other)?;
    // Unread data would reset the connection.
    io::copy(&mut channel, &mut io::sink()).map(drop)
}

/// Channel 0 of a port-forward, with the bytes that are not read yet.
struct DataChannel(WebSocket<TcpStream>, VecDeque<u8>);

impl Read for DataChannel {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.1.is_empty() {
            let message = self.0.read().map_err(io::Error::other)?;
            self.1.extend(message.into_data().iter().skip(1));
        }
        self.1.read(buffer)
    }
}

impl Write for DataChannel {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        let message = [&[0], data].concat();
        self.0.send(message.into()).map_err(io::Error::other)?;
        Ok(data.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
