package account

import (
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// amountSome is [cli.ParseAmount] where nothing makes no sense.
func amountSome(text string) (string, error) {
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

// parseDay reads a day, which ends with it.
func parseDay(text string) (end time.Time, err error) {
	day, err := time.Parse(time.DateOnly, text)
	if err != nil {
		return end, usage.Errorf("invalid date %.40q: use the form 2027-12-31", text)
	}
	return day.AddDate(0, 0, 1), nil
}

// parseMonth reads a month; empty is the present one.
func parseMonth(text string, now time.Time) (billing.Month, error) {
	m, err := billing.ParseMonth(text, now)
	if err != nil {
		return m, usage.Wrap(err)
	}
	return m, nil
}
