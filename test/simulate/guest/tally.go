package main

import (
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// tally is a simple model of the books: what everybody is worth, whatever it is in. It goes by what
// was asked for and answered, and by how tasks ended; it does not look at where units are.
type tally struct {
	run   *run
	worth map[abi.Address]int64
	// price is that of a run, burnt counts the licences that were burnt for.
	price, burnt uint64
	// orders are the tasks with a price, moves the receipts that there must be beside those of tasks.
	orders map[abi.TaskID]order
	moves  int
	// vouchers are the redeemed ones, by the number of their receipt.
	vouchers map[uint64]order
	studies  map[abi.Digest]*studyModel
	stakes   map[abi.TaskID]*stakeModel
	// counted are the tasks that need no receipt any more: those that have one, and those that ended
	// below the level that has receipts. Some of unsure ended in the entry that raised it.
	counted, unsure map[abi.TaskID]bool
	raised          bool
}

// order is who pays what for a task.
type order struct {
	payer abi.Address
	price uint64
}

func newTally(r *run) *tally {
	return &tally{
		worth: map[abi.Address]int64{}, orders: map[abi.TaskID]order{}, vouchers: map[uint64]order{},
		counted: map[abi.TaskID]bool{}, unsure: map[abi.TaskID]bool{},
		studies: map[abi.Digest]*studyModel{}, stakes: map[abi.TaskID]*stakeModel{}, run: r,
	}
}

func (t *tally) move(from, to []byte, amount uint64) {
	if len(from) > 0 {
		t.worth[abi.Address(from)] -= int64(amount)
	}
	if len(to) > 0 {
		t.worth[abi.Address(to)] += int64(amount)
	}
	t.moves++
}

// visit counts a command that took effect.
func (t *tally) visit(cmd *raftlogv1.Command, resp state.Response) error {
	if resp.Code != state.CodeOK || resp.Existing {
		return nil
	}
	switch cmd.GetType() {
	case raftlogv1.CommandType_COMMAND_TYPE_ISSUE_UNITS:
		m := &raftlogv1.IssueUnits{}
		if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
			return err
		}
		t.move(nil, m.GetTo(), m.GetAmount())
	case raftlogv1.CommandType_COMMAND_TYPE_CORRECT_UNITS:
		m := &raftlogv1.CorrectUnits{}
		if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
			return err
		}
		for _, x := range m.GetTakings() {
			t.move(x.GetFrom(), m.GetTo(), x.GetAmount())
		}
	case raftlogv1.CommandType_COMMAND_TYPE_SUBMIT_TASK:
		m := &raftlogv1.SubmitTask{}
		if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
			return err
		}
		if t.price > 0 && m.GetBrain() != freeBrain {
			payer := m.GetClient()
			if len(m.GetPayer()) > 0 {
				payer = m.GetPayer()
			}
			t.orders[abi.TaskID(m.GetTaskId())] = order{abi.Address(payer), t.price}
		}
	case raftlogv1.CommandType_COMMAND_TYPE_REDEEM:
		m := &raftlogv1.Redeem{}
		if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
			return err
		}
		number, _ := resp.Receipt()
		t.vouchers[number] = order{abi.Address(m.GetPayer()), (m.GetUsed() >> 32) * blockPrice}
		t.moves++
	case raftlogv1.CommandType_COMMAND_TYPE_RECLAIM_BRAIN:
		if _, refunded := resp.Receipt(); refunded {
			t.moves++
		}
	case raftlogv1.CommandType_COMMAND_TYPE_ACT:
		m := &raftlogv1.Act{}
		if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
			return err
		}
		t.act(cmd.GetRequest().GetSigner(), m)
	default:
		return t.visitStudy(cmd)
	}
	return nil
}

func (t *tally) act(by []byte, m *raftlogv1.Act) {
	switch what := m.GetWhat().(type) {
	case *raftlogv1.Act_Send:
		t.move(by, what.Send.GetTo(), what.Send.GetAmount())
	case *raftlogv1.Act_SetPrice:
		if what.SetPrice.GetBrain() != languageBrain {
			t.price = what.SetPrice.GetPrice()
		}
	case *raftlogv1.Act_MintBrain:
		if what.MintBrain.GetRoute() == raftlogv1.MintRoute_MINT_ROUTE_BURN {
			t.move(by, nil, (1000+200*t.burnt)*unit)
			t.burnt++
		} else {
			t.moves++ // it is locked, and still his
		}
	}
}

// entry looks at the state after an entry.
func (t *tally) entry(v *state.View) error {
	if !t.raised {
		t.raised = v.Level() == state.Level
		for _, task := range v.Tasks(state.TaskFilter{}, taskClients*tasksEach) {
			switch {
			case task.Open() || t.counted[task.ID]:
			case t.raised:
				t.unsure[task.ID] = true
			default:
				t.counted[task.ID] = true
			}
		}
	}
	b := v.Books()
	if sum := b.Free + b.Held + b.Bonded + b.Locked + b.Open + b.Validators + b.Fund +
		b.Burnt; sum != b.Issued {
		return fmt.Errorf("%d were issued, but the balances total %d", b.Issued, sum)
	}
	return t.run.checkPools(v)
}

