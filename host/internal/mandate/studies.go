package mandate

import (
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// studyRules are the rules of StudyService.
func studyRules() map[string]rule {
	return map[string]rule{
		cerberusv1connect.StudyServiceOpenStudyProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_OPEN_STUDY, follows(openStudy),
		},
		cerberusv1connect.StudyServiceEndorseStudyProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_ENDORSE_STUDY, exactly(logcmd.EndorseStudy),
		},
		cerberusv1connect.StudyServiceAcceptStudyProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_ACCEPT_STUDY, exactly(logcmd.AcceptStudy),
		},
		cerberusv1connect.StudyServiceContributeProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_CONTRIBUTE, follows(contribute),
		},
		cerberusv1connect.StudyServiceWithdrawProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_WITHDRAW, exactly(logcmd.Withdraw),
		},
		cerberusv1connect.StudyServiceCheckStudyProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_CHECK_STUDY, exactly(logcmd.CheckStudy),
		},
		cerberusv1connect.StudyServiceGiveShareProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_GIVE_SHARE, follows(giveShare),
		},
		cerberusv1connect.StudyServiceEndStudyProcedure: {
			raftlogv1.CommandType_COMMAND_TYPE_END_STUDY, exactly(logcmd.EndStudy),
		},
	}
}

// exactly is [follows] for a command that its request determines completely.
func exactly[R, C any, PR made[R], PC made[C]](want func(PR) PC) func(grant, []byte) error {
	return follows(func(_ grant, req PR, _ PC) PC { return want(req) })
}

// openStudy leaves the signature of the typed data open, which the state machine verifies.
func openStudy(
	_ grant, req *cerberusv1.OpenStudyRequest, got *raftlogv1.OpenStudy,
) *raftlogv1.OpenStudy {
	cmd, err := logcmd.OpenStudy(req)
	if err != nil {
		return nil
	}
	cmd.OrderSignature = got.GetOrderSignature()
	return cmd
}

// contribute leaves the blob's holders open. It also trusts the forwarding node to have verified a
// person's credential, which every aggregator verifies again.
func contribute(
	g grant, req *cerberusv1.ContributeRequest, got *raftlogv1.Contribute,
) *raftlogv1.Contribute {
	cmd := logcmd.Contribute(g.Address, req)
	cmd.Blob.Holders = got.GetBlob().GetHolders()
	return cmd
}

// giveShare leaves the blob's holders open.
func giveShare(
	g grant, req *cerberusv1.GiveShareRequest, got *raftlogv1.GiveShare,
) *raftlogv1.GiveShare {
	cmd := logcmd.GiveShare(g.Address, req)
	cmd.Blob.Holders = got.GetBlob().GetHolders()
	return cmd
}
