package served

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// RowsOfCall is the number of rows that one call fetches. A question to a library with a lexicon
// makes two such calls, because the rows that are best by words and by meaning often differ.
const RowsOfCall = 4

// Fetch reads up to RowsOfCall rows in one call. An invalid answer yields an empty row.
func (l *Table) Fetch(
	ctx context.Context, asker *scan.Asker, rows []int, cost *TrafficSum,
) (from *Node, data [RowsOfCall][]byte, err error) {
	req := &cerberusv1.ScanRequest{
		HeaderDigest: l.Record.Digest[:], Table: cerberusv1.ScanTable_SCAN_TABLE_FETCH,
	}
	questions := make([]*scan.Question, len(rows))
	defer func() {
		for _, q := range questions {
			if q != nil {
				q.Forget()
			}
		}
	}()
	for i, row := range rows {
		one := make([]int32, asker.Shape().Numbers)
		one[row] = 1
		if questions[i], err = asker.Ask(one); err != nil {
			return nil, data, fmt.Errorf("encrypt a row index: %w", err)
		}
		req.Questions = append(req.Questions, questions[i].Bytes())
	}
	var resp *cerberusv1.ScanResponse
	nodes := l.Nodes
	if nodes[0].Absent.Load() {
		nodes = slices.Concat(nodes[1:], nodes[:1])
	}
	for _, from = range nodes { // another one if the first cannot answer any more
		resp, err = from.Scan(ctx, req, cost)
		if err == nil || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		return nil, data, err
	}
	for i, answer := range resp.GetAnswers()[:min(len(rows), len(resp.GetAnswers()))] {
		numbers, err := questions[i].Open(answer)
		if err != nil {
			continue // its digest is missed, and told with those of changed rows
		}
		data[i] = library.RowBytes(numbers)
	}
	return from, data, nil
}

// Scan asks a node for the answers to encrypted questions, or only for its signature of them.
func (n *Node) Scan(
	ctx context.Context, req *cerberusv1.ScanRequest, cost *TrafficSum,
) (*cerberusv1.ScanResponse, error) {
	resp, err := n.Calls.Scan(ctx, req)
	cost.Add(int64(proto.Size(req)), int64(proto.Size(resp)))
	n.Absent.Store(base.Broken(err))
	return resp, base.WrapRPC("ask "+n.String(), err)
}
