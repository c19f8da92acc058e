package client

import (
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
)

// LimitAnswerMemory sets the memory for the garbled answers of an author's Brains.
func (c *Client) LimitAnswerMemory(author abi.Address, bytes int64) {
	c.answerMemories.Store(author, exchange.NewAnswerMemory(bytes))
}

// SetClock replaces the clock by which a reading of the free memory ages.
func (c *Client) SetClock(now func() time.Time) { c.conn.Now = now }
