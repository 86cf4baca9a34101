# Prometheus alert rules for gimps-node. Add this file to `rule_files` in prometheus.yml.
# A pause, a restart of a few minutes, a long test and a wrong clock raise no alert.
groups:
  - name: gimps-node
    rules:
      # A target counts as a node if its job is called gimps-node, or if it was a node within the last day.
      - alert: GimpsNodeDown
        expr: >-
          up{job="gimps-node"} == 0
          or (up == 0 and on (job, instance) last_over_time(gimps_node_build_info[1d]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The node at {{ $labels.instance }} does not respond."

      - alert: GimpsNodeNoPeers
        expr: gimps_node_warnings{kind="no_peers"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.name }} has no peers. `gimps-node status` shows why."

      - alert: GimpsNodeCannotStore
        expr: sum without (kind) (gimps_node_warnings{kind=~"storage_failing|save_failed"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.name }} cannot store its work. Check its disk."

      - alert: GimpsNodeNoProgress
        expr: gimps_node_warnings{kind=~"hung|stalled|gave_up"} > 0 unless ignoring (kind) gimps_node_paused == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.name }} makes no progress ({{ $labels.kind }}). `gimps-node status` shows why."

      - alert: GimpsNodeWarning
        expr: gimps_node_warnings{kind!~"no_peers|storage_failing|save_failed|hung|stalled|gave_up"} > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.name }} has a lasting warning ({{ $labels.kind }}). `gimps-node status` explains it."

  # These rules read the file of `gimps-node work --metrics`, which must be scraped at least once a minute.
  # A killed process leaves its file behind, so `work` counts as running only while the time in the file changes.
  # That takes two scrapes, and the latest one may still be under way, hence the three minutes.
  - name: gimps-work
    rules:
      # `resets` counts the exits of work that fails soon after every restart.
      # To retire a work folder, delete its file and silence this alert for a day.
      - alert: GimpsWorkDown
        expr: >-
          last_over_time(gimps_work_running[1d])
          unless (
            gimps_work_running == 1 and changes(gimps_work_status_time_seconds[3m]) > 0
            and resets(gimps_work_running[30m]) < 6
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The work in {{ $labels.folder }} has stopped, keeps restarting, or its metrics do not arrive."

      # Very short assignments can all be computed between two writes of the file.
      - alert: GimpsWorkIdle
        expr: >-
          gimps_work_computing == 0
          and gimps_work_paused == 0
          and gimps_work_waiting_for_disk == 0
          and changes(gimps_work_results_total[3m]) == 0
          and gimps_work_running == 1 and changes(gimps_work_status_time_seconds[3m]) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The work in {{ $labels.folder }} has nothing to compute. `gimps-node status` shows why."

      - alert: GimpsWorkCannotStore
        expr: >-
          gimps_work_waiting_for_disk
          + sum without (kind) (gimps_work_warnings{kind=~"save_failed|status_unwritable"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The work in {{ $labels.folder }} cannot be stored. Check its disk."

      # At record size, a step such as a GCD can report the same progress for minutes.
      - alert: GimpsWorkNoProgress
        expr: >-
          (
            gimps_work_warnings{kind="hung"} > 0
            or (
              changes(gimps_work_stage_progress_ratio[30m]) == 0
              and gimps_work_stage_progress_ratio offset 30m
              and ignoring (worker) min_over_time(gimps_work_computing[30m]) == 1
              and ignoring (worker) changes(gimps_work_results_total[30m]) == 0
              unless ignoring (worker) max_over_time(gimps_work_paused[30m]) == 1
            )
          )
          and on (instance, folder) (gimps_work_running == 1 and changes(gimps_work_status_time_seconds[3m]) > 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The work in {{ $labels.folder }} makes no progress. `gimps-node status` shows its workers."

      - alert: GimpsWorkWarning
        expr: gimps_work_warnings{kind!~"save_failed|status_unwritable|hung"} > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The work in {{ $labels.folder }} has a lasting warning ({{ $labels.kind }})."
