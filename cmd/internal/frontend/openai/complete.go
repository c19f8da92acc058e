package openai

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// completion is a response, or one chunk of a streamed response.
type completion struct {
	ID      string   `json:"id"`
	Object  string   `json:"object"`
	Created int64    `json:"created"`
	Model   string   `json:"model"`
	Choices []choice `json:"choices"`
	// Usage is nil, which is omitted, or a *usage, which may be null.
	Usage  any     `json:"usage,omitempty"`
	Report *report `json:"cerberus,omitempty"`
}

type choice struct {
	Index        int       `json:"index"`
	Message      *message  `json:"message,omitempty"`
	Delta        *message  `json:"delta,omitempty"`
	Logprobs     *struct{} `json:"logprobs"`
	FinishReason *string   `json:"finish_reason"`
}

type message struct {
	Role    string  `json:"role,omitempty"`
	Content *string `json:"content,omitempty"`
	Refusal *string `json:"refusal"`
}

type usage struct {
	PromptTokens     int `json:"prompt_tokens"`
	CompletionTokens int `json:"completion_tokens"`
	TotalTokens      int `json:"total_tokens"`
	Details          struct {
		CachedTokens int `json:"cached_tokens"`
	} `json:"prompt_tokens_details"`
}

// report has the facts about an answer for which OpenAI's format has no field.
type report struct {
	PromptTruncated bool `json:"prompt_truncated"`
	// Slots is [client.ChatReply.Slots].
	Slots    int      `json:"slots"`
	Warnings []string `json:"warnings,omitempty"`
}

// result is a finished answer.
type result struct {
	text, finishReason string
	refusal            *string
	usage              usage
	report             report
}

func newResult(reply *client.ChatReply, warnings []string) *result {
	r := &result{
		text: reply.Text, finishReason: "stop",
		usage: usage{
			PromptTokens: reply.CachedTokens + reply.PromptTokens, CompletionTokens: reply.Tokens,
		},
		report: report{PromptTruncated: reply.Truncated, Slots: reply.Slots, Warnings: warnings},
	}
	r.usage.TotalTokens = r.usage.PromptTokens + r.usage.CompletionTokens
	r.usage.Details.CachedTokens = reply.CachedTokens
	if reply.Refused != nil {
		r.finishReason, r.refusal = "content_filter", new(reply.Refused.Error())
		if reply.Truncated {
			r.report.Warnings = append(r.report.Warnings, *r.refusal)
		}
	}
	if reply.Cut || reply.Truncated {
		r.finishReason = "length"
	}
	return r
}

// complete handles a request for a chat completion.
func (s *server) complete(life context.Context, w http.ResponseWriter, r *http.Request) {
	select {
	case s.admitted <- struct{}{}:
		defer func() { <-s.admitted }()
	default:
		s.fail(w, newError(http.StatusTooManyRequests, "rate_limit_exceeded", "%d requests are in "+
			"progress, and answers are computed one at a time; retry later", requestsMax))
		return
	}
	req, err := s.read(w, r)
	if err != nil {
		s.fail(w, err)
		return
	}
	head := completion{
		ID: "chatcmpl-" + rand.Text(), Object: "chat.completion", Created: s.Now().Unix(), Model: s.Name,
	}
	if req.stream {
		out := s.newStream(w, head, req.includeUsage)
		if !req.options.Strict {
			req.options.OnText = out.add
		}
		out.finish(s.answer(life, r.Context(), req))
		return
	}
	res, err := s.answer(life, r.Context(), req)
	if err != nil {
		s.fail(w, err)
		return
	}
	head.Choices = []choice{{
		Message:      &message{Role: "assistant", Content: &res.text, Refusal: res.refusal},
		FinishReason: &res.finishReason,
	}}
	head.Usage, head.Report = &res.usage, &res.report
	s.send(w, http.StatusOK, head)
}

func (s *server) read(w http.ResponseWriter, r *http.Request) (*request, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyBytesMax))
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, newError(http.StatusRequestEntityTooLarge, "request_too_large", "the request "+
			"exceeds %d bytes; shorten the conversation", bodyBytesMax)
	}
	if err != nil {
		return nil, newError(http.StatusBadRequest, "invalid_request", "read the request: %v", err)
	}
	req, err := parseRequest(body, s.Defaults)
	if err == nil && req.model != "" && req.model != s.Name {
		return nil, unknownModel(req.model, s.Name)
	}
	return req, err
}

// answer waits for its turn and computes an answer. caller ends when the caller disconnects, which
// withdraws the request only while it is queued.
func (s *server) answer(life, caller context.Context, req *request) (*result, error) {
	reply, err := s.Slot.Reply(caller, gateway.ChatRequest{
		Source: s.Source, Messages: req.messages, Options: req.options, Abort: life,
		Interleaved: true, Warm: true,
	})
	if err != nil {
		canceled := life.Err() != nil || errors.Is(err, context.Canceled)
		if !canceled && asError(err).status >= http.StatusInternalServerError {
			s.Warn(err.Error())
		}
		return nil, err
	}
	res := newResult(reply.ChatReply, append(req.warnings, reply.Warnings()...))
	for _, warning := range res.report.Warnings {
		s.Warn(warning)
	}
	if reply.Truncated && !req.options.Strict {
		return nil, reply.Refused
	}
	return res, nil
}
