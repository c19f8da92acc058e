package mandate

import (
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func setNetwork(
	_ grant, req *cerberusv1.SetNetworkRequest, _ *raftlogv1.SetNetwork,
) *raftlogv1.SetNetwork {
	return logcmd.SetNetwork(req)
}

func issueUnits(
	_ grant, req *cerberusv1.IssueUnitsRequest, _ *raftlogv1.IssueUnits,
) *raftlogv1.IssueUnits {
	cmd, err := logcmd.IssueUnits(req)
	if err != nil {
		return nil
	}
	return cmd
}

func correctUnits(
	_ grant, req *cerberusv1.CorrectUnitsRequest, _ *raftlogv1.CorrectUnits,
) *raftlogv1.CorrectUnits {
	cmd, err := logcmd.CorrectUnits(req)
	if err != nil {
		return nil
	}
	return cmd
}
