package logcmd

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SetRole grants or revokes a role.
func SetRole(req *cerberusv1.SetRoleRequest) *raftlogv1.SetRole {
	return &raftlogv1.SetRole{
		// The numbers of the public roles are those of the log.
		Address: req.GetAddress(), Role: raftlogv1.Role(req.GetRole()), Grant: req.GetGrant(),
	}
}

// SetPolicy changes the limits which a request names; it is nil if that names none: without the
// numbers of fields the command would replace the whole policy.
func SetPolicy(req *cerberusv1.SetPolicyRequest) *raftlogv1.SetPolicy {
	cmd := &raftlogv1.SetPolicy{Policy: &raftlogv1.Policy{}}
	asked, policy := req.ProtoReflect(), cmd.GetPolicy().ProtoReflect()
	for i := range policy.Descriptor().Fields().Len() {
		field := policy.Descriptor().Fields().Get(i)
		from := asked.Descriptor().Fields().ByName(publicName(field.Name()))
		if from == nil || !asked.Has(from) {
			continue
		}
		policy.Set(field, asked.Get(from))
		cmd.Changed = append(cmd.Changed, uint32(field.Number()))
	}
	if len(cmd.GetChanged()) == 0 {
		return nil
	}
	return cmd
}

// publicName returns the name that a limit has in the public API.
func publicName(logged protoreflect.Name) protoreflect.Name {
	if logged == "open_clients" {
		return "open_to_clients"
	}
	return logged
}

// AddToken lets one node join. The token's lifetime starts at the call's expiry, so that a retry
// after a lost response produces the same command.
func AddToken(req *cerberusv1.AddTokenRequest, expiryMS int64) *raftlogv1.AddToken {
	return &raftlogv1.AddToken{
		SecretDigest: req.GetSecretDigest(), ExpiresMs: expiryMS + req.GetLifeMs(),
		Voter: req.GetVoter(), Miner: req.GetMiner(), Validator: req.GetValidator(),
	}
}

// RemoveNode ends a membership.
func RemoveNode(req *cerberusv1.RemoveNodeRequest) *raftlogv1.RemoveNode {
	return &raftlogv1.RemoveNode{Address: req.GetAddress()}
}

// ActivateModule makes a version the active one.
func ActivateModule(req *cerberusv1.ActivateModuleRequest) *raftlogv1.ActivateModule {
	return &raftlogv1.ActivateModule{
		Brain: req.GetBrain(), ModuleDigest: req.GetModuleDigest(), KeepPrevious: req.GetKeepPrevious(),
	}
}

// RetireBrain takes a Brain, or one of its versions, out of use.
func RetireBrain(req *cerberusv1.RetireBrainRequest) *raftlogv1.RetireBrain {
	return &raftlogv1.RetireBrain{Brain: req.GetBrain(), ModuleDigest: req.GetModuleDigest()}
}

// SetBrainQuorum sets how many validators must agree on a Brain's proofs.
func SetBrainQuorum(req *cerberusv1.SetBrainQuorumRequest) *raftlogv1.SetBrainQuorum {
	return &raftlogv1.SetBrainQuorum{
		Brain: req.GetBrain(), VerdictQuorum: req.GetVerdictQuorum(),
	}
}

// ReclaimBrain returns the command of a call.
func ReclaimBrain(req *cerberusv1.ReclaimBrainRequest) *raftlogv1.ReclaimBrain {
	return &raftlogv1.ReclaimBrain{
		Brain: req.GetBrain(), Checkpoint: req.GetCheckpoint(), Signatures: req.GetSignatures(),
	}
}
