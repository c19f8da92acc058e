package client_test

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
	"github.com/cerberus-host/cerberus/internal/seal/certificate/certificatetest"
)

// orPanic returns the result of a call that cannot fail in a correct program.
func orPanic[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestCertificates(t *testing.T) {
	t.Parallel()
	ctx, r, store := t.Context(), startMembers(t, 1, 1), client.NewMemStore()
	a, buyer, auditor := newSealAuthor(r), r.userBy(client.Config{Store: store}), r.user()
	b := blindtest.New(t, blindtest.WithForest(t))
	_, err := buyer.LoadCommitted(ctx, b.Module, a.Address())
	wantSealError(t, err, client.ErrRefused, "import the model again")
	b = blindtest.New(t, blindtest.WithForest(t), certificatetest.WithCommitment(t))
	orPanic(publish.New(a.Client).PublishSealedBrain(ctx, b.Module, b.Model,
		publish.SealTerms{Members: r.members}))

	row := func(key float64) [][]byte { return [][]byte{fmt.Appendf(nil, `{"x": %v}`, key*0x1p-32)} }
	model := orPanic(buyer.OpenCommitted(ctx, "risk", client.SealOptions{}))
	challenge := func() []byte {
		file, _, err := model.Challenge(ctx, client.Selection{Rows: []int{2}, TableRows: 3}, row(40))
		return orPanic(file, err)
	}
	request := challenge()
	if len(orPanic(store.List("disclosed"))) == 0 {
		t.Error("the row can still serve as a control")
	}
	retireAsAfterAnUpgrade(t, a, b, buyer.Address())
	file := orPanic(publish.New(a.Client).Prove(ctx, request,
		publish.ProveOptions{Confirm: func(j publish.ProofJob) error {
			if !j.Customer {
				t.Error("the buyer of the retired version is not known as a customer")
			}
			return nil
		}}))
	cert := orPanic(auditor.VerifyCertificate(ctx, file, buyer.Address()))
	got, _ := orPanic(cert.Answers(ctx, row(40)))[0].Answer.Get("score")
	want := math.Ldexp(float64(forest.Score(blindtest.Forest().Trees, []uint64{40}, 0)), -forest.Frac)
	if math.Abs(got-want) > 1.25/(1<<16) {
		t.Errorf("the certified score is %v, want %v", got, want)
	}
	_, err = cert.Answers(ctx, row(41))
	wantSealError(t, err, client.ErrVerification, "not the certified ones")
	for _, requester := range []abi.Address{{}, a.Address()} {
		_, err = auditor.VerifyCertificate(ctx, file, requester)
		wantSealError(t, err, client.ErrVerification, "--requester")
	}
	body := bytes.Clone(file[:len(file)-identity.SignatureBytes])
	body[len(body)-417] ^= 1 // The score precedes the only proof.
	signature := a.Sign(abi.SumDigest(body))
	_, err = buyer.VerifyCertificate(ctx, append(body, signature[:]...), abi.Address{})
	wantSealError(t, err, client.ErrVerification, "do not support its scores")

	name := orPanic(store.List("cache/circuits"))[0]
	cached := orPanic(store.Read(name))
	testDishonestRequests(t, a, auditor, b, request, cached[identity.SignatureBytes:])
	cached[0] ^= 1
	if a.check(store.Write(name, cached)); bytes.Equal(challenge(), request) {
		t.Error("the buyer has used keys that it did not sign")
	}
}

func testDishonestRequests(
	t *testing.T, a *sealAuthor, other *client.Client, b *blindtest.Brain, request, keys []byte,
) {
	t.Helper()
	honest := orPanic(certificate.ParseRequest(request))
	prove := func(by *client.Client, module, keys []byte) ([]byte, error) {
		honest.Module = abi.SumDigest(module)
		r := orPanic(certificate.NewRequest(honest.Header, honest.Rows, keys, by.SigningKey()))
		return publish.New(a.Client).Prove(t.Context(), r.Encode(), publish.ProveOptions{})
	}
	_, err := other.VerifyCertificate(t.Context(), orPanic(prove(a.Client, b.Module, keys)),
		a.Address())
	wantSealError(t, err, client.ErrVerification, "its own request")

	foreign := orPanic(abi.AppendSection(b.Module, "note", []byte("the same model")))
	digest := abi.SumDigest(foreign)
	a.check(a.store.Write(fmt.Sprintf("cache/blobs/%x", digest[:]), foreign))
	_, err = prove(other, foreign, keys)
	wantSealError(t, err, client.ErrUsage, "no seal of this home")

	const pointBytes = 128
	_, err = prove(other, b.Module,
		slices.Concat(keys[:len(keys)-pointBytes], make([]byte, pointBytes)))
	wantSealError(t, err, client.ErrVerification, "honest setup")
	_, err = prove(other, b.Module, keys)
	wantSealError(t, err, client.ErrRefused, "dishonest key")
}

// retireAsAfterAnUpgrade replaces and removes a version of which the store has no archive, as if an
// earlier release had published it.
func retireAsAfterAnUpgrade(t *testing.T, a *sealAuthor, b *blindtest.Brain, buyer abi.Address) {
	t.Helper()
	ctx := t.Context()
	removeAll := func(dir string) {
		for _, file := range orPanic(a.store.List(dir)) {
			a.check(a.store.Remove(file))
		}
	}

	orPanic(publish.New(a.Client).SetSeal(ctx, "risk",
		publish.SealTerms{Allow: map[abi.Address]uint64{buyer: 1}}))
	removeAll("seals/archive")
	removeAll("cache/blobs")

	next, draft := blindtest.New(t), blindtest.New(t, blindtest.WithForest(t))
	orPanic(publish.New(a.Client).PublishSealedBrain(ctx, next.Module, next.Model,
		publish.SealTerms{}))
	orPanic(publish.New(a.Client).PublishSealedBrain(ctx, draft.Module, draft.Model,
		publish.SealTerms{NoArchive: true}))
	orPanic(publish.New(a.Client).RemoveSeal(ctx, "risk"))
	removeAll("cache/blobs")

	if versions := orPanic(publish.New(a.Client).ArchivedVersions()); len(versions) != 2 {
		t.Errorf("the archive has %+v, want the first two versions", versions)
	}
	a.check(publish.New(a.Client).ForgetVersion(abi.SumDigest(next.Module)))

	versions, files := orPanic(publish.New(a.Client).ArchivedVersions()),
		orPanic(a.store.List("seals/archive"))
	if len(files) != 3 || len(versions) != 1 || versions[0].ModelBytes != int64(len(b.Model)) ||
		!bytes.Equal(orPanic(a.store.Read(versions[0].File())), b.Module) {
		t.Fatalf("the archive has %+v in %q, want only the first version", versions, files)
	}
}
