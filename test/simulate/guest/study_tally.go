package main

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// studyModel is a study as the commands that took effect describe it.
type studyModel struct {
	owner  abi.Address
	people bool
	// list has the contributors who have not withdrawn, in the order of the log.
	list    []abi.Address
	refused map[abi.Address]bool
	shares  int
}

// visitStudy counts a command of a study that took effect. It ignores other commands.
func (t *tally) visitStudy(cmd *raftlogv1.Command) error {
	who := abi.Address(cmd.GetRequest().GetSigner())
	var m interface {
		proto.Message
		GetStudy() []byte
	}
	switch cmd.GetType() {
	case raftlogv1.CommandType_COMMAND_TYPE_OPEN_STUDY:
		o := &raftlogv1.OpenStudy{}
		err := proto.Unmarshal(cmd.GetBody(), o)
		digest := signed.StudyDigest(clusterID, who, o.GetReaderKey(), o.GetNonce(), o.GetFile())
		t.studies[digest] = &studyModel{
			owner: who, people: len(o.GetIssuer()) > 0, refused: map[abi.Address]bool{},
		}
		return err
	case raftlogv1.CommandType_COMMAND_TYPE_CONTRIBUTE:
		m = &raftlogv1.Contribute{}
	case raftlogv1.CommandType_COMMAND_TYPE_WITHDRAW:
		m = &raftlogv1.Withdraw{}
	case raftlogv1.CommandType_COMMAND_TYPE_CHECK_STUDY:
		m = &raftlogv1.CheckStudy{}
	case raftlogv1.CommandType_COMMAND_TYPE_GIVE_SHARE:
		m = &raftlogv1.GiveShare{}
	default:
		return nil
	}
	if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
		return err
	}
	s := t.studies[abi.Digest(m.GetStudy())]
	switch m := m.(type) {
	case *raftlogv1.Contribute:
		s.list = append(s.list, who)
		t.moves++
	case *raftlogv1.Withdraw:
		s.list = slices.DeleteFunc(s.list, func(a abi.Address) bool { return a == who })
		t.moves++
	case *raftlogv1.CheckStudy:
		for i, person := range s.list {
			s.refused[person] = s.refused[person] || signed.Bitmap(m.GetRefused()).Has(i)
		}
	case *raftlogv1.GiveShare:
		return t.payStudy(s, who)
	}
	return nil
}

// payStudy pays a site for its own share, or with the first share all people whom no one refused.
func (t *tally) payStudy(s *studyModel, aggregator abi.Address) error {
	payees := []abi.Address{aggregator}
	if s.shares++; s.people {
		payees = slices.DeleteFunc(slices.Clone(s.list), func(a abi.Address) bool { return s.refused[a] })
		if len(payees) < signed.PeopleMin {
			return fmt.Errorf("a share was given for %d people", len(payees))
		}
		if s.shares > 1 {
			return nil
		}
	}
	for _, who := range payees {
		t.move(s.owner[:], who[:], studyPay)
		t.worth[s.owner] -= studyFee
	}
	return nil
}

// expireStudies lets months pass in a state that is at rest. Every study must then end and be
// dropped, and each owner must have all the units back that its studies still held.
func (r *run) expireStudies(s *state.State) error {
	v := s.View()
	held := map[abi.Address]uint64{}
	for _, x := range v.Studies() {
		held[x.Owner] += x.Held
		if x.EndedMS == 0 {
			r.count("studies expired")
		} else if x.End.Cause == state.StudyTooFew {
			r.count("studies with too few people")
		}
	}
	before := v.Purses(abi.Address{}, 1<<10)
	for round := 0; len(v.Studies()) > 0; round++ {
		if round == state.StudiesMax {
			return errors.New("studies are never dropped")
		}
		request, nowMS := r.request(admin), v.NowMS()+state.StudyGraceMS
		request.ExpiryMS = nowMS
		cmd, err := state.NewCommand(request, &raftlogv1.AdvanceStudies{Limit: state.BatchMax})
		if err != nil {
			return err
		}
		entry, err := state.EncodeCommand(cmd, nowMS)
		if err != nil {
			return err
		}
		if resp, _ := s.Apply(v.Index()+1, entry); resp.Code != state.CodeOK {
			return fmt.Errorf("studies do not advance: %w", resp.Err())
		}
	}
	for _, p := range before {
		// Validators may have got more in the meantime.
		want, now := p.Free+p.Held+p.Open, v.Purse(p.Address)
		if p.Open != held[p.Address] || now.Open != 0 || now.Free+now.Held < want {
			return fmt.Errorf("%s had %+v before its studies ended, and has %+v", p.Address, p, now)
		}
	}
	return s.Check()
}

// heldByStudies returns the units that studies have set aside.
func heldByStudies(v *state.View) uint64 {
	var sum uint64
	for _, x := range v.Studies() {
		sum += x.Held
	}
	return sum
}
