package logcmd

import (
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// RecordScore returns the command of a call.
func RecordScore(req *cerberusv1.RecordScoreRequest) *raftlogv1.RecordScore {
	return &raftlogv1.RecordScore{
		Exam: req.GetExam(), Commitment: req.GetCommitment(), Rows: req.GetRows(),
		Brain: req.GetBrain(), Module: req.GetModule(), Right: req.GetRight(),
	}
}

// EndExam returns the command of a call.
func EndExam(req *cerberusv1.EndExamRequest) *raftlogv1.EndExam {
	return &raftlogv1.EndExam{Exam: req.GetExam(), Examiner: req.GetExaminer(), Salt: req.GetSalt()}
}
