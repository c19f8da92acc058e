package webui

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// size says a number of bytes.
func size(bytes int64) string {
	switch {
	case bytes < 1_000:
		return fmt.Sprintf("%d B", bytes)
	case bytes < 1_000_000:
		return fmt.Sprintf("%d KB", bytes/1_000)
	case bytes < 1_000_000_000:
		return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
	default:
		return fmt.Sprintf("%.1f GB", float64(bytes)/1e9)
	}
}

// figure writes a number with six digits at most, and without an exponent.
func figure(v float64) string {
	short, err := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 5, 64), 64)
	if err != nil || v == math.Round(v) { // An integer keeps all its digits.
		short = v
	}
	return strconv.FormatFloat(short, 'f', -1, 64)
}

// durationMin is the shortest time that [duration] does not write as zero.
const durationMin = 100 * time.Millisecond

// duration says how long something took.
func duration(d time.Duration) string {
	if d < 10*time.Second {
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}

// sentenceEnd matches the end of a sentence, but not that of an abbreviation such as "U.S.".
var sentenceEnd = regexp.MustCompile(`[^. ]{2}\. |\PL\. |\? |。`)

// sentence returns the first sentence of a text.
func sentence(text string) string {
	if at := sentenceEnd.FindStringIndex(text); at != nil {
		return strings.TrimSuffix(text[:at[1]], " ")
	}
	return text
}

// percent formats a confidence without rounding it up to certainty.
func percent(share float64) string {
	if share > .99 {
		return "> 99 %"
	}
	return fmt.Sprintf("%.0f %%", 100*share)
}

// when says a time in milliseconds since 1970 as clocks of this machine show it.
func when(lang string, ms int64) string {
	if ms == 0 {
		return "–"
	}
	layout := "2 Jan 2006, 15:04"
	if lang == "ja" {
		layout = "2006年1月2日 15:04"
	}
	return time.UnixMilli(ms).Format(layout)
}

// day says the day of such a time.
func day(lang string, ms int64) string {
	if ms == 0 {
		return "–"
	}
	layout := "2 Jan 2006"
	if lang == "ja" {
		layout = "2006年1月2日"
	}
	return time.UnixMilli(ms).Format(layout)
}

// untilMax is the last second that has four digits for its year.
const untilMax = 253402300799

// month says the month of such a time, in UTC.
func month(lang string, ms int64) string {
	layout := "January 2006"
	if lang == "ja" {
		layout = "2006年1月"
	}
	return time.UnixMilli(ms).UTC().Format(layout)
}

// grouped writes an amount with marks between the thousands; none stands for 0.
func grouped(amount string) string {
	if amount == "" {
		return "0"
	}
	sign := ""
	if strings.HasPrefix(amount, "-") {
		sign, amount = "−", amount[1:]
	}
	return sign + display.Grouped(amount)
}

// shortAddress is enough of an address to tell it from others in a list.
func shortAddress(b []byte) string {
	text := billing.AddressText(b)
	if len(text) < 12 {
		return text
	}
	return text[:8] + "…" + text[len(text)-4:]
}
