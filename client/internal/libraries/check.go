package libraries

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/phases"
)

// scoreNoise exceeds the error of any honest score. A search of texts that do not match the hints
// yields scores spread over the whole range, which is 128 times as wide.
const scoreNoise = scan.PassageLength * scan.QuestionLength / 128

// checkNewNode checks a node before its first question about a version.
func (l *Library) checkNewNode(
	ctx context.Context, parts *libraryParts, cost *served.TrafficSum,
) error {
	if err := l.Mu.LockContext(ctx); err != nil {
		return err
	}
	defer l.Mu.Unlock()
	node := l.Nodes[0].Address
	if slices.Contains(l.State.Checked, node) {
		return nil
	}
	l.Conn.Emit(ctx, base.Event{Phase: phases.CheckNodes})
	if err := l.askZeros(ctx, parts, cost); err != nil {
		return err
	}
	l.State.Checked = append(l.State.Checked, node)
	return l.KeepState()
}

// checkAtRandom catches a node that guesses the first check and cheats afterwards. The lot is drawn
// again after each check, and is followed by the same work for a check as for a question. So every
// search is a check with the same probability, whatever the node has seen before.
func (l *Library) checkAtRandom(
	ctx context.Context, parts *libraryParts, cost *served.TrafficSum,
) error {
	for l.Limits.CheckOneIn > 0 {
		var lot [4]byte
		if _, err := io.ReadFull(l.Conn.Rand, lot[:]); err != nil {
			return fmt.Errorf("generate random numbers: %w", err)
		}
		if binary.LittleEndian.Uint32(lot[:])%uint32(l.Limits.CheckOneIn) != 0 {
			break
		}
		if err := l.askZeros(ctx, parts, cost); err != nil {
			return err
		}
	}
	return nil
}

// askZeros asks for the scores of a question of zeros, which looks like any other. All are zero if
// the node searches the texts that the hints belong to. A real question is never checked in this
// way: a node that adds to one score could see from the client's reaction whether the question is
// near it.
func (l *Library) askZeros(
	ctx context.Context, parts *libraryParts, cost *served.TrafficSum,
) error {
	q, err := parts.search.Ask(make([]int32, l.header.Numbers))
	if err != nil {
		return fmt.Errorf("encrypt a question: %w", err)
	}
	defer q.Forget()
	answer, err := l.search(ctx, q.Bytes(), cost)
	if err != nil {
		return err
	}
	scores, err := q.Open(answer)
	if err != nil {
		return l.noAnswer(err)
	}
	for _, score := range scores {
		if score > scoreNoise || score < -scoreNoise {
			return fmt.Errorf("%w: %s searches an outdated or partial copy of %s. This question was not "+
				"sent", base.ErrVerification, l.Nodes[0], l.Record)
		}
	}
	return nil
}
