package chat

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/bytesize"
)

// chatFlags are the flags of chat.
type chatFlags struct {
	open     client.OpenOptions
	language client.LanguageOptions
	answer   client.ChatOptions
	pay      cli.PaymentFlags
	maxTotal string
	system   string
	record   string
	serve    bool
	server   serveFlags
	confirm  bytesize.Value
}

func (f *chatFlags) add(env *cli.Env, c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.system, "system", "", "system message (default: the model's own)")
	flags.IntVar(&f.answer.MaxTokens, "max-tokens", 0,
		"longest answer (default 512; 128 with --strict)")
	flags.Float64Var(&f.answer.Temperature, "temperature", gateway.ChatTemperature,
		"randomness; 0 always takes the likeliest token")
	flags.Float64Var(&f.answer.TopP, "top-p", gateway.ChatTopP,
		"sample from this share of the probability")
	flags.IntVar(&f.answer.TopK, "top-k", 0, "sample from this many tokens (default: all)")
	flags.Uint64Var(&f.answer.Seed, "seed", 0, "repeat the same sampling (default: random)")
	flags.BoolVar(&f.answer.Strict, "strict", false, "hide token counts; show the answer at the end")
	flags.IntVar(&f.answer.PromptTokens, "prompt-tokens", 0, "pad every prompt to this many tokens")
	flags.BoolVar(&f.language.Local, "local", false, "download the model and run it on this machine")
	flags.BoolVar(&f.language.KeepHints, "keep-hints", false,
		"use disk space to save a third of the traffic")
	flags.Var((*bytesize.Value)(&f.language.MemoryBytes), "memory-bytes",
		"refuse a model that needs more memory (default 8GiB)")
	flags.Var(&f.confirm, "confirm-bytes", "on a terminal, ask before a message needs more traffic")
	flags.Lookup("confirm-bytes").DefValue = "8GiB"
	flags.StringVar(&f.record, "record", "",
		"write the conversation to a file for \"cerberus verify\"")
	flags.BoolVar(&f.serve, "serve", false, "serve an OpenAI-compatible API on this machine")
	f.server.add(c)
	env.AddWait(c)
	env.AddRegions(c, &f.open.Regions)
	cli.AddGuestTime(c, &f.open.GuestTime)
	f.pay.Add(c)
	flags.StringVar(&f.maxTotal, "max-total", "", "price limit for the whole command (default: none)")
	flags.Lookup("max-price").Usage = "price limit per block (default: allowance, or prompt)"
	flags.Lookup("region").Usage = "use only nodes in these declared regions"

	cli.GroupFlags(c,
		cli.FlagGroup{Title: "Answer Flags", Names: []string{
			"system", "max-tokens", "temperature", "top-p", "top-k", "seed",
		}},
		cli.FlagGroup{
			Title: "Privacy Flags",
			Names: []string{"strict", "prompt-tokens", "local", "region", "guest-time"},
		},
	)
}

// check refuses flags that are out of range or contradict each other, before any download.
func (f *chatFlags) check(c *cobra.Command, args []string) (err error) {
	switch a := f.answer; {
	case c.Flags().Changed("max-tokens") && a.MaxTokens < 1:
		return usage.Errorf("--max-tokens must be at least 1")
	case !(a.Temperature >= 0 && a.Temperature <= 100):
		return usage.Errorf("--temperature must be from 0 to 100")
	case !(a.TopP > 0 && a.TopP <= 1):
		return usage.Errorf("--top-p must be above 0 and at most 1")
	case a.TopK < 0 || a.PromptTokens < 0 || f.language.MemoryBytes < 0:
		return usage.Errorf("--top-k, --prompt-tokens and --memory-bytes must not be negative")
	case c.Flags().Changed("seed") && a.Seed == 0:
		return usage.Errorf("--seed must be at least 1")
	case f.serve && (len(args) > 1 || f.record != "" || f.system != ""):
		return usage.Errorf("--serve takes its messages from requests; omit the prompt, --system and " +
			"--record")
	case !f.serve && c.Flags().Changed("listen"):
		return usage.Errorf("--listen needs --serve")
	case !f.serve && len(f.server.hosts)+len(f.server.origins) > 0:
		return usage.Errorf("--allow-host and --allow-origin need --serve")
	}

	if err := f.server.check(); err != nil {
		return err
	}

	f.open.Payment, err = f.pay.Payment()
	if err != nil || f.maxTotal == "" {
		return err
	}

	f.open.Payment.MaxTotal, err = cli.ParseAmount(f.maxTotal)
	if err != nil {
		return fmt.Errorf("--max-total: %w", err)
	}
	return nil
}
