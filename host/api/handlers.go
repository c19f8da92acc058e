package api

import (
	"context"
	"encoding/hex"
	"strings"

	"connectrpc.com/connect"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// callers finds the verified caller of a request. It is anonymous in the calls of [openProcedures]
// alone: [signatures] refuses it in all others.
type callers func(ctx context.Context) Caller

// located adds to a caller where the request came from, and what he signed beside it.
func (c callers) located(ctx context.Context) Caller {
	caller := c(ctx)
	if call, ok := connect.CallInfoForHandlerContext(ctx); ok {
		caller.Remote = call.Peer().Addr
		caller.Typed = typedSignature(call.RequestHeader().Get(TypedHeader))
	}
	return caller
}

// TypedHeader is the header with a caller's signature over the typed data that goes with a call:
// 130 hexadecimal digits. The signature of the request is for the node that takes it; this one
// stands in the log, where every replica checks it.
const TypedHeader = "Cerberus-Typed-Signature"

// typedSignatureBytes is the length of a signature.
const typedSignatureBytes = 65

// typedSignature reads the header. What is no signature is none: the log refuses the command where
// it needs one.
func typedSignature(value string) []byte {
	digits := strings.TrimPrefix(value, "0x") // as wallets write it
	if len(digits) != hex.EncodedLen(typedSignatureBytes) {
		return nil
	}
	b, err := hex.DecodeString(digits)
	if err != nil {
		return nil
	}
	return b
}

type nodeService struct {
	caller  callers
	backend Nodes
}

func (s nodeService) GetStatus(
	ctx context.Context, _ *cerberusv1.GetStatusRequest,
) (*cerberusv1.GetStatusResponse, error) {
	return s.backend.Status(ctx)
}

func (s nodeService) SetRole(
	ctx context.Context, req *cerberusv1.SetRoleRequest,
) (*cerberusv1.SetRoleResponse, error) {
	return &cerberusv1.SetRoleResponse{}, s.backend.SetRole(ctx, s.caller(ctx), req)
}

func (s nodeService) ListRoles(
	ctx context.Context, _ *cerberusv1.ListRolesRequest,
) (*cerberusv1.ListRolesResponse, error) {
	return s.backend.Roles(ctx)
}

func (s nodeService) ListNodes(
	ctx context.Context, req *cerberusv1.ListNodesRequest,
) (*cerberusv1.ListNodesResponse, error) {
	if surveyor, ok := s.backend.(Surveyor); ok && req.GetSurvey() {
		return surveyor.Survey(ctx, req.GetAfterRemoval())
	}
	return s.backend.Members(ctx)
}

func (s nodeService) AddToken(
	ctx context.Context, req *cerberusv1.AddTokenRequest,
) (*cerberusv1.AddTokenResponse, error) {
	return &cerberusv1.AddTokenResponse{}, s.backend.AddToken(ctx, s.caller(ctx), req)
}

func (s nodeService) RemoveNode(
	ctx context.Context, req *cerberusv1.RemoveNodeRequest,
) (*cerberusv1.RemoveNodeResponse, error) {
	return &cerberusv1.RemoveNodeResponse{}, s.backend.RemoveNode(ctx, s.caller(ctx), req)
}

func (s nodeService) TransferLeadership(
	ctx context.Context, req *cerberusv1.TransferLeadershipRequest,
) (*cerberusv1.TransferLeadershipResponse, error) {
	err := s.backend.TransferLeadership(ctx, s.caller(ctx), req)
	return &cerberusv1.TransferLeadershipResponse{}, err
}

func (s nodeService) RaiseLevel(
	ctx context.Context, req *cerberusv1.RaiseLevelRequest,
) (*cerberusv1.RaiseLevelResponse, error) {
	return s.backend.RaiseLevel(ctx, s.caller(ctx), req)
}

func (s nodeService) GetPolicy(
	ctx context.Context, _ *cerberusv1.GetPolicyRequest,
) (*cerberusv1.GetPolicyResponse, error) {
	return s.backend.Policy(ctx)
}

func (s nodeService) SetPolicy(
	ctx context.Context, req *cerberusv1.SetPolicyRequest,
) (*cerberusv1.SetPolicyResponse, error) {
	return s.backend.SetPolicy(ctx, s.caller(ctx), req)
}

func (s nodeService) ListAuditRecords(
	ctx context.Context, req *cerberusv1.ListAuditRecordsRequest,
) (*cerberusv1.ListAuditRecordsResponse, error) {
	return s.backend.Audit(ctx, s.caller(ctx), req)
}

func (s nodeService) CreateBackup(
	ctx context.Context, _ *cerberusv1.CreateBackupRequest,
) (*cerberusv1.CreateBackupResponse, error) {
	return s.backend.CreateBackup(ctx, s.caller(ctx))
}

func (s nodeService) RestoreBackup(
	ctx context.Context, req *cerberusv1.RestoreBackupRequest,
) (*cerberusv1.RestoreBackupResponse, error) {
	return &cerberusv1.RestoreBackupResponse{}, s.backend.RestoreBackup(ctx, s.caller(ctx), req)
}

type blobService struct {
	caller  callers
	backend Blobs
}

func (s blobService) StartUpload(
	ctx context.Context, req *cerberusv1.StartUploadRequest,
) (*cerberusv1.StartUploadResponse, error) {
	return s.backend.StartUpload(ctx, s.caller(ctx), req)
}

func (s blobService) PutChunk(
	ctx context.Context, req *cerberusv1.PutChunkRequest,
) (*cerberusv1.PutChunkResponse, error) {
	return &cerberusv1.PutChunkResponse{}, s.backend.PutChunk(ctx, s.caller(ctx), req)
}

func (s blobService) CommitUpload(
	ctx context.Context, req *cerberusv1.CommitUploadRequest,
) (*cerberusv1.CommitUploadResponse, error) {
	return s.backend.CommitUpload(ctx, s.caller(ctx), req)
}

func (s blobService) ReadBlob(
	ctx context.Context, req *cerberusv1.ReadBlobRequest,
) (*cerberusv1.ReadBlobResponse, error) {
	return s.backend.ReadBlob(ctx, s.caller(ctx), req)
}

func (s blobService) StatBlob(
	ctx context.Context, req *cerberusv1.StatBlobRequest,
) (*cerberusv1.StatBlobResponse, error) {
	return s.backend.StatBlob(ctx, s.caller(ctx), req)
}

func (s blobService) RevokeBlob(
	ctx context.Context, req *cerberusv1.RevokeBlobRequest,
) (*cerberusv1.RevokeBlobResponse, error) {
	return s.backend.RevokeBlob(ctx, s.caller(ctx), req)
}

type brainService struct {
	caller    callers
	backend   Brains
	catalogue Catalogue
}

func (s brainService) RegisterModule(
	ctx context.Context, req *cerberusv1.RegisterModuleRequest,
) (*cerberusv1.RegisterModuleResponse, error) {
	return s.backend.RegisterModule(ctx, s.caller(ctx), req)
}

func (s brainService) ActivateModule(
	ctx context.Context, req *cerberusv1.ActivateModuleRequest,
) (*cerberusv1.ActivateModuleResponse, error) {
	return &cerberusv1.ActivateModuleResponse{}, s.backend.ActivateModule(ctx, s.caller(ctx), req)
}

func (s brainService) RetireBrain(
	ctx context.Context, req *cerberusv1.RetireBrainRequest,
) (*cerberusv1.RetireBrainResponse, error) {
	return &cerberusv1.RetireBrainResponse{}, s.backend.RetireBrain(ctx, s.caller(ctx), req)
}

func (s brainService) SetBrainQuorum(
	ctx context.Context, req *cerberusv1.SetBrainQuorumRequest,
) (*cerberusv1.SetBrainQuorumResponse, error) {
	return &cerberusv1.SetBrainQuorumResponse{}, s.backend.SetBrainQuorum(ctx, s.caller(ctx), req)
}

func (s brainService) ListBrains(
	ctx context.Context, req *cerberusv1.ListBrainsRequest,
) (*cerberusv1.ListBrainsResponse, error) {
	if req.GetSummaries() && s.catalogue != nil {
		return s.catalogue.ListSummaries(ctx)
	}
	return s.backend.ListBrains(ctx)
}

func (s brainService) GetBrain(
	ctx context.Context, req *cerberusv1.GetBrainRequest,
) (*cerberusv1.GetBrainResponse, error) {
	return s.backend.GetBrain(ctx, req)
}

type libraryService struct {
	caller  callers
	backend Libraries
}

func (s libraryService) PublishLibrary(
	ctx context.Context, req *cerberusv1.PublishLibraryRequest,
) (*cerberusv1.PublishLibraryResponse, error) {
	return s.backend.PublishLibrary(ctx, s.caller(ctx), req)
}

func (s libraryService) RemoveLibrary(
	ctx context.Context, req *cerberusv1.RemoveLibraryRequest,
) (*cerberusv1.RemoveLibraryResponse, error) {
	return &cerberusv1.RemoveLibraryResponse{}, s.backend.RemoveLibrary(ctx, s.caller(ctx), req)
}

func (s libraryService) ListLibraries(
	ctx context.Context, _ *cerberusv1.ListLibrariesRequest,
) (*cerberusv1.ListLibrariesResponse, error) {
	return s.backend.ListLibraries(ctx)
}

func (s libraryService) GetLibrary(
	ctx context.Context, req *cerberusv1.GetLibraryRequest,
) (*cerberusv1.GetLibraryResponse, error) {
	return s.backend.GetLibrary(ctx, s.caller(ctx), req)
}

func (s libraryService) Scan(
	ctx context.Context, req *cerberusv1.ScanRequest,
) (*cerberusv1.ScanResponse, error) {
	return s.backend.Scan(ctx, s.caller(ctx), req)
}

type taskService struct {
	caller  callers
	backend Tasks
}

func (s taskService) SubmitTask(
	ctx context.Context, req *cerberusv1.SubmitTaskRequest,
) (*cerberusv1.SubmitTaskResponse, error) {
	return s.backend.SubmitTask(ctx, s.caller(ctx), req)
}

func (s taskService) GetTask(
	ctx context.Context, req *cerberusv1.GetTaskRequest,
) (*cerberusv1.GetTaskResponse, error) {
	return s.backend.GetTask(ctx, s.caller(ctx), req)
}

func (s taskService) WatchTask(
	ctx context.Context, req *cerberusv1.WatchTaskRequest,
	stream *connect.ServerStream[cerberusv1.WatchTaskResponse],
) error {
	return s.backend.WatchTask(ctx, s.caller(ctx), req, func(t *cerberusv1.Task) error {
		return stream.Send(&cerberusv1.WatchTaskResponse{Task: t})
	})
}

func (s taskService) CancelTask(
	ctx context.Context, req *cerberusv1.CancelTaskRequest,
) (*cerberusv1.CancelTaskResponse, error) {
	return &cerberusv1.CancelTaskResponse{}, s.backend.CancelTask(ctx, s.caller(ctx), req)
}

func (s taskService) ListTasks(
	ctx context.Context, req *cerberusv1.ListTasksRequest,
) (*cerberusv1.ListTasksResponse, error) {
	return s.backend.ListTasks(ctx, s.caller(ctx), req)
}

func (s taskService) RemoveTask(
	ctx context.Context, req *cerberusv1.RemoveTaskRequest,
) (*cerberusv1.RemoveTaskResponse, error) {
	return s.backend.RemoveTask(ctx, s.caller(ctx), req)
}

func (s taskService) ConfirmTasks(
	ctx context.Context, req *cerberusv1.ConfirmTasksRequest,
) (*cerberusv1.ConfirmTasksResponse, error) {
	return &cerberusv1.ConfirmTasksResponse{}, s.backend.ConfirmTasks(ctx, s.caller(ctx), req)
}

func (s taskService) GetPlacement(
	ctx context.Context, req *cerberusv1.GetPlacementRequest,
) (*cerberusv1.GetPlacementResponse, error) {
	return s.backend.Placement(ctx, s.caller(ctx), req)
}
