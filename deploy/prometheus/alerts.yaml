# Rules for Prometheus, explained in docs/runbook.md. The job `employee-gateway` scrapes METRICS_ADDRESS of the gateways.
# Without sharding, no metric has the label `shard`.
groups:
  - name: employee-gateway
    rules:
      - alert: GatewayDown
        expr: up{job="employee-gateway"} == 0
        for: 30s
        labels: { severity: page }
        annotations: { summary: 'Gateway {{ $labels.instance }} is down' }
      - alert: NoLeader
        expr: max by (shard) (employee_gateway_node_is_leader) == 0
        for: 10s
        labels: { severity: page }
        annotations:
          {
            summary: 'No gateway sees a writable leader{{ with $labels.shard }} of {{ . }}{{ end }}: writes are not possible',
          }
      - alert: GatewayCannotReachLeader
        expr: sum by (shard, instance) (employee_gateway_node_is_leader) == 0 and on (shard) max by (shard) (employee_gateway_node_is_leader) == 1
        for: 30s
        labels: { severity: page }
        annotations:
          {
            summary: 'Gateway {{ $labels.instance }} cannot reach the leader{{ with $labels.shard }} of {{ . }}{{ end }}, but other gateways can',
          }
      - alert: SickLeaderStays
        expr: max by (shard, node, reason, obstacle) (employee_gateway_sick_leader_stays) == 1
        for: 30s
        labels: { severity: page }
        annotations:
          {
            summary: 'Leader {{ $labels.node }} is sick ({{ $labels.reason }}), but cannot resign: {{ $labels.obstacle }}',
          }
      - alert: RequestsTimingOut
        expr: rate(employee_gateway_requests_total{result=~"expired|refused"}[5m]) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          {
            summary: 'Requests to {{ $labels.instance }} fail because the cluster is unavailable or the queue is full',
          }
      - alert: QueueOverloaded
        expr: increase(employee_gateway_queue_refusals_total[5m]) > 0
        labels: { severity: ticket }
        annotations: { summary: 'The queue {{ $labels.queue }} of {{ $labels.instance }} refuses requests' }
      - alert: InternalErrors
        expr: increase(employee_gateway_errors_total{code="INTERNAL_SERVER_ERROR"}[5m]) > 0
        labels: { severity: ticket }
        annotations: { summary: 'Internal errors on gateway {{ $labels.instance }}' }
      - alert: OutcomesUnknown
        expr: increase(employee_gateway_mutations_total{outcome="unknown"}[5m]) > 0
        labels: { severity: ticket }
        annotations: { summary: 'The outcome of some mutations on {{ $labels.instance }} is unknown' }
      - alert: HighOperationLatency
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(employee_gateway_operation_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: 'The p99 latency of operations on {{ $labels.instance }} is {{ $value }} s' }
      - alert: HighRejectionRate
        expr: increase(employee_gateway_errors_total{code=~"RATE_LIMITED|LIMIT_EXCEEDED|UNAUTHENTICATED"}[5m]) > 1000
        labels: { severity: ticket }
        annotations:
          { summary: '{{ $labels.instance }} rejects many operations: limits exceeded, or no valid token' }
      - alert: NodeUnreachable
        expr: max by (shard, node) (employee_gateway_node_reachable) == 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          { summary: 'Node {{ $labels.node }} is unreachable: if another node fails, writes can stop' }
      - alert: GatewayCannotReachNode
        expr: employee_gateway_node_reachable == 0 and on (node) employee_gateway_node_reachable == 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          {
            summary: 'Gateway {{ $labels.instance }} cannot reach {{ $labels.node }}, but other gateways can',
          }
      - alert: GatewayTakesDetour
        expr: max by (shard, instance, node, via) (employee_gateway_node_detour) == 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          {
            summary: 'Gateway {{ $labels.instance }} reaches {{ $labels.node }} only through {{ $labels.via }}',
          }
      # Also for a sickness that comes and goes, but not for a single short one.
      - alert: NodeSick
        expr: |
          max by (shard, node, reason) (max_over_time(employee_gateway_node_sick[1m])) == 1
          unless on (node) ALERTS{alertname="SickLeaderStays", alertstate="firing"}
        for: 2m
        labels: { severity: ticket }
        annotations: { summary: 'Node {{ $labels.node }} is sick: {{ $labels.reason }}' }
      - alert: LeaderResigned
        expr: max by (shard, node, reason) (increase(employee_gateway_resignations_total[15m])) > 0
        labels: { severity: ticket }
        annotations:
          { summary: 'Leader {{ $labels.node }} has resigned because it was sick: {{ $labels.reason }}' }
      - alert: NodeMemoryLow
        expr: |
          max by (shard, node) (employee_gateway_node_memory_used_ratio) > 0.8
          or max by (shard, node) (employee_gateway_node_outcomes_used_ratio) > 0.8
          or sum by (shard, node) (increase(employee_gateway_node_call_failures_total{reason="OUT_OF_MEMORY"}[5m])) > 0
        labels: { severity: page }
        annotations:
          { summary: 'Node {{ $labels.node }} is almost out of memory: without memory, writes fail' }
      - alert: NodeMemoryFragmented
        expr: |
          max by (shard, node) (employee_gateway_node_memory_reserved_ratio) > 0.9
          unless on (node) ALERTS{alertname="NodeMemoryLow"}
        labels: { severity: ticket }
        annotations:
          { summary: 'Node {{ $labels.node }} has reserved almost all of its memory: large writes can fail' }
      # Space that has halved within an hour is gone within the next. Unlike a trend, this ignores logs that grow and are removed.
      - alert: NodeDiskLow
        expr: |
          min by (shard, node) (
            employee_gateway_node_disk_free_bytes < employee_gateway_node_disk_needed_bytes
            or employee_gateway_node_disk_free_bytes < max_over_time(employee_gateway_node_disk_free_bytes[1h]) / 2
          )
        labels: { severity: page }
        annotations:
          {
            summary: 'Node {{ $labels.node }} is running out of disk space: {{ $value | humanize1024 }}B are left',
          }
      # A page, because the nodes keep their logs for a stopped archive for only an hour. last_over_time() bridges a failover, during
      # which the metric is absent.
      - alert: ArchiveBehind
        expr: min by (shard) (last_over_time(employee_gateway_archive_age_seconds[1m])) > 300
        for: 1m
        labels: { severity: page }
        annotations:
          {
            summary: 'The archive{{ with $labels.shard }} of {{ . }}{{ end }} is {{ $value | humanizeDuration }} behind: newer writes have no backup',
          }
      - alert: TasksOverdue
        expr: |
          max by (shard, task) (last_over_time(employee_gateway_task_oldest_due_seconds[1m])) > 300
          unless on (shard) max_over_time(employee_gateway_tasks_paused[1m]) == 1
        for: 2m
        labels: { severity: page }
        annotations:
          { summary: 'A task of {{ $labels.task }} has been due for {{ $value | humanizeDuration }}' }
      - alert: TasksFailed
        expr: sum by (task) (max by (shard, task) (last_over_time(employee_gateway_tasks{state="failed"}[1m]))) > 0
        labels: { severity: ticket }
        annotations:
          { summary: '{{ $value }} tasks of {{ $labels.task }} have failed, and wait for an operator' }
      - alert: TaskQueueFull
        expr: max by (shard, task) (last_over_time(employee_gateway_task_queue_full[1m])) == 1
        for: 2m
        labels: { severity: page }
        annotations: { summary: 'The queue of {{ $labels.task }} is full, and takes no new tasks' }
      - alert: ChangeTaskBehind
        expr: max by (shard, task) (last_over_time(employee_gateway_task_change_backlog_ratio[1m])) > 0.1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The backlog of {{ $labels.task }} is at {{ $value | humanizePercentage }}. At 100%, writes to its space are refused'
      - alert: TasksPaused
        expr: max(last_over_time(employee_gateway_tasks_paused[1m])) == 1
        for: 5m
        labels: { severity: page }
        annotations: { summary: 'Tasks, schedules and expiry are paused' }
      - alert: NodeFiberFailed
        expr: max by (shard, node) (increase(employee_gateway_node_fiber_failures_total[15m])) > 0
        labels: { severity: ticket }
        annotations: { summary: 'A background task of node {{ $labels.node }} has failed' }
      - alert: ClockSkew
        expr: max by (shard, node, instance) (abs(employee_gateway_node_clock_skew_seconds)) > 1
        for: 1m
        labels: { severity: ticket }
        annotations:
          {
            summary: 'The clocks of node {{ $labels.node }} and gateway {{ $labels.instance }} differ by {{ $value }} s',
          }
      # Only links from the leader: all healthy nodes lose their links from a follower that fails.
      - alert: ReplicationStopped
        expr: |
          min by (shard, node, peer) (employee_gateway_replication_up) == 0
          and on (peer) label_replace(employee_gateway_node_is_leader == 1, "peer", "$1", "node", "(.+)")
        for: 2m
        labels: { severity: ticket }
        annotations:
          { summary: 'Node {{ $labels.node }} does not replicate from the leader, {{ $labels.peer }}' }
      # Broken links that neither NodeUnreachable nor ReplicationStopped explains.
      - alert: ReplicationLinkDown
        expr: |
          min by (shard, node, peer) (employee_gateway_replication_up) == 0
          and on (peer) label_replace(employee_gateway_node_reachable == 1, "peer", "$1", "node", "(.+)")
          unless on (shard) ALERTS{alertname="ReplicationStopped"}
        for: 2m
        labels: { severity: ticket }
        annotations: { summary: 'The replication link from {{ $labels.peer }} to {{ $labels.node }} is down' }
      # Tarantool's lag includes the difference between the two clocks.
      - alert: ReplicationLags
        expr: |
          max by (shard, node, peer) (
            (employee_gateway_replication_lag_seconds > 5 and employee_gateway_replication_up == 1)
            - on (instance, node) group_left () employee_gateway_node_clock_skew_seconds
            + on (instance, peer) group_left () label_replace(employee_gateway_node_clock_skew_seconds, "peer", "$1", "node", "(.+)")
          ) > 5
          and on (peer) label_replace(employee_gateway_node_is_leader == 1, "peer", "$1", "node", "(.+)")
        for: 2m
        labels: { severity: ticket }
        annotations: { summary: 'Node {{ $labels.node }} is {{ $value }} s behind {{ $labels.peer }}' }
      # Rounded, because increase() extrapolates.
      - alert: LeaderFlapping
        expr: round(max by (shard) (increase(employee_gateway_failovers_total[15m]))) >= 3
        labels: { severity: ticket }
        annotations:
          { summary: '{{ $value }} failovers{{ with $labels.shard }} of {{ . }}{{ end }} within 15 minutes' }
      - alert: EventLoopLag
        expr: nodejs_eventloop_lag_p99_seconds{job="employee-gateway"} > 0.2
        for: 2m
        labels: { severity: ticket }
        annotations: { summary: 'The event loop of gateway {{ $labels.instance }} lags by {{ $value }} s' }
      - alert: LogLinesDropped
        expr: increase(employee_gateway_log_lines_dropped_total[5m]) > 0
        labels: { severity: ticket }
        annotations: { summary: 'Gateway {{ $labels.instance }} drops log lines' }
      - alert: DeclarationProblems
        expr: max by (shard) (employee_gateway_declaration_problems) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          {
            summary: 'The data{{ with $labels.shard }} of {{ . }}{{ end }} contradicts config.yaml in {{ $value }} places',
          }
      # Over all shards together. They differ for a moment in every release, and for as long as the nodes prepare it.
      - alert: DeclarationsDiffer
        expr: |
          count(count by (declaration) (employee_gateway_node_info)) > 1
          or (max(employee_gateway_other_declarations) > 0 unless max(employee_gateway_release_preparing) > 0)
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: 'Shards or gateways have different declarations of the spaces' }
      # Shards report at different moments, so moving buckets can appear as missing or duplicated.
      - alert: BucketsMissing
        expr: |
          employee_gateway_buckets_missing > 0
          unless on (instance) changes(employee_gateway_buckets{state="active"}[2m]) > 0
          unless on (instance) max by (shard, instance) (employee_gateway_node_is_leader) == 0
        for: 1m
        labels: { severity: page }
        annotations: { summary: 'Gateway {{ $labels.instance }} finds {{ $value }} buckets on no shard' }
      - alert: BucketsDuplicated
        expr: |
          min(employee_gateway_buckets_duplicated) > 0
          unless on () changes(employee_gateway_buckets{state="active"}[2m]) > 0
        for: 1m
        labels: { severity: page }
        annotations: { summary: '{{ $value }} buckets are on several shards' }
      - alert: BucketMoveStuck
        expr: |
          (max(employee_gateway_buckets_to_move) > 0 or max(employee_gateway_buckets{state!="active"}) > 0)
          unless on () changes(employee_gateway_buckets{state="active"}[2m]) > 0
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: 'Buckets have to move, but none has moved for 5 minutes' }
