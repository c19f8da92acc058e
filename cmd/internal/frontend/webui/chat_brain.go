package webui

import (
	"context"
	"errors"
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
	start(ctx context.Context, local bool) (chatSession, error)
}

// chatSession is a [client.Language] with one [client.Chat].
type chatSession interface {
	Reply(
		ctx context.Context, messages []client.Message, opts client.ChatOptions,
	) (*client.ChatReply, error)
	Warm()
	Usage() client.LanguageUsage
	Close(ctx context.Context) error
}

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

func (b clientBrain) start(ctx context.Context, local bool) (_ chatSession, err error) {
	paying := b.Brain
	if !local {
		if paying, err = b.gateway.Pay(ctx, b.Brain, 1, &gateway.Consent{Price: b.Price()}); err != nil {
			return nil, err
		}
	}
	restore := b.memory.allow(b.Brain, local)
	s := &clientSession{release: func() {
		restore()
		rest(b.Brain)
	}}
	if s.Language, err = paying.Language(ctx, client.LanguageOptions{Local: local}); err != nil {
		s.release()
		return nil, err
	}
	if s.Chat, err = s.NewChat(); err != nil {
		return nil, errors.Join(err, s.Close(ctx))
	}
	return s, nil
}

// clientSession implements chatSession with package client.
type clientSession struct {
	*client.Language
	*client.Chat
	release func()
}

// Close closes the Language and frees the model's memory.
func (s *clientSession) Close(ctx context.Context) error {
	err := s.Language.Close(ctx)
	s.Language, s.Chat = nil, nil
	s.release()
	return err
}
