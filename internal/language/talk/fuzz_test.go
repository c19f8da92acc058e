package talk_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/internal/language/talk"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// recorded is a transport whose node discards the request and sends fixed bytes.
type recorded []byte

func (r recorded) RoundTrip(req *http.Request) (*http.Response, error) {
	go io.Copy(io.Discard, req.Body)
	body := io.NopCloser(bytes.NewReader(r))
	return &http.Response{StatusCode: http.StatusOK, Header: req.Header, Body: body}, nil
}

func FuzzResponse(f *testing.F) {
	const end = `{"error":{"code":"unavailable","details":[{"type":"a","value":"!"},{"value":"AA=="}]}}`
	for _, seed := range []string{
		"\x00\x00\x00\x00\x06\x0a\x04data",
		"\x00\x00\x00\x00\x03\x0a\x01d\x00\x00\x00\x00\x05\x0a\x03ata",
		"\x00\x00\x00\x00\x07\x0a\x05datas",
		"\x00\xff\xff\xff\xff\x0a\xff\xff\xff",
		"\x02\xff\xff\xff\xff{}",
		"\x02\x00\x00\x00\x02{}",
		"\x02\x00\x00\x00" + string(rune(len(end))) + end,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, stream []byte) {
		s, err := talk.Dial(t.Context(), recorded(stream), "http://127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		got := make([]byte, 4)
		if err := s.Call(t.Context(), talk.Header{}, []byte{0}, got); err != nil {
			if _, ok := errors.AsType[*connect.Error](err); !ok {
				t.Fatalf("the error %v has no code", err)
			}
			return
		}
		// The Protobuf library must find the same data.
		var want []byte
		for len(want) < len(got) {
			var frame cerberusv1.TalkResponse
			end := 5 + int(stream[4])
			if err := proto.Unmarshal(stream[5:end], &frame); err != nil {
				t.Fatal(err)
			}
			want, stream = append(want, frame.GetData()...), stream[end:]
		}
		if !bytes.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
