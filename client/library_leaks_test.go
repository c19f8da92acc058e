package client_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// watchedEffort reports the budgets to which work is padded, and takes no time.
type watchedEffort struct {
	spent  time.Duration
	padded func(budget time.Duration)
}

func (e watchedEffort) Spent(uint64) time.Duration { return e.spent }

func (e watchedEffort) UseUp(_ context.Context, budget time.Duration) { e.padded(budget) }

// TestLibraryHangsUpBeforeReading checks that no connection is open when the work begins whose time
// depends on the passages. A node would see that time by the end of the connection.
func TestLibraryHangsUpBeforeReading(t *testing.T) {
	for _, opts := range []client.LibraryOptions{secretly(), {}} {
		var open atomic.Int32
		n := newLibrarian(t, handbook(t, 1), 0)
		watched := httptest.NewUnstartedServer(n.Config.Handler)
		watched.Config.ConnState = func(_ net.Conn, state http.ConnState) {
			open.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
		}
		watched.Start()
		t.Cleanup(watched.Close)
		c, err := client.New(client.Config{Node: watched.URL})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		opts.OneNode = true
		l, err := c.Library(t.Context(), "handbook", opts)
		if err != nil {
			t.Fatal(err)
		}
		stages := 0
		c.WorkBy(func() client.Effort {
			// The first stage encodes the question, and the second reads the passages.
			if stages++; stages == 2 {
				for i := 0; open.Load() > 0 && i < 2000; i++ {
					<-time.After(10 * time.Millisecond)
				}
				if open.Load() > 0 {
					t.Errorf("%+v: a connection is open while passages are read", opts)
				}
			}
			return watchedEffort{padded: func(time.Duration) {}}
		})
		if find(t, l, "tax0ish"); stages != 2 {
			t.Errorf("%+v: %d stages", opts, stages)
		}
	}
}

// TestLibraryPadsItsWork checks that a question is encoded before the first search, which is a
// check, and that neither budget depends on the question.
func TestLibraryPadsItsWork(t *testing.T) {
	for _, c := range []struct {
		question string
		spent    time.Duration
		want     string
	}{
		{"tax0ish", 0, "10ms after 0 calls, 1s after 3 calls"},
		{strings.Repeat("zqxjkv ", 500), 4 * time.Millisecond, "10ms after 0 calls, 1s after 3 calls"},
		{"tax0ish", 1100 * time.Millisecond, "1.28s after 0 calls, 2s after 3 calls"},
	} {
		first, _, u := twoNodes(t, handbook(t, 1))
		l := u.library(t, client.LibraryOptions{NoDownload: true, Padded: true})
		var got []string
		u.WorkBy(func() client.Effort {
			return watchedEffort{c.spent, func(budget time.Duration) {
				first.mu.Lock()
				defer first.mu.Unlock()
				got = append(got, fmt.Sprintf("%s after %d calls", budget, len(first.calls)))
			}}
		})
		if find(t, l, c.question); strings.Join(got, ", ") != c.want {
			t.Errorf("%.20q: %q, want %s", c.question, got, c.want)
		}
	}
}

// TestCheckMayFollowCheck checks that a node cannot count on a real search after a check.
func TestCheckMayFollowCheck(t *testing.T) {
	n := newLibrarian(t, handbook(t, 1), 0)
	u := newUser(t, n.URL)
	l := u.library(t, secretly())
	find(t, l, "tax0ish")
	u.CheckOneIn(2)
	for range 100 { // Two checks in a row have a probability of 1/4.
		before := len(n.calls)
		if find(t, l, "tax0ish"); len(n.calls)-before >= 4 {
			return
		}
	}
	t.Error("no check was followed by another")
}

// TestEveryChangedRowIsNoticed checks that the same lie is noticed whatever was asked, even if the
// best passages lie in one row and the client fetches a row twice.
func TestEveryChangedRowIsNoticed(t *testing.T) {
	rows := make([][]library.Passage, 6)
	for i, topic := range topics()[:len(rows)] {
		for j := range 80 {
			rows[i] = append(rows[i], library.Passage{
				Title: topic, Source: topic + ".md", Text: fmt.Sprintf("All about %s, part %d.", topic, j),
			})
		}
	}
	first, _, u := twoNodes(t, newShelf(t, 1, rows))
	l := u.library(t, secretly())
	first.said = func(r *cerberusv1.ScanRequest, resp *cerberusv1.ScanResponse) {
		if r.GetTable() == cerberusv1.ScanTable_SCAN_TABLE_FETCH {
			clear(resp.GetAnswers()[3])
		}
	}
	for _, row := range rows {
		found := find(t, l, row[0].Title)
		if found.RowsRefused != 1 {
			t.Errorf("%s: %d rows refused, want 1", row[0].Title, found.RowsRefused)
		}
		for i, p := range found.Passages {
			if slices.Contains(found.Passages[:i], p) {
				t.Errorf("%s: %q is listed twice", row[0].Title, p.Text)
			}
		}
	}
}
