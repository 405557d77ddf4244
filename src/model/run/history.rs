//! A cluster's history, as the annotations of a Lease. Each run has its own annotation, so that a damaged one
//! hides no other. Its key has a serial number, so that no clock decides which run is the oldest.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde_json::{Value, json};

use super::past_run::PastRun;
use crate::model::text::sanitize::sanitize_json;

type Annotations = BTreeMap<String, String>;

const PREFIX: &str = "baoctl.openbao.org/run-";
const MOST_RUNS: usize = 20;
const MOST_ATTEMPTS: usize = 10;
/// With the last refusal, the entries stay below the 256 KiB that an object's annotations may have.
const LARGEST_ENTRY: usize = 8 * 1024;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct History {
    /// The oldest is first.
    pub(crate) runs: Vec<PastRun>,
    /// The annotations that are damaged, or that a later release has written in another format.
    pub(crate) unreadable: Vec<String>,
}

impl History {
    pub(crate) fn of(annotations: &Annotations) -> Self {
        let mut history = Self::default();
        for (number, run) in entries(annotations) {
            match run {
                Some(run) => history.runs.push(run),
                None => history.unreadable.push(key(number)),
            }
        }
        history
    }

    /// The Lease outlives a cluster, so this omits the runs from before the cluster was `created`.
    pub(crate) fn into_last_run(self, created: Option<Timestamp>) -> Option<PastRun> {
        let last = self.runs.into_iter().rfind(|it| it.id.is_some())?;
        let attempt = last.attempts.last()?;
        let active_at = attempt.end.as_ref().map_or(attempt.started_at, |it| it.at);
        (Some(active_at) >= created).then_some(last)
    }
}

/// Adds or updates the entry of a run, and removes the oldest. Only the last refusal is kept, so that a
/// command on a timer cannot displace the runs.
pub(crate) fn store(annotations: &mut Annotations, run: &PastRun) {
    let mut stored = entries(annotations);
    let last = stored.keys().next_back().copied().unwrap_or_default();
    let mut run = run.clone();
    let same = stored
        .iter()
        .find(|(_, it)| it.as_ref().is_some_and(|it| it.id == run.id));
    if let Some(number) = same.map(|it| *it.0) {
        annotations.remove(&key(number));
        // A refusal before another run is no longer the same refusal.
        if let Some(Some(earlier)) = stored.remove(&number)
            && run.continues(&earlier)
            && (run.id.is_some() || number == last)
        {
            run = run.after(earlier);
        }
    }
    let is_refusal = |it: &Option<PastRun>| it.as_ref().is_some_and(|it| it.id.is_none());
    let others = stored.iter().rev().filter(|it| !is_refusal(it.1));
    for (number, _) in others.skip(MOST_RUNS - usize::from(run.id.is_some())) {
        annotations.remove(&key(*number));
    }
    let newest = stored.keys().next_back().copied().unwrap_or_default();
    annotations.insert(key(newest.saturating_add(1)), shortened(run));
}

fn key(number: u64) -> String {
    format!("{PREFIX}{number}")
}

fn entries(annotations: &Annotations) -> BTreeMap<u64, Option<PastRun>> {
    let numbered = annotations.iter().filter_map(|(name, text)| {
        let number = name.strip_prefix(PREFIX)?.parse().ok()?;
        (*name == key(number)).then(|| (number, parse(text)))
    });
    numbered.collect()
}

fn parse(text: &str) -> Option<PastRun> {
    let mut value: Value = serde_json::from_str(text).ok()?;
    sanitize_json(&mut value, PastRun::LONGEST_TEXT);
    let run: PastRun = serde_json::from_value(value).ok()?;
    (run.v == PastRun::FORMAT && !run.attempts.is_empty()).then_some(run)
}

