package service

import (
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// memoryBackupLife is how long a backup stays in memory for its download.
	memoryBackupLife = 10 * time.Minute
	// memoryChunkBytesMax bounds one read of such a backup.
	memoryChunkBytesMax = 512 << 10
)

// memoryBackup holds the latest backup that could not be stored as a blob, so that its admin can
// download it from this node. The zero value holds none.
type memoryBackup struct {
	mu     sync.Mutex
	digest abi.Digest
	owner  abi.Address
	data   []byte
	// expire cancels the release of the current backup.
	expire func() bool
}

// hold replaces the backup, and returns its digest.
func (m *memoryBackup) hold(data []byte, owner abi.Address) abi.Digest {
	d := abi.SumDigest(data)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.expire != nil {
		m.expire()
	}
	m.digest, m.owner, m.data = d, owner, data
	m.expire = time.AfterFunc(memoryBackupLife, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.digest == d {
			m.data = nil
		}
	}).Stop
	return d
}

// read answers the owner's request for the held backup. It returns nil for any other request.
func (m *memoryBackup) read(
	caller api.Caller, req *cerberusv1.ReadBlobRequest,
) *cerberusv1.ReadBlobResponse {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.data == nil || caller.Address != m.owner || abi.Digest(req.GetDigest()) != m.digest {
		return nil
	}
	total := int64(len(m.data))
	rest := m.data[min(max(req.GetOffset(), 0), total):]
	n := min(len(rest), memoryChunkBytesMax)
	if limit := int(req.GetLimit()); limit > 0 {
		n = min(n, limit)
	}
	return &cerberusv1.ReadBlobResponse{Data: rest[:n], TotalBytes: total}
}
