package client

import (
	"crypto/sha3"
	"encoding/base64"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/identity"
)

// The constants were stored for the seed 1, 2, 3 and the plain result 0.25, -8.
func TestStoredRenewedTask(t *testing.T) {
	const (
		secret = "EC6fxFcbovQvNEc1SyPz5F/a53XP4YBxT4s+aBLAZt6ImkX4zHSNVNLHGrhgQWnRhjo1794FVyguO/qx" +
			"H4VtEpE/2X/bdEcsRq0/Zg=="
		wrapped = "sha256:4e8976da561f5b9b402c7f7eea0a30921d9f2e375eb3b3b387b89db788d802b9"
	)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	key, err := identity.GenerateKey(sha3.NewSHAKE128())
	must(err)
	c, err := New(Config{Identity: key, Rand: sha3.NewSHAKE256(), AllowInsecureParams: true})
	must(err)
	defer c.Close()

	params, err := c.params("insecure-10-4")
	must(err)
	must(c.NewKey(DefaultKey, params.Name()))

	b := &Brain{client: c, manifest: &abi.Manifest{Outputs: []abi.Output{{Name: "y", Length: 2}}}}
	enc := &encoded{inputs: scores{"x": {0.5, 3}}, derived: &derived{plan: &fhe.Plan{
		Params: params, Inputs: []fhe.PlanInput{{Name: "x"}},
		Outputs: []fhe.PlanOutput{{Name: "y", Length: 2}},
	}}}

	receipt := &Receipt{Task: "07", Key: DefaultKey}
	receipt.Secret, err = base64.StdEncoding.DecodeString(secret)
	must(err)
	order, err := b.openSecret(t.Context(), receipt, enc)
	must(err)
	if order.Seed != (abi.Digest{1, 2, 3}) || !slices.Equal(enc.plain["y"], []float64{0.25, -8}) {
		t.Errorf("the receipt has the seed %s and the result %v", order.Seed, enc.plain)
	}

	s := &sending{encoded: enc, key: order, rows: 1}
	s.nonce = []byte("nonce")
	got, err := b.wrapSeed(t.Context(), s, order.Seed)
	if err != nil || got.String() != wrapped {
		t.Errorf("the journal has the key %s, %v", got, err)
	}
}
