package member

import (
	"context"
	"encoding/binary"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// garbledCallLabel separates the digests by which garbled calls are counted from all others.
const garbledCallLabel = "cerberus garbled call v1"

// garbledProtocol answers a few rows with garbled programs, if the forest's author has consented.
type garbledProtocol struct{}

func (garbledProtocol) offer(
	ctx context.Context, m *Member, e *entry, _ Listing, resp *cerberusv1.GetQuotaResponse,
) {
	if m.runner.facesOf(e).Garbled == nil {
		return
	}

	resp.GarbledRefusal = m.garbledRefusal(ctx, e)
	if resp.GetGarbledRefusal() == "" {
		resp.Garbled = garble.Version
	}
}

func (garbledProtocol) open(b *sealedBrain, _ []byte) (io.Closer, error) {
	if b.faces.Garbled == nil {
		return nil, nil //nolint:nilnil // The author has not consented.
	}
	return &garbledForest{compilation: compilation{sealedBrain: b}}, nil
}

func (garbledProtocol) accepts(req *cerberusv1.RunRequest) bool { return req.GetGarbled() != 0 }

func (garbledProtocol) parse(req *cerberusv1.RunRequest) (query, error) {
	inputs := req.GetInputs()
	switch {
	case req.GetGarbled() != garble.Version:
		return nil, api.Refuse(api.InvalidArgument, "garbled",
			"this member has version %d of garbled rows, not %d", garble.Version, req.GetGarbled())
	case len(req.GetKeySet()) > 0 || len(req.GetZero()) > 0 || req.GetLongBlock():
		return nil, api.Refuse(api.InvalidArgument, "garbled",
			"a garbled call must not set key_set, zero or long_block")
	case req.GetRows() == 0:
		return nil, api.Refuse(api.InvalidArgument, "rows", "a garbled call needs at least one row")
	case req.GetSignatureOnly() && len(req.GetNonce()) != len(garble.Nonce{}):
		return nil, api.Refuse(api.InvalidArgument, "nonce",
			"a signature needs the %d bytes of the garbled answer's nonce", len(garble.Nonce{}))
	case len(inputs) != 1 || inputs[0].GetName() != garble.InputName || len(inputs[0].GetData()) == 0:
		return nil, api.Refuse(api.InputMismatch, "inputs",
			"a garbled call has one input, named %q, which encloses its data", garble.InputName)
	}

	data := inputs[0].GetData()
	digest, err := abi.DigestFromBytes(inputs[0].GetDigest())
	if err != nil || digest != abi.SumDigest(data) {
		return nil, errInputDigest(garble.InputName)
	}

	q := &garbledQuery{data: data, digest: garble.QuestionDigest(data), rows: int(req.GetRows())}
	if req.GetSignatureOnly() {
		q.nonce = new(garble.Nonce(req.GetNonce()))
	}
	return q, nil
}

// checkGarbling refuses a seal without consent, or whose largest garbled call exceeds this member's
// memory. It uses only the public module.
func (r *runner) checkGarbling(e *entry) error {
	faces := r.facesOf(e)
	switch {
	case e.faces.Load() == nil:
		return api.Refuse(api.HoldersAway, "", "this member cannot read the module")
	case faces.Manifest == nil:
		return errBrainFailed()
	case faces.Garbled == nil:
		return errNoConsent()
	}

	bytes := garbledCallBytes(faces.Garbled, faces.Garbled.RowsMax())
	cost := face.Cost{Megabytes: planmem.Megabytes(bytes)}
	return r.checkCost(cost, "garbled rows of "+e.record.Name)
}

// garbledCallBytes returns the memory of a call. Beside its answer, it first holds the decoded
// question and the garbler's arrays, and then one encoded part, which is larger in JSON.
func garbledCallBytes(f *garble.Face, rows int) int64 {
	const decodedFactor = 8
	answer := int64(rows) * int64(f.AnswerBytes())
	garbling := int64(decodedFactor*rows*f.QuestionBytes()) + int64(f.WorkBytes())
	sending := min(answer, garble.PartBytes) * 3 / 2
	return answer + max(garbling, sending)
}

// A garbledQuery is a query of [garbledProtocol].
type garbledQuery struct {
	// data has the questions of all rows, and digest is its [garble.QuestionDigest].
	data   []byte
	digest abi.Digest
	rows   int
	// nonce is that of the answer to sign. It is nil if the call asks for an answer.
	nonce *garble.Nonce

	// forest and question are set by check, and garbler by compile.
	forest   *garbledForest
	question *garble.Question
	garbler  *garble.Garbler
}

// info leaves the nonce out of the digest. It changes no score, and a client whose answer was
// computed again needs a new signature for the same payment.
func (q *garbledQuery) info() queryInfo {
	header := binary.BigEndian.AppendUint32(nil, garble.Version)
	header = binary.BigEndian.AppendUint32(header, uint32(q.rows))
	digest := abi.LabelledDigest(garbledCallLabel, header, q.digest[:])
	return queryInfo{digest: digest, count: q.rows}
}

func (q *garbledQuery) reservation(r *runner, e *entry) (int64, error) {
	if err := r.checkGarbling(e); err != nil {
		return 0, err
	}

	f := r.facesOf(e).Garbled
	if q.rows > f.RowsMax() {
		return 0, api.Refuse(api.InvalidArgument, "rows", "a garbled call has 1 to %d rows, not %d",
			f.RowsMax(), q.rows)
	}
	return garbledCallBytes(f, q.rows), nil
}

func (q *garbledQuery) check(b *sealedBrain) error {
	forest, err := b.garbledForest()
	if err != nil {
		return err
	}

	question, err := b.faces.Garbled.ParseQuestion(q.data, q.rows)
	if err != nil {
		return api.Refuse(api.InputMismatch, "inputs", "%v", err)
	}

	q.forest = forest
	q.question = question
	return nil
}

func (q *garbledQuery) queue() queue { return coreQueue{q.forest.runner.cores} }

func (q *garbledQuery) compile(ctx context.Context) (cached bool, err error) {
	cached = q.forest.cached()
	q.garbler, err = q.forest.garbler(ctx)
	return cached, err
}

func (*garbledQuery) forecast() *forecast { return nil }

func (q *garbledQuery) answer(context.Context) (outcome, error) {
	if q.nonce != nil {
		sum, err := q.garbler.Digest(q.question, *q.nonce)
		return outcome{sum: sum}, err
	}

	answer, nonce, err := q.garbler.Answer(q.question)
	if err != nil {
		return outcome{}, err
	}
	return outcome{answer: answer, sum: abi.SumDigest(answer), nonce: nonce[:]}, nil
}

func (q *garbledQuery) statement(abi.Digest) statement {
	return statement{question: q.digest, combine: garble.Statement}
}
