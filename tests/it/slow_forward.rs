//! A port-forward that takes longer to open than a server may take to respond.

use std::{
    collections::VecDeque,
    io::{self, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    sync::Arc,
    thread,
    time::Duration,
};

use rustls::ServerConfig;
use serde_json::json;
use tungstenite::{
    WebSocket,
    handshake::server::{Request, Response},
};

use crate::{
    input_files::file,
    mock_api::{self, Reply},
    served::Server,
};

#[test]
fn servers_behind_a_slow_port_forward_are_observed() {
    let server = Server::start("slow-forward", "name: x\nto: 2.7.2\n");
    let (tls, ca) = mock_api::tls();
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let kubeconfig = format!(
        "current-context: c\ncontexts: [{{name: c, context: {{cluster: c}}}}]\n\
         clusters: [{{name: c, cluster: {{server: 'http://{}'}}}}]\n",
        listener.local_addr().expect("an address")
    );
    let api = server.address;
    thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            let tls = Arc::clone(&tls);
            thread::spawn(move || route(socket, api, tls));
        }
    });
    let output = server.run(&format!(
        "status prod -n vault -o json --kubeconfig {} --ca-cert {} --tls-server-name localhost",
        file("slow-kubeconfig", kubeconfig),
        file("slow-ca", ca),
    ));
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(stdout.contains("2.6.99"), "{stdout}{stderr}");
    assert!(stderr.contains("connection to prod-0 is slow"), "{stderr}");
}

/// Serves a port-forward, and relays any other request to the API server.
fn route(mut socket: TcpStream, api: SocketAddr, tls: Arc<ServerConfig>) -> io::Result<()> {
    let mut head = [0; 256];
    socket.peek(&mut head)?;
    if !String::from_utf8_lossy(&head).contains("/portforward") {
        let mut upstream = TcpStream::connect(api)?;
        let (mut from, mut to) = (socket.try_clone()?, upstream.try_clone()?);
        thread::spawn(move || io::copy(&mut from, &mut to));
        return io::copy(&mut upstream, &mut socket).map(drop);
    }
    thread::sleep(Duration::from_secs(3));
    #[expect(clippy::result_large_err, reason = "tungstenite's signature")]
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
    mock_api::serve(DataChannel(socket, VecDeque::new()), tls, &|_| {
        Reply::Json(json!({
            "initialized": true, "sealed": false, "standby": true, "version": "2.6.99",
            "ha_enabled": true, "raft_applied_index": 1, "raft_committed_index": 1,
        }))
    })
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
