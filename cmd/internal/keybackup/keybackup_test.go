package keybackup_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/keybackup"
)

// TestFile: a key comes back under its passphrase, in whatever form that was typed, and under no
// other; a short passphrase makes no file.
func TestFile(t *testing.T) {
	const words = "zwölf kleine Katzen"
	pass := keybackup.NewPassphrase([]byte(words))
	file, err := keybackup.Seal([]byte("secret"), pass, 10)
	if err != nil {
		t.Fatal(err)
	}
	decomposed := keybackup.NewPassphrase([]byte("zwo\u0308lf kleine Katzen\r\nsecond line"))
	if key, err := keybackup.Open(file, decomposed); err != nil || string(key) != "secret" {
		t.Errorf("%q, %v", key, err)
	}
	other := keybackup.NewPassphrase([]byte("zwölf kleine Hunde"))
	if _, err := keybackup.Open(file, other); !errors.Is(err, keybackup.ErrFile) {
		t.Errorf("another passphrase: %v", err)
	}
	for name, bad := range map[string][]byte{
		"empty": nil, "cut off": file[:len(file)/2], "a text": []byte("hello"),
		"too long": make([]byte, keybackup.BytesMax+1),
	} {
		if _, err := keybackup.Open(bad, pass); !errors.Is(err, keybackup.ErrFile) {
			t.Errorf("%s: %v", name, err)
		}
	}
	short := keybackup.NewPassphrase([]byte("elf Zeichen"))
	if _, err := keybackup.Seal([]byte("secret"), short, 10); !errors.Is(err, keybackup.ErrShort) {
		t.Errorf("a short passphrase: %v", err)
	}
}
