package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// baseline is the library to which ratios refer: the path that most machines take.
const baseline = "cerberus avx2"

var errMarker = errors.New("the page lacks a pair of markers")

// fillPage replaces the parts that show peers.json.
func fillPage(page string, f *benchfile.Peers) (string, error) {
	for _, part := range []struct{ name, text string }{
		{"times", timesTable(f)},
		{"settings", settingsTable(f)},
		{"trials", trialsTable(f)},
		{"limits", limitsTable(f)},
		{"figures", figuresTable(f)},
	} {
		var err error
		if page, err = fillPart(page, part.name, part.text); err != nil {
			return "", err
		}
	}
	return page, nil
}

// fillPart replaces the text between <!-- name --> and <!-- /name -->.
func fillPart(page, name, text string) (string, error) {
	begin, end := "<!-- "+name+" -->\n", "<!-- /"+name+" -->\n"
	before, rest, _ := strings.Cut(page, begin)
	_, after, ok := strings.Cut(rest, end)
	if !ok {
		return "", fmt.Errorf("%w: %s", errMarker, name)
	}
	return before + begin + text + end + after, nil
}

// races groups the rows by ring and operation, in their order. Only we have rows for the NTT, so
// they are left out.
func races(f *benchfile.Peers) [][]benchfile.Peer {
	var groups [][]benchfile.Peer
	for i, row := range f.Rows {
		if row.Op == "NTT" {
			continue
		}
		if len(groups) == 0 || f.Rows[i-1].Op != row.Op || f.Rows[i-1].LogN != row.LogN {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], row)
	}
	return groups
}

func ours(row benchfile.Peer) bool { return strings.HasPrefix(row.Library, "cerberus") }

func ring(row benchfile.Peer) string { return fmt.Sprintf("2^%d, %d limbs", row.LogN, row.Limbs) }

// digits formats a positive number with three significant digits and no exponent.
func digits(x float64) string {
	return strconv.FormatFloat(x, 'f', max(0, 2-int(math.Floor(math.Log10(x)))), 64)
}

func millis(ns float64) string { return digits(ns / 1e6) }

// modulus formats the width of a modulus, marked if it exceeds the bound for 128-bit security.
func modulus(logN, bits int) string {
	if most, err := rns.MaxLogQP(logN); err != nil || bits > most {
		return fmt.Sprintf("%d †", bits)
	}
	return strconv.Itoa(bits)
}

// table formats rows of cells in Markdown. The first row is the header.
func table(rows [][]string) string {
	var b strings.Builder
	for _, cells := range slices.Insert(rows, 1, slices.Repeat([]string{"---"}, len(rows[0]))) {
		b.WriteString("| " + strings.Join(cells, " | ") + " |\n")
	}
	return b.String()
}

func timesTable(f *benchfile.Peers) string {
	groups := races(f)
	rows := [][]string{{"ring", "operation"}}
	for _, row := range groups[0] {
		rows[0] = append(rows[0], row.Library)
	}
	precision := math.Inf(1)
	for _, group := range groups {
		base := group[slices.IndexFunc(group, func(row benchfile.Peer) bool {
			return row.Library == baseline
		})]
		cells := []string{ring(base), base.Op}
		for _, row := range group {
			cell := millis(row.NS)
			if !ours(row) {
				cell += fmt.Sprintf(" (%.1f×)", row.NS/base.NS)
			}
			cells, precision = append(cells, cell), min(precision, row.ErrorBits)
		}
		rows = append(rows, cells)
	}
	return table(rows) + fmt.Sprintf("\nMeasured on %s: %s.\n"+
		"Every slot of these results decrypted with an error below 2^-%d.\n",
		f.Date, f.Machine, int(precision))
}

// settingsTable lists the winners among the settings, for the libraries that have several.
func settingsTable(f *benchfile.Peers) string {
	rows := [][]string{{"ring", "operation", "fastest setting", "call"}}
	for _, row := range f.Rows {
		if len(row.Tried) > 1 {
			rows = append(rows, []string{ring(row), row.Op, row.Setting, "`" + row.Call + "`"})
		}
	}
	return table(rows)
}

