package quotes_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// header returns an unsigned quote of the version 1 from a minute.
func header(minute int, status quote.Status) *client.Quote {
	return &client.Quote{
		Context: quote.Context{Model: "risk", Time: time.Unix(int64(60*minute), 0).UTC()},
		Author:  abi.Address{1}, Module: abi.Digest{1}, Keys: []uint64{0},
		Result: quote.Result{Status: status}, Signatures: make([]quote.Signature, 1),
	}
}

func scan(t *testing.T, path, ref string) *quotes.Population {
	t.Helper()
	return must(quotes.Scan(t.Context(), path, ref, abi.Address{}))
}

func TestSampleIsUniform(t *testing.T) {
	// Two replicas have days of different lengths. The names ascend with the time, and the first five
	// quotes have no score.
	dir := t.TempDir()
	days := slices.Concat(slices.Repeat([]string{"a/day1"}, 18), []string{"a/day2"},
		slices.Repeat([]string{"b/day2"}, 6))
	statuses := slices.Concat(slices.Repeat([]quote.Status{quote.Damaged}, 3),
		slices.Repeat([]quote.Status{quote.Refused}, 2), slices.Repeat([]quote.Status{quote.Scored}, 20))
	for i, day := range days {
		write(dir, fmt.Sprintf("%s/%02d.quote", day, i), header(i, statuses[i]))
	}

	p := scan(t, dir, "risk")
	if want := (quotes.Counts{Scored: 20, Damaged: 3, Refused: 2}); p.Counts != want {
		t.Fatalf("got %+v, want %+v", p.Counts, want)
	}

	const draws = 4000
	files, numbers, inOrder := make(map[string]int), make(map[int]int), 0
	for range draws {
		s := must(p.Sample(2))
		if s.TableRows != 25 || !s.Sampled || s.Rows[0] >= s.Rows[1] || s.Files[0] == s.Files[1] {
			t.Fatalf("got %+v", s)
		}

		for i, file := range s.Files {
			files[file]++
			numbers[s.Rows[i]]++
		}
		if s.Files[0] < s.Files[1] {
			inOrder++
		}
	}

	// Chance exceeds eight standard deviations in fewer than one of 10^11 runs.
	check := func(what any, count int, probability float64) {
		mean := draws * probability
		if math.Abs(float64(count)-mean) > 8*math.Sqrt(mean*(1-probability)) {
			t.Errorf("%v: %d times in %d samples, want about %.0f", what, count, draws, mean)
		}
	}
	for i, day := range days[5:] {
		file := filepath.Join(dir, day, fmt.Sprintf("%02d.quote", 5+i))
		check(file, files[file], 2.0/20)
	}
	for number := 1; number <= 25; number++ {
		check(fmt.Sprint("number ", number), numbers[number], 2.0/25)
	}
	check("the earlier quote first", inOrder, 0.5)
}

func TestSampleHidesUnscoredQuotes(t *testing.T) {
	dir := t.TempDir()
	damaged := write(dir, "0.quote", header(0, quote.Damaged))
	write(dir, "1.quote", header(1, quote.Scored))
	write(dir, "2.quote", header(2, quote.Scored))

	_, err := scan(t, dir, "risk").Sample(96)
	wantError(t, err, "lets the author count")
	if s := must(scan(t, dir, "risk").All()); len(s.Rows) != 2 || s.TableRows != 3 || s.Sampled {
		t.Errorf("got %+v for all quotes", s)
	}

	_, err = scan(t, damaged, "risk").All()
	wantError(t, err, "no quote has a score")

	must(0, os.Remove(damaged))
	if s := must(scan(t, dir, "risk").Sample(96)); len(s.Rows) != 2 {
		t.Errorf("got %+v for a small record", s)
	}
}

func TestScanChoosesOneVersion(t *testing.T) {
	dir := t.TempDir()
	newer, otherModel := header(5, quote.Scored), header(9, quote.Scored)
	otherAuthor := header(2, quote.Scored)
	newer.Module = abi.Digest{2}
	otherModel.Model, otherModel.Module = "fraud", abi.Digest{3}
	otherAuthor.Author = abi.Address{2}
	for i, q := range []*client.Quote{header(3, quote.Scored), newer, otherModel, otherAuthor} {
		write(dir, fmt.Sprintf("%d.quote", i), q)
	}

	p := scan(t, dir, "risk")
	if p.Module != newer.Module || p.Scored != 1 || p.Other != 3 || len(p.OtherVersions) != 2 {
		t.Errorf("got %+v, want the newest version", p)
	}

	p = scan(t, dir, "risk@"+abi.Digest{1}.String())
	if p.Author != (abi.Address{1}) || p.Scored != 1 {
		t.Errorf("got %+v, want the pinned version", p)
	}

	p = must(quotes.Scan(t.Context(), dir, "risk", otherAuthor.Author))
	if p.Author != otherAuthor.Author {
		t.Errorf("got %+v, want the named author", p)
	}

	_, err := quotes.Scan(t.Context(), dir, "price", abi.Address{})
	wantError(t, err, "has no quote of price")
}

func TestScanReadsEachQuoteOnce(t *testing.T) {
	dir, replica := t.TempDir(), t.TempDir()
	write(dir, "day/a.quote", header(1, quote.Scored))
	write(dir, "backup/copy.quote", header(1, quote.Scored))
	write(dir, "day/.tmp-unfinished", header(2, quote.Scored))
	write(replica, "day/b.quote", header(3, quote.Scored))
	if err := os.Symlink(replica, filepath.Join(dir, "replica")); err != nil {
		t.Skip(err)
	}
	must(0, os.Symlink(dir, filepath.Join(replica, "loop")))

	if p := scan(t, dir, "risk"); p.Scored != 2 {
		t.Errorf("got %d quotes, want 2", p.Scored)
	}

	// A file that was skipped could be the one that exposes the vendor.
	must(0, os.WriteFile(filepath.Join(replica, "cut.quote"), []byte("cerberus quote 1\n{"), 0o600))
	_, err := quotes.Scan(t.Context(), dir, "risk", abi.Address{})
	if wantError(t, err, "truncated"); err != nil && !strings.Contains(err.Error(), "cut.quote") {
		t.Errorf("%v does not name the file", err)
	}
}
