package operate

import (
	"context"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/rollback"
	"github.com/cerberus-host/cerberus/internal/remedy"
)

// restoreView is a restored backup and the parts that are still missing.
type restoreView struct {
	*backupView

	// Changes is nil if the replaced state could not be read.
	Changes []rollback.Change `json:"changes"`
	Missing []missingPart     `json:"missing"`
	// PricesPausedUntil is when priced questions are accepted again; empty if they are now.
	PricesPausedUntil string `json:"prices_paused_until,omitempty"`
}

// missingPart is a Brain, library or setup that a restore did not bring back.
type missingPart struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Fix  string `json:"fix"`
	// subject names the part in a sentence.
	subject string
}

// examineRestore asks the cluster for the Brains, libraries and setup that are missing.
func examineRestore(ctx context.Context, conn *cli.Conn, v *backupView) (*restoreView, error) {
	health, err := conn.Health(ctx)
	if err != nil {
		return nil, err
	}

	status, err := conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}

	r := &restoreView{backupView: v, Missing: []missingPart{}}
	for _, u := range health.GetUnavailable() {
		if len(u.GetHolders()) == 0 {
			r.Missing = append(r.Missing, missingPart{
				Kind: u.GetKind(), Name: u.GetName(), Fix: remedy.Lost(u), subject: remedy.Subject(u),
			})
		}
	}

	if fix := setupFix(v.Setup, status.GetSetup().GetDigest()); fix != "" {
		r.Missing = append(r.Missing, missingPart{
			Kind: remedy.Setup, Name: v.Setup.String(), Fix: fix, subject: "setup " + v.Setup.String(),
		})
	}
	if until := health.GetPricesPausedUntilMs(); until != 0 {
		r.PricesPausedUntil = utcText(until)
	}
	return r, nil
}

// setupFix returns the next step if the cluster does not use the backup's setup.
func setupFix(backup abi.Digest, cluster []byte) string {
	now, err := abi.DigestFromBytes(cluster)
	switch {
	case backup.IsZero() || now == backup:
		return ""
	case err != nil:
		return "Nothing is proved or paid until the nodes restart with its directory in --setup-dir, " +
			"or with a new one from `cerberus setup create`"
	default:
		return fmt.Sprintf("This cluster uses another one, so each client must run "+
			"`cerberus setup trust %s`", now)
	}
}

// printRestore prints the restored state, the missing blobs and the next steps.
func printRestore(
	ctx context.Context, env *cli.Env, conn *cli.Conn, v *backupView, changes []rollback.Change,
	newCluster bool,
) error {
	conn.Progress.Done()
	r, err := examineRestore(ctx, conn, v)
	if err != nil {
		// The restore has succeeded, and must not be repeated because of an exit code.
		fmt.Fprintf(env.Err, "run `cerberus doctor` to see what is missing; checking failed: %v\n", err)
		r = &restoreView{backupView: v}
	}

	r.Changes = changes
	if env.JSON {
		return env.PrintJSON(r)
	}

	text := fmt.Sprintf("cluster %s is as it was at %s\n", v.Cluster, v.Made)
	if newCluster {
		text = fmt.Sprintf("the new cluster has the roles, limits and Brains of cluster %s, as of %s\n",
			v.Cluster, v.Made)
	}

	text += changesText(changes)
	for _, m := range r.Missing {
		text += fmt.Sprintf("  %s is missing. %s\n", display.Plain(m.subject), display.Plain(m.Fix))
	}

	if newCluster && v.Seals > 0 {
		text += "with several nodes, `seal publish` needs --member for each member; it then prints how " +
			"to grant the old quotas\n"
	}
	if r.PricesPausedUntil != "" {
		text += "priced questions and admin commands are refused until " + r.PricesPausedUntil +
			", so that none is applied twice\n"
	}

	if newCluster {
		text += "clients accept the new cluster once: `cerberus status --accept-new`\n"
	}
	return env.Printf("%s", text)
}

func changesText(changes []rollback.Change) string {
	var b strings.Builder
	for _, c := range changes {
		b.WriteString("  " + display.Plain(c.String()) + "\n")
	}
	return b.String()
}
