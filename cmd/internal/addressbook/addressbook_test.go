package addressbook

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/cerberus-host/cerberus/client"
)

// Addresses of three people and a node, as tables have them.
const (
	north = "0x0000000000000000000000000000000000000001"
	east  = "0x0000000000000000000000000000000000000002"
	both  = "0x0000000000000000000000000000000000000003"
	miner = "0x0000000000000000000000000000000000000009"
)

// TestNames: whatever a spreadsheet makes of a list of names, each address has its own.
func TestNames(t *testing.T) {
	utf16le := func(s string) string {
		b := []byte{0xff, 0xfe}
		for _, u := range utf16.Encode([]rune(s)) {
			b = binary.LittleEndian.AppendUint16(b, u)
		}
		return string(b)
	}
	rows := north + ";Köln\n" + both + ";Köln\n" + east + ";\"Süd; Haus 2\"\n"
	for name, text := range map[string]string{
		"semicolons": "address;name\n" + rows,
		"marked":     "\ufeffAddress;Site\r\n" + strings.ReplaceAll(rows, "\n", "\r\n"),
		"wide":       utf16le("address;name\n" + rows),
		"no heads":   rows,
		"other order": "name,address\nKöln," + north + "\nKöln," + both + "\nSüd; Haus 2," + east +
			"\n",
		"other spaces": north + ";Köln\n" + both + "; Köln\u00a0\n" + east +
			";\"Süd;\u00a0 Haus\n2\"\n",
		"more columns": "city\taddress\tname\nx\t" + north + "\tKöln\ny\t" + both + "\tKöln\n" +
			"z\t" + east + "\tSüd; Haus 2\n",
	} {
		list, err := Read(writeText(t, text))
		if err != nil || list.Of(north) != "Köln" || list.Of(both) != "Köln" ||
			list.Of(east) != "Süd; Haus 2" || list.Of(miner) != miner {
			t.Errorf("%s: %q, %v", name, list, err)
		}
	}
	for text, want := range map[string]string{
		"address,name\n" + north + ",a\n" + north + ",b\n": "remove one",
		"address,name\n0x12,a\n":                           "line 2",
		"0x19E7E376E7C213B7E7e7e46cc70A5dD086DAff2B,a\n":   "wrong checksum",
		"a,b\nc,d\n": "address,name",
		"":           "empty",
	} {
		if _, err := Read(writeText(t, text)); !errors.Is(err, client.ErrUsage) ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func writeText(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "sites.csv")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}
