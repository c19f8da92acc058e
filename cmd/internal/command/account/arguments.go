package account

import (
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// parsePositiveAmount is [cli.ParseAmount] for an amount that must not be 0.
func parsePositiveAmount(text string) (string, error) {
	a, err := cli.ParseAmount(text)
	if err == nil && a == "0" {
		return "", usage.Errorf("the amount must be greater than 0")
	}
	return a, err
}

func checkNote(note string) error {
	if len(note) > billing.NoteBytesMax {
		return usage.Errorf("the note is %d bytes; the limit is %d", len(note), billing.NoteBytesMax)
	}
	return nil
}

// parseMonth reads a month; empty is the present one.
func parseMonth(text string, now time.Time) (billing.Month, error) {
	m, err := billing.ParseMonth(text, now)
	if err != nil {
		return m, usage.Wrap(err)
	}
	return m, nil
}
