package tariff

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// Some bins are numbers in a known notation, but have a second reading. A misread bin usually
// leaves a gap, but "else" would take its rows in silence. So such a bin is refused, unless the
// rest of the table favours the number. It then causes a warning, or nothing if the other reading
// is impossible.

var (
	// listed matches codes and bands of codes with commas or spaces between them.
	listed = lazyregexp.New(`^\d+(?:-\d+|\+)?(?:[, ]\d+(?:-\d+|\+)?)+$`)
	// grouped matches a number with a mark between thousands.
	grouped = lazyregexp.New(`\d[, ]\d{3}(?:\D|$)`)
	// sentinel matches the usual codes for an unknown number.
	sentinel = lazyregexp.New(`^-(?:1|9+[0-8]?)$`)
	postcode = lazyregexp.New(`^0\d+-\d+$`)
)

// checkNumbers refuses or reports the first of a variable's members that has two readings.
func (b *builder) checkNumbers(members []located, open bool) error {
	bands := slices.DeleteFunc(slices.Clone(members), func(m located) bool { return !m.isBand })

	for _, m := range bands {
		low, high, _ := strings.Cut(m.text, "-")
		if postcode.MatchString(m.text) && len(low) < len(high) {
			b.warn(m.bin.errorf("%.40q is read as a band of numbers; write ['%s'] if it is a code", m.text,
				m.text))
			break
		}
	}
	return cmp.Or(b.checkLists(bands), b.checkSigns(bands, open))
}

// codesIn returns the items of a text that could be a list, such as 1,2 or 1-3,5. It returns nil
// for 1,000 and for 0,5-1,5.
func codesIn(text string) []string {
	if !listed.MatchString(text) {
		return nil
	}

	items := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	for _, item := range items {
		previous := -1
		for code := range strings.SplitSeq(strings.TrimSuffix(item, "+"), "-") {
			n, err := strconv.Atoi(code)
			if err != nil || n <= previous || code != strconv.Itoa(n) {
				return nil
			}
			previous = n
		}
	}
	return items
}

// checkLists looks for a number that could be a list of codes.
func (b *builder) checkLists(bands []located) error {
	// Lists do not share a code, while numbers such as 1,2 and 1,4 do.
	codes := make(map[string]bool)
	sharesCode, showsThousands := false, false
	for _, m := range bands {
		items := codesIn(m.text)
		if items == nil {
			showsThousands = showsThousands || grouped.MatchString(m.text) && !bracketed.MatchString(m.text)
			items = []string{m.text}
		}
		for _, code := range items {
			sharesCode = sharesCode || codes[code]
			codes[code] = true
		}
	}

	var warning error
	for _, m := range bands {
		items := codesIn(m.text)
		if items == nil {
			continue
		}

		var settled, favoured bool
		mark, plain := ",", strings.ReplaceAll(m.text, ",", ".")
		if grouped.MatchString(m.text) {
			// Codes of three digits, as in 101,102, are the ones that pass for thousands.
			settled, favoured = b.options.Decimal != 0 || showsThousands, len(items[0]) != len(items[1])
			mark, plain = ".", strings.Join(items, "")
		} else {
			settled, favoured = b.options.Decimal == ',', m.bin.decimalComma
		}
		if settled {
			continue
		}

		list := strings.Join(items, "%,%")
		if !favoured && !sharesCode {
			return m.bin.errorf("%.40q could be a number or a list of codes; write the list as %.60s, or "+
				"the number as %.40s, or confirm the number with --decimal %s", m.text, list, plain, mark)
		}
		warning = cmp.Or(warning, m.bin.errorf("%.40q is not read as a list of codes, which would be "+
			"written %.60s; confirm the number with --decimal %s", m.text, list, mark))
	}
	b.warn(warning)
	return nil
}

// checkSigns looks for a signed number that could be a band with an open end: -24 for "up to 24",
// or +60 for "60 and over".
func (b *builder) checkSigns(bands []located, open bool) error {
	var signed []located
	lowest, highest, hasRange := math.Inf(1), math.Inf(-1), false
	for _, m := range bands {
		if single.MatchString(m.text) && strings.ContainsAny(m.text[:1], "+-") {
			signed = append(signed, m)
			continue
		}
		lowest, highest = min(lowest, m.band.Low), max(highest, m.band.High)
		hasRange = hasRange || m.isRange()
	}

	var warning error
	for _, m := range signed {
		// distance is that from the supposed band to the others, which it must not overlap.
		n := math.Abs(m.band.Low)
		symbol, distance := "<=", lowest-n
		if m.text[0] == '+' {
			symbol, distance = ">=", n-highest
		}
		adjoins := distance >= 0 && distance <= 1

		text := m.text
		switch {
		case adjoins && hasRange && text != "-1":
			return m.bin.errorf("%.40q could be one number or a band with an open end; write [%[1]s; %[1]s] "+
				"or %s %s", text, symbol, text[1:])
		case !open || distance < 0:
		case adjoins && (hasRange || distance > 0) || len(signed) == 1 && !sentinel.MatchString(text):
			warning = cmp.Or(warning, m.bin.errorf("%.40q is read as one number; confirm that as "+
				"[%[1]s; %[1]s], or write %s %s for a band with an open end", text, symbol, text[1:]))
		}
	}
	b.warn(warning)
	return nil
}

// favoursDecimalComma reports whether the table writes fractions with a comma. It ignores the bins
// that could be lists.
func (r *reader) favoursDecimalComma() bool {
	shown := make(map[ingest.Decimal]bool)
	for _, row := range r.table.Rows {
		for role, at := range r.columns {
			c := row[at]
			role = strings.TrimSuffix(role, " 2")
			switch {
			case c.Exact || role == roleVariable:
			case role != roleBin:
				shown[ingest.DecimalOf(c.Text)] = true
			case codesIn(c.Text) == nil:
				low, high, _ := endsIn(c.Text)
				shown[ingest.DecimalOf(low.text)] = true
				shown[ingest.DecimalOf(high.text)] = true
			}
		}
	}

	usual := ingest.UsualDecimal(r.table.Separator, r.table.Sheet)
	return r.options.Decimal != '.' && (shown[','] || usual == ',' && !shown['.'])
}
