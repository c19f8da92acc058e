package modules

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestRetirementAdviceNamesTheIdlestKeptVersion(t *testing.T) {
	const kept = cerberusv1.ModuleState_MODULE_STATE_KEPT
	brain := &cerberusv1.Brain{Number: 9, Versions: []*cerberusv1.ModuleVersion{
		{ModuleDigest: []byte("aaaaaaaa"), State: cerberusv1.ModuleState_MODULE_STATE_ACTIVE},
		{ModuleDigest: []byte("bbbbbbbb"), State: kept, LastTaskMs: 2000},
		{ModuleDigest: []byte("cccccccc"), State: kept, LastTaskMs: 1000},
	}}

	err := adviseRetirement(&client.RPCError{Reason: "version_limit"}, brain)
	if !strings.Contains(err.Error(), "`cerberus brain retire 9@636363636363`") {
		t.Error(err)
	}
}
