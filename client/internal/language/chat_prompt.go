package language

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// A prompt has the tokens of all new messages, and then dead slots. By default these fill the last
// block. With Strict or PromptTokens the slots are reserved before the author's tokeniser runs, and
// a prompt that does not fit takes the usual calls but gets no answer.

// reserves reports whether the number of the prompt's tokens is secret.
func (g *generation) reserves() bool {
	return !g.language.Local() && (g.opts.Strict || g.opts.PromptTokens > 0)
}

func (g *generation) contextSize() int { return g.language.brain.Graph.Context }

// makePrompt sets the slots of the prompt and the room for the answer.
func (g *generation) makePrompt(ctx context.Context) error {
	reserves := g.reserves()
	g.opts.MaxTokens = min(g.opts.MaxTokens, g.contextSize())
	if len(g.messages) == g.from.count { // the pending token is the whole prompt
		g.turn, g.slots, g.tokens = g.from, []int32{g.from.pending}, int(g.from.live&1)
		g.setRoom()
	} else if err := g.encode(ctx); err != nil {
		return err
	}
	if !reserves && g.room < 1 {
		return g.overflow()
	}
	return nil
}

func (g *generation) setRoom() {
	g.room = (g.contextSize() - g.cached - g.tokens) * (1 - g.from.lost)
}

// encode makes the prompt: the end of the previous answer, the new messages, and the start of the
// next answer.
func (g *generation) encode(ctx context.Context) error {
	l := g.language
	before, list, after, err := g.plan()
	if err != nil {
		return err
	}
	reserved, paced := 0, 0
	if g.reserves() || g.opts.Truncate {
		if reserved, err = g.reserve(list, len(before)+len(after)); err != nil {
			return err
		}
	}
	for _, m := range list {
		paced += len(m.Text)
	}
	// Without a reservation, the time shows the bytes in steps of 512.
	paced = cmp.Or(reserved, 2*wholeBlocks((paced+slotBytesMax-1)/slotBytesMax))
	l.brain.conn.Emit(ctx, base.Event{Phase: "encode"})
	g.turn, g.slots = turn{live: -1}, make([]int32, cmp.Or(reserved, g.contextSize()))
	err = l.encode(ctx, &g.prompt, paced, len(list), func(encode Encoder) {
		g.add(before)
		g.addMessages(ctx, encode, list, reserved)
		g.opening += g.add(after)
		if g.setRoom(); g.tokens > len(g.slots) || g.truncated && !g.opts.Truncate {
			g.room = 0
		}
	})
	switch {
	case l.Local():
		g.slots = withoutDead(g.slots)
	case reserved == 0:
		g.slots = g.slots[:min(wholeBlocks(max(1, g.tokens)), len(g.slots))]
		fallthrough
	default:
		g.opts.PromptTokens = len(g.slots)
	}
	return err
}

// plan returns the new messages, and the template's slots around them.
func (g *generation) plan() (before []int32, list []plannedMessage, after []int32, err error) {
	b := g.language.brain
	if g.from.answered {
		if before, err = b.template(abi.RoleClose, false); err != nil {
			return nil, nil, nil, err
		}
		before = append([]int32{g.from.pending}, before...)
	}
	if after, err = b.template(abi.RoleOpen, false); err != nil {
		return nil, nil, nil, err
	}
	for i := g.from.count; i < len(g.messages); i++ {
		m := g.messages[i]
		if i == g.answerIndex() {
			if !b.continues {
				return nil, nil, nil, fmt.Errorf("%w: Brain %s cannot continue a given answer; the last "+
					"message must be the user's", base.ErrUsage, b.Name)
			}
			m.Role, after = abi.RoleOpen, nil
		}
		p, err := b.planMessage(m.Role, m.Content, i == 0)
		if err != nil {
			return nil, nil, nil, err
		}
		list = append(list, p)
	}
	return before, list, slices.Clone(after), nil
}

