package tasks

import (
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// taskRow is one task in the listing. Digests and sizes are all that a node knows of it.
type taskRow struct {
	ID        string            `json:"id"`
	Brain     string            `json:"brain"`
	Module    string            `json:"module"`
	State     string            `json:"state"`
	Public    map[string]string `json:"public_arguments"`
	Inputs    []blobRow         `json:"inputs"`
	Outputs   []blobRow         `json:"outputs"`
	Engine    string            `json:"engine"`
	Gas       uint64            `json:"gas"`
	Submitted string            `json:"submitted"`
	ExecuteMS float64           `json:"execute_ms"`
	Failure   string            `json:"failure,omitempty"`
	// Attestation is what the cluster has, which a client verifies itself.
	Attestation proofRow `json:"attestation"`
}

// proofRow is the attestation of a task in the listing.
type proofRow struct {
	// State is none, pending, proved, settled, rejected or failed.
	State string `json:"state"`
	// ByRerun is set if there is no proof, and validators run the Plan again.
	ByRerun  bool         `json:"by_rerun,omitempty"`
	Setup    string       `json:"setup,omitempty"`
	Bundle   string       `json:"bundle,omitempty"`
	Bytes    int64        `json:"bytes,omitempty"`
	ProveMS  float64      `json:"prove_ms,omitempty"`
	Failure  string       `json:"failure,omitempty"`
	Verdicts []verdictRow `json:"verdicts,omitempty"`
}

// text is the attestation's cell in a table.
func (r proofRow) text() string {
	if r.ByRerun {
		return "rerun " + r.State
	}
	return r.State
}

// verdictRow is what one validator thinks of a proof.
type verdictRow struct {
	Validator string `json:"validator"`
	Accepted  bool   `json:"accepted"`
	Reason    string `json:"reason,omitempty"`
}

type blobRow struct {
	Name   string `json:"name"`
	Digest string `json:"digest"`
	Bytes  int64  `json:"bytes"`
}

func New(env *cli.Env) *cobra.Command {
	var (
		all   bool
		limit int
	)

	c := &cobra.Command{
		Use:   "tasks",
		Short: "List and manage your tasks",
		Example: "  cerberus tasks\n" +
			"  cerberus tasks show 3fa9c1d2",
		Args: cobra.NoArgs,
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			tasks, more, err := cli.ListTasks(ctx, conn.Client, all, limit)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			if more && !env.Quiet {
				if _, err := fmt.Fprintf(env.Err, "showing the newest %d tasks; raise --limit to see more\n",
					limit); err != nil {
					return fmt.Errorf("write notice: %w", err)
				}
			}

			rows := make([]taskRow, 0, len(tasks))
			for _, t := range tasks {
				rows = append(rows, newTaskRow(t))
			}

			if env.JSON {
				return env.PrintJSON(rows)
			}

			t := cli.NewTable("task", "brain", "state", "attestation", "execute ms", "engine", "submitted")
			for _, r := range rows {
				if env.Brief() {
					r.ID = r.ID[:min(len(r.ID), cli.TaskDigitsShown)]
				}
				t.Row(r.ID, r.Brain, r.State, r.Attestation.text(), r.ExecuteMS, r.Engine, r.Submitted)
			}

			return t.Print(env)
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	list := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if limit < 1 {
			return usage.Errorf("--limit must be at least 1")
		}
		return list(c, args)
	}

	c.Flags().BoolVar(&all, "all", false, "list the tasks of all clients (admins)")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of tasks to list")
	c.AddCommand(newTaskShow(env), newTaskCancel(env), newTaskRemove(env),
		newTaskPlacement(env))
	return c
}

func newTaskShow(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "show TASK",
		Short:   "Show a task's details as JSON",
		Example: "  cerberus tasks show 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
		RunE: env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			t, err := conn.Task(ctx, id)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return env.PrintJSON(newTaskRow(t))
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	return c
}

func newTaskCancel(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "cancel TASK",
		Short:   "Cancel one of your unfinished tasks",
		Example: "  cerberus tasks cancel 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
		RunE: env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			return conn.Cancel(ctx, id)
		}),
	}
	env.AddWait(c)
	return c
}

func newTaskRow(t *cerberusv1.Task) taskRow {
	r := taskRow{
		ID: hex.EncodeToString(t.GetId()), Brain: t.GetBrainName(),
		Module: display.Digest(t.GetModuleDigest()), Engine: t.GetEngine(),
		State:  display.TaskState(t),
		Public: map[string]string{}, Inputs: blobRows(t.GetInputs()),
		Outputs:   blobRows(t.GetOutputs()),
		Submitted: time.UnixMilli(t.GetSubmittedMs()).UTC().Format(time.RFC3339),
		Gas:       t.GetGas(),
		ExecuteMS: float64(t.GetTimings().GetExecuteUs()) / 1000,
		Failure:   t.GetFailureMessage(), Attestation: newProofRow(t.GetAttestation()),
	}
	for _, a := range t.GetArguments() {
		r.Public[a.GetName()] = a.GetValue()
	}
	return r
}

func newProofRow(a *cerberusv1.Attestation) proofRow {
	r := proofRow{
		State: client.AttestationWord(a.GetState()), Bytes: a.GetBundleBytes(),
		ProveMS: float64(a.GetProveUs()) / 1000, Failure: a.GetFailureMessage(),
		ByRerun: a.GetByRerun(),
	}

	if d := a.GetSetup().GetDigest(); len(d) > 0 {
		r.Setup = display.Digest(d)
	}
	if d := a.GetBundleDigest(); len(d) > 0 {
		r.Bundle = display.Digest(d)
	}

	for _, v := range a.GetVerdicts() {
		r.Verdicts = append(r.Verdicts, verdictRow{
			"0x" + hex.EncodeToString(v.GetValidator()), v.GetAccepted(), v.GetReason(),
		})
	}

	return r
}

func blobRows(blobs []*cerberusv1.NamedBlob) []blobRow {
	rows := make([]blobRow, 0, len(blobs))
	for _, b := range blobs {
		rows = append(rows, blobRow{b.GetName(), display.Digest(b.GetDigest()), b.GetBytes()})
	}
	return rows
}
