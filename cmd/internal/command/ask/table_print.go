package ask

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// A lineSink prints the answers to a table, one on each line.
type lineSink struct {
	env   *cli.Env
	brain *client.Brain
}

func (s lineSink) Add(answers []csvask.Answer) error {
	for _, a := range answers {
		if errors.Is(a.Why, client.ErrNotAsked) {
			continue
		}
		if err := printRow(s.env, s.brain, a); err != nil {
			return err
		}
	}
	return nil
}

func (lineSink) Finish(bool) error { return nil }

// printRow prints the answer to a row in a line.
func printRow(env *cli.Env, brain *client.Brain, a csvask.Answer) error {
	if env.JSON {
		line, err := json.Marshal(a)
		if err != nil {
			return fmt.Errorf("write output: %w", err)
		}
		return env.Printf("%s\n", line)
	}

	row := display.RowName(a.Line, a.File)
	if a.Refused != "" {
		reason := strings.TrimPrefix(a.Refused, client.ErrRefused.Error()+": ")
		return env.Printf("%s: refused: %s%s\n", row, display.Plain(reason), display.KeptCells(a.Kept))
	}

	name := ""
	if a.LabelName != "" {
		name = " (" + display.Plain(a.LabelName) + ")"
	}

	text := answerText(brain, a.Result, name)
	checked := a.Attestation.String()
	if a.Reasons != nil {
		text += mainReasons(a.Result)
	}
	if a.ClientOnly != nil && env.Terminal() { // Elsewhere, the table's last notices say so.
		checked += ", except for " + display.ClientOnly(a.ClientOnly)
	}
	if note := a.Precision.LabelNotice(); note != "" {
		checked += "; " + note
	}

	if a.NotGiven != nil && env.Terminal() {
		checked += "  " + a.NotGiven.String()
	} else if a.NotGiven != nil { // Scripts expect the line to end with the attestation.
		if err := env.NoticeLine(row + ": " + a.NotGiven.String()); err != nil {
			return err
		}
	}

	return env.Printf("%s: %s  attestation: %s%s\n%s", row, display.Plain(text),
		checked, display.KeptCells(a.Kept), resultNotices(a.Result))
}

// noticeRows prints the notices about rows whose answers went into a spreadsheet.
func noticeRows(env *cli.Env, answers []csvask.Answer) error {
	for _, a := range answers {
		if a.Result == nil || len(a.Notices) == 0 {
			continue
		}
		err := env.NoticeLine(display.RowName(a.Line, a.File) + ": " + strings.Join(a.Notices, "; "))
		if err != nil {
			return err
		}
	}
	return nil
}
