package guest

import (
	"slices"
	"strings"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
)

// A client has all that encode and decode need of one variant, and that depends on no request.
type client struct {
	// formula has only the nodes that a client evaluates, and plan names them by their new IDs.
	formula *formula.Formula
	plan    *lower.Plan

	// fields has the nodes that read the request, and limits those that can refuse it.
	fields, limits []*formula.Node
	// encoded and decoded have the nodes that each entry point evaluates.
	encoded, decoded []*formula.Node
	keys             arrayKeys
	// literals has the value of each Literal, if the client serves many runs.
	literals formula.Results
}

// Prepared returns the module for a guest to serve. It belongs in the initialisation, whose result
// the sandbox keeps for all runs. If the build has allowed it, the author's function runs here.
func (m Module) Prepared() Module {
	stored := m.Stored()
	m.Stored = func() Entries { return stored }

	if _, early := stored[earlyEntry]; !early {
		reserveHeap(heapPerStoredByte * stored.bytes())
		return m
	}

	var elements int
	m.clients = make(map[string]*client)
	for name := range stored {
		if !strings.HasPrefix(name, planPrefix) {
			continue
		}

		// The build finds out that the function cannot run this early, and then does not allow it.
		c, err := m.newClient(lower.ParsePlan([]byte(stored[name])))
		if err != nil {
			formula.FailAt(nil, err.Error())
		}

		c.keepLiterals()
		m.clients[name], elements = c, max(elements, c.elements())
	}

	reserveHeap(heapPerElement * elements)
	return m
}

// client returns the client for the run's public arguments.
func (m Module) client(call *brain.Call) (*client, error) {
	if c := m.clients[m.planName(call)]; c != nil {
		return c, nil
	}

	plan, err := m.plan(call)
	if err != nil {
		return nil, err
	}
	return m.newClient(plan)
}

// newClient runs the author's function for the variant of a plan.
func (m Module) newClient(plan *lower.Plan) (*client, error) {
	source := storedSource(m.Stored())
	source.Public = formula.Variant(plan.Tensor)

	var f *formula.Formula
	if formula.Catch(func() { f = m.Trace(source) }) != nil || f.Fingerprint() != plan.Fingerprint {
		return nil, errUnstable
	}

	c := &client{formula: f, plan: plan, limits: f.Select((*formula.Node).Refuses)}
	c.keys = newArrayKeys(f.Fields)
	c.fields = f.Select(func(n *formula.Node) bool { return n.Field != nil })

	roots := slices.Concat(c.limits, nodesOf(f, plan.Inputs), nodesOf(f, plan.Unsent))
	c.encoded = f.Reach(roots, nil)
	c.decoded = f.Reach(f.Answers(), isDecrypt)

	// The memory of a run then depends only on the client's part of the formula.
	before := f.Nodes
	f.Keep(c.fields, c.encoded, c.decoded, nodesOf(f, plan.Outputs))
	for _, vectors := range [][]lower.Vector{plan.Inputs, plan.Unsent, plan.Outputs} {
		for i := range vectors {
			vectors[i].Node = before[vectors[i].Node].ID
		}
	}
	return c, nil
}

func nodesOf(f *formula.Formula, vectors []lower.Vector) []*formula.Node {
	nodes := make([]*formula.Node, len(vectors))
	for i, v := range vectors {
		nodes[i] = f.Nodes[v.Node]
	}
	return nodes
}

func isDecrypt(n *formula.Node) bool { return n.Op == formula.Decrypt }

func (c *client) keepLiterals() {
	c.literals = make(formula.Results, len(c.formula.Nodes))
	for _, n := range c.formula.Nodes {
		if n.Op == formula.Literal {
			c.literals[n.ID] = interval.Points(n.Values)
		}
	}
}

// elements counts the numbers that the runs compute.
func (c *client) elements() (count int) {
	for _, n := range c.formula.Nodes {
		if n.Op != formula.Literal {
			count += n.Length
		}
	}
	return count
}

// leaves returns the values from which an evaluation starts. decrypted is nil in encode.
func (c *client) leaves(
	reading formula.Reading, decrypted map[int][]interval.Interval,
) func(*formula.Node) []interval.Interval {
	return func(n *formula.Node) []interval.Interval {
		switch {
		case n.Field != nil:
			return reading.Leaf(n)
		case n.Op == formula.Decrypt:
			return decrypted[n.ID]
		case n.Op == formula.Literal && c.literals != nil:
			return c.literals[n.ID]
		default:
			return nil
		}
	}
}

// earliest returns when the build may let the function run early: "always", "if last" if Serve ends
// the initialisation, or "" for never.
//
// A fingerprint shows whether an early run has declared the same, except for what the function of a
// Map has captured or reads. That can differ if an init function changes it after Serve, or if a
// run for another variant does.
func earliest(variants []*formula.Formula) string {
	switch {
	case !slices.ContainsFunc(variants, clientMaps):
		return "always"
	case len(variants) == 1:
		return "if last"
	default:
		return ""
	}
}

// clientMaps reports whether a client calls a function of the author.
func clientMaps(f *formula.Formula) bool {
	isMap := func(n *formula.Node) bool { return n.Op == formula.Map }
	return slices.ContainsFunc(f.ClientNodes(), isMap)
}
