package main

import (
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// The label and "speed" of this Brain never reach a node.
const partlyEncrypted = `package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func trip(b *calc.Brain) {
	b.Describe(calc.About{Name: "trip", Version: "1", IntendedUse: "A test."})
	km := b.Number("km", 1, 100, "")
	speed := km.Div(b.Number("hours", 1, 5, ""))
	b.Answer("speed", speed, "")
	b.Label(speed, "slow", 30, "fast")
	b.Answer("fare", calc.Encrypt(km).Mul(0.25).Decrypt(0.01), "")
}

func init() { calc.Serve(trip) }

func main() {}
`

func TestAnswersSayWhatTheClientComputed(t *testing.T) {
	slowtest.Only(t)
	brains(t) // They are built from paths relative to this package.
	t.Chdir(t.TempDir())
	w := &workshop{t: t, home: t.TempDir(), node: "http://" + freeAddress(t)}

	w.run(exitOK, "brain new trip --calc")
	w.must(os.WriteFile("trip/main.go", []byte(partlyEncrypted), 0o600))
	w.must(os.WriteFile("trip/rows.csv", []byte("km,hours,fare\n40,2,10\n"), 0o600))
	w.must(os.WriteFile("trips.csv", []byte("km,hours\n40,2\n80,1\n"), 0o600))
	w.startDev("trip")
	w.report(true)

	const notice = "computed by the client alone, and not attested: the label, speed\n"
	w.run(exitOK, "ask trip km=40 hours=2", notice+"  attestation: rerun\n")
	w.run(exitOK, "ask trip @trips.csv --out fares.csv", notice)
	table, err := os.ReadFile("fares.csv")
	if err != nil || strings.Count(string(table), "not attested: the label, speed") != 2 {
		t.Errorf("the rows do not say what is not attested: %s, %v", table, err)
	}

	w.run(exitOK, "ask trip @trips.csv --csv", "notices", `"not attested: the label, speed"`)

	w.run(exitOK, "brains trip", "no attestation covers: the label, speed\n")

	for _, line := range []string{"ask trip km=40 hours=2", "ask trip @trips.csv", "brains trip"} {
		w.run(exitOK, line+" --json", `"client_only":`)
	}
}
