# Prometheus' rules for agents of stagger; node/guide/WEB.md tells how agents are scraped. `promtool check rules alerts.yml`
groups:
  - name: stagger
    rules:
      - alert: StaggerAgentDown
        expr: up{job="stagger"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The agent of {{ $labels.instance }} does not answer
          description: If its validator is paused, nobody brings it back. `systemctl restart stagger` finishes the turn.

      - alert: StaggerNotReady
        expr: stagger_ready == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The agent of {{ $labels.instance }} cannot follow the chain
          description: The first line of `stagger status` says what is missing.

      - alert: StaggerValidatorOut
        expr: stagger_in_set == 0 and on(instance) stagger_turn_state{state=~"IDLE|DONE"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The validator of {{ $labels.instance }} is out of the set, and no turn is under way
          description: "`stagger status` says why, and what brings it back."

      - alert: StaggerNodeUnwell
        expr: stagger_concern{kind="node"} >= 2 and on(instance) stagger_is_validator == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The node of {{ $labels.instance }} is down or behind, or should be a validator
          description: "`stagger status` says which, and what to do."

      - alert: StaggerTurnTooLong
        expr: stagger_away_seconds > 2 * stagger_expected_seconds + 60
        labels: {severity: critical}
        annotations:
          summary: The validator of {{ $labels.instance }} is away for much longer than its work should take
          description: "`stagger explain` tells what it waits for."

      - alert: StaggerTurnFailed
        expr: stagger_turn_failed == 1
        labels: {severity: warning}
        annotations:
          summary: The latest work on {{ $labels.instance }} was given up
          description: The node runs as before. `stagger explain` says why.

      - alert: StaggerBelowFloor
        expr: stagger_live_validators < stagger_floor_validators or stagger_live_power < stagger_floor_power
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Fewer validators are live than must be
          description: Nobody begins a turn until they are back. The page of any agent says who is out.

      - alert: StaggerFrozen
        expr: stagger_frozen == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Too many validators are overdue, and turns have stopped
          description: The page of any agent says who. `stagger unfreeze` goes on without them.

      - alert: StaggerVoteMissing
        expr: stagger_vote_missing == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The validator of {{ $labels.instance }} has not voted YES on an upgrade that comes
          description: At the upgrade the chain pauses it. `stagger status` has the command.

      - alert: StaggerUpgradeNeedsOperator
        expr: stagger_upgrade_needs_operator == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The node of {{ $labels.instance }} is not ready for the upgrade that comes
          description: "`stagger upgrade status` says what it lacks."

      - alert: StaggerTooFewReady
        expr: >-
          stagger_upgrade_ready_power < stagger_upgrade_needed_power
          and on(instance) stagger_upgrade_timestamp_seconds - time() < 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The upgrade comes within a day, and too few validators are ready for it
          description: The page of any agent says who is missing.

      - alert: StaggerThirdNotReady
        expr: stagger_upgrade_not_ready_power > stagger_upgrade_power - stagger_upgrade_needed_power
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: Validators with a third of the voting power report that they are not ready for the upgrade
          description: The chain will stay halted at its height until they are. `stagger upgrade status` lists them.

      - alert: StaggerChainHalted
        expr: stagger_halted == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees no new blocks"
          description: "`stagger status` says why, how much voting power is back, and whom to call."

      - alert: StaggerMissingInHalt
        expr: stagger_roll_call_own_vote == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The chain has halted, and the validator of {{ $labels.instance }} is among the missing
          description: "`stagger status` says what its node lacks."

      - alert: StaggerCannotPay
        expr: stagger_funded == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The account of {{ $labels.instance }} cannot pay a turn
