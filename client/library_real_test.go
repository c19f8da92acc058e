package client_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// manuals returns the paragraphs of this project's guides.
func manuals(tb testing.TB) []library.Passage {
	tb.Helper()
	files, err := filepath.Glob(filepath.Join("..", "docs", "[ios]*", "*.md"))
	if err != nil {
		tb.Fatal(err)
	}
	var passages []library.Passage
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			tb.Fatal(err)
		}
		for i, paragraph := range strings.Split(string(text), "\n\n") {
			paragraph = strings.ReplaceAll(paragraph, "\t", " ") // a passage has no control characters
			if words := len(strings.Fields(paragraph)); words < 20 || words > 200 {
				continue
			}
			passages = append(passages, library.Passage{
				Title: filepath.Base(file), Source: filepath.Base(file), Place: fmt.Sprint(i), Text: paragraph,
			})
		}
	}
	return passages
}

// publishLibrary has the nodes hold a collection.
func publishLibrary(tb testing.TB, by *hosttest.Client, c *library.Collection) {
	tb.Helper()
	for i := range c.Header.Blobs() {
		data, err := c.Blob(i)
		if err != nil {
			tb.Fatal(err)
		}
		by.Upload(cerberusv1.BlobKind_BLOB_KIND_LIBRARY, data)
	}
	header := by.Upload(cerberusv1.BlobKind_BLOB_KIND_LIBRARY, []byte(c.Header.Text()))
	_, err := by.Libraries.PublishLibrary(tb.Context(), &cerberusv1.PublishLibraryRequest{
		Name: c.Header.Name, Serial: c.Header.Serial, HeaderDigest: header[:],
	})
	if err != nil {
		tb.Fatal(err)
	}
}

// TestLibraryFromEndToEnd: somebody who never gets the collection asks two nodes, and finds what
// was looked for.
func TestLibraryFromEndToEnd(t *testing.T) {
	passages := manuals(t)
	c, err := library.Build(t.Context(), passages, library.Options{Name: "manuals"})
	if err != nil {
		t.Fatal(err)
	}
	nodes := hosttest.StartCluster(t, time.Now, 2, nil)
	publishLibrary(t, nodes.Node(0).Admin, c)
	u := newUser(t, nodes.Node(0).URL+","+nodes.Node(1).URL)
	l, err := u.Library(t.Context(), "manuals", secretly())
	if err != nil {
		t.Fatal(err)
	}
	const questions = 20
	random, right := rand.New(rand.NewPCG(18, 1)), 0
	for range questions {
		wanted := passages[random.IntN(len(passages))]
		words := strings.Fields(wanted.Text)
		random.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })
		question := strings.Join(words[:10], " ")
		found := find(t, l, question)
		if len(found.Signed) != 2 || found.RowsRefused != 0 || found.Way != client.LibraryAsked {
			t.Fatalf("%q: %+v", question, found)
		}
		if slices.ContainsFunc(found.Passages, func(p client.Passage) bool {
			return p.Source == wanted.Source && p.Place == wanted.Place
		}) {
			right++
		}
		if u.wire.sent(question) {
			t.Errorf("%q was sent in clear", question)
		}
	}
	t.Logf("%d of %d questions to %d passages found theirs", right, questions, len(passages))
	if right < questions*3/4 {
		t.Errorf("%d of %d questions found their passage", right, questions)
	}
	for _, body := range u.wire.bodies {
		r := new(cerberusv1.ReadBlobRequest)
		if proto.Unmarshal(body, r) == nil && len(r.GetDigest()) == abi.DigestBytes &&
			slices.Contains(c.Header.Texts, abi.Digest(r.GetDigest())) {
			t.Error("the texts were downloaded")
		}
	}
}
