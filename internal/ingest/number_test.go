package ingest_test

import (
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func TestNumbers(t *testing.T) {
	for _, c := range []struct {
		text    string
		decimal ingest.Decimal
		want    float64
	}{
		{"12", 0, 12},
		{" -0.5 ", 0, -0.5},
		{"+7", 0, 7},
		{".5", 0, 0.5},
		{"5.", 0, 5},
		{"0,123", 0, 0.123},
		{"12,5", 0, 12.5},
		{"1234,567", 0, 1234.567},
		{"1.234,5", 0, 1234.5},
		{"1,234.5", 0, 1234.5},
		{"1,234,567", 0, 1234567},
		{"1.234.567,25", 0, 1234567.25},
		{"1 234", 0, 1234},
		{"1\u202f234,5", 0, 1234.5},
		{"1'234.567", 0, 1234.567},
		{"−3", 0, -3},
		{"１２．５", 0, 12.5},
		{"1.234e2", 0, 123.4},
		{"2E-3", 0, 0.002},
		{"1,234", ',', 1.234},
		{"1,234", '.', 1234},
		{"1.234", '.', 1.234},
		{"1.234", ',', 1234},
		{"007", 0, 7},
	} {
		if got, err := ingest.Number(c.text, c.decimal); err != nil || got != c.want {
			t.Errorf("%q (%q): %v, %v, want %v", c.text, c.decimal, got, err, c.want)
		}
	}
	for text, problem := range map[string]string{
		"1,234": "1234 or 1.234", "-12.345": "12345 or 12.345",
		"": "not a number", "67 years": "not a number", "1,23,4": "not a number", "12%": "not a number",
		"1.2.3": "not a number", "1,23.4": "not a number", "1.234,567.8": "not a number",
		"1 23": "not a number", "0x10": "not a number", "1_000": "not a number", "Inf": "not a number",
		".": "not a number", "5-": "not a number", "1e999": "too large", "²": "not a number",
		"1,234 567": "not a number",
	} {
		if got, err := ingest.Number(text, 0); err == nil || !strings.Contains(err.Error(), problem) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]ingest.Decimal{
		"1,5": ',', "1.5": '.', "1,234": 0, "1,234.5": '.', "1.234.567": ',', "12": 0, "x": 0,
	} {
		if got := ingest.DecimalOf(text); got != want {
			t.Errorf("%q shows %q", text, got)
		}
	}
}

func FuzzNumber(f *testing.F) {
	for _, text := range []string{"1,234.5", "−1 234,5e-3", "１", ".,", "1,234"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, decimal := range []ingest.Decimal{0, '.', ','} {
			if v, err := ingest.Number(text, decimal); err == nil && (math.IsNaN(v) || math.IsInf(v, 0)) {
				t.Errorf("%q is %v", text, v)
			}
		}
	})
}
