package webui

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// chatBrain is a chat Brain. Two values are equal if they are the same opened version.
type chatBrain interface {
	schema
	LanguageCost() (client.LanguageCost, error)
	// start loads the model. It agrees to the Brain's price.
	start(ctx context.Context, local bool) (gateway.Model, error)
}

// chatSource implements [gateway.ChatSource].
type chatSource struct {
	brain chatBrain
	local bool
}

// Load implements [gateway.ChatSource].
func (s chatSource) Load(ctx context.Context) (gateway.Model, error) {
	return s.brain.start(ctx, s.local)
}

func (c chatSettings) source() chatSource { return chatSource{c.brain, c.Local} }

// openChat opens a chat Brain with its current version and price.
func (s *Server) openChat(ctx context.Context, name string) (chatBrain, error) {
	d, err := s.describe(ctx, name)
	if err != nil {
		return nil, err
	}
	if d.Manifest().Task != abi.TaskChat {
		return nil, fmt.Errorf("%w: Brain %s does not chat; use the Ask page", client.ErrRefused,
			d.Manifest().Name)
	}
	b, err := s.gateway().Current(ctx, name)
	if err != nil {
		return nil, err
	}
	return clientBrain{b, s.gateway(), &s.memory}, nil
}

// clientBrain implements chatBrain with package client.
type clientBrain struct {
	*client.Brain
	gateway *gateway.Gateway
	memory  *memoryLimit
}

func (b clientBrain) start(ctx context.Context, local bool) (_ gateway.Model, err error) {
	restore := b.memory.allow(b.Brain, local)
	m := &loadedModel{release: func() {
		restore()
		rest(b.Brain)
	}}
	consent := &gateway.Consent{Price: b.Price()}
	source := b.gateway.ChatSource(b.Brain, client.LanguageOptions{Local: local}, consent)
	if m.Model, err = source.Load(ctx); err != nil {
		m.release()
		return nil, err
	}
	return m, nil
}

// loadedModel is a model for which the memory limit was raised.
type loadedModel struct {
	gateway.Model
	release func()
}

// Close closes the model and frees its memory.
func (m *loadedModel) Close(ctx context.Context) error {
	err := m.Model.Close(ctx)
	m.Model = nil
	m.release()
	return err
}
