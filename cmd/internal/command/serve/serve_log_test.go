package serve

import (
	"bufio"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
)

func TestUnreadLogStopsNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, writer := io.Pipe()
		defer reader.Close()
		log := slog.New(newImpatientHandler(slog.NewTextHandler(writer, nil)))

		// The bubble would report a deadlock if one of these waited for the reader.
		log.Info("first")
		log.Info("second")
		log.With("model", "risk").Warn("third")

		lines := bufio.NewScanner(reader)
		expect := func(text string) {
			t.Helper()
			if !lines.Scan() || !strings.Contains(lines.Text(), text) {
				t.Errorf("the log has %q, want %q", lines.Text(), text)
			}
		}
		expect("msg=first")
		expect(`nobody read the log" lines=2`)

		synctest.Wait()
		go log.Info("fourth")
		expect("msg=fourth")
	})
}
