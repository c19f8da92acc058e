package language

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/language/talk"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// bubble runs a test with a fake clock and a server for one model with a small matrix.
func bubble(t *testing.T, limits Limits, test func(*testing.T, *world, *Server)) {
	synctest.Test(t, func(t *testing.T) {
		w := new(world)
		w.add(small, mask.Shape{Rows: 1, Cols: 4096})
		test(t, w, w.serve(t, 1<<30, limits))
	})
}

// pass lets time pass in a bubble.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func TestProductsAreExactAndPaid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := new(world)
		model := w.add(mask.Shape{Rows: 5, Cols: 33}, mask.Shape{Rows: 900, Cols: 32})
		s := w.serve(t, 1<<30, Limits{})
		p := dial(t, s)
		for matrix := range 2 {
			shape, rows := model.shape(matrix), w.rows(model, matrix)
			public := mask.NewPublic(model.Module)
			key, err := mask.NewKey(public, mask.NewSecret(), shape, bytes.NewReader(rows))
			want(t, err, nil)
			stock := mask.NewStock(key)
			want(t, stock.Prepare(func(request, result, hint []byte) error {
				return p.call(header(1, matrix, 0), request, result, hint)
			}), nil)
			x, y := make([]int32, mask.Batch*shape.Cols), make([]int32, mask.Batch*shape.Rows)
			for i := range x {
				x[i] = int32(i%201 - 100)
			}
			want(t, stock.Multiply(y, x, func(request, response []byte) error {
				return p.call(header(1, matrix, mask.Batch), request, response)
			}), nil)
			for i, got := range y {
				for j, weight := range rows[i%shape.Rows*shape.Cols:][:shape.Cols] {
					got -= int32(int8(weight)) * x[i/shape.Rows*shape.Cols+j]
				}
				if got != 0 {
					t.Fatalf("matrix %d: number %d is off by %d", matrix, i, got)
				}
			}
		}
		// These calls are one unit, and each was rounded up.
		if extra := w.spent.Load() - 1<<32; extra > 4 {
			t.Errorf("the calls cost %d", w.spent.Load())
		}
		if stats := s.Stats(); stats.Prepared != 2 || stats.Multiplied != 2 {
			t.Errorf("%+v", stats)
		}
		p.Close()
		want(t, p.end(), nil)
	})
}

func TestLargeBufferIsMappedForOneCall(t *testing.T) {
	b, account := buffers{quota: newQuota(1, 1)}, abi.Address{1}
	for _, size := range []int{1 << pooledClassMax, 1<<pooledClassMax + 1} {
		buffer, err := b.get(t.Context(), account, size)
		if want(t, err, nil); len(*buffer) != size || b.quota.used() != int64(size) {
			t.Fatalf("%d bytes got %d, and count as %d", size, len(*buffer), b.quota.used())
		}
		(*buffer)[size-1] = 1
		b.put(account, buffer)
	}
	if b.quota.used() != 0 {
		t.Errorf("%d bytes are still counted", b.quota.used())
	}
}

func TestHintCanBeOmitted(t *testing.T) {
	bubble(t, Limits{}, func(t *testing.T, _ *world, s *Server) {
		p, h := dial(t, s), header(1, 0, 0)
		h.OmitHint = true
		request, result, _ := small.PrepareBytes()
		want(t, p.call(h, make([]byte, request), make([]byte, result)), nil)
		want(t, p.multiply(1), nil)
	})
}

type badCall struct {
	stream []byte
	err    error
}

func badCalls() map[string]badCall {
	size, _ := small.MultiplyBytes(1)
	h, data := header(1, 0, 1), make([]byte, size)
	valid := frame(h, data)
	return map[string]badCall{
		"no header":        {frame(nil, data), talk.ErrFrame},
		"empty frame":      {envelope(nil), talk.ErrFrame},
		"compressed":       {append([]byte{1}, valid[1:]...), talk.ErrFrame},
		"long header":      {frame(&cerberusv1.TalkHeader{Session: make([]byte, 300)}, nil), talk.ErrFrame},
		"malformed header": {envelope([]byte{0x0a, 1, 0x0a}), talk.ErrFrame},
		"field past frame": {append(envelope(valid[5:7]), valid[7:]...), talk.ErrFrame},
		"unknown token":    {frame(&cerberusv1.TalkHeader{}, data), errToken},
		"unknown matrix":   {frame(header(1, 2, 1), data), ErrCall},
		"huge matrix":      {frame(header(1, -1, 1), data), ErrCall},
		"too many vectors": {frame(header(1, 0, mask.Batch+1), data), ErrCall},
		"too much data":    {frame(h, make([]byte, size+1)), talk.ErrFrame},
		"too little data":  {frame(h, data[1:]), talk.ErrFrame},
		"second header":    {append(frame(h, data[1:]), frame(h, data[:1])...), talk.ErrFrame},
		"empty data":       {slices.Concat(frame(h, nil), envelope([]byte{0x12, 0}), frame(nil, data)), talk.ErrFrame},
		"after the data":   {envelope(slices.Concat(valid[5:], []byte{0x18, 1})), talk.ErrFrame},
		"large frame":      {frame(header(1, 1, 0), make([]byte, 2*talk.FrameBytes)), talk.ErrFrame},
		"large residue":    {frame(h, bytes.Repeat([]byte{0xff}, size)), talk.ErrFrame},
	}
}

