package mandate

import (
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// standingRules are the rules of ExamService and CheckpointService.
func standingRules() map[string]rule {
	return map[string]rule{
		cerberusv1connect.ExamServiceRecordScoreProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_RECORD_SCORE, exactly(logcmd.RecordScore),
		},
		cerberusv1connect.ExamServiceEndExamProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_END_EXAM, exactly(logcmd.EndExam),
		},
		cerberusv1connect.CheckpointServiceReclaimBrainProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_RECLAIM_BRAIN, exactly(logcmd.ReclaimBrain),
		},
	}
}
