package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SealAgain returns a changed record of the author's seal, and an envelope for that record.
func (c *Client) SealAgain(s *Seal, change func(*seal.Record)) (*seal.Signed, []byte, error) {
	record := s.signed.Record
	stored, err := c.readAuthored(record.Cluster, record.Name)
	if err != nil {
		return nil, nil, err
	}
	secret, err := c.conn.Store.Read(stored.path + ".secret")
	if err != nil {
		return nil, nil, err
	}
	change(&record)
	return seal.Seal(record, seal.Contents{Secret: secret, Quotas: stored.Published.Quotas},
		stored.Published.Recipients, c.conn.Identity)
}

// PublishWithEnvelope signs and publishes a record with any envelope. It asks no member to confirm,
// so the envelope stays unopened until the first question.
// It calls uploaded before the publication, at which members open the envelope.
func (c *Client) PublishWithEnvelope(
	ctx context.Context, s *seal.Signed, envelope []byte, uploaded func(),
) error {
	stored, err := c.readAuthored(s.Cluster, s.Name)
	if err != nil {
		return err
	}
	digest := abi.SumDigest(envelope)
	_, err = c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_ENVELOPE, digest, envelope, nil,
		func(int64, int64) {})
	if err != nil {
		return err
	}
	uploaded()
	body, _, _ := bytes.Cut(s.Text(), []byte("\nenvelope "))
	body = fmt.Appendf(bytes.Clone(body), "\nenvelope %x\n", digest[:])
	signature := c.conn.Identity.Sign(sha256.Sum256(body))
	text := fmt.Appendf(body, "signature %x\n", signature[:])
	_, err = c.sendSeal(ctx, &cerberusv1.PublishSealRequest{
		Record: text, PartDigests: partDigests(stored.Published.Parts),
	})
	if err != nil {
		return err
	}
	stored.Published.Serial, stored.Published.Record = s.Serial, abi.SumDigest(text)
	return c.writeAuthored(stored)
}
