//! Suggests a correction for a mistyped word.

/// The Jaro-Winkler similarity that a suggestion must exceed. Identical words score 1.
const ALIKE: f64 = 0.8;

/// Returns the known word that is most similar to `word`, if any is similar enough.
#[must_use]
pub fn nearest<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    known
        .into_iter()
        .map(|candidate| (strsim::jaro_winkler(word, candidate), candidate))
        .filter(|(likeness, _)| *likeness > ALIKE)
        .max_by(|one, other| one.0.total_cmp(&other.0))
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn only_a_close_misspelling_gets_a_suggestion() {
        let known = ["raft.in-sync", "raft.one-leader", "bao.tls"];
        assert_eq!(nearest("raft.insync", known), Some("raft.in-sync"));
        assert_eq!(nearest("one-leader", known), None);
        assert_eq!(nearest("quota", known), None);
    }
}
