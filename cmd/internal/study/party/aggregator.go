package party

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
)

const (
	// aggregatorFile has an [aggregatorRecord].
	aggregatorFile = "aggregator.key"
	// readerKeyFile has the key with which an aggregator opens the shares.
	readerKeyFile = "reader.key"
	// releasedFile exists from just before a share is stored. Unlike the share, it never expires.
	releasedFile = "released"
)

// aggregatorRecord has either the key that opens the contributions' envelopes, or what replaced it.
// Two shares under one key can disclose a contribution, so they are never in one record.
type aggregatorRecord struct {
	Key []byte `json:"key,omitempty"`
	// Share is the signed message, and Blob the sealed share.
	Share []byte `json:"share,omitempty"`
	Blob  []byte `json:"blob,omitempty"`
	// Left is set if the key was erased without a share.
	Left bool `json:"left,omitempty"`
}

func (f *Folder) aggregator() (r aggregatorRecord, found bool, err error) {
	if found, err = f.ReadJSON(aggregatorFile, &r); len(r.Key) > 0 {
		_, err = f.key(aggregatorFile, r.Key)
	}
	return r, found, err
}

func (f *Folder) readKey(name string) (protocol.Key, error) {
	data, err := f.Read(name)
	if err != nil {
		return protocol.Key{}, err
	}
	return f.key(name, data)
}

func (f *Folder) key(name string, data []byte) (key protocol.Key, err error) {
	if len(data) != len(key) {
		return key, fmt.Errorf("%w: %s is corrupt", client.ErrStore, f.path(name))
	}
	return protocol.Key(data), nil
}

func (st *Study) checkAggregator(me abi.Address) error {
	if st.Aggregates(me) {
		return nil
	}
	return refusal(protocol.ErrRole, "your address, %s, is not among the sites or aggregators of "+
		"study %s; use the --home whose address you gave to the owner", me, st.Ref())
}

// Accept makes the user's keys for a study of either kind, and publishes them. It does nothing if
// the log has them already.
func (s *Session) Accept(ctx context.Context, st *Study) error {
	me := s.Client.Address()
	if err := st.checkAggregator(me); err != nil {
		return err
	}
	var acceptance *protocol.Acceptance
	err := s.Store.update(ctx, st.Digest, func(f *Folder) error {
		key, reader, err := s.aggregatorKeys(f, st)
		if key == nil || err != nil {
			return err
		}
		a, err := st.Accept(s.Signer(), *key, reader)
		if published := st.acceptance(me); published == nil {
			acceptance = &a
		} else if !bytes.Equal(published.Key, a.Key) || !bytes.Equal(published.ReaderKey, a.ReaderKey) {
			return storeDiffers(st, "key")
		}
		return err
	})
	if acceptance == nil || err != nil {
		return err
	}
	return s.sendAcceptance(ctx, acceptance)
}

// aggregatorKeys returns the stored keys, which it makes at the first call. The first key is nil
// once the share has replaced it.
func (s *Session) aggregatorKeys(f *Folder, st *Study) (*protocol.Key, protocol.Key, error) {
	var reader protocol.Key
	record, found, err := f.aggregator()
	switch {
	case err != nil:
		return nil, reader, err
	case record.Left:
		return nil, reader, leftError(st)
	case found && record.Key == nil:
		return nil, reader, nil
	case found:
		reader, err = f.readKey(readerKeyFile)
		return new(protocol.Key(record.Key)), reader, err
	case st.Accepted(s.Client.Address()):
		return nil, reader, storeDiffers(st, "key")
	}
	if err := st.over(s.Now(), nil); err != nil {
		return nil, reader, err
	}
	key, reader := protocol.NewKey(), protocol.NewKey()
	if err := f.Expire(st.File.Ends); err != nil {
		return nil, reader, err
	}
	if err := f.Write(readerKeyFile, reader[:]); err != nil {
		return nil, reader, err
	}
	return &key, reader, f.WriteJSON(aggregatorFile, aggregatorRecord{Key: key[:]})
}

// WithKey calls use with the user's aggregator key, under the lock of the study's folder.
func (s *Session) WithKey(ctx context.Context, st *Study, use func(protocol.Key) error) error {
	return s.Store.update(ctx, st.Digest, func(f *Folder) error {
		record, _, err := f.aggregator()
		if err != nil {
			return err
		}
		if record.Key == nil {
			return missingKey(st, record)
		}
		return use(protocol.Key(record.Key))
	})
}

