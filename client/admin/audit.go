package admin

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// auditRecordsMax stops a node from sending records endlessly. A cluster keeps fewer.
const auditRecordsMax = 1 << 16

// AuditRecords returns the administrative commands with numbers above after, the oldest first, and
// the number of the latest one. It needs the admin role.
func (c *Client) AuditRecords(
	ctx context.Context, after uint64,
) (list []*cerberusv1.AuditRecord, latest uint64, err error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, 0, err
	}
	for len(list) < auditRecordsMax {
		resp, err := c.conn.Nodes.ListAuditRecords(ctx, &cerberusv1.ListAuditRecordsRequest{After: after})
		if err != nil {
			return nil, 0, base.WrapRPC("read the audit log", err)
		}
		if latest == 0 {
			latest = resp.GetLatest() // newer records are left to the next call
		}
		before := after
		for _, r := range resp.GetRecords() {
			if r.GetNumber() > after && r.GetNumber() <= latest {
				list, after = append(list, r), r.GetNumber()
			}
		}
		if after == before {
			break
		}
	}
	return list, latest, nil
}
