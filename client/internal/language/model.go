package language

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/language/answer"
	"github.com/cerberus-host/cerberus/client/internal/language/enrol"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/cost"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/phases"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// languageModel is a loaded model. It has either keys or local.
type languageModel struct {
	model *executor.Model
	// texts is nil unless the task is chat.
	texts *answer.Texts
	keys  []*mask.Key
	local executor.Multiplier
}

// Cost describes the resources that a language Brain takes on the client.
type Cost struct {
	// Context is the number of tokens that a conversation or a request can fill.
	Context int `json:"context"`
	// ModelBytes is read once, to enrol with the model or to run it locally. Enrolled and Downloaded
	// report whether the store shows that this has happened.
	ModelBytes int64 `json:"model_bytes"`
	Enrolled   bool  `json:"enrolled"`
	Downloaded bool  `json:"downloaded"`
	// TokenBytes is the traffic for one slot with its output, and Products the number of round trips.
	TokenBytes int64 `json:"token_bytes"`
	Products   int   `json:"products"`
	// HintBytes is the size of the files of [Options.KeepHints].
	HintBytes int64 `json:"hint_bytes"`
	// MemoryBytes and LocalMemoryBytes estimate the memory with and without a node, for a full
	// context.
	MemoryBytes      int64 `json:"memory_bytes"`
	LocalMemoryBytes int64 `json:"local_memory_bytes"`
}

// Cost returns the resources that the Brain takes.
func (b *Brain) Cost() Cost {
	m := b.Model
	summary := cost.Of(m.Manifest, m.Graph)
	state := executor.StateBytes(nil, m.Graph, executor.Capacity(m.Graph))
	c := Cost{
		Context: summary.Context, ModelBytes: summary.ModelBytes,
		Enrolled:   b.stored(b.file(secretFile)),
		Downloaded: b.Built != nil || b.stored(connection.CacheName(m.Manifest.Model.Digest)),
		TokenBytes: summary.TokenBytes, Products: summary.Products,
	}
	var buffer, weights int64
	for i, matrix := range m.Graph.Matrices {
		request, result, hint := m.Shape(i).PrepareBytes()
		c.HintBytes += int64(hint)
		buffer = max(buffer, int64(3*request+result+hint))
		weights += int64(matrix.Rows) * int64(matrix.Cols)
	}
	c.MemoryBytes = summary.ClientBytes + state + prepareWorkers*buffer
	// Locally a matrix is copied if it needs padding.
	c.LocalMemoryBytes = summary.ModelBytes + state
	if padded := summary.NodeBytes - c.HintBytes; padded > weights {
		c.LocalMemoryBytes += padded
	}
	return c
}

// stored reports whether the store has a file, without reading it.
func (b *Brain) stored(name string) bool {
	names, err := b.conn.Store.List(path.Dir(name))
	return err == nil && slices.Contains(names, name)
}

// load returns the model for local or for hidden use. The Brain caches its data.
func (b *Brain) load(
	ctx context.Context, pool *cores.Pool, local bool,
) (_ *languageModel, err error) {
	if err := b.mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	l := b.loaded
	if l.templates == nil {
		if err := b.readTemplates(ctx); err != nil {
			return nil, err
		}
	}
	if !l.calibrated && !local {
		if err := b.host.Calibrate(ctx); err != nil {
			return nil, err
		}
		l.calibrated = true
	}
	switch {
	case local:
		return b.loadLocal(ctx, pool)
	case l.Built != nil:
		err = fmt.Errorf("%w: a Brain from a file runs only locally: add --local, or register it with a "+
			"cluster", base.ErrUsage)
	case l.hidden == nil:
		l.hidden, err = b.loadHidden(ctx)
	}
	return l.hidden, err
}

func (b *Brain) loadLocal(ctx context.Context, pool *cores.Pool) (*languageModel, error) {
	if b.weights == nil {
		var err error
		if b.weights, err = b.wholeModel(ctx); err != nil {
			return nil, fmt.Errorf("fetch model: %w", err)
		}
	}
	model := b.weights
	m, products, err := executor.NewLocal(pool, b.Graph, b.Manifest, model)
	if err != nil {
		return nil, fmt.Errorf("%w: Brain %s: %w", base.ErrRefused, b.Name, err)
	}
	texts, err := b.tokenTexts(func(i int) []byte {
		t := b.Manifest.Model.Tensors[i]
		return model[t.Offset:][:t.Bytes()]
	})
	if err != nil {
		return nil, err
	}
	return &languageModel{model: m, texts: texts, local: products}, nil
}

