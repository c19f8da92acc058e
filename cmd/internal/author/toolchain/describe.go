package toolchain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// Describe documents a Brain's request and answer for its users, with an example. words holds the
// display texts in their language.
func Describe(m *abi.Manifest, words about.Words) (string, error) {
	form := sampleForm{1, 3}
	if m.IsSealed() { // it was imported, and may need every column
		form.keys = math.MaxInt
	}
	example, err := json.Marshal(form.request(m, m.Combinations()[0], words.Inputs))
	if err != nil {
		return "", fmt.Errorf("describe %s: %w", m.Name, err)
	}
	var b strings.Builder
	line := func(label, text string) { fmt.Fprintf(&b, "  %-8s %s\n", label, text) }
	if words.Title == m.Name {
		fmt.Fprintf(&b, "%s %s: %s\n", m.Name, m.Version, words.Summary)
	} else {
		fmt.Fprintf(&b, "%s %s: %s\n", m.Name, m.Version, words.Title)
		line("about", words.Summary)
	}
	if words.NotFor != "" {
		line("limits", words.NotFor)
	}
	for _, f := range m.Request {
		line("request", describeField(f, words.Inputs))
		describeKeys(&b, f, words.Inputs)
	}
	if words.WarnMissing {
		line("missing", "the model accepts missing values in some or all inputs, with a notice")
	}
	line("answers", describeAnswer(m, words))
	if m.NeedsRerun() && !m.IsSealed() {
		line("check", rerunText)
	}
	line("example", string(example))
	if len(words.Languages) > 0 {
		line("texts", strings.Join(words.Languages, ", "))
	}
	return b.String(), nil
}

// describeField describes a field's accepted values and display name.
func describeField(f abi.Field, words map[string]about.Input) string {
	text := fmt.Sprintf("%s: %s", f.Name, f.Type)
	switch f.Type {
	case abi.FieldText:
		if words[f.Name].Image != nil {
			text = f.Name + ": picture, a PNG, JPEG or PGM file of any size: cerberus ask BRAIN @FILE"
		} else {
			text += fmt.Sprintf(" of at most %d bytes", f.MaxBytes)
		}
	case abi.FieldEnum:
		text += " of " + strings.Join(f.Values, ", ")
	case abi.FieldNumbers:
		if !keysHaveWords(f, words) {
			text += " " + listKeys(f)
		}
	case abi.FieldArray:
		text += fmt.Sprintf(" of %d numbers", f.Length)
	case abi.FieldBoolean:
		text += ", true or false"
	case abi.FieldNumber:
	}
	if f.Optional {
		text += ", optional"
	}
	if f.Public {
		text += ", PUBLIC: it leaves the client's machine in clear"
	}
	if in := describeInput(f.Name, words[f.Name]); in != "" {
		text += "\n           " + in
	}
	return text
}

// listKeys lists the keys of a numbers field in one line.
func listKeys(f abi.Field) string {
	var lists []string
	for _, value := range slices.Sorted(maps.Keys(f.Keys)) {
		list := strings.Join(f.Keys[value], ", ")
		if value != "" {
			list = "for " + value + " " + list
		}
		lists = append(lists, list)
	}
	return strings.Join(lists, "; ")
}

func keysHaveWords(f abi.Field, words map[string]about.Input) bool {
	for _, keys := range f.Keys {
		if slices.ContainsFunc(keys, func(key string) bool {
			return describeInput(key, words[key]) != ""
		}) {
			return true
		}
	}
	return false
}

// describeKeys gives each key of a numbers field a line, if the keys have display texts.
func describeKeys(b *strings.Builder, f abi.Field, words map[string]about.Input) {
	if !keysHaveWords(f, words) {
		return
	}
	for _, value := range slices.Sorted(maps.Keys(f.Keys)) {
		if value != "" {
			fmt.Fprintf(b, "           for %s\n", beside(value, words[f.KeysBy].Values[value]))
		}
		width := 0
		for _, key := range f.Keys[value] {
			width = max(width, len(key))
		}
		for _, key := range f.Keys[value] {
			line := fmt.Sprintf("             %-*s  %s", width, key, describeInput(key, words[key]))
			b.WriteString(strings.TrimRight(line, " ") + "\n")
		}
	}
}

// describeInput describes an input with its display texts, or returns "" if it has none.
func describeInput(name string, in about.Input) string {
	var text string
	if in.Label != name {
		text = in.Label
	}
	quantity := in.Unit
	if len(in.Values) == 0 { // codes are listed below
		quantity = strings.TrimSpace(in.Limits() + " " + in.Unit)
	}
	if in.Whole {
		quantity = strings.TrimSuffix("whole, "+quantity, ", ")
	}
	if quantity != "" {
		text += " (" + quantity + ")"
	}
	var values []string
	for _, v := range slices.SortedFunc(maps.Keys(in.Values), byNumber) {
		if in.Values[v] != v {
			values = append(values, v+" = "+in.Values[v])
		}
	}
	for _, more := range []string{strings.Join(values, ", "), in.Help} {
		if more != "" {
			text += "; " + more
		}
	}
	return strings.TrimLeft(text, " ;")
}

// byNumber orders codes numerically, and other values alphabetically.
func byNumber(a, b string) int {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	if errX != nil || errY != nil {
		return strings.Compare(a, b)
	}
	return cmp.Compare(x, y)
}

// beside joins a name and its display name.
func beside(name, words string) string {
	if words == "" || words == name {
		return name
	}
	return name + " (" + words + ")"
}
