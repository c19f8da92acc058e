package doctor

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client/admin"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// answerBytes is about what a proven answer stores.
const answerBytes = 3e6

const (
	diskFix = "tasks take most of a node's space, and only delivered answers are pruned early: " +
		"enlarge the disk or --blob-bytes-max, shorten --task-retention, or free space outside the " +
		"data directory (`df -h`)"
	quotaFix = "tasks and their keys fill a quota, and only delivered answers are pruned early: " +
		"raise it (`cerberus cluster policy --blob-bytes-per-owner-max SIZE`), shorten --task-retention, " +
		"or delete tasks (`cerberus tasks rm`)"
)

// checkDisks fails before a node rejects work.
func checkDisks(reports []nodeReport) (string, error) {
	var low []string
	least := reports[0].GetDiskFreeBytes()
	for _, r := range reports {
		free := r.GetDiskFreeBytes()
		floor := r.GetDiskFloorBytes()
		least = min(least, free)

		switch {
		case free < 2*floor:
			low = append(low, fmt.Sprintf("%s has %.0f MB free, and rejects work below %.0f MB", r.name,
				float64(free)/1e6, float64(floor)/1e6))
		case r.NodeHealth != nil && r.RoomBytes != nil && r.GetRoomBytes() < min(answerBytes, floor):
			low = append(low, fmt.Sprintf("%s has room for only %.1f MB of blobs", r.name,
				float64(r.GetRoomBytes())/1e6))
		}
	}

	return fmt.Sprintf("%.1f GB free on the fullest node", float64(least)/1e9), problems(low, diskFix)
}

// checkQuotas reads the use of the storage quotas, and judges it.
func (e *examination) checkQuotas(ctx context.Context) {
	uses, err := admin.New(e.conn.Client).Storage(ctx)
	e.fail("quota", err)
	e.judgeQuotas(uses)
}

// judgeQuotas fails if the first quota, which is the caller's, is almost full. For the others it
// only warns, because any client can fill its own. It is listed only in those cases.
func (f *Findings) judgeQuotas(uses []*cerberusv1.StorageUse) {
	var full []string
	for _, u := range uses {
		if isAlmostFull(u) {
			full = append(full, fmt.Sprintf("0x%.20x stores %.1f MB of its quota of %.1f MB",
				u.GetAddress(), float64(u.GetBytes())/1e6, float64(u.GetBytesMax())/1e6))
		}
	}

	err := problems(full, quotaFix)
	if err != nil && !isAlmostFull(uses[0]) {
		f.warn("quota", err.Error())
		return
	}
	f.fail("quota", err)
}

// isAlmostFull reports whether less of a quota is left than pruning would keep free.
func isAlmostFull(u *cerberusv1.StorageUse) bool {
	quota := u.GetBytesMax()
	left := quota - min(quota, u.GetBytes())
	return left < max(quota/10, min(quota/2, answerBytes))
}
