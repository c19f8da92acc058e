package runtime

import (
	"bytes"
	"os"
	"testing"
)

// copies counts the pages of a mapping that a restore has to look at.
func copies(t *testing.T, v *mapping) (count int) {
	t.Helper()
	entries, err := v.readPagemap(len(v.bytes) / os.Getpagesize())
	if err != nil {
		t.Fatal(err)
	}

	for _, entry := range entries {
		if entry&(pagePresent|pageOfFile) == pagePresent {
			count++
		}
	}
	return count
}

func TestOneRunDoesNotSlowLaterRestores(t *testing.T) {
	m, content := newImage(bytes.Repeat([]byte{1}, 2<<20))
	if m == nil {
		t.Skip("the system does not report written pages")
	}
	v := m.newMapping(uint64(len(content)))
	defer v.free()

	for _, written := range []int{len(content), 1, 1} {
		clear(v.bytes[:written])
		if err := v.restore(len(content)); err != nil || !bytes.Equal(v.bytes, content) {
			t.Fatalf("%d bytes were not restored; %v", written, err)
		}
	}
	if n := copies(t, v); n != 1 {
		t.Errorf("a restore looks at %d pages, but one is written", n)
	}
}

func TestFalsePagemapIsNotTrusted(t *testing.T) {
	m, _ := newImage(make([]byte, pageBytes))
	if m == nil {
		t.Skip("the system does not report written pages")
	}

	var err error
	if m.pagemap, err = os.Open("/dev/zero"); err != nil {
		t.Fatal(err)
	}
	if m.reportsWrites() {
		t.Error("a pagemap of zeros passes the test")
	}
}
