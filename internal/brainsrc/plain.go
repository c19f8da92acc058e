package brainsrc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// numberTypes are the types of a tensor as other programs call them. Floating-point numbers go
// through the integers of their size: [Brain.quantise] turns them into what the manifest then says.
var numberTypes = map[string]abi.NumberType{ //nolint:gochecknoglobals // a table
	"int8": abi.Int8, "int16": abi.Int16, "int32": abi.Int32, "int64": abi.Int64,
	"f32": abi.Int32, "float32": abi.Int32, "f64": abi.Int64, "float64": abi.Int64,
}

// findings are what a manifest has that a module's cannot say.
type findings struct {
	// floats has the numbers of the tensors whose weights are floating-point numbers.
	floats map[int]bool
	notes  []string
	// warnings name the members that are repeated.
	warnings []string
}

// boundPath is where a number may have a fraction: the next whole number bounds as much.
var boundPath = regexp.MustCompile(`^(?i:inputs|outputs)\[\d+\]\.(?i:bound)$`)

var typePath = regexp.MustCompile(`^(?i:model\.tensors)\[(\d+)\]\.(?i:type)$`)

// plainForm returns the manifest as [abi.ParseManifestSource] reads it, with each line where it
// was. What is no JSON it leaves to that function, which says why.
func plainForm(manifest []byte) ([]byte, findings, error) {
	found := findings{floats: make(map[int]bool)}
	var out bytes.Buffer
	w := walker{decoder: json.NewDecoder(bytes.NewReader(manifest))}
	w.decoder.UseNumber()
	written := 0
	replace := func(old, plain string) {
		end := int(w.decoder.InputOffset())
		if end < len(old) || string(manifest[end-len(old):end]) != old {
			return // written with escapes, which no number type has
		}
		out.Write(manifest[written : end-len(old)])
		out.WriteString(plain)
		written = end
	}
	for w.next() {
		switch value := w.value.(type) {
		case json.Number:
			whole, err := found.whole(w.path(), value)
			if err != nil {
				return nil, found, lineError(manifest, w.decoder.InputOffset(), "%w", err)
			}
			replace(value.String(), whole)
		case string:
			at := typePath.FindStringSubmatch(w.path())
			if at == nil {
				continue
			}
			i, _ := strconv.Atoi(at[1]) // it is digits, and few
			found.floats[i] = strings.HasPrefix(value, "f")
			switch known := numberTypes[value]; {
			case known != "":
				replace(strconv.Quote(value), strconv.Quote(string(known)))
			case abi.NumberType(value).Size() == 0:
				return nil, found, lineError(manifest, w.decoder.InputOffset(),
					"%s %.80q is not one of i8, i16, i32, i64, f32, f64", w.path(), value)
			}
		}
	}
	for i, float := range found.floats {
		if !float {
			delete(found.floats, i)
		}
	}
	for _, r := range w.repeated {
		line := 1 + bytes.Count(manifest[:r.offset], []byte("\n"))
		found.warnings = append(found.warnings, fmt.Sprintf("line %d of the manifest repeats %.80q, and "+
			"overrides the earlier value; remove one", line, r.path))
	}
	out.Write(manifest[written:])
	return out.Bytes(), found, nil
}

func lineError(manifest []byte, offset int64, format string, args ...any) error {
	line := 1 + bytes.Count(manifest[:offset], []byte("\n"))
	return fmt.Errorf("%w: line %d: %w", abi.ErrManifest, line, fmt.Errorf(format, args...))
}

// whole writes a number of the manifest as a whole one.
func (f *findings) whole(path string, n json.Number) (string, error) {
	if _, err := strconv.ParseInt(n.String(), 10, 64); err == nil {
		return n.String(), nil
	}
	const exact = 1 << 53 // beyond, not every whole number is one
	v, err := n.Float64()
	up := math.Ceil(v)
	switch {
	case err != nil || math.Abs(v) > exact:
		return "", fmt.Errorf("%s is %.40s, which is too large", path, n)
	case v != up && !boundPath.MatchString(path):
		return "", fmt.Errorf("%s must be an integer, got %.40s", path, n)
	case v != up:
		f.notes = append(f.notes, fmt.Sprintf("%s is %.40s: the module has %.0f, the next whole number",
			path, n, up))
	}
	return strconv.FormatInt(int64(up), 10), nil
}

// walker gives the values of a JSON document that are neither objects nor lists, one after another.
type walker struct {
	decoder *json.Decoder
	value   json.Token
	open    []container
	// repeated has the first members whose names their objects already had.
	repeated []member
}

// repeatedMax bounds the repeated members that are reported.
const repeatedMax = 20

// A member is the name of a value, and the offset at which that name ends.
type member struct {
	path   string
	offset int64
}

// container is an object or a list that the walker is in.
type container struct {
	object bool
	// name is that of the object's present member; named tells that its value comes next.
	name  string
	named bool
	// index is that of the list's present value.
	index int
	// seen has the names of the object's members so far.
	seen map[string]bool
}

// next goes to the next value. It returns false at the end, and where the document is no JSON.
func (w *walker) next() bool {
	for {
		token, err := w.decoder.Token()
		if err != nil {
			return false
		}
		if token == json.Delim('}') || token == json.Delim(']') {
			w.open = w.open[:len(w.open)-1]
			continue
		}
		if len(w.open) > 0 {
			at := &w.open[len(w.open)-1]
			if at.object && !at.named {
				at.name, at.named = fmt.Sprint(token), true
				w.noteName()
				continue
			}
			at.named = false
			at.index++
		}
		switch token {
		case json.Delim('{'):
			w.open = append(w.open, container{object: true, seen: make(map[string]bool)})
		case json.Delim('['):
			w.open = append(w.open, container{index: -1})
		default:
			w.value = token
			return true
		}
	}
}

// noteName records the name of the present member. Package json ignores the case of a field's name,
// but not that of a map's key.
func (w *walker) noteName() {
	at := &w.open[len(w.open)-1]
	name := at.name

	maps := []string{"keys", "when", "label_sets"}
	if len(w.open) < 2 || !slices.Contains(maps, strings.ToLower(w.open[len(w.open)-2].name)) {
		name = strings.ToLower(name)
	}

	if at.seen[name] && len(w.repeated) < repeatedMax {
		w.repeated = append(w.repeated, member{w.path(), w.decoder.InputOffset()})
	}
	at.seen[name] = true
}

// path says where the present value is, such as inputs[0].bound.
func (w *walker) path() string {
	var path strings.Builder
	for _, at := range w.open {
		if at.object {
			path.WriteString("." + at.name)
		} else {
			fmt.Fprintf(&path, "[%d]", at.index)
		}
	}
	return strings.TrimPrefix(path.String(), ".")
}
