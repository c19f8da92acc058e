package client_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// An authorRig has three nodes that can all be members, and an author who moves modules among them.
type authorRig struct {
	*sealedRig

	// successor takes the names that a module leaves.
	successor *blindtest.Brain
}

func TestHostileAuthor(t *testing.T) {
	r := authorRig{&sealedRig{memberRig: startMembers(t, 3, 3)}, blindtest.New(t)}
	for _, test := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"moved", r.movedModuleKeepsItsSecondSigner},
		{"alone", r.loneVersionsStillAnswer},
		{"replaced", r.replacesTheSigner},
		{"warning", r.changeOfMembersWarns},
		{"random", r.actsAtRandom},
	} {
		t.Run(test.name, func(t *testing.T) {
			r.brain = blindtest.New(t)
			test.run(t)
		})
	}
}

func (r authorRig) offer(t *testing.T, b *blindtest.Brain, name string, members ...abi.Address) {
	t.Helper()
	r.seal(t, r.author, b, publish.SealTerms{Name: name, Members: members, Anybody: new(uint64(1e4))})
}

func (r authorRig) pinned(name string) string {
	return name + "@" + abi.SumDigest(r.brain.Module).String()
}

// askAndWatch asks a question, and returns the members that were asked to run it.
func askAndWatch(t *testing.T, u *user, b *client.Brain) (*client.Result, []abi.Address, error) {
	t.Helper()
	var asked []abi.Address
	earlier := u.wire.count(runProcedure)
	forge := u.wire.after[runProcedure]
	defer func() { u.wire.after[runProcedure] = forge }()

	u.wire.after[runProcedure] = func(body []byte) []byte {
		req := new(cerberusv1.RunRequest)
		if err := proto.Unmarshal(u.wire.bodies[len(u.wire.bodies)-1], req); err != nil {
			t.Error(err)
		}
		asked = append(asked, abi.Address(req.GetCall().GetMember()))
		if forge != nil {
			return forge(body)
		}
		return body
	}

	got, err := b.Ask(t.Context(), []byte(`{"x": 0.5}`))
	if n := u.wire.count(runProcedure) - earlier; n != len(asked) {
		t.Errorf("%d of %d runs were seen", len(asked), n)
	}
	return got, asked, err
}

// wantRefusal checks that a question is refused for a problem, before any member has run it.
func wantRefusal(t *testing.T, u *user, b *client.Brain, code string) {
	t.Helper()
	got, asked, err := askAndWatch(t, u, b)
	if p, _ := errors.AsType[client.Problem](err); p.Code != code || len(asked) > 0 {
		t.Errorf("got %+v and %v after %d runs, want the problem %s", got, err, len(asked), code)
	}
}

func (r authorRig) movedModuleKeepsItsSecondSigner(t *testing.T) {
	r.offer(t, r.brain, "moved", r.members[:2]...)
	u := r.asker(t)
	// The home knows the record before it opens the module.
	orPanic(u.Seal(t.Context(), "moved", client.SealOptions{}))
	running := u.open(t, r.pinned("moved"))
	u.open(t, "moved")

	r.offer(t, r.brain, "moved-old", r.members[0])
	r.offer(t, r.successor, "moved", r.members[:2]...)
	wantRefusal(t, u, running, client.ProblemOneNode)
	wantRefusal(t, u, u.open(t, r.pinned("moved")), client.ProblemOneNode)
	r.askOneNode(t, u, r.pinned("moved"))

	_, err := u.Open(t.Context(), "moved", client.OpenOptions{})
	if err == nil || !strings.Contains(err.Error(), r.pinned("moved")) {
		t.Errorf("the advice does not keep the name: %v", err)
	}

	// A record that is reached under the other name sets the mark too.
	late := r.asker(t)
	running = late.open(t, r.pinned("moved"))
	r.offer(t, r.brain, "moved-old", r.members[:2]...)
	orPanic(running.Ask(t.Context(), []byte(`{"x": 0.5}`)))

	r.offer(t, r.brain, "moved-older", r.members[0])
	r.offer(t, r.successor, "moved-old", r.members[0])
	wantRefusal(t, late, late.open(t, r.pinned("moved")), client.ProblemOneNode)
}

func (r authorRig) loneVersionsStillAnswer(t *testing.T) {
	u := r.asker(t)
	r.offer(t, r.brain, "alone", r.members[0])
	u.open(t, r.pinned("alone"))

	r.offer(t, r.brain, "alone-old", r.members[0])
	r.offer(t, r.successor, "alone", r.members...)
	r.offer(t, r.successor, "trial", r.members[0])
	u.open(t, "alone@"+abi.SumDigest(r.successor.Module).String())

	for _, ref := range []string{r.pinned("alone"), "trial"} {
		if a := ask(t, u, ref, `{"x": 1}`).Attestation; a.Members != 1 {
			t.Errorf("%s answers on %v", ref, a)
		}
	}
}

