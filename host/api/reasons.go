package api

import (
	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/internal/errcodes"
)

// Reason is a stable, machine-readable code for why a request was rejected. The list is closed,
// and a code never changes its meaning.
type Reason string

// Reasons of this package and of the node around it.
const (
	Internal         Reason = "internal"
	NotReady         Reason = "not_ready"
	NotLeader        Reason = "not_leader"
	TooStale         Reason = "too_stale"
	MembersBehind    Reason = "members_behind"
	OutcomeUnknown   Reason = "outcome_unknown"
	StorageFailed    Reason = "storage_failed"
	DiskFull         Reason = "disk_full"
	Busy             Reason = "busy"
	Cancelled        Reason = "cancelled"
	DeadlineExceeded Reason = "deadline_exceeded"
	Malformed        Reason = "malformed_request"
	TooLarge         Reason = "request_too_large"
	Unimplemented    Reason = "unimplemented"

	Unauthenticated     Reason = "signature_required"
	MalformedSignature  Reason = "malformed_signature"
	InvalidSignature    Reason = "invalid_signature"
	SignatureExpired    Reason = "signature_expired"
	UnknownUpload       Reason = "unknown_upload"
	UploadQuota         Reason = "upload_quota"
	ChunkMismatch       Reason = "chunk_mismatch"
	UploadIncomplete    Reason = "upload_incomplete"
	DigestMismatch      Reason = "digest_mismatch"
	BlobDamaged         Reason = "blob_damaged"
	HoldersAway         Reason = "holders_away"
	BlobSize            Reason = "blob_size"
	ModuleRefused       Reason = "module_refused"
	ManifestInvalid     Reason = "manifest_invalid"
	ParamsUnknown       Reason = "params_unknown"
	ParamsInsecure      Reason = "params_insecure"
	ModelMismatch       Reason = "model_mismatch"
	InferFailed         Reason = "infer_failed"
	InferUnstable       Reason = "infer_not_deterministic"
	ProgramMismatch     Reason = "program_does_not_fit_manifest"
	PlanFailed          Reason = "plan_failed"
	PlanImprecise       Reason = "plan_imprecise"
	EngineUnsupported   Reason = "engine_unsupported"
	InputMismatch       Reason = "input_mismatch"
	KeySetMismatch      Reason = "key_set_mismatch"
	GuestFailed         Reason = "guest_failed"
	TaskProgramMismatch Reason = "program_mismatch"
	TaskBadInput        Reason = "bad_input"
	TaskBlobUnavailable Reason = "blob_unavailable"
	TaskEngineFailed    Reason = "engine_failed"
	TaskResources       Reason = "resource_exhausted"
	TaskAttempts        Reason = "attempts_exhausted"
	TaskNotTaken        Reason = "not_taken"
)

// Reasons about libraries.
const (
	LibraryRefused Reason = "library_refused"
	LibraryLoading Reason = "library_loading"
	LibraryMemory  Reason = "library_memory"
	QuestionLimit  Reason = "question_limit"
)

// Reasons about receipts.
const (
	UnknownReceipt   Reason = "unknown_receipt"
	ReceiptsUnsigned Reason = "receipts_unsigned"
)

// Reasons of the replicated log that this node also gives itself, before it asks the log. The log
// has more, see package errcodes.
const (
	InvalidArgument  Reason = "invalid_argument"
	Unsupported      Reason = "unsupported"
	NonceReused      Reason = "nonce_reused"
	PermissionDenied Reason = "permission_denied"
	UnknownBlob      Reason = "unknown_blob"
	BlobQuota        Reason = "blob_quota"
	BrainTaken       Reason = "brain_taken"
	NameTaken        Reason = "name_taken"
	UnknownBrain     Reason = "unknown_brain"
	UnknownModule    Reason = "unknown_module"
	ModuleNotActive  Reason = "module_not_active"
	UnknownArguments Reason = "unknown_arguments"
	PlanMismatch     Reason = "plan_mismatch"
	KeySetRequired   Reason = "key_set_required"
	UnknownTask      Reason = "unknown_task"
	TaskEnded        Reason = "task_ended"
	NoSetup          Reason = "no_setup"
	TooFewCopies     Reason = "too_few_copies"
	WrongRegion      Reason = "wrong_region"
	UnknownNode      Reason = "unknown_node"
	UnknownLibrary   Reason = "unknown_library"
)

