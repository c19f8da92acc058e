package libraries

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/served"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// search sends an encrypted question to one node for the answer and, if two nodes signed the
// header, to the other for its signature of that answer. Both get the same bytes, since answers to
// different encryptions cannot be compared. It returns the answer only if both have signed it, and
// then regardless of its content.
func (l *Library) search(
	ctx context.Context, question []byte, cost *served.TrafficSum,
) (answer []byte, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	req := &cerberusv1.ScanRequest{
		HeaderDigest: l.Record.Digest[:], Table: cerberusv1.ScanTable_SCAN_TABLE_SEARCH,
		Questions: [][]byte{question},
	}
	type receipt struct {
		of  *served.Node
		got *cerberusv1.ScanReceipt
		err error
	}
	others := make(chan receipt, len(l.Nodes))
	for _, n := range l.Nodes[1:] {
		again := proto.CloneOf(req)
		again.ReceiptOnly = true
		go func() {
			resp, err := n.Scan(ctx, again, cost)
			others <- receipt{n, resp.GetReceipt(), err}
		}()
	}
	first := l.Nodes[0]
	resp, err := first.Scan(ctx, req, cost)
	if err != nil {
		return nil, err
	}
	want := l.receiptFor(req, resp.GetAnswers())
	if err := checkReceipt(first, want, resp.GetReceipt()); err != nil {
		return nil, err
	}
	for range l.Nodes[1:] {
		other := <-others
		if other.err != nil {
			return nil, other.err
		}
		err := checkReceipt(other.of, want, other.got)
		if errors.Is(err, errOtherAnswer) {
			err = fmt.Errorf("%w: %s and %s signed different answers to the same question: one of them "+
				"computed wrongly. Nothing was fetched", base.ErrVerification, first, other.of)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(resp.GetAnswers()) > 0 {
		answer = resp.GetAnswers()[0]
	}
	return answer, nil
}
