package service

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/registry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// sectionsBytesMax bounds the sections of modules that are kept in memory.
const sectionsBytesMax = 16 << 20

// sections are what a module says about itself.
type sections struct{ manifest, about []byte }

// sectionCache has the sections of modules by their digests.
type sectionCache struct {
	kept *registry.Cache[abi.Digest, sections]
	// summaries outlast the sections that they were made of, which can be a hundred times larger.
	summaries *registry.Cache[abi.Digest, *cerberusv1.BrainSummary]
	// reading has one seat: a module may have several MiB.
	reading chan struct{}
}

func newSectionCache() *sectionCache {
	return &sectionCache{
		kept:      registry.NewCache[abi.Digest, sections](sectionsBytesMax),
		summaries: registry.NewCache[abi.Digest, *cerberusv1.BrainSummary](summariesBytesMax),
		reading:   make(chan struct{}, 1),
	}
}

// of returns the sections of a module that read returns.
func (c *sectionCache) of(
	ctx context.Context, module abi.Digest, read func(abi.Digest, int64) ([]byte, error),
) (sections, error) {
	return c.kept.Get(ctx, module, func(ctx context.Context) (s sections, size int64, err error) {
		select {
		case c.reading <- struct{}{}:
			defer func() { <-c.reading }()
		case <-ctx.Done():
			return s, 0, ctx.Err()
		}
		file, err := read(module, abi.ModuleBytesMax)
		if err != nil {
			return s, 0, err
		}
		if s.manifest, err = section(file, abi.ManifestSection, abi.ManifestBytesMax); err != nil {
			return s, 0, err
		}
		s.about, err = section(file, abi.AboutSection, abi.AboutBytesMax)
		return s, int64(len(s.manifest) + len(s.about) + abi.DigestBytes), err
	})
}

// section returns a copy of a module's section, so that the module itself is not kept; nil for one
// that readers would refuse for its length.
func section(module []byte, name string, bytesMax int) ([]byte, error) {
	content, err := abi.CustomSection(module, name)
	if err != nil || len(content) > bytesMax {
		return nil, err
	}
	return append([]byte(nil), content...), nil
}

// describe adds what the active version says about itself. A node that has not got the module says
// nothing: clients fetch it then.
func (b *Brains) describe(ctx context.Context, out *cerberusv1.GetBrainResponse) {
	module, err := abi.DigestFromBytes(out.GetBrain().GetActiveModule())
	if err != nil {
		return // none is active
	}
	s, err := b.sections.of(ctx, module, b.blobs.store.ReadAll)
	if err != nil {
		b.Log.DebugContext(ctx, "describing a Brain without its manifest", "error", err)
		return
	}
	out.Manifest, out.About = s.manifest, s.about
}
