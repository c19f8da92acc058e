package operate

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/bytesize"
	"github.com/cerberus-host/cerberus/internal/feasible"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const policyLong = `Policy shows the cluster-wide limits. With flags it changes only the limits that
you specify, so it does not overwrite another admin's concurrent change to the
others. A number or duration of 0 restores the default. A limit that the
cluster cannot meet is accepted with a warning.

Existing tasks continue after a change, even if their client may not submit new
ones.`

// limit is a limit of the cluster that admins may change.
type limit struct {
	// name is that of the field in the API and in JSON.
	name string
	// meaning is a column of the command's output, which scripts may read; usage is the flag's help.
	meaning, usage string
	// value is what the cluster has, asked what a request sets: a pointer to an optional field.
	value, asked any
}

func limits(p *cerberusv1.Policy, r *cerberusv1.SetPolicyRequest) []limit {
	return []limit{
		{
			"open_to_clients", "whether accounts without a role may submit tasks",
			"whether accounts without a role may submit tasks: true or false",
			p.GetOpenToClients(), &r.OpenToClients,
		},
		{
			"live_tasks_per_client_max", "tasks of one client that may wait, run or be proved at once",
			"maximum tasks per client that are queued, running or being proved",
			p.GetLiveTasksPerClientMax(), &r.LiveTasksPerClientMax,
		},
		{
			"live_tasks_max", "tasks of all clients that may do so",
			"maximum tasks in the cluster that are queued, running or being proved",
			p.GetLiveTasksMax(), &r.LiveTasksMax,
		},
		{
			"attempts_max", "how often a task is tried before it counts as failed",
			"maximum attempts at a task before it fails",
			p.GetAttemptsMax(), &r.AttemptsMax,
		},
		{
			"blob_bytes_per_owner_max", "bytes of inputs, keys and results that one account may store",
			"storage quota per account for inputs, keys and results, such as 10GB",
			p.GetBlobBytesPerOwnerMax(), &r.BlobBytesPerOwnerMax,
		},
		{
			"blob_copies", "how many nodes must have a blob before a task may name it",
			"number of nodes that must store a blob before a task can use it",
			p.GetBlobCopies(), &r.BlobCopies,
		},
		{
			"verdict_quorum", "how many validators have to agree about a proof",
			"number of validators that must agree on a proof",
			p.GetVerdictQuorum(), &r.VerdictQuorum,
		},
		{
			"proof_attempts_max", "how many proofs of one task are tried",
			"maximum attempts at proving a task",
			p.GetProofAttemptsMax(), &r.ProofAttemptsMax,
		},
		{
			"proof_deadline_ms", "how long a node may take for a proof",
			"time that a node has to generate a proof",
			p.GetProofDeadlineMs(), &r.ProofDeadlineMs,
		},
		{
			"verdict_deadline_ms", "how long a proof waits for its verdicts",
			"time that validators have to verify a proof",
			p.GetVerdictDeadlineMs(), &r.VerdictDeadlineMs,
		},
		{
			"queue_deadline_ms", "how long a task waits for a node before it fails",
			"time that a task can wait for a node before it fails",
			p.GetQueueDeadlineMs(), &r.QueueDeadlineMs,
		},
	}
}

// flag returns the name of the limit's flag.
func (l limit) flag() string {
	return strings.ReplaceAll(strings.TrimSuffix(l.name, "_ms"), "_", "-")
}

// addFlag makes a flag for the limit. What it returns writes the flag's value into the request.
func (l limit) addFlag(c *cobra.Command) (ask func() error) {
	flags := c.Flags()
	name := l.flag()
	switch field := l.asked.(type) {
	case **bool:
		v := flags.Bool(name, false, l.usage)
		flags.Lookup(name).NoOptDefVal = "" // "--open-to-clients false" is no flag and a stray word
		return func() error { *field = v; return nil }

	case **uint32:
		v := flags.Uint32(name, 0, l.usage)
		return func() error { *field = v; return nil }
	case **uint64:
		var v bytesize.Value
		flags.Var(&v, name, l.usage)
		return func() error { *field = new(uint64(v)); return nil }

	case **int64:
		v := flags.Duration(name, 0, l.usage)
		return func() error {
			if *v != v.Truncate(time.Millisecond) {
				return usage.Errorf("--%s must be a whole number of milliseconds, not %s", name, v)
			}
			*field = new(v.Milliseconds())
			return nil
		}
	}

	return func() error { return nil }
}

func newClusterPolicy(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "policy", Short: "Show the cluster's limits, or change them (admins)",
		Annotations: cli.UsualFlags("open-to-clients", "blob-copies", "blob-bytes-per-owner-max"),
		Example: "  cerberus cluster policy\n" +
			"  cerberus cluster policy --open-to-clients=false --blob-bytes-per-owner-max 10GB",
		Long: policyLong, Args: cobra.NoArgs,
	}

	req := &cerberusv1.SetPolicyRequest{}
	asks := make(map[string]func() error)
	for _, l := range limits(nil, req) {
		asks[l.flag()] = l.addFlag(c)
	}

	c.RunE = func(c *cobra.Command, _ []string) error {
		changes := false
		for name, ask := range asks {
			if c.Flags().Changed(name) {
				changes = true
				if err := ask(); err != nil {
					return err
				}
			}
		}
		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			var p *cerberusv1.Policy
			var err error
			if changes {
				p, err = admin.New(conn.Client).SetPolicy(ctx, req)
			} else {
				p, err = admin.New(conn.Client).Policy(ctx)
			}
			if err != nil {
				return err
			}

			warnOfLimits(ctx, env, conn, p)
			if changes {
				return nil
			}
			return printPolicy(env, p)
		})(c, nil)
	}

	env.AddWait(c)
	return c
}

// warnOfLimits prints the limits of p that the cluster cannot meet. The command has succeeded by
// now, so a failure to list the nodes only omits the warnings.
func warnOfLimits(ctx context.Context, env *cli.Env, conn *cli.Conn, p *cerberusv1.Policy) {
	nodes, err := admin.New(conn.Client).Nodes(ctx)
	conn.Progress.Done()
	if err != nil {
		return
	}
	if p.GetBlobCopies() == 1 && len(nodes) > 1 {
		fmt.Fprintln(env.Err, "warning: blob-copies is 1, so the loss of one disk loses data; "+
			"`cerberus doctor` names it")
	}

	pools, err := admin.New(conn.Client).Pools(ctx, 0, abi.Address{})
	if err != nil {
		return
	}
	for _, warning := range feasible.Unmet(p, nodes, pools.GetPools()...) {
		fmt.Fprintf(env.Err, "warning: %s\n", warning)
	}
}

func printPolicy(env *cli.Env, p *cerberusv1.Policy) error {
	values := make(map[string]any)
	t := cli.NewTable("limit", "value", "meaning")
	for _, l := range limits(p, &cerberusv1.SetPolicyRequest{}) {
		values[l.name] = l.value
		if ms, ok := l.value.(int64); ok {
			t.Row(l.flag(), time.Duration(ms)*time.Millisecond, l.meaning)
		} else {
			t.Row(l.flag(), fmt.Sprint(l.value), l.meaning)
		}
	}

	if env.JSON {
		return env.PrintJSON(values)
	}
	return t.Print(env)
}
