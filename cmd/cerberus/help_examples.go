package main

import (
	"strings"

	"github.com/spf13/cobra"
)

// examples are for the commands that have no Example of their own. Each line is a command's path,
// a colon, and one example without the program's name.
//
//nolint:dupword // a line can end with the word that begins the next
const examples = `account: account
account: account statement --month 2026-12
account bond: account bond 0x31…aa 5
account forget: account forget 0x31…aa
account list: account list
account receipt: account receipt 4711 --out answer.receipt
attestation: attestation export 3fa9c1d2 -o answer.bundle --full
attestation export: attestation export 3fa9c1d2 -o answer.bundle --full
backup: backup save cluster.backup
backup: backup restore cluster.backup
backup inspect: backup inspect cluster.backup
backup restore: backup restore cluster.backup
backup restore: backup restore cluster.backup --new-cluster --accept-new
backup save: backup save cluster.backup
backup verify: backup verify cluster.backup
brain activate: brain activate sha256:9c1d… --brain 9
brain check: brain check greeting.wasm --request '{"features": {"age": 60}}'
brain inspect: brain inspect greeting.wasm
brain inspect: brain inspect sentiment
brain list: brain list
brain mint: brain mint --stake
brain quorum: brain quorum 9 2
brain reclaim: brain reclaim 17
brain release: brain release 17
brain retire: brain retire 9
brain squeeze: brain squeeze greeting.wasm
brain squeeze: brain squeeze greeting.wasm --report --svg plan.svg
brain transfer: brain transfer 17 0x9a…41
brains: brains
brains: brains medical
brains: brains --find "read handwriting"
ceremony: ceremony init ceremony --end1 20m --end2 20m
ceremony: ceremony contribute ceremony
ceremony contribute: ceremony contribute ceremony
ceremony finish: ceremony finish ceremony --value 8f3a…
ceremony init: ceremony init ceremony --end1 20m --end2 20m
ceremony verify: ceremony verify ceremony
cluster: cluster nodes
cluster: cluster token join.token
cluster audit: cluster audit --after 1200 --json
cluster init: cluster init cluster
cluster nodes: cluster nodes
cluster policy: cluster policy
cluster policy: cluster policy --open-to-clients=false --blob-bytes-per-owner-max 10GB
cluster recover: cluster recover --data-dir /var/lib/cerberus
cluster remove: cluster remove 0x31…aa --dry-run
cluster remove: cluster remove 0x31…aa
cluster set-time: cluster set-time
cluster time: cluster time
cluster token: cluster token join.token
cluster token: cluster token join.token --life 1h --roles miner,validator
cluster transfer: cluster transfer 0x31…aa
cluster unban: cluster unban 0x31…aa
cluster upgrade: cluster upgrade --dry-run
cluster upgrade: cluster upgrade
debug: debug bundle support.zip
debug bundle: debug bundle support.zip
debug profile: debug profile cpu cpu.pprof --duration 30s
dev: dev
dev: dev --model HuggingFaceTB/SmolLM2-135M-Instruct
dev: dev --data-dir ./node --listen 127.0.0.1:7500
doctor: doctor
doctor: doctor --json --no-question
exam open: exam open reviews --data hidden.csv
exam remove: exam remove reviews
exam run: exam run reviews --data hidden.csv sentiment sentiment-large
exam show: exam show reviews
exam verify: exam verify reviews --data hidden.csv
keys: keys list
keys: keys export key.backup
keys export: keys export key.backup
keys import: keys import key.backup
keys list: keys list
keys new: keys new --key work
keys revoke: keys revoke --key work
keys rm: keys rm --key work
library: library build handbook/
library: library publish handbook.library
library: ask handbook "who approves travel?"
library list: library list
library remove: library remove handbook
network: network
network: network use market --dry-run
network checkpoint: network checkpoint --out december.checkpoint
network use: network use market --dry-run
network use: network use market
node: node --data-dir /var/lib/cerberus
node: node --config /etc/cerberus/node.json
role: role whoami
role: role grant 0x31…aa author
role grant: role grant 0x31…aa author
role list: role list
role revoke: role revoke 0x31…aa author
role whoami: role whoami
setup: setup list
setup: setup trust setup/setup.vk
setup create: setup create setup
setup list: setup list
setup remove: setup remove sha256:9c1d…
setup show: setup show setup/setup.vk
setup trust: setup trust setup/setup.vk
status: status
tasks: tasks
tasks: tasks show 3fa9c1d2
tasks cancel: tasks cancel 3fa9c1d2
tasks placement: tasks placement 3fa9c1d2
tasks result: tasks result 3fa9c1d2
tasks rm: tasks rm 3fa9c1d2
tasks show: tasks show 3fa9c1d2
version: version
web: web
web: web --port 8020 --no-browser
`

// examplesOf returns a command's examples as indented lines.
func examplesOf(c *cobra.Command) string {
	if c.HasExample() {
		return c.Example
	}
	var lines []string
	for line := range strings.Lines(examples) {
		if example, ok := strings.CutPrefix(line, pathOf(c)+": "); ok {
			lines = append(lines, "  cerberus "+strings.TrimSpace(example))
		}
	}
	return strings.Join(lines, "\n")
}

// usualFlags returns, for the commands with many flags, those that their help lists first.
func usualFlags() map[string][]string {
	return map[string][]string{
		"ask":            {"out", "csv", "author", "max-price", "attest"},
		"brain import":   {"data", "sealed", "label", "name", "out"},
		"chat":           {"system", "max-tokens", "temperature", "strict", "serve"},
		"cluster policy": {"open-to-clients", "blob-copies", "blob-bytes-per-owner-max"},
		"dev":            {"model", "brains", "data-dir", "listen", "setup-dir", "attached"},
		"eval":           {"data", "label", "limit", "together", "attest"},
		"mcp":            {"budget", "library", "max-price", "payer"},
		"node":           {"data-dir", "listen", "config", "setup-dir", "join"},
	}
}
