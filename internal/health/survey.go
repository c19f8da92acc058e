package health

import (
	"bytes"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/remedy"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Asset is the same type as state.Asset, which documents it.
type Asset = struct {
	Kind, Name string
	Slot       abi.BrainID
	Author     abi.Address
	Blobs      []abi.Digest
	Record     []byte
	Final      bool
}

// State is the part of a state.View that this package reads.
type State interface {
	ClusterID() string
	Assets() []Asset
	StudyAssets() []Asset
	Holders(d abi.Digest) ([]abi.Address, bool)
	Placements() iter.Seq2[[]abi.Address, []string]
	CopiesWanted(regions []string) int
}

// Config describes a cluster as one of its nodes sees it.
type Config struct {
	State State
	// Nodes are the members, with their own reports where those are known.
	Nodes []*cerberusv1.Node
	// Self is the examining node, and Has reports whether it stores a blob. The log learns of a lost
	// copy a little later.
	Self abi.Address
	Has  func(abi.Digest) bool
	// Now is cluster time.
	Now time.Time
	// Removal, if not nil, is assumed to have just happened.
	Removal *cerberusv1.RemoveNodeRequest
}

// Cluster is a cluster under examination. It is valid as long as its State is.
type Cluster struct {
	Config

	nodes map[abi.Address]*cerberusv1.Node
	// regions counts the nodes of each region.
	regions map[string]int
	// donor is the node that hands over its blobs before its removal, or zero.
	donor abi.Address
}

// New returns the cluster that cfg describes.
func New(cfg Config) *Cluster {
	c := &Cluster{Config: cfg, nodes: map[abi.Address]*cerberusv1.Node{}, regions: map[string]int{}}
	for _, n := range cfg.Nodes {
		if !bytes.Equal(n.GetAddress(), cfg.Removal.GetAddress()) {
			c.nodes[abi.Address(n.GetAddress())] = n
			c.regions[n.GetRegion()]++
		} else if n.GetAlive() && !cfg.Removal.GetForce() {
			c.donor = abi.Address(n.GetAddress())
		}
	}
	return c
}

// Unavailable returns the assets that need a blob which no live node holds.
func (c *Cluster) Unavailable(assets ...Asset) (list []*cerberusv1.Unavailable) {
	for i := range assets {
		if u := c.unavailable(&assets[i]); u != nil {
			list = append(list, u)
		}
	}
	return list
}

// unavailable reports a lost blob in preference to one whose holders are silent.
func (c *Cluster) unavailable(a *Asset) (found *cerberusv1.Unavailable) {
	for _, d := range a.Blobs {
		holders, known := c.State.Holders(d)
		live := slices.Contains(holders, c.donor)
		var silent [][]byte
		for _, holder := range holders {
			if n := c.nodes[holder]; n != nil && holder != c.Self {
				live = live || n.GetAlive()
				silent = append(silent, n.GetAddress())
			}
		}
		if live || known && c.nodes[c.Self] != nil && c.Has(d) {
			continue
		}
		found = &cerberusv1.Unavailable{
			Kind: a.Kind, Name: a.Name, Number: uint32(a.Slot), Author: a.Author[:], Blob: d[:],
			Holders: silent,
		}
		if len(silent) == 0 {
			break
		}
	}
	return found
}

// Survey examines every blob, seal and study, and stores the findings in h.
func (c *Cluster) Survey(h *cerberusv1.ClusterHealth) {
	h.Surveyed, h.Unavailable = true, nil
	var risks []*cerberusv1.Risk
	for _, a := range append(c.State.Assets(), c.State.StudyAssets()...) {
		switch u := c.unavailable(&a); {
		case u == nil:
			risks = append(risks, c.copiesRisk(&a))
		case a.Kind == Study: // h.Unavailable has no kind for it
			risks = append(risks, c.studyRisk(&a, u))
		default:
			h.Unavailable = append(h.Unavailable, u)
		}
		if a.Kind == remedy.Seal {
			risks = append(risks, c.membersRisk(&a), c.validityRisk(&a))
		}
	}
	h.Risks = slices.DeleteFunc(append(risks, c.blobRisks()...),
		func(r *cerberusv1.Risk) bool { return r == nil })
}

func newRisk(a *Asset, check string, s cerberusv1.Severity, problem, fix string) *cerberusv1.Risk {
	return &cerberusv1.Risk{
		Check: check, Severity: s, Kind: a.Kind, Problem: problem, Fix: fix,
		Subject: remedy.Subject(&cerberusv1.Unavailable{Kind: a.Kind, Name: a.Name}),
	}
}

// copies returns how many live nodes hold a blob, and how many should.
func (c *Cluster) copies(holders []abi.Address, regions []string) (live, wanted int) {
	eligible := 0
	for _, r := range regions {
		eligible += c.regions[r]
	}
	if len(regions) == 0 {
		eligible = len(c.nodes)
	}
	for _, holder := range holders {
		if c.nodes[holder].GetAlive() {
			live++
		}
	}
	if eligible > 0 && slices.Contains(holders, c.donor) {
		live = max(live, 1)
	}
	return live, min(eligible, c.State.CopiesWanted(nil))
}

const awaitRepair = "The nodes make the missing copies, those of a silent node after ten minutes. " +
	"Do not stop or remove a running node until `cerberus doctor` passes; if copying fails, the " +
	"nodes' logs say why"

func (c *Cluster) copiesRisk(a *Asset) *cerberusv1.Risk {
	fewest, wanted := len(c.nodes), 0
	for _, d := range a.Blobs {
		holders, _ := c.State.Holders(d)
		var live int
		live, wanted = c.copies(holders, nil) // the blobs of assets have no regions
		fewest = min(fewest, live)
	}
	switch {
	case fewest < wanted:
		return newRisk(a, CheckCopies, Degraded,
			fmt.Sprintf("has a blob with %d of %d copies", fewest, wanted), awaitRepair)
	case fewest == 1 && len(c.nodes) > 1:
		return newRisk(a, CheckCopies, Warning, "would be lost with one disk",
			"Keep more copies: `cerberus cluster policy --blob-copies 2`")
	}
	return nil
}

func (c *Cluster) studyRisk(a *Asset, u *cerberusv1.Unavailable) *cerberusv1.Risk {
	r := unavailableRisk(u, c.Nodes)
	switch {
	case len(u.GetHolders()) > 0:
	case a.Final: // no command could end a failure
		r.Severity, r.Fix = Warning, "Unless its owner has read the result, the study must be repeated"
	default:
		r.Fix = "Its owner or an admin must end it with `cerberus study leave`, and it must be repeated"
	}
	return r
}

// blobRisks counts over all blobs, including those of tasks, keys and receipts.
func (c *Cluster) blobRisks() (list []*cerberusv1.Risk) {
	scarce, lost := 0, 0
	for holders, regions := range c.State.Placements() {
		switch live, wanted := c.copies(holders, regions); {
		case live == 0 &&
			!slices.ContainsFunc(holders, func(a abi.Address) bool { return c.nodes[a] != nil }):
			lost++
		case live < wanted:
			scarce++
		}
	}
	add := func(count int, check string, s cerberusv1.Severity, problem, fix string) {
		if count > 0 {
			list = append(list, &cerberusv1.Risk{
				Check: check, Severity: s, Kind: Blobs, Subject: WholeCluster, Fix: fix,
				Problem: fmt.Sprintf("has %s of %d of its blobs", problem, count),
			})
		}
	}
	add(scarce, CheckCopies, Degraded, "too few copies", awaitRepair)
	add(lost, CheckBlobs, Warning, "no copy",
		"A Brain, library or seal that needs one is reported by name, and files of replaced versions "+
			"need no action. Lost results and receipts cannot be read, and clients must submit those "+
			"tasks again")
	return list
}
