//! Rules about OpenBao versions. The data is in `model::version_data`; a run uses the copy that is
//! built into baoctl.

use crate::model::{
    blue_green::blue_green_run::Until,
    check::{one_way_limit::OneWayLimit, waiver::Waiver},
    run::record::RunRecord,
    version::Version,
    version_data::VersionData,
};

/// The maximum number of advisories that a message lists by name. Above this, it gives only the
/// count.
pub(crate) const NAMED_ADVISORIES: usize = 3;

/// Whether `text` parses as `version`.
#[must_use]
pub(crate) fn is(text: &str, version: &Version) -> bool {
    text.parse().is_ok_and(|parsed: Version| parsed == *version)
}

/// Whether an upgrade is irreversible: once a server on `to` has been the leader, no server on
/// `from` can lead again. That moment is the upgrade's point of no return.
#[must_use]
pub(crate) fn is_one_way(from: &Version, to: &Version) -> bool {
    VersionData::built_in().is_irreversible(from, to)
}

/// Whether an upgrade enters a minor version that the data does not know. It may be irreversible.
pub(crate) fn may_be_one_way(data: &VersionData, from: &Version, to: &Version) -> bool {
    from.line() < to.line() && !data.knows_minor_version(to)
}

/// Whether `to` is the same version as `from`, or a later one from which the data is known to be able to return.
pub(crate) fn is_reversible(data: &VersionData, from: &Version, to: &Version) -> bool {
    from.without_vendor_suffix() <= to.without_vendor_suffix()
        && !data.is_irreversible(from, to)
        && !may_be_one_way(data, from, to)
}

/// The waiver that `--accept-one-way=VERSION` gives this run. It accepts no other irreversible change.
pub(crate) fn consent(
    data: &VersionData,
    limit: Option<OneWayLimit>,
    run: &RunRecord,
) -> Option<Waiver> {
    let from = &run.from;
    let to = &run.target.version;
    let is_needed = is_one_way(from, to) || may_be_one_way(data, from, to);
    (limit?.covers(to) && is_needed).then_some(Waiver::AcceptOneWay)
}

/// The known releases that a cluster on `from` can upgrade to, newest first.
pub(crate) fn offered<'a>(data: &'a VersionData, from: &Version) -> Vec<&'a Version> {
    let is_allowed = |to: &&Version| {
        *to > from
            && data.bad_pair(from, to).is_none()
            && data.is_irreversible(from, to) == is_one_way(from, to)
    };
    data.releases()
        .into_iter()
        .rev()
        .filter(is_allowed)
        .collect()
}

/// The offered releases, the recommended one first. That is a reversible one with every known fix, if
/// there is one. The newest release that skips no minor version comes next.
pub(crate) fn menu<'a>(data: &'a VersionData, from: &Version) -> Vec<&'a Version> {
    let mut offered = offered(data, from);
    let (major, minor) = from.line();
    let mut near = offered
        .iter()
        .copied()
        .filter(|it| it.line() <= (major, minor.saturating_add(1)));
    let next = near.clone().next().or(offered.last().copied());
    let safe = near.find(|it| !data.is_irreversible(from, it) && data.advisories(it).is_empty());
    offered.sort_by_key(|it| (Some(*it) != safe, Some(*it) != next));
    offered
}

/// Whether the run has yet to pass a point of no return: the upgrade is irreversible, the record
/// does not show that the new version has led, and the run does not stop before promoting green.
#[must_use]
pub(crate) fn has_point_of_no_return_ahead(run: &RunRecord) -> bool {
    let passed = run
        .newest_active
        .as_ref()
        .is_some_and(|newest| is_one_way(&run.from, newest));
    is_one_way(&run.from, &run.target.version) && !passed && !stops_before_the_door(run)
}

/// Whether a blue/green run was asked to stop before green is promoted (`--until ready`). Until
/// then, only the old version can lead.
#[must_use]
pub(crate) fn stops_before_the_door(run: &RunRecord) -> bool {
    run.blue_green
        .as_ref()
        .is_some_and(|colours| colours.until == Until::Ready)
}

/// Whether standbys of this version serve reads locally, which shows whether their setup succeeded.
/// Before 2.5, a standby redirects every read (O20).
#[must_use]
pub(crate) fn standbys_read(version: &Version) -> bool {
    version.line() >= (2, 5)
}

/// The advisories whose fixes a version lacks, as a sentence. Returns `None` if there are none.
pub(crate) fn missing_fixes(data: &VersionData, version: &Version) -> Option<String> {
    let ids = data.advisories(version);
    let which = match ids.len() {
        0 => return None,
        1..=NAMED_ADVISORIES => ids.join(", "),
        all => format!("{all} advisories"),
    };
    let mut message = format!("{version} lacks the security fixes for {which}");
    let impacts = data.impacts(version);
    if !impacts.is_empty() {
        message = format!("{message}, including {}", impacts.join(", "));
    }
    Some(message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::version_data::tests::with_rows;

    fn v(text: &str) -> Version {
        text.parse().expect("a version")
    }

    #[test]
    fn the_recommended_version_is_reversible_if_that_has_every_fix() {
        let data = VersionData::built_in();
        let newest = |minor| {
            data.releases()
                .into_iter()
                .rfind(|it| it.line() == (2, minor))
        };
        for (from, minor) in [("2.5.5", 6), ("2.6.2", 7), ("2.6.6", 7), ("2.7.0", 7)] {
            assert_eq!(
                menu(data, &v(from)).first().copied(),
                newest(minor),
                "{from}"
            );
        }
        let later = with_rows(
            "releases: [{ versions: [2.8.0], source: s }]\nirreversible: [{ since: 2.8.0, source: \
             s }]",
        );
        assert_eq!(Some(menu(&later, &v("2.7.0"))[0]), newest(7));
        assert!(!offered(data, &v("2.5.5")).contains(&&v("2.6.1")));
        assert!(menu(data, &v("9.0.0")).is_empty());
    }

    #[test]
    fn only_an_upgrade_to_2_7_or_later_from_before_it_is_irreversible() {
        for (from, to) in [
            ("2.6.2", "2.7.0"),
            ("2.5.5", "2.7.0-rc1"),
            ("2.6.2", "2.8.0"),
        ] {
            assert!(is_one_way(&v(from), &v(to)), "{from} to {to}");
        }
        for (from, to) in [
            ("2.5.5", "2.6.2"),
            ("2.7.0-rc1", "2.7.2"),
            ("2.7.2", "2.6.2"),
            ("2.8.0", "2.9.0"),
        ] {
            assert!(!is_one_way(&v(from), &v(to)), "{from} to {to}");
        }
    }
}
