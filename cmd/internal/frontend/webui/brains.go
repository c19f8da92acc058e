package webui

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// tasksCounted is how many of the latest tasks tell how a Brain usually does.
const tasksCounted = 500

// brainKeeper lists and describes Brains.
type brainKeeper interface {
	Brains(ctx context.Context) ([]*cerberusv1.Brain, error)
	Summaries(ctx context.Context, language string) ([]client.Summary, error)
	Seals(ctx context.Context, language string) ([]gateway.Sealed, error)
	SealStatus(ctx context.Context, name string) (*publish.SealStatus, error)
	Exams(ctx context.Context) ([]admin.Exam, error)
	// learn caches the descriptions of Brains, with a short timeout.
	learn(ctx context.Context, brains []*cerberusv1.Brain)
	// said returns a cached description, or nil.
	said(b *cerberusv1.Brain) schema
	describe(ctx context.Context, name string) (schema, error)
}

// brainReader is a brainKeeper that shares the Ask page's description cache.
type brainReader struct{ *Server }

// Brains lists those of the cluster.
func (r brainReader) Brains(ctx context.Context) ([]*cerberusv1.Brain, error) {
	return r.client.Brains(ctx)
}

// Summaries lists the active ones with their texts.
func (r brainReader) Summaries(ctx context.Context, language string) ([]client.Summary, error) {
	return r.client.Summaries(ctx, language)
}

// Seals lists the sealed lists and Brains.
func (r brainReader) Seals(ctx context.Context, language string) ([]gateway.Sealed, error) {
	return gateway.Seals(ctx, r.client, language)
}

// SealStatus describes a seal.
func (r brainReader) SealStatus(ctx context.Context, name string) (*publish.SealStatus, error) {
	return publish.New(r.client).SealStatus(ctx, name)
}

// Exams lists those of the cluster.
func (r brainReader) Exams(ctx context.Context) ([]admin.Exam, error) {
	return admin.New(r.client).Exams(ctx)
}

func (r brainReader) said(b *cerberusv1.Brain) schema {
	if d := r.ask.known(b); d != nil {
		return d
	}
	return nil // and no description that is nil inside
}

func (s *Server) brainsSection() section {
	return section{
		name: "brains", show: s.showBrains,
		calls: map[string]handler{"POST /brains/list": s.listBrains, "POST /pools/list": s.listPools},
	}
}

// brainsView is the list of Brains.
type brainsView struct {
	Rows []brainRow
	// Looked is the search query. More reports that further Brains match.
	Looked string
	// Guess reports that no Brain has a word of the query.
	Guess bool
	More  bool
	// Priced and Owned tell that there is something to say in these columns.
	Priced, Owned bool
	// MoreExams reports that Exams is incomplete.
	Exams     []admin.Exam
	MoreExams bool
}

// brainRow is a Brain as the list has it.
type brainRow struct {
	Number               uint32
	Name, Title, Summary string
	Version, Price       string
	// Owner is who has the licence; empty where there is none.
	Owner string
	// PerBlock reports that the price is for a block of tokens.
	PerBlock bool
	// Seal is the key of the word for a sealed list or Brain; empty for other Brains.
	Seal string
	track
}

// track is how the latest questions of this person to a Brain went.
type track struct {
	// Asked counts those that were answered, and Proven those of them that have a proof.
	Asked, Proven int
	times         []int64
}

// Usual is the time that half of the answers took at most; empty if there are none.
func (t track) Usual() string {
	if len(t.times) == 0 {
		return ""
	}
	slices.Sort(t.times)
	return lasted(1000 * t.times[len(t.times)/2])
}

// tracks counts the latest tasks, by the number of their Brain.
func (s *Server) tracks(ctx context.Context) (map[uint32]track, error) {
	list, _, err := s.tasks.TasksBefore(ctx, false, tasksCounted, 0)
	out := make(map[uint32]track)
	for _, t := range list {
		if t.GetState() != cerberusv1.TaskState_TASK_STATE_DONE {
			continue
		}
		now := out[t.GetBrain()]
		now.Asked++
		now.times = append(now.times, max(0, t.GetEndedMs()-t.GetSubmittedMs()))
		if proof := proofWord(t.GetAttestation()); proof == "proved" || proof == "settled" {
			now.Proven++
		}
		out[t.GetBrain()] = now
	}
	return out, err
}

