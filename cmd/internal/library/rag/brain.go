package rag

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/clock"
)

// BrainPrefix marks a value of [Options.With] as the name of a chat Brain.
const BrainPrefix = "brain:"

const (
	// promptTokens is the fixed length of a Brain's prompt. The length of the passages would tell a
	// node which ones were found.
	promptTokens = 768
	// promptBytes is more text than fits those tokens.
	promptBytes = 8 * promptTokens
	// promptPeriod is far more than the time to quote ten passages of the most lines.
	promptPeriod = 20 * time.Millisecond
)

// Brain writes answers with a chat Brain, so that nodes see neither question nor passages.
type Brain struct {
	Name string
	// Load returns the loaded Brain, which Write closes. The gateway sets it.
	Load func(context.Context) (*client.Language, error)
	// AfterLastCall, if not nil, is called when Write has made its last call to a node.
	AfterLastCall func()
}

// Always reports whether w must be called even if no passage was found, because nodes would notice
// if it were not.
func Always(w Writer) bool {
	_, ok := w.(*Brain)
	return ok
}

// Write implements [Writer]. The work is the same for all questions and passages.
func (b *Brain) Write(ctx context.Context, question string, passages []Passage) (Written, error) {
	w, err := b.reply(ctx, question, passages)
	if err != nil {
		return Written{}, err
	}
	// The time of this step depends on the answer, so it follows the last call to a node.
	if w.dropReasoning(); w.Text == "" && w.Cut {
		return Written{}, fmt.Errorf("the Brain %s %w; use a Brain that answers without reasoning",
			plain(w.By), ErrNoRoom)
	}
	return w, nil
}

// paddedPrompt returns the prompt after a whole number of periods, because a library's author
// decides how long its passages take to quote.
func paddedPrompt(question string, passages []Passage, now func() time.Time) string {
	start := now()
	// The question comes first as well as last, because the end is dropped if the text is too long.
	text := "Answer this question from the quoted passages, in a few sentences: " + question + "\n\n" +
		quote(passages) + "Question: " + question + "\n"
	clock.Pad(now, start, promptPeriod)
	return text
}

func (b *Brain) reply(ctx context.Context, question string, passages []Passage) (Written, error) {
	if b.AfterLastCall != nil {
		defer b.AfterLastCall()
	}
	text := paddedPrompt(question, passages, clock.System)
	l, err := b.Load(ctx)
	if err != nil {
		return Written{}, err
	}
	defer func() { _ = l.Close(ctx) }() // a node that is not told books the work by itself
	chat, err := l.NewChat()
	if err != nil {
		return Written{}, err
	}
	brain := l.Brain()
	m, whole := brain.Manifest(), len(text)
	text = strings.ToValidUTF8(text[:min(len(text), promptBytes, m.Request[0].MaxBytes)], "")
	reply, err := chat.Reply(ctx, []client.Message{{Role: abi.RoleUser, Content: text}},
		client.ChatOptions{
			Strict: true, PromptTokens: min(promptTokens, m.Inputs[0].Length*3/4), Truncate: true,
		})
	if err == nil {
		err = reply.Refused
	}
	if err != nil {
		return Written{}, fmt.Errorf("write the answer with Brain %s: %w", brain.Name(), err)
	}
	return Written{
		Text: reply.Text, By: brain.Name(), Cut: reply.Cut,
		Truncated: reply.Truncated || len(text) < whole,
	}, nil
}