// GiveShare sends the user's only share of a study. Unless it is stored already, seal computes it
// from the key under the folder's lock, and one atomic write puts it in the key's place. If the log
// has a share of the user, seal is never called.
func (s *Session) GiveShare(
	ctx context.Context, st *Study, seal func(protocol.Key) (protocol.Share, []byte, error),
) error {
	var record aggregatorRecord
	given := st.Shared(s.Client.Address())
	err := s.Store.update(ctx, st.Digest, func(f *Folder) (err error) {
		record, _, err = f.aggregator()
		switch {
		case err != nil, record.Share != nil:
			return err
		case given: // an old copy of the home has brought the key back
			record = aggregatorRecord{}
		case record.Key == nil:
			return missingKey(st, record)
		default:
			share, blob, err := seal(protocol.Key(record.Key))
			if err != nil {
				return err
			}
			record = aggregatorRecord{Blob: blob}
			if record.Share, err = share.MarshalBinary(); err != nil {
				return err
			}
		}
		if err := f.Write(releasedFile, nil); err != nil {
			return err
		}
		return f.WriteJSON(aggregatorFile, record)
	})
	if given || err != nil {
		return err
	}
	var share protocol.Share
	if err := share.UnmarshalBinary(record.Share); err != nil {
		return fmt.Errorf("%w: the share of study %s: %w", client.ErrStore, st.Ref(), err)
	}
	return s.sendShare(ctx, &share, record.Blob)
}

// Leave ends a study without a result: as a site or an aggregator until the user's own share was
// made, and as the owner or an admin until the log has any share. A study that has ended stays so.
func (s *Session) Leave(ctx context.Context, st *Study) error {
	if !st.Aggregates(s.Client.Address()) && len(st.Log.Shares) > 0 && !st.Ended() {
		return refusal(ErrShareGiven, "study %s can no longer be cancelled, because %s has given a "+
			"share", st.Ref(), st.Log.Shares[0].Aggregator)
	}
	return s.End(ctx, st, "", abi.Address{})
}

// End ends a study, with an optional reason and accused site. An aggregator first erases its key,
// so the study cannot get a result even if the cluster ignores the message.
func (s *Session) End(ctx context.Context, st *Study, reason string, accused abi.Address) error {
	ending := protocol.Ending{Ending: signed.Ending{
		Study: st.Digest, Party: s.Client.Address(), Accused: accused, Reason: reason,
	}}
	ending.Signature = s.Client.Sign(ending.Digest())
	if st.Aggregates(ending.Party) {
		if err := s.eraseKey(ctx, st); err != nil {
			return err
		}
	}
	if st.Ended() {
		return nil
	}
	err := s.sendEnding(ctx, &ending)
	if refreshed := s.Refresh(ctx, st); refreshed != nil || !st.Ended() {
		return errors.Join(err, refreshed)
	}
	return nil // another party may have ended it first
}

// eraseKey makes sure that the user never gives a share, or returns [ErrShareGiven].
func (s *Session) eraseKey(ctx context.Context, st *Study) error {
	return s.Store.update(ctx, st.Digest, func(f *Folder) error {
		record, found, err := f.aggregator()
		if err != nil {
			return err
		}
		if st.Shared(s.Client.Address()) || found && record.Key == nil && !record.Left {
			return refusal(ErrShareGiven, "you can no longer leave study %s, because your share has "+
				"been made and cannot be taken back", st.Ref())
		}
		if err := f.Expire(st.File.Ends); err != nil {
			return err
		}
		if err := f.WriteJSON(aggregatorFile, aggregatorRecord{Left: true}); err != nil {
			return err
		}
		if record.Key == nil {
			return nil
		}
		return f.Remove(releasedFile) // a process was killed between the mark and the share
	})
}

// released reports whether a share of the folder's study may have left the machine.
func (f *Folder) released() (bool, error) {
	_, err := f.Read(releasedFile)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func missingKey(st *Study, record aggregatorRecord) error {
	switch {
	case record.Left:
		return leftError(st)
	case record.Share != nil:
		return refusal(ErrShareGiven, "your share of study %s has replaced its key", st.Ref())
	default:
		return storeDiffers(st, "key")
	}
}

func leftError(st *Study) error {
	return refusal(ErrOver, "you have left study %s, and its key is erased; if the others still "+
		"wait, run `cerberus study leave %[1]s` again", st.Ref())
}

func storeDiffers(st *Study, what string) error {
	return refusal(ErrStoreDiffers, "this home does not have the %s that you sent for study %s: use "+
		"the --home that sent it, and never a restored copy; if it is lost, run `cerberus study leave "+
		"%[2]s`, and have the owner open the study again", what, st.Ref())
}
