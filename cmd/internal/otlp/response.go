package otlp

import (
	"context"
	"fmt"
	"math/rand/v2" //nolint:depguard // jitter needs no secure source
	"net/http"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

const (
	attemptsMax = 5
	// firstPause is the shortest pause before the first retry. It doubles with each attempt.
	firstPause = 250 * time.Millisecond
)

// statusError is a response with an unsuccessful HTTP status.
type statusError struct {
	code   int
	header http.Header
}

func (e *statusError) Error() string {
	return fmt.Sprintf("the collector answered with HTTP status %d", e.code)
}

// backOff waits until the request may be retried. It returns false if OTLP forbids a retry, or if
// ctx ends first.
func (e *statusError) backOff(ctx context.Context, attempt int) bool {
	if !slices.Contains([]int{
		http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable,
		http.StatusGatewayTimeout,
	}, e.code) {
		return false
	}
	pause := firstPause << (attempt - 1)
	jitter := rand.N(pause / 2) //nolint:forbidigo,gosec // Jitter must differ between processes.
	select {
	case <-ctx.Done():
		return false
	case <-time.After(max(pause+jitter, e.retryAfter())):
		return true
	}
}

// retryAfter returns the pause that the collector asks for, by its own clock, or 0.
func (e *statusError) retryAfter() time.Duration {
	text := e.header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	until, errUntil := http.ParseTime(text)
	now, errNow := http.ParseTime(e.header.Get("Date"))
	if errUntil != nil || errNow != nil {
		return 0
	}
	return until.Sub(now)
}

// rejectedSpans returns an error if an ExportTraceServiceResponse reports rejected spans. The
// message's generated package would import gRPC.
func rejectedSpans(response []byte) error {
	const partialSuccess, rejected, errorMessage = 1, 1, 2
	partial, _ := protowire.ConsumeBytes(field(response, partialSuccess, protowire.BytesType))
	count, _ := protowire.ConsumeVarint(field(partial, rejected, protowire.VarintType))
	if int64(count) <= 0 {
		return nil
	}
	reason, _ := protowire.ConsumeBytes(field(partial, errorMessage, protowire.BytesType))
	return fmt.Errorf("the collector rejected %d spans: %.200q", count, reason)
}

// field returns the encoded value of a field of a protobuf message, or nil.
func field(message []byte, number protowire.Number, kind protowire.Type) []byte {
	for {
		n, k, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil
		}
		if n == number && k == kind {
			_, _, tag := protowire.ConsumeTag(message)
			return message[tag:size]
		}
		message = message[size:]
	}
}
