package webui

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// homeLinksMax bounds the links of each kind on the first page.
	homeLinksMax = 8
	// homeLineMax bounds the characters of a link's description, and homeInputsMax the inputs that it
	// names.
	homeLineMax, homeInputsMax = 140, 3
)

// homeView is the first page, which introduces the cluster's services.
type homeView struct {
	Kinds   []homeKind
	Trouble *trouble
	// Example is a form that is ready to send, or nil if no Brain is suitable.
	Example *panel
	// Conversation is the name of a Brain that reads conversations, or empty.
	Conversation string
}

// homeKind has the Brains, the lists, the libraries or the studies.
type homeKind struct {
	// Name selects the texts, and Section is the view that lists all of the kind.
	Name, Section string
	Links         []homeLink
	More, Failed  bool
}

// homeLink leads to #/View?Key=Name, or without a Key to #/View.
type homeLink struct{ View, Key, Name, Title, Summary string }

func (k *homeKind) add(view, key, name, title, summary string) {
	if k.More = len(k.Links) == homeLinksMax; !k.More {
		k.Links = append(k.Links, homeLink{view, key, name, cmp.Or(title, name), shortLine(summary)})
	}
}

// shortLine returns the first sentence of a text, cut to homeLineMax characters.
func shortLine(text string) string {
	line := []rune(sentence(text))
	if len(line) <= homeLineMax {
		return string(line)
	}

	cut := string(line[:homeLineMax])
	if at := strings.LastIndexByte(cut, ' '); at > len(cut)/2 {
		cut = cut[:at]
	}
	return strings.TrimRight(cut, ",;: ") + "…"
}

// These match the summaries that an import and an earlier release's study generate.
var (
	importedSummary = regexp.MustCompile(`^Gives the answers of the trained model [^ ,]+(?:, from (.+))?\.$`)
	studySummary    = regexp.MustCompile(`^Gives the answers of .* regression from the study ([^@ ]+)`)
)

// readable replaces a generated summary, with its list of columns or its digest, by a short line.
func (s *Server) readable(lang, summary string) string {
	if match := studySummary.FindStringSubmatch(summary); match != nil {
		return s.words.text(lang, "home.from-study", match[1])
	}

	match := importedSummary.FindStringSubmatch(summary)
	switch {
	case match == nil:
		return summary
	case match[1] == "":
		return s.words.text(lang, "home.imported")
	}

	inputs := strings.Split(strings.ReplaceAll(match[1], "_", " "), ", ")
	if len(inputs) <= homeInputsMax {
		return s.words.text(lang, "home.imported-from", strings.Join(inputs, ", "))
	}
	return s.words.text(lang, "home.imported-from-more", strings.Join(inputs[:homeInputsMax], ", "))
}

// showHome shows every kind that can be listed, and the first error of the others.
func (s *Server) showHome(v *visit) (part, error) {
	if s.staysAnonymous(v) {
		return part{template: "member-home"}, nil
	}
	summaries, errBrains := s.brains.Summaries(v.Context(), v.lang)
	brains := homeKind{Name: "brains", Section: "brains", Failed: errBrains != nil}
	for _, b := range summaries {
		brains.add("ask", "brain", b.Record.GetName(), b.Text.Title, s.readable(v.lang, b.Text.Summary))
	}
	seals, errSeals := s.brains.Seals(v.Context(), v.lang)
	lists := homeKind{Name: "lists", Section: "brains", Failed: errSeals != nil}
	for _, seal := range seals {
		// The versions of a model have the same title.
		kind, title := &brains, strings.TrimSpace(seal.Seal.Name+" "+seal.Version)
		if seal.IsList() {
			kind, title = &lists, seal.Text.Title
		}
		kind.add("ask", "brain", seal.Seal.Name, title, s.readable(v.lang, seal.Text.Summary))
	}
	records, errLibraries := s.library.shelf.Libraries(v.Context())
	libraries := homeKind{Name: "libraries", Section: "library", Failed: errLibraries != nil}
	for _, r := range records {
		published := time.UnixMilli(r.GetPublishedMs()).Format(time.DateOnly)
		libraries.add("library", "library", r.GetName(), "",
			s.words.text(v.lang, "home.library", published))
	}
	rows, errStudies := s.siteStudies(v.Context(), homeLinksMax+1)
	studies := homeKind{Name: "studies", Section: "studies", Failed: errStudies != nil}
	for _, st := range rows {
		key := ""
		if st.Readable {
			key = "report"
		}
		studies.add("studies", key, st.Ref, st.Name, st.Purpose)
	}
	out := homeView{Kinds: []homeKind{brains, lists, libraries, studies}}
	out.Example = s.homeExample(v, summaries)
	out.Conversation = s.conversationBrain(v, summaries)
	if err := cmp.Or(errBrains, errSeals, errLibraries, errStudies); err != nil {
		out.Trouble = new(s.explain(v.lang, err))
	}
	return part{template: "home", data: out}, nil
}

// homeExample returns the form of the first [inviting] Brain, or nil. Unlike the Ask page, it does
// not open the Brain in advance, because the user has not chosen it.
func (s *Server) homeExample(v *visit, summaries []client.Summary) *panel {
	records := make([]*cerberusv1.Brain, len(summaries))
	for i, b := range summaries {
		records[i] = b.Record
	}
	s.brains.learn(v.Context(), records)
	for _, r := range records {
		if cached := s.brains.said(r); cached == nil || !inviting(cached) {
			continue
		}
		// The cached price may be stale.
		if b, err := s.brains.describe(v.Context(), r.GetName()); err == nil && inviting(b) {
			return s.restoredPanel(v.lang, b, true)
		}
	}
	return nil
}

// conversationBrain returns the name of a Brain that reads conversations, or "". It fetches the
// description of the shipped one, whose slot may be beyond those that the page has learned.
func (s *Server) conversationBrain(v *visit, summaries []client.Summary) string {
	for _, b := range summaries {
		name := b.Record.GetName()
		if name == "emotion" {
			s.brains.learn(v.Context(), []*cerberusv1.Brain{b.Record})
		}
		if known := s.brains.said(b.Record); known != nil && known.About("").Conversations {
			return name
		}
	}
	return ""
}
