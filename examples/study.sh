#!/usr/bin/env bash
# Run a study of three hospitals on three nodes while the leader crashes, turn its logistic
# regression into a Brain, and ask that Brain under encryption. Then run a private study, train a
# second Brain on its synthetic table, and ask that one too.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/lib.sh"
sites=(north south east)
owner=$(address_of university)

say "Start three nodes. The study needs no proving setup, but the proof of its model's answer does."
as admin
cerberus setup create setup
start_cluster setup

say "The admin gives a university the units to pay three hospitals."
cerberus network use market >/dev/null
cerberus role grant "$owner" author
cerberus role grant "$owner" client
cerberus network issue "$owner" 800 --note for-the-studies
printf 'address,name\n%s,University\n' "$owner" >sites.csv
seed=1000
for site in "${sites[@]}"; do
  cerberus role grant "$(address_of "$site")" client
  echo "$(address_of "$site"),Hospital $site" >>sites.csv
  awk -v seed=$((seed += 1000)) -v rows=300 -f "$repo/examples/patients.awk" >"$site.csv"
done

say "The university declares the columns and the analyses, and opens the study."
as university
cat >heart.json <<JSON
{
  "study": 2,
  "name": "heart",
  "purpose": "Risk of heart disease from routine values",
  "sites": ["$(address_of north)", "$(address_of south)", "$(address_of east)"],
  "ends": "$(jq -nr 'now + 7 * 86400 | strftime("%Y-%m-%d")')",
  "pay": "100",
  "columns": [
    {"name": "age", "range": [18, 100]},
    {"name": "chol", "cuts": [200, 240]},
    {"name": "sex", "values": ["female", "male"]},
    {"name": "ill", "values": ["no", "yes"]}
  ],
  "analyses": [
    {"count": ["sex", "ill"]},
    {"mean": "age", "by": "ill"},
    {"logistic": "ill", "on": ["age", "chol", "sex"]}
  ]
}
JSON
cat heart.json
cerberus study open heart.json

say "Two hospitals join, each with its own table of made-up patients, and wait for the third."
joins=()
for site in north south; do
  as "$site"
  show study join heart "$site.csv" --names sites.csv --yes
  "$binary" study join heart "$site.csv" --names sites.csv --yes >"$site.log" 2>&1 &
  joins+=($!)
done
as university
wait_for "two hospitals" holds '[.parties[] | select(.accepted)] | length == 2' study show heart

say "The leader is killed. The third hospital joins, and all three finish."
as admin
kill_node "$(leader)"
as east
cerberus study join heart east.csv --names sites.csv --yes
for join in "${joins[@]}"; do
  wait "$join" || die "a hospital failed: $(cat north.log south.log)"
done
cerberus account statement
cerberus account statement --json >statement.json
check statement.json '.closing == "100"'

say "The university reads the report, and turns the regression into a Brain."
as university
cerberus study result heart --out heart.result --html heart.html --brain heart
cerberus brain register heart.wasm --brain 9 --activate

say "A hospital asks about a new patient. It verifies the proof before it decrypts the answer."
as north
cerberus setup trust setup/setup.vk
echo '{"features": {"age": 67, "chol": 255}, "sex": "male"}' | tee patient.json
cerberus ask heart @patient.json --quiet --json >answer.json
check answer.json '.attestation.state == "verified"'
jq -r '"  ill: \(.answer.label), with probability \(.answer.yes * 10000 | round / 10000); " +
  "proof \(.attestation.state)"' answer.json

say "The university pays the hospitals for a private study of other people, their screenings."
for site in "${sites[@]}"; do
  awk -v seed=$((seed += 1000)) -v rows=4000 -f "$repo/examples/patients.awk" >"$site-screening.csv"
done
as university
jq '.study = 3 | .epsilon = 1 | .name = "screening" | .purpose = "A table to train risk models on" |
  .columns[0] = {name: "age", cuts: [45, 60, 75]} | .analyses = [{pairs: [.columns[].name]}]' \
  heart.json >screening.json
cerberus study open screening.json

say "Each hospital adds noise to its counts. --again confirms that it knows of its exact study."
joins=()
for site in north south; do
  as "$site"
  "$binary" study join screening "$site-screening.csv" --names sites.csv --person name --again \
    --yes >"$site.log" 2>&1 &
  joins+=($!)
done
as east
cerberus study join screening east-screening.csv --names sites.csv --person name --again --yes
for join in "${joins[@]}"; do
  wait "$join" || die "a hospital failed: $(cat north.log south.log)"
done
cerberus account statement --json >statement.json
check statement.json '.closing == "200"'

say "The university writes a synthetic table, and an author trains a Brain on those rows alone."
as university
cerberus study result screening --synthetic rows.csv --html screening.html | sed '/^1\. /,$d'
head -n 4 rows.csv
awk -f "$repo/examples/logistic.awk" rows.csv >risk.csv
cerberus brain import risk.csv >/dev/null
cerberus brain register risk.wasm --brain 10 --activate

say "That Brain answers under encryption. The rule that made up the patients gives 0.74."
as north
echo '{"age": 67, "chol": 255, "sex": "male"}' | tee patient.json
cerberus ask risk @patient.json --quiet --json >risk.json
check risk.json '.attestation.state == "verified" and (.answer.probability - 0.74 | fabs) < 0.1'
jq -r '"  probability \(.answer.probability * 100 | round / 100); proof \(.attestation.state)"' risk.json

say "With all nodes stopped, an auditor verifies the first study. Its coefficients predict the same."
stop_nodes
as auditor
cerberus verify heart.result --json >verified.json
ill=$(cat north.csv south.csv east.csv | grep -c ',yes$')
check verified.json ".results | .rows == 900 and .analyses[1].cells[1].count == $ill"
jq '.results.analyses[2].fit.terms | map({(.name): .value}) | add |
  1 / (1 + (-(.intercept + 67 * .age + .["chol: >=240"] + .["sex: male"]) | exp))' \
  verified.json >expected.json
check answer.json "(.answer.yes - $(cat expected.json) | fabs) < 0.001"
jq -r '"  probability \(. * 10000 | round / 10000)"' expected.json

say "Done. Studies are experimental; docs/other-uses/studies.md says who is trusted for what."
