package bench_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const (
	valueBytes = 24
	// screenedKeys is the length of a screened table. Every second key is listed.
	screenedKeys = 10_000
	// largeMemory lets a node serve the largest list or library.
	largeMemory = "--library-memory-bytes=8589934592"
)

// BenchmarkList measures single questions to a sealed list, and a new client that screens a table.
func BenchmarkList(b *testing.B) {
	for _, entries := range []int{1_000_000, 10_000_000} {
		b.Run(fmt.Sprint("entries=", entries), func(b *testing.B) {
			n := startNode(b, "--setup-dir=", largeMemory)
			header := publishList(b, n, entries)

			b.Run("question", func(b *testing.B) {
				// The first question downloads the hint.
				l := openList(b, n, client.ListOptions{NoDownload: true})
				screen(b, l, 1)

				n.measure(b, func() { screen(b, l, 1) })
				b.ReportMetric(float64(header.TableBytes())/1e6, "table-MB")
				b.ReportMetric(float64(header.HintBlob().Bytes+header.DigestsBlob().Bytes)/1e6, "once-MB")
				b.ReportMetric(float64(header.Shape().TableBytes())/1e6, "reserved-MB")
			})

			b.Run("table", func(b *testing.B) {
				n.measure(b, func() { screen(b, openList(b, n, client.ListOptions{}), screenedKeys) })
			})
		})
	}
}

func listKey(i int) []string { return []string{fmt.Sprintf("Customer %d Ltd.", i)} }

func listValue(i int) string { return fmt.Sprintf("%0*d", valueBytes, i) }

// publishList builds only the entries that are asked. The others are random bytes, which cost the
// same to serve.
func publishList(b *testing.B, n *node, entries int) *list.Header {
	b.Helper()
	listed := func(yield func(list.Entry, error) bool) {
		for i := 0; i < screenedKeys; i += 2 {
			if !yield(list.Entry{Keys: listKey(i), Values: []string{listValue(i)}}, nil) {
				return
			}
		}
	}

	path, key := filepath.Join(n.dir, "bench"+list.FileExtension), list.NewSecretKey()
	report, err := list.Build(b.Context(), path, listed, list.Options{
		Name: "bench", Edition: 1, Key: key, Keys: []list.Column{{Name: "name", Rule: list.Name}},
		Values: []string{"reason"}, ValueBytes: valueBytes, PadTo: entries,
	})
	check(b, err)
	file, err := os.ReadFile(path)
	check(b, err)

	home, err := client.NewDirStore(n.home)
	check(b, err)
	author, err := client.New(client.Config{Node: n.url, Store: home})
	check(b, err)
	defer author.Close()

	terms := publish.SealTerms{Anybody: new(uint64(100 * screenedKeys))}
	_, err = publish.New(author).PublishList(b.Context(), bytes.NewReader(file), report.Bytes,
		key.Bytes(), terms)
	check(b, err)
	return report.Header
}

func openList(b *testing.B, n *node, o client.ListOptions) *client.List {
	b.Helper()
	c := n.newClient(b)
	seal, err := c.Seal(b.Context(), "bench", client.SealOptions{})
	check(b, err)

	l, err := c.OpenList(b.Context(), seal, o)
	check(b, err)
	return l
}

// screen looks up the first keys, and checks every answer.
func screen(b *testing.B, l *client.List, count int) {
	b.Helper()
	keys := make([][]string, count)
	for i := range keys {
		keys[i] = listKey(i)
	}

	screening, err := l.Screen(b.Context(), keys)
	check(b, err)

	for i := range keys {
		want := string(client.NotListed)
		if i%2 == 0 {
			want = "listed: " + listValue(i)
		}
		if got := screening.Describe(&screening.Answers[i]); !slices.Equal(got, []string{want}) {
			b.Fatalf("key %d: got %q, want %q", i, got, want)
		}
	}
}
