package page

import (
	"fmt"
	"strings"
	"time"
	"unicode"
)

// textMax is how many characters are shown of a text that came from somebody else.
const textMax = 80

// clean makes a text harmless to look at: no control characters, none that turn the direction of
// what follows, and an end.
func clean(s string) string {
	var b strings.Builder
	for i, r := range []rune(s) {
		if i == textMax {
			b.WriteRune('…')
			break
		}
		if !unicode.IsPrint(r) {
			r = unicode.ReplacementChar
		}
		b.WriteRune(r)
	}
	return b.String()
}

// lapse says how long before now something was.
func lapse(now, then time.Time) string {
	d := max(now.Sub(then), 0)
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%d s", d/time.Second)
	case d < time.Hour:
		return fmt.Sprintf("%d min", d/time.Minute)
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h", d/time.Hour)
	default:
		return fmt.Sprintf("%d days", d/(24*time.Hour))
	}
}

// size shows bytes in a unit that leaves few digits.
func size(bytes int64) string {
	units := []string{"bytes", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}
	value, unit := float64(bytes), 0
	for value >= 1024 && unit < len(units)-1 {
		value, unit = value/1024, unit+1
	}
	if unit == 0 {
		return fmt.Sprintf("%d bytes", bytes)
	}
	return fmt.Sprintf("%.1f %s", value, units[unit])
}

// speed shows rounds per thousand seconds as rounds per second.
func speed(milli uint64) string {
	if milli == 0 {
		return "not yet"
	}
	return fmt.Sprintf("%d.%d", milli/1000, milli%1000/100)
}

// roles lists what a node is to do.
func roles(n Node) string {
	var list []string
	for _, r := range []struct {
		has  bool
		word string
	}{{n.Voter, "voter"}, {n.Miner, "miner"}, {n.Validator, "validator"}} {
		if r.has {
			list = append(list, r.word)
		}
	}
	if len(list) == 0 {
		return "none"
	}
	return strings.Join(list, ", ")
}

// took shows how long something took.
func took(d time.Duration) string {
	switch {
	case d <= 0:
		return "none yet"
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%d.%d s", d/time.Second, d%time.Second/(100*time.Millisecond))
	}
	return fmt.Sprintf("%d min", d/time.Minute)
}

// percent shows a part of a whole.
func percent(part, whole uint64) string {
	if whole == 0 {
		return "none yet"
	}
	return fmt.Sprintf("%d %%", min(part, whole)*100/whole)
}

// route says how the owner of a slot came to it, and until when it binds him.
func route(now time.Time, b Brain) string {
	switch {
	case b.LockedUntil.After(now):
		return "staked until " + b.LockedUntil.UTC().Format("2 January 2006")
	case b.Route == "stake":
		return "staked"
	case b.Route == "burn":
		return "burnt"
	}
	return clean(b.Route)
}
