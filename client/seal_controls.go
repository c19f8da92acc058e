package client

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"path"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

const (
	// A table has a control for every rowsPerControl of its rows, and at least tableControlsMin. A
	// block has at least one, and at most blockControlsMax.
	rowsPerControl   = 31
	tableControlsMin = 32
	blockControlsMax = 128
	// knownRowsAdvised distinct controls notice a change in 1 % of the rows 19 times in 20.
	knownRowsAdvised = 300
	// savedScoreError is the relative error of an earlier score that was saved as a 32-bit float.
	savedScoreError = 1e-7

	// disclosedFolder has files with the digests of disclosed rows.
	disclosedFolder = "disclosed"
	disclosedLabel  = "cerberus client disclosed row v1"
)

// A Control is a row with its earlier answer from the same sealed Brain: see [Stream.Controls].
// A member can recognize an encrypted row that it knows, so the row must be secret.
type Control struct {
	Request []byte
	// Numbers has the numbers of the answer by their names.
	Numbers map[string]float64
}

type control struct {
	// index is the position in [Stream.Controls].
	index   int
	request *hostcall.Request
	numbers map[string]float64
}

// A controlPool deals out the controls of a stream.
type controlPool struct {
	list []control
	// size is the most rows of a block.
	size int

	mu sync.Mutex
	// total is the number of the table's rows, or 0 while it is unknown. rows and dealt count the rows
	// and the controls of the blocks so far.
	total, rows, dealt int
	// used is the number of controls that were drawn under the key with the seed.
	seed abi.Digest
	used int
}

// ControlQuestions returns the number of questions that [Stream.Controls] adds to a table. They are
// more if a quota or a member's credit keeps blocks below 32 rows, and fewer in long blocks.
func (b *Brain) ControlQuestions(rows int) int {
	if rows == 0 || !b.HasBlocks() {
		return 0
	}
	return max(controlsFor(rows, b.sealed.block.scheme.Rows()), b.sealed.rowsMin()-rows)
}

// controlsFor returns the controls of a table whose blocks have a size.
func controlsFor(rows, size int) int {
	each := min(rowsPerControl, max(1, size-1))
	return max(tableControlsMin, (rows+each-1)/each)
}

// newControlPool returns the distinct, undisclosed controls of a stream, or nil if it has none.
func (b *Brain) newControlPool(s Stream) (*controlPool, error) {
	switch {
	case s.Controls == nil:
		return nil, nil //nolint:nilnil // The stream has no controls.
	case !b.HasBlocks() || b.sealed.block.scheme.Rows() < 2 || !b.client.renews(b.sealed.block):
		return nil, fmt.Errorf("%w: controls need sealed exact trees or a sealed linear model with "+
			"blocks, which %s is not", ErrUsage, b.name)
	case b.recipe() == nil && !b.client.sealedKeys.renewAll:
		// An author's own decode could widen the tolerance for scores of its choice.
		return nil, fmt.Errorf("%w: controls need a model from `cerberus brain import` of this release or "+
			"an earlier one, which %s is not", ErrUsage, b.name)
	case !s.Together:
		return nil, fmt.Errorf("%w: controls are hidden in blocks, so the rows must be asked together",
			ErrUsage)
	}
	excluded, err := b.client.disclosed()
	if err != nil {
		return nil, err
	}
	p := &controlPool{size: b.sealed.block.scheme.Rows(), total: s.Count}
	for i, c := range s.Controls {
		request, _, err := b.parse(c.Request)
		if err == nil && len(c.Numbers) == 0 {
			err = fmt.Errorf("%w: it has no score", ErrUsage)
		}
		if err != nil {
			return nil, fmt.Errorf("control %d: %w", i+1, err)
		}
		if d := rowDigest(c.Request); !excluded[d] {
			excluded[d] = true
			p.list = append(p.list, control{index: i, request: request, numbers: c.Numbers})
		}
	}
	if len(p.list) < tableControlsMin {
		return nil, fmt.Errorf("%w: only %d controls are distinct, answered and undisclosed; give at "+
			"least %d, and preferably some hundreds", ErrUsage, len(p.list), tableControlsMin)
	}
	return p, nil
}

// shortage returns a warning if the table needs more controls than a small pool has, or else "".
// A changed model treats a repeated control as it did before, so only distinct ones can detect it.
func (p *controlPool) shortage() string {
	if p == nil || len(p.list) >= min(controlsFor(p.total, p.size), knownRowsAdvised) {
		return ""
	}

	missed := math.Pow(0.99, float64(len(p.list)))
	return fmt.Sprintf("only %d known rows can serve as controls; however often they repeat, they "+
		"miss a change in 1 %% of the rows with a chance of %.0f %%; give at least %d",
		len(p.list), 100*missed, knownRowsAdvised)
}

// endsAfter notes the number of valid rows that have no block yet.
func (p *controlPool) endsAfter(rows int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total = p.rows + rows
}

// due returns the number of controls for the next rows, so that each row gets an equal share.
func (p *controlPool) due(rows int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	end := int64(p.rows + rows)
	due := end / rowsPerControl
	if p.total > 0 {
		due = end * int64(controlsFor(p.total, p.size)) / int64(p.total)
	}
	// A member that has forced short blocks, and so extra controls, must get no fewer later.
	return max(1, min(max(int(due)-p.dealt, rows/rowsPerControl), blockControlsMax, len(p.list)))
}

