//! Chooses the proxy for a server by the rules that kubectl follows.
//!
//! The matcher of `hyper-util` neither reads a port in `NO_PROXY` nor exempts loopback addresses.

use std::{env, net::IpAddr};

use http::Uri;
use ipnet::IpNet;

/// The kubeconfig's `proxy-url`, or else `HTTPS_PROXY` unless the server is exempt from it.
pub(super) fn select(configured: Option<&str>, server: &Uri) -> Result<Option<Uri>, String> {
    if let Some(proxy) = configured.filter(|proxy| !proxy.is_empty()) {
        return parse("proxy-url", proxy).map(Some);
    }
    let exemptions = variable("NO_PROXY").unwrap_or_default();
    let proxy = if is_exempt(server, &exemptions) {
        None
    } else {
        variable("HTTPS_PROXY")
    };
    proxy.map(|proxy| parse("HTTPS_PROXY", &proxy)).transpose()
}

/// Whether an address is on this machine.
pub(super) fn is_local(address: &Uri) -> bool {
    let host = host(address);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

fn host(address: &Uri) -> String {
    let host = address.host().unwrap_or_default();
    host.trim_matches(['[', ']']).to_ascii_lowercase()
}

fn variable(name: &str) -> Option<String> {
    let names = [name.to_owned(), name.to_ascii_lowercase()];
    let mut values = names.into_iter().filter_map(|name| env::var(name).ok());
    values.find(|value| !value.is_empty())
}

/// Parses a proxy URL. An error does not quote the value, which can contain a password.
fn parse(source: &str, proxy: &str) -> Result<Uri, String> {
    let (scheme, rest) = proxy.split_once("://").unwrap_or(("http", proxy));
    let scheme = scheme.to_ascii_lowercase();
    if !["http", "https", "socks5", "socks5h"].contains(&scheme.as_str()) {
        return Err(format!("{source} must use http, https or socks5"));
    }
    let proxy = format!("{scheme}://{rest}").parse();
    proxy.map_err(|error| format!("{source} is not a valid URL: {error}"))
}

fn is_exempt(server: &Uri, exemptions: &str) -> bool {
    let host = host(server);
    let port = server.port_u16().unwrap_or(443);
    let exemptions = exemptions.to_ascii_lowercase();
    let mut entries = exemptions.split(',').map(str::trim);
    is_local(server) || entries.any(|entry| matches(entry, &host, port))
}

fn matches(entry: &str, host: &str, port: u16) -> bool {
    let ip = host.parse::<IpAddr>().ok();
    if entry == "*" {
        return true;
    }
    if let Ok(network) = entry.parse::<IpNet>() {
        return ip.is_some_and(|ip| network.contains(&ip));
    }
    let name = match entry.rsplit_once(':') {
        Some(_) if entry.parse::<IpAddr>().is_ok() => entry,
        Some((name, only)) if only.parse() == Ok(port) => name.trim_matches(['[', ']']),
        Some(_) => return false,
        None => entry,
    };
    if ip.is_some() {
        return name.parse().ok() == ip;
    }
    match name.strip_prefix("*.").or_else(|| name.strip_prefix('.')) {
        Some(domain) => host.ends_with(&format!(".{domain}")),
        None => !name.is_empty() && (host == name || host.ends_with(&format!(".{name}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn uri(host: &str) -> Uri {
        format!("https://{host}").parse().expect("an address")
    }

    /// The expected values are those of Go's `http.ProxyFromEnvironment`, which kubectl uses.
    #[test]
    fn no_proxy_is_matched_against_the_server() {
        for (exemptions, host, expected) in [
            ("x, *", "a.example", true),
            ("example", "a.example", true),
            (".example", "a.example", true),
            ("*.example", "a.example", true),
            (".a.example", "a.example", false),
            ("*.a.example", "a.example", false),
            ("a.example", "ba.example", false),
            ("A.Example", "a.EXAMPLE:6443", true),
            ("a.example:443", "a.example", true),
            ("a.example:443", "a.example:6443", false),
            ("10.0.0.1/8", "10.1.2.3:6443", true),
            ("10.0.0.0/8", "11.1.2.3", false),
            ("10.1.2.3:6443", "10.1.2.3:6443", true),
            ("10.1.2.3:1", "10.1.2.3:6443", false),
            ("2.3", "10.1.2.3", false),
            ("fd00::1", "[fd00:0::1]:6443", true),
            ("[fd00::1]:6443", "[fd00::1]:6443", true),
            ("[fd00::1]", "[fd00::1]:6443", false),
            ("fd00::/8", "[fd00::1]", true),
            ("bad/99,:1,,", "a.example", false),
            ("https://a.example", "a.example", false),
            ("", "localhost:1", true),
            ("", "127.0.0.2", true),
            ("", "[::1]", true),
            ("", "localhost.example", false),
        ] {
            let exempt = is_exempt(&uri(host), exemptions);
            assert_eq!(exempt, expected, "{host} with NO_PROXY={exemptions}");
        }
    }

    #[test]
    fn the_scheme_defaults_to_http_and_errors_hide_the_password() {
        let proxy = parse("HTTPS_PROXY", "proxy:3128").expect("valid");
        assert_eq!(proxy, "http://proxy:3128/");
        for invalid in ["ftp://joe:s3cret@proxy", "http://joe:s3cret@pro xy"] {
            let error = parse("HTTPS_PROXY", invalid).expect_err("invalid");
            assert!(error.starts_with("HTTPS_PROXY ") && !error.contains("s3cret"));
        }
    }
}
