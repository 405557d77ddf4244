//! Parses durations such as `90s`, `30m`, `1h30m` and `1d`.

use std::time::Duration;

use jiff::{SignedDuration, Span, SpanRelativeTo};

/// The longest accepted duration. It exceeds any real wait, and cannot overflow a clock.
const LONGEST: Duration = Duration::from_hours(8784);

/// Parses a positive duration. A number without a unit is rejected, because similar tools disagree
/// on whether it means seconds or minutes.
///
/// # Errors
/// Returns a message that explains what is wrong and what is expected.
pub fn parse(text: &str) -> Result<Duration, String> {
    match Duration::try_from(signed(text)?) {
        Ok(duration) if !duration.is_zero() => at_most_a_year(duration),
        _ => Err("must be greater than zero; omit it to use the default".to_owned()),
    }
}

/// Like [`parse`], for a wait that can be zero. Zero needs no unit.
pub(crate) fn parse_or_zero(text: &str) -> Result<Duration, String> {
    let duration = Duration::try_from(signed(text)?);
    at_most_a_year(duration.map_err(|_| "must not be negative".to_owned())?)
}

fn signed(text: &str) -> Result<SignedDuration, String> {
    let text = text.trim();
    match text.parse::<f64>() {
        // Pass a negative number on, so that the caller rejects it for its sign. An error about the
        // missing unit would be misleading.
        Ok(number) if number < 0.0 => Ok(SignedDuration::MIN),
        Ok(0.0) => Ok(SignedDuration::ZERO),
        Ok(_) => Err(format!("a unit is required, such as {text}s or {text}m")),
        Err(_) => {
            let with_days = |_| {
                let span: Span = text.parse()?;
                span.to_duration(SpanRelativeTo::days_are_24_hours())
            };
            let duration = text.parse::<SignedDuration>().or_else(with_days);
            duration.map_err(|_| "expected a duration such as 90s, 30m, 1h30m or 2d".to_owned())
        }
    }
}

fn at_most_a_year(duration: Duration) -> Result<Duration, String> {
    if duration > LONGEST {
        return Err("must be no longer than a year".to_owned());
    }
    Ok(duration)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_needs_a_unit_and_must_be_positive_and_at_most_a_year() {
        let seconds = |text| parse(text).map(|duration| duration.as_secs());
        assert_eq!(seconds("90s"), Ok(90));
        assert_eq!(seconds("30m"), Ok(1800));
        assert_eq!(seconds("1h30m"), Ok(5400));
        assert_eq!(seconds("1h 30m"), Ok(5400));
        assert_eq!(seconds("1d"), Ok(86_400));
        assert_eq!(seconds("1w1d12h"), Ok(734_400));
        assert!(parse("1mo").is_err() && parse("-1d").is_err() && parse("400d").is_err());
        assert!(parse("90").expect_err("no unit").contains("90s"));
        assert!(parse("soon").expect_err("no number").contains("1h30m"));
        assert!(parse("0s").is_err());
        assert!(parse("-5s").is_err());
        assert!(parse("4294967296001s").expect_err("ages").contains("year"));
    }
}