// split divides at least two slots among the first of some rows and their controls.
func (p *controlPool) split(slots, offered int) (rows, controls int) {
	for rows = min(offered, slots-1); rows > 1 && rows+p.due(rows) > slots; {
		rows--
	}
	return rows, min(p.due(rows), slots-rows)
}

// deal counts a block's rows and controls, if there is a pool.
func (p *controlPool) deal(e journalEntry) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rows, p.dealt = p.rows+e.Size, p.dealt+e.Controls
	if e.Long { // It has fewer than its share, and later blocks do not make up for that.
		p.dealt += max(0, e.Size/rowsPerControl+1-e.Controls)
	}
}

// fits reports whether a recorded block has the controls that a pool, or its absence, calls for.
func (p *controlPool) fits(e journalEntry) bool {
	if p == nil {
		return e.Controls == 0
	}
	return e.Controls > 0 && !e.Key.IsZero() && e.FirstControl <= len(p.list)-e.Controls
}

// claim is [keyRing.claim] for a block with controls, which it also draws.
//
// A member can compare any two rows under one key. If a control appeared twice, or the other rows
// did, the member could tell them apart. So each key draws from its own permutation of the pool,
// and a new key begins when that is used up, or when rows are encrypted a second time.
func (p *controlPool) claim(
	ctx context.Context, q *streamBlock, r *keyRing, scores int,
) (keyOrder, []keyOrder, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if q.repeats || p.used+q.entry.Controls > len(p.list) {
		r.detach() // Only this pool uses the ring.
	}
	key, retired, err := r.claim(ctx, q.table.brain.client, scores)
	if err == nil && key.seed != p.seed {
		p.seed, p.used = key.seed, 0
	}
	q.entry.FirstControl, p.used = p.used, p.used+q.entry.Controls
	return key, retired, err
}

// drawn returns the controls of a block.
func (p *controlPool) drawn(key keyOrder, e journalEntry) (controls []control, _ error) {
	if p == nil {
		return nil, nil
	}
	order, err := permute(len(p.list), e.FirstControl+e.Controls, key.random("controls"))
	for i := 0; i < e.Controls && err == nil; i++ {
		controls = append(controls, p.list[order[e.FirstControl+i]])
	}
	return controls, err
}

// checkControls compares the scores of a question's controls with their earlier answers.
//
// Both runs are within their stated errors of the model's scores, so the earlier scores are within
// the sum of those errors of the present ones. Decoding with that sum as the bound therefore gives
// the largest honest difference of each number. The earlier run may have used any Plan.
func (b *Brain) checkControls(ctx context.Context, q *sealedQuestion, values []scores) error {
	if len(q.controls) == 0 {
		return nil
	}
	bounds := b.statedErrors(q.scheme)
	for name, earlier := range b.largestErrors() {
		bounds[name] += earlier
	}
	wrong := 0
	for i, reply := range b.decodeAll(ctx, q.rows[q.size:], values, evidence{rounding: bounds}) {
		wrong += count(!q.controls[i].matches(reply))
	}
	if wrong == 0 {
		return nil
	}
	return fmt.Errorf("%w: %d of a block's %d controls differ from their earlier scores, so its "+
		"answers are discarded; unless the known scores are rounded or misplaced, the members are "+
		"not running the same model of %s, and the table's other answers are in doubt too",
		ErrVerification, wrong, len(q.controls), b.name)
}

func (c control) matches(r Reply) bool {
	if r.Err != nil {
		return false
	}
	for name, want := range c.numbers {
		got, ok := r.Answer.Get(name)
		if !ok || !(math.Abs(got-want) <= r.Precision.Numbers[name]+savedScoreError*math.Abs(got)) {
			return false
		}
	}
	return true
}

// Disclose records in the store that a vendor may know some requests, which then never serve as
// controls. It sends nothing.
func (c *Client) Disclose(requests [][]byte) error {
	var digests []byte
	for _, request := range requests {
		d := rowDigest(request)
		digests = append(digests, d[:]...)
	}
	name := abi.SumDigest(digests)
	return c.store.Write(path.Join(disclosedFolder, fmt.Sprintf("%x", name[:])), digests)
}

// disclosed returns the digests of the disclosed rows.
func (c *Client) disclosed() (map[abi.Digest]bool, error) {
	rows := make(map[abi.Digest]bool)
	files, err := c.store.List(disclosedFolder)
	for _, file := range files {
		digests, err := c.store.Read(file)
		if err != nil {
			return nil, err
		} else if len(digests)%abi.DigestBytes != 0 {
			return nil, fmt.Errorf("%w: %s is corrupt; remove it, and disclose its rows again", ErrStore, file)
		}
		for d := range slices.Chunk(digests, abi.DigestBytes) {
			rows[abi.Digest(d)] = true
		}
	}
	return rows, err
}

// rowDigest identifies a request, whatever the order of its fields and the notation of its numbers.
func rowDigest(request []byte) abi.Digest {
	var value any
	if json.Unmarshal(request, &value) == nil {
		request, _ = json.Marshal(value) //nolint:errchkjson // It was JSON.
	}
	return abi.LabelledDigest(disclosedLabel, request)
}
