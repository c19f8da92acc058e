package bench

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// similarRatio is the least Ratcliff-Obershelp ratio of two names that count as similarly spelt.
const similarRatio = 0.8

// Recall counts the names that a list with the rule alike finds.
type Recall struct {
	// Persons is the number of entries, and Keys the number of their keys.
	Persons int `json:"persons"`
	Keys    int `json:"keys"`
	// Aliases counts the persons' other names, and AliasesFound those that find their person.
	Aliases      int `json:"aliases"`
	AliasesFound int `json:"aliases_found"`
	// Similar and SimilarFound count only the aliases that are spelt similarly, but not equally.
	Similar      int `json:"similar"`
	SimilarFound int `json:"similar_found"`
	// Confused counts the listed names that also find another person.
	Confused int `json:"confused"`
}

// MeasureAlike builds a list of the persons in the US Treasury's sdn.csv, and looks up their
// aliases from alt.csv, which are not entered.
func MeasureAlike(ctx context.Context, sdn, alt io.Reader) (*Recall, error) {
	var entries []list.Entry
	names := make(map[string]string)
	err := eachRecord(sdn, func(record []string) error {
		if len(record) > 2 && record[2] == "individual" {
			names[record[0]] = record[1]
			entries = append(entries, list.Entry{Keys: record[1:2], Values: record[:1]})
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read the persons: %w", err)
	}
	r := &Recall{Persons: len(entries)}
	err = withList(ctx, entries, func(keys int, find func(string) ([]string, error)) error {
		r.Keys = keys
		for _, e := range entries {
			ids, err := find(e.Keys[0])
			if err != nil {
				return err
			}
			r.Confused += count(slices.ContainsFunc(ids, func(id string) bool { return id != e.Values[0] }))
		}
		return eachRecord(alt, func(record []string) error {
			name, listed := names[record[0]]
			if !listed || len(record) < 4 || len(words(record[3])) == 0 {
				return nil
			}
			ids, err := find(record[3])
			found, similar := slices.Contains(ids, record[0]), speltSimilarly(record[3], name)
			r.Aliases, r.AliasesFound = r.Aliases+1, r.AliasesFound+count(found)
			r.Similar, r.SimilarFound = r.Similar+count(similar), r.SimilarFound+count(similar && found)
			return err
		})
	})
	if err != nil {
		return nil, fmt.Errorf("measure the rule alike: %w", err)
	}
	return r, nil
}

// withList builds a temporary list of names. find returns the values of the entries that match.
func withList(ctx context.Context, entries []list.Entry,
	use func(keys int, find func(name string) ([]string, error)) error,
) error {
	dir, err := os.MkdirTemp("", "cerberus-alike-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	path, key := filepath.Join(dir, "persons"+list.FileExtension), list.NewSecretKey()
	report, err := list.Build(ctx, path, func(yield func(list.Entry, error) bool) {
		for _, e := range entries {
			if !yield(e, nil) {
				return
			}
		}
	}, list.Options{
		Name: "persons", Edition: 1, Key: key, Values: []string{"id"},
		Keys: []list.Column{{Name: "name", Rule: list.Alike}},
	})
	if err != nil {
		return err
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	f, err := list.OpenFile(file, report.Bytes)
	if err != nil {
		return err
	}
	return use(report.Keys, func(name string) (ids []string, _ error) {
		answer, err := f.Lookup(key, name)
		if err != nil {
			return nil, err
		}
		for _, m := range answer.Matches {
			ids = append(ids, m.Values[0])
		}
		return ids, ctx.Err()
	})
}

// eachRecord reads the Treasury's CSV format, which is in Latin-1 and has no header.
func eachRecord(from io.Reader, use func([]string) error) error {
	r := csv.NewReader(charmap.ISO8859_1.NewDecoder().Reader(from))
	r.FieldsPerRecord, r.LazyQuotes = -1, true
	for {
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = use(record)
		}
		if err != nil {
			return err
		}
	}
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// words splits "LAST, First" into its words, first name first. It does not use the rules of package
// list, so that the measured code does not choose its own test cases.
func words(name string) []string {
	last, first, _ := strings.Cut(strings.ToLower(name), ",")
	name = strings.NewReplacer("'", "", "`", "", ".", "").Replace(first + " " + last)
	return strings.FieldsFunc(name, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
}

// speltSimilarly reports whether two names differ but are close, in their order or sorted.
func speltSimilarly(a, b string) bool {
	near := func(x, y []string) bool {
		s, t := strings.Join(x, " "), strings.Join(y, " ")
		return float64(2*matching(s, t))/float64(len(s)+len(t)) >= similarRatio
	}
	x, y := words(a), words(b)
	inOrder := near(x, y)
	slices.Sort(x)
	slices.Sort(y)
	return !slices.Equal(x, y) && (inOrder || near(x, y))
}

// matching returns the length of the first longest common substring, plus the matching bytes to its
// left and to its right.
func matching(a, b string) int {
	var atA, atB, longest int
	for i := range len(a) {
		for j := range len(b) {
			n := 0
			for i+n < len(a) && j+n < len(b) && a[i+n] == b[j+n] {
				n++
			}
			if n > longest {
				atA, atB, longest = i, j, n
			}
		}
	}
	if longest == 0 {
		return 0
	}
	return longest + matching(a[:atA], b[:atB]) + matching(a[atA+longest:], b[atB+longest:])
}
