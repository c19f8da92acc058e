package apikeys

import (
	"crypto/rand"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// FromEnvironment returns the key in the environment, or else a new one, which it also returns as
// generated.
func FromEnvironment() (key, generated string, _ error) {
	key = os.Getenv(Variable)
	if strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", "", usage.Errorf(
			"%s must be printable ASCII without spaces; unset it to generate a key", Variable)
	}
	if key != "" {
		return key, "", nil
	}

	key = "sk-" + rand.Text()
	return key, key, nil
}

// Variable names the variable that holds the key of `cerberus serve` and `chat --serve`.
const Variable = "CERBERUS_API_KEY"
