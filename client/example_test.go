package client_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// This example shows how to ask a Brain and tell errors apart; no node listens at its address. Keys
// are generated at first use and kept in the store, which by default is in memory.
func Example() {
	err := askOnce(context.Background(), "http://127.0.0.1:1")
	switch {
	case errors.Is(err, client.ErrUnreachable):
		fmt.Println("no node answers")
	case errors.Is(err, client.ErrChanged):
		fmt.Println("the Brain is not the one of first use")
	case err != nil:
		fmt.Println(err)
	}
	// Output: no node answers
}

func askOnce(ctx context.Context, node string) error {
	// For the node of `cerberus dev`, set AllowDevelopmentSetup, too.
	c, err := client.New(client.Config{Node: node})
	if err != nil {
		return err
	}
	defer c.Close()

	brain, err := c.Open(ctx, "sentiment", client.OpenOptions{})
	if err != nil {
		return err
	}
	request := []byte("a joy from start to end")
	public, err := brain.PublicArguments(request)
	if err != nil {
		return err
	}
	fmt.Printf("leaves this machine in clear: %q\n", public.String())
	result, err := brain.Ask(ctx, request)
	if err != nil {
		return err
	}
	fmt.Println(result.Answer.Label, "attestation:", result.Attestation.State)
	return nil
}
