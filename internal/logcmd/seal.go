package logcmd

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// PublishSeal returns the command that a request of caller asks for, and its verified record. It
// returns [seal.ErrInvalid] unless the caller has signed the record for this cluster.
func PublishSeal(
	cluster string, caller abi.Address, req *cerberusv1.PublishSealRequest,
) (*raftlogv1.PublishSeal, *seal.Signed, error) {
	s, err := seal.Parse(req.GetRecord())
	switch {
	case err != nil:
		return nil, nil, err
	case s.Author != caller:
		return nil, nil, fmt.Errorf("%w: only its author %s can publish it", seal.ErrInvalid, s.Author)
	case s.Cluster != cluster:
		return nil, nil, fmt.Errorf("%w: it is signed for cluster %s", seal.ErrInvalid, s.Cluster)
	case (s.Kind == seal.List) != (len(req.GetPartDigests()) > 0):
		return nil, nil, fmt.Errorf("%w: a list needs parts, and a Brain has none", seal.ErrInvalid)
	}
	return &raftlogv1.PublishSeal{
		Name: s.Name, Serial: s.Serial, Record: s.Text(), SubjectDigest: s.Subject[:],
		EnvelopeDigest: s.Envelope[:], PartDigests: req.GetPartDigests(), Brain: req.GetBrain(),
		AnyBrain: req.GetAnyBrain(),
	}, s, nil
}

// RemoveSeal returns the command that a request asks for.
func RemoveSeal(req *cerberusv1.RemoveSealRequest) *raftlogv1.RemoveSeal {
	return &raftlogv1.RemoveSeal{Name: req.GetName()}
}
