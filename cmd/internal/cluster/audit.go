package cluster

import (
	"context"
	"encoding/csv"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// An AuditRecord is one administrative command, in the JSON form of "cerberus cluster audit".
type AuditRecord struct {
	Number  uint64            `json:"number"`
	Time    string            `json:"time"`
	Signer  string            `json:"signer"`
	Action  string            `json:"action"`
	Details map[string]string `json:"details"`
	// Node received the command, and Remote is the caller's address as that node saw it. Both may be
	// empty.
	Node   string `json:"node"`
	Remote string `json:"remote"`
	// DetailsText has the details in their original order, as NAME=VALUE.
	DetailsText string `json:"-"`
}

// ReadAudit returns the retained records whose numbers are above after.
func ReadAudit(ctx context.Context, c *client.Client, after uint64) ([]AuditRecord, error) {
	list, _, err := admin.New(c).AuditRecords(ctx, after)
	if err != nil {
		return nil, err
	}

	records := make([]AuditRecord, 0, len(list))
	for _, r := range list {
		records = append(records, newAuditRecord(r))
	}
	return records, nil
}

func newAuditRecord(r *cerberusv1.AuditRecord) AuditRecord {
	record := AuditRecord{
		Number: r.GetNumber(), Time: TimeText(r.GetTimeMs()),
		Signer: "0x" + hex.EncodeToString(r.GetSigner()), Action: r.GetAction(),
		Details: make(map[string]string), Remote: r.GetRemote(),
	}
	if len(r.GetNode()) > 0 {
		record.Node = "0x" + hex.EncodeToString(r.GetNode())
	}

	var pairs []string
	for _, d := range r.GetDetails() {
		record.Details[d.GetName()] = d.GetValue()
		pairs = append(pairs, d.GetName()+"="+d.GetValue())
	}

	record.DetailsText = strings.Join(pairs, " ")
	return record
}

// WriteAuditCSV writes records as a CSV table with a header.
func WriteAuditCSV(w io.Writer, records []AuditRecord) error {
	lines := [][]string{{"number", "time", "signer", "action", "details", "node", "remote"}}
	for _, r := range records {
		line := []string{
			strconv.FormatUint(r.Number, 10), r.Time, r.Signer, r.Action, r.DetailsText, r.Node, r.Remote,
		}
		for i := range line {
			line[i] = cell(line[i])
		}
		lines = append(lines, line)
	}

	if err := csv.NewWriter(w).WriteAll(lines); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// cell escapes foreign text that a spreadsheet would take for a formula and run.
func cell(s string) string {
	s = display.Plain(s)
	if s != "" && strings.ContainsRune("=+-@", rune(s[0])) {
		return "'" + s
	}
	return s
}
