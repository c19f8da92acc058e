package input

import (
	"archive/zip"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestChatIsUnpackedFromALargeArchive(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "chat.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()

	// The archive begins after a hole, which makes it large without filling the disk.
	if _, err := file.Seek(BytesMax, io.SeekStart); err != nil {
		t.Fatal(err)
	}
	archive := zip.NewWriter(file)
	archive.SetOffset(BytesMax)
	for _, name := range []string{"_chat.txt", "notes.txt"} {
		content, err := archive.Create(name)
		if err == nil {
			_, err = io.WriteString(content, "Ann: "+name)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}

	onDisk, large := leaveOnDisk(file, file.Name())
	table := new(Table)
	r, err := table.unpackChat(onDisk)
	if !large || err != nil || string(r.Bytes) != "Ann: _chat.txt" || !table.Short ||
		len(table.archiveWarnings) != 1 {
		t.Errorf("got %q, %+v, %v", r.Bytes, table, err)
	}
}
