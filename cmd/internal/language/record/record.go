// Package record stores a conversation so that another machine can replay it bit for bit.
//
// A replay shows that the model gives these answers to these messages. It does not show that the
// conversation took place, and the record discloses all of it.
package record

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// Version is the version of the format.
	Version = 1
	// BytesMax bounds a record.
	BytesMax = 16 << 20
	// turnsMax bounds the turns of a record. Each takes at least one slot.
	turnsMax = abi.ContextMax
)

// ErrRecord is returned for a file that is not a valid record.
var ErrRecord = errors.New("invalid chat record")

// Record is a conversation with one version of a Brain.
type Record struct {
	Version int        `json:"cerberus_chat"`
	Module  abi.Digest `json:"module"`
	Turns   []Turn     `json:"turns"`
}

// Turn is one answer.
type Turn struct {
	// Messages are those since the previous answer. A turn without any continues that answer.
	Messages []client.Message `json:"messages"`
	// Options has PromptTokens only if the messages were to be truncated to that length.
	Options client.ChatOptions `json:"options"`
	Answer  string             `json:"answer"`
}

// Messages returns the conversation so far.
func (r *Record) Messages() []client.Message {
	var all []client.Message
	for _, t := range r.Turns {
		all = t.appendTo(all)
	}
	return all
}

func (t Turn) appendTo(all []client.Message) []client.Message {
	if len(t.Messages) == 0 && len(all) > 0 {
		all[len(all)-1].Content += t.Answer
		return all
	}
	all = append(all, t.Messages...)
	return append(all, client.Message{Role: abi.RoleAssistant, Content: t.Answer})
}

// Is reports whether data looks like a record.
func Is(data []byte) bool {
	text, err := ingest.Text(data[:min(len(data), BytesMax)])
	var head struct {
		Version *json.RawMessage `json:"cerberus_chat"`
	}
	return err == nil && json.Unmarshal([]byte(text), &head) == nil && head.Version != nil
}

// Parse reads a record.
func Parse(data []byte) (*Record, error) {
	if len(data) > BytesMax {
		return nil, fmt.Errorf("%w: it has more than %d bytes", ErrRecord, BytesMax)
	}
	text, err := ingest.Text(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRecord, err)
	}
	dec := json.NewDecoder(bytes.NewReader([]byte(text)))
	dec.DisallowUnknownFields()
	r := new(Record)
	switch err := dec.Decode(r); {
	case r.Version > Version:
		return nil, fmt.Errorf("%w: version %d needs a newer cerberus", ErrRecord, r.Version)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrRecord, err)
	case r.Version != Version || dec.More():
		return nil, fmt.Errorf("%w: it is not one document of version %d", ErrRecord, Version)
	case len(r.Turns) == 0 || len(r.Turns) > turnsMax:
		return nil, fmt.Errorf("%w: it has %d turns, outside 1 to %d", ErrRecord, len(r.Turns), turnsMax)
	}
	for i, t := range r.Turns {
		if t.Options.Seed == 0 {
			return nil, fmt.Errorf("%w: turn %d has no seed", ErrRecord, i+1)
		}
	}
	return r, nil
}

// Replay computes every answer again with l, which runs the record's module. It returns an error
// that wraps [client.ErrVerification] for the first answer that differs.
func (r *Record) Replay(ctx context.Context, l *client.Language) error {
	chat, err := l.NewChat()
	if err != nil {
		return err
	}
	var all []client.Message
	for i, t := range r.Turns {
		t.Options.Truncate = t.Options.PromptTokens > 0
		reply, err := chat.Reply(ctx, append(all[:len(all):len(all)], t.Messages...), t.Options)
		if errors.Is(err, client.ErrUsage) {
			return fmt.Errorf("%w: turn %d cannot be replayed: %s", client.ErrVerification, i+1, err.Error())
		}
		if err != nil {
			return err
		}
		if reply.Text != t.Answer {
			return fmt.Errorf("%w: the model's answer in turn %d differs from the recorded one",
				client.ErrVerification, i+1)
		}
		all = t.appendTo(all)
	}
	return nil
}
