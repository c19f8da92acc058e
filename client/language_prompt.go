package client

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// The tokeniser is the author's code, so the number of tokens that it yields must not reach a node.
// Each message therefore gets a number of slots that follows from its bytes; those that it leaves
// are dead, and tokens beyond them are dropped.

// boundarySlots allows for a template and a text that tokenise less well together than apart.
const boundarySlots = 2

// slotBytesMax bounds the text that encode gets for each slot, and so its time. Few tokens are
// longer.
const slotBytesMax = 8

// slotsFor returns the slots for a text: half a slot for each ASCII byte, and one for any other.
// Tokenisers often give digits and symbols a token each. Unless strict is set they get a whole
// slot, which truncates fewer texts but lets a node notice a text that is full of them.
func slotsFor(text string, strict bool) int {
	halves := len(text)
	for _, c := range []byte(text) {
		word := c == ' ' || c|0x20 >= 'a' && c|0x20 <= 'z'
		halves += count(c >= utf8.RuneSelf || !strict && !word)
	}
	return (halves+1)/2 + boundarySlots
}

// wholeBlocks rounds a number of slots up to blocks.
func wholeBlocks(slots int) int { return (slots + mask.Batch - 1) / mask.Batch * mask.Batch }

// templateKey selects a part of the chat template.
type templateKey struct {
	role  string
	first bool
}

// template has the slots of a message without text, or the reason why the Brain has no such
// message.
type template struct {
	slots []int32
	err   error
}

// readTemplates encodes an empty message for each role. The runs are not padded, so they must
// precede every prompt: the state that a prompt leaves in the sandbox would show in their time.
func (b *Brain) readTemplates(ctx context.Context) (map[templateKey]template, error) {
	keys := []templateKey{{abi.RoleUser, true}}
	if b.manifest.Task == abi.TaskChat {
		keys = append(keys, []templateKey{
			{abi.RoleUser, false},
			{abi.RoleSystem, true},
			{abi.RoleSystem, false},
			{abi.RoleAssistant, true},
			{abi.RoleAssistant, false},
			{abi.RoleOpen, false},
			{abi.RoleClose, false},
		}...)
	}
	templates, room := make(map[templateKey]template), b.language.Graph.Context-1
	for _, key := range keys {
		inputs, err := b.sandbox.RunEncode(ctx, nil,
			hostcall.Message{Role: key.role, First: key.first, Slots: room}.Request())
		if ctx.Err() != nil {
			return nil, fmt.Errorf("encode: %w", ctx.Err())
		}
		if err != nil {
			templates[key] = template{err: fmt.Errorf("%w: Brain %s takes no message with the role %s "+
				"there: %w", ErrUsage, b.name, key.role, err)}
			continue
		}
		slots := make([]int32, room)
		toSlots(slots, inputs[abi.InputTokens])
		templates[key] = template{slots: slices.Clone(withoutDead(slots))}
	}
	return templates, nil
}

// template returns the slots of a message without text. They depend on the module alone.
func (b *Brain) template(role string, first bool) ([]int32, error) {
	t := b.language.templates[templateKey{role, first}]
	return t.slots, t.err
}

// toSlots converts the start of encode's vector to slots, and reports whether the rest has a token.
func toSlots(slots []int32, values []float64) (truncated bool) {
	for i := range slots {
		slots[i] = int32(values[i])
	}
	beyond := uint64(0)
	for _, v := range values[len(slots):] {
		beyond |= math.Float64bits(v)
	}
	return beyond != 0
}

// withoutDead removes the dead slots in place. Its result must not reach a node.
func withoutDead(slots []int32) []int32 {
	return slices.DeleteFunc(slots, func(s int32) bool { return s == 0 })
}

// prompt is the input of one answer. Only its length may be observable.
type prompt struct {
	slots     []int32
	truncated bool
	// refused is the first error of encode. A refused message has the slots of an empty one.
	refused error
}

// plannedMessage is a message with its template.
type plannedMessage struct {
	hostcall.Message
	template []int32
}

// planMessage gives a message the slots for its template and its bytes.
func (b *Brain) planMessage(role, text string, first, strict bool) (plannedMessage, error) {
	limit := b.manifest.Request[0].MaxBytes
	if role == abi.RoleAssistant {
		// The author chooses the length of an answer, so it must not decide whether there are calls.
		text = text[:min(len(text), limit)]
	}
	if len(text) > limit {
		return plannedMessage{}, fmt.Errorf("%w: a message has %d bytes, and Brain %s takes %d; shorten "+
			"it", ErrUsage, len(text), b.name, limit)
	}
	template, err := b.template(role, first)
	slots := len(template) + slotsFor(text, strict)
	return plannedMessage{
		hostcall.Message{Role: role, Text: text, First: first, Slots: slots}, template,
	}, err
}

// encodeMessages appends the slots of messages to a prompt, in a padded time unless it is for local
// use. It returns an error only if ctx or the client has ended.
func (l *Language) encodeMessages(ctx context.Context, p *prompt, list []plannedMessage) error {
	b := l.brain
	runs := func(s *share) {
		for _, m := range list {
			if limit := slotBytesMax * m.Slots; len(m.Text) > limit {
				m.Text, p.truncated = m.Text[:limit], true
			}
			var inputs map[string][]float64
			err := s.run(func(module *runtime.Module) (err error) {
				inputs, err = module.RunEncode(ctx, nil, m.Request())
				return err
			})
			slots := make([]int32, m.Slots)
			if err == nil {
				p.truncated = toSlots(slots, inputs[abi.InputTokens]) || p.truncated
			} else if copy(slots, m.template); p.refused == nil {
				p.refused = b.encodeError(err)
			}
			p.slots = append(p.slots, slots...)
		}
	}
	limit := b.language.pace.Encode.Gas
	if l.Local() {
		runs(&share{brain: b, module: b.sandbox, each: limit, left: limit * uint64(len(list))})
	} else {
		b.paced(ctx, b.paceFor(list), series{phase: abi.PhaseEncode, count: len(list)}, runs)
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("encode: %w", err)
	}
	return nil
}

// paceFor scales the time of encode, which is calibrated on a full context, to the messages' slots.
func (b *Brain) paceFor(list []plannedMessage) *pace {
	p, slots := *b.language.pace, 0
	for _, m := range list {
		slots += m.Slots
	}
	share := time.Duration(slots) * p.Encode.Guest / time.Duration(b.language.Graph.Context)
	p.Encode.Guest, p.Encode.Again = share+encodeRoom, encodeRoom
	return &p
}

// longMessage returns the request on which a language Brain's encode is calibrated.
func longMessage(m *abi.Manifest, text func(bytes int) string) (*hostcall.Request, int) {
	size := min(m.Request[0].MaxBytes, slotBytesMax*m.Inputs[0].Length)
	return hostcall.Message{
		Role: abi.RoleUser, Text: text(size), First: true, Slots: m.Inputs[0].Length - 1,
	}.Request(), size
}
