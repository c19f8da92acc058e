package ask

import (
	"errors"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/screening"
)

// printScreening prints the answers of a list. The notes about a table go to standard error, so
// that the output has one line for each row.
func printScreening(
	env *cli.Env, table *client.ListRows, s *client.Screening, single bool, separator string,
) (err error) {
	switch {
	case separator != "":
		err = csvask.WriteScreening(env.Out, table, s, rune(separator[0]))
	case env.JSON:
		return env.PrintJSON(s)
	case single && s.Answers[0].Status == client.NotAsked:
		return nil // The command's error says so.
	case single:
		return env.Printf("%s\n  %s\n", strings.Join(screening.DescribeAnswer(s, &s.Answers[0]), "\n"),
			strings.Join(screening.ScreeningNotes(s, env.Verbose), "\n  "))
	default:
		var b strings.Builder
		for i := range s.Answers {
			b.WriteString(screening.AnswerLine(s, &s.Answers[i], table.Kept(i)))
		}
		err = env.Printf("%s", b.String())
	}

	err = errors.Join(err, env.NoticeLine(screening.TallyLine(s)))
	for _, note := range screening.ScreeningNotes(s, env.Verbose) {
		err = errors.Join(err, env.NoticeLine("  "+note))
	}

	return err
}
