package importer

import (
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/pmml"
	"github.com/cerberus-host/cerberus/cmd/internal/author/rules"
)

// additiveBytesMax bounds the file of an additive model.
const additiveBytesMax = 64 << 20

// An additiveReader parses one format of additive models. It clears an option that it has used up.
type additiveReader func(raw []byte, o *Options) (*additive.Model, error)

// IsAdditive reports whether a file is a table of bins, a rules file or PMML. Such a model needs no
// [Options.Data].
func IsAdditive(path string) bool { return additiveReaderOf(path) != nil }

// additiveReaderOf returns the reader for a file, or nil if it holds no additive model.
func additiveReaderOf(path string) additiveReader {
	head := headOf(path)
	has := func(pattern string) bool { return regexp.MustCompile(`(?s)` + pattern).Match(head) }
	extension := strings.ToLower(filepath.Ext(path))

	// An ONNX file may have any name, and begins with the tag of its version.
	switch {
	case head == nil || extension == ".onnx" || has(`^\x08`):
		return nil
	case has(`^\{"additive"`):
		return func(raw []byte, _ *Options) (*additive.Model, error) { return additive.Parse(raw) }
	case has(`^\x{FEFF}?\s*\{.*"rules"\s*:`):
		return func(raw []byte, _ *Options) (*additive.Model, error) { return rules.Additive(raw) }
	case extension == ".pmml" || extension == ".xml" || has(`^\x{FEFF}?\s*(<.*)?<(\w+:)?PMML`):
		return func(raw []byte, _ *Options) (*additive.Model, error) { return pmml.Read(raw) }
	case slices.Contains(strings.Fields(".csv .tsv .txt .xlsx .xlsm .xls .ods"), extension):
		return readTariff
	}
	return nil
}

// read returns the model in the file of the options.
func (parse additiveReader) read(o *Options) (*additive.Model, error) {
	raw, err := readBounded(o.Model, additiveBytesMax)
	if err != nil {
		return nil, err
	}

	m, err := parse(raw, o)
	if err != nil && !errors.Is(err, ErrModel) {
		return nil, Problem{What: filepath.Base(o.Model) + ": " + err.Error()}
	}
	return m, err
}