func activeVersion(b *cerberusv1.Brain) *cerberusv1.ModuleVersion {
	for _, v := range b.GetVersions() {
		if len(b.GetActiveModule()) > 0 && string(v.GetModuleDigest()) == string(b.GetActiveModule()) {
			return v
		}
	}
	return nil
}

func newBrainRow(lang string, b *cerberusv1.Brain, d schema) brainRow {
	r := brainRow{
		Number: b.GetNumber(), Name: abi.Printable(b.GetName(), abi.NameBytesMax),
		Version: abi.Printable(activeVersion(b).GetVersion(), abi.NameBytesMax),
		Price:   abi.Printable(b.GetPrice(), abi.NameBytesMax),
	}
	r.PerBlock = activeVersion(b).GetParams() == abi.ParamsMasked
	if l := b.GetLicence(); l != nil {
		r.Owner = nodeText(l.GetOwner())
	}
	r.Title = r.Name
	if d != nil {
		words := d.About(lang)
		r.Title, r.Summary = cmp.Or(words.Title, r.Name), words.Summary
	}
	return r
}

// contains reports whether the row has a text, in any case.
func (r brainRow) contains(text string) bool {
	all := strings.ToLower(fmt.Sprint(r.Number, " ", r.Name, " ", r.Title, " ", r.Summary))
	return strings.Contains(all, strings.ToLower(text))
}

func (s *Server) showBrains(v *visit) (part, error) {
	if name := v.URL.Query().Get("brain"); name != "" {
		return s.showBrain(v, name)
	}
	out, err := s.findBrains(v, "")
	if err != nil {
		return part{}, err
	}
	exams, err := s.brains.Exams(v.Context())
	out.Exams, out.MoreExams = exams[:min(len(exams), rowsMax)], len(exams) > rowsMax
	return part{template: "brains", data: out}, err
}

func (s *Server) listBrains(v *visit) (part, error) {
	text := abi.Printable(strings.TrimSpace(v.PostFormValue("text")), abi.NameBytesMax)
	out, err := s.findBrains(v, text)
	return part{template: "brain-list", data: out}, err
}

// findBrains lists all Brains, or else the nearest to a text and those that contain it.
func (s *Server) findBrains(v *visit, text string) (brainsView, error) {
	out := brainsView{Looked: text}
	brains, err := s.brains.Summaries(v.Context(), v.lang)
	if err != nil {
		return out, err
	}
	tracks, err := s.tracks(v.Context())
	if err != nil {
		return out, err
	}
	seals, err := s.brains.Seals(v.Context(), v.lang)
	if err != nil {
		return out, err
	}
	sealed := make(map[string]gateway.Sealed)
	for _, seal := range seals {
		brains, sealed[seal.Seal.Name] = append(brains, seal.Summary), seal
	}
	if text != "" {
		brains, out.Guess = rankBrains(text, brains)
	}
	for i, b := range brains {
		row := newBrainRow(v.lang, b.Record, nil)
		row.Title, row.Summary, row.track = b.Text.Title, b.Text.Summary, tracks[row.Number]
		if seal, found := sealed[row.Name]; found {
			row.Seal, row.Version = sealWord(seal), seal.Version
		}
		switch {
		case i >= gateway.MatchesDefault && !row.contains(text):
		case len(out.Rows) == rowsMax:
			out.More = true
		default:
			out.Rows = append(out.Rows, row)
			out.Priced = out.Priced || row.Price != ""
			out.Owned = out.Owned || row.Owner != ""
		}
	}
	return out, nil
}

// rankBrains returns the Brains in the order of `cerberus brains --find`, and whether that is only
// a guess.
func rankBrains(words string, brains []client.Summary) (_ []client.Summary, guess bool) {
	candidates := make([]gateway.Candidate, len(brains))
	for i, b := range brains {
		candidates[i] = gateway.BrainCandidate(b)
	}
	ranked := make([]client.Summary, len(brains))
	for place, i := range gateway.Rank(words, candidates) {
		ranked[place] = brains[i]
	}
	return ranked, !gateway.AnyHasWords(words, candidates)
}
