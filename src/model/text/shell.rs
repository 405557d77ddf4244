//! Quotes values in the commands that baoctl prints for users to paste.

/// Quotes a value for the shell, unless it is a plain word. Removes NUL characters, which a shell
/// argument cannot contain.
#[must_use]
pub fn quoted(value: &str) -> String {
    let fit = value.replace('\0', "");
    shlex::try_quote(&fit).map_or_else(|_| String::new(), Into::into)
}

#[cfg(test)]
mod tests {
    use super::quoted;

    #[test]
    fn values_with_shell_metacharacters_are_quoted() {
        assert_eq!(
            quoted("registry.example/bao:2.7.2"),
            "registry.example/bao:2.7.2"
        );
        assert_eq!(quoted("x; rm -rf /"), "'x; rm -rf /'");
        let odd = "it's $(here)\0";
        let words = shlex::split(&quoted(odd)).expect("one word");
        assert_eq!(words, ["it's $(here)"]);
    }
}
