// Package publish is the vendor's side of seals: it publishes a sealed Brain or list, and renews,
// sells, moves and proves it.
//
// Start at [Client.PublishSealedBrain] (brain.go) or [Client.PublishList] (list.go). A node
// receives the record in host/internal/service/seal.go.
//
// Every change signs the seal's next record. A draft (draft.go) starts from the store's copy of the
// previous one (store.go), seals the secret and the quotas to the members, and has them confirm.
// The store is written before anything is sent, so that no serial is signed twice.
//
// The package serves the commands of cerberus, and may change in any release.
package publish

import (
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/internal/connection"
)

// A Client acts as the author of seals.
type Client struct {
	conn   *connection.Conn
	client *client.Client
	admin  *admin.Client
}

// New returns a client that shares the connection and the store of c, and lasts until c is closed.
func New(c *client.Client) *Client {
	return &Client{conn: c.Connection(), client: c, admin: admin.New(c)}
}
