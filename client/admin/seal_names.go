package admin

import (
	"context"
	"errors"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/order"
)

// SealNames returns the names of seals by the digest that their receipts have in place of a module.
// It includes a removed seal if this client's store has published or asked it, or if the client may
// read the audit log and finds it there.
func (c *Client) SealNames(ctx context.Context) (map[abi.Digest]string, error) {
	names := map[abi.Digest]string{}
	add := func(author abi.Address, name string) { names[order.SealSubject(author, name)] = name }
	conn, err := c.conn.Connect(ctx, false)
	if err != nil || conn.Status.GetLevel() < level.Seals {
		return names, err
	}
	listed, errSeals := seals.List(ctx, c.conn)
	for _, s := range listed {
		add(s.Author, s.Name)
	}
	pins, errPins := connection.ReadTable[seals.Pin](c.conn.Store, connection.SealsFile)
	for key, pin := range pins {
		_, name, _ := strings.Cut(key, "/")
		for author := range pin.Newest {
			add(author, name)
		}
	}
	records, _, err := c.AuditRecords(ctx, 0)
	if errors.Is(err, client.ErrRefused) {
		err = nil // only admins read the audit log
	}
	for _, r := range records {
		if r.GetAction() != "publish_seal" || len(r.GetSigner()) != abi.AddressBytes {
			continue
		}
		for _, d := range r.GetDetails() {
			if d.GetName() == "name" && abi.ValidName(d.GetValue()) {
				add(abi.Address(r.GetSigner()), d.GetValue())
			}
		}
	}
	return names, errors.Join(errSeals, errPins, err)
}
