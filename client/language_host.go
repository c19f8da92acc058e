package client

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/client/internal/language"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// languageBrain is the part of a [Brain] that only language Brains have.
type languageBrain struct {
	*language.Module

	// pace is set before the first run with a node.
	pace *pace
}

// loadGraph compiles a language Brain's module and records its graph.
func (b *Brain) loadGraph(ctx context.Context, module []byte) (err error) {
	b.client.event(ctx, Event{Phase: "compile module"})
	if b.sandbox, err = b.client.sandbox.Load(ctx, module); err != nil {
		return effort.SandboxError("load module", err)
	}

	m, err := language.NewModule(ctx, b.sandbox, b.module, b.manifest)
	if err != nil {
		return err
	}
	b.language = &languageBrain{Module: m}
	return nil
}

// asLanguage returns a language Brain under the terms of payment of b.
func (b *Brain) asLanguage() *language.Brain {
	slot := language.Slot{Name: b.name, Number: b.number, Cluster: b.cluster, Regions: b.regions}
	return language.NewBrain(b.client.conn, b.language.Module, slot, languageHost{b})
}

// languageHost implements [language.Host].
type languageHost struct{ brain *Brain }

func (h languageHost) Agreed() error { return h.brain.agreed() }

// NewMeter returns a meter for the calls of a language Brain to one node. If the node's address is
// zero, the meter asks the node for it.
func (h languageHost) NewMeter(node transport.Node) *voucher.Meter {
	b := h.brain
	tariff := &voucher.Tariff{
		Wallet: b.wallet, Cluster: b.cluster, Brain: b.number, Name: b.name, Subject: b.module,
		Price: b.price, Work: order.LanguageWork(uint64(b.manifest.Model.Size())),
	}

	return voucher.NewMeter(tariff, node.URL, func(ctx context.Context) (voucher.Payee, error) {
		conn, err := b.client.conn.Transport.Dial(node.URL, b.cluster, transport.WithRetries)
		if err != nil {
			return voucher.Payee{}, err
		}

		payee := voucher.Payee{URL: node.URL, Address: node.Address}
		payee.Calls = cerberusv1connect.NewVoucherServiceClient(conn.HTTP, conn.URL, conn.Options)
		if payee.Address.IsZero() {
			payee.Address, err = conn.Address(ctx, "ask "+conn.URL+" for its status")
		}
		return payee, err
	})
}

func (h languageHost) Calibrate(ctx context.Context) (err error) {
	h.brain.language.pace, err = h.brain.paceOf(ctx, nil)
	return err
}

func (h languageHost) Padded(
	ctx context.Context, slots, messages int, runs func(language.Encoder),
) {
	b := h.brain

	// The time of encode is calibrated on a full context.
	scaled := *b.language.pace
	part := time.Duration(slots) * scaled.Encode.Guest / time.Duration(b.language.Graph.Context)
	scaled.Encode.Guest, scaled.Encode.Again, scaled.Encode.Warm = part+encodeRoom, encodeRoom, 0

	of := series{phase: abi.PhaseEncode, count: messages}
	b.paced(ctx, &scaled, of, func(s *share) { runs(s.encodeMessage) })
}

func (h languageHost) Unpadded() language.Encoder { return h.brain.unpaced().encodeMessage }

// unpaced returns a share with only the sandbox's own limits, for runs that no node can time.
func (b *Brain) unpaced() *share { return b.unlimitedShare(b.sandbox) }

// encodeMessage is a [language.Encoder].
func (s *share) encodeMessage(
	ctx context.Context, req *hostcall.Request,
) (inputs map[string][]float64, _ error) {
	err := s.run(func(module *runtime.Module) (err error) {
		inputs, err = module.RunEncode(ctx, nil, req)
		return err
	})

	switch {
	case err == nil:
		return inputs, nil
	case effort.OutOfTime(err):
		return nil, effort.SandboxError("encode", err)
	default:
		return nil, s.brain.encodeError(err)
	}
}
