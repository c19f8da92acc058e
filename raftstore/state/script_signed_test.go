package state

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// A name that begins with an upper-case letter has a key, made from the name. Whatever it does in a
// script is signed as its own client would sign it:
//
//	send by=Dora to=Bob amount=5 note=rent
//	bond by=Dora node=N1 amount=5
//	allow by=Dora spender=Bob monthly=5 max-price=1 until=2000
//	mint by=Dora route=burn max-cost=5
//	transfer by=Dora brain=1 to=Bob
//	release by=Dora brain=1
//	price by=Dora brain=1 price=5
//	submit by=Dora task=t module=m input=in max-price=5 payer=Bob
//	role by=Alice who=bob role=author
//
// A node says for whose account it works with for=Dora since=1000, for its own with since alone:
//
//	change by=N1 roles=m for=Dora since=1000
//
// Amounts are in micro-units. signed-by=Eve takes another key, signed-by=no leaves the signature
// out, cluster=other signs for another cluster, wrong=expires, nonce or from signs another one.

// keyOf returns the key of a name, or nil if it has none.
func (x *script) keyOf(name string) *identity.Key {
	if name == "" || !unicode.IsUpper(rune(name[0])) {
		return nil
	}
	if key, known := x.keys[name]; known {
		return key
	}
	secret := sha256.Sum256([]byte("key of " + name))
	key, err := identity.ParseKey([]byte(
		"cerberus-secp256k1-v1 " + hex.EncodeToString(secret[:]) + "\n"))
	if err != nil {
		x.t.Fatal(err)
	}
	x.keys[name] = key
	return key
}

// sign returns a signature of the request's signer over what he asks for, or none if he has no key.
func (x *script) sign(f fields, r Request, what typed.What) []byte {
	who := f["by"]
	if f["signed-by"] != "" {
		who = f["signed-by"]
	}
	key := x.keyOf(who)
	if key == nil {
		return nil
	}
	cluster := x.s.clusterID
	if f["cluster"] != "" {
		cluster = f["cluster"]
	}
	data := typed.Data{
		Cluster: typed.ClusterOf(cluster), From: r.Signer, What: what,
		Expires: uint64(r.ExpiryMS / millisPerSecond),
	}
	copy(data.Nonce[:], r.Nonce)
	switch f["wrong"] {
	case "expires":
		data.Expires++
	case "nonce":
		data.Nonce[typed.NonceBytes-1] ^= 1
	case "from":
		data.From[0] ^= 1
	}
	sig := key.Sign(data.Digest())
	return sig[:]
}

// signBeside signs a command that is no act, as clients do from the level on that has signatures.
func (x *script) signBeside(f fields, cmd *raftlogv1.Command) {
	if x.s.level < level.Network || cmd.GetType() == raftlogv1.CommandType_COMMAND_TYPE_ACT {
		return
	}
	r := cmd.GetRequest()
	cmd.Signature = x.sign(f, Request{
		Signer: abi.Address(r.GetSigner()), Nonce: r.GetNonce(), ExpiryMS: r.GetExpiryMs(),
	}, &typed.Administer{Command: uint64(cmd.GetType()), Body: abi.SumDigest(x.signedBody(cmd))})
}

// order puts the price, the payer and the order into a task, if the line has a price.
func (x *script) order(f fields, r Request, m *raftlogv1.SubmitTask) {
	m.MaxPrice, m.Payer = uint64(f.num("max-price", 0)), x.address(f["payer"])
	if m.GetMaxPrice() > 0 {
		m.OrderSignature = x.sign(f, r, order.Ask(m))
	}
}

// signAccount puts into a node's record for whose account it works, if the line says it.
func (x *script) signAccount(name string, f fields, n *raftlogv1.NodeRecord) {
	if f["since"] == "" {
		return
	}
	n.Account, n.AccountSinceMs = x.address(f["for"]), f.num("since", 0)
	var account abi.Address
	copy(account[:], n.GetAccount())
	signer, cluster := name, x.s.clusterID
	if f["signed-by"] != "" {
		signer = f["signed-by"]
	}
	if f["cluster"] != "" {
		cluster = f["cluster"]
	}
	if key := x.keyOf(signer); key != nil {
		sig := key.Sign(attest.AccountDigest(cluster, abi.Address(n.GetAddress()), account,
			n.GetAccountSinceMs()))
		n.AccountSignature = sig[:]
	}
}

// act makes the command of a line that names an act, and nil for all other lines.
func (x *script) act(verb string, f fields) (*raftlogv1.Command, error) {
	m := x.actOf(verb, f)
	if m == nil {
		return nil, nil //nolint:nilnil // no act is no mistake
	}
	r := x.request(f)
	if f["nonce"] == "" {
		r.Nonce = fmt.Appendf(nil, "%032d", x.nonce)
	}
	if what, bad := signedAct(m); bad == nil {
		m.Signature = x.sign(f, r, what)
	}
	return NewCommand(r, m)
}

func (x *script) actOf(verb string, f fields) *raftlogv1.Act {
	brain := uint32(f.num("brain", 1))
	switch verb {
	case "send":
		return &raftlogv1.Act{What: &raftlogv1.Act_Send{Send: &raftlogv1.Send{
			To: x.address(f["to"]), Amount: uint64(f.num("amount", 0)), Note: f["note"],
		}}}
	case "bond":
		return &raftlogv1.Act{What: &raftlogv1.Act_SetBond{SetBond: &raftlogv1.SetBond{
			Node: x.address(f["node"]), Amount: uint64(f.num("amount", 0)),
		}}}
	case "allow":
		return &raftlogv1.Act{What: &raftlogv1.Act_Allow{Allow: &raftlogv1.Allow{
			Spender: x.address(f["spender"]), Monthly: uint64(f.num("monthly", 0)),
			MaxPrice: uint64(f.num("max-price", 0)), Until: uint64(f.num("until", 0)),
		}}}
	case "mint":
		route := raftlogv1.MintRoute_value["MINT_ROUTE_"+strings.ToUpper(f["route"])]
		return &raftlogv1.Act{What: &raftlogv1.Act_MintBrain{MintBrain: &raftlogv1.MintBrain{
			Route: raftlogv1.MintRoute(route), MaxCost: uint64(f.num("max-cost", 0)),
		}}}
	case "transfer":
		return &raftlogv1.Act{What: &raftlogv1.Act_TransferBrain{
			TransferBrain: &raftlogv1.TransferBrain{Brain: brain, To: x.address(f["to"])},
		}}
	case "release":
		if f["brain"] == "" {
			return nil // of a node
		}
		return &raftlogv1.Act{What: &raftlogv1.Act_ReleaseBrain{
			ReleaseBrain: x.releaseOf(f),
		}}
	case "price":
		return &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{SetPrice: &raftlogv1.SetPrice{
			Brain: brain, Price: uint64(f.num("price", 0)),
		}}}
	}
	return nil
}
