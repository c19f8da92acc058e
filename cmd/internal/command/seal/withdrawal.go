package seal

import (
	"cmp"
	"fmt"
	"path/filepath"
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

	var losers []string
	if w.Buyers > 0 {
		losers = append(losers, display.Counted(w.Buyers, "buyer"))
	}
	if w.Pool {
		losers = append(losers, "the pool")
	}

	file, undo := "FILE", "To undo this, run the following with that version's module"
	if w.File != "" {
		file, undo = filepath.Join(env.Home, filepath.FromSlash(w.File)), "To undo this, run"
	}

	words := []string{"cerberus", "seal", "publish", file, "--name", w.Seal}
	if w.Price != cmp.Or(p.Status.Price, "0") {
		words = append(words, "--price", w.Price)
	}
	for _, name := range []string{"node", "home", "identity"} {
		if flag := c.Flag(name); flag.Changed {
			words = append(words, "--"+name+"="+flag.Value.String())
		}
	}
	for i, word := range words {
		words[i] = display.ShellQuote(word)
	}

	fmt.Fprintf(env.Err, "warning: version %s of %s is withdrawn, although %s had quota left; their "+
		"calls now fail, which --keep-previous avoids. %s:\n  %s\n",
		display.Plain(cmp.Or(p.Replaced.Version, "unknown")), w.Seal, strings.Join(losers, " and "),
		undo, strings.Join(words, " "))
}
