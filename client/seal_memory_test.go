package client_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// waitsForMemory asks a second row while the first has all memory of the Brain's author.
func (r *streamRig) waitsForMemory(t *testing.T) {
	u := r.sellGarbled(t, 1, 2)
	b := orPanic(u.openGarbled(t, client.GarbledAlways))
	u.LimitAnswerMemory(b.Seal().Author, 1)

	u.beforeCall(func() {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()

		h := new(heard)
		_, err := b.Ask(client.WithEvents(ctx, h.tell), []byte(`{"x": 0}`))
		if err == nil || h.has("encrypt") {
			t.Errorf("the second row has not waited: %v", err)
		}
	})

	for range 2 {
		orPanic(b.Ask(t.Context(), []byte(`{"x": 0}`)))
	}
	r.checkBooks(t, u, 20_000, "0.02")
}

// reusesFreeMemory loses all free memory while the clock stands still.
func (r *streamRig) reusesFreeMemory(t *testing.T) {
	u, now := r.sellForest(t, 1, "0.01"), time.Now()
	u.SetClock(func() time.Time { return now })

	// A stream that sees too little memory for a long block warns, and takes a short one.
	ask := func(b *client.Brain) (sawShortage, refused bool) {
		ctx, detail := details(t.Context())
		err := b.AskStream(ctx, new(tally).forestStream(t, 30, 0))
		if err != nil && !strings.Contains(err.Error(), "free some memory") {
			t.Fatal(err)
		}
		return strings.Contains(detail("short blocks"), "MB of memory"), err != nil
	}

	u.SetFree(8<<30, 8<<30)
	ask(u.brain)
	u.SetFree(1, 8<<30)

	now = now.Add(time.Second)
	if sawShortage, refused := ask(u.brain); sawShortage || refused {
		t.Error("a stream has read the free memory again within a second")
	}

	options := client.OpenOptions{NoLongBlocks: true, Payment: client.Payment{MaxPrice: "0.01"}}
	if _, refused := ask(orPanic(u.Open(t.Context(), u.terms.Name, options))); !refused {
		t.Error("the check of a block has used an old reading")
	}

	now = now.Add(time.Millisecond)
	if sawShortage, _ := ask(u.brain); !sawShortage {
		t.Error("a stream has used a reading that is older than a second")
	}

	u.SetFree(8<<30, 8<<30)
	now = now.Add(-time.Millisecond)
	if sawShortage, _ := ask(u.brain); sawShortage {
		t.Error("a stream has kept a reading after the clock was set back")
	}
}

// boundsResponses has a member add an unknown field of a megabyte to a valid answer.
func (r *streamRig) boundsResponses(t *testing.T) {
	u := r.sellGarbled(t, 1, 2)
	b := orPanic(u.openGarbled(t, client.GarbledAlways))
	unknown := protowire.AppendTag(nil, 1000, protowire.BytesType)
	unknown = protowire.AppendBytes(unknown, make([]byte, 1<<20))

	for encoding, want := range map[string]string{"identity": "limit", "gzip": "is compressed"} {
		u.around = func(_ *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
			resp, err := send()
			if err != nil || resp.StatusCode != http.StatusOK {
				return resp, err
			}

			body := append(orPanic(io.ReadAll(resp.Body)), unknown...)
			if encoding == "gzip" {
				var compressed bytes.Buffer
				w := gzip.NewWriter(&compressed)
				orPanic(w.Write(body))
				err = w.Close()
				body = compressed.Bytes()
			}

			err = errors.Join(err, resp.Body.Close())
			resp.Header.Set("Content-Encoding", encoding)
			resp.Body = io.NopCloser(bytes.NewReader(body))
			return resp, err
		}

		_, err := b.Ask(t.Context(), []byte(`{"x": 0}`))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a response beyond its reservation, with the encoding %s: %v", encoding, err)
		}
	}
}
