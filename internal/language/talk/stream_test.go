package talk_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/internal/language/talk"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// generated is a node that uses only generated code. It echoes the data of each frame, refuses
// matrix 1, and never answers for matrix 2.
type generated struct {
	cerberusv1connect.UnimplementedLanguageServiceHandler

	headers chan *cerberusv1.TalkHeader
}

func (g generated) Talk(
	ctx context.Context, s *connect.BidiStream[cerberusv1.TalkRequest, cerberusv1.TalkResponse],
) error {
	if err := s.Send(nil); err != nil {
		return err
	}
	for {
		frame, err := s.Receive()
		if err != nil {
			return err
		}
		if frame.GetHeader() != nil {
			g.headers <- frame.GetHeader()
		}
		switch frame.GetHeader().GetMatrix() {
		case 1:
			refusal := connect.NewError(connect.CodeResourceExhausted, errors.New("refused"))
			detail, _ := connect.NewErrorDetail(&cerberusv1.ErrorDetail{Reason: "busy"})
			refusal.AddDetail(detail)
			return refusal
		case 2:
			<-ctx.Done()
		}
		if err := s.Send(&cerberusv1.TalkResponse{Data: frame.GetData()}); err != nil {
			return err
		}
	}
}

func serve(t testing.TB, secure bool, h http.Handler) (http.RoundTripper, string) {
	server := httptest.NewUnstartedServer(h)
	if server.EnableHTTP2 = secure; secure {
		server.StartTLS()
	} else {
		server.Config.Protocols = new(http.Protocols)
		server.Config.Protocols.SetUnencryptedHTTP2(true)
		server.Start()
	}
	transport := talk.NewTransport(server.Client().Transport.(*http.Transport))
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		server.Close()
	})
	return transport, server.URL
}

func dialGenerated(t *testing.T, secure bool) (*talk.Stream, chan *cerberusv1.TalkHeader) {
	node := generated{headers: make(chan *cerberusv1.TalkHeader, 1)}
	_, handler := cerberusv1connect.NewLanguageServiceHandler(node)
	transport, url := serve(t, secure, handler)
	s, err := talk.Dial(t.Context(), transport, url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s, node.headers
}

func random(n int) []byte {
	data := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

func TestStreamTalksToGeneratedCode(t *testing.T) {
	for _, secure := range []bool{false, true} {
		s, headers := dialGenerated(t, secure)
		for _, size := range []int{1, 127, 128, 1 << 14, talk.FrameBytes + 1} {
			request, response := random(size), make([]byte, size)
			h := talk.Header{Session: []byte("token"), Matrix: 300, Vectors: 64, OmitHint: true}
			if err := s.Call(t.Context(), h, request, response, nil); err != nil {
				t.Fatal(err)
			}
			got := <-headers
			if !bytes.Equal(response, request) || string(got.GetSession()) != "token" ||
				got.GetMatrix() != 300 || got.GetVectors() != 64 || !got.GetOmitHint() {
				t.Errorf("%d bytes: the echo or the header %v is wrong", size, got)
			}
		}
	}
}

func TestRefusalInterruptsALongRequest(t *testing.T) {
	s, _ := dialGenerated(t, false)
	err := s.Call(t.Context(), talk.Header{Matrix: 1}, make([]byte, 8<<20), make([]byte, 1))
	refusal, ok := errors.AsType[*connect.Error](err)
	if !ok || !connect.IsWireError(err) || refusal.Code() != connect.CodeResourceExhausted ||
		refusal.Message() != "refused" || len(refusal.Details()) != 1 {
		t.Fatal(err)
	}
	detail, err := refusal.Details()[0].Value()
	if err != nil || detail.(*cerberusv1.ErrorDetail).GetReason() != "busy" {
		t.Errorf("the detail is %v, %v", detail, err)
	}
	err = s.Call(t.Context(), talk.Header{}, make([]byte, 1), make([]byte, 1))
	if connect.CodeOf(err) != connect.CodeUnavailable {
		t.Errorf("a call on a closed stream returned %v", err)
	}
}

func TestContextInterruptsACall(t *testing.T) {
	for _, size := range []int{1, 8 << 20} {
		s, headers := dialGenerated(t, false)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { <-headers; cancel() }()
		err := s.Call(ctx, talk.Header{Matrix: 2}, make([]byte, size), make([]byte, 1))
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}

// echo is a node that returns the data of each call, whose size is the header's Matrix.
func echo(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
	conn := talk.NewConn(r.Body, w)
	var data []byte
	for http.NewResponseController(w).Flush() == nil {
		h, err := conn.ReadHeader()
		data = slices.Grow(data[:0], h.Matrix)[:h.Matrix]
		if err != nil || conn.ReadData(data) != nil || conn.WriteData(data) != nil {
			return
		}
	}
}

func TestGeneratedCodeTalksToConn(t *testing.T) {
	transport, url := serve(t, false, http.HandlerFunc(echo))
	s, err := cerberusv1connect.NewLanguageServiceClient(&http.Client{Transport: transport}, url).
		Talk(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer s.CloseResponse()
	request := random(talk.FrameBytes + 5)
	header := &cerberusv1.TalkHeader{Matrix: uint32(len(request))}
	for _, frames := range [][]*cerberusv1.TalkRequest{
		{{Header: header, Data: request[:5]}, {Data: request[5:]}},
		{{Header: header}, {Data: request[:talk.FrameBytes]}, {Data: request[talk.FrameBytes:]}},
	} {
		for _, frame := range frames {
			if err := s.Send(frame); err != nil {
				t.Fatal(err)
			}
		}
		var response []byte
		for len(response) < len(request) {
			frame, err := s.Receive()
			if err != nil {
				t.Fatal(err)
			}
			response = append(response, frame.GetData()...)
		}
		if !bytes.Equal(response, request) {
			t.Error("the echo is wrong")
		}
	}
	if err := s.CloseRequest(); err != nil && !errors.Is(err, io.EOF) {
		t.Error(err)
	}
}

func BenchmarkRoundTrip(b *testing.B) {
	for name, size := range map[string]int{"vector": 4 << 10, "preparation": 4 << 20} {
		b.Run(name, func(b *testing.B) {
			transport, url := serve(b, true, http.HandlerFunc(echo))
			s, err := talk.Dial(b.Context(), transport, url)
			if err != nil {
				b.Fatal(err)
			}
			defer s.Close()
			data := random(size)
			b.SetBytes(2 * int64(size))
			b.ReportAllocs()
			for b.Loop() {
				if err := s.Call(b.Context(), talk.Header{Matrix: size}, data, data); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
