package service

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// summaryBytesMax bounds an encoded summary, so that those of [abi.BrainsMax] Brains fit into
	// one message together with their records.
	summaryBytesMax = 3 << 10
	// summariesBytesMax bounds the summaries in memory. Those of all active modules fit.
	summariesBytesMax = 2 * abi.BrainsMax * summaryBytesMax
	// summaryProseBytesMax is where a summary's longer texts are cut.
	summaryProseBytesMax = 512
)

// listSummaries lists the active Brains with their summaries. A module is read for the first
// listing only.
func (b *Brains) listSummaries(ctx context.Context) (*cerberusv1.ListBrainsResponse, error) {
	out := &cerberusv1.ListBrainsResponse{}
	err := b.read(ctx, func(v *state.View) error {
		for _, brain := range v.Brains() {
			brain.Versions = slices.DeleteFunc(slices.Clone(brain.Versions), func(x state.Version) bool {
				return x.State != state.ModuleActive
			})
			if len(brain.Versions) > 0 {
				out.Brains = append(out.Brains, protoBrain(v, &brain, false))
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, brain := range out.GetBrains() {
		s, err := b.sections.summary(ctx, abi.Digest(brain.GetActiveModule()), b.blobs.store.ReadAll)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil:
			b.Log.DebugContext(ctx, "listing a Brain without its summary", "error", err)
		default:
			out.Summaries = append(out.Summaries, s)
		}
	}
	return out, nil
}

// summary returns the summary of a module that read returns. It must not be changed.
func (c *sectionCache) summary(
	ctx context.Context, module abi.Digest, read func(abi.Digest, int64) ([]byte, error),
) (*cerberusv1.BrainSummary, error) {
	build := func(ctx context.Context) (*cerberusv1.BrainSummary, int64, error) {
		s, err := c.of(ctx, module, read)
		if err != nil {
			return nil, 0, err
		}
		m, err := abi.ParseManifest(s.manifest)
		if err != nil {
			return nil, 0, err
		}
		texts, _ := about.Parse(s.about) // without valid texts, the manifest's words serve
		out := summarize(module, m, texts)
		return out, int64(proto.Size(out)), nil
	}
	return c.summaries.Get(ctx, module, build)
}

// summarize shortens a module's texts, which may be nil, to at most [summaryBytesMax] bytes.
func summarize(module abi.Digest, m *abi.Manifest, texts *about.Section) *cerberusv1.BrainSummary {
	english := texts.Words("", m)
	out := &cerberusv1.BrainSummary{
		ModuleDigest: module[:], Task: m.Task,
		Texts: []*cerberusv1.BrainText{brainText(english.Language, english.Text)},
	}
	for _, language := range english.Languages {
		if language == english.Language {
			continue
		}
		out.Texts = append(out.Texts, brainText(language, texts.Languages[language]))
		if proto.Size(out) > summaryBytesMax {
			out.Texts = slices.Delete(out.GetTexts(), len(out.GetTexts())-1, len(out.GetTexts()))
			break
		}
	}
	return out
}

func brainText(language string, t about.Text) *cerberusv1.BrainText {
	return &cerberusv1.BrainText{
		Language: language, Title: t.Title,
		Summary: abi.Printable(t.Summary, summaryProseBytesMax),
		NotFor:  abi.Printable(t.NotFor, summaryProseBytesMax),
	}
}
