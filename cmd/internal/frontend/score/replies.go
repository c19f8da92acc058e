package score

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/proofs/typed"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

const (
	keyHeader = "Idempotency-Key"
	// replayedHeader marks a response with a result that an earlier call has stored.
	replayedHeader = "Idempotent-Replayed"
	// keyReused is the code for a key that belongs to another request.
	keyReused = "key_reused"
)

// quotedKey matches a String of RFC 8941 that is not empty, and any parameters after it.
var quotedKey = regexp.MustCompile(`^"((?:[^"\\]|\\["\\])+)"(?:;.*)?$`)

// idempotencyKey returns the key of a request, which may be quoted, or "".
func idempotencyKey(h http.Header) string {
	key := h.Get(keyHeader)
	if match := quotedKey.FindStringSubmatch(key); match != nil {
		return strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(match[1])
	}
	return key
}

// openReplies returns the cache for a server. Its secret is a signature, which is deterministic and
// never leaves the process.
func openReplies(c Config) *replies.Cache {
	secret := c.Gateway.Client().Sign(abi.LabelledDigest("cerberus replies secret v1"))
	c.Replies.Secret = secret[:]
	c.Replies.Log = c.Log
	c.Replies.Now = c.Now
	return replies.New(c.Replies)
}

// finishWork waits for the rows whose callers have left, and for their results to be stored. The
// end of ctx must cancel those rows.
func (s *Server) finishWork(ctx context.Context) {
	_ = s.rows.Acquire(context.WithoutCancel(ctx), waitingRowsMax) // That context never ends.
	defer s.rows.Release(waitingRowsMax)

	s.replies.Close(ctx)
}

// checkReplies returns an error while a required store is away or full. It does not block.
func (s *Server) checkReplies() error {
	err := s.replies.Err()
	switch {
	case err == nil || s.config.Replies.Optional:
		return nil
	case errors.Is(err, replies.ErrFull):
		return unavailablef(reasonRepliesFull, "%w", err)
	default:
		return unavailablef(reasonReplies, "%w", err)
	}
}

func (m *metrics) addReplies(cache *replies.Cache) {
	m.factory.NewCounterFunc(prometheus.CounterOpts{
		Name: "cerberus_serve_replies_fallbacks_total",
		Help: "Calls whose replies went to memory because the shared store failed.",
	}, func() float64 { return float64(cache.Fallbacks()) })

	m.gauge("cerberus_serve_replies_up", "Whether the store of replies works.", nil, func() float64 {
		if cache.Err() != nil {
			return 0
		}
		return 1
	})
}

// requestDigest identifies a call by the values that its model reads.
func requestDigest(why bool, rows []client.Row) [sha256.Size]byte {
	h := sha256.New()
	for _, row := range rows {
		fmt.Fprintln(h, why, len(row.Request), string(row.Request))
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// answerOnce is [Server.answer] for a call with a key. It asks only about the rows without a stored
// result, and returns no final result that is not stored. It also reports whether another call has
// stored any of the results.
func (s *Server) answerOnce(
	ctx context.Context, c call, digest [sha256.Size]byte, rows []client.Row,
) (_ []*scorev1.Result, replayed bool, _ error) {
	m := c.model
	codec := resultCodec{m, m.resultBytes(c.why), s.config.Replies.Shared != nil}
	required, held := s.config.Gateway.Safeguards(m.brain)
	record := encodeSafeguards(held)
	terms, _ := m.terms()
	price, _ := typed.ParseAmount(terms) // The client has checked it.
	request := replies.Request{
		Cluster: m.brain.Cluster(), Model: s.repliesName(m), Key: c.key, Digest: digest,
		Rows: len(rows), RowBytes: codec.limit + len(record), Price: uint64(price), Pin: m.pin(),
		OnLoss: func(rows int, price uint64, cause string) {
			s.reportLoss(m, int64(rows), typed.Amount(price)*typed.Amount(rows), cause)
		},
	}

	results := make([]*scorev1.Result, len(rows))
	own := make([][]byte, len(rows))
	var askErr error
	stored, err := s.replies.Do(ctx, request, func(open []int) [][]byte {
		var fresh []*scorev1.Result
		fresh, askErr = s.answer(ctx, c, pick(rows, open))

		encoded := make([][]byte, len(open))
		for k, i := range open {
			if isRetryable(fresh[k]) {
				results[i] = fresh[k]
			} else {
				encoded[k] = append(codec.encode(fresh[k], rows[i].Request), record...)
				own[i] = encoded[k]
			}
		}
		return encoded
	})

	for i := 0; i < len(stored) && err == nil; i++ {
		if stored[i] != nil {
			results[i], err = codec.decode(stored[i], rows[i].Request)
			replayed = replayed || !bytes.Equal(stored[i], own[i])
			if err == nil {
				err = m.checkStored(results[i], required)
			}
		}
	}
	if err != nil {
		return nil, false, s.repliesError(m, err)
	}

	if !slices.ContainsFunc(results, isRetryable) { // Another replica may have supplied the rest.
		return results, replayed, nil
	}
	return results, replayed, askErr
}

// repliesError gives an error of the cache its status, and logs it unless the caller has caused it.
func (s *Server) repliesError(m *model, err error) error {
	switch {
	case errors.Is(err, replies.ErrReused):
		return withCode(keyReused, errorf(connect.CodeInvalidArgument, "this %s was used for another "+
			"request, or for a version of the model with other inputs; use a new one", keyHeader))
	case errors.Is(err, replies.ErrTooLarge):
		return invalidf("%w, which takes %d MiB for a call; send fewer rows", err,
			replies.EntryBytesMax>>20)
	case errors.Is(err, replies.ErrFull):
		err = exhaustedf(reasonRepliesFull, "%w, or retry later or without a key", err)
	case errors.Is(err, replies.ErrBusy):
		err = exhaustedf("busy", "%w; retry later", err)
	case errors.Is(err, replies.ErrInvalid):
		err = withCode("reply_invalid", errorf(connect.CodeDataLoss, "%w; check who can write to the "+
			"store, and use a new %s to pay for a new answer", err, keyHeader))
	case errors.Is(err, replies.ErrUnavailable):
		err = withCode(reasonReplies,
			errorf(connect.CodeUnavailable, "%w; retry with the same %s", err, keyHeader))
	default:
		return err
	}

	s.logFailure(m, "a call with an idempotency key failed", err)
	return err
}
