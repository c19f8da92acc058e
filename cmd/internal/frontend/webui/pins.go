package webui

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// pinsWait bounds how long the page waits for a node that may not answer.
const pinsWait = 3 * time.Second

// pinKeeper is the part of a client that manages pins.
type pinKeeper interface {
	Pins() (*client.Lock, error)
	AcceptChange(p client.Problem) error
	Connect(ctx context.Context, acceptNew bool) (*cerberusv1.GetStatusResponse, error)
	Brains(ctx context.Context) ([]*cerberusv1.Brain, error)
}

// pinsView lists the pinned nodes and Brains, and those that have changed.
type pinsView struct {
	Known   []pinView
	Changes []changeView
	// Unasked is why no node could be asked; empty if one was.
	Unasked string
}

// pinView is one thing that is remembered. Kind is the key of a text.
type pinView struct{ Kind, Name, Value string }

// Short is enough of a long value to compare two.
func (p pinView) Short() string {
	text := strings.TrimPrefix(p.Value, "sha256:")
	if len(text) > 16 {
		text = text[:16] + "…"
	}
	return text
}

// changeView shows a problem: old and new side by side. New is empty where there is nothing now.
type changeView struct{ client.Problem } //nolint:errname // a part of a page

// Title is the key of a text.
func (c changeView) Title() string {
	switch c.Code {
	case client.ProblemBrainChanged:
		return "keys.brain-changed"
	case client.ProblemSetupChanged:
		return "keys.setup-changed"
	case client.ProblemCertificateChanged:
		return "keys.node-changed"
	default:
		return "keys.cluster-changed"
	}
}

// Name is who changed.
func (c changeView) Name() string { return cmp.Or(c.Values["brain"], c.Values["node"]) }

// Old returns the pinned value.
func (c changeView) Old() string { return c.Values["old"] }

// New returns the current value.
func (c changeView) New() string { return c.Values["new"] }

// changeFields are the values of a change, which the form for accepting it sends back.
func changeFields() []string { return []string{"brain", "node", "old", "new"} }

// node holds a node's response, or the error of the request.
type node struct {
	status *cerberusv1.GetStatusResponse
	brains []*cerberusv1.Brain
	err    error
}

// askNode asks the node for all that can have changed. The page is there without it, too.
func (s *Server) askNode(ctx context.Context) (n node) {
	ctx, stop := context.WithTimeout(ctx, pinsWait)
	defer stop()
	if n.status, n.err = s.keys.pins.Connect(ctx, false); n.err == nil {
		n.brains, n.err = s.keys.pins.Brains(ctx)
	}
	return n
}

// viewPins compares the pins with the node's response.
func (s *Server) viewPins(n node) (pinsView, error) {
	l, err := s.keys.pins.Pins()
	if err != nil {
		return pinsView{}, err
	}
	cluster := hex.EncodeToString(n.status.GetClusterId())
	out := pinsView{Known: knownPins(l, cluster)}
	p, changed := errors.AsType[client.Problem](n.err)
	switch {
	case n.err == nil:
		out.Changes = changesOf(l, cluster, n)
	case changed && errors.Is(n.err, client.ErrChanged):
		out.Changes = []changeView{{p}}
	default:
		out.Unasked = n.err.Error()
	}
	return out, nil
}

// knownPins lists the pins of all nodes and of this cluster's Brains.
func knownPins(l *client.Lock, cluster string) []pinView {
	var out []pinView
	for _, node := range slices.Sorted(maps.Keys(l.Clusters)) {
		out = append(out, pinView{"keys.cluster", node, l.Clusters[node]})
	}
	for _, node := range slices.Sorted(maps.Keys(l.Nodes)) {
		out = append(out, pinView{"keys.node", node, l.Nodes[node]})
	}
	for _, name := range slices.Sorted(maps.Keys(l.Brains)) {
		at, ref, _ := strings.Cut(name, "/")
		if at == cluster || cluster == "" {
			out = append(out, pinView{"keys.brain", ref, l.Brains[name].String()})
		}
	}
	return out[:min(len(out), rowsMax)]
}

// changesOf returns the differences between a cluster's pins and a node's response.
func changesOf(l *client.Lock, cluster string, n node) []changeView {
	var out []changeView
	tell := func(code string, old abi.Digest, now []byte, more map[string]string) {
		d, err := abi.DigestFromBytes(now)
		if err == nil && d == old {
			return
		}
		values := map[string]string{"old": old.String()}
		if err == nil {
			values["new"] = d.String()
		}
		maps.Copy(values, more)
		out = append(out, changeView{client.Problem{Code: code, Values: values}})
	}
	if old, seen := l.Setups[cluster]; seen {
		tell(client.ProblemSetupChanged, old, n.status.GetSetup().GetDigest(), nil)
	}
	for _, b := range n.brains {
		for _, ref := range []string{b.GetName(), strconv.Itoa(int(b.GetNumber()))} {
			if old, seen := l.Brains[cluster+"/"+ref]; seen && len(b.GetActiveModule()) > 0 {
				tell(client.ProblemBrainChanged, old, b.GetActiveModule(),
					map[string]string{"brain": ref})
			}
		}
	}
	return out
}

// acceptChange pins the value that the user reviewed, never a later one.
func (s *Server) acceptChange(v *visit) (part, error) {
	p := client.Problem{Code: v.PostFormValue("code"), Values: make(map[string]string)}
	for _, name := range changeFields() {
		if value := v.PostFormValue(name); value != "" {
			p.Values[name] = value
		}
	}
	if err := s.keys.pins.AcceptChange(p); err != nil {
		return part{}, err
	}
	out, err := s.viewPins(s.askNode(v.Context()))
	return part{template: "pins", data: out}, err
}
