package openai

import (
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

// with adds parameters to a minimal request. A later parameter replaces an earlier one.
func with(params string) []byte { return []byte(hello[:len(hello)-1] + ", " + params + "}") }

func TestOptions(t *testing.T) {
	type options = client.ChatOptions
	for params, want := range map[string]options{
		`"temperature": null, "seed": null`:           {Temperature: 0.3},
		`"temperature": 0, "top_p": 0.5, "top_k": 4`:  {TopP: 0.5, TopK: 4},
		`"top_p": 0, "top_k": 4`:                      {Temperature: 0.3, TopK: 1},
		`"max_tokens": 5, "prompt_tokens": 64`:        {Temperature: 0.3, MaxTokens: 5, PromptTokens: 64},
		`"max_tokens": 5, "max_completion_tokens": 6`: {Temperature: 0.3, MaxTokens: 6},
		`"seed": 0`:              {Temperature: 0.3, Seed: zeroSeed},
		`"seed": 7, "stop": "x"`: {Temperature: 0.3, Seed: 7, Stop: []string{"x"}},
		`"stop": ["x", "y"]`:     {Temperature: 0.3, Stop: []string{"x", "y"}},
		`"n": 1, "tools": [], "frequency_penalty": 0.0`: {Temperature: 0.3},
		`"response_format": {"type":"text"}, "user": 1`: {Temperature: 0.3},

		`"top_k": -1, "max_tokens": -1, "stop": [""]`:            {Temperature: 0.3, Stop: []string{}},
		`"chat_template_kwargs": {}, "reasoning_effort": "none"`: {Temperature: 0.3},
		`"verbosity": "medium", "prompt_cache_options": {}`:      {Temperature: 0.3},
		`"frequency_penalty": 0.1, "presence_penalty": -1, "repetition_penalty": 1.0`: {
			Temperature: 0.3, FrequencyPenalty: 0.1, PresencePenalty: -1, RepetitionPenalty: 1,
		},
	} {
		r, err := parseRequest(with(params), options{Temperature: 0.3})
		if err != nil || !reflect.DeepEqual(r.options, want) {
			t.Errorf("%s: %+v, %v", params, r, err)
		}
	}
}

func TestMessages(t *testing.T) {
	r, err := parseRequest([]byte(`{"messages": [
		{"role": "developer", "content": "Be brief."},
		{"role": "assistant", "content": null, "refusal": "no", "tool_calls": null},
		{"role": "assistant", "content": [{"type": "refusal", "refusal": "no"}]},
		{"role": "user", "content": [{"type": "text", "text": "a"}, {"type": "text", "text": "b"}]}
	]}`), client.ChatOptions{})
	want := []client.Message{
		{Role: "system", Content: "Be brief."},
		{Role: "assistant"},
		{Role: "assistant"},
		{Role: "user", Content: "a\nb"},
	}
	if err != nil || !reflect.DeepEqual(r.messages, want) {
		t.Errorf("%+v, %v", r, err)
	}
}

var refused = map[string]string{
	`"tool_choice": {"type": "function"}`:        "tool_choice",
	`"reasoning_effort": "high"`:                 "reasoning_effort",
	`"continue_final_message": true`:             "continue_final_message",
	`"tool_choice": "required"`:                  "tool_choice",
	`"n": 2`:                                     "n",
	`"logprobs": true`:                           "logprobs",
	`"logit_bias": {"1": 5}`:                     "logit_bias",
	`"response_format": {"type": "json_object"}`: "response_format",
	`"frequency_penalty": 2.5`:                   "frequency_penalty",
	`"presence_penalty": -3`:                     "presence_penalty",
	`"strict": false`:                            "strict",
	`"temperature": 2.5`:                         "temperature",
	`"top_p": "1"`:                               "top_p",
	`"max_tokens": 0`:                            "max_tokens",
	`"seed": 1.5`:                                "seed",
	`"stop": [1]`:                                "stop",
	`"messages": null`:                           "messages",
	`"messages": []`:                             "messages",
	`"messages": [{"role": "tool"}]`:             "messages[0].role",
	`"messages": [{"role": "user"}]`:             "messages[0].content",

	`"messages": [{"role": "assistant", "tool_calls": [{}]}]`:            "messages[0].tool_calls",
	`"messages": [{"role": "user", "content": [{"type": "image_url"}]}]`: "messages[0].content[0].type",
	`"messages": [{}` + strings.Repeat(", {}", messagesMax) + `]`:        "messages",
}

func TestRefusalsNameTheParameter(t *testing.T) {
	for params, name := range refused {
		_, err := parseRequest(with(params), client.ChatOptions{})
		if err == nil {
			t.Errorf("%.80s is accepted", params)
		} else if e := asError(err); e.status != http.StatusBadRequest || *e.Param != name {
			t.Errorf("%.80s: %d for %s: %v", params, e.status, *e.Param, e)
		}
	}
}

func FuzzParseRequest(f *testing.F) {
	f.Add([]byte(streamed))
	f.Add([]byte("null"))
	for params := range refused {
		f.Add(with(params))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		r, err := parseRequest(body, client.ChatOptions{Strict: true})
		switch {
		case err != nil && asError(err).status != http.StatusBadRequest:
			t.Errorf("not the caller's error: %v", err)
		case err == nil && (len(r.messages) == 0 || len(r.messages) > messagesMax || !r.options.Strict):
			t.Errorf("accepted: %+v", r)
		}
	})
}
