//! Runs one case, which is written as a setup followed by what happens to it.
//!
//! | Word | Meaning |
//! | --- | --- |
//! | `start`, `continue` | Runs the setup's command |
//! | `cancel` | Runs `repair cancel` |
//! | `COMMAND:MOMENT:WRITE:CHANGE` | Interrupts that command, as in `start:after:upload#1:day` |
//! | `succeeds` | Requires that the previous command exited with code 0, or was refused on a healthy cluster |
//! | `format-3` | Reduces the stored record to what baoctl 0.2.0 wrote |
//! | `accept` | Makes the user prefer the printed commands that have `--accept-data-loss` |
//!
//! After the last word, the user follows baoctl's advice.

use serde_json::Value;

use super::{
    setups,
    terminal::{ACCEPT, Terminal, has, words},
    user,
};
use crate::{
    model::exit_code::ExitCode,
    sim::repair::{Change, Interruption, Invariant, Moment, Violation},
};

/// Runs the steps of a case, but not the commands that baoctl suggests afterwards.
pub(super) fn begin(case: &str) -> (Terminal, Result<(), Violation>) {
    let mut parts = case.split_whitespace();
    let setup = setups::named(parts.next().unwrap_or_default());
    let mut terminal = Terminal::new(&setup.installation);
    if let Some(cautious) = setup.command.strip_suffix(ACCEPT)
        && case.contains(" start")
    {
        // A user learns about the flag from a refusal, which may also print a better remedy.
        if let Err(violation) = terminal.baoctl(&words(cautious)) {
            return (terminal, Err(violation));
        }
        terminal.history.clear();
    }
    let result = parts.try_for_each(|part| {
        let fields: Vec<&str> = part.split(':').collect();
        match fields[0] {
            "start" | "continue" => run_command(&mut terminal, setup.command, &fields[1..])?,
            "cancel" => run_command(
                &mut terminal,
                "baoctl repair cancel prod -n vault",
                &fields[1..],
            )?,
            "format-3" => reduce_record(&terminal),
            "accept" => {}
            "succeeds" => check_success(&terminal)?,
            _ => panic!("unknown word {part}"),
        }
        Ok(())
    });
    (terminal, result)
}

pub(super) fn run(case: &str) -> (Terminal, Result<(), Violation>) {
    let (mut terminal, result) = begin(case);
    let result = result.and_then(|()| user::follow_advice(&mut terminal, case.contains(" accept")));
    (terminal, result)
}

fn run_command(
    terminal: &mut Terminal,
    command: &str,
    interruption: &[&str],
) -> Result<(), Violation> {
    let [moment, write, change] = *interruption else {
        return terminal.baoctl(&words(command));
    };
    let moment = match moment {
        "before" => Moment::Before,
        "after" => Moment::After,
        "lost" => Moment::Lost,
        _ => panic!("unknown moment {moment}"),
    };
    let change = parse_change(change);
    terminal.world.lock().repair.interruption = Some(Interruption {
        moment,
        write: write.to_owned(),
        change,
    });
    terminal.baoctl(&words(command))?;
    let world = terminal.world.lock();
    assert!(
        world.repair.interruption.is_none(),
        "{write} is not among {:?}",
        world.repair.writes
    );
    drop(world);
    terminal.wait(if change == Change::None { 1 } else { 45 });
    if change == Change::Day {
        terminal.world.lock().skip_day();
        terminal.wait(20);
    }
    Ok(())
}

fn check_success(terminal: &Terminal) -> Result<(), Violation> {
    // If the repair finished before the interruption, rerunning the command counts as a new repair
    // and is refused.
    let is_complete = terminal.world.lock().check_health().is_ok();
    match terminal.history.last().filter(|it| {
        it.code != Some(ExitCode::Ok)
            && !(is_complete && it.code == Some(ExitCode::PreflightFailed))
    }) {
        Some(failed) => Err(Violation(Invariant::RepairFinishes, failed.error.clone())),
        None => Ok(()),
    }
}

fn parse_change(text: &str) -> Change {
    let numbered = text
        .rsplit_once('-')
        .and_then(|(name, pod)| Some((name, pod.parse().ok()?)));
    match numbered.unwrap_or((text, 0)) {
        ("none", _) => Change::None,
        ("writes", _) => Change::Writes,
        ("return", _) => Change::Return,
        ("back", _) => Change::Back,
        ("claim-deleted", pod) => Change::ClaimDeleted(pod),
        ("day", _) => Change::Day,
        ("image", _) => Change::Image,
        ("init-job", _) => Change::InitJob,
        ("isolated", pod) => Change::Isolated(pod),
        ("minority", pod) => Change::Minority(pod),
        ("dead-node", pod) => Change::DeadNode(pod),
        ("corrupt", pod) => Change::Corrupt(pod),
        _ => panic!("unknown change {text}"),
    }
}

fn reduce_record(terminal: &Terminal) {
    fn remove(object: &mut Value, fields: &[&str]) {
        if let Some(object) = object.as_object_mut() {
            object.retain(|name, _| !fields.contains(&name.as_str()));
        }
    }
    let mut world = terminal.world.lock();
    let Some(text) = world.repair_record() else {
        return;
    };
    let mut record: Value = serde_json::from_str(text).expect("a JSON record");
    record["v"] = 3.into();
    let repair = &mut record["repair"];
    remove(
        repair,
        &[
            "pins",
            "temporaryShares",
            "survivorIndex",
            "laterBackups",
            "seal",
            "cancelled",
        ],
    );
    remove(&mut repair["marker"], &["pod", "isApplied"]);
    for volume in repair["volumes"].as_array_mut().into_iter().flatten() {
        remove(volume, &["claimUid", "boundTo"]);
    }
    // In baoctl 0.2.0, a restore into running servers recorded no volumes.
    if terminal
        .history
        .first()
        .is_some_and(|it| has(&it.command, "restore") && !has(&it.command, "--reinitialize"))
    {
        repair["volumes"] = Value::Array(Vec::new());
    }
    world.servers.use_one_temporary_share();
    world.set_repair_record(&record.to_string());
}
