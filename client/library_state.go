package client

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

// libraryState is the client's record of one version of a library or a list, in the store's
// cache.
type libraryState struct {
	Header abi.Digest `json:"header"`
	// Blobs are those in the cache that the header names.
	Blobs []abi.Digest `json:"blobs"`
	// Checked lists the nodes that passed the known-answer check.
	Checked []abi.Address `json:"checked"`
	// Spent is the traffic of all questions in bytes, including the downloads that they share.
	Spent int64 `json:"spent"`
}

func (l *servedTable) stateName() string {
	if l.isList {
		return "cache/lists/" + l.cluster + "/" + l.record.name + ".json"
	}
	return "cache/libraries/" + l.cluster + "/" + l.record.name + ".json"
}

// readState reads the state of this version. It discards the state and blobs of any other version.
func (l *servedTable) readState() error {
	var s libraryState
	if raw, err := l.client.conn.Store.Read(l.stateName()); err == nil {
		_ = json.Unmarshal(raw, &s) // a corrupt cache is rebuilt
	}
	if s.Header != l.record.digest {
		for _, old := range s.Blobs {
			if slices.ContainsFunc(l.blobs, func(b library.Blob) bool { return b.Digest == old }) {
				continue
			}
			if err := l.client.conn.Store.Remove(connection.CacheName(old)); err != nil {
				return err
			}
		}
		s = libraryState{Header: l.record.digest}
	}
	l.state = s
	return nil
}

// keepState stores the state. l.mu must be held.
func (l *servedTable) keepState() error {
	raw, err := json.MarshalIndent(l.state, "", "  ")
	if err != nil {
		return fmt.Errorf("write the state of %s %s: %w", l.noun(), l.record.name, err)
	}
	return l.client.conn.Store.Write(l.stateName(), append(raw, '\n'))
}

// spend adds the traffic of a question to the state.
func (l *servedTable) spend(ctx context.Context, cost Traffic) error {
	if err := l.mu.LockContext(ctx); err != nil {
		return err
	}
	defer l.mu.Unlock()
	l.state.Spent += cost.Sent + cost.Received
	return l.keepState()
}

// named returns the blob of that digest among those that the header names.
func (l *servedTable) named(d abi.Digest) library.Blob {
	return l.blobs[slices.IndexFunc(l.blobs, func(b library.Blob) bool { return b.Digest == d })]
}

// blob returns a blob that the header names, using the cache if possible.
func (l *servedTable) blob(ctx context.Context, d abi.Digest, cost *trafficSum) ([]byte, error) {
	c, b := l.client, l.named(d)
	data, err := c.conn.Store.Read(connection.CacheName(d))
	if err == nil && abi.SumDigest(data).Equal(d) {
		return data, nil
	}
	what := phases.FetchPartPrefix + b.What + " of " + l.noun() + " " + l.record.name
	tell := c.conn.Progress(ctx, what)
	tell(0, b.Bytes)
	if data, err = transport.Download(ctx, c.conn.Blobs, d, b.Bytes, tell); err != nil {
		return nil, base.WrapRPC(what, err)
	}
	cost.add(0, int64(len(data)))
	// Store the state first: it lists the blobs that later versions must remove.
	l.state.Blobs = append(l.state.Blobs, d)
	if err := l.keepState(); err != nil {
		return nil, err
	}
	return data, c.conn.Store.Write(connection.CacheName(d), data)
}
