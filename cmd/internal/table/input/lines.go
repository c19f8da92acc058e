package input

import (
	"context"
	"errors"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Lines sends the lines of in, each of which is a message, until ctx ends. failure may be read once
// the channel is closed.
func Lines(ctx context.Context, in io.Reader) (_ <-chan ingest.Line, failure *error) {
	lines := make(chan ingest.Line)
	failure = new(error)
	go func() {
		defer close(lines)
		if err := sendLines(ctx, in, lines); err != nil {
			*failure = usage.Errorf("read a message: %w", adviseUTF8(err))
		}
	}()

	return lines, failure
}

func sendLines(ctx context.Context, in io.Reader, lines chan<- ingest.Line) error {
	for line, err := range ingest.DecodeLines(in, abi.RequestBytesMax) {
		if err != nil {
			return err
		}

		select {
		case lines <- line:
		case <-ctx.Done():
			return nil
		}
	}

	return nil
}

// DecodePrompt returns the text of a prompt, and its legacy encoding if it has one.
func DecodePrompt(raw []byte) (text, legacy string, _ error) {
	text, legacy, err := ingest.Decode(raw, "")
	if err != nil {
		return "", "", usage.Errorf("read the prompt: %w", adviseUTF8(err))
	}

	return text, legacy, nil
}

// adviseUTF8 replaces the advice to set --encoding, which a chat does not have.
func adviseUTF8(err error) error {
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeEncoding {
		e.Text = "a character is not UTF-8, and the encoding cannot be detected: save the text as UTF-8"
	}

	return err
}
