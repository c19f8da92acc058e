package voucher

import (
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// voucher is a voucher with a valid signature. It is immutable.
type voucher struct {
	typed.Voucher

	client    abi.Address
	session   sessionID
	expiry    time.Time
	signature []byte
	// wanted is the count that the client needs in one session; it is not signed.
	wanted uint64
	// lasting reports that the client asks for a lasting session; it is not signed either.
	lasting bool
}

// parse checks that client has signed the voucher for the given cluster and node. The message must
// have been validated against the schema.
func parse(
	m *cerberusv1.Voucher, cluster typed.Cluster, client, node abi.Address,
) (*voucher, error) {
	amount, err := typed.ParseAmount(m.GetAmount())
	if err != nil {
		return nil, api.Refuse(api.InvalidArgument, "voucher.amount", "%s", err)
	}
	v := &voucher{
		Voucher: typed.Voucher{
			Payer: abi.Address(m.GetPayer()), Node: node, Brain: uint64(m.GetBrain()),
			Subject: abi.Digest(m.GetSubject()), Count: m.GetCount(), Work: m.GetWork(), Amount: amount,
		},
		client: client, session: sessionID(m.GetSession()), expiry: time.Unix(int64(m.GetExpires()), 0),
		signature: typed.Canonical(m.GetSignature()),
	}
	data := typed.Data{
		Cluster: cluster, From: client, What: &v.Voucher, Expires: m.GetExpires(), Nonce: v.session,
	}
	if err := data.Verify(v.signature); err != nil {
		return nil, api.Refuse(api.InvalidSignature, "voucher.signature",
			"the voucher is not signed for node %s of this cluster: %s", node, err)
	}
	return v, nil
}

// price returns the signed price of one unit of work.
func (v *voucher) price() uint64 { return uint64(v.Amount) / v.Count }

// checkRate refuses a voucher that pays less than the current rate. A seal also takes vouchers
// without an amount, for which its members sign but do not answer.
func (v *voucher) checkRate(rate state.Rate, minPrice typed.Amount) error {
	work, ok := order.Times(v.Count, rate.Work)
	switch {
	case uint64(v.Amount)%v.Count != 0:
		return api.Refuse(api.InvalidArgument, "voucher.amount", "%s is not a multiple of the count",
			v.Amount)
	case v.price() < rate.Price && (v.Amount > 0 || !rate.Sealed):
		return &state.Error{Code: state.CodePriceRose, Message: "a unit of work costs " +
			typed.Amount(rate.Price).String() + " units, but the voucher pays " +
			typed.Amount(v.price()).String()}
	case rate.Price > 0 && rate.Price < uint64(minPrice):
		return api.Refuse(api.PriceTooLow, "", "a unit of work costs %s units, but this node requires %s",
			typed.Amount(rate.Price), minPrice)
	case !ok || v.Work != work:
		return api.Refuse(api.InvalidArgument, "voucher.work", "must be %d for each unit of the count",
			rate.Work)
	}
	return nil
}

// continues reports whether v belongs to the same session as old, at the same price.
func (v *voucher) continues(old *voucher) bool {
	return v.session == old.session && v.client == old.client && v.Payer == old.Payer &&
		v.Brain == old.Brain && v.Subject == old.Subject && v.expiry.Equal(old.expiry) &&
		v.price() == old.price()
}

// claim returns the most that the log books for the given work under this voucher.
func (v *voucher) claim(used uint64) state.Claim {
	return state.Claim{
		Session: v.session, Client: v.client, Payer: v.Payer, Price: v.price(),
		Amount: order.Prorate(uint64(v.Amount), used, v.Count),
		Work:   order.Prorate(v.Work, used, v.Count),
	}
}

// command returns the command that redeems the voucher for the given work.
func (v *voucher) command(used uint64) (*raftlogv1.Command, error) {
	request := state.Request{Signer: v.Node, Nonce: v.session[:], ExpiryMS: v.expiry.UnixMilli()}
	return state.NewCommand(request, &raftlogv1.Redeem{
		Client: v.client[:], Payer: v.Payer[:], Brain: uint32(v.Brain), SubjectDigest: v.Subject[:],
		Count: v.Count, Work: v.Work, Amount: uint64(v.Amount), Signature: v.signature, Used: used,
	})
}
