package lists

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// listWaitsMax bounds the pauses, each of base.PollInterval, for a node that loads the table or
	// has reached its limit of calls for this minute.
	listWaitsMax = 60
	// The reasons with which a node refuses to serve a table.
	libraryMemory  = "library_memory"
	questionLimit  = "question_limit"
	unknownLibrary = "unknown_library"
)

// listTable reads the rows of a list, by private fetches or from a download.
type listTable struct {
	served.Table

	seal       *seal.Signed
	header     *list.Header
	noDownload bool
	// source is nil until the first screening. It is guarded by mu.
	source *rowSource
}

// rowSource has either all rows or the means to fetch one. It is immutable.
type rowSource struct {
	// index is the blob of row digests.
	index   []byte
	digests *list.Digests
	// all is nil unless the table was downloaded.
	all   []listRow
	asker *scan.Asker
}

// listRow is a row that matches its digest.
type listRow struct {
	list.Row

	data []byte
}

func newListTable(
	c *connection.Conn, limits *served.Limits, cluster [connection.ClusterIDBytes]byte, s *seal.Signed,
	h *list.Header, opts Options,
) *listTable {
	t := &listTable{seal: s, header: h, noDownload: opts.NoDownload, Table: served.Table{
		Conn: c, Limits: limits, Cluster: s.Cluster, ClusterID: cluster, IsList: true,
		OneNode: opts.OneNode,
		Record:  served.Record{Name: s.Name, Digest: s.Subject}, Mu: ctxmutex.New(),
	}}
	for _, b := range h.Blobs() {
		t.Blobs = append(t.Blobs, library.Blob(b))
	}
	return t
}

// prepare returns the cheaper source for the given number of fetches. The choice depends on their
// number alone.
func (t *listTable) prepare(
	ctx context.Context, fetches int, cost *served.TrafficSum,
) (_ *rowSource, err error) {
	if err := t.Mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer t.Mu.Unlock()
	if t.source != nil && t.source.all != nil {
		return t.source, nil
	}
	if err := t.ReadState(); err != nil {
		return nil, err
	}
	download := !t.noDownload && t.downloadIsCheaper(fetches)
	if !download && t.source != nil {
		return t.source, nil
	}
	if !download {
		err := t.meetNodes(ctx)
		if download = base.RefusedFor(err, libraryMemory) && !t.noDownload; err != nil && !download {
			return nil, err
		}
	}
	source := new(rowSource)
	if source.index, err = t.Blob(ctx, t.header.Digests, cost); err != nil {
		return nil, err
	}
	if source.digests, err = t.header.ParseDigests(source.index); err != nil {
		return nil, corruptList(t.seal, err)
	}
	if download {
		source.all, err = t.downloadRows(ctx, source.digests, cost)
	} else {
		source.asker, err = t.readHint(ctx, cost)
	}
	if err != nil {
		return nil, err
	}
	t.source = source
	return source, nil
}

// downloadIsCheaper reports whether the table is small or cached, or past and coming fetches cost
// as many bytes as the table.
func (t *listTable) downloadIsCheaper(fetches int) bool {
	shape, size := t.header.Shape(), t.header.TableBytes()
	missing := func(d abi.Digest) bool { return !slices.Contains(t.State.Blobs, d) }
	bytes := t.State.Spent + int64(fetches)*int64(shape.QuestionBytes()+shape.AnswerBytes())
	return size <= t.Limits.DownloadedAtOnce || !slices.ContainsFunc(t.header.Table, missing) ||
		bytes+int64(shape.HintBytes()) >= size
}

// downloadRows checks every row before a key is asked. Otherwise the author could spoil the digest
// of one row, and learn from a complaint that a key falls into it.
func (t *listTable) downloadRows(
	ctx context.Context, digests *list.Digests, cost *served.TrafficSum,
) ([]listRow, error) {
	all := make([]listRow, 0, t.header.Rows)
	for _, part := range t.header.Table {
		blob, err := t.Blob(ctx, part, cost)
		if err != nil {
			return nil, err
		}
		for data := range slices.Chunk(blob, t.header.RowBytes) {
			row, err := digests.Row(len(all), data)
			if err != nil {
				return nil, corruptList(t.seal, err)
			}
			all = append(all, listRow{row, data})
		}
	}
	if len(all) != t.header.Rows {
		return nil, corruptList(t.seal, fmt.Errorf("it has %d rows instead of %d", len(all),
			t.header.Rows))
	}
	return all, nil
}

