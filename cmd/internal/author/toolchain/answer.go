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
// numbers and the vectors. Those that the manifest names are shown with their units, and those in
// errs with their errors.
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
			value = significant(n.Value, digitsOf(m, n.Value, errs[n.Name]))
			_, unit = words.Quantity(n.Name)
		}

		// The error must also hold for the digits that are shown.
		if bound, known := errs[n.Name]; known {
			shown, _ := strconv.ParseFloat(value, 64) // It was formatted above.
			value += " ± " + display.Bound(bound+math.Abs(shown-n.Value))
		}
		parts = append(parts, strings.TrimSpace(n.Name+" "+value+" "+unit))
	}
	for _, v := range a.Vectors {
		parts = append(parts, vectorText(m, words, v, errs))
	}
	return strings.Join(parts, "  ")
}

func vectorText(
	m *abi.Manifest, words about.Words, v hostcall.Vector, errs map[string]float64,
) string {
	bound, known := errs[v.Name]

	// The error must also hold for the digits that are shown.
	var rounding float64
	text := v.Name + " " + display.Vector(v.Values, func(value float64) string {
		digits := significant(value, digitsOf(m, value, bound))
		shown, _ := strconv.ParseFloat(digits, 64) // It was just formatted.
		rounding = max(rounding, math.Abs(shown-value))
		return digits
	})
	if known {
		text += " ± " + display.Bound(bound+rounding)
	}

	_, unit := words.Quantity(v.Name)
	text = strings.TrimSpace(text + " " + unit)
	if len(v.Values) > display.ElementsShownMax {
		text += fmt.Sprintf(" (%d numbers; --json has all)", len(v.Values))
	}
	return text
}

// digitsOf returns the significant digits that are shown of a number. If the Brain states its own
// errors, they suffice to add at most a hundredth to the number's, which its author has limited.
func digitsOf(m *abi.Manifest, v, bound float64) int {
	const usual, most = 6, 15

	if m.Answer.Errors == "" || !(bound > 0) || v == 0 {
		return usual
	}

	needed := math.Floor(math.Log10(math.Abs(v))) - math.Floor(math.Log10(bound/50)) + 1
	return int(min(max(needed, usual), most))
}

// significant writes a number with some significant digits, and without an exponent.
func significant(v float64, digits int) string {
	short, err := strconv.ParseFloat(strconv.FormatFloat(v, 'e', digits-1, 64), 64)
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
		if length := m.Answer.Lengths[name]; length > 0 {
			text = fmt.Sprintf("the vector %s of %d numbers", beside(name, label), length)
		}
		if unit != "" {
			text += " in " + unit
		}
		answers = append(answers, text)
	}
	return strings.Join(answers, ", ")
}
