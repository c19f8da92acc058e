package client

import (
	"fmt"
	"math/bits"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
)

// A run within its gas limit can overrun its time budget, because the machine is busy or because a
// hostile module makes gas slow, for example with cache misses. The client cannot tell which, so it
// uses predictive mitigation: it pads the run to the budget times the next power of two. The
// exponent is the padding level, and the level is all that a node can observe.
//
// A raised level applies to later questions too, also in other processes, and falls by one after
// every paddingDecay of them, however long their runs took. A module can therefore signal only by
// raising the level, at most once per paddingDecay questions in the long run, and a load spike
// slows a bounded number of questions.

const (
	// paddingDecay is the number of questions after which the padding level falls by one.
	paddingDecay = 32
	// paddingLevelMax bounds a stored level. It stretches the shortest budget, quoteRoom, beyond the
	// sandbox's default timeout.
	paddingLevelMax = 15
)

// padding is the number of questions that remain until the padding level is 0 again.
type padding int

// level returns the exponent of the factor by which a budget is stretched.
func (p padding) level() int { return (int(p) + paddingDecay - 1) / paddingDecay }

// levelFor returns the lowest padding level at which a budget covers the time spent.
func levelFor(spent, budget time.Duration) int {
	if spent <= budget {
		return 0
	}
	return bits.Len64(uint64((spent - 1) / max(budget, 1)))
}

// paddingName returns the store's file for the padding of a series. Series of very different
// lengths have separate files, so that a spike in one short run does not multiply the time of a
// whole table. So do local runs, which must not show in a later task.
func (b *Brain) paddingName(of series) string {
	kind := strconv.Itoa(bits.Len(uint(of.count - 1)))
	if of.local {
		kind = "local"
	}
	return fmt.Sprintf(connection.PaddingFolder+"%s-%s-%s", base.HexName(b.module), of.phase, kind)
}

// loadPadding reads a padding. A missing or corrupt file means none.
func (c *Client) loadPadding(name string) padding {
	text, err := c.conn.Store.Read(name)
	if err != nil {
		return 0
	}
	n, err := strconv.Atoi(string(text))
	if err != nil || n < 0 || n > paddingLevelMax*paddingDecay {
		return 0
	}
	return padding(n)
}

// advancePadding counts one question and raises the stored level to at least level. It ignores
// errors of the store: it writes only after an overrun, which must not make a question fail.
func (c *Client) advancePadding(name string, level int) {
	c.paddingMu.Lock()
	defer c.paddingMu.Unlock()
	old := c.loadPadding(name)
	switch next := max(old-1, padding(min(level, paddingLevelMax)*paddingDecay)); next {
	case old:
	case 0:
		_ = c.conn.Store.Remove(name)
	default:
		_ = c.conn.Store.Write(name, strconv.AppendInt(nil, int64(next), 10))
	}
}
