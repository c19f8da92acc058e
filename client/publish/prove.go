package publish

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

// refusedFile, in the directory of a requester, blocks its requests.
const refusedFile = "refused"

// ProveOptions configure [Client.Prove].
type ProveOptions struct {
	// Module and Model are the files of a version that this store has not archived. They must not
	// come from the requester.
	Module, Model []byte
	// Confirm, if not nil, is called before any proof is made. An error from it ends the call.
	Confirm func(ProofJob) error
}

// A ProofJob describes a request for a certificate to its author.
type ProofJob struct {
	Request   abi.Digest  `json:"request"`
	Requester abi.Address `json:"requester"`
	Brain     string      `json:"brain"`
	Version   string      `json:"version"`
	Module    abi.Digest  `json:"module"`
	client.Selection
	// Customer reports that a seal of this store gives the requester its own quota for the module,
	// or did so when the module was last withdrawn.
	Customer bool `json:"customer"`
	// EarlierRows counts the rows of the requester's other requests that this store has certified.
	EarlierRows int `json:"earlier_rows"`
	// Proofs is the number of proofs, and CPUSeconds estimates their time.
	Proofs     int `json:"proofs"`
	CPUSeconds int `json:"estimated_cpu_seconds"`
}

// Prove answers the result of [client.CommittedModel.Challenge] with a certificate. Each row
// reveals as much about the model as an answer does, and no quota applies.
//
// A dishonest key can make success depend on one bit of the model. After such a failure, the store
// therefore refuses all requests of that requester.
func (c *Client) Prove(
	ctx context.Context, request []byte, opts ProveOptions,
) (_ []byte, err error) {
	defer c.conn.Closing(ctx, &err)
	r, err := certificate.ParseRequest(request)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
	} else if r.Author != c.conn.Address() {
		return nil, fmt.Errorf("%w: the request is for the author %s, but you are %s: use the --home "+
			"that published the model", client.ErrUsage, r.Author, c.conn.Address())
	}
	job := ProofJob{
		Request: r.ID(), Requester: r.Requester, Module: r.Module, Selection: client.SelectionOf(r),
	}
	dir := fmt.Sprintf("certified/%x", r.Requester[:])
	if job.EarlierRows, err = c.certifiedRows(dir, job.Request); err != nil {
		return nil, err
	}
	prover, err := c.newProver(ctx, r, opts, &job)
	if err == nil && opts.Confirm != nil {
		err = opts.Confirm(job)
	}
	if err != nil {
		return nil, err
	}
	file, err := prover.Prove(ctx, c.conn.Identity, c.conn.Counting(ctx, "make proofs"))
	if errors.Is(err, certificate.ErrKey) {
		return nil, errors.Join(fmt.Errorf("%w: %w, so there is no certificate; it may probe the model, "+
			"and further requests of %s are refused", client.ErrVerification, err, r.Requester),
			c.conn.Store.Write(path.Join(dir, refusedFile), []byte(job.Request.String())))
	} else if err != nil {
		return nil, err
	}
	if _, err := c.certifiedRows(dir, job.Request); err != nil { // A concurrent call may have failed.
		return nil, err
	}
	return file, c.conn.Store.Write(fmt.Sprintf("%s/%x-%d", dir, job.Request[:], len(r.Rows)), nil)
}

// certifiedRows returns the rows of all but one of the requests in a requester's directory.
func (c *Client) certifiedRows(dir string, except abi.Digest) (total int, _ error) {
	files, err := c.conn.Store.List(dir)
	for _, file := range files {
		id, count, _ := strings.Cut(path.Base(file), "-")
		if id == refusedFile {
			return 0, fmt.Errorf("%w: an earlier request of this requester had a dishonest key; to trust "+
				"it again, delete %s in your --home", client.ErrRefused, file)
		}
		if rows, _ := strconv.Atoi(count); id != base.HexName(except) {
			total += rows
		}
	}
	return total, err
}

// newProver checks a request against the author's model, and completes its description.
func (c *Client) newProver(
	ctx context.Context, r *certificate.Request, opts ProveOptions, job *ProofJob,
) (_ *certificate.Prover, err error) {
	if opts.Module == nil {
		if opts.Module, opts.Model, err = c.publishedFiles(ctx, job); err != nil {
			return nil, err
		}
	} else if d := abi.SumDigest(opts.Module); d != r.Module {
		return nil, fmt.Errorf("%w: the request is for the module %s, not %s", client.ErrUsage, r.Module, d)
	}
	m, err := c.client.LoadCommitted(ctx, opts.Module, r.Author)
	if err != nil {
		return nil, err
	}
	p, err := m.Prover(ctx, r, opts.Model)
	if err != nil {
		return nil, err
	}
	job.Brain, job.Version = m.Name(), m.Manifest().Version
	job.Proofs, job.CPUSeconds = p.Proofs(), int(p.CPUTime().Seconds())+1
	return p, nil
}

// publishedFiles returns the module and model of a job, and sets job.Customer. It accepts only a
// module that this store has published: another one could ask for more precise scores of the model.
func (c *Client) publishedFiles(
	ctx context.Context, job *ProofJob,
) (module, model []byte, _ error) {
	offers, err := c.storedOffers(job.Module)
	if err != nil {
		return nil, nil, err
	}
	entry, err := c.readArchiveEntry(archivePath(job.Module) + ".json")
	if err != nil {
		return nil, nil, err
	}

	modelFile := archivePath(job.Module) + ".model"
	switch {
	case len(offers) > 0:
		modelFile = offers[0].path + ".secret"
		job.Customer = slices.ContainsFunc(offers, func(a *authored) bool {
			return a.Published.Quotas.Accounts[job.Requester] > 0
		})
	case entry.Module == job.Module:
		job.Customer = slices.Contains(entry.Customers, job.Requester)
	default:
		return nil, nil, fmt.Errorf("%w: no seal of this home has the module %s, nor has its archive; "+
			"if it is an earlier version, pass your own copy with --module", client.ErrUsage, job.Module)
	}

	if model, err = c.conn.Store.Read(modelFile); err != nil {
		return nil, nil, err
	}

	module, err = c.conn.Store.Read(archivePath(job.Module) + ".wasm")
	if err == nil && abi.SumDigest(module).Equal(job.Module) {
		return module, model, nil
	}
	if module, err = c.conn.Cached(ctx, job.Module, abi.ModuleBytesMax); err != nil {
		err = fmt.Errorf("%w; to work without a node, pass your copy of the module with --module", err)
	}
	return module, model, err
}
