package client_test

import (
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// shelf is a collection with its tables, as a node holds it.
type shelf struct {
	header        *library.Header
	author        abi.Address
	blobs         map[abi.Digest][]byte
	search, fetch *scan.Table
	rows          [][]byte
}

// newShelf makes a collection of rows of passages.
func newShelf(tb testing.TB, serial uint64, rows [][]library.Passage) *shelf {
	tb.Helper()
	s := &shelf{author: abi.Address{7}, blobs: make(map[abi.Digest][]byte)}
	h := &library.Header{
		Name: "handbook", Serial: serial, Embedding: embed.Digest(), Numbers: embed.Numbers,
		Rows: len(rows),
	}
	var vectors [][embed.Numbers]int8
	for _, row := range rows {
		var packed bytes.Buffer
		w, err := flate.NewWriter(&packed, flate.BestCompression)
		for _, p := range row {
			vectors = append(vectors, embed.Passage(p.Whole()))
			fmt.Fprintf(w, "%s\x00%s\x00%s\x00%s\x00", p.Title, p.Source, p.Place, p.Text)
		}
		if err := errors.Join(err, w.Close()); err != nil {
			tb.Fatal(err)
		}
		s.rows = append(s.rows, packed.Bytes())
		h.RowBytes = max(h.RowBytes, packed.Len())
	}
	h.Passages = len(vectors)
	var index []byte
	for i, row := range rows {
		s.rows[i] = append(s.rows[i], make([]byte, h.RowBytes-len(s.rows[i]))...)
		d := abi.SumDigest(s.rows[i])
		index = binary.LittleEndian.AppendUint32(append(index, d[:]...), uint32(len(row)))
	}
	h.SearchTogether = scan.Search(h.Passages).Together
	h.FetchTogether = scan.Fetch(h.RowBytes, h.Rows).Together
	s.header = h
	s.search = s.table(tb, h.SearchShape(), h.SearchSeed(), func(i int, to []int8) {
		copy(to, vectors[i][:])
	})
	s.fetch = s.table(tb, h.FetchShape(), h.FetchSeed(), func(at int, to []int8) {
		for i := range to {
			to[i] = int8(int(s.rows[i][at]) - 128)
		}
	})
	h.Index, h.Hints = s.put(index), s.put(append(bytes.Clone(s.search.Hint()), s.fetch.Hint()...))
	h.Texts = []abi.Digest{s.put(bytes.Join(s.rows, nil))}
	h.Vectors = []abi.Digest{{1}} // clients read no vectors
	if err := h.Check(); err != nil {
		tb.Fatal(err)
	}
	return s
}

func (s *shelf) table(
	tb testing.TB, shape scan.Shape, seed scan.Seed, read func(int, []int8),
) *scan.Table {
	tb.Helper()
	t, err := scan.NewTable(shape, seed, func(i int, to []int8) error {
		read(i, to)
		return nil
	})
	if err != nil {
		tb.Fatal(err)
	}
	return t
}

func (s *shelf) put(blob []byte) abi.Digest {
	d := abi.SumDigest(blob)
	s.blobs[d] = blob
	return d
}

// scanCall is what a node sees of a call.
type scanCall struct {
	table     cerberusv1.ScanTable
	receipt   bool
	questions int
	bytes     int
}

// librarian is a node in this process that has one library, and can lie about it.
type librarian struct {
	cerberusv1connect.UnimplementedLibraryServiceHandler
	cerberusv1connect.UnimplementedNodeServiceHandler
	cerberusv1connect.UnimplementedBlobServiceHandler
	*httptest.Server

	key *identity.Key

	mu sync.Mutex
	// shelf is what the node says that it has, and works with unless a test changes it.
	shelf *shelf
	// others are the nodes that it lists besides itself.
	others []*librarian
	calls  []scanCall
	// works, if not nil, is what it searches in the place of shelf, and signer signs in the place of
	// key.
	works  *shelf
	signer *identity.Key
	// asked is called before a scan is answered. said may change the answer, signed the receipt.
	asked  func(context.Context, *cerberusv1.ScanRequest)
	said   func(*cerberusv1.ScanRequest, *cerberusv1.ScanResponse)
	signed func(*cerberusv1.ScanReceipt)
	// told may change what the node says of the library before it signs that; refusal, if not nil, is
	// what it says instead.
	told    func(*cerberusv1.GetLibraryResponse)
	refusal error
}

var librarianCluster = [32]byte{1, 2, 3}

func newLibrarian(tb testing.TB, s *shelf, seed byte) *librarian {
	tb.Helper()
	key, err := identity.GenerateKey(strings.NewReader(strings.Repeat(string(rune('a'+seed)), 4096)))
	if err != nil {
		tb.Fatal(err)
	}
	n := &librarian{key: key, shelf: s}
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewLibraryServiceHandler(n))
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(n))
	mux.Handle(cerberusv1connect.NewBlobServiceHandler(n))
	n.Server = httptest.NewServer(mux)
	tb.Cleanup(n.Close)
	return n
}

func (n *librarian) address() []byte {
	a := n.key.Address()
	return a[:]
}

