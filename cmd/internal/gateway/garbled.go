package gateway

import (
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// GarbledAdvice says how much a revealed result exposes under [client.GarbledAlways].
const GarbledAdvice = "a result that reaches the vendor can expose its own row, but no other"

// Protocols counts the answered rows of a sealed Brain by their [client.Result.Protocol].
type Protocols struct {
	CKKS    int `json:"ckks"`
	Garbled int `json:"garbled"`
}

// Add counts a result, unless it is that of a public Brain.
func (p *Protocols) Add(r *client.Result) {
	switch r.Protocol {
	case client.ProtocolCKKS:
		p.CKKS++
	case client.ProtocolGarbled:
		p.Garbled++
	}
}

// OnlyGarbles reports whether the Gateway has the mode [client.GarbledAlways].
func (g *Gateway) OnlyGarbles() bool { return g.options.Open.Garbled == client.GarbledAlways }

// WithGarbled is like [Gateway.WithoutLongBlocks] for [client.OpenOptions.Garbled]. An empty mode
// keeps that of g. No call can lift [client.GarbledAlways].
func (g *Gateway) WithGarbled(mode client.GarbledMode) (*Gateway, error) {
	if err := mode.Check(); err != nil {
		return nil, err
	}

	switch {
	case mode == "" || mode == g.options.Open.Garbled:
		return g, nil
	case g.OnlyGarbles():
		return nil, fmt.Errorf("%w: this client has --garbled=always, so a call cannot choose %s; use "+
			"another client", client.ErrUsage, mode)
	}
	return g.variant(variantKey{g.options.Open.NoLongBlocks, mode}), nil
}

// notGarbledError returns the error for a list or a library under [client.GarbledAlways]. They have
// keys and protocols of their own, and a vendor could publish one under the name of its Brain.
func notGarbledError(kind, name string) error {
	return fmt.Errorf("%w: a %s has no garbled rows; ask %.80q without --garbled=always",
		client.ErrRefused, kind, name)
}
