package brain

import (
	"context"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// describeBrain tells those who ask a Brain what it takes, in their language where the author did.
func describeBrain(ctx context.Context, env *cli.Env, conn *cli.Conn, ref string) error {
	brain, err := env.OpenBrain(ctx, conn, ref, client.OpenOptions{})
	if gateway.IsList(err) {
		return describeList(ctx, env, conn, ref)
	}
	if err != nil {
		return err
	}

	var quota *client.Quota
	if brain.Sealed() {
		_, quota, _ = conn.Gateway.Quota(ctx, brain.Name()) // The description is useful without it.
	}

	conn.Progress.Done()
	words := brain.About(cli.UserLanguage())
	if env.JSON {
		return env.PrintJSON(struct {
			*abi.Manifest

			About        about.Words       `json:"about"`
			Price        string            `json:"price,omitempty"`
			Module       abi.Digest        `json:"module"`
			Quota        *client.Quota     `json:"quota,omitempty"`
			RenewsKeys   *bool             `json:"renews_keys,omitempty"`
			GarbledBytes int               `json:"garbled_bytes,omitempty"`
			ClientOnly   *about.ClientOnly `json:"client_only,omitempty"`
		}{
			brain.Manifest(), words, brain.Price(), brain.Module(), quota, gateway.RenewsKeys(brain),
			brain.GarbledBytes(), brain.ClientOnly(),
		})
	}

	if err := env.NoticeIgnored(words); err != nil {
		return err
	}

	text, err := toolchain.Describe(brain.Manifest(), words)
	if err != nil {
		return err
	}

	for line := range strings.Lines(text) {
		if err := env.Printf("%s\n", display.Plain(strings.TrimSuffix(line, "\n"))); err != nil {
			return err
		}
	}

	var terms string
	if parts := brain.ClientOnly(); parts != nil {
		terms = "  client   computes alone, so no attestation covers: " + display.ClientOnly(parts) + "\n"
	}
	if brain.Sealed() {
		terms += fmt.Sprintf("  sealed   the model stays with the members in `cerberus seal show %s`\n"+
			"  module   %s\n", display.Plain(brain.Name()), brain.Module())
		terms += "  keys     " + gateway.RenewalText(brain.RenewsKeys()) + "\n"
	}
	if brain.GarbledBytes() > 0 {
		terms += "  garbled  " + display.GarbledOffer(brain.GarbledBytes()) + "\n"
	}

	if brain.Price() != "" {
		terms += "  price    " + display.Plain(brain.Price()) + " units for a question\n"
	}
	if text := display.Quota(quota); text != "" {
		terms += "  quota    you have " + text + "\n"
	}
	return env.Printf("%s", terms)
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
