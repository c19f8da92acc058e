package state

import (
	"iter"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// Rate is the cost of one unit of the work that vouchers pay for.
type Rate struct {
	// Price is in micro-units.
	Price uint64
	// Work is added to monthly budgets.
	Work uint64
	// Sealed reports that the slot is a seal's. A unit is then one question.
	Sealed bool
}

// Rate returns the cost of the calls that a Brain serves with the module whose digest is subject.
// It returns an [*Error] if the Brain takes no vouchers for that module. For the slot of a seal,
// subject is the result of [order.SealSubject].
func (v *View) Rate(id abi.BrainID, subject abi.Digest) (Rate, error) {
	if v.s.level < level.Vouchers {
		return Rate{}, refuse(CodeUnsupported, "", "vouchers require cluster level %d, but this cluster "+
			"has level %d: an admin can raise it with `cerberus cluster upgrade`", level.Vouchers, v.s.level)
	}
	if x, sealed := v.s.sealAt(id); sealed {
		if x.voucherSubject() != subject {
			return Rate{}, refuse(CodeModuleNotActive, "subject", "%s does not identify the seal %q",
				subject, x.Name)
		}
		return Rate{Price: v.s.priceOf(id), Work: order.SealWork, Sealed: true}, nil
	}
	if !v.s.inUse(id) {
		return Rate{}, refuse(CodeUnknownBrain, "brain", "slot %d is free", id)
	}
	b := v.s.brains[id]
	active, ok := b.Active()
	switch {
	case !ok || active.Module != subject:
		return Rate{}, refuse(CodeModuleNotActive, "subject", "%s is not the active version of %q",
			subject, b.Name)
	case !active.IsLanguage():
		return Rate{}, refuse(CodeUnsupported, "brain", "%q takes tasks, not vouchers", b.Name)
	}
	modelBytes := v.s.blobs[active.Model].SizeBytes
	for _, part := range active.ModelParts {
		modelBytes += v.s.blobs[part].SizeBytes
	}
	return Rate{Price: v.s.priceOf(id), Work: order.LanguageWork(modelBytes)}, nil
}

// Claim is the most that a node will book for a session that it has not redeemed yet.
type Claim struct {
	Session       [typed.NonceBytes]byte
	Client, Payer abi.Address
	// Price is that of one unit of work. It and Amount are in micro-units.
	Price, Amount uint64
	Work          uint64
}

// Redeemed reports whether the log remembers a session of a node. It cannot be redeemed again.
func (v *View) Redeemed(node abi.Address, session [typed.NonceBytes]byte) bool {
	_, seen := v.s.requests.get(newRequestKey(node, session[:]))
	return seen
}

// CheckSession returns an [*Error] if a node should not open a session whose vouchers expire at
// expiryMS, because it could not redeem them or their receipt would find no room.
func (v *View) CheckSession(
	node abi.Address, session [typed.NonceBytes]byte, expiryMS int64,
) error {
	_, member := v.s.nodes[node]
	switch {
	case !member:
		return refuse(CodeUnknownNode, "", "%s is not a member", node)
	case v.Redeemed(node, session):
		return refuse(CodeNonceReused, "session", "the session has already been redeemed")
	case len(v.s.network.journal.open) >= ReceiptsOpenMax:
		return v.s.receiptsWait()
	}
	if err := v.s.checkRestored(expiryMS, actPauseMS); err != nil {
		return err
	}
	return nil
}

// CheckClaim returns an [*Error] unless the client has its role, and balance, allowance and monthly
// budget cover the claim on top of the node's other claims. Of those it skips the ones that are
// redeemed or have the same session.
func (v *View) CheckClaim(node abi.Address, claim Claim, others iter.Seq[Claim]) error {
	if !v.s.may(claim.Client, RoleClient) {
		return refuse(CodePermissionDenied, "", "%s lacks the role %s", claim.Client, RoleClient)
	}
	account := v.s.budgetAccount(claim.Client)
	amount, allowed, work := claim.Amount, claim.Amount, claim.Work
	for x := range others {
		samePayer, sameBudget := x.Payer == claim.Payer, v.s.budgetAccount(x.Client) == account
		if (!samePayer && !sameBudget) || x.Session == claim.Session || v.Redeemed(node, x.Session) {
			continue
		}
		if samePayer {
			amount = addSaturating(amount, x.Amount)
		}
		if samePayer && x.Client == claim.Client {
			allowed = addSaturating(allowed, x.Amount)
		}
		if sameBudget {
			work = addSaturating(work, x.Work)
		}
	}
	// The allowance comes first, so that strangers do not learn the payer's balance.
	if claim.Payer != claim.Client {
		left, err := v.s.allowanceLeft(claim.Payer, claim.Client, claim.Price)
		if err != nil {
			return err
		}
		if left < allowed {
			return refuse(CodeAllowanceSpent, "payer", "%s units of this month's allowance are left, "+
				"but %s are needed for this payment and any others that are not yet booked",
				typed.Amount(left), typed.Amount(allowed))
		}
	}
	if claim.Amount > 0 && v.s.network.books.has(place{potFree, claim.Payer}) < amount {
		return v.s.tooFew(claim.Payer, amount)
	}
	b := v.s.network.journal.budgets[account].at(v.s.nowMS)
	if b.MonthlyWork > 0 && addSaturating(b.Used, work) > b.MonthlyWork {
		return refuse(CodeBudgetSpent, "",
			"%s has a monthly work budget of %d: %d is used, and its sessions need %d", account,
			b.MonthlyWork, b.Used, work)
	}
	return nil
}

func addSaturating(a, b uint64) uint64 { return a + min(b, ^a) }
