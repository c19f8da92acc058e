package billing

import (
	"fmt"
	"time"
)

// Month is a month of log time, which is in UTC.
type Month struct{ Begin, End time.Time }

// ParseMonth reads a month; empty is the present one.
func ParseMonth(text string, now time.Time) (Month, error) {
	begin := time.Date(now.UTC().Year(), now.UTC().Month(), 1, 0, 0, 0, 0, time.UTC)
	if text != "" {
		var err error
		if begin, err = time.Parse("2006-01", text); err != nil {
			return Month{}, fmt.Errorf("%.40q is not a valid month: write it like 2026-12", text)
		}
	}
	if begin.After(now) {
		return Month{}, fmt.Errorf("%s has not begun yet", begin.Format("January 2006"))
	}
	return Month{begin, begin.AddDate(0, 1, 0)}, nil
}

// String writes it as [ParseMonth] reads it.
func (m Month) String() string { return m.Begin.Format("2006-01") }
