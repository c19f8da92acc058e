package gateway

import (
	"context"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// unknownError adds the name that was asked for to a node's refusal of an unknown Brain.
type unknownError struct {
	error

	// similar is the name of an existing Brain, or empty.
	name, similar string
}

func (e unknownError) Unwrap() error { return e.error }

func (e unknownError) text() string {
	if e.similar == "" {
		return fmt.Sprintf("no Brain is named %q", e.name)
	}
	return fmt.Sprintf("no Brain is named %q (did you mean %q?)", e.name, e.similar)
}

// withSuggestion returns an [unknownError] if err says that the Brain ref is unknown, otherwise
// err.
func (g *Gateway) withSuggestion(ctx context.Context, ref string, err error) error {
	if !refusedFor(err, CodeUnknownBrain) {
		return err
	}
	name, _, _ := strings.Cut(ref, "@")
	e := unknownError{error: err, name: abi.Printable(name, abi.NameBytesMax)}
	brains, listErr := g.client.Brains(ctx)
	if listErr != nil {
		return e
	}
	names := make([]string, len(brains))
	for i, b := range brains {
		names[i] = abi.Printable(b.GetName(), abi.NameBytesMax)
	}
	const lettersPerMistake = 3
	near := suggest.Name(e.name, names)
	mistakes := suggest.Mistakes(strings.ToLower(e.name), strings.ToLower(near))
	if near != e.name && mistakes <= len(e.name)/lettersPerMistake {
		e.similar = near
	}
	return e
}