// recording is a stream with a fixed request.
type recording struct {
	io.Reader
	io.Writer
}

func (recording) SetReadDeadline(time.Time) error  { return nil }
func (recording) SetWriteDeadline(time.Time) error { return nil }

func TestBadCallsAreRefused(t *testing.T) {
	bubble(t, Limits{}, func(t *testing.T, _ *world, s *Server) {
		for name, c := range badCalls() {
			var response bytes.Buffer
			err := s.Talk(t.Context(), recording{bytes.NewReader(c.stream), &response})
			if err == nil || !strings.HasPrefix(err.Error(), c.err.Error()) || response.Len() > 0 {
				t.Errorf("%s: %v, and a response of %d bytes", name, err, response.Len())
			}
		}
	})
}

func FuzzTalk(f *testing.F) {
	for _, c := range badCalls() {
		f.Add(c.stream[:min(len(c.stream), 1000)])
	}
	size, responseBytes := small.MultiplyBytes(1)
	f.Add(bytes.Repeat(frame(header(1, 0, 1), make([]byte, size)), 2))
	w := new(world)
	w.add(small)
	s := w.serve(f, 1<<30, Limits{})
	f.Fuzz(func(t *testing.T, stream []byte) {
		var response bytes.Buffer
		err := s.Talk(t.Context(), recording{bytes.NewReader(stream), &response})
		if stats := s.Stats(); stats.Streams != 0 || stats.BufferBytes != 0 {
			t.Fatalf("the stream left %+v", stats)
		}
		if err != nil {
			return
		}
		// The Protobuf library must accept an accepted stream, and find as many vectors in it.
		vectors := 0
		for len(stream) > 0 {
			var frame cerberusv1.TalkRequest
			end := 5 + int(stream[2])<<16 + int(stream[3])<<8 + int(stream[4])
			want(t, proto.Unmarshal(stream[5:end], &frame), nil)
			vectors, stream = vectors+int(frame.GetHeader().GetVectors()), stream[end:]
		}
		if response.Len() < vectors*responseBytes {
			t.Errorf("%d vectors got %d bytes", vectors, response.Len())
		}
	})
}

func TestStrangerIsRefusedAfterFewBytes(t *testing.T) {
	bubble(t, Limits{}, func(t *testing.T, _ *world, s *Server) {
		stream := bytes.NewReader(frame(&cerberusv1.TalkHeader{}, make([]byte, talk.FrameBytes)))
		want(t, s.Talk(t.Context(), recording{stream, io.Discard}), errToken)
		if read := stream.Size() - int64(stream.Len()); read > 16<<10 {
			t.Errorf("the node read %d bytes", read)
		}
	})
}

func TestEveryCallIsAuthorised(t *testing.T) {
	bubble(t, Limits{}, func(t *testing.T, w *world, s *Server) {
		a, b := dial(t, s), dial(t, s)
		want(t, a.multiply(1), nil)
		want(t, b.multiply(1), nil)
		w.unpaid.Store(true)
		want(t, a.multiply(1), errUnpaid)
		request, result, _ := small.PrepareBytes()
		want(t, dial(t, s).call(header(1, 0, 0), make([]byte, request), make([]byte, result)), errUnpaid)
		w.unpaid.Store(false)
		w.retired.Store(true)
		want(t, b.multiply(1), errRetired)
		if stats := s.Stats(); stats.Multiplied != 2 || stats.Prepared != 0 {
			t.Errorf("refused calls were computed: %+v", stats)
		}
	})
}

