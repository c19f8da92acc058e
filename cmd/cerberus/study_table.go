package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/study"
)

// studyTableFlags are the flags of the study commands that read a table.
type studyTableFlags struct{ encoding, sheet, decimal string }

func (f *studyTableFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.decimal, "decimal", "",
		"decimal separator, \".\" or \",\" (default: detected)")
	addFileFlags(c, &f.encoding, &f.sheet)
}

func (f *studyTableFlags) options() (study.ReadOptions, error) {
	o := study.ReadOptions{Encoding: f.encoding, Sheet: f.sheet}
	switch f.decimal {
	case "":
	case ".", ",":
		o.Decimal = ingest.Decimal(f.decimal[0])
	default:
		return o, usagef("--decimal %.20q: give \".\" or \",\"", f.decimal)
	}
	return o, nil
}

// read reads a site's table for a study.
func (f *studyTableFlags) read(s *study.Study, path string) (*study.Table, error) {
	o, err := f.options()
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, usageError{err}
	}
	defer func() { _ = file.Close() }() // nothing was written
	t, err := s.ReadTable(file, o)
	if err != nil {
		return nil, usagef("%s: %w", path, err)
	}
	return t, nil
}

// readStudy reads a study file.
func readStudy(path string) (*study.Study, error) { return readStudyWith(study.Parse, path) }

func readStudyWith(parse func([]byte) (*study.Study, error), path string) (*study.Study, error) {
	file, err := readFile(path, study.FileBytesMax)
	if err != nil {
		return nil, err
	}
	s, err := parse(file)
	if err != nil {
		return nil, usagef("%s: %w", path, err)
	}
	return s, nil
}
