package state

import (
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// act applies a transaction signed by the owner of units or of a licence.
func (c *call) act(m *raftlogv1.Act) *Error {
	if err := c.checkAct(m); err != nil {
		return err
	}
	switch what := m.GetWhat().(type) {
	case *raftlogv1.Act_Send:
		return c.send(what.Send)
	case *raftlogv1.Act_SetBond:
		return c.setBond(what.SetBond)
	case *raftlogv1.Act_Allow:
		return c.allow(what.Allow)
	case *raftlogv1.Act_MintBrain:
		return c.mintBrain(what.MintBrain)
	case *raftlogv1.Act_TransferBrain:
		return c.transferBrain(what.TransferBrain)
	case *raftlogv1.Act_ReleaseBrain:
		return c.releaseBrain(what.ReleaseBrain)
	case *raftlogv1.Act_SetPrice:
		return c.setPrice(what.SetPrice)
	}
	return refuse(CodeInvalidArgument, "what", "no action is set")
}

// checkAct refuses a transaction that lacks its signer's valid signature.
func (c *call) checkAct(m *raftlogv1.Act) *Error {
	what, err := signedAct(m)
	if err != nil {
		return err
	}
	return c.checkSigned(what, m.GetSignature(), typed.NonceBytes, actPauseMS)
}

// signedAct returns the typed data of an act. Every field of the act is in it, except the
// checkpoint of a release, which has signatures of its own.
func signedAct(m *raftlogv1.Act) (typed.What, *Error) {
	switch what := m.GetWhat().(type) {
	case *raftlogv1.Act_Send:
		to, err := parseAddress("to", what.Send.GetTo())
		return &typed.Send{
			To: to, Amount: typed.Amount(what.Send.GetAmount()), Note: what.Send.GetNote(),
		}, err
	case *raftlogv1.Act_SetBond:
		node, err := parseAddress("node", what.SetBond.GetNode())
		return &typed.SetBond{Node: node, Amount: typed.Amount(what.SetBond.GetAmount())}, err
	case *raftlogv1.Act_Allow:
		spender, err := parseAddress("spender", what.Allow.GetSpender())
		return &typed.Allow{
			Spender: spender, Monthly: typed.Amount(what.Allow.GetMonthly()),
			MaxPrice: typed.Amount(what.Allow.GetMaxPrice()), Until: what.Allow.GetUntil(),
		}, err
	case *raftlogv1.Act_MintBrain:
		route, ok := mintRoutes()[what.MintBrain.GetRoute()]
		if !ok {
			return nil, refuse(CodeInvalidArgument, "route", "%d is not a valid mint route",
				what.MintBrain.GetRoute())
		}
		return &typed.MintBrain{
			Route: route, MaxCost: typed.Amount(what.MintBrain.GetMaxCost()),
		}, nil
	case *raftlogv1.Act_TransferBrain:
		to, err := parseAddress("to", what.TransferBrain.GetTo())
		return &typed.TransferBrain{Brain: uint64(what.TransferBrain.GetBrain()), To: to}, err
	case *raftlogv1.Act_ReleaseBrain:
		return &typed.ReleaseBrain{Brain: uint64(what.ReleaseBrain.GetBrain())}, nil
	case *raftlogv1.Act_SetPrice:
		return &typed.SetPrice{
			Brain: uint64(what.SetPrice.GetBrain()), Price: typed.Amount(what.SetPrice.GetPrice()),
		}, nil
	}
	return nil, refuse(CodeInvalidArgument, "what", "no action is set")
}

// mintRoutes returns the name of each mint route in the signed data.
func mintRoutes() map[raftlogv1.MintRoute]string {
	return map[raftlogv1.MintRoute]string{
		raftlogv1.MintRoute_MINT_ROUTE_BURN:  "burn",
		raftlogv1.MintRoute_MINT_ROUTE_STAKE: "stake",
	}
}

// needSigned refuses a command whose signer has not signed the typed data Administer, in a cluster
// where an admin could spend the units of others.
func (c *call) needSigned() *Error {
	if c.network.terms.Free() {
		return nil
	}
	return c.needSignedAlways()
}

// needSignedAlways is needSigned for commands that make units, or the rules for them.
func (c *call) needSignedAlways() *Error {
	return c.checkSigned(&typed.Administer{
		Command: uint64(c.cmd.kind), Body: abi.SumDigest(c.cmd.body),
	}, c.cmd.signature, NonceBytesMin, callPauseMS)
}

const (
	millisPerSecond = 1000
	// After a restore from a backup it is unknown which requests were already applied, so requests
	// signed before it must expire first. An act is valid for at most an hour, and a call's
	// detached signature for ten minutes.
	actPauseMS  = RequestTTLMaxMS
	callPauseMS = 10 * 60 * millisPerSecond
)

// checkSigned refuses a request whose signer has not signed the typed data that follows from it,
// and one that may have been applied before the state came from a backup.
func (c *call) checkSigned(
	what typed.What, signature []byte, nonceBytes int, pauseMS int64,
) *Error {
	if err := verifySigned(c.clusterID, c.cmd, what, signature, nonceBytes); err != nil {
		return err
	}
	return c.checkRestored(c.cmd.expiryMS, pauseMS)
}

// checkRestored refuses signed data that may have been applied before the state came from a backup.
func (s *State) checkRestored(expiryMS, pauseMS int64) *Error {
	if r := s.network.restoredMS; r > 0 && expiryMS <= r+pauseMS {
		return refuse(CodeRestored, "expiry_ms",
			"the request was signed too soon after a restore or a repair of log time")
	}
	return nil
}

// verifySigned refuses a signature that is not the signer's over the typed data that follows from
// a request. The length of the nonce is fixed, so that no two requests have the same typed data: a
// nonce with zeros after it is another request's.
func verifySigned(
	cluster string, cmd *command, what typed.What, signature []byte, nonceBytes int,
) *Error {
	nonce := cmd.key.nonce()
	if len(signature) == 0 {
		return refuse(CodeNotSigned, "signature", "the typed data signature is missing")
	}
	if len(nonce) != nonceBytes || cmd.expiryMS%millisPerSecond != 0 {
		return refuse(CodeNotSigned, "nonce",
			"signed data must have a nonce of %d bytes and expire on a whole second", nonceBytes)
	}
	data := typed.Data{
		Cluster: typed.ClusterOf(cluster), From: cmd.key.signer, What: what,
		Expires: uint64(cmd.expiryMS / millisPerSecond),
	}
	copy(data.Nonce[:], nonce)
	if err := data.Verify(signature); err != nil {
		return refuse(CodeNotSigned, "signature", "%s", err)
	}
	return nil
}

// checkOrder refuses a task with a price whose client has not signed the whole of it, price and
// payer among it.
func (c *call) checkOrder(m *raftlogv1.SubmitTask) *Error {
	return c.checkSigned(order.Ask(m), m.GetOrderSignature(), NonceBytesMin, callPauseMS)
}

// VerifyAct returns nil if a signed transaction has a valid signature for the given cluster.
// Replicas verify it again; this check keeps forged transactions out of the log.
func VerifyAct(cluster string, cmd *raftlogv1.Command) error {
	r, act := cmd.GetRequest(), &raftlogv1.Act{}
	if len(r.GetSigner()) != abi.AddressBytes || len(r.GetNonce()) > NonceBytesMax {
		return refuse(CodeInvalidArgument, "signer", "the request has an invalid signer or nonce")
	}
	if err := proto.Unmarshal(cmd.GetBody(), act); err != nil {
		return refuse(CodeUndecodable, "body", "the body is not a signed transaction")
	}
	what, refused := signedAct(act)
	if refused == nil {
		refused = verifySigned(cluster, &command{
			key: newRequestKey(abi.Address(r.GetSigner()), r.GetNonce()), expiryMS: r.GetExpiryMs(),
		}, what, act.GetSignature(), typed.NonceBytes)
	}
	if refused != nil {
		return refused
	}
	return nil
}

// HasSomething reports whether an address has a role, units, a licence, or an allowance to end. An
// address with none of these has no use for signed transactions.
func (v *View) HasSomething(who abi.Address) bool {
	books := &v.s.network.books
	if _, has := books.purses[who]; has || v.s.roles[who] != 0 || len(books.allowances[who]) > 0 {
		return true
	}
	for _, l := range v.s.network.licences {
		if l.Owner == who {
			return true
		}
	}
	return false
}
