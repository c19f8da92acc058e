package page

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// refreshSeconds is how often a browser loads the page again.
	refreshSeconds = 10
	// keep is how long a rendered page serves everybody who asks: readers cost the node the same,
	// however many they are.
	keep = time.Second
	// readTimeout bounds how long a reader waits for the state.
	readTimeout = 5 * time.Second

	// nodesShown, brainsShown and tasksShown bound the rows of the tables; the page says how many
	// more there are.
	nodesShown  = 200
	brainsShown = 200
	tasksShown  = 25

	// minersMax and validatorsMax are the seats at a Brain.
	minersMax     = 1792
	validatorsMax = 256
)

var (
	//go:embed *.html
	pages embed.FS
	//go:embed style.css
	styleCSS string
)

// Paths are those that a [Page] answers: "/" for the overview, then the Brains and the node itself.
func Paths() []string { return []string{overviewPath, brainsPath, nodePath} }

const (
	overviewPath = "/"
	brainsPath   = "/brains"
	nodePath     = "/node"
)

// Page is the handler of the status page. It is safe for concurrent use.
type Page struct {
	source Source
	now    func() time.Time
	log    *slog.Logger
	html   *template.Template
	policy string

	mu sync.Mutex
	// status was read at the time read. made has the pages that were made of it.
	status *Status
	read   time.Time
	made   map[request][]byte
}

// request is what somebody asks for: a path, and whether the page is to hold still.
type request struct {
	path string
	hold bool
}

// New returns the page of a source. now is the node's clock.
func New(source Source, now func() time.Time, log *slog.Logger) (*Page, error) {
	html, err := template.New("page").Funcs(template.FuncMap{
		"clean": clean, "lapse": lapse, "roles": roles, "size": size, "speed": speed,
		"took": took, "percent": percent, "route": route,
	}).ParseFS(pages, "*.html")
	if err != nil {
		return nil, fmt.Errorf("parse the pages: %w", err)
	}
	style := sha256.Sum256([]byte(styleCSS))
	return &Page{
		source: source, now: now, log: log, html: html,
		policy: "default-src 'none'; style-src 'sha256-" +
			base64.StdEncoding.EncodeToString(style[:]) +
			"'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
	}, nil
}

// ServeHTTP implements http.Handler. It looks at nothing of the request but its path and whether
// the query has "hold", which asks for a page that does not load itself again.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ask := request{overviewPath, r.URL.Query().Has("hold")}
	if slices.Contains(Paths(), r.URL.Path) {
		ask.path = r.URL.Path
	}
	head := w.Header()
	head.Set("Content-Security-Policy", p.policy)
	head.Set("Cache-Control", "no-store")
	head.Set("Referrer-Policy", "no-referrer")
	head.Set("X-Content-Type-Options", "nosniff")
	if !ask.hold {
		head.Set("Refresh", strconv.Itoa(refreshSeconds))
	}
	body, err := p.render(r.Context(), ask)
	if err != nil {
		p.log.WarnContext(r.Context(), "rendering the status page failed", "error", err)
		http.Error(w, "The node cannot read its state at the moment. See its log for the cause.",
			http.StatusServiceUnavailable)
		return
	}
	head.Set("Content-Type", "text/html; charset=utf-8")
	if _, err := w.Write(body); err != nil {
		p.log.DebugContext(r.Context(), "writing the status page failed", "error", err)
	}
}

// render returns a page that is not older than a second.
func (p *Page) render(ctx context.Context, ask request) ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	if age := now.Sub(p.read); p.status == nil || age < 0 || age >= keep {
		// Others wait for this page, too, when the one who asked first is gone.
		ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), readTimeout)
		defer stop()
		status, err := p.source.Status(ctx)
		if err != nil {
			return nil, fmt.Errorf("read the state: %w", err)
		}
		p.status, p.read, p.made = &status, now, map[request][]byte{}
	}
	if body, ok := p.made[ask]; ok {
		return body, nil
	}
	body, err := p.execute(p.status, p.read, ask)
	if err == nil {
		p.made[ask] = body
	}
	return body, err
}

// view is what the template sees.
type view struct {
	*Status

	Now time.Time
	// Path is that of the page.
	Path    string
	Hold    bool
	Refresh int
	Style   template.CSS
	// Names are those of the Brains.
	Names map[abi.BrainID]string
	// AllNodes counts the nodes, Alive those that are. More… count the rows that are left out.
	AllNodes int
	// AllBrains counts the slots in use; there are BrainsMax, each with so many seats at most.
	AllBrains, BrainsMax, MinersMax, ValidatorsMax int
	// Here is this node among the members; nil if it is none.
	Here *Node
	// Led tells that a leader is known. Only a leader records that a node has fallen silent.
	Led bool
	// Licensed, Priced and Sealed tell whether any slot has a licence, a price or a seal.
	Licensed, Priced, Sealed         bool
	Alive                            int
	MoreNodes, MoreBrains, MoreTasks int
}

func (p *Page) execute(s *Status, now time.Time, ask request) ([]byte, error) {
	shown := *s
	v := view{
		Status: &shown, Now: now.UTC(), Path: ask.path, Hold: ask.hold, Refresh: refreshSeconds,
		AllNodes: len(s.Nodes), BrainsMax: abi.BrainsMax, MinersMax: minersMax,
		ValidatorsMax: validatorsMax,
		Style:         template.CSS(styleCSS), //nolint:gosec // it is a file of this package
		Names:         make(map[abi.BrainID]string, len(s.Brains)),
	}
	v.look(s)
	shown.Nodes = slices.SortedFunc(slices.Values(s.Nodes), compareNodes)
	shown.Brains = slices.SortedFunc(slices.Values(s.Brains), func(a, b Brain) int {
		return cmp.Compare(a.ID, b.ID)
	})
	shown.Nodes, v.MoreNodes = cut(shown.Nodes, nodesShown)
	if ask.path != brainsPath {
		shown.Brains, v.MoreBrains = cut(shown.Brains, brainsShown)
	}
	shown.Tasks.Latest, v.MoreTasks = cut(s.Tasks.Latest, tasksShown)
	var b bytes.Buffer
	if err := p.html.ExecuteTemplate(&b, "page.html", &v); err != nil {
		return nil, fmt.Errorf("render the status page: %w", err)
	}
	return b.Bytes(), nil
}

// look counts, and finds this node.
func (v *view) look(s *Status) {
	for i := range s.Brains {
		b := &s.Brains[i]
		v.Names[b.ID] = b.Name
		v.Licensed = v.Licensed || b.Route != ""
		v.Priced = v.Priced || b.Price != ""
		v.Sealed = v.Sealed || b.Sealed
		if b.Name != "" && b.ID != 0 {
			v.AllBrains++
		}
	}
	for i := range s.Nodes {
		v.Led = v.Led || s.Nodes[i].Leader
		if s.Nodes[i].Alive {
			v.Alive++
		}
		if s.Nodes[i].Address == s.Self.Address {
			v.Here = &s.Nodes[i]
		}
	}
}

// cut returns the first of a list, and how many more there are.
func cut[T any](list []T, most int) (first []T, more int) {
	n := min(len(list), most)
	return list[:n], len(list) - n
}

// compareNodes orders nodes by how much an operator cares: the leader, who is silent, voters, all
// others.
func compareNodes(a, b Node) int {
	rank := func(n Node) int {
		switch {
		case n.Leader:
			return 0
		case !n.Alive:
			return 1
		case n.Voter:
			return 2
		default:
			return 3
		}
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), bytes.Compare(a.Address[:], b.Address[:]))
}
