package errcodes

import "strings"

// The reasons for which a cluster has no room for a blob, and their fixes.
const (
	DiskFull    = "disk_full"
	DiskFullFix = "Retry later; if it lasts, ask the operator to enlarge the disk or " +
		"--blob-bytes-max, or to shorten --task-retention (`cerberus doctor` names the node)."

	BlobQuota    = "blob_quota"
	BlobQuotaFix = "Retry later, delete tasks that you no longer need (`cerberus tasks rm`), or ask " +
		"an admin for a larger quota: `cerberus cluster policy --blob-bytes-per-owner-max SIZE`."
)

// StorageReason returns [DiskFull] or [BlobQuota] and its fix, if a miner's message about a lack of
// resources names that cause. The log has one code for those and for a lack of memory.
func StorageReason(message string) (reason, fix string) {
	for _, words := range []string{DiskFull, "disk full", "free disk space", "blob store full"} {
		if strings.Contains(message, words) {
			return DiskFull, DiskFullFix
		}
	}

	if strings.Contains(message, BlobQuota) {
		return BlobQuota, BlobQuotaFix
	}
	return "", ""
}
