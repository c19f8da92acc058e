package toolchain

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// AnswerText formats an answer on one line: the label followed by note, or the text, and then the
// numbers. Numbers that the manifest names are shown with their units, and those in errs with their
// errors.
func AnswerText(
	m *abi.Manifest, words about.Words, a hostcall.Answer, errs map[string]float64, note string,
) string {
	var parts []string
	if first := a.Label + note + a.Text; first != "" {
		parts = append(parts, first)
	}

	for _, n := range a.Numbers {
		value, unit := fmt.Sprintf("%.3f", n.Value), ""
		if slices.Contains(m.Answer.Numbers, n.Name) {
			value = sixDigits(n.Value)
			_, unit = words.Quantity(n.Name)
		}

		// The error must also hold for the digits that are shown.
		if bound, known := errs[n.Name]; known {
			shown, _ := strconv.ParseFloat(value, 64) // It was formatted above.
			value += " ± " + display.Bound(bound+math.Abs(shown-n.Value))
		}
		parts = append(parts, strings.TrimSpace(n.Name+" "+value+" "+unit))
	}
	return strings.Join(parts, "  ")
}

// sixDigits writes a number with six significant digits, and without an exponent.
func sixDigits(v float64) string {
	short, err := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 5, 64), 64)
	if err != nil || v == math.Round(v) { // An integer keeps all its digits.
		short = v
	}
	return strconv.FormatFloat(short, 'f', -1, 64)
}

// describeAnswer describes a Brain's answer, with its display names.
func describeAnswer(m *abi.Manifest, words about.Words) string {
	switch m.Task {
	case abi.TaskChat:
		return "the next message of a conversation"
	case abi.TaskEmbed:
		return fmt.Sprintf("a vector of %d numbers", m.Outputs[0].Length)
	}
	var answers []string
	for _, label := range m.Answer.Labels {
		answers = append(answers, beside(label, words.Named(label)))
	}
	if m.Answer.MaxBytes > 0 {
		answers = append(answers, fmt.Sprintf("text of at most %d bytes", m.Answer.MaxBytes))
	}
	for _, name := range m.Answer.Numbers {
		label, unit := words.Quantity(name)
		text := "the number " + beside(name, label)
		if unit != "" {
			text += " in " + unit
		}
		answers = append(answers, text)
	}
	return strings.Join(answers, ", ")
}