// reserve returns the slots of the prompt, of which fixed are outside the messages. Neither they
// nor an error depend on anything that the author chooses for this prompt.
func (g *generation) reserve(list []plannedMessage, fixed int) (int, error) {
	bytes, answers := 0, 0
	for i, m := range list {
		fixed += len(m.template)
		if m.isAnswer() {
			answers += g.opts.MaxTokens
		} else {
			bytes += len(m.Text)
		}
		if g.opts.Truncate && i < len(list)-1 {
			text := g.truncatedSlots(m)
			list[i].Slots, fixed = len(m.template)+text, fixed+text
		}
	}
	size := g.contextSize()
	total := cmp.Or(g.opts.PromptTokens,
		min(wholeBlocks(fixed+bytes+answers+boundarySlots*len(list)), size))
	switch last := &list[len(list)-1]; {
	case total > size:
		return 0, fmt.Errorf("%w: %w of %d tokens; lower --prompt-tokens", base.ErrUsage, ErrContext, size)
	case fixed >= size || bytes > slotBytesMax*size && !g.opts.Truncate:
		return 0, fmt.Errorf("%w: %w of %d tokens, or of %d bytes with --strict or --prompt-tokens; "+
			"shorten it", base.ErrUsage, ErrContext, size, slotBytesMax*size)
	case total <= fixed:
		return 0, fmt.Errorf("%w: %d prompt tokens leave no room for the text; raise --prompt-tokens "+
			"above %d", base.ErrUsage, total, fixed)
	case g.opts.Truncate:
		last.Slots = min(last.Slots, total-fixed+len(last.template))
	}
	return total, nil
}

// truncatedSlots returns the slots for the text of an earlier message with [ChatOptions.Truncate].
// Chat records replay only with this rule.
func (g *generation) truncatedSlots(m plannedMessage) int {
	if m.isAnswer() && g.opts.Strict {
		return g.opts.MaxTokens + boundarySlots
	}
	halves := len(m.Text)
	for _, c := range []byte(m.Text) {
		word := c == ' ' || c|0x20 >= 'a' && c|0x20 <= 'z'
		halves += count(c >= utf8.RuneSelf || !g.opts.Strict && !word)
	}
	return (halves+1)/2 + boundarySlots
}

// addMessages tokenises the messages. With reserved slots it reads only as much text as the padded
// time allows for.
func (g *generation) addMessages(
	ctx context.Context, encode Encoder, list []plannedMessage, reserved int,
) {
	left := slotBytesMax * reserved
	for _, m := range list {
		limit := g.language.brain.Manifest.Request[0].MaxBytes
		if g.opts.Truncate {
			limit = min(limit, slotBytesMax*m.Slots)
		} else if reserved > 0 {
			limit = min(limit, left)
			left -= min(limit, len(m.Text))
		}
		if tokens := g.addMessage(ctx, encode, m, limit); m.Role == abi.RoleOpen {
			g.opening = tokens
		}
	}
}

// overflow explains why there is no room for an answer.
func (g *generation) overflow() error {
	size, need := g.contextSize(), g.tokens
	if g.unread > 0 {
		need = max(need, len(g.slots)) + g.unread + boundarySlots
	}
	switch need = min(wholeBlocks(need), size); {
	case g.from.lost != 0:
		return fmt.Errorf("%w: an earlier message did not fit, so this one has no answer either; remove "+
			"that message or start a new conversation", base.ErrUsage)
	case g.cached+g.tokens < size && g.reserves() && need > len(g.slots):
		return fmt.Errorf("%w: the prompt does not fit its %d slots, so there is no answer; ask again "+
			"with --prompt-tokens %d (prompt_tokens in an API)", base.ErrUsage, len(g.slots), need)
	case g.cached == 0:
		return fmt.Errorf("%w: %w of %d tokens; shorten the messages, including any system message",
			base.ErrUsage, ErrContext, size)
	default:
		return fmt.Errorf("%w: %w of %d tokens (%d are in use); shorten the message or start a new "+
			"conversation", base.ErrUsage, ErrContext, size, g.cached)
	}
}

// traffic estimates the traffic for the prompt and its answer, whose last token is not fed.
func (g *generation) traffic() ChatTraffic {
	slots, least, most := len(g.slots), g.opts.MaxTokens, g.opts.MaxTokens
	if !g.opts.Strict {
		least = min(least, mask.Batch)
	}
	r := g.language.remote
	return ChatTraffic{slots, r.traffic(slots+least-1, least), r.traffic(slots+most-1, most)}
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}
