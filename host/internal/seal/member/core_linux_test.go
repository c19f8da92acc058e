package member

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestMembersDumpNoCore(t *testing.T) {
	t.Parallel()
	m := newWorld(t, 1).members[0]
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_CORE, &limit); err != nil || limit.Max != 0 {
		t.Errorf("the limit of core files is %v, %v", limit, err)
	}
	if dumpable, err := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0); dumpable != 0 {
		t.Errorf("the process is dumpable: %d, %v", dumpable, err)
	}
	if info, err := os.Stat(m.store.db.Path()); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the seal key's file is %v, %v", info, err)
	}
}
