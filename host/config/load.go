package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// fileBytesMax bounds the configuration file.
const fileBytesMax = 1 << 20

// DirPrefix begins a path in the file that is relative to the file's own directory. Other relative
// paths begin at the working directory.
const DirPrefix = "${configDir}/"

// Sources lists the sources of settings, lowest precedence first.
type Sources struct {
	// File is the path of the JSON file; "" means none.
	File string
	// Env looks up an environment variable; nil means no environment.
	Env func(name string) (string, bool)
	// Flags maps the keys of the settings that were given as flags to their values.
	Flags map[string]string
}

// Load merges the sources over the defaults and validates the result. Errors wrap
// [ErrConfig].
func Load(src Sources) (Config, error) {
	c := Defaults()
	_, creditGiven := src.Flags["credit"]
	if src.File != "" {
		values, err := readFile(src.File)
		if err != nil {
			return Config{}, err
		}
		creditGiven = creditGiven || values["credit"] != ""
		if err := c.apply(values, "file "+src.File); err != nil {
			return Config{}, err
		}
	}
	if src.Env != nil {
		values := make(map[string]string)
		for _, s := range Settings() {
			if v, ok := src.Env(s.Env()); ok {
				values[s.Key] = v
			}
		}
		creditGiven = creditGiven || values["credit"] != ""
		if err := c.apply(values, "environment"); err != nil {
			return Config{}, err
		}
	}
	if err := c.apply(src.Flags, "flags"); err != nil {
		return Config{}, err
	}

	if !c.VendorAddress.IsZero() {
		c.applyVendor(creditGiven)
	}
	return c, c.Validate()
}

// applyVendor adds the vendor to the admins and the authors of seals, and sets its defaults.
func (c *Config) applyVendor(creditGiven bool) {
	for _, list := range []*[]abi.Address{&c.Admins, &c.SealsOf} {
		if !slices.Contains(*list, c.VendorAddress) {
			*list = append(*list, c.VendorAddress)
		}
	}

	if !creditGiven {
		c.Credit = vendorCredit
	}
	if c.Account.IsZero() {
		c.Account = c.VendorAddress
	}
}

// apply sets what the values say, in the order of the table.
func (c *Config) apply(values map[string]string, source string) error {
	known := 0
	for _, s := range Settings() {
		v, ok := values[s.Key]
		if !ok {
			continue
		}
		known++
		if err := s.set(c, v); err != nil {
			return fmt.Errorf("%w: %s: %s: %w", ErrConfig, source, s.Key, err)
		}
	}
	if known != len(values) {
		return fmt.Errorf("%w: %s: unknown setting %s; valid settings are %s", ErrConfig, source,
			unknownKey(values), strings.Join(keys(), ", "))
	}
	return nil
}

// unknownKey names the unknown key that comes first in the alphabet.
func unknownKey(values map[string]string) string {
	all := keys()
	first := ""
	for k := range values {
		unknown := true
		for _, known := range all {
			unknown = unknown && k != known
		}
		if unknown && (first == "" || k < first) {
			first = k
		}
	}
	return fmt.Sprintf("%.40q", first)
}

func keys() []string {
	settings := Settings()
	list := make([]string, len(settings))
	for i, s := range settings {
		list[i] = s.Key
	}
	return list
}

func readFile(path string) (map[string]string, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	data, err := io.ReadAll(io.LimitReader(f, fileBytesMax+1))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	if len(data) > fileBytesMax {
		return nil, fmt.Errorf("%w: file %s is larger than %d bytes", ErrConfig, path, fileBytesMax)
	}
	text, err := ingest.Text(data)
	if err != nil {
		return nil, fmt.Errorf("%w: file %s: %w", ErrConfig, path, err)
	}
	values, err := parseFile(text)
	if err != nil {
		return nil, fmt.Errorf("%w: file %s: %w", ErrConfig, path, err)
	}

	for key, value := range values {
		if relative, ok := strings.CutPrefix(value, DirPrefix); ok {
			values[key] = filepath.Join(filepath.Dir(path), relative)
		}
	}
	return values, nil
}

// parseFile reads one JSON object of strings, numbers, booleans and arrays of strings.
func parseFile(text string) (map[string]string, error) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return nil, errors.New("expected a single JSON object")
	}
	values := make(map[string]string)
	for d.More() {
		t, err := d.Token()
		key, ok := t.(string)
		if err != nil || !ok {
			return nil, errors.New("expected a single JSON object")
		}
		if _, twice := values[key]; twice {
			return nil, fmt.Errorf("duplicate key %.40q", key)
		}
		if values[key], err = parseValue(d); err != nil {
			return nil, fmt.Errorf("%.40q: %w", key, err)
		}
	}
	if _, err := d.Token(); err != nil {
		return nil, errors.New("expected a single JSON object")
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("unexpected data after the JSON object")
	}
	return values, nil
}

func parseValue(d *json.Decoder) (string, error) {
	t, err := d.Token()
	if err != nil {
		return "", errors.New("malformed value")
	}
	switch v := t.(type) {
	case string:
		return v, nil
	case json.Number:
		return v.String(), nil
	case bool:
		return fmt.Sprint(v), nil
	case json.Delim:
		if v == '[' {
			return parseList(d)
		}
	}
	return "", errors.New("value must be a string, number, boolean or array of strings")
}

func parseList(d *json.Decoder) (string, error) {
	var list []string
	for d.More() {
		t, err := d.Token()
		s, ok := t.(string)
		if err != nil || !ok || strings.Contains(s, ",") {
			return "", errors.New("array elements must be strings without commas")
		}
		list = append(list, s)
	}
	if _, err := d.Token(); err != nil {
		return "", errors.New("unterminated array")
	}
	return strings.Join(list, ","), nil
}
