// This program scores a film review at the node of `cerberus dev`, and saves the proof. It encrypts
// the review itself, so it needs no `cerberus serve`. See docs/score/connect.md.
//
// Usage:
//
//	go run . REVIEW FILE
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: go run . REVIEW FILE")
		os.Exit(2)
	}

	if err := score(context.Background(), os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// score prints the answer for a review, and writes its bundle to a file.
func score(ctx context.Context, review, file string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()

	c, err := client.New(client.Config{
		Node: os.Getenv("CERBERUS_NODE"),
		// The node of `cerberus dev` could forge proofs. For any other node, omit this option and
		// call TrustSetupDigest.
		AllowDevelopmentSetup: true,
	})
	if err != nil {
		return err
	}
	defer c.Close()

	// Without Shareable, a cluster that proves nothing would be checked by a rerun, with no bundle.
	brain, err := c.Open(ctx, "sentiment", client.OpenOptions{Shareable: true})
	if err != nil {
		return err
	}

	result, err := brain.Ask(ctx, []byte(review))
	if err != nil {
		return err
	}

	for _, notice := range result.Notices {
		fmt.Fprintln(os.Stderr, notice)
	}
	fmt.Println(result.Answer.Label, "in task", result.Task)

	pack, _, err := c.ExportBundle(ctx, result.Attestation.Bundle)
	if err != nil {
		return err
	}

	bundle, err := pack.Encode()
	if err != nil {
		return err
	}
	return os.WriteFile(file, bundle, 0o600) //nolint:gosec // the caller names the file
}
