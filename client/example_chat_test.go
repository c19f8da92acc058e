//nolint:testableexamples // the example needs a node with a real model
package client_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// This example needs a node that was started with
// `cerberus dev --model HuggingFaceTB/SmolLM2-135M-Instruct`.
func ExampleChat() {
	if err := chatWithModel(context.Background()); err != nil {
		fmt.Println(err)
	}
}

func chatWithModel(ctx context.Context) (err error) {
	c, err := client.New(client.Config{})
	if err != nil {
		return err
	}
	defer c.Close()
	brain, err := c.Open(ctx, "smollm2", client.OpenOptions{})
	if err != nil {
		return err
	}
	model, err := brain.Language(ctx, client.LanguageOptions{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, model.Close(ctx)) }()
	chat, err := model.NewChat()
	if err != nil {
		return err
	}
	var messages []client.Message
	for _, prompt := range []string{"What is the capital of France?", "And of Spain?"} {
		messages = append(messages, client.Message{Role: abi.RoleUser, Content: prompt})
		reply, err := chat.Reply(ctx, messages, client.ChatOptions{MaxTokens: 64})
		if err != nil {
			return err
		}
		fmt.Println(reply.Text)
		messages = append(messages, client.Message{Role: abi.RoleAssistant, Content: reply.Text})
	}
	return nil
}
