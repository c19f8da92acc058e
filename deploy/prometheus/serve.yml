# Alerts for `cerberus serve`; docs/reference/serve-monitoring.md explains them. Scrape the replicas
# of each service as one job.
#
# An unknown quota or balance is NaN, which would spoil a forecast. The filter ">= 0" drops it.
groups:
  - name: cerberus-serve
    rules:
      - alert: CerberusServeDown
        expr: >-
          up == 0 and on (job, instance) last_over_time(cerberus_serve_waiting_calls[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: The server has exited, is frozen or is cut off. Read its log and restart it.

      - alert: CerberusServeMissing
        expr: >-
          group by (job) (last_over_time(cerberus_serve_waiting_calls[1d]))
          unless group by (job) (up)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus has no target for {{ $labels.job }}"
          description: Its pods are deleted or not scheduled, or the scrape configuration is wrong.

      - alert: CerberusServeNotReady
        expr: cerberus_serve_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot score with {{ $labels.model }}"
          description: Its /readyz and its log give the reason.

      - alert: CerberusServeErrors
        expr: >-
          sum by (job) (rate(cerberus_serve_responses_total{route=~"score|invocations",
            code=~"unavailable|internal|data_loss|deadline_exceeded|failed_precondition|resource_exhausted"}[5m]))
          / sum by (job) (rate(cerberus_serve_responses_total{route=~"score|invocations"}[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Over 1% of the calls to {{ $labels.job }} fail"
          description: The servers' logs have the causes.

      - alert: CerberusServeHangups
        expr: >-
          sum by (job) (rate(cerberus_serve_responses_total{route=~"score|invocations",code="canceled"}[5m]))
          / sum by (job) (rate(cerberus_serve_responses_total{route=~"score|invocations"}[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Over 5% of the callers of {{ $labels.job }} leave without an answer"
          description: >-
            Their timeouts are shorter than the latency. Set --queue-timeout, or add capacity.

      - alert: CerberusServeBadRequests
        expr: >-
          sum by (job) (rate(cerberus_serve_responses_total{route=~"score|invocations",
            code=~"invalid_argument|unauthenticated|permission_denied|not_found|unimplemented"}[5m]))
          / sum by (job) (rate(cerberus_serve_responses_total{route=~"score|invocations"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 5% of the calls to {{ $labels.job }} are invalid"
          description: A caller has a wrong API key, model name or schema.

      - alert: CerberusServeSlow
        expr: >-
          histogram_quantile(0.99,
            sum by (job, model, le) (rate(cerberus_serve_call_seconds_bucket{code="ok"}[5m]))) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1% of the calls for {{ $labels.model }} take more than 5 s"
          description: Add replicas if their CPUs are busy. Otherwise tell the vendor.

      - alert: CerberusServeLosses
        expr: sum by (job, model) (increase(cerberus_serve_lost_rows_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Payments for {{ $labels.model }} have bought no answer"
          description: >-
            A member or a replica failed during a call. The log has each amount and cause.

      - alert: CerberusServeAbandonedRows
        expr: >-
          sum by (job, model) (rate(cerberus_serve_abandoned_rows_total[15m]))
          / sum by (job, model) (rate(cerberus_serve_rows_total[15m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 5% of the paid rows of {{ $labels.model }} came after their callers had left"
          description: >-
            Only those with the label stored="true" can still be fetched. Set --queue-timeout, have
            callers state their deadlines, or let them wait longer.

      - alert: CerberusServeMemberLost
        expr: >-
          cerberus_serve_usable_members < max_over_time(cerberus_serve_usable_members[1d])
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost a member of {{ $labels.model }}"
          description: Another failure may stop all calls. Tell the vendor.

      - alert: CerberusServeRepliesDown
        expr: cerberus_serve_replies_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use Redis"
          description: >-
            Calls with idempotency keys fail, or with --replies-optional their retries can pay again.

      - alert: CerberusServeAPIKeysStale
        expr: cerberus_serve_api_keys_stale == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reload its API keys"
          description: Removed keys still work, and added ones do not. Its log has the cause.

      - alert: CerberusServeQuotaEnding
        expr: >-
          predict_linear((min by (job, model) (cerberus_serve_quota_rows >= 0))[6h:1m], 3 * 86400) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The quota for {{ $labels.model }} ends within three days"
          description: Buy more rows from the vendor.

      - alert: CerberusServeBalanceEnding
        expr: >-
          predict_linear((min by (job, model) (cerberus_serve_balance_units >= 0))[6h:1m], 3 * 86400) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The units for {{ $labels.model }} end within three days"
          description: Buy more units, or have the allowance raised.

      - alert: CerberusServeBudgetLow
        expr: cerberus_serve_budget_units / cerberus_serve_budget_limit_units < 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has spent over 80% of its budget"
          description: Unless its period ends soon, restart it with a larger --budget.

      - alert: CerberusServeSealExpiring
        expr: >-
          min by (job, model) (cerberus_serve_seal_expiry_timestamp_seconds) - time() < 5 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The seal of {{ $labels.model }} expires within five days"
          description: Ask the vendor to renew it.

      - alert: CerberusServeVersionsDiffer
        expr: >-
          count by (job, model) (group by (job, model, module) (cerberus_serve_model_info)) > 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Replicas answer with different versions of {{ $labels.model }}"
          description: Start all of them with the same NAME@sha256:DIGEST.
