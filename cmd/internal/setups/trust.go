package setups

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

// Inspect describes the verifying key in a file, without trusting it.
func Inspect(file string) (client.Setup, error) { return readKey(file, client.ReadSetup) }

// Trust pins the setup that ref names, which is a digest or else the file of a verifying key. For a
// digest, the result has only that field.
func Trust(c *client.Client, ref string) (client.Setup, error) {
	if !strings.HasPrefix(ref, "sha256:") {
		return readKey(ref, c.TrustSetup)
	}

	digest, err := abi.ParseDigest(ref)
	if err != nil {
		return client.Setup{}, usage.Wrap(err)
	}
	if err := c.TrustSetupDigest(digest); err != nil {
		return client.Setup{}, err
	}
	return client.Setup{Digest: digest}, nil
}

// readKey passes the verifying key in a file to parse, and adds the file's name to its error.
func readKey(file string, parse func([]byte) (client.Setup, error)) (client.Setup, error) {
	key, err := userfile.Read(file, client.SetupBytesMax)
	if err != nil {
		return client.Setup{}, err
	}

	setup, err := parse(key)
	if err != nil {
		return client.Setup{}, fmt.Errorf("%s: %w", file, err)
	}
	return setup, nil
}

// Pins returns the digests of the trusted setups in a home directory, as unchecked text. It serves
// the shell's completion, so it creates no store and skips what it cannot read.
func Pins(home string) []string {
	files, err := filepath.Glob(filepath.Join(home, "setups", "*.pin"))
	if err != nil {
		return nil
	}

	var pins []string
	for _, file := range files {
		if text, err := os.ReadFile(file); err == nil {
			pins = append(pins, strings.TrimSpace(string(text)))
		}
	}
	return pins
}
