package party

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/report"
)

// resultFile has a study's result, which outlasts the keys and the cluster's record.
const resultFile = "result"

// Result returns the verified result file of the study that ref names, for one of its readers. The
// store keeps the file, so Result also finds it after the cluster has removed the study.
func (s *Session) Result(ctx context.Context, ref string) ([]byte, error) {
	st, err := s.Find(ctx, ref)
	if errors.Is(err, ErrUnknown) {
		if file, stored := s.storedResult(ctx, ref); file != nil || stored != nil {
			return file, stored
		}
	}
	if err != nil {
		return nil, err
	}
	var file []byte
	var reader protocol.Key
	err = s.Store.update(ctx, st.Digest, func(f *Folder) (err error) {
		if file, err = f.Read(resultFile); errors.Is(err, fs.ErrNotExist) {
			reader, err = s.readerKey(f, st)
		}
		return err
	})
	if file != nil || err != nil {
		return file, err
	}
	if err := st.over(s.Now(), nil); err != nil {
		return nil, err
	}
	if !st.Complete() {
		return nil, refusal(ErrUnfinished, "study %s has no result yet: it is %s", st.Ref(),
			st.Status(s.Now(), nil))
	}
	if _, err := s.Contributions(ctx, st, false); err != nil {
		return nil, err
	}
	result, err := st.Result(reader, &st.Log, s.shareBlobs(ctx, st))
	if err != nil {
		return nil, stepError(st, err)
	}
	file = result.Bytes()
	return file, s.Store.update(ctx, st.Digest, func(f *Folder) error {
		return f.Write(resultFile, file)
	})
}

// Report verifies a result file and solves its sums. name is for errors.
func Report(name string, file []byte) (*report.Report, *protocol.Result, error) {
	result, err := protocol.VerifyResult(file)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %s: %w", client.ErrVerification, name, err)
	}
	s := result.Study
	solved, err := s.File.Solve(result.Sums, len(result.Contributors))
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %s: %w", client.ErrVerification, name, err)
	}
	return &report.Report{Study: s.File, Results: solved, ID: Ref(s.File.Name, s.Digest)}, result, nil
}

// stepError classifies the error of a protocol step, which may come from fetching a blob.
func stepError(st *Study, err error) error {
	if _, fetch := errors.AsType[*client.RPCError](err); fetch || errors.Is(err, context.Canceled) {
		return err
	}
	return unverified(st.Ref(), err)
}

func (s *Session) readerKey(f *Folder, st *Study) (protocol.Key, error) {
	me := s.Client.Address()
	if !st.IsReader(me) {
		return protocol.Key{}, refusal(protocol.ErrNotReader, "your address, %s, is not a reader of "+
			"study %s; ask its owner for the result file", me, st.Ref())
	}
	for _, name := range []string{ownerKeyFile, readerKeyFile} {
		if key, err := f.readKey(name); !errors.Is(err, fs.ErrNotExist) {
			return key, err
		}
	}
	if !st.Complete() {
		return protocol.Key{}, nil // the caller reports the missing steps
	}
	return protocol.Key{}, refusal(ErrStoreDiffers, "this home has no reader key for study %s: use the "+
		"--home that opened or joined it, or ask another reader for the result file", st.Ref())
}

// storedResult returns the only stored result that ref names, or nil.
func (s *Session) storedResult(ctx context.Context, ref string) ([]byte, error) {
	r, err := parseReference(ref)
	if err != nil {
		return nil, err
	}
	digests, err := s.Store.Studies()
	if err != nil {
		return nil, err
	}
	var found []byte
	var first string
	for _, digest := range digests {
		var file []byte
		err := s.Store.update(ctx, digest, func(f *Folder) (err error) {
			file, err = f.Read(resultFile)
			return err
		})
		if errors.Is(err, fs.ErrNotExist) || !r.matches(r.name, digest) {
			continue
		}
		if err != nil {
			return nil, err
		}
		result, err := protocol.VerifyResult(file)
		if err != nil {
			return nil, fmt.Errorf("%w: the result of study %x: %w", client.ErrStore, digest[:], err)
		}
		if result.Study.File.Name != r.name {
			continue
		}
		if found != nil {
			return nil, misuse("this home has several results called %s; name one, such as %s or %s",
				r.name, first, Ref(r.name, digest))
		}
		found, first = file, Ref(r.name, digest)
	}
	return found, nil
}
