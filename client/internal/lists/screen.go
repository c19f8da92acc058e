package lists

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// screeningRun is the state of one call of [Edition.Screen].
type screeningRun struct {
	list   *Edition
	result *Screening
	// members is nil until the run begins.
	members *members.Round
	// pending are the valid keys, in order.
	pending []*pendingKey
	cost    served.TrafficSum
	// rows are the verified rows that the answers rest on, by their numbers.
	rows map[int]listRow
	// failure is the first cause for which a valid key was not asked, and unrecorded the first error
	// of the record.
	failure, unrecorded error
}

// pendingKey is a valid key on its way to an answer.
type pendingKey struct {
	answer   *Answer
	question *list.Question
	// outputs has the OPRF's output for each key of the question, and fetched its row.
	outputs []list.Output
	fetched []fetchedRow
}

func (k *pendingKey) evaluated() bool { return len(k.outputs) == len(k.question.Keys) }

// Questions returns how many questions [Edition.Screen] would count against the quota for these
// keys. Invalid keys and those in the record cost none.
func (l *Edition) Questions(keys [][]string) (int, error) {
	run := l.newRun(AnswersFor(keys))
	if err := run.recall(); err != nil {
		return 0, err
	}
	return len(run.unknown()) * l.header.KeysPerQuestion(), nil
}

// Screen asks the list about keys, each of which has one cell for each of [ListInfo.Keys].
//
// It always returns an answer for every key. If a valid key is [NotAsked], the error is the first
// cause of that, and the other answers still hold. An invalid key is not an error.
//
// Nodes learn how many keys this account asks, and when. The calls and their sizes do not depend on
// the keys or on the answers. Screen closes the client's idle connections, except those of a
// client.Config.Transport, before it checks or searches a row. The time of that search depends on
// the entries found, so the caller should not call a node right afterwards, nor because of an
// answer.
func (l *Edition) Screen(ctx context.Context, keys [][]string) (*Screening, error) {
	return l.ScreenAnswers(ctx, AnswersFor(keys))
}

// AnswersFor returns an answer for each key, none of them asked yet.
func AnswersFor(keys [][]string) []Answer {
	answers := make([]Answer, len(keys))
	for i, key := range keys {
		answers[i] = Answer{Key: append([]string{}, key...), Status: NotAsked}
	}
	return answers
}

func (l *Edition) newRun(answers []Answer) *screeningRun {
	r := &screeningRun{
		list: l, result: &Screening{ListInfo: l.Info(), Answers: answers}, rows: map[int]listRow{},
	}
	r.result.Threshold = cmp.Or(l.opts.Threshold, l.header.Threshold())
	for i := range answers {
		a := &answers[i]
		if a.Err != nil {
			continue
		}
		if question, err := l.header.Question(a.Key...); err != nil {
			a.Refuse(ReasonInvalidKey, fmt.Errorf("%w: %w", base.ErrUsage, err))
		} else {
			question.Threshold = r.result.Threshold
			r.pending = append(r.pending, &pendingKey{answer: a, question: question})
		}
	}
	return r
}

// ScreenAnswers is Screen for answers that have their keys. It skips those that have an error.
func (l *Edition) ScreenAnswers(ctx context.Context, answers []Answer) (_ *Screening, err error) {
	c, r := l.table.Conn, l.newRun(answers)
	defer c.Closing(ctx, &err)
	r.result.Time = c.Now().UTC().Format(time.RFC3339)
	if len(r.pending) == 0 {
		return r.result, nil
	}
	r.members = seals.NewRound(c, l.seal, l.wallet)
	source, err := r.begin(ctx)
	if err != nil {
		r.members.End(ctx)
		r.fail(r.pending, base.ReasonOf(err), err)
		return r.result, err
	}
	r.evaluate(ctx)
	if source.all == nil {
		r.fetch(ctx, source)
	}
	c.Transport.CloseIdle()

	c.Emit(ctx, base.Event{Phase: "search rows"})
	for _, k := range r.pending {
		if k.answer.Err == nil {
			r.search(k, source)
		}
	}
	r.result.Traffic = r.cost.Total()
	if l.record != nil {
		r.unrecorded = cmp.Or(r.unrecorded, l.record.addScreening(r.result, r.rows))
	}
	return r.result, errors.Join(r.failure, r.unrecorded)
}

// begin does everything that can fail before the quota is spent.
func (r *screeningRun) begin(ctx context.Context) (*rowSource, error) {
	l := r.list
	// No member is called for keys that the record holds, so the client must notice the expiry.
	if err := r.members.Check(members.Answer); base.RefusedFor(err, base.SealExpired) {
		return nil, err
	}
	if err := r.recall(); err != nil {
		return nil, err
	}
	if len(r.unknown()) == len(r.pending) { // Without a member, the table would be of no use.
		if _, err := r.members.Choose(ctx, r.members.Members, members.Demand{Least: 1}); err != nil {
			return nil, err
		}
	}
	source, err := l.table.prepare(ctx, len(r.pending)*l.header.KeysPerQuestion(), &r.cost)
	if err != nil {
		return nil, err
	}
	r.result.Way = served.Downloaded
	if source.all == nil {
		r.result.Way, r.result.Alone = served.Asked, l.table.Alone
		r.result.Signed = served.Signers(l.table.Nodes)
	}
	if l.record != nil {
		err = l.record.addEdition(source.index, source.digests)
	}
	return source, err
}

