package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const (
	listName       = "bench"
	listValueBytes = 24
	// screenedKeys is the size of the screened table. Every second key is listed.
	screenedKeys = 10_000
	// listAsksMax keeps one account within a node's limit of calls in a minute.
	listAsksMax = 100
)

// listRun measures one list on a node in a process of its own. The client is this process, so the
// CPU times of the two are separate.
type listRun struct {
	*bench

	file          *benchfile.File
	node          *devNode
	entries, keys int
	// wire counts the bytes of all connections of the clients, in both directions.
	wire atomic.Int64
}

// measureList publishes a list, asks it about single keys, and screens a table.
func (b *bench) measureList(ctx context.Context, f *benchfile.File, entries, keys int) (err error) {
	brains, err := b.writeBrains(b.brains[:1]) // The command dev needs one.
	if err != nil {
		return err
	}
	r := &listRun{bench: b, file: f, entries: entries, keys: keys}
	r.node, err = b.startDev(ctx, b.program, "list-"+strconv.Itoa(entries), "--setup-dir=",
		"--brains", brains, "--library-memory-bytes", strconv.Itoa(libraryMemory))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.node.end()) }()
	for _, step := range []func(context.Context) error{r.publish, r.askSingly, r.screen} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("a list of %d entries: %w", entries, err)
		}
	}
	return nil
}

// add adds a row. The target applies to a million entries only.
func (r *listRun) add(figure string, value float64, unit, target, reference string) {
	if r.entries != million {
		target = ""
	}
	r.file.Add(benchfile.Row{
		Figure: fmt.Sprintf("list of %d entries: %s", r.entries, figure), Value: value, Unit: unit,
		Asked: target, Reference: reference,
	})
}

func listKey(i int) []string { return []string{fmt.Sprintf("Customer %d Ltd.", i)} }

func listValue(i int) string { return fmt.Sprintf("%0*d", listValueBytes, i) }

// publish builds the list and seals it. Only the entries that are asked later go through the OPRF.
// The others are random bytes, which no node or client can tell from entries.
func (r *listRun) publish(ctx context.Context) error {
	path, key := filepath.Join(r.scratch, listName+list.FileExtension), list.NewSecretKey()
	report, err := list.Build(ctx, path, func(yield func(list.Entry, error) bool) {
		for i := 0; i < r.keys; i += 2 {
			if !yield(list.Entry{Keys: listKey(i), Values: []string{listValue(i)}}, nil) {
				return
			}
		}
	}, list.Options{
		Name: listName, Edition: 1, Key: key, Keys: []list.Column{{Name: "name", Rule: list.Name}},
		Values: []string{"reason"}, ValueBytes: listValueBytes, PadTo: r.entries,
	})
	if err != nil {
		return err
	}
	h := report.Header
	r.add("table", float64(h.TableBytes())/1e6, "MB", "", fmt.Sprintf("values of %d bytes; %d "+
		"entries went through the OPRF, the others are random bytes", listValueBytes, r.keys/2))
	r.add("hint and row digests, downloaded once",
		float64(h.HintBlob().Bytes+h.DigestsBlob().Bytes)/1e6, "MB", "", "")
	r.add("node's memory", float64(h.Shape().TableBytes())/1e6, "MB", "", "as the node reserves it")
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // It is only read.
	home, err := client.NewDirStore(filepath.Join(r.scratch, "home"))
	if err != nil {
		return err
	}
	author, err := client.New(client.Config{Node: r.node.url, Store: home})
	if err != nil {
		return err
	}
	defer author.Close()
	_, err = publish.New(author).PublishList(ctx, file, report.Bytes, key.Bytes(), publish.SealTerms{
		Anybody: new(uint64(r.keys + listAsksMax + 1)),
	})
	return err
}

// use opens the list as a new account with an empty cache.
func (r *listRun) use(ctx context.Context, o client.ListOptions, f func(*client.List) error) error {
	transport := &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return meteredConn{conn, &r.wire}, nil
		},
	}
	defer transport.CloseIdleConnections()
	c, err := client.New(client.Config{Node: r.node.url, Transport: transport})
	if err != nil {
		return err
	}
	defer c.Close()
	s, err := c.Seal(ctx, listName, client.SealOptions{})
	if err != nil {
		return err
	}
	l, err := c.OpenList(ctx, s, o)
	if err != nil {
		return err
	}
	return f(l)
}

// listCost is the cost of some calls.
type listCost struct {
	took, client, node time.Duration
	bytes              int64
}

func (r *listRun) measure(ctx context.Context, f func() error) (cost listCost, err error) {
	before, err := readMetrics(ctx, r.node.url)
	if err != nil {
		return cost, err
	}
	r.wire.Store(0)
	if cost.took, cost.client, err = worked(f); err != nil {
		return cost, err
	}
	after, err := readMetrics(ctx, r.node.url)
	cost.node = time.Duration((after[workMetric] - before[workMetric]) * float64(time.Second))
	cost.bytes = r.wire.Load()
	return cost, err
}

