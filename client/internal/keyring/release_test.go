package keyring

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// revocations records the key sets that a Keyring revokes.
type revocations struct {
	cerberusv1connect.BlobServiceClient

	sets []abi.Digest
	away bool
}

func (r *revocations) RevokeBlob(
	_ context.Context, req *cerberusv1.RevokeBlobRequest,
) (*cerberusv1.RevokeBlobResponse, error) {
	if r.away {
		return nil, connect.NewError(connect.CodeUnavailable, errors.New("no node"))
	}

	r.sets = append(r.sets, abi.Digest(req.GetDigest()))
	return new(cerberusv1.RevokeBlobResponse), nil
}

func TestKeySetsLinger(t *testing.T) {
	ctx, now, revoked := t.Context(), time.Unix(0, 0), new(revocations)
	clock := func() time.Time { return now }
	r := New(&base.Env{Store: new(base.MemStore), Rand: rand.Reader, Now: clock}, revoked)

	params, err := fhe.ParamsByName("ckks-13")
	if err != nil {
		t.Fatal(err)
	}
	root := Order{Name: "default", Params: params, Need: fhe.KeyNeed{Relin: true}, Linger: time.Hour}
	ring := r.BrainRing(root, "brain", 1)

	var prepared []abi.Digest
	prepare := func() {
		err := ring.PrepareNext(ctx, func(k *Keys) error {
			prepared = append(prepared, k.Digest)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	use := func() {
		key, retired, err := ring.Claim(ctx, 1)
		if err == nil {
			_, err = r.Load(ctx, key)
		}
		if err != nil {
			t.Fatal(err)
		}
		r.Release(ctx, append(retired, key)...)
	}
	want := func(when string, sets ...abi.Digest) {
		t.Helper()
		r.RevokeDue(ctx)
		if !slices.Equal(revoked.sets, sets) {
			t.Errorf("%s: revoked %v, want %v", when, revoked.sets, sets)
		}
	}

	for range 2 {
		prepare()
		use()
	}
	prepare()

	now = now.Add(time.Hour - time.Second)
	want("within the hour")

	now = now.Add(time.Second)
	revoked.away = true
	want("during an outage")

	now = now.Add(revokeRetryDelay)
	revoked.away = false
	want("after the hour", prepared[0])

	r.RevokeTemporary()
	want("at the end, where only the last key is unused", prepared[0], prepared[2])
}