// ReasonRow is one row of the table of reasons.
type ReasonRow struct {
	Reason Reason
	// Code is the Connect code that the reason travels with.
	Code connect.Code
	// Meaning says when the reason is given, and Fix is advice for the caller.
	Meaning, Fix string
}

// row finds a reason's row; a word that is not in the table is an internal error.
func (r Reason) row() ReasonRow {
	rows := Reasons()
	for _, row := range rows {
		if row.Reason == r {
			return row
		}
	}
	return rows[0]
}

// Fix returns a sentence of advice for the caller.
func (r Reason) Fix() string { return r.row().Fix }

// Reasons returns the whole table, the one map from reasons to Connect codes: the node's
// own first, then those of blobs, modules, tasks and the replicated log. The first row is
// [Internal].
func Reasons() []ReasonRow {
	var rows []ReasonRow
	rows = append(rows, nodeReasons()...)
	rows = append(rows, signatureReasons()...)
	rows = append(rows, blobReasons()...)
	rows = append(rows, moduleReasons()...)
	rows = append(rows, taskReasons()...)
	rows = append(rows, libraryReasons()...)
	rows = append(rows, memberReasons()...)
	rows = append(rows, languageReasons()...)
	rows = append(rows, receiptReasons()...)
	rows = append(rows, voucherReasons()...)
	rows = append(rows, studyReasons()...)
	for _, r := range errcodes.Rows() {
		rows = append(rows, ReasonRow{Reason(r.Word), connect.Code(r.Status), r.Meaning, r.Fix})
	}
	return rows
}

func nodeReasons() []ReasonRow {
	return []ReasonRow{
		{
			Internal, connect.CodeInternal, "The node failed unexpectedly.",
			"Retry the request; if it fails again, ask the operator to check the node's log.",
		},
		{
			NotReady, connect.CodeUnavailable, "The node is starting or has no leader.",
			"Wait until GetStatus reports ready, then retry the request.",
		},
		{
			NotLeader, connect.CodeUnavailable, "Another node is the leader.",
			"Send the request to the leader.",
		},
		{
			TooStale, connect.CodeUnavailable,
			"The node's state may be older than Cerberus-Max-Staleness allows.",
			"Use another node, allow more staleness, or omit the header.",
		},
		{
			MembersBehind, connect.CodeFailedPrecondition,
			"A member sends no heartbeats, or its binary is too old for the level.",
			"Upgrade the listed nodes, or remove those that are permanently lost.",
		},
		{
			OutcomeUnknown, connect.CodeUnavailable,
			"The connection to the log was lost before the outcome was known.",
			"Retry the same signed request: it takes effect only once.",
		},
		{
			StorageFailed, connect.CodeUnavailable, "The node's disk failed; it is stopping.",
			"Ask the operator to check the disk and restart the node.",
		},
		{
			DiskFull, connect.CodeResourceExhausted,
			"A node's disk or blob store is full; nothing was changed.",
			errcodes.DiskFullFix,
		},
		{
			Busy, connect.CodeResourceExhausted,
			"Too many requests are in flight, or the machine is too busy for this one.",
			"Retry the request later.",
		},
		{Cancelled, connect.CodeCanceled, "The caller cancelled the request.", "Retry the request."},
		{
			DeadlineExceeded, connect.CodeDeadlineExceeded,
			"The request's deadline was exceeded, or a task ran longer than the node allows.",
			"Increase the request's timeout; for a task, ask the operator for a longer limit.",
		},
		{
			Malformed, connect.CodeInvalidArgument, "The body is not a valid message of the schema.",
			"Encode the request with the schema of this version.",
		},
		{
			TooLarge, connect.CodeResourceExhausted, "The request or a message is too large.",
			"Send a smaller request; upload blobs in chunks.",
		},
		{
			Unimplemented, connect.CodeUnimplemented,
			"The procedure, protocol or compression is unknown.",
			"Use a client of this node's version, without compression.",
		},
	}
}