func TestStreamsAreLimited(t *testing.T) {
	bubble(t, Limits{StreamsPerAccount: 2, Streams: 4}, func(t *testing.T, _ *world, s *Server) {
		first, other := dial(t, s), dial(t, s)
		want(t, first.multiply(1), nil)
		want(t, dial(t, s).multiply(1), nil)
		want(t, dial(t, s).multiply(1), ErrBusy)
		want(t, other.multiply(2), nil)
		want(t, other.multiply(1), ErrBusy) // a stream cannot bring its seat from another account
		want(t, dial(t, s).multiply(2), nil)
		want(t, dial(t, s).multiply(3), nil)
		want(t, dial(t, s).multiply(4), ErrBusy)
		first.Close()
		want(t, first.end(), nil)
		want(t, dial(t, s).multiply(1), nil)
	})
}

func TestCallsWaitForBuffers(t *testing.T) {
	// A call needs 256 bytes, which exceeds the limit of an account.
	limits := Limits{BufferBytesPerAccount: 100, BufferBytes: 512}
	bubble(t, limits, func(t *testing.T, _ *world, s *Server) {
		var stalled []*peer
		for _, c := range []struct{ account, bytes int }{{1, 256}, {1, 256}, {2, 512}, {3, 512}} {
			p := dial(t, s)
			p.Write(frame(header(c.account, 0, 1), nil))
			stalled = append(stalled, p)
			if synctest.Wait(); s.Stats().BufferBytes != int64(c.bytes) {
				t.Fatalf("after call %d: %+v", len(stalled), s.Stats())
			}
		}
		stalled[2].Close()
		request, response := small.MultiplyBytes(1)
		want(t, stalled[3].call(nil, make([]byte, request), make([]byte, response)), nil)
		stalled[1].cancel()
		want(t, stalled[1].end(), context.Canceled)
	})
}

func TestStreamsTimeOut(t *testing.T) {
	size, _ := small.MultiplyBytes(1)
	valid := frame(header(1, 0, 1), make([]byte, size))
	for name, c := range map[string]struct {
		do    func(p *peer)
		after time.Duration
	}{
		"silent":      {func(*peer) {}, HeaderTimeout},
		"slow header": {func(p *peer) { p.Write(valid[:1]); pass(HeaderTimeout / 2); p.Write(valid[1:8]) }, HeaderTimeout},
		"idle":        {func(p *peer) { p.multiply(1) }, StreamTimeout},
		"slow data":   {func(p *peer) { p.Write(valid[:30]); pass(time.Minute); p.Write(valid[30:40]) }, StreamTimeout},
		"not reading": {func(p *peer) { p.Write(valid) }, StreamTimeout + farewellTimeout},
		"busy": {func(p *peer) {
			for range 5 {
				p.multiply(1)
				pass(time.Minute)
			}
		}, 4*time.Minute + StreamTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, Limits{}, func(t *testing.T, _ *world, s *Server) {
				p, start := dial(t, s), time.Now()
				c.do(p)
				if want(t, p.end(), ErrTimeout); time.Since(start) != c.after {
					t.Errorf("the stream ended after %s", time.Since(start))
				}
			})
		})
	}
}

func TestContextEndsAnIdleStream(t *testing.T) {
	bubble(t, Limits{}, func(t *testing.T, _ *world, s *Server) {
		p, start := dial(t, s), time.Now()
		want(t, p.multiply(1), nil)
		p.cancel()
		if want(t, p.end(), context.Canceled); time.Since(start) != 0 {
			t.Errorf("the stream ended after %s", time.Since(start))
		}
	})
}

func TestRetiredMatrixOutlivesItsCall(t *testing.T) {
	bubble(t, Limits{}, func(t *testing.T, _ *world, s *Server) {
		p := dial(t, s)
		p.Write(frame(header(1, 0, 0), nil))
		synctest.Wait()
		s.Retain(func(abi.Digest) bool { return false })
		request, result, hint := small.PrepareBytes()
		want(t, p.call(nil, make([]byte, request), make([]byte, result), make([]byte, hint)), nil)
		if synctest.Wait(); s.Stats().LoadedBytes != 0 {
			t.Errorf("%+v", s.Stats())
		}
	})
}

func TestPreparationLeavesCoresToMultiplications(t *testing.T) {
	all, now := cores.New(4), time.Unix(1000, 0)
	defer all.Close()
	c := newComputer(all, func() time.Time { return now })
	defer c.most.Close()
	weights, err := mask.NewMatrix(small, make([]byte, small.Rows*small.Cols))
	want(t, err, nil)
	size, _ := small.MultiplyBytes(1)
	_, err = c.multiply(&matrix{Matrix: weights}, nil, make([]byte, size), 1)
	want(t, err, nil)
	during := c.preparePool().Cores()
	now = now.Add(yieldFor)
	if after := c.preparePool().Cores(); during != 3 || after != 4 {
		t.Errorf("a preparation gets %d cores during an answer and %d afterwards", during, after)
	}
}
