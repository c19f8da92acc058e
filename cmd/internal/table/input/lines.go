package input

import (
	"bufio"
	"context"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Lines sends the lines of in, each of which is a message, until ctx ends. failure may be read once
// the channel is closed. Unless in is a terminal, a byte order mark selects its encoding, because
// Windows saves text as UTF-16.
func Lines(ctx context.Context, in io.Reader, terminal bool) (_ <-chan string, failure *error) {
	if !terminal {
		in = transform.NewReader(in, unicode.BOMOverride(transform.Nop))
	}

	lines := make(chan string)
	failure = new(error)
	go func() {
		defer close(lines)
		if err := sendLines(ctx, in, lines); err != nil {
			*failure = usage.Errorf("read a message: %w", err)
		}
	}()

	return lines, failure
}

func sendLines(ctx context.Context, in io.Reader, lines chan<- string) error {
	scanner := bufio.NewScanner(in)
	scanner.Buffer(nil, abi.RequestBytesMax)
	for scanner.Scan() {
		line, err := ingest.Text(scanner.Bytes())
		if err != nil {
			return err
		}

		select {
		case lines <- line:
		case <-ctx.Done():
			return nil
		}
	}

	return scanner.Err()
}
