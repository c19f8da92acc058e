package mandate

import (
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func setPolicy(
	_ grant, req *cerberusv1.SetPolicyRequest, _ *raftlogv1.SetPolicy,
) *raftlogv1.SetPolicy {
	return logcmd.SetPolicy(req)
}

func liftBan(_ grant, req *cerberusv1.LiftBanRequest, _ *raftlogv1.LiftBan) *raftlogv1.LiftBan {
	return logcmd.LiftBan(req)
}

func createBackup(
	grant, *cerberusv1.CreateBackupRequest, *raftlogv1.NoteAction,
) *raftlogv1.NoteAction {
	return &raftlogv1.NoteAction{Action: raftlogv1.Action_ACTION_MAKE_BACKUP}
}

func restoreBackup(
	_ grant, req *cerberusv1.RestoreBackupRequest, _ *raftlogv1.NoteAction,
) *raftlogv1.NoteAction {
	return &raftlogv1.NoteAction{
		Action: raftlogv1.Action_ACTION_RESTORE_BACKUP, Subject: req.GetDigest(),
	}
}

func transferLeadership(
	_ grant, req *cerberusv1.TransferLeadershipRequest, _ *raftlogv1.NoteAction,
) *raftlogv1.NoteAction {
	return &raftlogv1.NoteAction{
		Action: raftlogv1.Action_ACTION_TRANSFER_LEADERSHIP, Subject: req.GetAddress(),
	}
}
