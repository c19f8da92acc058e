package doctor

import (
	"strings"
	"testing"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestDoctorNamesAFullBlobStore(t *testing.T) {
	health := &cerberusv1.NodeHealth{
		DiskFreeBytes: 1e12, DiskFloorBytes: 5e8, RoomBytes: new(int64(1e6)),
	}
	_, err := checkDisks([]nodeReport{{NodeHealth: health, name: "a"}})
	if err == nil || !strings.Contains(err.Error(), "a has room for only 1.0 MB") ||
		!strings.Contains(err.Error(), "--task-retention") {
		t.Errorf("got %v", err)
	}
}

func TestDoctorJudgesQuotas(t *testing.T) {
	for _, c := range []struct {
		own, other, quota uint64
		failed, warned    bool
	}{
		{own: 6e6, other: 6e6, quota: 12e6},
		{own: 87e8, quota: 1e10}, // Pruning holds a quota there.
		{own: 10e6, quota: 12e6, failed: true},
		{own: 13e6, quota: 12e6, failed: true},
		{other: 95e8, quota: 1e10, warned: true},
	} {
		var f Findings
		f.judgeQuotas([]*cerberusv1.StorageUse{
			{Bytes: c.own, BytesMax: c.quota}, {Bytes: c.other, BytesMax: c.quota},
		})
		if (f.Err() != nil) != c.failed || (len(f) == 1 && f[0].Warning) != c.warned {
			t.Errorf("%+v: got %+v", c, f)
		}
	}
}
