package billing

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/history"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// A SavedCheckpoint is a signed root of all receipts, with the name of its file.
type SavedCheckpoint struct {
	*receipt.Checkpoint

	File string
}

// Checkpoints are saved checkpoints that belong to one history.
type Checkpoints struct {
	// Saved has them in the order of their files.
	Saved []SavedCheckpoint

	// histories has the smallest first.
	histories []*history.History
}

// ReadCheckpoints reads files from "cerberus network checkpoint", and checks that they extend one
// another.
func ReadCheckpoints(files []string) (*Checkpoints, error) {
	c := new(Checkpoints)
	for _, name := range files {
		data, err := userfile.Read(name, history.BytesMax)
		if err != nil {
			return nil, err
		}

		h, err := history.Parse(data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, historyError(err))
		}

		c.Saved = append(c.Saved, SavedCheckpoint{Checkpoint: &h.Checkpoint, File: name})
		c.histories = append(c.histories, h)
	}

	slices.SortFunc(c.histories, func(a, b *history.History) int {
		return cmp.Compare(a.Size, b.Size)
	})
	for i := 1; i < len(c.histories); i++ {
		if err := c.histories[i].Extends(&c.histories[i-1].Checkpoint); err != nil {
			return nil, historyError(err)
		}
	}
	return c, nil
}

// Check returns an error unless a receipt belongs to the history of the checkpoints. If there are
// none, it accepts any receipt.
func (c *Checkpoints) Check(r *VerifiedReceipt) error {
	proof := &receipt.Proof{Number: r.booked.Number, Leaf: r.booked.Leaf, Path: r.booked.Path}

	confirmed := false
	var undecided error
	for i, h := range c.histories {
		switch err := h.Check(proof, r.Checkpoint); {
		case err == nil:
			// A later receipt that continues this checkpoint could still leave a newer one.
			confirmed = confirmed || proof.Number < h.Size || i == len(c.histories)-1
		case errors.Is(err, history.ErrUndecided):
			undecided = historyError(err)
		default:
			return historyError(err)
		}
	}

	if confirmed {
		return nil
	}
	return undecided
}

// historyError gives an error of package history its exit code.
func historyError(err error) error {
	if errors.Is(err, history.ErrUndecided) {
		return usage.Wrap(err)
	}
	return fmt.Errorf("%w: %w", client.ErrVerification, err)
}
