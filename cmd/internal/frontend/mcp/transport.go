package mcp

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

// lineFilter passes valid messages to the SDK, and answers other lines itself. The SDK would end
// the session at such a line, and the answers that were paid for would be lost.
type lineFilter struct {
	in *bufio.Reader
	// pending is the unread part of a valid line.
	pending []byte
	// version is the protocol version of the host's first initialize request.
	version string

	mu  sync.Mutex
	out io.Writer
}

func newTransport(in io.Reader, out io.Writer) sdk.Transport {
	f := &lineFilter{in: bufio.NewReader(in), out: out}
	return &sdk.IOTransport{Reader: f, Writer: f, MaxLineLength: -1} // the filter bounds the lines
}

// Write writes one whole message.
func (f *lineFilter) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.out.Write(p)
}

// Close leaves the streams open.
func (*lineFilter) Close() error { return nil }

// Read implements io.Reader.
func (f *lineFilter) Read(p []byte) (int, error) {
	for len(f.pending) == 0 {
		line, err := f.readLine()
		if err != nil {
			return 0, err
		}
		switch text := bytes.TrimSpace(line); {
		case len(line) > messageBytesMax:
			err = f.refuse(jsonrpc.CodeInvalidRequest,
				fmt.Sprintf("the message is longer than %d bytes", messageBytesMax))
		case len(text) == 0:
		case !json.Valid(text):
			err = f.refuse(jsonrpc.CodeParseError, "the line is not JSON; send one message on each line")
		case !f.validMessage(text) && !f.validBatch(text):
			err = f.refuse(jsonrpc.CodeInvalidRequest, "the line is not a single JSON-RPC 2.0 message")
		default:
			text = append(text, '\n')
			f.pending = text
		}
		if err != nil {
			return 0, err
		}
	}
	n := copy(p, f.pending)
	f.pending = f.pending[n:]
	return n, nil
}

// readLine consumes a line, and returns it truncated soon after messageBytesMax.
func (f *lineFilter) readLine() ([]byte, error) {
	var line []byte
	for {
		part, err := f.in.ReadSlice('\n')
		if len(line) <= messageBytesMax {
			line = append(line, part...)
		}
		if errors.Is(err, io.EOF) && len(line) > 0 {
			return line, nil
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}

func (f *lineFilter) refuse(code int, message string) error {
	_, err := fmt.Fprintf(f, `{"jsonrpc":"2.0","id":null,"error":{"code":%d,"message":%q}}`+"\n",
		code, message)
	return err
}

func (f *lineFilter) validMessage(text []byte) bool {
	m, err := jsonrpc.DecodeMessage(text)
	if r, ok := m.(*jsonrpc.Request); ok && r.Method == "initialize" && f.version == "" {
		var params sdk.InitializeParams
		if json.Unmarshal(r.Params, &params) == nil {
			f.version = params.ProtocolVersion
		}
	}
	return err == nil
}

// validBatch reports whether text is a batch with distinct IDs, in a version that has batches.
func (f *lineFilter) validBatch(text []byte) bool {
	var batch []json.RawMessage
	if (f.version != "2024-11-05" && f.version != "2025-03-26") ||
		json.Unmarshal(text, &batch) != nil {
		return false
	}
	seen := map[jsonrpc.ID]bool{}
	for _, element := range batch {
		m, err := jsonrpc.DecodeMessage(element)
		if err != nil {
			return false
		}
		if r, ok := m.(*jsonrpc.Request); ok && r.IsCall() {
			if seen[r.ID] {
				return false
			}
			seen[r.ID] = true
		}
	}
	return len(batch) > 0
}
