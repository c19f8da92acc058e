package client_test

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// This example holds a conversation with a test model that always gives the same reply. For a real
// one, run `cerberus dev --model HuggingFaceTB/SmolLM2-135M-Instruct` and open "smollm2".
func ExampleChat() {
	node := startExampleNode()
	defer node.stop()
	node.serveChatModel()

	ctx := context.Background()
	c, err := client.New(client.Config{Node: node.url})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	brain, err := c.Open(ctx, "tiny", client.OpenOptions{})
	if err != nil {
		panic(err)
	}
	model, err := brain.Language(ctx, client.LanguageOptions{})
	if err != nil {
		panic(err)
	}
	defer model.Close(ctx)
	chat, err := model.NewChat()
	if err != nil {
		panic(err)
	}
	var messages []client.Message
	for _, prompt := range []string{"What is the capital of France?", "And its largest city?"} {
		messages = append(messages, client.Message{Role: abi.RoleUser, Content: prompt})
		reply, err := chat.Reply(ctx, messages, client.ChatOptions{MaxTokens: 16})
		if err != nil {
			panic(err)
		}
		fmt.Println(reply.Text)
		messages = append(messages, client.Message{Role: abi.RoleAssistant, Content: reply.Text})
	}
	// Output:
	// Paris.
	// Paris.
}
