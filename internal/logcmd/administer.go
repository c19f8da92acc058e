package logcmd

import (
	"google.golang.org/protobuf/proto"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Administer returns the type of the command that a call requests, and its body exactly as it is
// encoded in the log. It returns false for calls that the client need not sign for the log, and
// for calls that request nothing. expiryMS is the expiry of the signed call.
func Administer(req any, expiryMS int64) (raftlogv1.CommandType, []byte, bool) {
	kind, cmd := administer(req, expiryMS)
	if kind == raftlogv1.CommandType_COMMAND_TYPE_UNSPECIFIED {
		return kind, nil, false
	}
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(cmd)
	return kind, body, err == nil
}

func administer(req any, expiryMS int64) (raftlogv1.CommandType, proto.Message) {
	switch req := req.(type) {
	case *cerberusv1.SetRoleRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_ROLE, SetRole(req)
	case *cerberusv1.SetPolicyRequest:
		if cmd := SetPolicy(req); cmd != nil {
			return raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY, cmd
		}
	case *cerberusv1.AddTokenRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_ADD_TOKEN, AddToken(req, expiryMS)
	case *cerberusv1.RemoveNodeRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_REMOVE_NODE, RemoveNode(req)
	case *cerberusv1.SetTimeRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_TIME, SetTime(req)
	case *cerberusv1.LiftBanRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_LIFT_BAN, LiftBan(req)
	case *cerberusv1.ActivateModuleRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_ACTIVATE_MODULE, ActivateModule(req)
	case *cerberusv1.RetireBrainRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_RETIRE_BRAIN, RetireBrain(req)
	case *cerberusv1.SetBrainQuorumRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_BRAIN_QUORUM, SetBrainQuorum(req)
	case *cerberusv1.SetNetworkRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_NETWORK, SetNetwork(req)
	case *cerberusv1.IssueUnitsRequest:
		if cmd, err := IssueUnits(req); err == nil {
			return raftlogv1.CommandType_COMMAND_TYPE_ISSUE_UNITS, cmd
		}
	case *cerberusv1.CorrectUnitsRequest:
		if cmd, err := CorrectUnits(req); err == nil {
			return raftlogv1.CommandType_COMMAND_TYPE_CORRECT_UNITS, cmd
		}
	case *cerberusv1.SetBudgetRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_BUDGET, SetBudget(req)
	case *cerberusv1.EraseNamesRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_ERASE_NAMES, EraseNames(req)
	case *cerberusv1.SetPoolRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_POOL, SetPool(req)
	case *cerberusv1.SetPoolStakeRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_POOL_STAKE, SetPoolStake(req)
	case *cerberusv1.SetBrainMembersRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_SET_BRAIN_MEMBERS, SetBrainMembers(req)
	case *cerberusv1.RecordScoreRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_RECORD_SCORE, RecordScore(req)
	case *cerberusv1.EndExamRequest:
		return raftlogv1.CommandType_COMMAND_TYPE_END_EXAM, EndExam(req)
	}
	return raftlogv1.CommandType_COMMAND_TYPE_UNSPECIFIED, nil
}