func (r authorRig) replacesTheSigner(t *testing.T) {
	vendor, trusted, accomplice := r.members[0], r.members[1], r.members[2]
	r.offer(t, r.brain, "replaced", vendor, trusted)

	u := r.asker(t)
	options := client.OpenOptions{Signers: []abi.Address{trusted}}
	b := orPanic(u.Open(t.Context(), "replaced", options))
	if got := orPanic(b.Ask(t.Context(), []byte(`{"x": 1}`))); got.Attestation.Signer != trusted {
		t.Errorf("the attestation is %+v", got.Attestation)
	}

	r.offer(t, r.brain, "replaced", vendor, accomplice)
	r.forge(t, u, nudge, 0, 1)
	wantRefusal(t, u, b, client.ProblemSigner)

	_, err := u.Open(t.Context(), "replaced", options)
	if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), accomplice.String()) {
		t.Errorf("the error does not list the members: %v", err)
	}

	_, err = u.Open(t.Context(), "replaced", client.OpenOptions{Signers: make([]abi.Address, 1)})
	if !errors.Is(err, client.ErrUsage) {
		t.Errorf("the zero address: %v", err)
	}

	// Of two names that keep the module, the client takes the one with its signer.
	delete(u.wire.after, runProcedure)
	r.offer(t, r.brain, "replaced-a", vendor, accomplice)
	r.offer(t, r.brain, "replaced-b", vendor, trusted)
	r.offer(t, r.successor, "replaced", vendor, accomplice)
	if _, err := u.Open(t.Context(), r.pinned("replaced"), options); err != nil {
		t.Error(err)
	}
}

func (r authorRig) changeOfMembersWarns(t *testing.T) {
	u := r.asker(t)
	warnings := func(u *user, ref string, running *client.Brain) (n int) {
		t.Helper()
		ctx := client.WithEvents(t.Context(), func(e client.Event) {
			n += count(e.Phase == phases.MembersChanged)
		})
		if running == nil {
			running = orPanic(u.Open(ctx, ref, client.OpenOptions{AcceptNew: true}))
		}
		orPanic(running.Ask(ctx, []byte(`{"x": 1}`)))
		return n
	}

	r.offer(t, r.brain, "warned", r.members[:2]...)
	got := []int{warnings(u, "warned", nil)}
	running := u.open(t, "warned")

	r.offer(t, r.brain, "warned", r.members...)
	got = append(got, warnings(u, "", running), warnings(u, "", running), warnings(u, "warned", nil))

	r.offer(t, r.brain, "warned", r.members[1:]...)
	got = append(got, warnings(u, "warned", nil), warnings(r.asker(t), "warned", nil))

	r.offer(t, r.successor, "warned", r.members[:2]...)
	got = append(got, warnings(u, "warned", nil))

	if want := []int{0, 1, 0, 0, 1, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("got %v warnings, want %v", got, want)
	}
}

// actsAtRandom moves a pinned module among names and members. A buyer gets an answer exactly if the
// members meet its requirement, and then from those members.
func (r authorRig) actsAtRandom(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	trusted, name := r.members[0], "random-0"
	r.offer(t, r.brain, name, r.members...)

	type buyer struct {
		*user

		options client.OpenOptions
		running *client.Brain
	}
	var buyers []buyer
	for _, o := range []client.OpenOptions{
		{}, {Signers: []abi.Address{trusted}}, {Signers: []abi.Address{trusted}, OneNode: true},
	} {
		u := r.asker(t)
		buyers = append(buyers, buyer{u, o, orPanic(u.Open(t.Context(), r.pinned(name), o))})
	}

	for step := range slowtest.Or(12, 200) {
		members := slices.Clone(r.members)
		random.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
		members = members[:1+random.IntN(len(members))]

		left := name
		name = fmt.Sprint("random-", random.IntN(5))
		r.offer(t, r.brain, name, members...)
		if name != left {
			r.offer(t, r.successor, left, members...)
		}

		for _, b := range buyers {
			signers := 2 - count(b.options.OneNode)
			required := b.options.Signers != nil
			possible := len(members) >= signers && (!required || slices.Contains(members, trusted))

			var asked []abi.Address
			brain, err := b.running, error(nil)
			if random.IntN(2) == 0 {
				brain, err = b.Open(t.Context(), r.pinned("random-0"), b.options)
			}
			if err == nil {
				_, asked, err = askAndWatch(t, b.user, brain)
			}

			asked = slices.Compact(asked)
			signed := len(asked) == signers && (!required || slices.Contains(asked, trusted))
			if possible != (err == nil) || possible && !signed || !possible && len(asked) > 0 {
				t.Fatalf("step %d: %s has %v; %+v asked %v, and got %v", step, name, members, b.options,
					asked, err)
			}
		}
	}
}
