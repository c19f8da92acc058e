package pipe

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// Calls answers calls through a gateway.
type Calls struct {
	Gateway *gateway.Gateway
	// Chat has the temperature and the top-p of calls that set none.
	Chat client.ChatOptions
}

// Handle is a [Handler] for all calls but register, which is not the gateway's.
func (h Calls) Handle(ctx context.Context, c *Call) (any, error) {
	switch g := h.Gateway; c.Do {
	case "find":
		matches, err := g.Find(ctx, gateway.FindRequest{
			Words: c.Words, Limit: c.Limit, Language: c.Language,
		})
		if err != nil {
			return nil, err
		}
		return matches, nil
	case "describe":
		return result(g.Describe(ctx, gateway.DescribeRequest{Name: c.Name, Language: c.Language}))
	case "blocks":
		return result(g.Blocks(ctx, c.Name, c.Module))
	case "ask":
		q := gateway.Question{
			Name: c.Name, Module: c.Module, Language: c.Language, Request: c.Request, Why: c.Why,
			Row: true, OnQueued: c.yield,
		}
		if c.Text != nil {
			q.Request, q.Literal = []byte(*c.Text), true
		}
		answer, err := g.Ask(ctx, q)
		if gateway.IsList(err) && !c.Why {
			return result(g.LookUp(ctx, q))
		}
		return result(answer, err)
	case "screen":
		return result(h.screen(ctx, c))
	case "rows":
		return h.rows(ctx, c)
	case "search":
		return result(g.Search(ctx, gateway.Query{Library: c.Name, Question: *c.Text}))
	case "chat":
		return result(h.chat(ctx, c))
	default:
		return nil, fmt.Errorf("%w: this pipe has no call %q", client.ErrUsage, c.Do)
	}
}

// result turns a nil pointer into a nil interface.
func result[T any](v *T, err error) (any, error) {
	if v == nil {
		return nil, err
	}
	return v, err
}

func valueOr[T any](p *T, otherwise T) T {
	if p == nil {
		return otherwise
	}
	return *p
}

func (h Calls) rows(ctx context.Context, c *Call) (any, error) {
	t := gateway.Table{
		Name: c.Name, Module: c.Module, Language: c.Language, Data: []byte(c.Table), Strict: c.Strict,
		Options: client.RowOptions{
			Together: valueOr(c.Together, false), Alone: !valueOr(c.Together, true),
			Columns: c.Columns, Ignore: c.Ignore, Decimal: c.Decimal,
		},
		OnSaving: func(s gateway.Saving) error {
			emit(ctx, message{Event: "notice", Text: s.Text(`the option "together"`)})
			return nil
		},
		Stop: c.stop,
	}
	if c.Controls != nil || c.ControlScores != nil {
		t.Controls = &gateway.Controls{
			Data: []byte(valueOr(c.Controls, "")), Scores: []byte(valueOr(c.ControlScores, "")),
		}
	}
	if c.Progress {
		t.OnAsked = func(done, total int) {
			emit(ctx, message{Event: "progress", Done: done, Total: total})
		}
		t.OnBlocks = func(done, total int, status string) {
			emit(ctx, message{Event: "blocks", Done: done, Total: total, Text: status})
		}
	}

	g, err := h.Gateway.WithGarbled(client.GarbledMode(c.Garbled))
	if err != nil {
		return nil, err
	}
	if !valueOr(c.LongBlocks, true) {
		g = g.WithoutLongBlocks()
	}
	if c.Cache == nil {
		return result(g.Rows(ctx, t))
	}
	return result(g.CachedRows(ctx, t, gateway.Cache{Dir: *c.Cache, OnWait: func() {
		emit(ctx, message{Event: "wait", Text: "waiting for another task that scores the same rows"})
	}}))
}

func (h Calls) screen(ctx context.Context, c *Call) (_ *gateway.Screening, err error) {
	b := gateway.Batch{
		Name: c.Name, Module: c.Module, JSON: c.Keys, Columns: c.Columns, Threshold: c.Threshold,
	}
	if c.Record != "" {
		if b.Record, err = client.NewDirStore(c.Record); err != nil {
			return nil, err
		}
	}
	return h.Gateway.Screen(ctx, b)
}

func (h Calls) chat(ctx context.Context, c *Call) (*gateway.Reply, error) {
	return h.Gateway.Chat(ctx, gateway.Conversation{
		Name: c.Name, Module: c.Module, Messages: c.Messages,
		Options: client.ChatOptions{
			MaxTokens: c.MaxTokens, Temperature: valueOr(c.Temperature, h.Chat.Temperature),
			TopP: valueOr(c.TopP, h.Chat.TopP), TopK: c.TopK, Seed: c.Seed, Stop: c.Stop,
			Strict: c.Strict, PromptTokens: c.PromptTokens,
			OnText: func(text string) { emit(ctx, message{Event: "text", Text: text}) },
		},
	})
}
