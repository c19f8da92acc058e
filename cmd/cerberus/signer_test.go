package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// keepsTheSigner checks that an offer neither supplies a required signer nor drops one.
func (m *market) keepsTheSigner(t *testing.T, _ string) {
	member, stranger := m.members[1].String(), abi.Address{1}.String()
	m.run(t, exitOK, "member   "+member, "seal show risk --node "+m.nodes())

	m.run(t, exitOK, gateway.SignerAdvice, offerAsk)
	m.run(t, exitOK, "signed by "+member,
		offerAsk+" --one-node --signer "+member+" --signer "+stranger)
	m.run(t, exitRefused, "no required signer", offerAsk+" --signer "+stranger)
	m.run(t, exitRefused, "no required signer",
		offerServe+"./risk.offer --max-price 0.01 --budget 1 --signer "+stranger)
	m.run(t, exitUsage, "lists the members", offerAsk+" --signer=")

	mustSucceed(t, os.WriteFile(filepath.Join(m.dir, "rows.csv"), []byte("x\n0\n"), 0o600))
	const table = "ask ./risk.offer @rows.csv --garbled=always --max-price 0.01 --json --out scores.csv"
	m.run(t, exitOK, `"earlier_rows":0`, table)
	m.run(t, exitUsage, "accepted without --signer", table+" --signer "+member)

	m.run(t, exitOK, `"earlier_rows":0`, table+" --out-dir jobs")
	m.run(t, exitOK, `"earlier_rows":0`, table+" --out-dir jobs --signer "+member)
	m.run(t, exitOK, `"earlier_rows":1`, table+" --out-dir jobs --signer "+member)
}
