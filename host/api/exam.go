package api

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Exams is the backend of ExamService.
type Exams interface {
	ListExams(ctx context.Context, caller Caller, req *cerberusv1.ListExamsRequest) (
		*cerberusv1.ListExamsResponse, error)
	RecordScore(ctx context.Context, caller Caller, req *cerberusv1.RecordScoreRequest) (
		*cerberusv1.RecordScoreResponse, error)
	EndExam(ctx context.Context, caller Caller, req *cerberusv1.EndExamRequest) (
		*cerberusv1.EndExamResponse, error)
}

type examService struct {
	caller  callers
	backend Exams
}

func (s examService) ListExams(
	ctx context.Context, req *cerberusv1.ListExamsRequest,
) (*cerberusv1.ListExamsResponse, error) {
	return s.backend.ListExams(ctx, s.caller(ctx), req)
}

func (s examService) RecordScore(
	ctx context.Context, req *cerberusv1.RecordScoreRequest,
) (*cerberusv1.RecordScoreResponse, error) {
	return s.backend.RecordScore(ctx, s.caller(ctx), req)
}

func (s examService) EndExam(
	ctx context.Context, req *cerberusv1.EndExamRequest,
) (*cerberusv1.EndExamResponse, error) {
	return s.backend.EndExam(ctx, s.caller(ctx), req)
}
