package state

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

func TestImpossibleStudies(t *testing.T) {
	t.Parallel()
	x := studyRun{runScript(t, studyScript())}
	image, heart, poll := encode(t, x.s), x.studyDigest("Olga/heart"), x.studyDigest("Olga/poll")
	type tables struct {
		*State

		heart, poll   *Study
		sites, people []*Contribution
	}
	for name, change := range map[string]func(tables){
		"a site twice":    func(s tables) { s.heart.Aggregators[0] = s.heart.Aggregators[1] },
		"a party too few": func(s tables) { s.heart.Parties = s.heart.Parties[:2] },
		"opened later":    func(s tables) { s.heart.OpenedMS = 1 << 40 },
		"another cost":    func(s tables) { s.heart.Pay++ },
		"no escrow": func(s tables) {
			s.network.books.move(1, place{potOpen, s.heart.Owner}, place{pot: potFund})
		},
		"ended, no cause":   func(s tables) { s.poll.EndedMS = 1 },
		"cursor":            func(s tables) { s.poll.settled = 24 },
		"dropped early":     func(s tables) { s.poll.dropped = 1 },
		"missing share":     func(s tables) { delete(s.blobs, s.heart.Parties[1].Share) },
		"missing list":      func(s tables) { delete(s.blobs, s.poll.Endorsement.Members) },
		"missing ballot":    func(s tables) { delete(s.blobs, s.people[5].Blob) },
		"no acceptance":     func(s tables) { s.heart.Parties[0].AcceptSignature = attest.Signature{} },
		"share before all":  func(s tables) { s.contributions[heart] = s.sites[:2] },
		"bitmap":            func(s tables) { s.poll.Parties[0].Refused = []byte{1} },
		"nullifier twice":   func(s tables) { s.people[5].Nullifier = s.people[6].Nullifier },
		"contributor twice": func(s tables) { s.people[5].Contributor = s.people[6].Contributor },
		"a stranger":        func(s tables) { s.sites[0].Contributor = abi.Address{1} },
		"refused by no one": func(s tables) { s.people[5].Refused, s.people[5].Paid = true, false },
		"refused and paid":  func(s tables) { s.people[1].Paid = true },
		"paid, no share":    func(s tables) { s.sites[0].Paid = true },
	} {
		s := decode(t, image)
		change(tables{
			s, s.studies[heart], s.studies[poll], s.contributions[heart], s.contributions[poll],
		})
		if _, err := Decode(bytes.NewReader(encode(t, s))); !errors.Is(err, ErrSnapshot) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestForgedSnapshotsOfStudies(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	x := newStudyRun(t, fullHeart+"share by=B study=Olga/heart\n"+at(2*RequestTTLMaxMS)+
		"advance by=n1")
	forge(t, encode(t, x.s))
}

func TestSectionOfStudies(t *testing.T) {
	t.Parallel()
	seal := "blob by=Alice name=m kind=module holders=n1,n2\n" +
		"blob by=Alice name=e kind=envelope holders=n1,n2\n" +
		"put-seal by=Alice name=s subject=m envelope=e\n"
	// An empty section would be a second encoding of the state without it.
	for lines, zeros := range map[string]int{"advance by=n1": 12, seal: 4} {
		b := encode(t, newStudyRun(t, lines).s)
		b = resum(slices.Insert(b, len(b)-abi.DigestBytes, make([]byte, zeros)...))
		if _, err := Decode(bytes.NewReader(b)); !errors.Is(err, ErrSnapshot) {
			t.Errorf("an empty section: %v", err)
		}
	}
	v := decode(t, encode(t, newStudyRun(t, seal+openHeart).s)).View()
	if len(v.Seals()) != 1 || len(v.Studies()) != 1 {
		t.Errorf("%d seals and %d studies", len(v.Seals()), len(v.Studies()))
	}
}

func TestFrozenStudiesDoNotChange(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, openPoll+preparePoll+ballots(23))
	frozen, want := x.s.Freeze(), encode(t, x.s)
	x.do(closePoll + "share by=A study=Olga/poll")
	x.s.rewind(1)
	var got bytes.Buffer
	if err := frozen.Encode(&got); err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Errorf("later commands changed the snapshot: %v", err)
	}
}

func TestStudiesEndWithTheirCluster(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, fullHeart+"share by=B study=Olga/heart")
	young := runScript(t, "bootstrap by=n9 cluster=young admin=zoe node=n9\n")
	if err := young.s.Succeed(x.s.Freeze()); !errors.Is(err, ErrSucceed) {
		t.Errorf("a cluster with a study is replaced: %v", err)
	}
	if err := x.s.Succeed(young.s.Freeze()); err != nil {
		t.Fatal(err)
	}
	if x.wantPaid("B"); len(x.s.View().Studies()) != 0 {
		t.Error("the study outlives its cluster")
	}
}
