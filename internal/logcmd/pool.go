package logcmd

import (
	"cmp"

	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SetPool returns the command of a call, or nil if its bond is not an amount.
func SetPool(req *cerberusv1.SetPoolRequest) *raftlogv1.SetPool {
	bond, err := typed.ParseAmount(cmp.Or(req.GetBond(), "0"))
	if err != nil {
		return nil
	}
	return &raftlogv1.SetPool{
		Pool: req.GetPool(), Account: req.GetAccount(), Miner: req.GetMiner(),
		Validator: req.GetValidator(), Brain: req.GetBrain(), Bond: uint64(bond),
		Consent: req.GetConsent(),
	}
}

// SetPoolStake returns the command of a call, or nil if its stake is not an amount.
func SetPoolStake(req *cerberusv1.SetPoolStakeRequest) *raftlogv1.SetPoolStake {
	stake, err := typed.ParseAmount(req.GetStake())
	if err != nil {
		return nil
	}
	return &raftlogv1.SetPoolStake{Stake: uint64(stake)}
}

// SetBrainMembers returns the command of a call.
func SetBrainMembers(req *cerberusv1.SetBrainMembersRequest) *raftlogv1.SetBrainMembers {
	return &raftlogv1.SetBrainMembers{
		Brain: req.GetBrain(), Validators: req.GetValidators(), Open: req.GetOpen(),
		Close: req.GetClose(), Add: req.GetAdd(), Remove: req.GetRemove(),
	}
}
