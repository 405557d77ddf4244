//! Derives a revision name from a pod template. Equal templates get the same name.

use serde_json::Value;

/// The alphabet of Kubernetes revision names. It omits vowels so that names cannot form words.
const LETTERS: &[u8; 27] = b"bcdfghjklmnpqrstvwxz2456789";

/// The revision name of a pod template, such as `prod-58ddccdd97`.
pub(super) fn name(set: &str, template: &Value) -> String {
    // Hash the template with FNV-1a.
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    for byte in template.to_string().bytes() {
        hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    }
    let network = (0..10).map(|_| {
        let letter = LETTERS[usize::try_from(hash % 27).unwrap_or(0)];
        hash /= 27;
        char::from(letter)
    });
    format!("{set}-{}", network.collect::<String>())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn revision_names_are_equal_only_for_equal_templates() {
        let a = json!({ "image": "1" });
        let b = json!({ "image": "2" });
        assert_eq!(name("prod", &a), name("prod", &a.clone()));
        assert_ne!(name("prod", &a), name("prod", &b));
    }
}