// settle counts how tasks ended. Only what was proved is paid: 80 parts of 100 to the node, 10 to
// the owner of the Brain, 8 to all validators at the end of the day, 2 to the fund.
func (t *tally) settle(v *state.View) (validators int64) {
	for id, o := range t.orders {
		task, ok := v.Task(id)
		if !ok || task.Attestation.State != state.AttestSettled {
			continue
		}
		t.worth[o.payer] -= int64(o.price)
		t.payMiner(&task, o.price/100*80)
		t.worth[admin] += int64(o.price / 100 * 10)
		validators += int64(o.price / 100 * 8)
	}
	return validators
}

// compare compares the model with the books of a state in which nothing is open.
func (t *tally) compare(v *state.View) error {
	validators := t.settle(v)
	tasks := 0
	for i, e := range v.OpenReceipts() {
		switch e.Kind {
		case receipt.Validating:
			if !e.Node.IsZero() {
				continue // payMiner has predicted it
			}
			t.worth[e.People.Payee] += int64(e.ToValidators)
			validators -= int64(e.ToValidators)
			t.moves++
		case receipt.Calls:
			if err := t.countCalls(uint64(i), e); err != nil {
				return fmt.Errorf("receipt %d: %w", i, err)
			}
		case receipt.Task:
			tasks++
			if err := t.checkReceipt(v, e); err != nil {
				return fmt.Errorf("receipt %d: %w", i, err)
			}
		default:
		}
	}
	b := v.Books()
	if int64(b.Validators) != validators {
		return fmt.Errorf("validators are to get %d, not %d", b.Validators, validators)
	}
	sum := b.Validators + b.Fund + b.Burnt
	for _, p := range v.Purses(abi.Address{}, 1<<10) {
		has := p.Free + p.Held + p.Bonded + p.Locked + p.Open
		if has != uint64(t.worth[p.Address]) {
			return fmt.Errorf("%s has %+v, but the model predicts %d", p.Address, p, t.worth[p.Address])
		}
		delete(t.worth, p.Address)
		sum += has
	}
	for who, worth := range t.worth {
		if worth != 0 {
			return fmt.Errorf("%s has nothing, and should have %d", who, worth)
		}
	}
	if sum != b.Issued {
		return fmt.Errorf("%d were issued, but the balances total %d", b.Issued, sum)
	}
	return t.checkTree(v, tasks)
}

// checkReceipt compares the receipt of a task with how it ended.
func (t *tally) checkReceipt(v *state.View, e *receipt.Entry) error {
	task, ok := v.Task(e.Task)
	if !ok || t.counted[e.Task] {
		return fmt.Errorf("task %s has one that it should not have", e.Task)
	}
	t.counted[e.Task] = true // and no second one
	o := t.orders[e.Task]
	proven := task.Attestation.State == state.AttestSettled
	paid := uint64(0)
	if proven {
		paid = o.price
	}
	if e.Proven != (proven && !task.Attestation.ByRerun) || proven && forged(&task) ||
		e.Done != (task.State == state.TaskDone) || e.Amount != paid ||
		(e.Refund != 0) != (o.price > 0 && !proven) {
		return fmt.Errorf("task %s is %s, its proof %s, price %d; %+v", e.Task, task.State,
			task.Attestation.State, o.price, e.Receipt)
	}
	return nil
}

// checkTree finds every receipt in its place in the tree.
func (t *tally) checkTree(v *state.View, tasks int) error {
	size := v.Receipts().Size
	for _, task := range v.Tasks(state.TaskFilter{}, taskClients*tasksEach) {
		if !t.counted[task.ID] && !t.unsure[task.ID] {
			return fmt.Errorf("task %s has no receipt", task.ID)
		}
	}
	if size != uint64(tasks+t.moves) {
		return fmt.Errorf("there are %d receipts: %d of tasks, and %d times units moved", size, tasks,
			t.moves)
	}
	root, err := v.ReceiptRoot(size)
	if err != nil {
		return err
	}
	for i, e := range v.OpenReceipts() {
		path, err := v.ProveReceipt(uint64(i), size, nil)
		if err != nil {
			return err
		}
		hashes := make([]tlog.Hash, len(path))
		for j, h := range path {
			hashes[j] = tlog.Hash(h)
		}
		if err := tlog.CheckRecord(hashes, int64(size), tlog.Hash(root), int64(i),
			tlog.RecordHash(e.Append(nil))); err != nil {
			return errors.Join(fmt.Errorf("receipt %d is not in the tree", i), err)
		}
	}
	return nil
}
