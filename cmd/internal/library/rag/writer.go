package rag

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// BytesMax bounds what a model or a program may answer.
const BytesMax = 1 << 20

// KeyEnv is the environment variable for [Options.Key].
const KeyEnv = "CERBERUS_ANSWER_KEY"

// Passage is a piece of a document as whoever writes the answer gets it.
type Passage struct {
	// Number is what the answer names the passage by, from 1 on.
	Number int    `json:"number"`
	Title  string `json:"title"`
	Source string `json:"source"`
	Place  string `json:"place,omitempty"`
	Text   string `json:"text"`
}

// Writer writes answers.
type Writer interface {
	// Write answers a question from passages.
	Write(ctx context.Context, question string, passages []Passage) (Written, error)
}

// Written is an answer, and who wrote it.
type Written struct {
	// Text is the writer's answer without its reasoning. It is untrusted: see [Mark] and [Lines].
	Text string
	// By names the model, or the program if Program is set. It is empty for a model without a name.
	By      string
	Program bool
	// Elsewhere tells that question and passages may have gone to another machine.
	Elsewhere bool
	// Cut reports that the answer stops before its end, usually at the model's token limit.
	Cut bool
	// LeftOut is the number of passages, from the last one, that did not fit into the prompt.
	LeftOut int
	// Truncated reports that a chat Brain read only the first passages.
	Truncated bool
}

// Options say who writes an answer. They are those of `cerberus ask`.
type Options struct {
	// With is the address of a model's server, a program, or [BrainPrefix] and the name of a chat
	// Brain; empty for no answer.
	With string
	// Model is the name of the model at the address; empty for the only one.
	Model string
	// PromptBytes bounds the prompt of that model; 0 means [DefaultPromptBytes].
	PromptBytes int
	// Elsewhere lets question and passages go to other machines.
	Elsewhere bool
	// Key is what the address asks for, if it does.
	Key string
	// Errors is where a program's messages go.
	Errors io.Writer
}

// New returns who writes answers; nil if nobody is to. It calls nobody yet. Errors say which flag
// of the command line is wrong.
func New(o Options) (Writer, error) {
	isURL := strings.Contains(o.With, "://")
	switch {
	case o.PromptBytes < 0:
		return nil, errors.New("--prompt-bytes must be positive")
	case o.PromptBytes != 0 && !isURL:
		return nil, errors.New("--prompt-bytes requires --answer-with with a URL")
	case o.With == "" && (o.Model != "" || o.Elsewhere):
		return nil, errors.New("--model and --answer-elsewhere require --answer-with")
	case o.With == "":
		return nil, nil //nolint:nilnil // nobody is to write
	case strings.HasPrefix(o.With, BrainPrefix) && o.Model == "" && !o.Elsewhere:
		return &Brain{Name: strings.TrimPrefix(o.With, BrainPrefix)}, nil
	case !isURL:
		return newProgram(o)
	}
	return newModel(o)
}

// program runs a program, which gets a JSON document and prints the answer.
type program struct {
	name, path string
	errors     io.Writer
}

func newProgram(o Options) (Writer, error) {
	if o.Model != "" || o.Elsewhere {
		return nil, fmt.Errorf("--model and --answer-elsewhere apply only to a URL, but --answer-with "+
			"%s is a program", plain(o.With))
	}
	path, err := exec.LookPath(o.With)
	if err != nil {
		if info, here := os.Stat(o.With); here == nil && info.Mode().IsRegular() {
			return nil, fmt.Errorf("--answer-with %s cannot be run: %w; include the directory in the "+
				"path, such as ./answer, and make the file executable", plain(o.With), errors.Unwrap(err))
		}
		return nil, fmt.Errorf("--answer-with is neither a program nor an http:// URL, nor a chat Brain "+
			"of a reachable node: %w", err)
	}
	return &program{o.With, path, o.Errors}, nil
}

// Write implements [Writer].
func (p *program) Write(
	ctx context.Context, question string, passages []Passage,
) (Written, error) {
	in, err := json.Marshal(struct {
		Question string    `json:"question"`
		Passages []Passage `json:"passages"`
	}{question, passages})
	if err != nil {
		return Written{}, fmt.Errorf("write the program's input: %w", err)
	}
	run := exec.CommandContext(ctx, p.path) //nolint:gosec // the user's own program
	run.Stdin, run.Stderr = bytes.NewReader(in), p.errors
	out := &limited{left: BytesMax}
	run.Stdout = out
	if err := run.Run(); err != nil {
		return Written{}, fmt.Errorf("%s wrote no answer: %w", plain(p.name), errors.Join(out.err, err))
	}
	w := Written{Text: out.text.String(), By: filepath.Base(p.name), Program: true}
	w.dropReasoning()
	if w.Text == "" && w.Cut {
		return Written{}, fmt.Errorf("%s %w", plain(p.name), ErrNoRoom)
	}
	if w.Text == "" {
		return Written{}, fmt.Errorf("%s wrote no answer: it must print one to standard output",
			plain(p.name))
	}
	return w, nil
}

// limited keeps what a program prints, up to a limit.
type limited struct {
	text strings.Builder
	left int
	err  error
}

// Write implements io.Writer.
func (l *limited) Write(p []byte) (int, error) {
	if l.left -= len(p); l.left < 0 {
		l.err = fmt.Errorf("it printed more than %d bytes", BytesMax)
		return 0, l.err
	}
	return l.text.Write(p)
}
