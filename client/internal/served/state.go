package served

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/library"
)

// State is the client's record of one version of a library or a list, in the store's
// cache.
type State struct {
	Header abi.Digest `json:"header"`
	// Blobs are those in the cache that the header names.
	Blobs []abi.Digest `json:"blobs"`
	// Checked lists the nodes that passed the known-answer check.
	Checked []abi.Address `json:"checked"`
	// Spent is the traffic of all questions in bytes, including the downloads that they share.
	Spent int64 `json:"spent"`
}

func (l *Table) stateName() string {
	if l.IsList {
		return "cache/lists/" + l.Cluster + "/" + l.Record.Name + ".json"
	}
	return "cache/libraries/" + l.Cluster + "/" + l.Record.Name + ".json"
}

// ReadState reads the state of this version. It discards the state and blobs of any other version.
func (l *Table) ReadState() error {
	var s State
	if raw, err := l.Conn.Store.Read(l.stateName()); err == nil {
		_ = json.Unmarshal(raw, &s) // a corrupt cache is rebuilt
	}
	if s.Header != l.Record.Digest {
		for _, old := range s.Blobs {
			if slices.ContainsFunc(l.Blobs, func(b library.Blob) bool { return b.Digest == old }) {
				continue
			}
			if err := l.Conn.Store.Remove(connection.CacheName(old)); err != nil {
				return err
			}
		}
		s = State{Header: l.Record.Digest}
	}
	l.State = s
	return nil
}

// KeepState stores the state. l.mu must be held.
func (l *Table) KeepState() error {
	raw, err := json.MarshalIndent(l.State, "", "  ")
	if err != nil {
		return fmt.Errorf("write the state of %s %s: %w", l.noun(), l.Record.Name, err)
	}
	return l.Conn.Store.Write(l.stateName(), append(raw, '\n'))
}

// Spend adds the traffic of a question to the state.
func (l *Table) Spend(ctx context.Context, cost Traffic) error {
	if err := l.Mu.LockContext(ctx); err != nil {
		return err
	}
	defer l.Mu.Unlock()
	l.State.Spent += cost.Sent + cost.Received
	return l.KeepState()
}

// named returns the blob of that digest among those that the header names.
func (l *Table) named(d abi.Digest) library.Blob {
	return l.Blobs[slices.IndexFunc(l.Blobs, func(b library.Blob) bool { return b.Digest == d })]
}

// Blob returns a blob that the header names, using the cache if possible.
func (l *Table) Blob(ctx context.Context, d abi.Digest, cost *TrafficSum) ([]byte, error) {
	c, b := l.Conn, l.named(d)
	data, err := c.Store.Read(connection.CacheName(d))
	if err == nil && abi.SumDigest(data).Equal(d) {
		return data, nil
	}
	what := phases.FetchPartPrefix + b.What + " of " + l.noun() + " " + l.Record.Name
	tell := c.Progress(ctx, what)
	tell(0, b.Bytes)
	if data, err = transport.Download(ctx, c.Blobs, d, b.Bytes, tell); err != nil {
		return nil, base.WrapRPC(what, err)
	}
	cost.Add(0, int64(len(data)))
	// Store the state first: it lists the blobs that later versions must remove.
	l.State.Blobs = append(l.State.Blobs, d)
	if err := l.KeepState(); err != nil {
		return nil, err
	}
	return data, c.Store.Write(connection.CacheName(d), data)
}
