package brain

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// titleBytesMax bounds a summary that stands in for a title.
const titleBytesMax = 72

// sealTitle returns the description of a seal in the brief listing.
func sealTitle(s gateway.Sealed) string {
	switch {
	case s.IsList() && s.Text.Title != s.Seal.Name:
		return s.Text.Title + " (sealed list)"
	case s.IsList():
		return "Sealed list, published " + s.Seal.Date.Format(time.DateOnly)
	case s.Text.Title == s.Seal.Name && s.Text.Summary != "":
		first, _, _ := strings.Cut(s.Text.Summary, ". ")
		return abi.Printable(strings.TrimSuffix(first, "."), titleBytesMax) + " (sealed)"
	case s.Text.Title == s.Seal.Name:
		return "Sealed Brain"
	default:
		return s.Text.Title + " (sealed)"
	}
}

// withSeals adds seals to the listing of versions. In JSON, a seal without a slot has the number
// 0.
func withSeals(rows []brainRow, seals []gateway.Sealed) []brainRow {
	for _, sealed := range seals {
		s := sealed.Seal
		row := brainRow{
			Brain: uint32(s.Brain), Name: s.Name, Version: fmt.Sprint(s.Serial),
			Module: s.Subject.String(), State: "sealed " + s.Kind,
		}

		row.Price = s.Price
		row.ModelVersion = sealed.Version
		row.RenewsKeys = sealed.RenewsKeys
		i := slices.IndexFunc(rows, func(r brainRow) bool { return r.Brain == row.Brain })
		if s.Brain != 0 && i >= 0 && rows[i].Module == "" { // the slot has no module of its own
			row.slotRow, rows = rows[i].slotRow, slices.Delete(rows, i, i+1)
		}

		rows = append(rows, row)
	}
	return rows
}

// describeList tells how to ask a sealed list.
func describeList(ctx context.Context, env *cli.Env, conn *cli.Conn, ref string) error {
	list, err := conn.Gateway.OpenList(ctx, gateway.Batch{Name: ref})
	if err != nil {
		return err
	}

	info := list.Info()
	_, quota, _ := conn.Gateway.Quota(ctx, info.Name) // The description is useful without it.
	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(info)
	}

	var rules, example []string
	for _, k := range info.Keys {
		rules = append(rules, fmt.Sprintf("%s, matched by the rule %s", k.Column, k.Rule))
		example = append(example, display.ShellQuote(k.Column+"=VALUE"))
	}

	if len(example) == 1 {
		example[0] = "VALUE"
	}

	text := fmt.Sprintf("%s: a sealed list (experimental) of %d entries\n", info.Name, info.Entries)
	price := ""
	if info.Price != "" {
		price = info.Price + " units for a question"
	}

	for _, line := range [][2]string{
		{"title", info.Title},
		{"source", info.Source},
		{"edition", fmt.Sprintf("%d of %s, valid until %s", info.Edition, info.Date, info.LastDay)},
		{"author", info.Author.String()},
		{"key", strings.Join(rules, "; ")},
		{"values", strings.Join(info.Values, ", ")},
		{"quota", "a key takes " + display.Counted(info.QuestionsPerKey, "question")},
		{"", display.Quota(quota)},
		{"price", price},
		{"example", "cerberus ask " + info.Name + " " + strings.Join(example, " ")},
	} {
		if line[1] != "" {
			text += fmt.Sprintf("  %-8s %s\n", line[0], display.Plain(line[1]))
		}
	}

	return env.Printf("%s", text)
}
