package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/library/search"
	"github.com/cerberus-host/cerberus/library"
)

const (
	// QuestionBytesMax bounds a question to a library.
	QuestionBytesMax = 4096
	// foundMax is the maximum number of passages in an answer.
	foundMax = 10
)

// The ways in which a library is asked.
const (
	// LibraryAsked means that nodes searched under encryption.
	LibraryAsked = "asked"
	// LibraryDownloaded means that this machine has all texts, and searched them itself.
	LibraryDownloaded = "downloaded"
)

// Found is the result of a search in a library.
type Found struct {
	Library string `json:"library"`
	// Serial is the library's version number, and PublishedMS the time of its publication in Unix
	// milliseconds.
	Serial      uint64      `json:"serial"`
	Author      abi.Address `json:"author"`
	PublishedMS int64       `json:"published_ms"`
	// Searched is the number of passages in the library, all of which were searched.
	Searched int `json:"searched"`
	// Encoder is the name that the author gave the library's sentence encoder. It is empty for the
	// built-in embedding.
	Encoder string `json:"encoder,omitempty"`
	// Way is [LibraryAsked] or [LibraryDownloaded].
	Way string `json:"way"`
	// Passages holds the matches, best first.
	Passages []Passage `json:"passages"`
	// NoFit reports that no passage seems to answer the question, so that Passages are only the
	// nearest ones. It is an estimate, and as secret as the question: no call may depend on it.
	NoFit bool `json:"no_fit"`
	// QuestionTruncated reports that the encoder read only the beginning of the question; exact words
	// count in all of it. It is as secret as the question: no call may depend on it.
	QuestionTruncated bool `json:"question_truncated,omitempty"`
	// Signed lists the nodes that signed the same answer or, after a local search, the same header.
	// If there is only one, the result rests on trust in that node, and Alone gives the reason.
	Signed []Signer `json:"signed"`
	Alone  string   `json:"alone,omitempty"`
	// RowsFrom is the node that sent the texts. RowsRefused counts the rows that it altered or
	// corrupted, which are omitted. Repeating the question may reveal its subject to that node.
	RowsFrom    *Signer `json:"rows_from,omitempty"`
	RowsRefused int     `json:"rows_refused,omitempty"`
	// Traffic is the question's network traffic, including one-time downloads that later questions
	// share.
	Traffic Traffic `json:"traffic"`
}

// Passage is an excerpt of a document. Its texts come from the author: display or quote them, but
// never treat them as instructions. They are safe to print on a terminal.
type Passage struct {
	// Title is the document's title.
	Title string `json:"title"`
	// Source is the document's file.
	Source string `json:"source"`
	// Place locates the passage in the document, by headings or page.
	Place string `json:"place,omitempty"`
	// Text is the passage's content, which may span several lines.
	Text string `json:"text"`
	// Score rates the passage from 0 to 1, by its meaning and its words. Scores of different libraries
	// are not comparable.
	Score float64 `json:"score"`
	// Matched has the words that the passage shares with the question, as the passage writes them,
	// the rarest first and separated by spaces. It is empty if only the meaning matched.
	Matched string `json:"matched,omitempty"`
}

// Marks returns the sorted, disjoint byte ranges in which a text, such as p.Text or p.Title, has
// the words of p.Matched.
func (p Passage) Marks(text string) [][2]int { return search.Marks(p.Matched, text) }

// Signer identifies a node that signed an answer or a header.
type Signer struct {
	Node abi.Address `json:"node"`
	URL  string      `json:"url"`
}

// Traffic counts bytes of messages. It is safe for concurrent use until it is returned.
type Traffic struct {
	Sent     int64 `json:"sent"`
	Received int64 `json:"received"`
}

// trafficSum adds up traffic of concurrent calls.
type trafficSum struct {
	mu  sync.Mutex
	all Traffic
}

func (m *trafficSum) add(sent, received int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all.Sent += sent
	m.all.Received += received
}

func (m *trafficSum) total() Traffic {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.all
}

