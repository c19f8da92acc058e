package party

import (
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestStoreRefusesALaterFormat(t *testing.T) {
	home := t.TempDir()
	_, err := OpenStore(home)
	must(t, err)
	s, err := OpenStore(home)
	must(t, err)
	must(t, s.files.Write(formatFile, []byte("2\n")))
	_, err = OpenStore(home)
	expectError(t, err, client.ErrStore, "install a newer release")
}
