package convert

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
)

// fileBytesMax bounds a configuration file, of which tokenizer.json is the largest.
const fileBytesMax = 64 << 20

// refusef returns an error that wraps [ErrModel].
func refusef(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrModel, fmt.Errorf(format, args...))
}

// readText returns a UTF-8 file without its byte order mark.
func readText(fsys fs.FS, name string) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, fileBytesMax+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > fileBytesMax:
		return nil, refusef("%s is larger than %d MiB", name, fileBytesMax>>20)
	case !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0:
		return nil, refusef("%s is not UTF-8 text: save it as UTF-8", name)
	}
	return bytes.TrimPrefix(text, []byte("\ufeff")), nil
}

// readJSON decodes a file into v. It reports false, and no error, if the file does not exist.
func readJSON(fsys fs.FS, name string, v any) (found bool, err error) {
	text, err := readText(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	err = json.Unmarshal(text, v)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		line := 1 + bytes.Count(text[:min(syntax.Offset, int64(len(text)))], []byte("\n"))
		return false, refusef("%s is not valid JSON: line %d: %w", name, line, err)
	}
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return false, refusef("%s has an unexpected JSON %s", name, mismatch.Value)
	}
	return err == nil, err
}

// settings reads the members of a JSON object. A member that is null counts as absent. After a
// problem, getters return usable values, and err reports the first problem.
type settings struct {
	// prefix locates the object in error messages.
	prefix  string
	members map[string]json.RawMessage
	// read holds the keys that were asked for.
	read  map[string]bool
	first *error
}

// readSettings reads a file that holds an object. If the file does not exist, members is nil.
func readSettings(fsys fs.FS, name string) settings {
	s := settings{prefix: name + ": ", read: map[string]bool{}, first: new(error)}
	_, *s.first = readJSON(fsys, name, &s.members)
	return s
}

func (s settings) err() error { return *s.first }

func (s settings) has(key string) bool {
	s.read[key] = true
	raw, ok := s.members[key]
	return ok && string(raw) != "null"
}

// refusef records that the value of key cannot be imported.
func (s settings) refusef(key, format string, args ...any) {
	if *s.first != nil {
		return
	}
	var value bytes.Buffer
	if json.Compact(&value, s.members[key]) != nil {
		value.WriteString("missing")
	}
	*s.first = refusef("%s%s is %s: %s", s.prefix, abi.Printable(key, 80),
		abi.Printable(value.String(), 80), fmt.Sprintf(format, args...))
}

// get returns the value of key, or fallback if it is absent.
func get[T any](s settings, key string, fallback T) T {
	if !s.has(key) {
		return fallback
	}
	var v T
	if err := json.Unmarshal(s.members[key], &v); err != nil {
		s.refusef(key, "expected %s", map[reflect.Kind]string{
			reflect.Bool: "true or false", reflect.Int: "an integer", reflect.Float64: "a number",
			reflect.String: "a string", reflect.Slice: "a list of names", reflect.Map: "an object",
		}[reflect.TypeFor[T]().Kind()])
		return fallback
	}
	return v
}

// require refuses any other value of key than want, which is also its default.
func require[T comparable](s settings, key string, want T, feature string) {
	if get(s, key, want) != want {
		s.refusef(key, "%s is not supported", feature)
	}
}

// forbid refuses any value of key.
func (s settings) forbid(key, feature string) {
	if s.has(key) {
		s.refusef(key, "%s is not supported", feature)
	}
}

// count returns an integer from 1 to limit. With a fallback of 0, the key is required.
func (s settings) count(key string, fallback, limit int) int {
	n := get(s, key, fallback)
	if n < 1 || n > limit {
		s.refusef(key, "expected an integer from 1 to %d", limit)
		return 1
	}
	return n
}

// number returns a number from low to high.
func (s settings) number(key string, fallback, low, high float64) float64 {
	v := get(s, key, fallback)
	if v < low || v > high {
		s.refusef(key, "expected a number from %g to %g", low, high)
		return high
	}
	return v
}

// object returns the settings of a nested object, which share the first problem with s.
func (s settings) object(key string) settings {
	members := get[map[string]json.RawMessage](s, key, nil)
	return settings{s.prefix + key + ".", members, map[string]bool{}, s.first}
}

// tokenIDs returns a member that is one token or a list of tokens.
func (s settings) tokenIDs(key string, vocabulary int) []int {
	var ids []int
	if s.has(key) && json.Unmarshal(s.members[key], &ids) != nil {
		ids = []int{get(s, key, 0)}
	}
	for _, id := range ids {
		if id < 0 || id >= vocabulary {
			s.refusef(key, "the model's tokens are 0 to %d", vocabulary-1)
			return nil
		}
	}
	return ids
}

func (s settings) keys() []string { return slices.Sorted(maps.Keys(s.members)) }

// refuseRest refuses every member that was not read, unless it is empty or matches a pattern.
func (s settings) refuseRest(patterns string) {
	for _, key := range s.keys() {
		empty := slices.Contains([]string{"null", "{}", "[]"}, string(s.members[key]))
		if !s.read[key] && !empty && !matches(patterns, key) {
			s.refusef(key, "this setting is not supported; if it does not affect the results, remove it "+
				"in a copy of the model's directory")
		}
	}
}

// matches reports whether name matches one of the space-separated patterns of [path.Match].
func matches(patterns, name string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		ok, _ := path.Match(pattern, name)
		return ok
	})
}
