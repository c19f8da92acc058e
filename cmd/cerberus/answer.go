package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/rag"
)

// answerKeyEnv holds the key that the address of a model asks for.
const answerKeyEnv = "CERBERUS_ANSWER_KEY"

// answerFlags say who writes an answer from a library's passages.
type answerFlags struct{ rag.Options }

func (f *answerFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.With, "answer-with", "",
		"program, or URL of a model without tools, to write an answer")
	c.Flags().StringVar(&f.Model, "model", "", "model name for the --answer-with URL")
	c.Flags().BoolVar(&f.Elsewhere, "answer-elsewhere", false,
		"let --answer-with send question and passages to other hosts")
}

// writer returns who writes the answer; nil if nobody is to.
func (f *answerFlags) writer(g *globals) (rag.Writer, error) {
	f.Key, f.Errors = os.Getenv(answerKeyEnv), g.err
	w, err := rag.New(f.Options)
	if err != nil {
		return nil, usageError{err}
	}
	return w, nil
}
