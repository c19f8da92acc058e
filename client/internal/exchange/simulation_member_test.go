package exchange_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha3"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A member is a member of a seal in memory. It counts and charges as host/internal/seal/member
// does: once for each question and use, and before it answers.
type member struct {
	cerberusv1connect.MemberServiceClient

	world   *world
	number  int
	address abi.Address
	// backAt is the end of its absence, and overloadedUntil that of an overload.
	backAt, overloadedUntil time.Time
	lie                     lie
	// nonce is that of its stored answers, and changes when it loses them.
	nonce byte

	left     [members.Uses]uint64
	sessions map[string]*session
	// vouchers has the highest priced voucher that was signed for each session.
	vouchers map[string]uint64
	// counted has the charge for each call that can be repeated for free.
	counted map[countedCall]typed.Amount
}

type lie int

const (
	wrongAnswer lie = iota + 1
	wrongSignature
)

type session struct {
	price                 typed.Amount
	paid, spent, countMax uint64
}

type countedCall struct {
	question abi.Digest
	use      members.Use
}

func questionsOf(req *cerberusv1.RunRequest) int { return max(1, int(req.GetRows())) }

// digestOf returns the digest by which members recognize a question.
func digestOf(req *cerberusv1.RunRequest) abi.Digest {
	in := req.GetInputs()[0]
	return abi.LabelledDigest(in.GetName(), in.GetData(), req.GetZero(), []byte{byte(req.GetRows())})
}

// statementOf returns the digest that members sign.
func statementOf(record, question, answer abi.Digest) abi.Digest {
	return abi.LabelledDigest("answer", record[:], question[:], answer[:])
}

// idempotent makes a call that the transport would repeat after a broken connection.
func (m *member) idempotent(ctx context.Context, s step, detail any, serve func() error) error {
	if m.world.failover {
		return m.world.do(s, m, detail, serve)
	}
	return m.world.link.Resume(ctx, func() error { return m.world.do(s, m, detail, serve) })
}

func (m *member) checkRecord(call *cerberusv1.SealCall) error {
	if abi.Digest(call.GetSealDigest()) != m.world.record.Digest() {
		return refusal(base.SealReplaced)
	}
	return nil
}

func (m *member) GetQuota(
	ctx context.Context, req *cerberusv1.GetQuotaRequest,
) (*cerberusv1.GetQuotaResponse, error) {
	err := m.idempotent(ctx, stepQuota, "", func() error { return m.checkRecord(req.GetCall()) })
	return &cerberusv1.GetQuotaResponse{
		QuestionsLeft: m.left[members.Answer], SignaturesLeft: m.left[members.Signature],
		QuestionsPerSession: m.world.credit,
	}, err
}

func (m *member) Pay(
	ctx context.Context, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	v := req.GetVoucher()
	id := string(v.GetSession())

	if v.GetAmount() != "0" {
		m.vouchers[id] = max(m.vouchers[id], v.GetCount())
	}

	err := m.idempotent(ctx, stepPay, v.GetCount(), func() error {
		if m.sessions[id] == nil && req.GetToken() != nil {
			return refusal(base.UnknownSession)
		}

		price := voucher.Amount(v.GetAmount()) / typed.Amount(v.GetCount())
		s := cmp.Or(m.sessions[id], &session{price: price})
		s.paid = max(s.paid, v.GetCount())
		m.sessions[id] = s
		return nil
	})
	return &cerberusv1.PayResponse{Token: v.GetSession(), CountMax: 100, LifetimeMs: 600_000}, err
}

func (m *member) CloseSession(
	ctx context.Context, req *cerberusv1.CloseSessionRequest,
) (*cerberusv1.CloseSessionResponse, error) {
	resp := new(cerberusv1.CloseSessionResponse)
	id := string(req.GetToken())

	return resp, m.idempotent(ctx, stepClose, "", func() error {
		s := m.sessions[id]
		if s == nil {
			return refusal(base.UnknownSession)
		}
		if s.spent > 0 {
			resp.Receipt = new(uint64(1))
		}
		delete(m.sessions, id)
		return nil
	})
}

func (m *member) Run(
	_ context.Context, req *cerberusv1.RunRequest,
) (resp *cerberusv1.RunResponse, err error) {
	detail := fmt.Sprintf("%s rows=%d part=%d signature=%t bytes=%d", req.GetInputs()[0].GetName(),
		req.GetRows(), req.GetPart(), req.GetSignatureOnly(), proto.Size(req))
	err = m.world.do(stepRun, m, detail, func() (err error) {
		resp, err = m.run(req)
		if err == nil && time.Now().Before(m.overloadedUntil) {
			return errPending
		}
		return err
	})

	switch {
	case errors.Is(err, errPending):
		return &cerberusv1.RunResponse{Pending: true}, nil
	case err != nil:
		return nil, err
	}
	return resp, nil
}

