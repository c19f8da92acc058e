package client

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
	"github.com/cerberus-host/cerberus/internal/wording"
)

// A CommittedModel is a version of sealed exact trees whose author can certify its scores. It
// cannot be asked, but has the methods Name, Module, Manifest, AnswerShape, ReadRows, OpenRows and
// ExpectedLabels of a [Brain]. Certificates are experimental.
type CommittedModel struct {
	localBrain
	Author abi.Address

	brain   *Brain
	subject *certificate.Subject
}

// localBrain has the methods of a [Brain] that need no seal and no node.
type localBrain interface {
	Name() string
	Module() abi.Digest
	Manifest() *abi.Manifest
	AnswerShape(ctx context.Context) (AnswerShape, error)
	ReadRows(r io.Reader, o RowOptions) (*Rows, error)
	OpenRows(ctx context.Context, source RowSource, o RowOptions) (*Rows, error)
	ExpectedLabels(table *Rows) ([]string, error)
}

// OpenCommitted opens a reference as [Client.Open] does. A reference with a digest may name a
// version that is no longer offered, if the store's cache has its module. With opts.Author, that
// needs no node.
func (c *Client) OpenCommitted(
	ctx context.Context, ref string, opts SealOptions,
) (_ *CommittedModel, err error) {
	defer c.conn.Closing(ctx, &err)
	name, pin, err := parseRef(ref)
	if err != nil {
		return nil, err
	}
	if pin == nil || opts.Author.IsZero() {
		s, err := c.Seal(ctx, name, opts)
		if err == nil && s.Kind != SealBrain {
			err = fmt.Errorf("%w: %s %w", ErrUsage, s.Name, wording.ErrSealedList)
		} else if err == nil && pin == nil {
			pin, err = &s.Subject, c.conn.PinModule(s.Signed.Cluster, name, s.Subject, opts.AcceptNew)
		}
		if err != nil {
			return nil, err
		}
		opts.Author = s.Author
	}
	module, err := c.conn.Cached(ctx, *pin, abi.ModuleBytesMax)
	if err != nil {
		return nil, fmt.Errorf("fetch module: %w", err)
	}
	return c.LoadCommitted(ctx, module, opts.Author)
}

// LoadCommitted is like [Client.OpenCommitted] for the file of an author's module.
func (c *Client) LoadCommitted(
	ctx context.Context, module []byte, author abi.Address,
) (*CommittedModel, error) {
	subject, err := certificate.NewSubject(module)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	b := &Brain{
		client: c, name: subject.Manifest.Name, module: abi.SumDigest(module), manifest: subject.Manifest,
		sealed: new(sealedBrain), recipe: lazyRecipe(module),
	}
	b.texts, b.textsErr = about.Read(module)
	b.form = b.requestForm()
	if err := b.loadFace(module); err != nil {
		return nil, err
	}
	c.event(ctx, Event{Phase: "compile module"})
	if b.sandbox, err = c.sandbox.Load(ctx, module); err != nil {
		return nil, effort.SandboxError("load module", err)
	}
	return &CommittedModel{localBrain: b, Author: author, brain: b, subject: subject}, nil
}

// guest returns the module for the runs of several rows, which share an instance if that is safe.
// The caller must end its series. The runs are not padded, because no call to a node follows them.
func (m *CommittedModel) guest() *runtime.Module {
	if m.brain.recipe() == nil {
		return m.brain.sandbox
	}
	return m.brain.sandbox.BeginSeries()
}

// keys returns the integers that the trees get for a request.
func (m *CommittedModel) keys(
	ctx context.Context, guest *runtime.Module, request []byte,
) ([]uint64, error) {
	parsed, args, err := m.brain.parse(request)
	if err != nil {
		return nil, err
	}
	inputs, err := guest.RunEncode(ctx, args, parsed)
	if err != nil {
		return nil, m.brain.encodeError(err)
	}
	enc := &encoded{inputs: inputs}
	m.brain.checkKeys(enc)
	return m.subject.Shape.Keys(inputs[m.Manifest().Inputs[0].Name]), enc.refused
}

// Check returns the reason why the module refuses a request, or nil if it accepts it.
func (m *CommittedModel) Check(ctx context.Context, request []byte) error {
	_, err := m.keys(ctx, m.brain.sandbox, request)
	return err
}

// Columns returns the columns of a table that the module reads, and that a challenge can disclose.
func (*CommittedModel) Columns(table *Rows) []string {
	names := slices.Clone(table.Columns)
	for _, unread := range append(slices.Clip(table.Ignored), table.label) {
		i := slices.Index(names, unread)
		if i < 0 {
			i = slices.IndexFunc(names, func(name string) bool { return ingest.SameColumn(name, unread) })
		}
		if i >= 0 {
			names = slices.Delete(names, i, i+1)
		}
	}
	return names
}

