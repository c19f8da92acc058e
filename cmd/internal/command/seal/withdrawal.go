package seal

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

// warnOfWithdrawal says who has lost a replaced version, and how to offer it again. Like the other
// warnings of a publication, it ignores --quiet.
func warnOfWithdrawal(c *cobra.Command, env *cli.Env, p seller.Published) {
	w := p.Replaced.Withdrawal

	var flags []string
	if w.Price != cmp.Or(p.Status.Price, "0") {
		flags = append(flags, "--price", w.Price)
	}

	fmt.Fprintf(env.Err, "warning: version %s of %s is withdrawn, although %s had quota left; their "+
		"calls now fail, which --keep-previous avoids. To undo this, %s\n",
		display.Plain(cmp.Or(p.Replaced.Version, "unknown")), w.Seal, losersText(w),
		republishText(c, env, w, flags))
}

// warnOfRemoval is like warnOfWithdrawal for a removed seal, whose members and quotas are gone too.
func warnOfRemoval(c *cobra.Command, env *cli.Env, r seller.Removal) {
	w := r.Withdrawal

	var flags []string
	if w.Price != "0" {
		flags = append(flags, "--price", w.Price)
	}
	for _, member := range r.Members {
		flags = append(flags, "--member", member.String())
	}

	var quotas []string
	for account, questions := range r.Quotas {
		holder := account.String()
		if account.IsZero() {
			holder = "anybody"
		}
		if questions > 0 {
			quotas = append(quotas, fmt.Sprintf("--allow=%s=%d", holder, questions))
		}
	}
	slices.Sort(quotas)

	// The author has accepted these quotas before.
	flags = slices.Concat(flags, quotas, []string{"--allow-copy"})

	fmt.Fprintf(env.Err, "warning: %s is removed, although %s had quota left; their calls now fail. "+
		"To undo this, %s\n", w.Seal, losersText(w),
		republishText(c, env, w, flags))
}

func losersText(w *seller.Withdrawal) string {
	var losers []string
	if w.Buyers > 0 {
		losers = append(losers, display.Counted(w.Buyers, "buyer"))
	}
	if w.Pool {
		losers = append(losers, "the pool")
	}
	return strings.Join(losers, " and ")
}

// republishText tells the user to publish a withdrawn version again, with some flags. The command
// stands on a line of its own.
func republishText(c *cobra.Command, env *cli.Env, w *seller.Withdrawal, flags []string) string {
	file, verb := "FILE", "run the following with that version's module"
	if w.File != "" {
		file, verb = filepath.Join(env.Home, filepath.FromSlash(w.File)), "run"
	}

	words := append([]string{"cerberus", "seal", "publish", file, "--name", w.Seal}, flags...)
	for _, name := range []string{"node", "home", "identity"} {
		if flag := c.Flag(name); flag.Changed {
			words = append(words, "--"+name+"="+flag.Value.String())
		}
	}
	for i, word := range words {
		words[i] = display.ShellQuote(word)
	}
	return verb + ":\n  " + strings.Join(words, " ")
}
