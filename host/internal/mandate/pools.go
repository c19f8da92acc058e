package mandate

import (
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// poolRules are the rules of PoolService. A voter relays the calls of workers in its own name.
func poolRules() map[string]rule {
	return map[string]rule{
		cerberusv1connect.PoolServiceSetPoolProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_POOL, exactly(logcmd.SetPool),
		},
		cerberusv1connect.PoolServiceSetPoolStakeProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_POOL_STAKE, exactly(logcmd.SetPoolStake),
		},
		cerberusv1connect.PoolServiceSetBrainMembersProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_BRAIN_MEMBERS, exactly(logcmd.SetBrainMembers),
		},
	}
}