func signatureReasons() []ReasonRow {
	return []ReasonRow{
		{
			Unauthenticated, connect.CodeUnauthenticated, "The call needs a signature.",
			"Sign the request as described in docs/FORMATS.md under \"Signed requests\".",
		},
		{
			MalformedSignature, connect.CodeUnauthenticated, "The signature header is malformed.",
			"Send one header in the format of docs/FORMATS.md, on a POST without a query.",
		},
		{
			InvalidSignature, connect.CodeUnauthenticated,
			"The signature is not canonical, or no public key can be recovered from it.",
			"Sign again: low S, recovery byte 0 or 1.",
		},
		{
			SignatureExpired, connect.CodeUnauthenticated,
			"The signature has expired, or its expiry is too far in the future.",
			"Compare your clock with time_ms of GetStatus and sign again.",
		},
	}
}

func blobReasons() []ReasonRow {
	return []ReasonRow{
		{
			UnknownUpload, connect.CodeNotFound, "The caller has no such open upload.",
			"Start the upload again; chunks that arrived are kept for a day.",
		},
		{
			UploadQuota, connect.CodeResourceExhausted,
			"The caller or the node has reached its limit of open uploads.",
			"Finish open uploads, or retry when they have ended.",
		},
		{
			ChunkMismatch, connect.CodeInvalidArgument,
			"A chunk's index, length or digest does not match the upload.",
			"Send chunks of exactly chunk_bytes, the last one shorter, with their SHA-256.",
		},
		{
			UploadIncomplete, connect.CodeFailedPrecondition, "Chunks are missing.",
			"Call StartUpload again and send the ranges that it lists.",
		},
		{
			DigestMismatch, connect.CodeInvalidArgument,
			"The content does not match the declared digest; the upload was discarded.",
			"Compute the SHA-256 of the whole content and upload it again.",
		},
		{
			BlobDamaged, connect.CodeDataLoss, "The node's copy was corrupt and has been quarantined.",
			"Upload the blob again.",
		},
		{
			HoldersAway, connect.CodeUnavailable, "No node that holds the blob can serve it at the moment.",
			"Retry the request when the blob's holders are reachable.",
		},
		{
			BlobSize, connect.CodeInvalidArgument, "The blob is empty or too large for its kind.",
			"Stay within the size limits in docs/LIMITS.md.",
		},
	}
}

func moduleReasons() []ReasonRow {
	return []ReasonRow{
		{
			ModuleRefused, connect.CodeInvalidArgument, "The module violates an admission rule.",
			"Run `cerberus brain check` on it; docs/LIMITS.md lists the limits.",
		},
		{
			ManifestInvalid, connect.CodeInvalidArgument, "The module's manifest is invalid.",
			"Correct the named field of the manifest and build again.",
		},
		{
			ParamsUnknown, connect.CodeInvalidArgument, "The parameter set does not exist.",
			"Name one of the parameter sets of docs/LIMITS.md in the manifest.",
		},
		{
			ParamsInsecure, connect.CodeInvalidArgument,
			"The parameter set does not reach 128-bit security.",
			"Choose a set that does; sets named insecure are for tests only.",
		},
		{
			ModelMismatch, connect.CodeFailedPrecondition,
			"The model blob is missing or is not the one that the manifest pins.",
			"Upload the model that the module was built with.",
		},
		{
			InferFailed, connect.CodeInvalidArgument, "The module's infer failed.",
			"Run the Brain's own tests; the message names the arguments.",
		},
		{
			InferUnstable, connect.CodeInvalidArgument,
			"Two fresh runs of infer recorded different Programs.",
			"Make infer depend only on the module and the public arguments.",
		},
		{
			ProgramMismatch, connect.CodeInvalidArgument,
			"The Program's inputs or outputs do not match the manifest.",
			"Make infer read and write exactly what the manifest declares.",
		},
		{
			PlanFailed, connect.CodeInvalidArgument, "The Program cannot be compiled.",
			"Use fewer levels, or a larger parameter set.",
		},
		{
			PlanImprecise, connect.CodeInvalidArgument,
			"An attested result could be off by more than the manifest's tolerance_bits allow.",
			"Lower tolerance_bits, raise scale_bits, or use a parameter set with larger primes. If no " +
				`precision can be proven, set "check": "rerun" and a tolerance_bits of 0.`,
		},
		{
			EngineUnsupported, connect.CodeFailedPrecondition,
			"No engine of the node supports this parameter set.",
			"Choose another parameter set, or another node.",
		},
		{
			InputMismatch, connect.CodeInvalidArgument,
			"An input's name, size or metadata does not match the Plan.",
			"Encrypt for the active version's Plan.",
		},
		{
			KeySetMismatch, connect.CodeInvalidArgument,
			"The key set belongs to other parameters or lacks keys.",
			"Generate the keys that the Plan lists and upload them.",
		},
	}
}

