// Package build builds a sealed list from tables or files of lines, as `cerberus seal build`
// does. It finds the columns, manages the author's secret key and the edition's number, and words
// the advice on the result. Package list has the format.
package build

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// Config describes a build.
type Config struct {
	// Name is the list's name, Out its file, and Home the directory of the author's keys.
	Name, Out, Home string
	// Title and Source are those of [list.Header]. If empty, they are taken from the replaced file.
	Title, Source string
	// Keys and Values name the columns of tables. "a+b" joins two columns, a key "a,b" lists both, and
	// "FILE:a" applies to one file. Without Keys, each line is a key with the rule Lines. An empty
	// rule is that of the previous edition, or is inferred from the files.
	Keys   []list.Column
	Values []string
	Lines  list.Rule
	// Columns has the columns of the keys and values that have other public names.
	Columns map[string]string
	// NoHeader names the columns by their numbers.
	NoHeader bool
	// Empty has further marks of empty cells, and Split the characters between several keys in a cell.
	Empty []string
	Split string
	// Encoding and Sheet are those of package ingest.
	Encoding, Sheet string
	// ValueBytes and Progress are those of [list.Options].
	ValueBytes int
	Progress   func(done, total int, phase string)
	// SkipInvalid leaves out invalid rows instead of failing at the first.
	SkipInvalid bool
	// NewKey replaces the secret key before it expires.
	NewKey bool
	Now    time.Time
}

// Validate returns an error if no list can be built with this configuration.
func (c *Config) Validate() error {
	o := c.options()
	o.Keys = slices.Clone(o.Keys)
	if len(o.Keys) == 0 {
		o.Keys = []list.Column{{Name: "key"}}
	}
	for i := range o.Keys {
		o.Keys[i].Rule = cmp.Or(o.Keys[i].Rule, list.Exact)
	}
	return o.Validate()
}

func (c *Config) options() list.Options {
	return list.Options{
		Name: c.Name, Title: c.Title, Source: c.Source, Keys: c.Keys, Values: c.Values,
		ValueBytes: c.ValueBytes, Progress: c.Progress,
	}
}

// Built is the result of a build.
type Built struct {
	*list.Report
	// NewKey reports that this edition is the first of its secret key. Builds from KeyExpires on
	// replace the key.
	NewKey     bool
	KeyExpires time.Time
	// Skipped counts the invalid rows that were left out.
	Skipped int
	// FirstKeys has the first keys of each file as they were read. Found counts the sampled entries
	// that the finished list answered as listed.
	FirstKeys [][]string
	Found     int
	// Notices are warnings and advice for the author.
	Notices []string
}

// Build reads at least one file, and writes the next edition of the list.
func Build(ctx context.Context, files []File, c Config) (*Built, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	last, err := lastEdition(c.Out, c.Name)
	if err != nil {
		return nil, err
	}
	built := new(Built)
	key, err := built.chooseKey(&c)
	if err != nil {
		return nil, err
	}
	c.Keys, c.Values = slices.Clone(c.Keys), slices.Clone(c.Values)
	c.Title, c.Source = cmp.Or(c.Title, last.Title), cmp.Or(c.Source, last.Source)
	s := &source{Config: &c, previous: slices.Concat(last.Keys, key.Columns), stride: 1}
	s.released = key.Edition > 0 && len(s.previous) == 0
	for _, f := range files {
		s.inputs = append(s.inputs, &input{File: f})
	}
	if err := s.plan(); err != nil {
		return nil, err
	}
	key.Edition, key.Columns = max(key.Edition, last.Edition)+1, c.Keys
	o := c.options()
	o.Key, o.Edition, o.Invalid = key.Key, key.Edition, s.invalid
	built.Report, err = list.Build(ctx, c.Out, s.entries, o)
	if errors.Is(err, list.ErrEmpty) && s.skipped > 0 {
		return nil, fmt.Errorf("%w: all rows are invalid, such as %w", err, s.examples[0].err)
	}
	if err != nil {
		return nil, err
	}
	// The old key stays until now, so that a failed build leaves the last edition usable.
	if err := key.Save(c.Home, c.Name); err != nil {
		return nil, err
	}
	if built.Found, err = s.askBack(key.Key, built.Bytes); err != nil {
		return nil, err
	}
	built.Skipped, built.FirstKeys = s.skipped, s.first
	if now := built.Header.Rules(); last.Edition > 0 && last.Rules() != now {
		built.Notices = append(built.Notices, fmt.Sprintf("the previous edition used the key %s, and "+
			"this one uses %s: clients will get other answers, and spend quota again", last.Rules(), now))
	}
	built.Notices = append(append(built.Notices, s.notices()...), advice(built.Report)...)
	return built, nil
}

