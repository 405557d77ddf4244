//! Chooses the order in which a run replaces the pods.

use super::chart_partition;
use crate::{
    decide::facts::{leadership, members},
    model::{
        run::{
            action::{Action, Hold, ReleaseBy},
            intent::{Order, OrderChoice},
            record::RunRecord,
        },
        survey::{DryRun, Survey},
    },
};

/// Returns the order and the reason for it.
///
/// `auto` prefers reverse-ordinal order if ordinal 0 is already the leader and no permanent
/// non-voter can be replaced first: it matches the operator and needs no eviction. Otherwise it
/// uses leader-last, which moves leadership once regardless of which pod leads. If the writes for
/// leader-last are denied, it falls back to reverse-ordinal, which may need several step-downs.
#[must_use]
pub(crate) fn choose(choice: OrderChoice, run: &RunRecord, survey: &Survey) -> (Order, String) {
    if survey
        .observed
        .voters
        .known()
        .is_some_and(|set| chart_partition::descends(run, set))
    {
        return (
            Order::ReverseOrdinal,
            "the StatefulSet uses RollingUpdate, whose partition cannot skip a pod".to_owned(),
        );
    }
    if run.kind().only_evicts() {
        let why = if run.kind().uses_partition() {
            "a restart replaces pods only by eviction"
        } else {
            "the pods of this StatefulSet are replaced only by eviction"
        };
        return (Order::LeaderLast, why.to_owned());
    }
    let leader = leadership::leader(&survey.observed)
        .ok()
        .map(|leader| leader.pod.ordinal);
    let observed = &survey.observed;
    let has_spare = observed
        .possible_voters()
        .any(|pod| members::is_spare(&pod, observed));
    match choice {
        OrderChoice::ReverseOrdinal => (Order::ReverseOrdinal, "requested with --order".to_owned()),
        OrderChoice::LeaderLast => (Order::LeaderLast, "requested with --order".to_owned()),
        OrderChoice::Auto if has_spare && leader_last_denied(survey).is_none() => (
            Order::LeaderLast,
            "the permanent non-voters are replaced first".to_owned(),
        ),
        OrderChoice::Auto if leader == Some(0) => (
            Order::ReverseOrdinal,
            "ordinal 0 is already the leader".to_owned(),
        ),
        OrderChoice::Auto => match leader_last_denied(survey) {
            None => (
                Order::LeaderLast,
                match leader {
                    Some(ordinal) => {
                        format!(
                            "ordinal {ordinal} is the leader, and OpenBao cannot choose the next \
                             leader"
                        )
                    }
                    None => "there is no leader that the servers agree on yet".to_owned(),
                },
            ),
            Some(why) => (
                Order::ReverseOrdinal,
                format!("leader-last is not possible here: {why}"),
            ),
        },
    }
}

fn leader_last_denied(survey: &Survey) -> Option<String> {
    survey.dry_runs.iter().find_map(|(action, answer)| {
        let needed = matches!(
            action,
            Action::Hold {
                hold: Hold::OnDelete,
                ..
            } | Action::Release {
                by: ReleaseBy::Eviction,
                ..
            }
        );
        if !needed {
            return None;
        }
        match answer {
            DryRun::Accepted => None,
            DryRun::Denied { message, .. } | DryRun::Forbidden { message } => Some(message.clone()),
            DryRun::Untried { why } => Some(why.to_string()),
        }
    })
}

