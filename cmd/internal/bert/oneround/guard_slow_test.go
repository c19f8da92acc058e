//go:build slow

package oneround

import "testing"

func TestEveryGuardEncrypted(t *testing.T) { testEveryGuard(t, true) }
