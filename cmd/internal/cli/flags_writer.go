package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// WriterFlags say who writes an answer from a library's passages.
type WriterFlags struct{ rag.Options }

// Add adds --answer-with and the flags that go with it.
func (f *WriterFlags) Add(c *cobra.Command) {
	c.Flags().StringVar(&f.With, "answer-with", "",
		"chat Brain, program, or URL of a model, to write an answer")
	c.Flags().StringVar(&f.Model, "model", "",
		"model at the --answer-with URL (default: its only one)")
	c.Flags().IntVar(&f.PromptBytes, "prompt-bytes", 0,
		fmt.Sprintf("size limit of that model's prompt (default %d)", rag.DefaultPromptBytes))
	c.Flags().BoolVar(&f.Elsewhere, "answer-elsewhere", false,
		"let --answer-with send question and passages to other hosts")
}

// Writer returns the writer of answers, or nil without --answer-with. A name is that of a program
// if there is one, and otherwise that of a chat Brain.
func (f *WriterFlags) Writer(ctx context.Context, env *Env) (rag.Writer, error) {
	f.Key = os.Getenv(rag.KeyEnv)
	f.Errors = env.Err
	w, err := rag.New(f.Options)
	if errors.Is(err, exec.ErrNotFound) && abi.ValidName(f.With) && env.isChatBrain(ctx, f.With) {
		return &rag.Brain{Name: f.With}, nil
	}
	if err != nil {
		return nil, usage.Wrap(err)
	}

	return w, nil
}

// CheckedWriter is [WriterFlags.Writer] for one question. It finds mistakes in the choice of a
// model before the library is asked.
func (f *WriterFlags) CheckedWriter(ctx context.Context, env *Env) (rag.Writer, error) {
	w, err := f.Writer(ctx, env)
	if err != nil {
		return nil, err
	}
	if err := rag.Check(ctx, w); err != nil {
		return nil, usage.Wrap(err)
	}
	return w, nil
}

func (env *Env) isChatBrain(ctx context.Context, name string) bool {
	conn, err := env.Open(ctx)
	if err != nil {
		return false
	}
	d, err := conn.Describe(ctx, name)
	return errors.Join(err, conn.Shutdown(ctx)) == nil && d.Manifest().Task == abi.TaskChat
}
