package api

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Caller identifies the signer of a request. The zero value is an anonymous caller.
type Caller struct {
	Address abi.Address
	// Nonce and ExpiryMS make the request unique; see package identity.
	Nonce    []byte
	ExpiryMS int64
	// Remote is the network address that the request came from, maybe a proxy's.
	Remote string
	// Typed is the unverified signature from the header [TypedHeader], or empty if there is none.
	Typed []byte
}

// Anonymous reports whether the request was unsigned.
func (c Caller) Anonymous() bool { return c.Address.IsZero() }

// Nodes is the backend of NodeService. Its methods, like those of the other backends, reject a
// request with an [*Error]. Requests have been validated against the schema. The caller of a
// method that takes one is never anonymous, unless its comment says otherwise.
type Nodes interface {
	Rules

	Status(ctx context.Context) (*cerberusv1.GetStatusResponse, error)
	SetRole(ctx context.Context, caller Caller, req *cerberusv1.SetRoleRequest) error
	Roles(ctx context.Context) (*cerberusv1.ListRolesResponse, error)
	Members(ctx context.Context) (*cerberusv1.ListNodesResponse, error)
	AddToken(ctx context.Context, caller Caller, req *cerberusv1.AddTokenRequest) error
	RemoveNode(ctx context.Context, caller Caller, req *cerberusv1.RemoveNodeRequest) error
	TransferLeadership(ctx context.Context, caller Caller,
		req *cerberusv1.TransferLeadershipRequest) error
	CreateBackup(ctx context.Context, caller Caller) (*cerberusv1.CreateBackupResponse, error)
	RestoreBackup(ctx context.Context, caller Caller, req *cerberusv1.RestoreBackupRequest) error
}

// Surveyor is implemented by a [Nodes] that can examine every blob, seal and study.
type Surveyor interface {
	// Survey is Members with the cluster's risks, as they would be after removal if that is not nil.
	Survey(ctx context.Context, removal *cerberusv1.RemoveNodeRequest) (
		*cerberusv1.ListNodesResponse, error)
}

// Rules is the backend of the NodeService calls that concern the whole cluster.
type Rules interface {
	Policy(ctx context.Context) (*cerberusv1.GetPolicyResponse, error)
	SetPolicy(ctx context.Context, caller Caller, req *cerberusv1.SetPolicyRequest) (
		*cerberusv1.SetPolicyResponse, error)
	RaiseLevel(ctx context.Context, caller Caller, req *cerberusv1.RaiseLevelRequest) (
		*cerberusv1.RaiseLevelResponse, error)
	Audit(ctx context.Context, caller Caller, req *cerberusv1.ListAuditRecordsRequest) (
		*cerberusv1.ListAuditRecordsResponse, error)
}

// Blobs is the backend of BlobService.
type Blobs interface {
	StartUpload(ctx context.Context, caller Caller, req *cerberusv1.StartUploadRequest) (
		*cerberusv1.StartUploadResponse, error)
	PutChunk(ctx context.Context, caller Caller, req *cerberusv1.PutChunkRequest) error
	CommitUpload(ctx context.Context, caller Caller, req *cerberusv1.CommitUploadRequest) (
		*cerberusv1.CommitUploadResponse, error)
	// ReadBlob and StatBlob serve anonymous callers too.
	ReadBlob(ctx context.Context, caller Caller, req *cerberusv1.ReadBlobRequest) (
		*cerberusv1.ReadBlobResponse, error)
	StatBlob(ctx context.Context, caller Caller, req *cerberusv1.StatBlobRequest) (
		*cerberusv1.StatBlobResponse, error)
	RevokeBlob(ctx context.Context, caller Caller, req *cerberusv1.RevokeBlobRequest) (
		*cerberusv1.RevokeBlobResponse, error)
}

// Brains is the backend of BrainService.
type Brains interface {
	RegisterModule(ctx context.Context, caller Caller, req *cerberusv1.RegisterModuleRequest) (
		*cerberusv1.RegisterModuleResponse, error)
	ActivateModule(ctx context.Context, caller Caller,
		req *cerberusv1.ActivateModuleRequest) error
	RetireBrain(ctx context.Context, caller Caller, req *cerberusv1.RetireBrainRequest) error
	SetBrainQuorum(ctx context.Context, caller Caller,
		req *cerberusv1.SetBrainQuorumRequest) error
	ListBrains(ctx context.Context) (*cerberusv1.ListBrainsResponse, error)
	GetBrain(ctx context.Context, req *cerberusv1.GetBrainRequest) (
		*cerberusv1.GetBrainResponse, error)
}

// Catalogue answers ListBrains if the request asks for summaries.
type Catalogue interface {
	ListSummaries(ctx context.Context) (*cerberusv1.ListBrainsResponse, error)
}

// Libraries is the backend of LibraryService.
type Libraries interface {
	PublishLibrary(ctx context.Context, caller Caller, req *cerberusv1.PublishLibraryRequest) (
		*cerberusv1.PublishLibraryResponse, error)
	RemoveLibrary(ctx context.Context, caller Caller, req *cerberusv1.RemoveLibraryRequest) error
	ListLibraries(ctx context.Context) (*cerberusv1.ListLibrariesResponse, error)
	GetLibrary(ctx context.Context, caller Caller, req *cerberusv1.GetLibraryRequest) (
		*cerberusv1.GetLibraryResponse, error)
	// Scan leaves nothing of the call behind.
	Scan(ctx context.Context, caller Caller, req *cerberusv1.ScanRequest) (
		*cerberusv1.ScanResponse, error)
}

// Tasks is the backend of TaskService.
type Tasks interface {
	SubmitTask(ctx context.Context, caller Caller, req *cerberusv1.SubmitTaskRequest) (
		*cerberusv1.SubmitTaskResponse, error)
	GetTask(ctx context.Context, caller Caller, req *cerberusv1.GetTaskRequest) (
		*cerberusv1.GetTaskResponse, error)
	// WatchTask calls send with the task now and after every change until it has ended, and
	// returns send's error if there is one.
	WatchTask(ctx context.Context, caller Caller, req *cerberusv1.WatchTaskRequest,
		send func(*cerberusv1.Task) error) error
	CancelTask(ctx context.Context, caller Caller, req *cerberusv1.CancelTaskRequest) error
	ListTasks(ctx context.Context, caller Caller, req *cerberusv1.ListTasksRequest) (
		*cerberusv1.ListTasksResponse, error)
	RemoveTask(ctx context.Context, caller Caller, req *cerberusv1.RemoveTaskRequest) (
		*cerberusv1.RemoveTaskResponse, error)
	ConfirmTasks(ctx context.Context, caller Caller, req *cerberusv1.ConfirmTasksRequest) error
	Placement(ctx context.Context, caller Caller, req *cerberusv1.GetPlacementRequest) (
		*cerberusv1.GetPlacementResponse, error)
}
