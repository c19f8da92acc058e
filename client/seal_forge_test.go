package client_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// authoredTerms has the fields of an author's stored seal that a forged record repeats.
type authoredTerms struct {
	Record     abi.Digest       `json:"record"`
	Parts      []abi.Digest     `json:"parts"`
	Quotas     seal.Quotas      `json:"quotas"`
	Recipients []seal.Recipient `json:"recipients"`
}

// storedSeal returns the file, without its extension, in which an author keeps a name's terms.
func storedSeal(t *testing.T, c *client.Client, r *seal.Record) (string, authoredTerms) {
	t.Helper()
	id := abi.LabelledDigest("cerberus seal store 1", []byte(r.Cluster), r.Author[:], []byte("name"),
		[]byte(r.Name))
	path := fmt.Sprintf("seals/%x", id[:16])

	var file struct {
		Published authoredTerms `json:"published"`
	}
	data, err := c.Connection().Store.Read(path + ".json")
	if err := errors.Join(err, json.Unmarshal(data, &file)); err != nil {
		t.Fatal(err)
	}
	return path, file.Published
}

// sealAgain returns a changed record of the author's seal, and an envelope for that record.
func sealAgain(
	t *testing.T, c *client.Client, s *client.Seal, change func(*seal.Record),
) (*seal.Signed, []byte, error) {
	t.Helper()
	record := s.Signed.Record
	path, terms := storedSeal(t, c, &record)
	secret, err := c.Connection().Store.Read(path + ".secret")
	if err != nil {
		return nil, nil, err
	}

	change(&record)
	contents := seal.Contents{Secret: secret, Quotas: terms.Quotas}
	return seal.Seal(record, contents, terms.Recipients, c.SigningKey())
}

// publishWithEnvelope signs and publishes a record with any envelope. It asks no member to confirm,
// and calls uploaded before the publication, at which members open the envelope.
func publishWithEnvelope(
	t *testing.T, c *client.Client, s *seal.Signed, envelope []byte, uploaded func(),
) error {
	t.Helper()
	ctx, conn, digest := t.Context(), c.Connection(), abi.SumDigest(envelope)
	_, err := conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_ENVELOPE, digest, envelope, nil, nil)
	if err != nil {
		return err
	}
	uploaded()

	body, _, _ := bytes.Cut(s.Text(), []byte("\nenvelope "))
	body = fmt.Appendf(bytes.Clone(body), "\nenvelope %x\n", digest[:])
	signature := conn.Identity.Sign(sha256.Sum256(body))
	req := &cerberusv1.PublishSealRequest{Record: fmt.Appendf(body, "signature %x\n", signature[:])}

	path, terms := storedSeal(t, c, &s.Record)
	for _, part := range terms.Parts {
		req.PartDigests = append(req.PartDigests, part[:])
	}
	slices.SortFunc(req.GetPartDigests(), bytes.Compare)
	req.PartDigests = slices.CompactFunc(req.GetPartDigests(), bytes.Equal)
	if err := sendSeal(ctx, c, req); err != nil {
		return err
	}

	// The author's next record must follow this one.
	var file map[string]any
	data, err := conn.Store.Read(path + ".json")
	if err := errors.Join(err, json.Unmarshal(data, &file)); err != nil {
		return err
	}
	published, _ := file["published"].(map[string]any)
	published["serial"], published["record"] = s.Serial, abi.SumDigest(req.GetRecord())
	return connection.WriteIndented(conn.Store, path+".json", file)
}

// sendSeal publishes a record as it is.
func sendSeal(ctx context.Context, c *client.Client, req *cerberusv1.PublishSealRequest) error {
	for {
		_, err := c.Connection().Seals.PublishSeal(ctx, req)
		err = base.WrapRPC("publish seal", err)
		if !base.RefusedFor(err, "library_loading") || ctxtime.Sleep(ctx, base.PollInterval) != nil {
			return err
		}
	}
}
