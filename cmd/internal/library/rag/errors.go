package rag

import "errors"

var (
	// ErrElsewhere is returned, before the question is sent, if the model may run on another machine
	// and [Options.Elsewhere] is not set.
	ErrElsewhere = errors.New("which would see your question and the passages")
	// ErrChooseModel is returned if the server has several models and [Options.Model] is empty.
	ErrChooseModel = errors.New("choose one with --model")
	// ErrNoRoom is returned if a model reaches its token limit before its answer begins.
	ErrNoRoom = errors.New("ran out of tokens before it began its answer")
)
