package client

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"path"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/phases"
)

const (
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

// ControlQuestions returns the number of questions that [Stream.Controls] adds to a table. They are
// more if a quota or a member's credit keeps blocks below 32 rows, and fewer in long blocks.
func (b *Brain) ControlQuestions(rows int) int {
	if rows == 0 || !b.HasBlocks() {
		return 0
	}
	least, most := b.sealed.plans.BlockSize()
	return max(exchange.ControlsFor(rows, most), least-rows)
}

// parseControls returns the distinct, undisclosed controls of a stream, or nil if it has none.
func (b *Brain) parseControls(ctx context.Context, s Stream) ([]control, error) {
	if s.Controls == nil {
		return nil, nil
	}

	size := 0
	if b.sealed != nil && (b.sealed.plans.HasControls() || b.client.anyControls) {
		_, size = b.sealed.plans.BlockSize()
	}
	switch {
	case b.OnlyGarbles():
		return nil, fmt.Errorf("%w: controls are hidden in encrypted blocks; ask without controls, or "+
			"without --garbled=always", ErrUsage)
	case size < 2:
		return nil, fmt.Errorf("%w: controls need sealed exact trees or a sealed linear model with "+
			"blocks, which %s is not", ErrUsage, b.name)
	case b.recipe() == nil && !b.client.anyControls:
		// An author's own decode could widen the tolerance for scores of its choice.
		return nil, fmt.Errorf("%w: controls need a model from `cerberus brain import` of this release or "+
			"an earlier one, which %s is not; its author can import a rules file", ErrUsage, b.name)
	case !s.Together:
		return nil, fmt.Errorf("%w: controls are hidden in blocks, so the rows must be asked together",
			ErrUsage)
	}

	excluded, err := b.client.disclosed()
	if err != nil {
		return nil, err
	}
	var controls []control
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
			controls = append(controls, control{index: i, request: request, numbers: c.Numbers})
		}
	}
	if len(controls) < exchange.ControlsMin {
		return nil, fmt.Errorf("%w: only %d controls are distinct, answered and undisclosed; give at "+
			"least %d, and preferably some hundreds", ErrUsage, len(controls), exchange.ControlsMin)
	}

	if warning := controlShortage(len(controls), s.Count, size); warning != "" {
		b.client.event(ctx, Event{Phase: phases.FewControls, Detail: warning})
	}
	return controls, nil
}

// controlShortage returns a warning if a table needs more controls than it has known rows, or else
// "". A changed model treats a repeated control as it did before, so only distinct ones detect it.
func controlShortage(known, rows, blockSize int) string {
	if known >= min(exchange.ControlsFor(rows, blockSize), knownRowsAdvised) {
		return ""
	}

	missed := math.Pow(0.99, float64(known))
	return fmt.Sprintf("only %d known rows can serve as controls; however often they repeat, they "+
		"miss a change in 1 %% of the rows with a chance of %.0f %%; give at least %d",
		known, 100*missed, knownRowsAdvised)
}

// checkControls compares the scores of a block's controls with their earlier answers.
//
// Both runs are within their stated errors of the model's scores, so the earlier scores are within
// the sum of those errors of the present ones. Decoding with that sum as the bound therefore gives
// the largest honest difference of each number. The earlier run may have used any Plan.
func (s *sealedBatch) checkControls(
	ctx context.Context, values []scores, errs map[string]float64,
) error {
	if len(s.controls) == 0 {
		return nil
	}

	b := s.brain
	bounds := b.largestErrors()
	for name, present := range errs {
		bounds[name] += present
	}

	wrong := 0
	rows := s.rows[len(s.rows)-len(s.controls):]
	for i, reply := range b.decodeAll(ctx, rows, values, evidence{rounding: bounds}) {
		wrong += count(!s.controls[i].matches(reply))
	}
	if wrong == 0 {
		return nil
	}
	return fmt.Errorf("%w: %d of a block's %d controls differ from their earlier scores, so its "+
		"answers are discarded; unless the known scores are rounded or misplaced, the members are "+
		"not running the same model of %s, and the table's other answers are in doubt too",
		ErrVerification, wrong, len(s.controls), b.name)
}

func (c control) matches(r Reply) bool {
	if r.Err != nil {
		return false
	}
	for name, want := range c.numbers {
		got, ok := r.Answer.Get(name)
		bound := r.Precision.Numbers[hostcall.Stem(r.Answer, name)]
		if !ok || !(math.Abs(got-want) <= bound+savedScoreError*math.Abs(got)) {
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
	return c.conn.Store.Write(path.Join(disclosedFolder, fmt.Sprintf("%x", name[:])), digests)
}

// disclosed returns the digests of the disclosed rows.
func (c *Client) disclosed() (map[abi.Digest]bool, error) {
	rows := make(map[abi.Digest]bool)
	files, err := c.conn.Store.List(disclosedFolder)
	for _, file := range files {
		digests, err := c.conn.Store.Read(file)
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
