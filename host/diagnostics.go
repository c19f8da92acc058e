package host

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/redact"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// logTailBytes bounds the messages that a node keeps for support bundles.
const logTailBytes = 256 << 10

// logTail keeps the latest lines of a log. It is safe for concurrent use.
type logTail struct {
	mu   sync.Mutex
	text []byte
}

// tee returns a logger that writes to log, and from level info up also to the tail.
func (t *logTail) tee(log *slog.Logger) (*slog.Logger, error) {
	own, err := telemetry.NewLogger(t, "json", "info")
	if err != nil {
		return nil, err
	}
	return slog.New(slog.NewMultiHandler(log.Handler(), own.Handler())), nil
}

// Write implements io.Writer for whole lines. A full tail drops its older half.
func (t *logTail) Write(line []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, line...)
	if len(t.text) > logTailBytes {
		_, rest, _ := bytes.Cut(t.text[len(t.text)-logTailBytes/2:], []byte("\n"))
		t.text = slices.Clone(rest)
	}
	return len(line), nil
}

func (t *logTail) lines() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.text)
}

// diagnostics returns the node's part of a support bundle. It reads no file: the configuration
// names the files that hold keys and tokens, but has none of their contents.
func (n *Node) diagnostics(metrics *telemetry.Metrics) (*cerberusv1.GetDiagnosticsResponse, error) {
	environ := os.Environ()
	settings, err := json.MarshalIndent(map[string]any{
		"version": n.opts.Version, "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH,
		"cores": runtime.GOMAXPROCS(0), "config": n.opts.Config, "environment": variableNames(environ),
	}, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode the settings: %w", err)
	}
	var text bytes.Buffer
	if err := metrics.WriteText(&text); err != nil {
		return nil, err
	}
	return &cerberusv1.GetDiagnosticsResponse{
		Settings: redact.Text(settings, environ), Metrics: text.Bytes(),
		Log: redact.Text(n.tail.lines(), environ),
	}, nil
}

// variableNames returns the names of the environment variables that can affect a node.
func variableNames(environ []string) []string {
	names := []string{}
	for _, variable := range environ {
		name, _, _ := strings.Cut(variable, "=")
		for _, prefix := range []string{"CERBERUS_", "OTEL_", "AWS_", "SSL_", "GO"} {
			if strings.HasPrefix(name, prefix) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}
