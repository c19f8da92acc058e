package client

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// studyAttemptsMax is how often a step of a study is sent to a busy node, and studyPauseMax
	// the longest pause between two attempts.
	studyAttemptsMax = 12
	studyPauseMax    = 2 * time.Second
	// studiesMax and contributionsMax bound the lists that a node may return.
	studiesMax       = 1 << 12
	contributionsMax = 1 << 14
	// contributionsBytesMax bounds the blobs of one study that are held in memory.
	contributionsBytesMax = 1 << 30
	// membersBytesMax bounds an issuer's list.
	membersBytesMax = 64 << 20
)

// OpenStudy opens a study and sets its pay aside. It needs the client role and cluster level 5.
//
// Studies are experimental. This method and the others of a study send and return the messages of
// StudyService, whose signatures the caller creates and verifies. Repeating a step that the cluster
// has recorded succeeds and changes nothing.
func (c *Client) OpenStudy(ctx context.Context, req *cerberusv1.OpenStudyRequest) error {
	return studyStep(ctx, c, "open the study", c.conn.Studies.OpenStudy, req)
}

// EndorseStudy lets the members of the client's list join a study. [Client.UploadMembers] must have
// stored the list.
func (c *Client) EndorseStudy(ctx context.Context, req *cerberusv1.EndorseStudyRequest) error {
	return studyStep(ctx, c, "endorse the study", c.conn.Studies.EndorseStudy, req)
}

// AcceptStudy publishes the client's keys as a site or an aggregator.
func (c *Client) AcceptStudy(ctx context.Context, req *cerberusv1.AcceptStudyRequest) error {
	return studyStep(ctx, c, "accept the study", c.conn.Studies.AcceptStudy, req)
}

// Contribute sends a contribution. A person uses a client of the address that the credential names;
// see [Client.WithIdentity].
func (c *Client) Contribute(ctx context.Context, req *cerberusv1.ContributeRequest) error {
	return studyStep(ctx, c, "contribute", c.conn.Studies.Contribute, req)
}

// Withdraw takes the client's contribution out of a study of people.
func (c *Client) Withdraw(ctx context.Context, req *cerberusv1.WithdrawRequest) error {
	return studyStep(ctx, c, "withdraw", c.conn.Studies.Withdraw, req)
}

// CheckStudy records which people the client refuses as an aggregator.
func (c *Client) CheckStudy(ctx context.Context, req *cerberusv1.CheckStudyRequest) error {
	return studyStep(ctx, c, "record the check", c.conn.Studies.CheckStudy, req)
}

// GiveShare sends the client's share as a site or an aggregator.
func (c *Client) GiveShare(ctx context.Context, req *cerberusv1.GiveShareRequest) error {
	return studyStep(ctx, c, "give the share", c.conn.Studies.GiveShare, req)
}

// EndStudy ends a study without a result.
func (c *Client) EndStudy(ctx context.Context, req *cerberusv1.EndStudyRequest) error {
	return studyStep(ctx, c, "end the study", c.conn.Studies.EndStudy, req)
}

// Studies lists the studies of a name, or all if it is empty, sorted by digest. Studies of sites
// are listed only for their parties and for admins.
func (c *Client) Studies(ctx context.Context, name string) ([]*cerberusv1.Study, error) {
	var all []*cerberusv1.Study
	req := &cerberusv1.ListStudiesRequest{Name: name}
	for {
		page, err := studyCall(ctx, c, "list studies", c.conn.Studies.ListStudies, req)
		if err != nil {
			return nil, err
		}
		all = append(all, page.GetStudies()...)
		switch req.After = page.GetNext(); {
		case len(req.GetAfter()) == 0:
			return all, nil
		case len(page.GetStudies()) == 0 || len(all) > studiesMax:
			return nil, fmt.Errorf("%w: the node's list of studies does not end", ErrVerification)
		}
	}
}

// Study returns a study with its file, its signed statements and the client's own contribution.
func (c *Client) Study(
	ctx context.Context, study abi.Digest,
) (*cerberusv1.GetStudyResponse, error) {
	return studyCall(ctx, c, "read the study", c.conn.Studies.GetStudy,
		&cerberusv1.GetStudyRequest{Study: study[:]})
}

