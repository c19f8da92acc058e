package peer

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"connectrpc.com/connect"

	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

// clockHeader carries a node's configured clock in the format of the Date header, which a Connect
// handler cannot set.
const clockHeader = "Cerberus-Clock"

// Clock reads another node's wall clock, to about a second, from the response to a cheap call.
func (p *Peers) Clock(ctx context.Context, of raftstore.Member) (time.Time, error) {
	ctx, call := connect.NewClientContext(ctx)
	_, err := ask(ctx, p, of, callTimeout, &peerv1.ListVotersRequest{}, (*link).ListVoters)
	if err != nil {
		return time.Time{}, err
	}
	date, err := http.ParseTime(call.ResponseHeader().Get(clockHeader))
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: %s sent no valid date", ErrAnswer, of.Address)
	}
	return date.Add(time.Second / 2), nil // the header is rounded down
}

// tellClock dates the response to the call that is being served by the node's configured clock.
func (s *service) tellClock(ctx context.Context) {
	if call, ok := connect.CallInfoForHandlerContext(ctx); ok {
		call.ResponseHeader().Set(clockHeader, s.Now().UTC().Format(http.TimeFormat))
	}
}
