package publish

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// PublishSealedBrain uploads a module of `cerberus brain import --sealed`, and seals its model to
// the members. The model leaves the client only inside the envelope, and the store keeps
// both as an [ArchivedVersion]. It needs the author role and cluster level 5. The result names the
// members that have not confirmed the seal. The name of a sealed list is refused.
func (c *Client) PublishSealedBrain(
	ctx context.Context, module, model []byte, terms SealTerms,
) (_ *SealStatus, err error) {
	defer c.conn.Closing(ctx, &err)
	f, err := face.Read(module)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	manifest := f.Manifest
	if !abi.SumDigest(model).Equal(manifest.Model.Digest) {
		return nil, fmt.Errorf("%w: the module %s was built with another model", client.ErrUsage, manifest.Name)
	}
	subject := sealSubject{Kind: seal.Brain, Digest: abi.SumDigest(module), NoArchive: terms.NoArchive}
	if inputs, linear := f.CopiedBy(); linear {
		subject.CopyAnswers = uint64(inputs)
	}
	d, err := c.draftSeal(ctx, cmp.Or(terms.Name, manifest.Name))
	if err != nil {
		return nil, err
	}
	if err := checkSealedLevel(f, int(d.conn.Status.GetLevel())); err != nil {
		return nil, err
	}
	d.module = module
	return d.publish(ctx, subject, model, terms, func() error {
		_, err := c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_MODULE, subject.Digest, module, nil,
			c.conn.Progress(ctx, "upload module"))
		return base.WrapRPC("upload the module", err)
	})
}

// checkSealedLevel refuses a sealed Brain that needs a higher level than a cluster has.
func checkSealedLevel(f *face.Module, has int) error {
	m := f.Manifest
	need := m.Level()
	if f.Row != nil && f.Row.Compiler == string(squeeze.VersionDiagonals) {
		need = max(need, level.Diagonals)
	}
	if has >= need {
		return nil
	}
	fix := "upgrade all nodes and run `cerberus cluster upgrade`"
	switch {
	case need > level.Forests: // No import needs such a level.
	case m.Params == abi.ParamsForest:
		fix += ", or import the model again with --grid 1024, which makes its answers approximate"
	case m.StatesErrors():
		fix += ", or import the model again with --outside refuse, which refuses unusual rows"
	}
	return fmt.Errorf("%w: this cluster has level %d, and %s needs level %d: %s", client.ErrRefused, has,
		m.Name, need, fix)
}
