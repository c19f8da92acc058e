package brain

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestSlotsAreShown: prices and licences are there where a cluster has any, and only there.
func TestSlotsAreShown(t *testing.T) {
	owner := abi.Address{1}
	plainSlot := &cerberusv1.Brain{Number: 1, Name: "sentiment"}
	staked := &cerberusv1.Brain{Number: 17, Price: "0.05", Miners: 3, Licence: &cerberusv1.Licence{
		Owner: owner[:], Route: "stake", Paid: "100000", SinceMs: 1, LockedUntilMs: 4_000_000_000_000,
	}}
	for _, c := range []struct {
		slots      []*cerberusv1.Brain
		have, lack []string
	}{
		{[]*cerberusv1.Brain{plainSlot}, []string{"sentiment"}, []string{"price", "owner", "licence"}},
		{
			[]*cerberusv1.Brain{plainSlot, staked},
			[]string{"price", "0.05", owner.String(), "staked until 2 October 2096"},
			nil,
		},
	} {
		var out bytes.Buffer
		env := &cli.Env{Streams: cli.Streams{Out: &out, Err: io.Discard}}
		var rows []brainRow
		for _, b := range c.slots {
			rows = append(rows, brainRow{Brain: b.GetNumber(), Name: b.GetName(), slotRow: newSlotRow(b)})
		}
		if err := printBrains(env, rows); err != nil {
			t.Fatal(err)
		}
		for _, b := range c.slots {
			if err := printSlot(env, b); err != nil {
				t.Fatal(err)
			}
		}
		for _, want := range c.have {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%q is not in\n%s", want, &out)
			}
		}
		for _, not := range c.lack {
			if strings.Contains(out.String(), not) {
				t.Errorf("%q is in\n%s", not, &out)
			}
		}
	}
}

func TestGroupedAmounts(t *testing.T) {
	for amount, want := range map[string]string{
		"0": "0", "999": "999", "1000": "1,000", "100000": "100,000", "1234567.5": "1,234,567.5",
	} {
		if got := display.Grouped(amount); got != want {
			t.Errorf("%s is written %s", amount, got)
		}
	}
}
