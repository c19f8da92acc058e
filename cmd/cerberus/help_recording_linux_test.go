package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/goldentest"
)

// TestHelpRecordingOnATerminal records the brief help of the commands that have one, and checks
// that --verbose restores the text that [TestHelpRecording] records.
func TestHelpRecordingOnATerminal(t *testing.T) {
	var record strings.Builder
	for _, c := range recordedCommands(t) {
		args := append([]string{"help"}, wordsOf(c)...)
		full := printedHelp(t, args)
		brief := displayedHelp(t, args)
		if brief == full {
			continue
		}

		fmt.Fprintf(&record, "%s: %s\n", c.CommandPath(), summaryOfHelp(brief))

		verbose := displayedHelp(t, slices.Concat(wordsOf(c), []string{"--help", "--verbose"}))
		if verbose != full {
			t.Errorf("%s shows\n%s\nwith --verbose, want\n%s", c.CommandPath(), verbose, full)
		}
	}

	goldentest.Equal(t, "testdata/help/recording_terminal.txt", record.String(),
		"Run the command with --help on a terminal to see the text behind a digest.")
}

// displayedHelp is [printedHelp] with a terminal as standard output.
func displayedHelp(t *testing.T, args []string) string {
	t.Helper()
	screen, tty := openTerminal(t)
	defer screen.Close()

	// A terminal buffers less than a long help, so it is read while the command writes.
	shown := make(chan []byte)
	go func() {
		text, _ := io.ReadAll(screen) // Linux reports the closing of the other end as an error.
		shown <- text
	}()

	printHelp(t, args, tty)
	if err := tty.Close(); err != nil {
		t.Error(err)
	}
	return strings.ReplaceAll(string(<-shown), "\r\n", "\n")
}