func (n *librarian) GetStatus(context.Context, *cerberusv1.GetStatusRequest) (
	*cerberusv1.GetStatusResponse, error,
) {
	return &cerberusv1.GetStatusResponse{
		ClusterId: librarianCluster[:], NodeAddress: n.address(), Ready: true, Level: 4,
	}, nil
}

func (n *librarian) ListNodes(context.Context, *cerberusv1.ListNodesRequest) (
	*cerberusv1.ListNodesResponse, error,
) {
	n.mu.Lock()
	defer n.mu.Unlock()
	resp := new(cerberusv1.ListNodesResponse)
	for _, one := range append([]*librarian{n}, n.others...) {
		resp.Nodes = append(resp.Nodes, &cerberusv1.Node{
			Address: one.address(), Endpoint: strings.TrimPrefix(one.URL, "http://"), Alive: true,
		})
	}
	return resp, nil
}

func (n *librarian) ReadBlob(_ context.Context, r *cerberusv1.ReadBlobRequest) (
	*cerberusv1.ReadBlobResponse, error,
) {
	n.mu.Lock()
	defer n.mu.Unlock()
	data, ok := n.shelf.blobs[abi.Digest(r.GetDigest())]
	if !ok {
		return nil, connect.NewError(connect.CodeNotFound, errors.New("no such blob"))
	}
	part := data[min(int(r.GetOffset()), len(data)):]
	return &cerberusv1.ReadBlobResponse{
		Data: part[:min(int(r.GetLimit()), len(part))], TotalBytes: int64(len(data)),
	}, nil
}

func (n *librarian) GetLibrary(context.Context, *cerberusv1.GetLibraryRequest) (
	*cerberusv1.GetLibraryResponse, error,
) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.refusal != nil {
		return nil, n.refusal
	}
	h := n.shelf.header
	digest := h.Digest()
	resp := &cerberusv1.GetLibraryResponse{
		Header: []byte(h.Text()), Node: n.address(),
		Library: &cerberusv1.LibraryRecord{
			Name: h.Name, Author: n.shelf.author[:], Serial: h.Serial, HeaderDigest: digest[:],
			PublishedMs: 1_766_448_000_000,
		},
	}
	if n.told != nil {
		n.told(resp)
	}
	said := resp.GetLibrary()
	word := attest.LibraryCopy{
		Cluster: clusterText(), Node: n.key.Address(), Name: said.GetName(), Serial: said.GetSerial(),
		PublishedMS: said.GetPublishedMs(), Header: digestOf(said.GetHeaderDigest()),
	}
	copy(word.Author[:], said.GetAuthor())
	sig := n.key.Sign(word.SigningDigest())
	resp.Signature = sig[:]
	return resp, nil
}

func clusterText() string { return fmt.Sprintf("%x", librarianCluster) }

func (n *librarian) Scan(ctx context.Context, r *cerberusv1.ScanRequest) (
	*cerberusv1.ScanResponse, error,
) {
	call := scanCall{r.GetTable(), r.GetReceiptOnly(), len(r.GetQuestions()), 0}
	for _, q := range r.GetQuestions() {
		call.bytes += len(q)
	}
	n.mu.Lock()
	n.calls = append(n.calls, call)
	asked, said, signed := n.asked, n.said, n.signed
	s := cmp.Or(n.works, n.shelf)
	n.mu.Unlock()
	if asked != nil {
		asked(ctx, r)
	}
	table := s.search
	if r.GetTable() == cerberusv1.ScanTable_SCAN_TABLE_FETCH {
		table = s.fetch
	}
	answers, err := table.Answer(ctx, r.GetQuestions()...)
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	resp := &cerberusv1.ScanResponse{Answers: answers}
	if said != nil {
		said(r, resp)
	}
	question := attest.QuestionsDigest(uint32(r.GetTable()), r.GetQuestions())
	answer := attest.AnswersDigest(resp.GetAnswers())
	resp.Receipt = &cerberusv1.ScanReceipt{
		Node: n.address(), HeaderDigest: r.GetHeaderDigest(), QuestionDigest: question[:],
		AnswerDigest: answer[:], AtMs: 1_766_448_000_000,
	}
	if signed != nil {
		signed(resp.GetReceipt())
	}
	n.sign(resp.GetReceipt())
	if r.GetReceiptOnly() {
		resp.Answers = nil
	}
	return resp, nil
}

// sign signs a receipt as it is.
func (n *librarian) sign(r *cerberusv1.ScanReceipt) {
	receipt := attest.ScanReceipt{
		Cluster: clusterText(), Node: abi.Address(r.GetNode()), Header: digestOf(r.GetHeaderDigest()),
		Questions: digestOf(r.GetQuestionDigest()), Answers: digestOf(r.GetAnswerDigest()),
		AtMS: r.GetAtMs(),
	}
	sig := cmp.Or(n.signer, n.key).Sign(receipt.SigningDigest())
	r.Signature = sig[:]
}

func digestOf(b []byte) (d abi.Digest) {
	copy(d[:], b)
	return d
}
