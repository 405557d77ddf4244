//! Formats a report as JUnit XML, which CI systems display as test results.

use std::{io, time::Duration};

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::report::{Case, End};

/// Returns the JUnit XML. Each category of checks is a test suite. So are the pods (or, for a
/// fleet, each wave) and the command itself.
///
/// # Errors
/// When it cannot be written as XML.
pub fn text(cases: &[Case]) -> io::Result<String> {
    let mut suites: Vec<TestSuite> = Vec::new();
    for case in cases {
        let known = suites.iter().position(|suite| *suite.name == *case.suite);
        let at = known.unwrap_or_else(|| {
            suites.push(TestSuite::new(&case.suite));
            suites.len() - 1
        });
        suites[at].add_test_case(test_case(case));
    }
    let mut report = Report::new("baoctl");
    report.add_test_suites(suites);
    let xml = report.to_string().map_err(io::Error::other)?;
    // XML forbids these two characters, and quick-junit removes only control characters.
    Ok(xml.replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}"))
}

fn test_case(case: &Case) -> TestCase {
    let mut status = match &case.end {
        End::Passed => TestCaseStatus::success(),
        End::Failed(why) => {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_type(why);
            status
        }
        End::Unknown => TestCaseStatus::non_success(NonSuccessKind::Error),
        End::Skipped => TestCaseStatus::skipped(),
    };
    let mut out = None;
    if case.end == End::Passed {
        out = Some(&case.message).filter(|message| !message.is_empty());
    } else {
        status.set_message(&case.message);
        if !case.advice.is_empty() {
            status.set_description(&case.advice);
        }
    }
    let mut test = TestCase::new(&case.name, status);
    test.set_classname(format!("baoctl.{}", case.suite));
    if let Some(ms) = case.ms {
        test.set_time(Duration::from_millis(ms));
    }
    if let Some(out) = out {
        test.set_system_out(out);
    }
    test
}
