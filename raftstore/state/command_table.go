package state

import (
	"reflect"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// commandRows returns one row per command: its type, its handler and its flags. The handler's
// parameter determines the message, and the schema's command_level option determines the level.
func commandRows() []commandRow {
	return append([]commandRow{
		// Access and membership.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_BOOTSTRAP, (*call).bootstrap, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_ROLE, (*call).setRole, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY, (*call).setPolicy, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_SETUP, (*call).setSetup, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ADD_TOKEN, (*call).addToken, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_JOIN_NODE, (*call).joinNode, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_CHANGE_NODE, (*call).changeNode, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REMOVE_NODE, (*call).removeNode, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_RELEASE_NODE, (*call).releaseNode, 0),

		// Blobs.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_COMMIT_BLOB, (*call).commitBlob, unaudited),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_FORGET_BLOB, (*call).forgetBlob, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_EXPIRE_BLOBS, (*call).expireBlobs, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_HOLD_BLOBS, (*call).holdBlobs, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REVOKE_BLOB, (*call).revokeBlob, 0),

		// Administration.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_RAISE_LEVEL, (*call).raiseLevel, unknownAtLevel0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_NOTE_ACTION, (*call).noteAction, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_TIME, (*call).setTime, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_LIFT_BAN, (*call).liftBan, signed),

		// Brains.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REGISTER_MODULE, (*call).registerModule, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ACTIVATE_MODULE, (*call).activateModule, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_RETIRE_BRAIN, (*call).retireBrain, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_BRAIN_QUORUM, (*call).setBrainQuorum, signed),

		// Tasks and proofs.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SUBMIT_TASK, (*call).submitTask, unaudited),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_LEASE_TASK, (*call).leaseTask, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_FINISH_TASK, (*call).finishTask, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_FAIL_TASK, (*call).failTask, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_CANCEL_TASK, (*call).cancelTask, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_EXPIRE_LEASES, (*call).expireLeases, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_PRUNE_TASKS, (*call).pruneTasks, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ATTEST_TASK, (*call).attestTask, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_JUDGE_TASK, (*call).judgeTask, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REMOVE_TASK, (*call).removeTask, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_CONFIRM_TASKS, (*call).confirmTasks, 0),

		// Challenges.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ISSUE_CHALLENGE, (*call).issueChallenge, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ANSWER_CHALLENGE, (*call).answerChallenge, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SETTLE_CHALLENGE, (*call).settleChallenge, 0),

		// Libraries.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_LIBRARY, (*call).publishLibrary, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REMOVE_LIBRARY, (*call).removeLibrary, 0),

		// Seals.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_SEAL, (*call).publishSeal, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REMOVE_SEAL, (*call).removeSeal, 0),

		// Receipts, units and licences.
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ACT, (*call).act, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_NETWORK, (*call).setNetwork, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ISSUE_UNITS, (*call).issueUnits, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_CORRECT_UNITS, (*call).correctUnits, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_BUDGET, (*call).setBudget, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SEAL_PAGE, (*call).sealPage, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ERASE_NAMES, (*call).eraseNames, signed),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REPLACE_NAMES, (*call).replaceNames, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_REDEEM, (*call).redeem, 0),
	}, slices.Concat(studyRows(), poolRows(), standingRows())...)
}

// standingRows returns the rows of the commands that change a [standing].
func standingRows() []commandRow {
	const exam = signed | hasDryRun
	return []commandRow{
		newRow(raftlogv1.CommandType_COMMAND_TYPE_RECORD_SCORE, staged((*call).recordScore), exam),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_END_EXAM, staged((*call).endExam), exam),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_RECLAIM_BRAIN, staged((*call).reclaimBrain), hasDryRun),
	}
}

// poolRows returns the rows of the commands of pools.
func poolRows() []commandRow {
	const set = signed | hasDryRun
	return []commandRow{
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_POOL, staged((*call).setPool), set),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_POOL_STAKE, staged((*call).setPoolStake), set),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_BRAIN_MEMBERS, staged((*call).setBrainMembers),
			set),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ASSIGN_WORK, (*call).assignWork, 0),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_RENEW_WORK, (*call).renewWork, 0),
	}
}

// studyRows returns the rows of the commands of studies. The log must not record the network
// address of a contributor.
func studyRows() []commandRow {
	const step = unaudited | hasDryRun
	return []commandRow{
		newRow(raftlogv1.CommandType_COMMAND_TYPE_OPEN_STUDY, staged((*call).openStudy), step),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ENDORSE_STUDY, staged((*call).endorseStudy), step),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ACCEPT_STUDY, staged((*call).acceptStudy), step),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_CONTRIBUTE, staged((*call).contribute), step),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_WITHDRAW, staged((*call).withdraw), step),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_CHECK_STUDY, staged((*call).checkStudy), step),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_GIVE_SHARE, staged((*call).giveShare), step),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_END_STUDY, staged((*call).endStudy), hasDryRun),
		newRow(raftlogv1.CommandType_COMMAND_TYPE_ADVANCE_STUDIES, (*call).advanceStudies, 0),
	}
}

// commandRow describes one type of command.
type commandRow struct {
	kind raftlogv1.CommandType
	// message is the Go type of the body, a member of [Body].
	message reflect.Type
	// level is the lowest cluster level that accepts the command.
	level int
	// apply decodes the body and calls the handler. A handler checks everything before it changes
	// anything.
	apply func(c *call, body []byte) *Error
	flags commandFlags
}

// commandFlags lists the ways in which a command differs from the default, which is audited and
// unsigned.
type commandFlags uint8

const (
	// unaudited keeps the caller's network address out of the log. The handler must not write an
	// audit record. See [Audited].
	unaudited commandFlags = 1 << iota
	// signed makes [SignBeside] sign the command, because the handler may call needSigned.
	signed
	// unknownAtLevel0 reports every refusal at level 0 as an unknown command type. Replicas that
	// only support level 0 do so, and the code of a refusal is part of the state.
	unknownAtLevel0
	// hasDryRun marks a handler that changes nothing if call.dryRun is set. See [staged].
	hasDryRun
)

func (r commandRow) has(flag commandFlags) bool { return r.flags&flag != 0 }

// newRow returns the row of a command whose body is an M.
func newRow[T any, M interface {
	*T
	proto.Message
}](kind raftlogv1.CommandType, handle func(*call, M) *Error, flags commandFlags) commandRow {
	return commandRow{
		kind: kind, message: reflect.TypeFor[M](), level: typeLevel(kind), flags: flags,
		apply: func(c *call, body []byte) *Error { return run(c, body, M(new(T)), handle) },
	}
}

// commandTable indexes the rows by command type and by message.
type commandTable struct {
	byKind    map[raftlogv1.CommandType]commandRow
	byMessage map[reflect.Type]commandRow
}

// commandIndex returns the table, which is built on first use.
//
//nolint:gochecknoglobals // never written
var commandIndex = sync.OnceValue(func() commandTable {
	t := commandTable{map[raftlogv1.CommandType]commandRow{}, map[reflect.Type]commandRow{}}
	for _, r := range append(commandRows(), trialRows()...) {
		t.byKind[r.kind], t.byMessage[r.message] = r, r
	}
	return t
})