// lastEdition returns the header in the file that the build replaces, or a zero one. A file that is
// not a list is an error, so that it is not overwritten.
func lastEdition(path, name string) (*list.Header, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return new(list.Header), nil
	}
	if err != nil {
		return nil, fmt.Errorf("open the existing list: %w", err)
	}
	defer func() { _ = f.Close() }()
	head := make([]byte, 64)
	if n, _ := f.ReadAt(head, 0); !list.IsFile(head[:n]) {
		return nil, fmt.Errorf("%s exists and is not a list: choose another file with -o", path)
	}
	if info, err := f.Stat(); err == nil {
		if old, err := list.OpenFile(f, info.Size()); err == nil && old.Header.Name == name {
			return old.Header, nil
		}
	}
	return new(list.Header), nil // a corrupt list is rebuilt
}

// chooseKey returns the stored key of the list, or a new one.
func (b *Built) chooseKey(c *Config) (*list.StoredKey, error) {
	key, err := list.ReadKey(c.Home, c.Name)
	switch {
	case errors.Is(err, list.ErrNoKey):
		// Saving the first key at once finds an unusable store before the long part of the build.
		key = &list.StoredKey{Key: list.NewSecretKey(), Created: c.Now}
		err = key.Save(c.Home, c.Name)
	case err == nil && (c.NewKey || key.Expired(c.Now)):
		key.Key, key.Created, b.NewKey = list.NewSecretKey(), c.Now, true
		b.Notices = append(b.Notices, "the secret key is new: once this edition is published, quotas "+
			"start again and clients must ask about all their keys again")
	}
	if err != nil {
		return nil, err
	}
	b.NewKey = b.NewKey || key.Edition == 0
	b.KeyExpires = key.Created.Add(list.KeyLifetime)
	return key, nil
}

// advice returns the warnings about a finished list.
func advice(r *list.Report) (notices []string) {
	h := r.Header
	if r.Crowded > 0 {
		notices = append(notices, fmt.Sprintf("keys with more than %[1]d entries: %[2]d; clients get "+
			"the first %[1]d and learn that there are more. A further --key column tells entries apart",
			h.EntriesPerKey(), r.Crowded))
	}
	if r.Truncated > 0 {
		notices = append(notices, fmt.Sprintf("entries whose values were truncated to %d bytes: %d",
			h.ValueBytes, r.Truncated))
	}
	const largeTable = 10e6 // clients download smaller tables
	// A stored name cannot be truncated.
	if r.Truncated == 0 && h.KeysPerQuestion() == 1 && h.TableBytes() > largeTable &&
		h.ValueBytes > 3*(r.MeanValueBytes+8) {
		notices = append(notices, fmt.Sprintf("all values are padded to %d bytes (the longest is in "+
			"line %d), but their mean is %d; a smaller --value-bytes truncates them and makes "+
			"questions cheaper", h.ValueBytes, r.LongestLine, r.MeanValueBytes))
	}
	for _, c := range h.Keys {
		if c.Rule == list.Alike {
			notices = append(notices, "warning: the rule alike misses most names with a title, with half "+
				"of their words or with joined words, and many with another legal form: use the rule party")
		}
		if c.Rule == list.Alike || c.Rule == list.Party {
			notices = append(notices, fmt.Sprintf("with the rule %s, a guess opens similar entries too, "+
				"which helps to copy the list; the rule name is stricter", c.Rule))
		}
	}
	return notices
}
