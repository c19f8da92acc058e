package ckks

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// enclosedBytesMax is how many bytes of inputs fit into a call beside the encryption of zero.
	enclosedBytesMax = 3 << 20
	// announcedTime is the predicted time of a member from which a question is announced.
	announcedTime = 5 * time.Second
	// revokeTimeout bounds the wait for the revocation of one input.
	revokeTimeout = 3 * time.Second
)

// A query implements [exchange.Uploader] for all three Plans.
type query struct {
	table *Table
	plan  *plan
	block *exchange.Block

	key  keyring.Order
	keys *keyring.Keys

	batch codec.Batch
	// slots has the position in the inputs of each row and control. It is secret.
	slots []int

	question blind.Question
	// scheme is that of the answer to the question's rows.
	scheme *blind.Scheme
	// inputs describes the inputs for the request, and holds their data if they are small. Otherwise
	// blobs has them until they are uploaded, or with failover until the query is released.
	inputs []*cerberusv1.NamedBlob
	blobs  []Input
	// uploaded has the digests of the inputs that may be in the cluster.
	uploaded []abi.Digest
}

// A step is a part of the preparation of a query.
type step func(context.Context, *query) error

// prepare returns the query for a block after some steps. rows is [blind.Question.Rows].
func (t *Table) prepare(
	ctx context.Context, p *plan, b *exchange.Block, rows int, steps ...step,
) (*query, error) {
	q := &query{table: t, plan: p, block: b}
	q.question = blind.Question{Module: t.cfg.Digest, Rows: rows, Long: p.face.IsLong()}

	var err error
	if q.scheme, err = p.scheme.First(rows); err != nil {
		return nil, err
	}
	if q.key, err = t.chooseKey(ctx, p, b); err != nil {
		return nil, err
	}
	b.Stats.Watch.Lap(&b.Stats.Keygen)

	for _, step := range steps {
		if err := step(ctx, q); err != nil {
			q.Release(ctx)
			return nil, keyring.ExplainRemoved(t.cfg.KeyName, err)
		}
	}
	return q, nil
}

func (q *query) emit(ctx context.Context, e base.Event) { q.table.cfg.Env.Emit(ctx, e) }

// encode has the Brain encode the rows and the controls.
func encode(ctx context.Context, q *query) error {
	b := q.block
	controls, err := q.table.controls.draw(q.key, b.Entry)
	if err != nil {
		return err
	}

	q.batch, err = q.table.cfg.Brain.Encode(ctx, b, controls)
	b.Stats.Watch.Lap(&b.Stats.Encode)
	return err
}

// loadKeys generates or loads the keys. Before that, it announces a slow question to a forest.
func loadKeys(ctx context.Context, q *query) (err error) {
	b, f := q.block, q.plan.face
	if took := time.Duration(f.Cost.Steps) * StepTime; f.Forest != nil && took >= announcedTime {
		b.Estimate = fmt.Sprintf("%d MB to upload, and roughly %v of a member's CPU time",
			planmem.Megabytes(f.UploadBytes()), took.Round(time.Second))
		q.emit(ctx, base.Event{Phase: "prepare", Detail: b.Estimate})
	}

	q.keys, err = q.table.loadKeys(ctx, q.key)
	b.Stats.Watch.Lap(&b.Stats.Keygen)
	return err
}

// shuffled reports whether the rows are in a secret order, as in all blocks under a renewed key.
func (q *query) shuffled() bool { return q.plan.face.IsBlock() && q.key.Renewed() }

// arrange sets q.slots, and returns the rows in the order of their slots.
func (q *query) arrange() (_ []codec.Plaintext, err error) {
	rows := q.batch.Plaintexts()
	if !q.shuffled() {
		q.slots = sequence(len(rows))
		return rows, nil
	}

	if q.slots, err = shuffle(len(rows), q.keys, q.block.Entry.Nonce); err != nil {
		return nil, err
	}
	arranged := make([]codec.Plaintext, len(rows))
	for i, slot := range q.slots {
		arranged[slot] = rows[i]
	}
	return arranged, nil
}

// forestVectors returns the only input of each row of a forest.
func (q *query) forestVectors(rows []codec.Plaintext) [][]float64 {
	name := q.table.cfg.Module.manifest.Inputs[0].Name
	vectors := make([][]float64, len(rows))
	for i, row := range rows {
		vectors[i] = row.Inputs[name]
	}
	return vectors
}

// encrypt encrypts all inputs, and sets them aside for an upload if no call can hold them.
func encrypt(ctx context.Context, q *query) error {
	rows, err := q.arrange()
	if err != nil {
		return err
	}

	f := q.plan.face
	vectors := rows[0].Inputs
	switch {
	case f.Forest != nil:
		if vectors, err = f.Spread(q.forestVectors(rows)); err != nil {
			return err
		}
	case f.IsBlock():
		vectors = Pack(f.Inputs, f.Block, rows)
	}

	q.emit(ctx, base.Event{Phase: "encrypt"})
	inputs, err := Encrypt(publicPlan(f), vectors, q.keys, q.block.Entry.Nonce)
	if err != nil {
		return err
	}

	total := 0
	for _, in := range inputs {
		total += len(in.Data)
	}
	for _, in := range inputs {
		named := q.addInput(in)
		if total <= enclosedBytesMax {
			named.Data = in.Data
		} else {
			q.blobs = append(q.blobs, in)
		}
	}
	return q.encryptZero(inputs)
}

