package mandate

import (
	"bytes"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// rule is the command that a procedure leads to.
type rule struct {
	kind  raftlogv1.CommandType
	check func(g grant, body []byte) error
}

// rules, [studyRules] and [poolRules] have a row for every procedure whose command is proposed in
// the client's name.
func rules() map[string]rule {
	return map[string]rule{
		cerberusv1connect.NodeServiceSetRoleProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_ROLE, follows(setRole),
		},
		cerberusv1connect.NodeServiceSetPolicyProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY, follows(setPolicy),
		},
		cerberusv1connect.NodeServiceCreateBackupProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_NOTE_ACTION, follows(createBackup),
		},
		cerberusv1connect.NodeServiceRestoreBackupProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_NOTE_ACTION, follows(restoreBackup),
		},
		cerberusv1connect.NodeServiceTransferLeadershipProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_NOTE_ACTION, follows(transferLeadership),
		},
		cerberusv1connect.NodeServiceAddTokenProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_ADD_TOKEN, follows(addToken),
		},
		cerberusv1connect.NodeServiceRemoveNodeProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_NODE, follows(removeNode),
		},
		cerberusv1connect.TimeServiceLiftBanProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_LIFT_BAN, follows(liftBan),
		},
		cerberusv1connect.BlobServiceCommitUploadProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_COMMIT_BLOB, follows(commitUpload),
		},
		cerberusv1connect.BlobServiceRevokeBlobProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_REVOKE_BLOB, follows(revokeBlob),
		},
		cerberusv1connect.BrainServiceRegisterModuleProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_REGISTER_MODULE, follows(registerModule),
		},
		cerberusv1connect.BrainServiceActivateModuleProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_ACTIVATE_MODULE, follows(activateModule),
		},
		cerberusv1connect.BrainServiceRetireBrainProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_RETIRE_BRAIN, follows(retireBrain),
		},
		cerberusv1connect.BrainServiceSetBrainQuorumProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_BRAIN_QUORUM, follows(setBrainQuorum),
		},
		cerberusv1connect.LibraryServicePublishLibraryProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_LIBRARY, follows(publishLibrary),
		},
		cerberusv1connect.LibraryServiceRemoveLibraryProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_LIBRARY, follows(removeLibrary),
		},
		cerberusv1connect.SealServicePublishSealProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_SEAL, follows(publishSeal),
		},
		cerberusv1connect.SealServiceRemoveSealProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_SEAL, follows(removeSeal),
		},
		cerberusv1connect.AccountServiceSetBudgetProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_BUDGET, follows(setBudget),
		},
		cerberusv1connect.AccountServiceEraseNamesProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_ERASE_NAMES, follows(eraseNames),
		},
		cerberusv1connect.NetworkServiceSetNetworkProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SET_NETWORK, follows(setNetwork),
		},
		cerberusv1connect.NetworkServiceIssueUnitsProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_ISSUE_UNITS, follows(issueUnits),
		},
		cerberusv1connect.NetworkServiceCorrectUnitsProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_CORRECT_UNITS, follows(correctUnits),
		},
		cerberusv1connect.TaskServiceSubmitTaskProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_SUBMIT_TASK, follows(submitTask),
		},
		cerberusv1connect.TaskServiceCancelTaskProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_CANCEL_TASK, follows(cancelTask),
		},
		cerberusv1connect.TaskServiceRemoveTaskProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_TASK, follows(removeTask),
		},
		cerberusv1connect.TaskServiceConfirmTasksProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_CONFIRM_TASKS, follows(confirmTasks),
		},
	}
}

// message of a call or a command, made by new.
type made[M any] interface {
	*M
	proto.Message
}