// recall takes the outputs of known keys from the record.
func (r *screeningRun) recall() (err error) {
	if r.list.record == nil {
		return nil
	}
	for _, k := range r.pending {
		if k.outputs, err = r.list.record.recall(k.question); err != nil {
			return err
		}
	}
	return nil
}

// unknown returns the keys that members have yet to evaluate.
func (r *screeningRun) unknown() []*pendingKey {
	return slices.DeleteFunc(slices.Clone(r.pending), (*pendingKey).evaluated)
}

// fail marks keys as not asked.
func (r *screeningRun) fail(keys []*pendingKey, reason string, err error) {
	for _, k := range keys {
		k.answer.Refuse(reason, err)
		r.failure = cmp.Or(r.failure, err)
	}
}

// evaluate has members evaluate the unknown keys. Equal keys are blinded and sent like all others.
func (r *screeningRun) evaluate(ctx context.Context) {
	l, unknown := r.list, r.unknown()
	if len(unknown) == 0 {
		return
	}
	var keys [][]byte
	for _, k := range unknown {
		keys = append(keys, k.question.Keys...)
	}
	var request *list.Request
	var blinded [2]int // the first key and the number of keys in request
	outputs := make([]list.Output, len(keys))
	send := func(ctx context.Context, at *members.Call) (err error) {
		l.table.Conn.Emit(ctx, base.Event{
			Phase: "ask members", Done: int64(at.First), Total: int64(len(keys)),
		})
		if span := [2]int{at.First, at.Count}; span != blinded { // A repeated request counts once.
			if request, err = list.Blind(l.header.PublicKey, keys[at.First:][:at.Count]); err != nil {
				return fmt.Errorf("blind the keys: %w", err)
			}
			blinded = span
		}
		return r.call(ctx, at, request, outputs[at.First:])
	}

	done, err := r.members.AskAll(ctx, len(keys), list.BatchMax, send)
	r.result.Cost = r.members.End(ctx).Charge(l.wallet)
	r.result.Questions = done + r.result.Cost.Lost
	each := l.header.KeysPerQuestion()
	for i, k := range unknown[:done/each] {
		k.outputs = outputs[i*each:][:each]
	}
	if err != nil {
		r.fail(unknown[done/each:], base.ReasonOf(err), err)
	}
}

// call sends one batch to a member, and verifies that it used the secret of the header's public
// key. The proof enters the record at once, because the quota is spent.
func (r *screeningRun) call(
	ctx context.Context, at *members.Call, request *list.Request, outputs []list.Output,
) error {
	req := &cerberusv1.EvaluateRequest{Call: at.Header, Elements: request.Blinded()}
	resp, err := at.Client.Evaluate(ctx, req)
	r.cost.Add(int64(proto.Size(req)), int64(proto.Size(resp)))
	if err != nil {
		return err
	}
	verified, transcript, err := request.Finalize(resp.GetElements(), resp.GetProof())
	if err != nil {
		return fmt.Errorf("%w: the reply of member %s: %w", base.ErrVerification, at.Member, err)
	}
	copy(outputs, verified)
	if record := r.list.record; record != nil {
		r.unrecorded = cmp.Or(r.unrecorded, record.addProof(transcript, verified))
	}
	return nil
}

// fetch fetches a row for every output.
func (r *screeningRun) fetch(ctx context.Context, source *rowSource) {
	keys := slices.DeleteFunc(slices.Clone(r.pending), func(k *pendingKey) bool {
		return !k.evaluated()
	})
	var numbers []int
	for _, k := range keys {
		for _, y := range k.outputs {
			numbers = append(numbers, r.list.header.RowOf(y))
		}
	}
	fetched, err := r.list.table.fetchRows(ctx, source.asker, numbers, &r.cost)
	each := r.list.header.KeysPerQuestion()
	for i, k := range keys[:len(fetched)/each] {
		k.fetched = fetched[i*each:][:each]
	}
	if err != nil {
		r.fail(keys[len(fetched)/each:], base.ReasonOf(err), err)
	}
}

// search checks the rows of a key and looks for its entries. A repeated row is checked again, so
// that a node's lie is noticed whichever keys were asked.
func (r *screeningRun) search(k *pendingKey, source *rowSource) {
	rows := make([]list.Row, len(k.outputs))
	for i, y := range k.outputs {
		number := r.list.header.RowOf(y)
		if source.all != nil {
			rows[i], r.rows[number] = source.all[number].Row, source.all[number]
			continue
		}
		row, err := source.digests.Row(number, k.fetched[i].data)
		if err != nil {
			r.fail([]*pendingKey{k}, ReasonRowChanged, fmt.Errorf("%w: %s sent a row that the author "+
				"did not sign; use another node", base.ErrVerification, k.fetched[i].from))
			return
		}
		rows[i], r.rows[number] = row, listRow{row, k.fetched[i].data}
	}
	found, err := k.question.Answer(k.outputs, rows)
	if err != nil {
		err = corruptList(r.list.seal.Signed, err)
		r.fail([]*pendingKey{k}, base.ReasonOf(err), err)
		return
	}
	k.answer.set(found, r.result.Values)
}
