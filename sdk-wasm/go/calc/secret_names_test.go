//go:build !wasip1

package calc

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

func TestSecretNumbersDoNotBecomeNames(t *testing.T) {
	_, err := Plan(func(b *Brain) {
		weights := Join(b.SecretTable("t", -1, 1).Column("w").Rows()...)
		b.Answer("y", Encrypt(b.Array("x", 2, 0, 1, "")).Dot(weights).Decrypt(1), "")
	}, guest.Entries{"table:t": "beta,w\n0.7312,0.25\n-0.4419,0.5"})
	if err == nil || !strings.Contains(err.Error(), "does not begin with a name") {
		t.Errorf("got %v", err)
	}
}
