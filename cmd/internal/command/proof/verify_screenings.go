package proof

import (
	"context"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/screening"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// verifyList repeats the screenings in a directory of `cerberus ask --record`.
func verifyList(ctx context.Context, env *cli.Env, dir, author string) error {
	var required *abi.Address
	if author != "" {
		address, err := abi.ParseAddress(author)
		if err != nil {
			return usage.Errorf("--author: %w", err)
		}
		required = &address
	}

	all, err := screening.VerifyRecord(ctx, dir, required)
	if err != nil {
		return err
	}

	if env.JSON {
		return env.PrintJSON(struct {
			Screenings []*client.Screening `json:"screenings"`
		}{all})
	}

	var b strings.Builder
	for _, s := range all {
		fmt.Fprintf(&b, "verified: %s at %s, %s\n  %s\n", s.Name, s.Time, screening.TallyLine(s),
			strings.Join(screening.Notes(s, false), "\n  "))
		for i := range s.Answers {
			if a := &s.Answers[i]; a.Status != client.NotListed || env.Verbose {
				b.WriteString("  " + screening.AnswerLine(s, a, nil))
			}
		}
	}

	b.WriteString("this does not show when the keys were screened, or that none were left out\n")
	if author == "" {
		b.WriteString("anybody can sign a list: compare the author, or require one with --author\n")
	}
	return env.Printf("%s", b.String())
}
