package brain

import (
	"context"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// findBrains prints the Brains, libraries and lists that are nearest to some words.
func findBrains(ctx context.Context, env *cli.Env, conn *cli.Conn, words string) error {
	gw, err := gateway.New(conn.Client, gateway.Options{Language: cli.UserLanguage()})
	if err != nil {
		return err
	}
	defer gw.Close(ctx)

	matches, err := gw.Find(ctx, gateway.FindRequest{Words: words})
	if err != nil {
		return err
	}

	exams, err := admin.New(conn.Client).Exams(ctx)
	if err != nil {
		return err
	}

	found := make([]examinedMatch, len(matches))
	for i, m := range matches {
		found[i] = withExams(m, exams)
	}

	conn.Progress.Done()
	switch {
	case env.JSON:
		return env.PrintJSON(found)
	case len(matches) == 0:
		return env.Printf("%s\n", noBrains)
	}

	if matches[0].Guess {
		err := env.NoticeLine("no name or description has any of these words; the list is only a guess")
		if err != nil {
			return err
		}
	}

	for _, m := range found {
		if err := env.Printf("%s%s\n", matchText(m.Match), m.examsText()); err != nil {
			return err
		}
	}
	return env.Printf("The nearest need not fit. `cerberus brains NAME` shows how to ask a Brain.\n")
}

// examinedMatch is a match with the exams of its active version, each with only that score.
type examinedMatch struct {
	gateway.Match

	Exams []admin.Exam `json:"exams,omitempty"`
}

func withExams(m gateway.Match, exams []admin.Exam) examinedMatch {
	out := examinedMatch{Match: m}
	for _, e := range exams {
		for _, s := range e.Scores {
			if s.Module.String() == m.Module {
				e.Scores = []admin.ExamScore{s}
				out.Exams = append(out.Exams, e)
			}
		}
	}
	return out
}

func (m examinedMatch) examsText() string {
	const shown = 3
	var text strings.Builder
	for _, e := range m.Exams[:min(len(m.Exams), shown)] {
		fmt.Fprintf(&text, "  exam     %s: %s, reported by %s\n", e.Name, display.Accuracy(e.Scores[0]),
			e.Examiner)
	}

	if len(m.Exams) > shown {
		fmt.Fprintf(&text, "  exam     `cerberus exam show` lists %d more\n", len(m.Exams)-shown)
	}
	return text.String()
}

// matchText returns the lines about a match, whose texts are printable.
func matchText(m gateway.Match) string {
	if m.Kind == gateway.KindLibrary {
		return m.Name + ": a library\n"
	}

	text := m.Name
	switch {
	case m.Kind == gateway.KindList:
		text += ": a sealed list"
	case m.Title != m.Name:
		text += ": " + m.Title
	}

	if m.Sealed && m.Kind == gateway.KindBrain {
		text += " (sealed)"
	}

	text += "\n"
	price := m.Price + " units for a question"
	switch {
	case m.Price == "0":
		price = "free"
	case m.LanguageModel:
		price = m.Price + " units for a block of tokens"
	}

	for _, line := range [][2]string{{"about", m.Summary}, {"not for", m.NotFor}, {"price", price}} {
		if line[1] != "" {
			text += fmt.Sprintf("  %-8s %s\n", line[0], line[1])
		}
	}

	return text
}