// wholeModel returns all parts of the model, from the cache or from a node.
func (b *Brain) wholeModel(ctx context.Context) ([]byte, error) {
	if b.Built != nil {
		return b.Built, nil
	}
	var model []byte
	size := b.Manifest.Model.Size()
	for _, part := range b.Manifest.Model.Blobs() {
		data, err := b.conn.Held(part.Digest, part.Bytes)
		if err != nil {
			progress := func(done, _ int64) {
				b.conn.Emit(ctx, base.Event{
					Phase: phases.FetchModel, Done: int64(len(model)) + done, Total: size,
				})
			}
			data, err = transport.Download(ctx, b.conn.Blobs, part.Digest, part.Bytes, progress)
			if err == nil {
				err = b.conn.Store.Write(connection.CacheName(part.Digest), data)
			} else {
				err = base.WrapRPC("read the model", err)
			}
		}
		switch {
		case err != nil:
			return nil, err
		case int64(len(data)) != part.Bytes:
			return nil, fmt.Errorf("%w: the manifest has the wrong size for %s", base.ErrRefused, part.Digest)
		case part.Bytes == size:
			return data, nil
		}
		model = append(slices.Grow(model, int(size)-len(model)), data...)
	}
	return model, nil
}

// The files of an enrolment.
const (
	secretFile = "keys"
	publicFile = "tensors"
)

// file returns the name of one of the module's files in the store.
func (b *Brain) file(name string) string {
	return "cache/language/" + base.HexName(b.Module) + "/" + name
}

func (b *Brain) loadHidden(ctx context.Context) (*languageModel, error) {
	e, err := b.storedEnrolment()
	if errors.Is(err, base.ErrStore) {
		return nil, err // other users could read the keys
	}
	if err != nil {
		if e, err = b.enrol(ctx); err != nil {
			return nil, err
		}
	}
	m, err := executor.NewModel(b.Graph, e.Weights)
	if err != nil {
		return nil, fmt.Errorf("%w: Brain %s: %w", base.ErrRefused, b.Name, err)
	}
	texts, err := b.tokenTexts(func(i int) []byte { return e.Weights.Data[i] })
	if err != nil {
		return nil, err
	}
	return &languageModel{model: m, texts: texts, keys: e.Keys}, nil
}

func (b *Brain) storedEnrolment() (*enrol.Enrolment, error) {
	secret, err := b.conn.Store.Read(b.file(secretFile))
	if err != nil {
		return nil, err
	}
	defer clear(secret)
	public, err := b.conn.Store.Read(b.file(publicFile))
	if err != nil {
		return nil, err
	}
	return enrol.Parse(b.Model, secret, public)
}

// enrol reads the model from a node and stores the enrolment.
func (b *Brain) enrol(ctx context.Context) (*enrol.Enrolment, error) {
	e, err := enrol.New(b.Model, b.modelReader(ctx))
	switch {
	case errors.Is(err, enrol.ErrDigest):
		return nil, fmt.Errorf("%w: the node at %s sent other weights than Brain %s pins: %w; try another "+
			"node", base.ErrVerification, b.conn.Transport.Node(), b.Name, err)
	case errors.Is(err, mask.ErrLongRow):
		return nil, fmt.Errorf("%w: Brain %s cannot run hidden: %w; its author must quantise it with "+
			"`cerberus brain build`", base.ErrRefused, b.Name, err)
	case err != nil:
		return nil, base.WrapRPC("read the model", err)
	}
	secret, public := e.Files(b.Model)
	defer clear(secret)
	if err := b.conn.Store.Write(b.file(publicFile), public); err != nil {
		return nil, err
	}
	return e, b.conn.Store.Write(b.file(secretFile), secret)
}

// tokenTexts parses the texts of a chat Brain's tokens; tensor returns the bytes of a tensor.
func (b *Brain) tokenTexts(tensor func(index int) []byte) (texts *answer.Texts, err error) {
	if chat := b.Manifest.Chat; chat != nil {
		data := tensor(b.TensorIndex(chat.Texts))
		if texts, err = answer.ParseTexts(data, b.Graph.Vocabulary); err != nil {
			return nil, fmt.Errorf("%w: Brain %s: %w", base.ErrRefused, b.Name, err)
		}
	}
	return texts, nil
}

// modelReader streams the model's parts from a node. It does not check them.
func (b *Brain) modelReader(ctx context.Context) io.Reader {
	parts, size := b.Manifest.Model.Blobs(), b.Manifest.Model.Size()
	var offset, done int64
	return &chunkReader{next: func() ([]byte, error) {
		if len(parts) == 0 {
			return nil, io.EOF
		}
		resp, err := b.conn.Blobs.ReadBlob(ctx, &cerberusv1.ReadBlobRequest{
			Digest: parts[0].Digest[:], Offset: offset, Limit: transport.ChunkBytes,
		})
		if err != nil {
			return nil, err
		}
		data := resp.GetData()
		data = data[:min(int64(len(data)), parts[0].Bytes-offset)]
		if len(data) == 0 {
			return nil, io.EOF
		}
		offset, done = offset+int64(len(data)), done+int64(len(data))
		if offset == parts[0].Bytes {
			parts, offset = parts[1:], 0
		}
		b.conn.Emit(ctx, base.Event{Phase: "enrol", Done: done, Total: size})
		return data, nil
	}}
}

// chunkReader is an io.Reader for the chunks that a function returns.
type chunkReader struct {
	next  func() ([]byte, error)
	chunk []byte
}

// Read implements io.Reader.
func (r *chunkReader) Read(p []byte) (n int, err error) {
	if len(r.chunk) == 0 {
		r.chunk, err = r.next()
	}
	n = copy(p, r.chunk)
	r.chunk = r.chunk[n:]
	return n, err
}
