package service

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/holdings"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// studiesPage is the default length of a page of studies.
	studiesPage = 100
	// contributionsPage and contributionsPageBytes bound a page of contributions.
	contributionsPage      = 2048
	contributionsPageBytes = 3 << 20
	// studyReadsAtOnce is how many blobs of a page are read or fetched concurrently.
	studyReadsAtOnce = 16
)

// ListStudies implements StudyService.
func (b *studies) ListStudies(
	ctx context.Context, req *cerberusv1.ListStudiesRequest,
) (*cerberusv1.ListStudiesResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	var list []*cerberusv1.Study
	err := b.read(ctx, func(v *state.View) error {
		list = nil
		for _, s := range v.Studies() {
			if visible(v, caller, &s) && (req.GetName() == "" || req.GetName() == s.Name) &&
				bytes.Compare(s.Study[:], req.GetAfter()) > 0 {
				list = append(list, protoStudy(&s, b.Time().UnixMilli()))
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(list, func(x, y *cerberusv1.Study) int {
		return bytes.Compare(x.GetDigest(), y.GetDigest())
	})
	out := &cerberusv1.ListStudiesResponse{Studies: list}
	if limit := int(cmp.Or(req.GetLimit(), studiesPage)); len(list) > limit {
		out.Studies, out.Next = list[:limit], list[limit-1].GetDigest()
	}
	return out, nil
}

// GetStudy implements StudyService.
func (b *studies) GetStudy(
	ctx context.Context, req *cerberusv1.GetStudyRequest,
) (out *cerberusv1.GetStudyResponse, err error) {
	caller := api.CallerFrom(ctx)
	err = b.viewStudy(ctx, caller, req.GetStudy(), func(v *state.View, s *state.Study) error {
		out = protoStudySteps(s, b.Time().UnixMilli())
		if own, ok := v.Contribution(s.Study, caller.Address); ok {
			out.Own = protoContribution(&own)
		}
		return nil
	})
	return out, err
}

// ListContributions implements StudyService.
func (b *studies) ListContributions(
	ctx context.Context, req *cerberusv1.ListContributionsRequest,
) (out *cerberusv1.ListContributionsResponse, err error) {
	caller := api.CallerFrom(ctx)
	err = b.viewStudy(ctx, caller, req.GetStudy(), func(v *state.View, s *state.Study) (err error) {
		if req.GetWithData() && !s.MayRead(caller.Address) {
			return notReader(s)
		}
		out, err = pageOfContributions(v, s, req)
		return err
	})
	if err == nil && req.GetWithData() {
		err = b.addBlobs(ctx, out.GetContributions())
	}
	return out, err
}

// pageOfContributions returns the page that a request asks for, with room for the blobs.
func pageOfContributions(
	v *state.View, s *state.Study, req *cerberusv1.ListContributionsRequest,
) (*cerberusv1.ListContributionsResponse, error) {
	out := &cerberusv1.ListContributionsResponse{}
	first, total := int(min(int64(req.GetFirst()), int64(s.Contributions))), int64(0)
	for _, x := range v.Contributions(s.Study, first, contributionsPage) {
		record := protoContribution(&x)
		total += int64(proto.Size(record))
		if req.GetWithData() && !x.Withdrawn() {
			size := blobBytes(v, x.Blob)
			if size == 0 {
				return nil, blobDeleted(s, x.Blob)
			}
			total += size
		}
		if total > contributionsPageBytes {
			break
		}
		out.Contributions = append(out.Contributions, record)
	}
	out.More = first+len(out.GetContributions()) < s.Contributions
	return out, nil
}

// addBlobs reads the blobs of the contributions that were not withdrawn.
func (b *studies) addBlobs(ctx context.Context, list []*cerberusv1.Contribution) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var work sync.WaitGroup
	for worker := range studyReadsAtOnce {
		work.Go(func() {
			for i := worker; i < len(list) && ctx.Err() == nil; i += studyReadsAtOnce {
				if len(list[i].GetWithdrawalSignature()) > 0 {
					continue
				}
				var err error
				if list[i].Data, err = b.readBlob(ctx, abi.Digest(list[i].GetBlobDigest())); err != nil {
					cancel(err)
				}
			}
		})
	}
	work.Wait()
	return context.Cause(ctx)
}

// ReadStudyBlob implements StudyService.
func (b *studies) ReadStudyBlob(
	ctx context.Context, req *cerberusv1.ReadStudyBlobRequest,
) (*cerberusv1.ReadStudyBlobResponse, error) {
	caller := api.CallerFrom(ctx)
	digest := abi.Digest(req.GetDigest())
	err := b.viewStudy(ctx, caller, req.GetStudy(), func(v *state.View, s *state.Study) error {
		if !s.MayRead(caller.Address) {
			return notReader(s)
		}
		if !v.MayReadStudyBlob(caller.Address, s.Study, digest) || blobBytes(v, digest) == 0 {
			return blobDeleted(s, digest)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	data, err := b.readBlob(ctx, digest)
	return &cerberusv1.ReadStudyBlobResponse{Data: data}, err
}

func (b *studies) readBlob(ctx context.Context, digest abi.Digest) ([]byte, error) {
	data, err := b.blobs.catalog.Replicas.ReadAll(ctx, digest, contributionsPageBytes, holdings.Read)
	if err != nil {
		return nil, refusal(err)
	}
	b.blobs.metrics.BlobOut(len(data))
	return data, nil
}

// viewStudy calls fn with a study that the caller may see.
func (b *studies) viewStudy(
	ctx context.Context, caller api.Caller, digest []byte, fn func(*state.View, *state.Study) error,
) error {
	if err := b.once(caller); err != nil {
		return err
	}
	return b.read(ctx, func(v *state.View) error {
		s, err := findStudy(v, digest)
		if err != nil {
			return err
		}
		if !visible(v, caller, &s) {
			return api.Refuse(api.NotInStudy, "", "study %s is shown only to its owner and its sites",
				s.Study.Short())
		}
		return fn(v, &s)
	})
}

func findStudy(v *state.View, digest []byte) (state.Study, error) {
	s, ok := v.Study(abi.Digest(digest))
	if !ok {
		return s, api.Refuse(api.UnknownStudy, "study", "no study has digest %s", abi.Digest(digest))
	}
	return s, nil
}

// visible reports whether the caller may see a study and the records of its contributions. People
// must find their studies without a name.
func visible(v *state.View, caller api.Caller, s *state.Study) bool {
	return s.People() || s.MayRead(caller.Address) || v.May(caller.Address, state.RoleAdmin)
}

func notReader(s *state.Study) error {
	return api.Refuse(api.NotInStudy, "", "only the owner and the aggregators of study %s can read "+
		"its contributions and shares", s.Study.Short())
}

func blobDeleted(s *state.Study, digest abi.Digest) error {
	return &api.Error{
		Reason: api.UnknownBlob, Message: "study " + s.Study.Short() + " has no blob " + digest.Short(),
		Fix: "Contributions are deleted a day after a study has ended; use a saved result file.",
	}
}
