package api

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Checkpoints is the backend of CheckpointService.
type Checkpoints interface {
	GetReceiptHashes(ctx context.Context, caller Caller, req *cerberusv1.GetReceiptHashesRequest) (
		*cerberusv1.GetReceiptHashesResponse, error)
	ReclaimBrain(ctx context.Context, caller Caller, req *cerberusv1.ReclaimBrainRequest) (
		*cerberusv1.ReclaimBrainResponse, error)
}

type checkpointService struct {
	caller  callers
	backend Checkpoints
}

func (s checkpointService) GetReceiptHashes(
	ctx context.Context, req *cerberusv1.GetReceiptHashesRequest,
) (*cerberusv1.GetReceiptHashesResponse, error) {
	return s.backend.GetReceiptHashes(ctx, s.caller(ctx), req)
}

func (s checkpointService) ReclaimBrain(
	ctx context.Context, req *cerberusv1.ReclaimBrainRequest,
) (*cerberusv1.ReclaimBrainResponse, error) {
	return s.backend.ReclaimBrain(ctx, s.caller(ctx), req)
}