func (m *member) run(req *cerberusv1.RunRequest) (*cerberusv1.RunResponse, error) {
	w := m.world
	if err := m.checkRecord(req.GetCall()); err != nil {
		return nil, err
	}

	call := countedCall{question: digestOf(req)}
	if req.GetSignatureOnly() {
		call.use = members.Signature
	}
	answer, rows := w.serve(req)
	if _, repeated := m.counted[call]; !repeated {
		if err := m.count(call, req, rows); err != nil {
			return nil, err
		}
	}

	limits := w.limitsOf(req)
	nonce := req.GetNonce()
	if call.use == members.Answer {
		if nonce != nil {
			w.errorf("a call for an answer has a nonce")
		}
		nonce = bytes.Repeat([]byte{m.nonce}, limits.NonceBytes)
	}
	if len(nonce) > 0 {
		answer = salt(answer, nonce[0])
	}

	if m.lie == wrongAnswer {
		answer[len(answer)-1]++
	}
	signer := m.number
	if m.lie == wrongSignature {
		signer = stranger
	} else {
		w.noteSignature(m, call.question, answer)
	}

	statement := statementOf(w.record.Digest(), call.question, abi.SumDigest(answer))
	resp := &cerberusv1.RunResponse{Signature: sign(signer, statement), Nonce: nonce}
	if call.use == members.Answer {
		size := cmp.Or(limits.PartBytes, len(answer))
		resp.Answer = slices.Collect(slices.Chunk(answer, size))[req.GetPart()]
		resp.Booking = &cerberusv1.Booking{Receipt: 1, Amount: m.counted[call].String()}
	}
	return resp, nil
}

// count charges a new call to its quota and its session.
func (m *member) count(call countedCall, req *cerberusv1.RunRequest, rows []int) error {
	w := m.world
	questions := uint64(questionsOf(req))
	s := m.sessions[string(req.GetCall().GetSession())]

	switch {
	case questions > m.left[call.use]:
		return refusal(base.QuotaUsedUp)
	case s == nil:
		return refusal(base.UnknownSession)
	case call.use == members.Answer && s.price < w.price:
		return refusal(base.PriceRose)
	case s.spent+questions > s.paid:
		w.errorf("a call exceeds its vouchers")
	}

	m.left[call.use] -= questions
	s.spent += questions
	m.counted[call] = typed.Amount(questions) * min(s.price, w.price)
	if call.use == members.Answer {
		w.noteCharge(req, rows, m.counted[call])
	}
	return nil
}

// The numbers of the keys that are not a member's.
const (
	buyer = -1 - iota
	author
	stranger
)

// Signing dominates the time of a run, and all runs sign nearly the same, so they share the
// results.
var memo sync.Map

func memoize[T any](key any, compute func() T) T {
	value, ok := memo.Load(key)
	if !ok {
		value = compute()
		memo.Store(key, value)
	}
	return value.(T)
}

// seeded returns a repeatable stream of random bytes.
func seeded(seed ...any) io.Reader { return sha3.NewCSHAKE128(nil, fmt.Append(nil, seed...)) }

func keyOf(number int) *identity.Key {
	return memoize(number, func() *identity.Key {
		key, _ := identity.GenerateKey(seeded("key", number))
		return key
	})
}

func sign(number int, digest abi.Digest) []byte {
	return memoize([2]any{number, digest}, func() []byte {
		signature := keyOf(number).Sign(digest)
		return signature[:]
	})
}

// newRecord returns a signed record without an envelope.
func newRecord(name string, serial uint64, list []abi.Address) *seal.Signed {
	address := keyOf(author).Address()
	text := fmt.Appendf(nil, "cerberus seal 1\ncluster c\nname %s\nkind brain\nauthor 0x%x\n"+
		"serial %d\ndate 2000-01-01\nlast-day 2001-01-01\n", name, address[:], serial)
	for _, m := range slices.SortedFunc(slices.Values(list), seal.CompareAddresses) {
		text = fmt.Appendf(text, "member 0x%x\n", m[:])
	}
	text = fmt.Appendf(text, "subject %064x\nenvelope %064x\n", 1, 1)

	return memoize(string(text), func() *seal.Signed {
		record, err := seal.Parse(fmt.Appendf(text, "signature %x\n", sign(author, abi.SumDigest(text))))
		if err != nil {
			panic(err)
		}
		return record
	})
}
