package main

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/blobtest"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/replica"
)

// auditInterval replaces the ten seconds between a node's storage audits.
const auditInterval = 200 * time.Millisecond

// A storage has the real blob stores of two members, with one blob. It stands in for their
// directory and their network. During the faults, a call fails while its node is down, and some
// calls time out.
type storage struct {
	// An audit needs no other methods of these.
	replica.Directory
	replica.Peers

	run     *run
	members []*member
	stores  []*replica.Store
	blob    replica.Blob
}

// auditStorage has the first member audit the second during the faults, which must accuse no one.
// The second then drops its copy in silence, and must be noticed and get a new one.
func (r *run) auditStorage(members []*member) {
	data, disk := bytes.Repeat([]byte("blob"), 100), blobtest.New()
	s := &storage{run: r, members: members, blob: replica.Blob{
		Digest: abi.SumDigest(data), Bytes: int64(len(data)), Committed: true,
	}}
	err := errors.Join(s.open(members[0], blobtest.New(), data), s.open(members[1], disk, data))
	if err != nil {
		r.brokenf("open the blob stores: %w", err)
		return
	}
	r.work.Go(func() { s.stores[0].Run(r.busy) })
	failed := func() int64 { return s.stores[0].Stats().FailedAudits[members[1].at.Address] }
	if <-r.storm.Done(); failed() > 0 {
		r.brokenf("a holder that was slow or down failed an audit")
	}
	files, isBlob := disk.Files(), func(name string) bool { return strings.Contains(name, "/blobs/") }
	if err := disk.Remove(files[slices.IndexFunc(files, isBlob)]); err != nil {
		r.brokenf("drop a blob: %w", err)
	}
	switch <-r.busy.Done(); {
	case r.ctx.Err() != nil:
	case failed() != 1 || !slices.ContainsFunc(disk.Files(), isBlob):
		r.brokenf("a dropped blob failed %d audits, or was not copied again", failed())
	default:
		r.count("dropped blobs copied again")
	}
}

func (s *storage) open(m *member, disk *blobtest.Disk, data []byte) error {
	const dir = "/store"
	local, err := blob.Open(blob.Config{Dir: dir, FS: disk, Now: time.Now})
	if err != nil {
		return err
	}
	journal, err := holdings.Open(holdings.Config{Dir: dir, FS: disk, Fail: local.Fail})
	if err != nil {
		return err
	}
	store, err := replica.New(replica.Config{
		Local: local, Journal: journal, Directory: s, Peers: s, Self: m.at.Address, Dir: dir, FS: disk,
		Sign: s.run.meet(m.machine.Name()).sign, Now: time.Now, Log: slog.New(slog.DiscardHandler),
		ScrubBytesPerSecond: -1, AuditInterval: auditInterval, ChunkTimeout: time.Second,
	})
	if err != nil {
		return err
	}
	s.stores, s.blob.Holders = append(s.stores, store), append(s.blob.Holders, m.at.Address)
	_, err = store.Put(s.run.ctx, data, holdings.Upload)
	return err
}

// Cluster implements replica.Directory.
func (s *storage) Cluster() (replica.Cluster, error) {
	c := replica.Cluster{ID: clusterID, Copies: len(s.members)}
	for _, m := range s.members {
		c.Nodes = append(c.Nodes, replica.Node{Address: m.at.Address, Alive: true})
	}
	return c, nil
}

// Blob implements replica.Directory.
func (s *storage) Blob(abi.Digest) (replica.Blob, bool, error) { return s.blob, true, nil }

// Blobs implements replica.Directory. It lists none, so that only audits repair.
func (*storage) Blobs(abi.Digest, int) ([]replica.Blob, error) { return nil, nil }

// Unknown implements replica.Directory.
func (*storage) Unknown(context.Context, []abi.Digest) ([]abi.Digest, error) { return nil, nil }

// ReadBlob implements replica.Peers.
func (s *storage) ReadBlob(
	ctx context.Context, node abi.Address, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	i := slices.Index(s.blob.Holders, node)
	switch r := s.run; {
	case r.storm.Err() != nil:
	case !slices.ContainsFunc(r.lives(), func(l *life) bool { return l.member == s.members[i] }):
		return nil, 0, errors.New("connection refused")
	case time.Since(r.story.began)/time.Second%5 == 0:
		<-ctx.Done()
		return nil, 0, ctx.Err()
	}
	return s.stores[i].ServeRead(ctx, s.blob.Holders[1-i], d, offset, limit)
}

// CopyBlob implements replica.Peers.
func (s *storage) CopyBlob(ctx context.Context, _ abi.Address, b replica.Blob) error {
	return s.stores[1].ServeCopy(ctx, s.blob.Holders[0], b)
}
