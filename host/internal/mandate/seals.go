package mandate

import (
	"encoding/hex"

	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// publishSeal also verifies the record, which the state machine does not parse.
func publishSeal(
	g grant, req *cerberusv1.PublishSealRequest, _ *raftlogv1.PublishSeal,
) *raftlogv1.PublishSeal {
	cmd, _, err := logcmd.PublishSeal(hex.EncodeToString(g.cluster), g.Address, req)
	if err != nil {
		return nil
	}
	return cmd
}

func removeSeal(
	_ grant, req *cerberusv1.RemoveSealRequest, _ *raftlogv1.RemoveSeal,
) *raftlogv1.RemoveSeal {
	return logcmd.RemoveSeal(req)
}