// Contributions returns the contributions to a study in the order of the log. With data, each one
// that was not withdrawn has its blob, whose digest is checked; only the owner and the aggregators
// may ask for that.
func (c *Client) Contributions(
	ctx context.Context, study abi.Digest, data bool,
) ([]*cerberusv1.Contribution, error) {
	var all []*cerberusv1.Contribution
	for size := 0; ; {
		page, err := studyCall(ctx, c, "read the contributions", c.conn.Studies.ListContributions,
			&cerberusv1.ListContributionsRequest{Study: study[:], First: uint32(len(all)), WithData: data})
		if err != nil {
			return nil, err
		}
		for _, x := range page.GetContributions() {
			size += len(x.GetData()) + len(x.GetCommitments())
			if !data || len(x.GetWithdrawalSignature()) > 0 {
				x.Data = nil
			} else if err := checkContributionBlob(x); err != nil {
				return nil, err
			}
		}
		all = append(all, page.GetContributions()...)
		switch {
		case len(all) > contributionsMax || size > contributionsBytesMax,
			page.GetMore() && len(page.GetContributions()) == 0:
			return nil, fmt.Errorf("%w: the node's list of contributions does not end", ErrVerification)
		case !page.GetMore():
			return all, nil
		}
	}
}

func checkContributionBlob(x *cerberusv1.Contribution) error {
	digest, err := abi.DigestFromBytes(x.GetBlobDigest())
	if err != nil {
		return fmt.Errorf("%w: the blob of a contribution: %w", ErrVerification, err)
	}
	return transport.CheckDigest(x.GetData(), digest)
}

// StudyBlob returns the blob of a share or a contribution, and checks its digest. It is for the
// study's owner and aggregators.
func (c *Client) StudyBlob(ctx context.Context, study, digest abi.Digest) ([]byte, error) {
	resp, err := studyCall(ctx, c, "read blob "+digest.Short(), c.conn.Studies.ReadStudyBlob,
		&cerberusv1.ReadStudyBlobRequest{Study: study[:], Digest: digest[:]})
	if err != nil {
		return nil, err
	}
	if err := transport.CheckDigest(resp.GetData(), digest); err != nil {
		return nil, err
	}
	return resp.GetData(), nil
}

// UploadMembers stores an issuer's list of members, which any caller can then read, and returns its
// digest. It needs the client role.
func (c *Client) UploadMembers(ctx context.Context, list []byte) (abi.Digest, error) {
	digest := abi.SumDigest(list)
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return digest, err
	}
	_, err := c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_MEMBERS, digest, list, nil,
		c.conn.Progress(ctx, "upload members"))
	return digest, base.WrapRPC("upload the list of members", err)
}

// Members downloads an issuer's list of members, and checks its digest.
func (c *Client) Members(ctx context.Context, digest abi.Digest) ([]byte, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	progress := c.conn.Progress(ctx, "download members")
	list, err := transport.Download(ctx, c.conn.Blobs, digest, membersBytesMax, progress)
	return list, base.WrapRPC("download the list of members", err)
}

// studyStep is studyCall for a call with an empty response.
func studyStep[Req, Resp any](
	ctx context.Context, c *Client, doing string, call func(context.Context, Req) (Resp, error),
	req Req,
) error {
	_, err := studyCall(ctx, c, doing, call, req)
	return err
}

// studyCall calls StudyService. Beyond the usual failover, it retries while the node is busy, as it
// is when many people contribute at once.
func studyCall[Req, Resp any](
	ctx context.Context, c *Client, doing string, call func(context.Context, Req) (Resp, error),
	req Req,
) (resp Resp, err error) {
	defer c.conn.Closing(ctx, &err)
	if c.conn.Transport.ID() == nil {
		if _, err := c.conn.Connect(ctx, false); err != nil {
			return resp, err
		}
	}
	pause := retry.FirstPause
	for attempt := 1; ; attempt, pause = attempt+1, min(2*pause, studyPauseMax) {
		resp, err = call(ctx, req)
		err = base.WrapRPC(doing, err)
		if !base.RefusedFor(err, "busy") || attempt == studyAttemptsMax ||
			ctxtime.Sleep(ctx, pause) != nil {
			return resp, err
		}
	}
}