// trialsTable lists the modulus and the best times of every setting of every library.
func trialsTable(f *benchfile.Peers) string {
	rows := [][]string{
		{"ring", "library", "setting", "special primes", "modulus, bits", "MulRelin", "Rotate"},
	}
	for _, product := range f.Rows {
		if product.Op != "MulRelin" || ours(product) && product.Library != baseline {
			continue
		}
		rotation := f.Rows[slices.IndexFunc(f.Rows, func(row benchfile.Peer) bool {
			return row.Op == "Rotate" && row.LogN == product.LogN && row.Library == product.Library
		})]
		seen := map[string]bool{}
		for _, t := range trials(product) {
			if !seen[t.Setting] {
				rows = append(rows, []string{
					fmt.Sprintf("2^%d", product.LogN), product.Library, t.Setting,
					strconv.Itoa(t.Special), modulus(product.LogN, t.ModulusBits),
					bestTime(product, t.Setting), bestTime(rotation, t.Setting),
				})
			}
			seen[t.Setting] = true
		}
	}
	return table(rows)
}

func trials(row benchfile.Peer) []benchfile.Trial {
	return append(slices.Clone(row.Tried), row.Trial)
}

// bestTime formats the least time of the correct calls under a setting.
func bestTime(row benchfile.Peer, setting string) string {
	best := math.Inf(1)
	for _, t := range trials(row) {
		if t.Setting == setting && !t.Wrong {
			best = min(best, t.NS)
		}
	}
	if math.IsInf(best, 1) {
		return "wrong result"
	}
	return millis(best)
}

func limitsTable(f *benchfile.Peers) string {
	rows := [][]string{{
		"operation", "ring", "path", "measured, µs", "instructions", "core", "MB", "cache", "memory",
	}}
	for _, op := range []string{"NTT", "Rotate"} {
		for _, row := range f.Rows {
			l := row.Limit
			if row.Op != op || l == nil {
				continue
			}
			share := func(ns float64) string { return fmt.Sprintf("%.0f %%", 100*ns/row.NS) }
			rows = append(rows, []string{
				op, fmt.Sprintf("2^%d", row.LogN), strings.TrimPrefix(row.Library, "cerberus "),
				digits(row.NS / 1e3), strconv.FormatInt(l.Instructions, 10), share(l.CoreNS),
				digits(float64(l.Bytes) / 1e6), share(l.CacheNS), share(l.MemoryNS),
			})
		}
	}
	return table(rows)
}

func bootstrapTable(f *bootstraps) string {
	rows := [][]string{{
		"library", "values", "seconds", "µs per real value", "error, rms and largest", "levels left",
		"keys in memory, GB", "modulus, bits",
	}}
	for _, row := range f.Rows {
		kind, parts, seconds := "real", 1.0, slices.Min(row.Seconds)
		if row.Complex {
			kind, parts = "complex", 2
		}
		ratio := seconds / slices.Min(f.Rows[0].Seconds)
		rows = append(rows, []string{
			row.Library, fmt.Sprintf("%d %s", f.Slots, kind),
			fmt.Sprintf("%s (%.1f×)", digits(seconds), ratio),
			fmt.Sprintf("%s (%.1f×)", digits(1e6*seconds/parts/float64(f.Slots)), ratio/parts),
			fmt.Sprintf("2^-%.1f, 2^-%.1f", row.RMSBits, row.WorstBits),
			fmt.Sprintf("%d of %d bits", row.Levels, row.ScaleBits),
			digits(float64(row.KeyBytes) / 1e9), strconv.Itoa(row.ModulusBits),
		})
	}
	return table(rows) + fmt.Sprintf("\nMeasured on %s: %s.\n", f.Date, f.Machine)
}

func figuresTable(f *benchfile.Peers) string {
	rows := [][]string{{"figure", "measured"}}
	for _, figure := range f.Figures {
		rows = append(rows, []string{figure.Figure, digits(figure.Value) + " " + figure.Unit})
	}
	return table(rows)
}
