package importer_test

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// checkBrief checks the limits of a brief report, and those of a copy with large figures and long
// names. The copy must still show every warning, and every note or public part that is unknown.
func checkBrief(t *testing.T, r *report.Report) {
	t.Helper()
	checkLimits(t, r.Brief())

	large := enlarged(*r)
	checkLimits(t, large.Brief())

	large.Scores = &parity.Result{Rows: 100_000}
	large.Notes = append(slices.Clone(r.Notes), "a new note")
	large.Warnings = append(slices.Clone(r.Warnings), strings.Repeat("a long warning ", 20)+"ends")
	want := append([]string{"a new note"}, large.Warnings...)
	if r.Sealed != nil {
		part := "the formula " + strings.Repeat("größe + ", 40) + "1"
		large.Sealed.Public = append(slices.Clone(r.Sealed.Public), part)
		want = append(want, part)
	}
	if r.Additive != nil {
		additive := *r.Additive
		additive.Accepted = slices.Repeat([]string{"18 <= age <= 99"}, 50)
		large.Additive = &additive
		want = append(want, strings.Join(additive.Accepted, "; "))
	}

	checkLimits(t, large.Brief())
	text := strings.Join(strings.Fields(display.Report(large.Brief())), " ")
	for _, part := range want {
		if !strings.Contains(text, part) {
			t.Errorf("the brief report lacks %q:\n%s", part, text)
		}
	}
}

func checkLimits(t *testing.T, lines []display.Line) {
	t.Helper()
	text := display.Report(lines) + "next:  a command\n"
	for line := range strings.Lines(text) {
		if n := utf8.RuneCountInString(line) - 1; n > 100 {
			t.Errorf("a line has %d characters: %s", n, line)
		}
	}

	lines = slices.DeleteFunc(lines, func(l display.Line) bool { return l.Label == "warning" })
	if n := strings.Count(display.Report(lines), "\n") + 1; n > 12 {
		t.Errorf("the report has %d lines besides its warnings:\n%s", n, text)
	}
}

// enlarged returns a report with long names, many columns and rows, and high costs.
func enlarged(r report.Report) report.Report {
	const day, bytes = 86400e6, 123_456_789_000

	r.Name, r.Columns = strings.Repeat("n", abi.NameBytesMax), 65_536
	r.HeldOut, r.Refused = 100_000, 10_000
	r.Same.Rows, r.Same.Differ, r.Same.Share = 90_000, 900, 0.99
	r.Reference, r.NumbersReference = report.ReferenceOriginal, report.ReferenceOriginal
	r.Names = []inputs.Names{{Column: "c", Names: make([]string, 10_000)}}
	r.Costs.KeyBytes, r.Costs.UploadBytes, r.Costs.NodeBytes = bytes, bytes, bytes
	r.Costs.RunUS, r.Costs.ProveUS, r.Costs.MemberBytes = 110, 100*day, bytes

	r.All.Numbers = slices.Clone(r.All.Numbers)
	for i := range r.All.Numbers {
		r.All.Numbers[i].Name, r.All.Numbers[i].Largest = strings.Repeat("число ", 40), 123_456_789
	}

	if r.Long != nil {
		long := *r.Long
		long.MemberBytes, long.MemoryBytes = 2*bytes, bytes
		r.Long = &long
	}
	if r.Sealed != nil {
		sealed := *r.Sealed
		sealed.CopyAnswers = 10_000_000
		sealed.Estimates = []report.Estimate{
			{RunUS: 110, UploadBytes: 1_230_000}, {RunUS: 100 * day, UploadBytes: 1_230_000_000_000},
		}
		r.Sealed = &sealed
	}
	return r
}
