package party

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/credential/credentialtest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// unionSize members have the ages from 20 on, and the first unionHomes of them have homes.
	unionSize, unionHomes = 30, 4
	pollLength            = time.Hour
)

// A union is an issuer with its members, and two aggregators. The rig's admin owns the studies.
type union struct {
	*rig

	issuer      *Session
	aggregators []*Session
	list        []byte
	homes       []string
	secrets     []credential.Secret
	// cache is shared by all homes, so that the list's keys are derived once.
	cache string
}

func startUnion(t *testing.T, nodes int) *union {
	t.Helper()
	u := &union{rig: startRig(t, nodes), cache: t.TempDir()}
	u.issuer = u.session(u.newHome(), nil)
	u.aggregators = []*Session{u.session(u.newHome(), nil), u.session(u.newHome(), nil)}
	issuer := u.issuer.Client.Address()
	var members []credential.Member
	for i := range unionSize {
		secret := credential.Secret{1, byte(i)}
		if i < unionHomes {
			u.homes = append(u.homes, u.newHome())
			_, _, err := MemberKey(t.Context(), u.homes[i], issuer)
			must(t, err)
			secrets, err := u.person(i, nil).store.secrets(t.Context())
			must(t, err)
			secret = secrets[issuer]
		}
		u.secrets = append(u.secrets, secret)
		members = append(members, credential.Member{Key: secret.Key(), Values: [4]uint32{20 + uint32(i)}})
	}
	made, err := credentialtest.NewIssuer(issuer, []string{"age"}, members)
	must(t, err)
	u.list = made.List()
	must(t, keepList(t.Context(), filepath.Dir(u.issuer.Store.root), u.list))
	return u
}

func (u *union) newHome() string {
	home := u.t.TempDir()
	must(u.t, os.Symlink(u.cache, filepath.Join(home, "cache")))
	return home
}

// person returns the member with a home, as a new process would have it.
func (u *union) person(i int, via proxy) *Person {
	u.t.Helper()
	p, err := NewPerson(u.session(u.homes[i], via).Client, u.homes[i])
	must(u.t, err)
	p.Now = u.now
	return p
}

// propose opens a study that all aggregators accept. fields replace those of the usual file.
func (u *union) propose(name string, fields map[string]any) *Study {
	u.t.Helper()
	file := map[string]any{
		"study": 1, "name": name, "purpose": "Wages by shift", "pay": "2", "minimum": 20, "most": 30,
		"issuer": u.issuer.Client.Address(), "members": abi.SumDigest(u.list),
		"aggregators": []abi.Address{
			u.aggregators[0].Client.Address(), u.aggregators[1].Client.Address(),
		},
		"ends": u.now().Add(pollLength).UTC().Format(time.RFC3339),
		"columns": []map[string]any{
			{"name": "wage", "question": "Your hourly wage?", "cuts": []int{15}},
			{"name": "shift", "values": []string{"day", "night"}},
		},
		"analyses": []map[string]any{{"count": []string{"wage", "shift"}}},
	}
	maps.Copy(file, fields)
	text, err := json.Marshal(file)
	must(u.t, err)
	st, err := u.admin.Open(u.t.Context(), text)
	must(u.t, err)
	u.visit(st, 0, 1)
	return st
}

// open returns a study that members can join.
func (u *union) open(name string, fields map[string]any) *Study {
	u.t.Helper()
	st := u.propose(name, fields)
	review, err := u.issuer.Review(u.t.Context(), st, nil)
	must(u.t, err)
	must(u.t, u.issuer.Endorse(u.t.Context(), review, true))
	return st
}

// visit has aggregators take their next steps, and returns the last one's.
func (u *union) visit(st *Study, aggregators ...int) (v *Visit) {
	u.t.Helper()
	for _, i := range aggregators {
		var err error
		v, err = u.aggregators[i].Aggregate(u.t.Context(), st, false)
		must(u.t, err)
	}
	return v
}

// close moves all clocks past the end of a study.
func (u *union) close(st *Study) {
	u.t.Helper()
	u.advance(max(0, st.File.Ends.Sub(u.now())) + time.Second)
	u.cluster.Await("the study's end", func() bool {
		return u.admin.Refresh(u.t.Context(), st) == nil &&
			st.Node.GetStudy().GetPhase() != cerberusv1.StudyPhase_STUDY_PHASE_COLLECTING
	})
}