func (t *listTable) readHint(ctx context.Context, cost *served.TrafficSum) (*scan.Asker, error) {
	hint, err := t.Blob(ctx, t.header.Hint, cost)
	if err != nil {
		return nil, err
	}
	asker, err := scan.NewAsker(t.header.Shape(), t.header.Seed(), hint)
	if err != nil {
		return nil, corruptList(t.seal, err)
	}
	return asker, nil
}

// meetNodes has two nodes sign that the hint and the row digests belong to the table. With a forged
// hint, a node could spoil chosen rows and see who complains.
func (t *listTable) meetNodes(ctx context.Context) error {
	record := t.Record
	g := served.Greeting{
		Request: &cerberusv1.GetLibraryRequest{Name: record.Name, ListHeaderDigest: record.Digest[:]},
		Read: func(resp *cerberusv1.GetLibraryResponse) (*served.Record, error) {
			if len(resp.GetNode()) != abi.AddressBytes {
				return nil, errors.New("invalid node address")
			}
			word := attest.LibraryCopy{
				Cluster: t.Cluster, Node: abi.Address(resp.GetNode()), Name: record.Name,
				Header: record.Digest,
			}
			return &record, word.Verify(resp.GetSignature())
		},
	}
	err := t.patiently(ctx, func() error {
		t.Nodes, t.Alone = nil, ""
		return t.Meet(ctx, g)
	})
	if err != nil {
		return err
	}
	return t.Pin(true) // The seal's own pin covers author and serial.
}

// patiently repeats a call while a node loads the table or limits the account's calls. It also
// explains the refusal of a header that the node no longer serves.
func (t *listTable) patiently(ctx context.Context, call func() error) error {
	for waits := 0; ; waits++ {
		err := call()
		if base.RefusedFor(err, unknownLibrary) {
			return base.NewRPCError(base.ErrRefused, nil, base.RPCError{
				Doing: "ask " + t.Record.Name, Code: connect.CodeFailedPrecondition, Reason: base.SealReplaced,
				Message: "its author has replaced or removed this edition", Fix: "Ask again.",
			})
		}
		if waits == listWaitsMax || !base.RefusedFor(err, served.Loading, questionLimit) {
			return err
		}
		t.Conn.Emit(ctx, base.Event{Phase: phases.WaitForNode, Detail: base.Clean(err.Error())})
		if ctxtime.Sleep(ctx, base.PollInterval) != nil {
			return err
		}
	}
}

// fetchedRow is an unchecked row as a node sent it.
type fetchedRow struct {
	data []byte
	from *served.Node
}

// fetchRows fetches the rows with these numbers, also equal ones: a member can compute the row of
// any key that it guesses. With an error it returns the rows that were fetched before.
func (t *listTable) fetchRows(
	ctx context.Context, asker *scan.Asker, numbers []int, cost *served.TrafficSum,
) (fetched []fetchedRow, err error) {
	own := new(served.TrafficSum)
	for chunk := range slices.Chunk(numbers, served.RowsOfCall) {
		t.Conn.Emit(ctx, base.Event{
			Phase: "fetch rows", Done: int64(len(fetched)), Total: int64(len(numbers)),
		})
		err = t.patiently(ctx, func() error {
			from, data, err := t.Fetch(ctx, asker, chunk, own)
			for i := 0; err == nil && i < len(chunk); i++ {
				fetched = append(fetched, fetchedRow{data[i], from})
			}
			return err
		})
		if err != nil {
			break
		}
	}
	traffic := own.Total()
	cost.Add(traffic.Sent, traffic.Received)
	// The sum only decides when to download, so a failure to store it must not cost the answers.
	_ = t.Spend(ctx, traffic)
	return fetched, err
}
