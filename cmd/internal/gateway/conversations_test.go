package gateway

import (
	"context"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// fakeModel numbers its chats from 1, and records the one that answered last.
type fakeModel struct {
	Model

	chats, used int
}

func (m *fakeModel) NewChat() (Chat, error) {
	m.chats++
	return fakeChat{m, m.chats}, nil
}

type fakeChat struct {
	model  *fakeModel
	number int
}

func (c fakeChat) Reply(
	context.Context, []client.Message, client.ChatOptions,
) (*client.ChatReply, error) {
	c.model.used = c.number
	return &client.ChatReply{Text: "!\n", PromptTokens: 7, Tokens: 3}, nil
}

func TestConversationsKeepTheirCaches(t *testing.T) {
	model := new(fakeModel)
	var all conversations
	for _, step := range []struct {
		// texts alternate between the user and the assistant, whose answers are trimmed.
		texts string
		chat  int
	}{
		{"a", 1},
		{"b", 2},
		{"a ! a2", 1},
		{"b ! b2", 2},
		{"a ! a2 ! a3", 1},
		{"a ! edited", 1},
		{"a", 3},
		{"a ! other", 3}, // Chat 1 has this prefix too, but would lose a turn.
		{"a ! other !", 3},
		{"a ! other !! more", 3},
		{"b changed b2", 4},
		{"c", 2}, // It is the least recently used.
		{"a ! edited ! a3", 1},
	} {
		var messages []client.Message
		for i, text := range strings.Fields(step.texts) {
			role := []string{abi.RoleUser, abi.RoleAssistant}[i%2]
			messages = append(messages, client.Message{Role: role, Content: text})
		}
		_, err := all.reply(t.Context(), model, chatsMax, messages, client.ChatOptions{})
		if err != nil || model.used != step.chat {
			t.Fatalf("%+v: Chat %d, %v", step, model.used, err)
		}
	}
}
