"""Owns the list of all scenarios, in the order in which they run."""

from . import (blue_disturbed, blue_green, broken, by_hand, ca_rotation, candidates, chart, chart_diagnosis,
               chart_disturbed, chart_fidelity, chart_healthy, chart_image, chart_keys, chart_login, chart_tokenless,
               chart_rolling_update, chart_unsafe, chart_versions,
               claim_retention, claims, colours_killed, configurations, disturbed, drills, drills_configuration,
               drills_diagnosis, drills_inventory, drills_migrate, drills_operator, drills_postgresql, drills_storage, first_upgrade,
               drills_network, drills_service, fleet_jobs, fleet_terminal, going_back,
               green_broken, guarded, guided, hook, hung_step_down, in_cluster_job, interrupted, killed, kubebao, leading,
               left_config, locked, manual, migrate, migrate_speed,
               mounts, none_can_lead, operated, operator_role, pinned, pinned_client, pod_trouble,
               read_replicas, readme, reinitialize, repair, repair_advice, repair_faults, repair_speed, restarted, restore, restore_faults,
               repair_ordinary, restore_in_place, restore_receiver,
               egress, released_rights, replacement, staying_up, trial_control, untested_changes,
               rights, rolling, seals, shapes, shown, snapshots, step_down_job, stored_token,
               support_bundle, taken_over, trial_faults, trial_healthy, unhealthy, voters, write_gap)


def all_scenarios():
    """Every scenario: those that measure first, then the long ones."""
    return [*rolling.SCENARIOS, *by_hand.SCENARIOS, *killed.SCENARIOS, *interrupted.SCENARIOS, *shapes.SCENARIOS,
            *restore.SCENARIOS, *snapshots.SCENARIOS, *broken.SCENARIOS, *pod_trouble.SCENARIOS, *going_back.SCENARIOS, *voters.SCENARIOS,
            *candidates.SCENARIOS, *pinned.SCENARIOS, *disturbed.SCENARIOS, *leading.SCENARIOS, *rights.SCENARIOS,
            *guarded.SCENARIOS, *claims.SCENARIOS, *chart.SCENARIOS, *chart_disturbed.SCENARIOS, *chart_image.SCENARIOS,
            *chart_keys.SCENARIOS, *chart_tokenless.SCENARIOS, *chart_unsafe.SCENARIOS, *chart_healthy.SCENARIOS,
            *chart_versions.SCENARIOS, *chart_rolling_update.SCENARIOS,
            *chart_diagnosis.SCENARIOS, *chart_fidelity.SCENARIOS, *restarted.SCENARIOS, *shown.SCENARIOS,
            *locked.SCENARIOS, *taken_over.SCENARIOS, *readme.SCENARIOS, *blue_green.SCENARIOS,
            *green_broken.SCENARIOS, *hook.SCENARIOS, *left_config.SCENARIOS, *write_gap.SCENARIOS,
            *blue_disturbed.SCENARIOS, *pinned_client.SCENARIOS, *read_replicas.SCENARIOS,
            *colours_killed.SCENARIOS, *claim_retention.SCENARIOS, *support_bundle.SCENARIOS, *operated.SCENARIOS,
            *hung_step_down.SCENARIOS, *kubebao.SCENARIOS, *chart_login.SCENARIOS, *in_cluster_job.SCENARIOS,
            *fleet_terminal.SCENARIOS, *fleet_jobs.SCENARIOS, *operator_role.SCENARIOS, *stored_token.SCENARIOS,
            *none_can_lead.SCENARIOS, *unhealthy.SCENARIOS, *ca_rotation.SCENARIOS, *mounts.SCENARIOS,
            *configurations.SCENARIOS, *repair.SCENARIOS, *restore_in_place.SCENARIOS, *reinitialize.SCENARIOS,
            *restore_receiver.SCENARIOS,
            *migrate.SCENARIOS, *drills_migrate.SCENARIOS, *migrate_speed.SCENARIOS, *drills_postgresql.SCENARIOS,
            *restore_faults.SCENARIOS, *repair_faults.SCENARIOS, *seals.SCENARIOS, *drills_storage.SCENARIOS,
            *drills.SCENARIOS, *drills_configuration.SCENARIOS, *drills_operator.SCENARIOS, *repair_speed.SCENARIOS,
            *repair_advice.SCENARIOS, *first_upgrade.SCENARIOS, *step_down_job.SCENARIOS,
            *drills_inventory.SCENARIOS, *repair_ordinary.SCENARIOS, *trial_faults.SCENARIOS, *trial_healthy.SCENARIOS,
            *drills_diagnosis.SCENARIOS, *guided.SCENARIOS, *manual.SCENARIOS, *drills_network.SCENARIOS,
            *drills_service.SCENARIOS, *egress.SCENARIOS, *replacement.SCENARIOS, *staying_up.SCENARIOS,
            *trial_control.SCENARIOS, *untested_changes.SCENARIOS, *released_rights.SCENARIOS]