// addInput names an input in the question and the request.
func (q *query) addInput(in Input) *cerberusv1.NamedBlob {
	digest := in.Digest // A slice of in.Digest would keep the data alive.
	named := &cerberusv1.NamedBlob{Name: in.Name, Digest: digest[:], Bytes: int64(len(in.Data))}
	q.inputs = append(q.inputs, named)
	q.question.Inputs = append(q.question.Inputs, digest)
	return named
}

// encryptZero completes the question with the ciphertext that members use for blinding.
func (q *query) encryptZero(inputs []Input) (err error) {
	b := q.block
	random := q.keys.Random(b.Entry.Nonce, "zero"+JoinDigests(inputs), nil)

	q.question.KeySet = q.keys.Digest
	q.question.Zero, err = q.plan.scheme.EncryptZero(q.keys.Secret, random)
	b.Stats.Watch.Lap(&b.Stats.Encrypt)
	return err
}

func (q *query) Upload(ctx context.Context, upload exchange.UploadFunc) error {
	inputs := q.blobs
	if !q.block.Failover {
		q.blobs = nil
	}
	return q.send(ctx, upload, inputs)
}

// send uploads the keys to the cluster, and some inputs to the member that will answer, so that no
// node has to relay all blocks.
func (q *query) send(ctx context.Context, upload exchange.UploadFunc, inputs []Input) error {
	for _, in := range inputs {
		q.uploaded = append(q.uploaded, in.Digest)
	}

	return upload(func(member cerberusv1connect.BlobServiceClient) error {
		if err := q.ensureKeys(ctx); err != nil || len(inputs) == 0 {
			return err
		}
		if member != nil && q.sendInputs(ctx, member, inputs) == nil {
			return nil
		}
		return q.sendInputs(ctx, q.table.cfg.Blobs, inputs)
	})
}

// Restore also sends the inputs that the query has kept.
func (q *query) Restore(ctx context.Context) error {
	if err := q.sendKeys(ctx); err != nil || len(q.blobs) == 0 {
		return err
	}
	return q.sendInputs(ctx, q.table.cfg.Blobs, q.blobs)
}

func (q *query) sendInputs(
	ctx context.Context, to cerberusv1connect.BlobServiceClient, inputs []Input,
) error {
	sent, err := q.table.cfg.Brain.Upload(ctx, to, new(keyring.Keys), inputs)
	q.block.Stats.UploadBytes += sent
	return err
}

func (q *query) sendKeys(ctx context.Context) error {
	sent, err := q.table.uploadKeys(ctx, q.keys)
	q.block.Stats.KeyBytes += sent
	return err
}

func (q *query) Digest() abi.Digest { return q.question.Digest() }

func (q *query) Request() *cerberusv1.RunRequest {
	req := &cerberusv1.RunRequest{
		Inputs: q.inputs, Zero: q.question.Zero, Rows: uint32(q.question.Rows),
		LongBlock: q.question.Long,
	}
	if !q.question.KeySet.IsZero() {
		req.KeySet = q.question.KeySet[:]
	}
	return req
}

// Resize fails for a shuffled block, because a member answers the first slots.
func (q *query) Resize(questions int) bool {
	scheme, err := q.plan.scheme.First(questions)
	if err != nil || q.shuffled() {
		return false
	}

	q.scheme = scheme
	q.question.Rows = questions
	return true
}

func (q *query) AnswerBytes() int { return q.scheme.AnswerBytes() }

func (q *query) Check(answer []byte) error {
	_, err := q.scheme.Parse(answer)
	return err
}

func (q *query) Statement(record, answer abi.Digest) abi.Digest {
	return q.question.StatementOf(record, answer)
}

func (q *query) Release(ctx context.Context) {
	q.table.cleanUp(q.block, func() {
		q.revokeInputs(ctx)
		q.table.cfg.Keyring.Release(ctx, q.key)
	})

	// The answer may wait for its turn, and the inputs and the key set are large.
	q.inputs = nil
	q.blobs = nil
	if q.keys != nil {
		q.keys = &keyring.Keys{Secret: q.keys.Secret}
	}
}

// revokeInputs deletes the inputs of a block, a forest or a bootstrapping run from the cluster,
// where they would fill the account's quota of blobs.
func (q *query) revokeInputs(ctx context.Context) {
	if f := q.plan.face; !f.IsBlock() && f.Cost == (face.Cost{}) {
		return
	}

	for _, digest := range q.uploaded {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revokeTimeout)
		// If this fails, the unused blob expires.
		_, _ = q.table.cfg.Blobs.RevokeBlob(ctx, &cerberusv1.RevokeBlobRequest{Digest: digest[:]})
		timedOut := ctx.Err() != nil
		cancel()

		// A long block can have hundreds of blobs, so an absent cluster must cost only one timeout.
		if timedOut {
			return
		}
	}
}
