// Package admin manages a cluster: its nodes and roles, the versions of its public Brains, accounts
// and units, policy, pools, exams, backups and diagnostics. Most calls need a role.
//
// Each method is one or a few calls to a node, and keeps no state. The package serves the commands
// of cerberus, and may change in any release.
package admin

import (
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/connection"
)

// A Client adds the calls that manage a cluster to a client. It is safe for concurrent use.
type Client struct {
	*client.Client

	conn *connection.Conn
}

// New returns a client that shares the connection of c, and lasts until c is closed.
func New(c *client.Client) *Client { return &Client{c, c.Connection()} }
