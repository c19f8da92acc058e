# Unit tests for `promtool test rules`. Each series is healthy for 70 minutes and faulty after that.
rule_files: [serve.yml]
evaluation_interval: 1m
tests:
  - name: CerberusServeDown
    interval: 1m
    input_series:
      - series: up{job="scoring",instance="a"}
        values: 1+0x70 0+0x50
      - series: cerberus_serve_waiting_calls{job="scoring",instance="a"}
        values: 0+0x70 stale
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeDown"}', value: 1}]

  - name: CerberusServeMissing
    interval: 1m
    input_series:
      - series: up{job="scoring",instance="a"}
        values: 1+0x70 stale
      - series: cerberus_serve_waiting_calls{job="scoring",instance="a"}
        values: 0+0x70 stale
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeMissing"}', value: 1}]

  - name: CerberusServeNotReady
    interval: 1m
    input_series:
      - series: cerberus_serve_ready{job="scoring",instance="a",model="risk"}
        values: 1+0x70 0+0x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeNotReady"}', value: 1}]

  - name: CerberusServeErrors
    interval: 1m
    input_series:
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="score",code="ok"}
        values: 0+60x120
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="score",code="unavailable"}
        values: 0+0x70 10+10x50
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="health",code="unavailable"}
        values: 0+60x120
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeErrors"}', value: 1}]

  - name: CerberusServeHangups
    interval: 1m
    input_series:
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="invocations",code="ok"}
        values: 0+600x70 42000+0x50
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="invocations",code="canceled"}
        values: 0+6x70 1020+600x50
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="health",code="canceled"}
        values: 0+60x120
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeHangups"}', value: 1}]

  - name: CerberusServeBadRequests
    interval: 1m
    input_series:
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="score",code="ok"}
        values: 0+60x120
      - series: cerberus_serve_responses_total{job="scoring",instance="a",route="invocations",code="unauthenticated"}
        values: 0+0x70 10+10x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeBadRequests"}', value: 1}]

  - name: CerberusServeSlow
    interval: 1m
    input_series:
      - series: cerberus_serve_call_seconds_bucket{job="scoring",instance="a",model="risk",code="ok",le="0.32"}
        values: 0+60x70 4200+0x50
      - series: cerberus_serve_call_seconds_bucket{job="scoring",instance="a",model="risk",code="ok",le="10.24"}
        values: 0+60x120
      - series: cerberus_serve_call_seconds_bucket{job="scoring",instance="a",model="risk",code="ok",le="+Inf"}
        values: 0+60x120
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeSlow"}', value: 1}]

  - name: CerberusServeLosses
    interval: 1m
    input_series:
      - series: cerberus_serve_lost_rows_total{job="scoring",instance="a",model="risk"}
        values: 0+0x70 1+0x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeLosses"}', value: 1}]

  - name: CerberusServeAbandonedRows
    interval: 1m
    input_series:
      - series: cerberus_serve_rows_total{job="scoring",instance="a",model="risk"}
        values: 0+100x120
      - series: cerberus_serve_abandoned_rows_total{job="scoring",instance="a",model="risk",stored="false"}
        values: 0+1x70 74+4x50
      - series: cerberus_serve_abandoned_rows_total{job="scoring",instance="a",model="risk",stored="true"}
        values: 0+0x70 4+4x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeAbandonedRows"}', value: 1}]

  - name: CerberusServeMemberLost
    interval: 1m
    input_series:
      - series: cerberus_serve_usable_members{job="scoring",instance="a",model="risk"}
        values: 3+0x70 2+0x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeMemberLost"}', value: 1}]

  - name: CerberusServeRepliesDown
    interval: 1m
    input_series:
      - series: cerberus_serve_replies_up{job="scoring",instance="a"}
        values: 1+0x70 0+0x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeRepliesDown"}', value: 1}]

  - name: CerberusServeAPIKeysStale
    interval: 1m
    input_series:
      - series: cerberus_serve_api_keys_stale{job="scoring",instance="a"}
        values: 0+0x70 1+0x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeAPIKeysStale"}', value: 1}]

  - name: CerberusServeQuotaEnding
    interval: 1m
    input_series:
      - series: cerberus_serve_quota_rows{job="scoring",instance="a",model="risk"}
        values: NaN 9000-1x69 8900-100x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeQuotaEnding"}', value: 1}]

  - name: CerberusServeBalanceEnding
    interval: 1m
    input_series:
      - series: cerberus_serve_balance_units{job="scoring",instance="a",model="risk"}
        values: NaN 9000-1x69 8900-100x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeBalanceEnding"}', value: 1}]

  - name: CerberusServeBudgetLow
    interval: 1m
    input_series:
      - series: cerberus_serve_budget_units{job="scoring",instance="a"}
        values: 100-1x70 10+0x50
      - series: cerberus_serve_budget_limit_units{job="scoring",instance="a"}
        values: 100+0x120
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeBudgetLow"}', value: 1}]

  - name: CerberusServeSealExpiring
    interval: 1m
    input_series:
      - series: cerberus_serve_seal_expiry_timestamp_seconds{job="scoring",instance="a",model="risk"}
        values: 436500+0x120
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeSealExpiring"}', value: 1}]

  - name: CerberusServeVersionsDiffer
    interval: 1m
    input_series:
      - series: cerberus_serve_model_info{job="scoring",instance="a",model="risk",module="old"}
        values: 1+0x120
      - series: cerberus_serve_model_info{job="scoring",instance="a",model="risk",module="new"}
        values: _x71 1+0x50
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}
      - eval_time: 110m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CerberusServeVersionsDiffer"}', value: 1}]

  - name: A free public Brain and an unlimited budget raise no alert
    interval: 1m
    input_series:
      - {series: 'cerberus_serve_budget_units{instance="a"}', values: Inf Inf Inf}
      - {series: 'cerberus_serve_budget_limit_units{instance="a"}', values: Inf Inf Inf}
      - {series: 'cerberus_serve_budget_units{instance="b"}', values: 0 0 0}
      - {series: 'cerberus_serve_budget_limit_units{instance="b"}', values: 0 0 0}
      - {series: 'cerberus_serve_quota_rows{instance="b"}', values: NaN NaN NaN}
      - {series: 'cerberus_serve_balance_units{instance="b"}', values: NaN NaN NaN}
      - {series: 'cerberus_serve_seal_expiry_timestamp_seconds{instance="b"}', values: NaN NaN NaN}
    promql_expr_test:
      - {eval_time: 2m, expr: ALERTS, exp_samples: []}
