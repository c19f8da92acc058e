package mcp

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

const pingLine = `{"jsonrpc":"2.0","id":7,"method":"ping"}`

func TestInvalidLinesKeepTheSession(t *testing.T) {
	const invalid = `"code":-32600`
	for version, batch := range map[string]string{"2025-03-26": `[{"jsonrpc"`, "2025-11-25": invalid} {
		serverIn, hostOut := io.Pipe()
		hostIn, serverOut := io.Pipe()
		go func() {
			serverOut.CloseWithError(Serve(t.Context(), nil, Options{Now: time.Now}, serverIn, serverOut))
		}()
		replies := bufio.NewReader(hostIn)
		for _, c := range [][2]string{
			{`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"` + version +
				`","capabilities":{},"clientInfo":{"name":"test"}}}`, version},
			{"hello", `"code":-32700`},
			{pingLine[:20], `"code":-32700`},
			{"{}", invalid},
			{"[]", invalid},
			{"[1]", invalid},
			{"[" + pingLine + "," + pingLine + "]", invalid},
			{pingLine + strings.Repeat(" ", messageBytesMax+8192) + "x", "longer than"},
			{"\n" + pingLine + " \r", `"id":7,"result"`},
			{`[{"jsonrpc":"2.0","id":8,"method":"ping"}]`, batch},
		} {
			fmt.Fprintln(hostOut, c[0])
			if got, err := replies.ReadString('\n'); !strings.Contains(got, c[1]) {
				t.Fatalf("%s: %.60q got %q and %v, want %s", version, c[0], got, err, c[1])
			}
		}
		hostOut.Close()
		if rest, err := io.ReadAll(replies); err != nil || len(rest) > 0 {
			t.Errorf("%s: the session ended with %q and %v", version, rest, err)
		}
	}
}

func FuzzTransport(f *testing.F) {
	for _, s := range []string{pingLine, "null\n" + pingLine + pingLine, `{"jsonrpc":"2.0","id":{}}`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, input string) {
		conn, err := newTransport(strings.NewReader(input), io.Discard).Connect(t.Context())
		for err == nil {
			_, err = conn.Read(t.Context())
		}
		if !errors.Is(err, io.EOF) {
			t.Errorf("the session ended before its input: %v", err)
		}
	})
}