// taskReasons are the words of failed tasks; they travel inside a task, and their codes
// matter only if one is ever returned by a call.
func taskReasons() []ReasonRow {
	return []ReasonRow{
		{
			GuestFailed, connect.CodeFailedPrecondition, "The module's infer failed in a task.",
			"Ask the Brain's author.",
		},
		{
			TaskProgramMismatch, connect.CodeFailedPrecondition,
			"No node that leased the task could reproduce the registered Plan.",
			"Ask the operator to install the release that the Brain was registered with, or a newer one.",
		},
		{
			TaskBadInput, connect.CodeInvalidArgument,
			"An input or key set is malformed or does not match the Plan.",
			"Encrypt again for the active version's Plan and submit a new task.",
		},
		{
			TaskBlobUnavailable, connect.CodeFailedPrecondition,
			"A blob of the task is missing or corrupt on the node.",
			"Upload the inputs and keys again and submit a new task.",
		},
		{
			TaskEngineFailed, connect.CodeFailedPrecondition, "The engine rejected the task or failed.",
			"Submit the task again, and ask the operator to check the node's log.",
		},
		{
			TaskResources, connect.CodeResourceExhausted, "The node ran out of memory or disk space.",
			"Submit the task again later.",
		},
		{
			TaskAttempts, connect.CodeFailedPrecondition, "Every attempt ended without a result.",
			"Submit the task again, and ask the operator to check the node's log.",
		},
		{
			TaskNotTaken, connect.CodeFailedPrecondition, "No node leased the task in time.",
			"Ask the operator for nodes that run such tasks, or allow other regions; then submit it again.",
		},
	}
}

func libraryReasons() []ReasonRow {
	return []ReasonRow{
		{
			LibraryRefused, connect.CodeInvalidArgument,
			"The parts of the collection do not match its header.",
			"Build the collection again with `cerberus library build` and publish that.",
		},
		{
			LibraryLoading, connect.CodeUnavailable, "The node is loading the collection.",
			"Retry the request in a few seconds, or use another node.",
		},
		{
			LibraryMemory, connect.CodeResourceExhausted,
			"The node has no memory left for the collection.",
			"Use another node, download the collection, or ask the operator to raise library_memory_bytes.",
		},
		{
			QuestionLimit, connect.CodeResourceExhausted, "The account exceeded its rate limit.",
			"Wait a minute, or download the collection.",
		},
	}
}

func receiptReasons() []ReasonRow {
	return []ReasonRow{
		{
			UnknownReceipt, connect.CodeNotFound,
			"The receipt does not exist, has been pruned, or belongs to other accounts.",
			"`cerberus account statement` lists your receipts, and `cerberus account export` your " +
				"questions.",
		},
		{
			ReceiptsUnsigned, connect.CodeUnavailable,
			"No majority of the voters is signing the receipts at the moment.",
			"Retry the request when more voters are running; if the error persists, check their clocks.",
		},
	}
}