// follows makes a check out of a function that says which command a request leads to. got is
// the command in question: the function copies from it what the request leaves open, and
// returns nil if no such command can follow.
func follows[R, C any, PR made[R], PC made[C]](
	want func(g grant, req PR, got PC) PC,
) func(g grant, body []byte) error {
	return func(g grant, body []byte) error {
		req, got := PR(new(R)), PC(new(C))
		if err := g.message.decode(req); err != nil {
			return err
		}
		if err := proto.Unmarshal(body, got); err != nil {
			return fmt.Errorf("%w: the command is malformed", ErrMandate)
		}
		// A field that this version does not know makes a difference, too.
		if should := want(g, req, got); should == nil || !proto.Equal(should, got) {
			return fmt.Errorf("%w: the %s does not match the request", ErrMandate,
				got.ProtoReflect().Descriptor().Name())
		}
		return nil
	}
}

func setRole(_ grant, req *cerberusv1.SetRoleRequest, _ *raftlogv1.SetRole) *raftlogv1.SetRole {
	return logcmd.SetRole(req)
}

// addToken leaves open when exactly the token's life began: the call was good at that moment.
func addToken(
	g grant, req *cerberusv1.AddTokenRequest, got *raftlogv1.AddToken,
) *raftlogv1.AddToken {
	if got.GetExpiresMs() > g.ExpiryMS+req.GetLifeMs() {
		return nil
	}
	cmd := logcmd.AddToken(req, g.ExpiryMS)
	cmd.ExpiresMs = got.GetExpiresMs()
	return cmd
}

func removeNode(
	_ grant, req *cerberusv1.RemoveNodeRequest, _ *raftlogv1.RemoveNode,
) *raftlogv1.RemoveNode {
	return logcmd.RemoveNode(req)
}

// commitUpload knows the blob by the upload's id, which is a digest of its description. Who
// holds it and how long it is kept is the node's word.
func commitUpload(
	g grant, req *cerberusv1.CommitUploadRequest, got *raftlogv1.CommitBlob,
) *raftlogv1.CommitBlob {
	if len(got.GetDigest()) != abi.DigestBytes {
		return nil
	}
	up := blob.Upload{
		Digest: abi.Digest(got.GetDigest()), Bytes: int64(got.GetSizeBytes()),
		Kind: uint8(got.GetKind()), Owner: g.Address,
	}
	if id := up.ID(); !bytes.Equal(id[:], req.GetUploadId()) {
		return nil
	}
	return &raftlogv1.CommitBlob{
		Digest: got.GetDigest(), SizeBytes: got.GetSizeBytes(), Kind: got.GetKind(),
		Owner: g.Address[:], ExpiresMs: got.GetExpiresMs(), Holders: got.GetHolders(),
		Regions: req.GetRegions(),
	}
}

func revokeBlob(
	_ grant, req *cerberusv1.RevokeBlobRequest, _ *raftlogv1.RevokeBlob,
) *raftlogv1.RevokeBlob {
	return &raftlogv1.RevokeBlob{Digest: req.GetDigest()}
}

// registerModule knows the module by its digest. What the node read and compiled from it is
// the node's word: clients derive it again before they use it.
func registerModule(
	g grant, req *cerberusv1.RegisterModuleRequest, got *raftlogv1.RegisterModule,
) *raftlogv1.RegisterModule {
	return &raftlogv1.RegisterModule{
		Brain: req.GetBrain(), ModuleDigest: req.GetModuleDigest(), Author: g.Address[:],
		Name: got.GetName(), ManifestDigest: got.GetManifestDigest(),
		ModelDigest: got.GetModelDigest(), Params: got.GetParams(), Variants: got.GetVariants(),
		Version: got.GetVersion(), ModelParts: got.GetModelParts(),
	}
}

func activateModule(
	_ grant, req *cerberusv1.ActivateModuleRequest, _ *raftlogv1.ActivateModule,
) *raftlogv1.ActivateModule {
	return logcmd.ActivateModule(req)
}

func retireBrain(
	_ grant, req *cerberusv1.RetireBrainRequest, _ *raftlogv1.RetireBrain,
) *raftlogv1.RetireBrain {
	return logcmd.RetireBrain(req)
}