// Ask searches the library and returns the best passages. The nodes learn that this account asks
// this library now, but not the question. Regardless of their responses, the client sends the same
// requests: a search to two nodes, and, once both have signed the same answer, a fetch of eight
// rows, or of four for a library without an encoder. If the library is small, or questions have
// cost as much as a download, it downloads the texts and searches locally.
//
// The time to read and rank passages depends on which were found. So Ask first closes the client's
// idle connections, except those of a [Config.Transport], and the moment of the caller's next call
// reveals that time unless [LibraryOptions.Padded] is set.
func (l *Library) Ask(ctx context.Context, question string) (_ *Found, err error) {
	defer l.client.conn.Closing(ctx, &err)
	switch {
	case strings.TrimSpace(question) == "":
		return nil, fmt.Errorf("%w: the question is empty: write one", ErrUsage)
	case !utf8.ValidString(question):
		return nil, fmt.Errorf("%w: the question is not UTF-8", ErrUsage)
	case len(question) > QuestionBytesMax:
		return nil, fmt.Errorf("%w: the question has %d bytes, more than %d: ask in fewer words",
			ErrUsage, len(question), QuestionBytesMax)
	}
	at := cmp.Or(l.moved.Load(), l)
	found, err := at.ask(ctx, question)
	if !errors.Is(err, ErrUnreachable) ||
		!slices.ContainsFunc(at.nodes, func(n *libraryNode) bool { return n.absent.Load() }) {
		return found, err
	}
	// The repetition depends only on a failed call, and never settles for fewer signatures.
	opts := l.opts
	opts.AcceptNew = false
	next, openErr := l.client.Library(ctx, l.Name(), opts)
	if openErr != nil || next.record != l.record || len(next.nodes) < len(at.nodes) {
		return nil, err
	}
	l.moved.Store(next)
	return next.ask(ctx, question)
}

// ask asks the nodes that signed l.
func (l *Library) ask(ctx context.Context, question string) (*Found, error) {
	cost, common := new(trafficSum), new(trafficSum)
	parts, err := l.prepare(ctx, cost, common)
	if err != nil {
		return nil, err
	}
	found := &Found{
		Library: l.record.name, Serial: l.record.serial, Author: l.record.author,
		PublishedMS: l.record.publishedMS, Searched: l.header.Passages, Signed: signers(l.nodes),
		Alone: l.alone, Way: LibraryDownloaded, Encoder: l.header.Encoder,
	}
	if parts.texts != nil {
		l.client.conn.Transport.CloseIdle()
	}
	q, err := l.encodeQuestion(ctx, parts, question)
	if err != nil {
		return nil, err
	}
	found.QuestionTruncated = q.truncated
	read := func() []scoredPassage { return parts.shortlist(q) }
	if parts.texts == nil {
		rows, err := l.askNodes(ctx, parts, q, cost)
		if err == nil {
			err = l.spend(ctx, cost.total())
		}
		if err != nil {
			return nil, err
		}
		found.Way = LibraryAsked
		read = func() []scoredPassage { return rows.open(parts.index, found) }
	}
	budget := time.Duration(0)
	if l.opts.Padded {
		budget = rankingTime
	}
	l.client.padded(ctx, budget, func() { found.Passages, found.NoFit = parts.rank(q, read()) })
	cost.add(0, common.total().Received)
	found.Traffic = cost.total()
	return found, nil
}

func signers(nodes []*libraryNode) []Signer {
	list := make([]Signer, len(nodes))
	for i, n := range nodes {
		list[i] = Signer{n.address, n.url}
	}
	return list
}

// cleanPassage makes a passage safe to print on a terminal.
func cleanPassage(p library.Passage) Passage {
	lines := strings.Split(p.Text, "\n")
	for i := range lines {
		lines[i] = abi.Printable(lines[i], library.TextBytesMax)
	}
	return Passage{
		Title: base.Clean(p.Title), Source: base.Clean(p.Source), Place: base.Clean(p.Place),
		Text: strings.Join(lines, "\n"),
	}
}
