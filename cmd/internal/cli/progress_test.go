package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

func TestRemainingTime(t *testing.T) {
	var p Progress
	for i, c := range []struct {
		done int64
		want string
	}{{0, ""}, {50, ""}, {60, ", about 40s left"}, {100, ""}, {10, ""}, {40, ", about 20s left"}} {
		e := client.Event{Phase: "upload", Done: c.done, Total: 100}
		if got := p.remaining(e, time.Unix(int64(10*i), 0)); got != c.want {
			t.Errorf("event %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestProgressInPipe(t *testing.T) {
	var out strings.Builder
	p := Progress{Log: &out}
	for _, phase := range []string{
		"encrypt", "upload", "upload evaluation keys", "upload", "upload encrypted x", "rerun", "rerun",
	} {
		p.Event(client.Event{Phase: phase})
	}
	if want := "encrypt\nupload\nrerun\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestProgressOfLongBlocks(t *testing.T) {
	var terminal, log, warnings strings.Builder
	p := Progress{Out: &terminal, warnings: &warnings, table: tableProgress{log: &log}}
	p.Rows(0, 40000)
	p.Blocks(0, 40000, "run 40%, upload 12%")
	p.Event(client.Event{Phase: "encrypt"})
	const want = "0 of 40000 rows; blocks: run 40%, upload 12%"
	if !strings.HasSuffix(terminal.String(), "\x1b[K"+want+"  ") {
		t.Errorf("the terminal got %q", &terminal)
	}
	p.Event(client.Event{Phase: "short blocks", Detail: "no credit"})
	if log.String() != want+"\n" || warnings.String() != "warning: no credit\n" {
		t.Errorf("got the log %q and the warnings %q", &log, &warnings)
	}
}

func TestTimeLeftFallsBetweenBlocks(t *testing.T) {
	start := time.Unix(1, 0)
	table := tableProgress{start: start}
	for i, want := range []string{"10.0/s, 3m20s left", "10.0/s, 1m40s left", "10.0/s"} {
		now := start.Add(time.Duration(i+1) * 100 * time.Second)
		if got := table.text(1000, 3000, now); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}

// TestImportProgress checks that a long import writes a few lines to a pipe, unless it is quiet.
func TestImportProgress(t *testing.T) {
	t.Parallel()
	for quiet, want := range map[bool]string{false: "c\nf\n", true: ""} {
		var log strings.Builder
		env := &Env{Quiet: quiet}
		env.Err = &log
		var clock time.Time
		show := LoggedSteps(env, NewProgress(env), func() time.Time { return clock })
		for step := range strings.FieldsSeq("a b c d e f g") {
			clock = clock.Add(time.Second)
			show(step)
		}
		if log.String() != want {
			t.Errorf("quiet %v: got %q, want %q", quiet, log.String(), want)
		}
	}
}