func setBrainQuorum(
	_ grant, req *cerberusv1.SetBrainQuorumRequest, _ *raftlogv1.SetBrainQuorum,
) *raftlogv1.SetBrainQuorum {
	return logcmd.SetBrainQuorum(req)
}

// publishLibrary leaves open which blobs the header names: the node has read it.
func publishLibrary(
	_ grant, req *cerberusv1.PublishLibraryRequest, got *raftlogv1.PublishLibrary,
) *raftlogv1.PublishLibrary {
	return &raftlogv1.PublishLibrary{
		Name: req.GetName(), Serial: req.GetSerial(), HeaderDigest: req.GetHeaderDigest(),
		PartDigests: got.GetPartDigests(),
	}
}

func removeLibrary(
	_ grant, req *cerberusv1.RemoveLibraryRequest, _ *raftlogv1.RemoveLibrary,
) *raftlogv1.RemoveLibrary {
	return &raftlogv1.RemoveLibrary{Name: req.GetName()}
}

// submitTask leaves open what the client signed beside the call: the log looks at that.
func submitTask(
	g grant, req *cerberusv1.SubmitTaskRequest, got *raftlogv1.SubmitTask,
) *raftlogv1.SubmitTask {
	task, err := logcmd.SubmitTask(g.cluster, g.Address, req)
	if err != nil {
		return nil
	}
	// A node may leave it out, as it must below level 1: then the proof has version 1.
	if got.GetProofVersion() == 0 {
		task.ProofVersion = 0
	}
	// Nor does a node below level 3 write what the client would pay.
	if got.GetMaxPrice() == 0 && len(got.GetPayer())+len(got.GetOrderSignature()) == 0 {
		task.MaxPrice, task.Payer = 0, nil
	}
	// Nor, below level 4, whether the client waits.
	task.ProofLater = task.GetProofLater() && got.GetProofLater()
	task.Detached = task.GetDetached() && got.GetDetached()
	task.Outsource = task.GetOutsource() && got.GetOutsource()
	task.OrderSignature = got.GetOrderSignature()
	for _, commit := range got.GetBlobs() {
		if commit = enclosedInput(task, req, commit); commit == nil {
			return nil
		}
		task.Blobs = append(task.Blobs, commit)
	}
	return task
}

// enclosedInput is the commit of an input that came with a submission; nil for any other blob. Who
// holds it and how long it is kept is the node's word.
func enclosedInput(
	task *raftlogv1.SubmitTask, req *cerberusv1.SubmitTaskRequest, got *raftlogv1.CommitBlob,
) *raftlogv1.CommitBlob {
	for _, in := range req.GetInputs() {
		if len(in.GetData()) > 0 && bytes.Equal(in.GetDigest(), got.GetDigest()) {
			return &raftlogv1.CommitBlob{
				Digest: in.GetDigest(), SizeBytes: uint64(len(in.GetData())),
				Kind: raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT, Owner: task.GetClient(),
				ExpiresMs: got.GetExpiresMs(), Holders: got.GetHolders(), Regions: task.GetRegions(),
			}
		}
	}
	return nil
}

func cancelTask(
	_ grant, req *cerberusv1.CancelTaskRequest, _ *raftlogv1.CancelTask,
) *raftlogv1.CancelTask {
	return &raftlogv1.CancelTask{TaskId: req.GetId()}
}

func confirmTasks(
	_ grant, req *cerberusv1.ConfirmTasksRequest, got *raftlogv1.ConfirmTasks,
) *raftlogv1.ConfirmTasks {
	// A node must leave out the release below level 9.
	release := req.GetReleaseProofs() && got.GetReleaseProofs()
	return &raftlogv1.ConfirmTasks{TaskIds: req.GetIds(), ReleaseProofs: release}
}

func removeTask(
	_ grant, req *cerberusv1.RemoveTaskRequest, _ *raftlogv1.RemoveTask,
) *raftlogv1.RemoveTask {
	return &raftlogv1.RemoveTask{TaskId: req.GetId()}
}
