package language

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

var (
	errToken   = errors.New("unknown token")
	errUnpaid  = errors.New("unpaid")
	errRetired = errors.New("retired")
)

// small is the shape of most matrices in these tests.
var small = mask.Shape{Rows: 32, Cols: 32}

// world is the rest of a node. A token is two bytes: an account and the number of a model.
type world struct {
	models          []*Model
	weights         [][]byte
	blobs           map[abi.Digest][]byte
	unpaid, retired atomic.Bool
	spent           atomic.Uint64
	reads           atomic.Int64
}

// add creates a model with random matrices, in parts of 1000 bytes or at most 50 parts.
func (w *world) add(shapes ...mask.Shape) *Model {
	m := &Model{
		Module: abi.Digest{byte(len(w.models))}, Graph: &graph.Graph{},
		Manifest: &abi.Manifest{Name: "test", Model: &abi.Model{}},
	}
	size, model := 7, m.Manifest.Model
	for i, s := range shapes {
		m.Graph.Matrices = append(m.Graph.Matrices,
			graph.Matrix{Tensor: i, Rows: s.Rows, Cols: s.Cols, PerSlot: 1})
		model.Tensors = append(model.Tensors, abi.Tensor{Name: fmt.Sprint("m", i), Offset: int64(size)})
		size += s.Rows * s.Cols
	}
	data := make([]byte, size)
	rand.NewChaCha8(m.Module).Read(data)
	for i, b := range data {
		data[i] = byte(int8(b) >> 4)
	}
	if w.blobs == nil {
		w.blobs = map[abi.Digest][]byte{}
	}
	for part := range slices.Chunk(data, max(1000, size/50)) {
		w.blobs[abi.SumDigest(part)] = part
		model.Parts = append(model.Parts, abi.Part{Digest: abi.SumDigest(part), Bytes: int64(len(part))})
	}
	model.Digest, model.Bytes = model.Parts[0].Digest, model.Parts[0].Bytes
	model.Parts = model.Parts[1:]
	w.models, w.weights = append(w.models, m), append(w.weights, data)
	return m
}

// rows returns the weights of a matrix, which the blobs share.
func (w *world) rows(m *Model, matrix int) []byte {
	s := m.shape(matrix)
	return w.weights[m.Module[0]][m.tensor(matrix).Offset:][:s.Rows*s.Cols]
}

func (w *world) read(
	_ context.Context, d abi.Digest, offset int64, limit int,
) ([]byte, int64, error) {
	w.reads.Add(1)
	data, ok := w.blobs[d]
	if !ok || limit > chunkBytes {
		return nil, 0, errors.New("no such blob, or too much of it")
	}
	rest := data[min(offset, int64(len(data))):]
	return rest[:min(limit, len(rest))], int64(len(data)), nil
}

func (w *world) Lookup(token []byte) (Session, error) {
	if len(token) != 2 || int(token[1]) >= len(w.models) {
		return Session{}, errToken
	}
	return Session{Account: abi.Address{token[0]}, Module: abi.Digest{token[1]}}, nil
}

func (w *world) Spend(_ context.Context, _ []byte, work uint64) error {
	if w.unpaid.Load() {
		return errUnpaid
	}
	w.spent.Add(work)
	return nil
}

func (w *world) Serves(abi.BrainID, abi.Digest) error {
	if w.retired.Load() {
		return errRetired
	}
	return nil
}

func (w *world) Model(_ context.Context, module abi.Digest) (*Model, error) {
	return w.models[module[0]], nil
}

func (w *world) serve(t testing.TB, memory int64, limits Limits) *Server {
	s := New(Config{
		Sessions: w, Brains: w, Blobs: w.read, Now: time.Now, MemoryBytes: memory, Limits: limits,
	})
	t.Cleanup(func() {
		s.Close()
		if left := s.Stats(); left.Streams != 0 || left.LoadedBytes != 0 || left.BufferBytes != 0 {
			t.Errorf("a closed server has %+v", left)
		}
	})
	return s
}

// peer is a client that uses only generated code.
type peer struct {
	net.Conn

	// end waits for the result of Talk.
	end    func() error
	cancel context.CancelFunc
}

func dial(t *testing.T, s *Server) *peer {
	ours, theirs := net.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() {
		result <- s.Talk(ctx, theirs)
		theirs.Close()
	}()
	t.Cleanup(func() { ours.Close() })
	return &peer{ours, sync.OnceValue(func() error { return <-result }), cancel}
}

func header(account, matrix, vectors int) *cerberusv1.TalkHeader {
	return &cerberusv1.TalkHeader{
		Session: []byte{byte(account), 0}, Matrix: uint32(matrix), Vectors: uint32(vectors),
	}
}

func frame(h *cerberusv1.TalkHeader, data []byte) []byte {
	message, _ := proto.Marshal(&cerberusv1.TalkRequest{Header: h, Data: data})
	return envelope(message)
}

func envelope(message []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
}

// call sends a request and fills the responses. It returns the result of Talk if the stream ends.
func (p *peer) call(h *cerberusv1.TalkHeader, request []byte, responses ...[]byte) error {
	for part := range slices.Chunk(request, 100_000) {
		if _, err := p.Write(frame(h, part)); err != nil {
			return errors.Join(err, p.end())
		}
		h = nil
	}
	for _, response := range responses {
		if err := p.receive(response); err != nil {
			return errors.Join(err, p.end())
		}
	}
	return nil
}

func (p *peer) receive(dst []byte) error {
	for len(dst) > 0 {
		var prefix [5]byte
		var message bytes.Buffer
		var frame cerberusv1.TalkResponse
		if _, err := io.ReadFull(p, prefix[:]); err != nil {
			return err
		}
		_, err := io.CopyN(&message, p, int64(binary.BigEndian.Uint32(prefix[1:])))
		if err := errors.Join(err, proto.Unmarshal(message.Bytes(), &frame)); err != nil {
			return err
		}
		if len(frame.GetData()) > len(dst) {
			return errors.Join(errors.New("a frame spans two responses"), p.Close())
		}
		dst = dst[copy(dst, frame.GetData()):]
	}
	return nil
}

// multiply multiplies a vector of zeros by the first matrix, which must be small.
func (p *peer) multiply(account int) error {
	request, response := small.MultiplyBytes(1)
	return p.call(header(account, 0, 1), make([]byte, request), make([]byte, response))
}

func want(t testing.TB, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Fatalf("got %v, want %v", err, target)
	}
}