// simulate makes a member's ballot with a simulated credential.
func (u *union) simulate(st *Study, member int) (protocol.Contribution, []byte) {
	u.t.Helper()
	policy, err := credential.ParsePolicy(st.Log.Endorsement.Policy)
	must(u.t, err)
	secret := u.secrets[member]
	c := credentialtest.Simulate(policy, secret, st.Digest)
	choices, err := st.File.Choices(map[string]string{"wage": "12", "shift": "day"})
	must(u.t, err)
	m, blob, err := st.Ballot(secret.Account(st.Digest), &st.Log, choices,
		protocol.Credential{Nullifier: c.Nullifier, Proof: c.Proof})
	must(u.t, err)
	return m, blob
}

// crowd sends the ballots of n members without homes, who all earn 12 by day.
func (u *union) crowd(st *Study, n int) {
	u.t.Helper()
	p := u.person(0, nil)
	for member := unionHomes; member < unionHomes+n; member++ {
		m, blob := u.simulate(st, member)
		must(u.t, p.as(u.secrets[member].Account(st.Digest), func(s *Session) error {
			return s.sendContribution(u.t.Context(), &m, blob)
		}))
	}
}

// join stores a simulated ballot in a member's home, and has the member send it.
func (u *union) join(st *Study, member int, via proxy) *Person {
	u.t.Helper()
	p, b := u.person(member, via), newBallot(st, u.secrets[member].Account(st.Digest).Address())
	m, blob := u.simulate(st, member)
	encoded, err := m.MarshalBinary()
	must(u.t, err)
	must(u.t, p.store.changeBallot(u.t.Context(), b, func() {
		b.Contribution, b.Blob = encoded, blob
	}))
	_, err = p.Join(u.t.Context(), st.Ref(), nil)
	must(u.t, err)
	return p
}

// signCheck returns an aggregator's check of a list, in which it refuses some positions.
func (u *union) signCheck(
	st *Study, aggregator int, list []protocol.Contribution, refused ...int,
) *cerberusv1.CheckStudyRequest {
	digests := make([]abi.Digest, len(list))
	for i := range list {
		digests[i] = list[i].Digest()
	}
	c := u.aggregators[aggregator].Client
	m := signed.Check{
		Study: st.Digest, Aggregator: c.Address(), List: signed.ListDigest(st.Digest, digests),
		Refused: signed.NewBitmap(len(list)),
	}
	for _, i := range refused {
		m.Refused.Set(i)
	}
	signature := c.Sign(m.Digest())
	return &cerberusv1.CheckStudyRequest{
		Study: m.Study[:], ListDigest: m.List[:], Refused: m.Refused, Signature: signature[:],
	}
}

// refuse has the second aggregator refuse positions of the list without a reason.
func (u *union) refuse(st *Study, positions ...int) {
	u.t.Helper()
	_, err := u.admin.Contributions(u.t.Context(), st, false)
	must(u.t, err)
	must(u.t, u.aggregators[1].Client.CheckStudy(u.t.Context(),
		u.signCheck(st, 1, st.Log.Contributions, positions...)))
}

// wantGrant returns a member's grant for a study, which must be in a state.
func (u *union) wantGrant(st *Study, member int, want GrantState) *Grant {
	u.t.Helper()
	address := u.secrets[member].Account(st.Digest).Address()
	grants, err := u.person(member, u.unnamed(st, address, address[:], nil)).Grants(u.t.Context())
	must(u.t, err)
	for _, g := range grants {
		if g.Ref == st.Ref() {
			if g.State != want {
				u.t.Fatalf("the ballot of member %d is %s (%s), want %s", member, g.State, g.Says, want)
			}
			return g
		}
	}
	u.t.Fatalf("member %d has no grant for %s", member, st.Ref())
	return nil
}

// swallow returns a proxy that acknowledges the calls of one method without passing them on.
func swallow(method string) proxy {
	return func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
		if path.Base(req.URL.Path) != method {
			return next.RoundTrip(req)
		}
		return &http.Response{
			StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/proto"}},
			Body: io.NopCloser(bytes.NewReader(nil)), Request: req,
		}, nil
	}
}

func wantCause(t *testing.T, err, cause error) {
	t.Helper()
	if !errors.Is(err, cause) {
		t.Fatalf("got %v, want %q", err, cause)
	}
}
