# Prometheus' rules for agents of stagger; node/guide/WEB.md tells how agents are scraped.
# The agent decides what is a problem and when, so these rules add only what it cannot report.
# Keep the names of the alerts: limits.prometheus and limits.alertmanager recognize them.
groups:
  - name: stagger
    interval: 10s
    rules:
      # Each target's chain, moniker and agent. The last ones stay while it does not answer.
      - record: instance:stagger_agent:info
        expr: >-
          topk by (job, instance) (1, stagger_agent_info)
          or on (job, instance) (instance:stagger_agent:info and on (job, instance) up == 0)

      # The second line keeps an alert firing while its agent is away, which does not end a problem.
      - alert: StaggerProblem
        expr: >-
          stagger_problem{level!="info"} * on (job, instance) group_left (agent) instance:stagger_agent:info
          or (max without (alertname, alertstate, severity) (ALERTS{alertname="StaggerProblem"})
            and on (job, instance) up == 0)
        labels:
          severity: "{{ $labels.level }}"
        annotations:
          summary: "{{ $labels.moniker }} on {{ $labels.chain_id }}: {{ $labels.code }}"
          description: "`stagger status` on {{ $labels.instance }} says why, and what to do."

      # An agent whose node was down for a turn gets four more minutes, in which its host can reboot.
      - alert: StaggerAgentDown
        expr: >-
          ((instance:stagger_agent:info and on (job, instance) up == 0)
            or on (job, instance) up{job="stagger"} == 0)
          unless on (job, instance) last_over_time(stagger_turn_state{state=~"OFFLINE|PAUSED"}[4m]) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ or $labels.moniker $labels.instance }} on {{ or $labels.chain_id "an unknown chain" }}:
            the agent does not answer
          description: >-
            Nothing watches this node, and nothing brings a paused validator back.
            `systemctl restart stagger` on {{ $labels.instance }} finishes any turn.

      - alert: StaggerNotReady
        expr: >-
          stagger_ready * on (job, instance) group_left (agent) instance:stagger_agent:info == 0
          unless on (job, instance) stagger_halted == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.moniker }} on {{ $labels.chain_id }}: the agent cannot follow the chain"
          description: "`stagger status` on {{ $labels.instance }} says what is missing."