// askList screens the keys from first up to end, and checks every answer.
func askList(ctx context.Context, l *client.List, first, end int) (*client.Screening, error) {
	var keys [][]string
	for i := first; i < end; i++ {
		keys = append(keys, listKey(i))
	}
	s, err := l.Screen(ctx, keys)
	if err != nil {
		return nil, err
	}
	for i := range s.Answers {
		want := string(client.NotListed)
		if (first+i)%2 == 0 {
			want = "listed: " + listValue(first+i)
		}
		if got := s.Describe(&s.Answers[i]); len(got) != 1 || got[0] != want {
			return nil, fmt.Errorf("key %d: got %q, want %q", first+i, got, want)
		}
	}
	return s, nil
}

// askSingly asks about one key at a time, after a first question that downloads the hint.
func (r *listRun) askSingly(ctx context.Context) error {
	asks := max(1, min(r.asks, listAsksMax, r.keys))
	return r.use(ctx, client.ListOptions{NoDownload: true}, func(l *client.List) error {
		if _, err := askList(ctx, l, 0, 1); err != nil {
			return err
		}
		cost, err := r.measure(ctx, func() (err error) {
			for i := 0; i < asks && err == nil; i++ {
				_, err = askList(ctx, l, i, i+1)
			}
			return err
		})
		if err != nil {
			return err
		}
		n, mean := float64(asks), fmt.Sprintf("mean of %d", asks)
		r.add("bytes of a question", float64(cost.bytes)/n/1e3, "KB", "<= 240 KB",
			"all calls, both directions, with HTTP headers")
		r.add("node's CPU for a question", millis(cost.node)/n, "ms", "<= 25 ms",
			mean+"; the whole process, as member and as server of the table")
		r.add("client's CPU for a question", millis(cost.client)/n, "ms", "", mean)
		r.add("time of a question", millis(cost.took)/n, "ms", "", mean)
		return nil
	})
}

// screen screens all keys at once, with everything that a new client has to download.
func (r *listRun) screen(ctx context.Context) error {
	return r.use(ctx, client.ListOptions{}, func(l *client.List) error {
		var s *client.Screening
		cost, err := r.measure(ctx, func() (err error) {
			s, err = askList(ctx, l, 0, r.keys)
			return err
		})
		if err != nil {
			return err
		}
		what := fmt.Sprintf(" to screen %d keys", r.keys)
		r.add("client's CPU"+what, cost.client.Seconds(), "s", "<= 10 s",
			"with an empty cache; the table was "+s.Way)
		r.add("node's CPU"+what, cost.node.Seconds(), "s", "", "")
		r.add("time"+what, cost.took.Seconds(), "s", "", "")
		r.add("bytes"+what, float64(cost.bytes)/1e6, "MB", "", "")
		return nil
	})
}

// meteredConn adds the bytes that it reads and writes to a sum.
type meteredConn struct {
	net.Conn

	sum *atomic.Int64
}

// Read implements net.Conn.
func (c meteredConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.sum.Add(int64(n))
	return n, err
}

// Write implements net.Conn.
func (c meteredConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.sum.Add(int64(n))
	return n, err
}

// measureAlike measures the rule alike on the sanctions list in $CERBERUS_SANCTIONS, if set.
func (b *bench) measureAlike(ctx context.Context, f *benchfile.File) error {
	dir := os.Getenv("CERBERUS_SANCTIONS")
	if dir == "" {
		b.sayf("skipping the rule alike: $CERBERUS_SANCTIONS is not set")
		return nil
	}
	persons, err := os.ReadFile(filepath.Join(dir, "sdn.csv"))
	if err != nil {
		return err
	}
	aliases, err := os.ReadFile(filepath.Join(dir, "alt.csv"))
	if err != nil {
		return err
	}
	recall, err := MeasureAlike(ctx, bytes.NewReader(persons), bytes.NewReader(aliases))
	if err != nil {
		return fmt.Errorf("the rule alike: %w", err)
	}
	add := func(figure string, part, whole int, target string) {
		f.Add(benchfile.Row{
			Figure: "alike: " + figure, Value: 100 * float64(part) / float64(max(whole, 1)), Unit: "%",
			Asked: target, Reference: fmt.Sprintf("%d of %d, in a list of %d persons; without a node",
				part, whole, recall.Persons),
		})
	}
	add("similarly spelt aliases found", recall.SimilarFound, recall.Similar, ">= 80 %")
	add("all aliases found", recall.AliasesFound, recall.Aliases, "")
	add("names that also find another person", recall.Confused, recall.Persons, "")
	return nil
}
