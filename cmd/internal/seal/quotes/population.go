package quotes

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// Counts has the numbers of a record's quotes. All but Other are of one version.
type Counts struct {
	Scored  int `json:"scored"`
	Damaged int `json:"damaged"`
	Refused int `json:"refused"`
	// Other counts the quotes of other versions, authors and models.
	Other int `json:"other"`
}

// Unscored returns the number of damaged and refused quotes.
func (c Counts) Unscored() int { return c.Damaged + c.Refused }

// A Version is a module of an author.
type Version struct {
	Author abi.Address
	Module abi.Digest
}

// A Population has the quotes of one version, from which a sample is drawn.
type Population struct {
	Version
	Counts

	// OtherVersions were served under the same name.
	OtherVersions []Version

	// files are those of the scored quotes.
	files []string
	// newest is the time of the newest quote with the name that was asked for, if there is one.
	newest time.Time
	named  bool
}

// Scan returns the quotes of a version in a record or a file. ref is NAME or NAME@DIGEST, and the
// author may be zero. Of several such versions, it takes the one with the newest quote.
func Scan(ctx context.Context, path, ref string, author abi.Address) (*Population, error) {
	name, pin, pinned := strings.Cut(ref, "@")

	var all []*Population
	byVersion := make(map[Version]*Population)
	err := Walk(ctx, path, func(file string, q *client.Quote) error {
		v := Version{q.Author, q.Module}
		if byVersion[v] == nil {
			byVersion[v] = &Population{Version: v}
			all = append(all, byVersion[v])
		}
		byVersion[v].add(file, q, name)
		return nil
	})
	if err != nil {
		return nil, err
	}

	slices.SortStableFunc(all, func(a, b *Population) int { return b.newest.Compare(a.newest) })
	i := slices.IndexFunc(all, func(p *Population) bool {
		return p.named && (!pinned || p.Module.String() == pin) && p.Author == cmp.Or(author, p.Author)
	})
	if i < 0 {
		return nil, usage.Errorf("%s has no quote of %s%s; name a directory of `cerberus serve "+
			"--record`, and the model as it was served", display.Plain(path), display.Plain(ref),
			byAuthor(author))
	}

	chosen := all[i]
	for _, other := range slices.Delete(all, i, i+1) {
		chosen.Other += other.Scored + other.Unscored()
		if other.named {
			chosen.OtherVersions = append(chosen.OtherVersions, other.Version)
		}
	}
	return chosen, nil
}

func byAuthor(author abi.Address) string {
	if author.IsZero() {
		return ""
	}
	return " by " + author.String()
}

func (p *Population) add(file string, q *client.Quote, name string) {
	switch q.Result.Status {
	case quote.Scored:
		p.Scored++
		p.files = append(p.files, file)
	case quote.Damaged:
		p.Damaged++
	case quote.Refused:
		p.Refused++
	}

	if q.Model == name && (!p.named || q.Time.After(p.newest)) {
		p.named = true
		p.newest = q.Time
	}
}

// A Sample has the files of some scored quotes, in the order of their rows in a request.
type Sample struct {
	client.Selection

	Files []string
}

// Sample draws up to n of the scored quotes uniformly.
//
// A member can damage the answers to rows with some property, so their number is a fact about the
// applicants that the author must not learn. The selection therefore counts and numbers all quotes,
// and Sample refuses to return fewer rows than it would if all were scored.
func (p *Population) Sample(n int) (*Sample, error) {
	if 0 < p.Scored && p.Scored < n && p.Unscored() > 0 {
		return nil, usage.Errorf("only %d of %d quotes have a score, and a request for all of those "+
			"lets the author count the others; pass a --sample well below %d, or accept that with --all",
			p.Scored, p.Scored+p.Unscored(), p.Scored)
	}

	s, err := p.draw(min(n, p.Scored))
	if err != nil {
		return nil, err
	}
	s.Sampled = true
	return s, nil
}

// All selects every scored quote.
func (p *Population) All() (*Sample, error) {
	if p.Scored > certificate.RowsMax {
		return nil, usage.Errorf("a request has at most %d rows, but %d quotes have a score; use "+
			"--sample", certificate.RowsMax, p.Scored)
	}
	return p.draw(p.Scored)
}

// draw chooses n files in a random order, and their numbers independently. The numbers thus show
// neither the quotes' times nor the places of those without a score.
func (p *Population) draw(n int) (*Sample, error) {
	if n < 1 {
		return nil, fmt.Errorf("%w: no quote has a score: %d are damaged, and %d refused",
			client.ErrUsage, p.Damaged, p.Refused)
	}

	s := new(Sample)
	for _, i := range choose(n, p.Scored) {
		s.Files = append(s.Files, p.files[i])
	}

	s.TableRows = p.Scored + p.Unscored()
	for _, i := range choose(n, s.TableRows) {
		s.Rows = append(s.Rows, i+1)
	}
	slices.Sort(s.Rows)
	return s, nil
}

// choose returns n distinct numbers below a limit, in a uniform order that nobody can predict.
func choose(n, limit int) []int {
	numbers := make([]int, limit)
	for i := range numbers {
		numbers[i] = i
	}

	for i := range n {
		offset, _ := rand.Int(rand.Reader, big.NewInt(int64(limit-i))) // It never fails.
		j := i + int(offset.Int64())
		numbers[i], numbers[j] = numbers[j], numbers[i]
	}
	return numbers[:n]
}
