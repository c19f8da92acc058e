package client

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/keyset"
)

// commitmentsFolder holds key commitments that this client compared with their key sets.
const commitmentsFolder = "keycommitments"

// commitmentsMax bounds that folder, to which each renewed key adds a file.
const commitmentsMax = 256

// commitKeys adds the key commitments that a statement names to the materials. Regardless of their
// origin, they are checked against the key set once; those in commitmentsFolder have already
// passed.
func (c *Client) commitKeys(
	ctx context.Context, m *bundle.Materials, st *attest.Statement, sources []Source,
) error {
	if st.KeyCommitments.IsZero() || st.KeySet != m.KeySet || m.Keys == nil {
		return nil // checking the statement reports any fault
	}
	file := path.Join(commitmentsFolder, base.HexName(st.KeyCommitments))
	known, err := c.knownCommitments(file, m, st)
	if known != nil || err != nil {
		m.KeyCommitments = known
		return err
	}
	data, err := c.find(st.KeyCommitments, keyset.BytesMax, sources)
	if err != nil {
		return fmt.Errorf("find key commitments: %w", err)
	}
	c.event(ctx, Event{Phase: "check key commitments"})
	// The proofs of a batch arrive together: one request compares, and the others find its result.
	if err := c.comparing.LockContext(ctx); err != nil {
		return err
	}
	defer c.comparing.Unlock()
	if known, err := c.knownCommitments(file, m, st); known != nil || err != nil {
		m.KeyCommitments = known
		return err
	}
	made, err := keyset.Parse(data)
	if err == nil {
		m.KeyCommitments, err = made.Check(ctx, m.Keys, m.KeySet, m.Setup)
	}
	switch {
	case err == nil:
		c.trimCommitments()
		return c.conn.Store.Write(file, data)
	case ctx.Err() != nil:
		return fmt.Errorf("check key commitments: %w", ctx.Err())
	default:
		return fmt.Errorf("%w: %w: %w", ErrVerification, ErrAttestation, err)
	}
}

// trimCommitments empties a full commitmentsFolder. Those that are still in use are compared again.
func (c *Client) trimCommitments() {
	files, err := c.conn.Store.List(commitmentsFolder)
	if err != nil || len(files) < commitmentsMax {
		return
	}

	for _, file := range files {
		_ = c.conn.Store.Remove(file) // Another process may have removed it.
	}
}

// knownCommitments returns commitments that were compared before, nil if there are none. A
// damaged file counts as none.
func (c *Client) knownCommitments(
	file string, m *bundle.Materials, st *attest.Statement,
) (*keyset.Checked, error) {
	data, err := c.conn.Store.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // not known is no error
	}
	if err != nil {
		return nil, err
	}
	if !abi.SumDigest(data).Equal(st.KeyCommitments) {
		return nil, nil //nolint:nilnil // damaged
	}
	// Verifying the bundle checks that they belong to this key set and setup.
	known, err := keyset.Restore(m.Keys.Params, data)
	if err != nil {
		return nil, nil //nolint:nilerr,nilnil // not for these parameters
	}
	return known, nil
}
