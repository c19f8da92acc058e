package seal

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// runQuotes challenges a record of `cerberus serve --record`, or one of its files.
func (f *challenger) runQuotes(ctx context.Context, conn *cli.Conn, ref, path string) error {
	if f.rows != nil || f.module != "" || f.reading.Given() {
		return usage.Errorf("quotes have their own rows and module, so --row, --module and the flags " +
			"for reading tables do not apply; to challenge one quote, name its file")
	}

	conn.Progress.Step("read the quotes")
	population, err := quotes.Scan(ctx, path, ref, f.author)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	sample, err := f.sampleOf(population, path)
	if err != nil {
		return err
	}

	m, err := sample.OpenModel(ctx, conn.Client)
	if err != nil {
		return err
	}

	r, err := f.newResult(conn, m)
	if err != nil {
		return err
	}
	r.Selection = sample.Selection
	r.Columns = rows.Fields(m.Manifest())
	r.Quotes = &challengedQuotes{Counts: population.Counts, Files: sample.Files}

	conn.Progress.Step("verify the quotes")
	requests, err := sample.Requests(ctx, m)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	name, _, _ := strings.Cut(ref, "@")
	for _, other := range population.OtherVersions {
		fmt.Fprintf(f.Err, "warning: the quotes of another version need a request of their own: %s@%s "+
			"--author %s\n", display.Plain(name), other.Module, other.Author)
	}

	return f.write(ctx, conn, m, r, requests, func() error {
		return sample.WriteExcerpt(f.excerpt, m)
	})
}

// sampleOf selects quotes as the flags say. One file is no sample, since the user has chosen it.
func (f *challenger) sampleOf(p *quotes.Population, path string) (*quotes.Sample, error) {
	if info, err := os.Stat(path); f.all || err == nil && !info.IsDir() {
		return p.All()
	}
	return p.Sample(f.sample)
}

// challengedQuotes is the part of [challenged] that only a record has.
type challengedQuotes struct {
	quotes.Counts

	// Files has the quote of each selected row.
	Files []string `json:"files"`
}

func (q *challengedQuotes) String() string {
	return fmt.Sprintf("%d scored, %d damaged, %d refused; %d of other versions or models", q.Scored,
		q.Damaged, q.Refused, q.Other)
}
