package service

import (
	"context"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

type exams struct{ *base }

// Exams returns the backend of ExamService.
func (s *Service) Exams() cerberusv1connect.ExamServiceHandler { return exams{s.base} }

// ListExams implements ExamService.
func (b exams) ListExams(
	ctx context.Context, _ *cerberusv1.ListExamsRequest,
) (*cerberusv1.ListExamsResponse, error) {
	out := &cerberusv1.ListExamsResponse{}
	err := b.read(ctx, func(v *state.View) error {
		for _, e := range v.Exams() {
			exam := &cerberusv1.Exam{
				Name: e.Name, Examiner: e.Examiner[:], Commitment: e.Commitment[:], Rows: e.Rows,
				CreatedMs: e.CreatedMS, OpenedMs: e.OpenedMS,
			}
			if e.OpenedMS != 0 {
				exam.Salt = e.Salt[:]
			}
			for _, s := range e.Scores {
				exam.Scores = append(exam.Scores,
					&cerberusv1.ExamScore{Brain: s.Brain, Module: s.Module[:], Right: s.Right})
			}
			out.Exams = append(out.Exams, exam)
		}
		return nil
	})
	return out, err
}

// RecordScore implements ExamService.
func (b exams) RecordScore(
	ctx context.Context, req *cerberusv1.RecordScoreRequest,
) (*cerberusv1.RecordScoreResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeChecked(ctx, b.base, caller, level.Exams, logcmd.RecordScore(req))
	return &cerberusv1.RecordScoreResponse{}, err
}

// EndExam implements ExamService.
func (b exams) EndExam(
	ctx context.Context, req *cerberusv1.EndExamRequest,
) (*cerberusv1.EndExamResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeChecked(ctx, b.base, caller, level.Exams, logcmd.EndExam(req))
	return &cerberusv1.EndExamResponse{}, err
}
