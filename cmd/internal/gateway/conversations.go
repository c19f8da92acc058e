package gateway

import (
	"context"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// chatsMax is the number of conversations that are cached for [ChatRequest.Interleaved].
const chatsMax = 4

// conversations holds the cached conversations of one model, the least recently used first. It is
// not safe for concurrent use.
//
// Callers keep no state, so a request is matched to a conversation by its messages. The choice uses
// only their text: a node sees how much of a prompt was cached, and token counts come from the
// author's tokeniser.
type conversations []*conversation

// conversation is a Chat and a record of the turns that it has cached.
type conversation struct {
	chat  Chat
	turns []turn
}

// turn describes a conversation up to an answer.
type turn struct {
	// digest covers the first count messages.
	digest abi.Digest
	count  int
}

// reply answers in the conversation that has most of the messages cached. At most limit
// conversations are kept.
func (all *conversations) reply(
	ctx context.Context, model Model, limit int, messages []client.Message, opts client.ChatOptions,
) (reply *client.ChatReply, err error) {
	digests := make([]abi.Digest, len(messages)+1)
	for i, m := range messages {
		digests[i+1] = extend(digests[i], m)
	}
	c, err := all.choose(model, limit, digests)
	if err != nil {
		return nil, err
	}
	kept, _ := c.match(digests)
	c.turns = c.turns[:kept]
	if reply, err = c.chat.Reply(ctx, messages, opts); err != nil {
		return nil, err
	}
	index, answer := len(messages), client.Message{Role: abi.RoleAssistant, Content: reply.Text}
	if last := messages[index-1]; last.Role == abi.RoleAssistant { // it was continued
		index, answer.Content = index-1, last.Content+reply.Text
	}
	c.turns = append(c.turns, turn{extend(digests[index], answer), index + 1})
	return reply, nil
}

// extend returns the digest of a conversation with one more message. Like [client.Chat], it
// ignores white space around an answer, which many programs remove.
func extend(d abi.Digest, m client.Message) abi.Digest {
	if m.Role == abi.RoleAssistant {
		m.Content = strings.TrimSpace(m.Content)
	}
	return abi.LabelledDigest("cerberus/api-turn/v1", d[:], []byte(m.Role), []byte(m.Content))
}

// choose returns the conversation with the longest match, and among those the one that loses the
// fewest turns. Without a match it returns a new conversation, or the least recently used.
func (all *conversations) choose(
	model Model, limit int, digests []abi.Digest,
) (*conversation, error) {
	best, longest, fewest := 0, 0, 0
	for i, c := range *all {
		kept, from := c.match(digests)
		lost := len(c.turns) - kept
		if from.count > longest || from.count == longest && lost < fewest {
			best, longest, fewest = i, from.count, lost
		}
	}
	if longest == 0 {
		// A conversation whose first request failed has nothing to lose.
		best = slices.IndexFunc(*all, func(c *conversation) bool { return len(c.turns) == 0 })
	}
	if best < 0 && len(*all) < limit {
		chat, err := model.NewChat()
		if err != nil {
			return nil, err
		}
		best, *all = len(*all), append(*all, &conversation{chat: chat})
	}
	best = max(best, 0)
	c := (*all)[best]
	*all = append(slices.Delete(*all, best, best+1), c)
	return c, nil
}

// match returns the latest turn that a request begins with, and the number of turns up to it.
// digests has the digest of each prefix of the request.
func (c *conversation) match(digests []abi.Digest) (kept int, from turn) {
	for i, t := range slices.Backward(c.turns) {
		if t.count < len(digests) && t.digest == digests[t.count] {
			return i + 1, t
		}
	}
	return 0, turn{}
}