// A Selection names the rows of a table that are disclosed to an author.
type Selection struct {
	// Rows has 1 to 4,096 ascending row numbers, from 1 to TableRows.
	Rows      []int `json:"rows"`
	TableRows int   `json:"table_rows"`
	// Sampled reports that the rows were drawn at random after they had been scored.
	Sampled bool `json:"sampled"`
}

// Challenge returns a request for a certificate, and its ID. requests has the request of each
// selected row. The result discloses their values, so Challenge also calls [Client.Disclose].
//
// The first challenge of each size generates Groth16 keys, which the store then caches.
func (m *CommittedModel) Challenge(
	ctx context.Context, s Selection, requests [][]byte,
) (file []byte, id abi.Digest, err error) {
	if n := len(s.Rows); n != len(requests) || n < 1 || n > certificate.RowsMax ||
		s.Rows[0] < 1 || !slices.IsSorted(append(slices.Clip(s.Rows), s.TableRows, math.MaxInt32)) {
		return nil, id, fmt.Errorf("%w: a challenge has 1 to %d rows of a table in ascending order, "+
			"and a request for each", ErrUsage, certificate.RowsMax)
	}
	c, guest, rows := m.brain.client, m.guest(), make([]certificate.Row, len(s.Rows))
	defer guest.EndSeries(ctx)
	for i, number := range s.Rows {
		rows[i].Number = number
		if rows[i].Keys, err = m.keys(ctx, guest, requests[i]); err != nil {
			return nil, id, fmt.Errorf("row %d: %w", number, err)
		}
	}
	circuit, err := certificate.Compile(len(rows), len(rows[0].Keys))
	if err != nil {
		return nil, id, err
	}
	keys, err := c.circuitKeys(ctx, circuit)
	if err != nil {
		return nil, id, err
	}
	r, err := certificate.NewRequest(certificate.Header{
		Author: m.Author, Module: m.Module(), Circuit: circuit.Digest,
		TableRows: uint32(s.TableRows), Sampled: s.Sampled,
	}, rows, keys, c.conn.Identity)
	if err != nil {
		return nil, id, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	if id = r.ID(); s.Sampled {
		err = c.conn.Store.Write(m.lastSample(), id[:])
	}
	err = errors.Join(err, c.conn.Store.Write(m.unansweredFile(id), nil), c.Disclose(requests))
	if err != nil {
		return nil, id, err
	}
	return r.Encode(), id, nil
}

// lastSample returns the name of the file with the ID of the last request for a sample, to any
// version of the model.
func (m *CommittedModel) lastSample() string {
	return fmt.Sprintf("samples/%x-%x", m.Author[:], m.Name())
}

// circuitKeys returns this client's keys for a circuit. The cached file is signed, because the
// maker of planted keys could forge proofs, and corrupt ones would make an author refuse this
// client.
func (c *Client) circuitKeys(ctx context.Context, circuit *certificate.Circuit) ([]byte, error) {
	name := "cache/circuits/" + base.HexName(circuit.Digest)
	sign := func(keys []byte) []byte {
		signature := c.Sign(abi.LabelledDigest("cerberus circuit keys v1", circuit.Digest[:], keys))
		return signature[:]
	}
	if file, _ := c.conn.Store.Read(name); len(file) > identity.SignatureBytes {
		signature, keys := file[:identity.SignatureBytes], file[identity.SignatureBytes:]
		if subtle.ConstantTimeCompare(signature, sign(keys)) == 1 {
			return keys, nil
		}
	}
	c.event(ctx, Event{Phase: "make proving key", Detail: "only once for requests of this size"})
	keys, err := circuit.Setup(ctx)
	if err != nil {
		return nil, err
	}
	return keys, c.conn.Store.Write(name, slices.Concat(sign(keys), keys))
}

// Prover checks a request against the author's model file, and returns its prover.
func (m *CommittedModel) Prover(
	ctx context.Context, r *certificate.Request, file []byte,
) (*certificate.Prover, error) {
	if !abi.SumDigest(file).Equal(m.Manifest().Model.Digest) {
		return nil, fmt.Errorf("%w: the module %s was built with another model", ErrUsage, m.Name())
	}

	program, err := m.brain.sandbox.RunInfer(ctx, nil)
	if err != nil {
		return nil, effort.SandboxError("run infer", err)
	}
	model, err := certificate.NewModel(m.Manifest(), program, file)
	if err != nil {
		return nil, err
	}

	m.brain.client.event(ctx, Event{Phase: "check the request's key"})
	prover, err := certificate.NewProver(m.subject, model, r)
	return prover, certificateError(err)
}