/// Keeps the first attempt and the latest ones. The entry still has the waivers of the others.
fn shortened(mut run: PastRun) -> String {
    loop {
        let text = json!(run).to_string();
        if text.len() <= LARGEST_ENTRY && run.attempts.len() <= MOST_ATTEMPTS {
            return text;
        }
        if run.attempts.len() <= 2 {
            for attempt in &mut run.attempts {
                attempt.waivers.clear();
                attempt.end.iter_mut().for_each(|it| it.causes.truncate(1));
            }
            return json!(run).to_string();
        }
        run.attempts.remove(1);
        run.omitted_attempts = run.omitted_attempts.saturating_add(1);
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::model::{
        check::{CheckId, waiver::Waiver},
        run::{consent::Consent, past_run::Attempt},
    };

    const STORED: &str = r#"{"v":1,"id":"20270105T174012Z-5c1f09ab","operation":"rolling upgrade","from":"2.6.2","to":"2.7.2",
        "image":"openbao/openbao:2.7.2","isRolledBack":true,"waivers":["--accept-one-way"],"snapshot":{"file":"a.snap","sha256":"9f"},
        "restores":{"file":"b.snap","sha256":"8e"},"omittedAttempts":2,
        "attempts":[{"user":"ci","startedAt":"2027-01-05T17:40:12Z","baoctl":"0.9.0","consent":"unattended","waivers":["--accept-one-way"],
        "end":{"at":"2027-01-05T17:41:00Z","result":"halted","exitCode":5,"causes":["CrashLoop"]}}]}"#;

    fn attempt(user: &str, second: i64, waivers: &[&str]) -> Attempt {
        let at = Timestamp::from_second(second).expect("a time");
        Attempt::new(
            user,
            at,
            Consent::Given,
            waivers.iter().map(|it| (*it).to_owned()).collect(),
        )
    }

    fn run(id: Option<&str>, second: i64) -> PastRun {
        PastRun::new(id, "restore", vec![attempt("ci", second, &[])])
    }

    fn ids(annotations: &Annotations) -> Vec<String> {
        let runs = History::of(annotations).runs.into_iter();
        runs.map(|it| it.id.unwrap_or_default()).collect()
    }

    #[test]
    fn an_entry_of_format_1_opens_whole() {
        assert_eq!(json!(parse(STORED)), STORED.parse::<Value>().expect("JSON"));
    }

    #[test]
    fn the_last_twenty_runs_stay_whatever_their_clocks_say() {
        let mut annotations = Annotations::from([("team".to_owned(), "a".to_owned())]);
        for number in 0..25 {
            store(
                &mut annotations,
                &run(Some(&number.to_string()), 100 - number),
            );
        }
        assert_eq!(
            ids(&annotations),
            (5..25).map(|it| it.to_string()).collect::<Vec<_>>()
        );
        assert_eq!(annotations["team"], "a");
    }

    #[test]
    fn refusals_are_counted_and_displace_no_run() {
        let mut annotations = Annotations::new();
        for number in 0..20 {
            store(&mut annotations, &run(Some(&number.to_string()), number));
        }
        for second in 0..30 {
            store(&mut annotations, &run(None, second));
        }
        let history = History::of(&annotations);
        let refusal = &history.runs[20];
        assert_eq!(
            (
                history.runs.len(),
                refusal.attempts.len(),
                refusal.omitted_attempts
            ),
            (21, 10, 20)
        );
        assert_eq!(history.clone().into_last_run(Some(Timestamp::MAX)), None);
        assert_eq!(
            history.into_last_run(None).and_then(|it| it.id).as_deref(),
            Some("19")
        );

        store(&mut annotations, &run(Some("20"), 40));
        store(&mut annotations, &run(None, 50));
        let runs = History::of(&annotations).runs;
        assert_eq!((runs.len(), runs[20].attempts.len()), (21, 1));
    }

    #[test]
    fn a_resume_adds_an_attempt_and_its_result_adds_none() {
        let mut annotations = Annotations::new();
        let first = attempt("ci", 1, &["--allow-downtime"]);
        store(
            &mut annotations,
            &PastRun::new(Some("a"), "restore", vec![first.clone()]),
        );
        let known = Attempt::earlier("ci", first.started_at, Vec::new());
        let second = attempt("on-call", 2, &["--no-trial"]);
        let resumed = PastRun::new(Some("a"), "restore", vec![known, second.clone()]);
        store(&mut annotations, &resumed);
        store(&mut annotations, &resumed);
        let runs = History::of(&annotations).runs;
        assert_eq!(runs.len(), 1);
        assert_eq!(runs[0].attempts, [first, second]);
        assert_eq!(runs[0].waivers, ["--allow-downtime", "--no-trial"]);
    }

    #[test]
    fn a_damaged_or_newer_entry_hides_no_other_and_is_kept() {
        let newer = STORED.replace(r#""v":1"#, r#""v":2"#);
        let hostile = STORED.replace(r#""ci""#, r#""\u001b[2J""#);
        let texts = ["{", &newer, &hostile, "null"];
        let mut annotations: Annotations = (1..).map(key).zip(texts.map(str::to_owned)).collect();
        store(&mut annotations, &run(Some("a"), 1));
        let history = History::of(&annotations);
        assert_eq!(history.unreadable, [1, 2, 4].map(key));
        assert_eq!(history.runs[0].attempts[0].user, "\u{fffd}[2J");
        assert_eq!(ids(&annotations)[1], "a");
        assert_eq!(annotations[&key(2)], newer);
    }

    #[test]
    fn an_entry_with_every_waiver_stays_within_its_limit() {
        let flags: Vec<String> = CheckId::ALL
            .iter()
            .map(|it| Waiver::IgnoreCheck(*it).to_string())
            .collect();
        let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
        let mut annotations = Annotations::new();
        for second in 0..12 {
            let waivers = if second == 0 { &flags[..] } else { &[] };
            store(
                &mut annotations,
                &PastRun::new(
                    Some("a"),
                    "restore",
                    vec![attempt(&"u".repeat(999), second, waivers)],
                ),
            );
            assert!(annotations.values().all(|it| it.len() <= LARGEST_ENTRY));
        }
        assert_eq!(History::of(&annotations).runs[0].waivers, flags);
    }
}