/// How often leadership is expected to move.
#[must_use]
pub(crate) fn expected_moves(order: Order, leader: Option<u32>, replicas: u32) -> u32 {
    match (order, leader) {
        _ if replicas < 2 => 0,
        (Order::LeaderLast, _) | (Order::ReverseOrdinal, Some(0)) => 1,
        // At least one move to make ordinal 0 the leader, and one before ordinal 0 is replaced.
        (Order::ReverseOrdinal, _) => 2,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::{example::Example, example_parts::survey},
        model::names::{PodName, PodRef, Pool},
    };

    fn led_by(leader: u32) -> Survey {
        let mut world = Example::three("2.6.2");
        world.lead(leader);
        survey(&world.observed)
    }

    fn run() -> RunRecord {
        Example::three("2.6.2").run
    }

    fn hold(hold: Hold) -> Action {
        Action::Hold {
            pool: Pool::Voters,
            hold,
        }
    }

    fn release(by: ReleaseBy) -> Action {
        Action::Release {
            pool: Pool::Voters,
            pod: PodRef {
                name: PodName::of("prod", 2),
                uid: "uid".to_owned(),
            },
            by,
        }
    }

    #[test]
    fn an_explicit_order_is_used_regardless_of_the_leader_ordinal() {
        for leader in [0, 2] {
            let survey = led_by(leader);
            let chosen = |choice| choose(choice, &run(), &survey).0;
            assert_eq!(chosen(OrderChoice::ReverseOrdinal), Order::ReverseOrdinal);
            assert_eq!(chosen(OrderChoice::LeaderLast), Order::LeaderLast);
        }
    }

    #[test]
    fn auto_chooses_reverse_ordinal_if_ordinal_0_leads_and_leader_last_otherwise() {
        let auto = |survey: &Survey| choose(OrderChoice::Auto, &run(), survey);
        assert_eq!(auto(&led_by(0)).0, Order::ReverseOrdinal);
        let (order, why) = auto(&led_by(2));
        assert_eq!(order, Order::LeaderLast);
        assert!(why.contains("ordinal 2 is the leader"), "{why}");
        let mut nobody = Example::three("2.6.2");
        nobody.claims(0, false);
        let (order, why) = auto(&survey(&nobody.observed));
        assert_eq!(order, Order::LeaderLast);
        assert!(why.contains("no leader"), "{why}");
    }

    #[test]
    fn auto_falls_back_to_reverse_ordinal_if_leader_last_writes_are_denied() {
        let refusals = [
            DryRun::Denied {
                policy: Some("lock".to_owned()),
                message: "the lock says no".to_owned(),
            },
            DryRun::Forbidden {
                message: "the lock says no".to_owned(),
            },
            DryRun::Untried {
                why: "the lock says no".into(),
            },
        ];
        for refusal in refusals {
            for action in [hold(Hold::OnDelete), release(ReleaseBy::Eviction)] {
                let mut survey = led_by(2);
                survey.dry_runs = vec![
                    (Action::Complete, DryRun::Accepted),
                    (action.clone(), refusal.clone()),
                ];
                let (order, why) = choose(OrderChoice::Auto, &run(), &survey);
                assert_eq!(order, Order::ReverseOrdinal, "{action}");
                assert!(why.contains("the lock says no"), "{why}");
            }
            // Denied partition writes do not affect the choice of leader-last.
            let mut survey = led_by(2);
            survey.dry_runs = vec![
                (hold(Hold::Partition(3)), refusal.clone()),
                (release(ReleaseBy::Partition(2)), refusal),
                (hold(Hold::OnDelete), DryRun::Accepted),
            ];
            assert_eq!(
                choose(OrderChoice::Auto, &run(), &survey).0,
                Order::LeaderLast
            );
        }
    }

    #[test]
    fn leadership_moves_once_unless_it_has_to_be_brought_to_ordinal_0_first() {
        use Order::{LeaderLast, ReverseOrdinal};
        for (order, leader, replicas, moves) in [
            (LeaderLast, Some(0), 3, 1),
            (LeaderLast, Some(2), 3, 1),
            (LeaderLast, None, 2, 1),
            (ReverseOrdinal, Some(0), 3, 1),
            (ReverseOrdinal, Some(2), 3, 2),
            (ReverseOrdinal, None, 5, 2),
            (ReverseOrdinal, Some(0), 1, 0),
            (LeaderLast, None, 1, 0),
        ] {
            assert_eq!(
                expected_moves(order, leader, replicas),
                moves,
                "{order} {leader:?} {replicas}"
            );
        }
    }
}
