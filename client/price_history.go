package client

import (
	"encoding/hex"
	"maps"

	"github.com/cerberus-host/cerberus/client/internal/connection"
)

// LastPrice returns the price that [Client.RememberPrice] has last stored for a Brain or seal of
// the connected cluster, or "".
func (c *Client) LastPrice(name string) string {
	c.conn.PinsMu.Lock()
	defer c.conn.PinsMu.Unlock()
	// A corrupt file has no prices.
	prices, _ := connection.ReadTable[string](c.conn.Store, connection.PricesFile)
	return prices[c.priceKey(name)]
}

// RememberPrice stores the price that the user has accepted for a Brain or seal, so that a later
// process can tell whether it has risen. The price limits nothing, so errors are ignored.
func (c *Client) RememberPrice(name, price string) {
	c.conn.PinsMu.Lock()
	defer c.conn.PinsMu.Unlock()
	stored, _ := connection.ReadTable[string](c.conn.Store, connection.PricesFile)
	if key := c.priceKey(name); stored[key] != price {
		prices := make(map[string]string)
		maps.Copy(prices, stored)
		prices[key] = price
		_ = connection.WriteIndented(c.conn.Store, connection.PricesFile, prices)
	}
}

func (c *Client) priceKey(name string) string {
	if cluster := c.conn.Transport.ID(); cluster != nil {
		return hex.EncodeToString(cluster[:]) + "/" + name
	}
	return name
}
