package party

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

// ownerKeyFile has the reader key of a study's owner.
const ownerKeyFile = "owner.key"

// openingRecord is the newest opening of one file by one owner in one cluster.
type openingRecord struct {
	Opening []byte `json:"opening"`
	// Confirmed is set once the cluster has taken the opening.
	Confirmed bool `json:"confirmed"`
}

// Open opens a study of either kind, which sets its pay aside. If this home has opened the same
// file and that study is still running, Open returns it and opens no second one.
func (s *Session) Open(ctx context.Context, file []byte) (*Study, error) {
	parsed, err := study.Parse(file)
	if err != nil {
		return nil, misuse("%w", err)
	}
	if !s.Now().Before(parsed.Ends) {
		return nil, misuse("the study's end, %s, has passed: set \"ends\" to a later date",
			parsed.Ends.Format(time.RFC3339))
	}
	if err := s.Store.checkList(ctx, parsed); err != nil {
		return nil, err
	}
	cluster, err := s.cluster(ctx)
	if err != nil {
		return nil, err
	}
	owner := s.Client.Address()
	id := abi.LabelledDigest("cerberus study store 1", []byte(cluster), owner[:], file)
	name := "opening-" + hex.EncodeToString(id[:16]) + ".json"
	for finished := (abi.Digest{}); ; {
		p, record, err := s.opening(ctx, name, cluster, file, finished)
		if err != nil {
			return nil, err
		}
		st := &Study{Study: p}
		switch err := s.Refresh(ctx, st); {
		case errors.Is(err, ErrUnknown) && !record.Confirmed:
			return st, s.submitOpening(ctx, st, name, record)
		case errors.Is(err, ErrUnknown), err == nil && (st.Ended() || st.Complete()):
			finished = p.Digest
		default:
			return st, err
		}
	}
}

// opening returns the stored opening of a file. It makes a new one, with a new reader key, if there
// is none or if the stored one is that of the study finished.
func (s *Session) opening(
	ctx context.Context, name, cluster string, file []byte, finished abi.Digest,
) (*protocol.Study, openingRecord, error) {
	var record openingRecord
	shared, err := s.Store.Shared(ctx)
	if err != nil {
		return nil, record, err
	}
	defer shared.Unlock()
	found, err := shared.ReadJSON(name, &record)
	if err != nil {
		return nil, record, err
	}
	if found {
		var o protocol.Opening
		if err := o.UnmarshalBinary(record.Opening); err != nil {
			return nil, record, fmt.Errorf("%w: %s: %w", client.ErrStore, shared.path(name), err)
		}
		if o.Study != finished {
			p, err := protocol.Load(cluster, o)
			return p, record, err
		}
	}
	reader := protocol.NewKey()
	p, err := protocol.Open(s.Signer(), cluster, file, reader)
	if err != nil {
		return nil, record, err
	}
	record = openingRecord{}
	if record.Opening, err = p.Opening.MarshalBinary(); err != nil {
		return nil, record, err
	}
	err = s.Store.update(ctx, p.Digest, func(f *Folder) error {
		if err := f.Expire(p.File.Ends); err != nil {
			return err
		}
		return f.Write(ownerKeyFile, reader[:])
	})
	if err != nil {
		return nil, record, err
	}
	return p, record, shared.WriteJSON(name, record)
}

func (s *Session) submitOpening(
	ctx context.Context, st *Study, name string, record openingRecord,
) error {
	if st.File.People() {
		s.progress("publishing the file, which anyone can then read and which cannot change")
	}
	if err := s.sendOpening(ctx, &st.Opening); err != nil {
		if st.File.People() && hasReason(err, "too_few_units") {
			return fmt.Errorf("%w\nThe pay is set aside for %d ballots; if fewer members can join, set "+
				`"most" in the file to their number`, err, st.File.Most)
		}
		return err
	}
	shared, err := s.Store.Shared(ctx)
	if err != nil {
		return err
	}
	record.Confirmed = true
	err = shared.WriteJSON(name, record)
	shared.Unlock()
	if err != nil {
		return err
	}
	return s.Refresh(ctx, st)
}
