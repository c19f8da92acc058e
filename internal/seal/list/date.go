package list

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// circaYears is the tolerance of a date such as "circa 1958".
const circaYears = 3

var (
	circaPattern = regexp.MustCompile(`^(circa|approximately|approx\.?|about|ca?\.|~) ?`)
	clockPattern = regexp.MustCompile(`([t ]\d\d?:\d\d[\d:.]* ?([ap]m|z|utc|[+-][\d:]+)?|\.0)$`)
	rangePattern = regexp.MustCompile(`^(?:(.+) to (.+)|(\d{4}) ?[-–] ?(\d{4}))$`)
	// fieldPattern matches a number, without an ordinal's suffix, or a word.
	fieldPattern = regexp.MustCompile(`(\d+)(?:st\b|nd\b|rd\b|th\b|er\b|[年月日])?|[^\d ,./-]+`)
)

// period is a range of days, each written as the number YYYYMMDD.
type period struct {
	first, last int
	// guessed marks one of the two readings of a date such as 02/03/1965.
	guessed bool
}

// parseDates returns the periods that a cell can mean. An unknown date has none.
func parseDates(text string) (all []period, _ error) {
	folded, err := foldDigits(text)
	unknown := []string{"-", "-0-", "n/a", "nan", "nat", "null", "unknown"}
	if err != nil || slices.Contains(unknown, folded) {
		return nil, err
	}
	for part := range strings.SplitSeq(strings.ReplaceAll(folded, "|", ";"), ";") {
		part = singleSpaces(part)
		exact := circaPattern.ReplaceAllString(part, "")
		periods := readDate(exact)
		if m := rangePattern.FindStringSubmatch(exact); m != nil {
			from, to := readDate(m[1]+m[3]), readDate(m[2]+m[4])
			if periods = nil; len(from) == 1 && len(to) == 1 && from[0].first <= to[0].last {
				periods = []period{{first: from[0].first, last: to[0].last}}
			}
		}
		if len(periods) == 0 && part != "" {
			return nil, fmt.Errorf("%w: it is not a date with a year of four digits, such as 1965-03-02, "+
				"2 Mar 1965 or 1965", ErrKey)
		}
		for _, p := range periods {
			if exact != part {
				p.first, p.last = p.first-circaYears*1e4, p.last+circaYears*1e4
			}
			all = append(all, p)
		}
	}
	return all, nil
}

// readDate returns the valid readings of a day, a month or a year.
func readDate(text string) []period {
	text = clockPattern.ReplaceAllString(text, "")
	if _, err := strconv.ParseUint(text, 10, 32); err == nil && len(text) == 8 {
		if p := readDate(text[:4] + "-" + text[4:6] + "-" + text[6:]); p != nil {
			return p
		}
		return readDate(text[:2] + "/" + text[2:4] + "/" + text[4:])
	}
	var year, month int
	var numbers []int
	yearFirst := false
	for _, m := range fieldPattern.FindAllStringSubmatch(text, -1) {
		switch n, _ := strconv.Atoi(m[1]); {
		case len(m[1]) == 4 && year == 0 && n > 0:
			year, yearFirst = n, len(numbers) == 0
		case len(m[1]) == 1, len(m[1]) == 2, slices.Contains([]string{"dd", "mm", "xx", "??"}, m[0]):
			numbers = append(numbers, n)
		case m[0] == "de" || m[0] == "of":
		case month == 0 && monthOf(m[0]) > 0:
			month = monthOf(m[0])
		default:
			return nil
		}
	}
	if month > 0 {
		numbers = slices.Insert(numbers, 0, month)
	}
	switch n := append(slices.Clone(numbers), 0, 0); {
	case len(numbers) > 2:
		return nil
	case len(numbers) < 2 || yearFirst || month > 0 || n[0] == n[1]:
		return newPeriod(year, n[0], n[1])
	}
	dayFirst := newPeriod(year, numbers[1], numbers[0])
	if dayFirst != nil && strings.Contains(text, ".") {
		return dayFirst
	}
	both := slices.Concat(dayFirst, newPeriod(year, numbers[0], numbers[1]))
	for i := range both {
		both[i].guessed = len(both) > 1
	}
	return both
}

// newPeriod returns the period of a date whose day, or day and month, may be 0 for unknown. It
// returns nil for an invalid date.
func newPeriod(year, month, day int) []period {
	switch first := year*1e4 + month*100 + day; {
	case year < 1800 || year > 2199 || month > 12 || month == 0 && day > 0:
	case month == 0:
		return []period{{first: first, last: first + 1231}}
	case day == 0:
		return []period{{first: first, last: first + 31}}
	case time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC).Day() == day:
		return []period{{first: first, last: first}}
	}
	return nil
}

// monthOf returns the number of a month from its English, German, French or Spanish name or at
// least three of its first letters, and 0 for any other word.
func monthOf(name string) (month int) {
	name = strings.Map(func(r rune) rune {
		if classOf(r) == classMark {
			return -1
		}
		return r
	}, name)
	for i, names := range []string{
		" january janvier enero", " february fevrier febrero", " march marzo mars mrz",
		" april avril abril", " mayo mai", " june junio juin", " july julio juillet",
		" august aout agosto", " september septembre septiembre", " october oktober octobre octubre",
		" november novembre noviembre",
		" december dezember decembre diciembre", //nolint:misspell // It is French.
	} {
		if len(name) >= 3 && name != "jui" && strings.Contains(names, " "+name) {
			return i + 1
		}
	}
	return 0
}

// normalDay returns the normal form of a date that is part of a key, and so must be one day.
func normalDay(text string) (string, error) {
	periods, err := parseDates(text)
	if len(periods) == 0 {
		return "", err
	}
	p := periods[0]
	if len(periods) > 1 || p.first != p.last {
		return "", fmt.Errorf("%w: it can mean several days; write one, such as 1965-03-02", ErrKey)
	}
	return fmt.Sprintf("%d-%02d-%02d", p.first/1e4, p.first/100%100, p.first%100), nil
}

// compareDates returns [Listed] if two cells can mean the same day or one is empty, [Similar] if
// that depends on the order of day and month, and otherwise [NotListed].
func compareDates(asked, listed []period) Verdict {
	if len(asked) == 0 || len(listed) == 0 || slices.Equal(asked, listed) {
		return Listed
	}
	verdict := NotListed
	for _, a := range asked {
		for _, b := range listed {
			switch {
			case a.first > b.last || b.first > a.last:
			case a.guessed && b.last-b.first < 1231, b.guessed && a.last-a.first < 1231:
				verdict = Similar
			default:
				return Listed
			}
		}
	}
	return verdict
}
