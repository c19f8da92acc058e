package main

import (
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// taskDigitsShown is how much of a task's id the brief listing shows.
const taskDigitsShown = 12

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

func newTasks(g *globals) *cobra.Command {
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
		RunE: g.withClient(func(ctx context.Context, o *opened, _ []string) error {
			tasks, more, err := listTasks(ctx, o.Client, all, limit)
			if err != nil {
				return err
			}
			o.progress.done()
			if more && !g.quiet {
				if _, err := fmt.Fprintf(g.err, "showing the newest %d tasks; raise --limit to see more\n",
					limit); err != nil {
					return fmt.Errorf("write notice: %w", err)
				}
			}
			rows := make([]taskRow, 0, len(tasks))
			for _, t := range tasks {
				rows = append(rows, newTaskRow(t))
			}
			if g.json {
				return g.printJSON(rows)
			}
			t := newTable("task", "brain", "state", "attestation", "execute ms", "engine", "submitted")
			for _, r := range rows {
				if g.brief() {
					r.ID = r.ID[:min(len(r.ID), taskDigitsShown)]
				}
				t.row(r.ID, r.Brain, r.State, r.Attestation.text(), r.ExecuteMS, r.Engine, r.Submitted)
			}
			return t.print(g)
		}),
	}
	g.addWait(c)
	g.addStale(c)
	list := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if limit < 1 {
			return usage.Errorf("--limit must be at least 1")
		}
		return list(c, args)
	}
	c.Flags().BoolVar(&all, "all", false, "list the tasks of all clients (admins)")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of tasks to list")
	c.AddCommand(newTaskShow(g), newTaskCancel(g), newTaskRemove(g),
		newTaskPlacement(g))
	return c
}

// listTasks returns up to limit tasks, page by page, and whether there are more.
func listTasks(
	ctx context.Context, c *client.Client, all bool, limit int,
) (list []*cerberusv1.Task, more bool, err error) {
	var before uint64
	for {
		page, next, err := c.TasksBefore(ctx, all, min(limit-len(list), client.TasksListedMax), before)
		if err != nil {
			return nil, false, err
		}
		list = append(list, page...)
		if next == 0 || len(list) >= limit {
			return list, next != 0, nil
		}
		before = next
	}
}

func newTaskShow(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:     "show TASK",
		Short:   "Show a task's details as JSON",
		Example: "  cerberus tasks show 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: g.completeTasks,
		RunE: g.withTask(func(ctx context.Context, o *opened, id abi.TaskID) error {
			t, err := o.Task(ctx, id)
			if err != nil {
				return err
			}
			o.progress.done()
			return g.printJSON(newTaskRow(t))
		}),
	}
	g.addWait(c)
	g.addStale(c)
	return c
}

func newTaskCancel(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:     "cancel TASK",
		Short:   "Cancel one of your unfinished tasks",
		Example: "  cerberus tasks cancel 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: g.completeTasks,
		RunE: g.withTask(func(ctx context.Context, o *opened, id abi.TaskID) error {
			return o.Cancel(ctx, id)
		}),
	}
	g.addWait(c)
	return c
}

// withTask makes the body of a command about one task. The argument is its id or a unique
// prefix, and is checked before a node is called.
func (g *globals) withTask(
	body func(ctx context.Context, o *opened, id abi.TaskID) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		id, err := abi.ParseTaskID(args[0])
		isPrefix := taskPrefix.MatchString(args[0])
		if err != nil && !isPrefix {
			return usage.Errorf("%.80q is not a task's id, or at least its first 4 digits; list yours with "+
				"`cerberus tasks`", args[0])
		}
		return g.withClient(func(ctx context.Context, o *opened, _ []string) (err error) {
			if isPrefix {
				if id, err = findTask(ctx, o.Client, args[0]); err != nil {
					return err
				}
			}
			return body(ctx, o, id)
		})(c, nil)
	}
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
