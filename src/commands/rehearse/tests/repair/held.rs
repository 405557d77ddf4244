//! Tests repairs of a `RollingUpdate` chart cluster whose rollout is paused by a partition.

use super::{
    setups,
    terminal::{Terminal, words},
};
use crate::{
    commands::rehearse::process::USER,
    model::exit_code::ExitCode,
    sim::kubernetes::{Key, Kind},
};

#[test]
#[ignore = "long"]
fn a_repair_during_a_paused_rollout_keeps_the_running_version() {
    for (name, has_new_template) in [
        ("member", true),
        ("quorum", true),
        ("restore", true),
        ("reinitialize", false),
    ] {
        let setup = setups::named(name);
        let mut terminal = Terminal::new(&setup.installation);
        let scenario = setup.installation.scenario();
        terminal.world.lock().use_rolling_update(Some(USER));
        if has_new_template {
            terminal.world.lock().turn_forward(&scenario);
        }
        terminal.wait(1);
        terminal.baoctl(&words(setup.command)).expect(name);
        let last = terminal.history.last().expect(name);
        assert_eq!(last.code, Some(ExitCode::Ok), "{name}: {}", last.error);
        let world = terminal.world.lock();
        assert!(
            world
                .kubernetes
                .pods()
                .iter()
                .all(|it| it.image == scenario.cluster.image()),
            "{name}"
        );
        let set = world
            .kubernetes
            .object(&Key::new(Kind::StatefulSet, "vault", "prod"))
            .expect(name);
        assert_eq!(
            set["spec"]["updateStrategy"]["rollingUpdate"]["partition"],
            1000
        );
    }
}
