package exams

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// A Board is the user's own exam, as it was when it was read. The first score creates the exam.
type Board struct {
	client *client.Client
	name   string
	file   []byte
	// existing is empty for a new exam.
	existing []admin.Exam
}

// ReadBoard reads the user's exam with a name. file is the content of its table.
func ReadBoard(ctx context.Context, c *client.Client, name string, file []byte) (*Board, error) {
	existing, err := matching(ctx, c, name, c.Address())
	if err != nil {
		return nil, err
	}
	return &Board{client: c, name: name, file: file, existing: existing}, nil
}

// HasScore reports whether a module has been scored. It fails if the exam has another file.
func (b *Board) HasScore(module abi.Digest) (bool, error) {
	for _, e := range b.existing {
		if admin.New(b.client).CheckExamFile(&e, b.file) != nil {
			return false, usage.Errorf("your exam %s has another file; use that one, or another name",
				b.name)
		}
		if indexOfModule(e.Scores, module) >= 0 {
			return true, nil
		}
	}
	return false, nil
}

// Record enters a Brain's score. An error states the score, which may have been paid for.
func (b *Board) Record(ctx context.Context, brain *client.Brain, grade *gateway.Grade) error {
	err := admin.New(b.client).RecordScore(ctx, b.name, b.file, brain, grade.Right, grade.Rows)
	if err != nil {
		return fmt.Errorf("%d of %d answers are right, but were not recorded: %w",
			grade.Right, grade.Rows, err)
	}
	return nil
}

func indexOfModule(scores []admin.ExamScore, module abi.Digest) int {
	return slices.IndexFunc(scores, func(s admin.ExamScore) bool { return s.Module == module })
}
