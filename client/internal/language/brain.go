package language

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/client/internal/language/enrol"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// A Module is a language Brain's compiled module, with the parts of its model that were loaded. It
// is safe for concurrent use.
type Module struct {
	enrol.Model

	// Built is the model of a Brain that was opened without a cluster. It is set before first use.
	Built   []byte
	sandbox *runtime.Module

	// mu guards the fields below.
	mu ctxmutex.Mutex
	// weights is the whole model once it has been used locally, and hidden the enrolled model.
	weights   []byte
	hidden    *languageModel
	templates map[templateKey]template
	// continues reports that encode takes the start of an answer with [abi.RoleOpen], and
	// dropsReasoning that it removes the reasoning from earlier answers.
	continues, dropsReasoning bool
	calibrated                bool
}

// NewModule records the graph of a compiled module.
func NewModule(
	ctx context.Context, sandbox *runtime.Module, digest abi.Digest, manifest *abi.Manifest,
) (*Module, error) {
	graph, err := sandbox.RunGraph(ctx)
	if err != nil {
		return nil, effort.SandboxError("infer", err)
	}

	model := enrol.Model{Module: digest, Manifest: manifest, Graph: graph}
	return &Module{Model: model, sandbox: sandbox, mu: ctxmutex.New()}, nil
}

// Rest releases the loaded model. Runs keep theirs.
func (m *Module) Rest() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hidden, m.weights = nil, nil
}

// A Host pads the runs of a Brain's guest and pays its nodes, as it does for any other Brain.
type Host interface {
	// Agreed returns an error unless the user has agreed to the price.
	Agreed() error
	// NewMeter returns a meter for the calls to one node.
	NewMeter(node transport.Node) *voucher.Meter
	// Calibrate measures the guest, once, before the first padded runs.
	Calibrate(ctx context.Context) error
	// Padded calls runs, which encodes a number of messages, and takes the time for a number of slots.
	Padded(ctx context.Context, slots, messages int, runs func(Encoder))
	// Unpadded returns an encoder for runs that no node can time.
	Unpadded() Encoder
}

// An Encoder runs the guest's encode. Its errors are fit for the user.
type Encoder func(ctx context.Context, req *hostcall.Request) (map[string][]float64, error)

// A Slot says where a cluster runs a module.
type Slot struct {
	Name    string
	Number  abi.BrainID
	Cluster [connection.ClusterIDBytes]byte
	// Regions, if not empty, limits the nodes.
	Regions []string
}

// A Brain is a module as one user asks it.
type Brain struct {
	*loaded
	Slot

	conn *connection.Conn
	host Host
}

// loaded lets a [Brain] embed its [Module], whose field of that name is its digest.
type loaded = Module

// NewBrain returns a Brain that shares the loaded parts of m with others.
func NewBrain(c *connection.Conn, m *Module, slot Slot, host Host) *Brain {
	return &Brain{loaded: m, Slot: slot, conn: c, host: host}
}
