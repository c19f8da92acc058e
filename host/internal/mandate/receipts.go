package mandate

import (
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func setBudget(
	_ grant, req *cerberusv1.SetBudgetRequest, _ *raftlogv1.SetBudget,
) *raftlogv1.SetBudget {
	return logcmd.SetBudget(req)
}

func eraseNames(
	_ grant, req *cerberusv1.EraseNamesRequest, _ *raftlogv1.EraseNames,
) *raftlogv1.EraseNames {
	return logcmd.EraseNames(req)
}
