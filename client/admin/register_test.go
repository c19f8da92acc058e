package admin

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/level"
)

func TestOldNodeGetsAdviceToUpgrade(t *testing.T) {
	t.Parallel()
	m := &abi.Manifest{Answer: abi.Answer{Errors: abi.ErrorsBounded}}
	for has, advised := range map[int]bool{level.PublicErrors - 1: true, level.PublicErrors: false} {
		refusal := &client.RPCError{Reason: "manifest_invalid", Fix: "Correct the manifest."}
		err := adviseUpgrade(refusal, m, has)
		if strings.Contains(err.Error(), "cerberus cluster upgrade") != advised {
			t.Errorf("at level %d: got %v", has, err)
		}
	}
}
