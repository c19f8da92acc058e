package ckks

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A Brain runs the guest of a sealed module, and reaches its cluster.
type Brain interface {
	codec.Encoder

	// Upload sends a key set, if keys has one, and some inputs. It returns the bytes that it sent.
	Upload(
		ctx context.Context, to cerberusv1connect.BlobServiceClient, keys *keyring.Keys, inputs []Input,
	) (int64, error)
}

// Config describes a [Table].
type Config struct {
	Env     *base.Env
	Keyring *keyring.Keyring
	// Blobs reaches any node of the cluster.
	Blobs      cerberusv1connect.BlobServiceClient
	FreeMemory func() int64

	Brain    Brain
	Name     string
	Module   *Module
	Digest   abi.Digest
	Analysis about.Analysis

	// KeyName names the stored secret key.
	KeyName string
	// DurableStore means that later runs are expected to find the same store.
	DurableStore bool
	// OwnKeys shares no key with another table, not even with Prepared. It needs renewed keys.
	OwnKeys bool
	// KeepKeys treats small evaluation keys like large ones. It is for tests.
	KeepKeys bool

	// Rows is the length of the table, or 0 if it is unknown. Controls is the number of known rows.
	Rows, Controls int
	// Memory was available when the table began.
	Memory  int64
	Journal *journal.Journal
	// Prepared, if not nil, supplies the keys from its [Table.PrepareKeys].
	Prepared *Table
}

// A Table has the keys that the blocks of one stream share. It is safe for concurrent use.
type Table struct {
	cfg Config
	// uploadingKeys lets one block upload the keys, which the others then find in the cluster.
	uploadingKeys ctxmutex.Mutex
	controls      controlDeck
	// cleanups has the goroutines of [Table.cleanUp].
	cleanups sync.WaitGroup

	mu sync.Mutex
	// rings has the table's own sources of keys by the names of their Plans.
	rings map[string]*keyring.Ring
	// resumed has the keys of recorded blocks.
	resumed []keyring.Order
	// uploads has the latest upload of a key set by the name of its Plan: see [query.ensureKeys].
	uploads map[string]keyUpload
}

// NewTable returns a Table, which the caller must close.
func NewTable(cfg Config) *Table {
	return &Table{
		cfg: cfg, uploadingKeys: ctxmutex.New(), controls: controlDeck{size: cfg.Controls},
		rings: make(map[string]*keyring.Ring), uploads: make(map[string]keyUpload),
	}
}

// Protocols returns the protocols that the table can use, beginning with the smallest.
func (t *Table) Protocols() []exchange.Protocol {
	m := t.cfg.Module
	var list []exchange.Protocol

	// A single row cannot hide a control.
	if m.row != nil && t.cfg.Controls == 0 {
		list = append(list, rowProtocol{t})
	}
	if m.block != nil {
		list = append(list, blockProtocol{t})
	}
	if m.long != nil {
		list = append(list, longProtocol{t})
	}
	return list
}

// Close releases the table's keys. Its queries must have been released, but can still be opened.
func (t *Table) Close(ctx context.Context) {
	t.cleanups.Wait()
	t.cfg.Keyring.Release(ctx, t.resumed...)

	closeRings := func() {
		for _, name := range slices.Sorted(maps.Keys(t.rings)) {
			t.rings[name].Close(ctx)
		}
	}
	if t.cfg.OwnKeys && t.cfg.Prepared != nil {
		// Each call of a server revokes a key, and must not wait for a leader: see [Table.cleanUp].
		t.cfg.Prepared.cleanups.Go(closeRings)
		return
	}
	closeRings()
}
