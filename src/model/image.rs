//! Parses container image references.

/// Returns true if `text` is an image reference that registries and the kubelet accept:
/// `[host[:port]/]path[:tag][@algorithm:digest]`.
#[must_use]
pub fn is_reference(text: &str) -> bool {
    let (named, digest) = match text.split_once('@') {
        Some((named, digest)) => (named, Some(digest)),
        None => (text, None),
    };
    let digest_fits = digest.is_none_or(|digest| {
        digest.split_once(':').is_some_and(|(algorithm, hex)| {
            is_word(algorithm, "+._-")
                && hex.len() >= 32
                && hex.bytes().all(|byte| byte.is_ascii_hexdigit())
        })
    });
    // A colon after the last slash starts the tag. An earlier colon starts the registry's port.
    let (name, tag) = match named.rsplit_once(':') {
        Some((name, tag)) if !tag.contains('/') => (name, Some(tag)),
        _ => (named, None),
    };
    let tag_fits = tag
        .is_none_or(|tag| tag.len() <= 128 && is_word(tag, "_.-") && !tag.starts_with(['.', '-']));
    let (host, path) = match name.split_once('/') {
        Some((host, path)) if host.contains(['.', ':']) || host == "localhost" => {
            (Some(host), path)
        }
        _ => (None, name),
    };
    let host_fits =
        host.is_none_or(|host| is_word(host, ".-:[]") && !host.starts_with(['.', '-', ':']));
    let path_fits = path.split('/').all(is_path_component);
    digest_fits && tag_fits && host_fits && path_fits
}

/// The tag of an image reference, ignoring any digest.
#[must_use]
pub fn tag(reference: &str) -> Option<&str> {
    let named = reference.split('@').next()?;
    let (_, tag) = named.rsplit_once(':')?;
    (!tag.contains('/')).then_some(tag)
}

/// A reference without its tag and digest.
#[must_use]
pub fn repository(reference: &str) -> &str {
    let named = reference.split('@').next().unwrap_or(reference);
    let tag = tag(reference).map_or(0, |tag| tag.len() + 1);
    &named[..named.len() - tag]
}

/// Whether `pulled` can be what an admission webhook makes of `wanted`: the same image from another
/// registry, or with its digest added.
pub(crate) fn is_mirror(pulled: &str, wanted: &str) -> bool {
    let [a, b] = [pulled, wanted].map(|it| {
        (
            repository(it).rsplit('/').next(),
            it.split_once('@').map(|it| it.1),
        )
    });
    match (a.1, b.1) {
        (Some(a), Some(b)) => a == b,
        (None, Some(_)) => false,
        // A tag such as `latest` can be another version in each registry.
        (_, None) => {
            a.0 == b.0
                && tag(pulled) == tag(wanted)
                && tag(wanted).is_some_and(|it| it.split('.').count() >= 3)
        }
    }
}

/// Returns true if `part` has only lowercase letters and digits, with `.`, `_` or `-` between them.
fn is_path_component(part: &str) -> bool {
    is_word(part, "._-")
        && part.trim_matches(['.', '_', '-']) == part
        && !part.bytes().any(|byte| byte.is_ascii_uppercase())
}

/// Returns true if `text` is not empty and has only ASCII letters, digits and characters in `more`.
fn is_word(text: &str, more: &str) -> bool {
    !text.is_empty()
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || more.contains(c))
}

/// Whether `running` is `declared`, possibly pinned to a digest by the operator or by admission.
pub(crate) fn is_same_image(running: &str, declared: &str) -> bool {
    let is_pinned = running.contains('@') && !declared.contains('@');
    running == declared
        || is_pinned
            && repository(running) == repository(declared)
            && tag(running).is_none_or(|running| Some(running) == tag(declared))
}

#[cfg(test)]
mod tests {
    use super::{is_reference, repository, tag};

    #[test]
    fn tag_and_repository_are_parsed_despite_a_registry_port_or_digest() {
        assert_eq!(tag("r.io:5000/bao:2.7.2@sha256:0123"), Some("2.7.2"));
        assert_eq!(tag("r.io:5000/bao"), None);
        assert_eq!(tag("r.io/bao@sha256:0123"), None);
        for image in ["r.io:5000/bao:2.7.2@sha256:0123", "r.io:5000/bao"] {
            assert_eq!(repository(image), "r.io:5000/bao");
        }
    }

    #[test]
    fn valid_image_references_are_accepted() {
        let digest = "a".repeat(64);
        for fits in [
            "openbao",
            "openbao/openbao:2.7.2",
            "docker.io/openbao/openbao:v2.7.2",
            "localhost:5000/bao:2.7.2-rc.1",
            "localhost/bao",
            "r.io:443/a/b_c/d-e:T.1",
            &format!("r.io/bao:2.7.2@sha256:{digest}"),
            &format!("r.io/bao@sha256:{digest}"),
        ] {
            assert!(is_reference(fits), "{fits}");
        }
    }

    #[test]
    fn invalid_image_references_are_rejected() {
        for wrong in [
            "",
            "not an image!!",
            "openbao:",
            ":2.7.2",
            "openbao//openbao",
            "Openbao/openbao:2.7.2",
            "https://r.io/bao:2.7.2",
            "bao@sha256:abc",
            "bao:2.7.2 ",
            "bao:$(tag)",
            "--yes",
            "-r.io/bao",
            "../bao",
            "r.io/bao-",
            "bao:-1",
        ] {
            assert!(!is_reference(wrong), "{wrong}");
        }
    }
}
