package openai

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

const (
	bodyBytesMax = 1 << 20
	messagesMax  = 1024
	// zeroSeed replaces the seed 0, which is valid in this API but selects a random seed in package
	// client.
	zeroSeed = 1 << 63
)

// request is a parsed request for a chat completion.
type request struct {
	model                string
	messages             []client.Message
	options              client.ChatOptions
	stream, includeUsage bool
	warnings             []string
}

// parseRequest parses a request's body. A parameter that is null counts as absent. A parameter that
// would change the answer is honoured or refused, except that optional tools cause a warning.
func parseRequest(body []byte, defaults client.ChatOptions) (*request, error) {
	var params map[string]json.RawMessage
	if err := json.Unmarshal(body, &params); err != nil {
		return nil, newError(http.StatusBadRequest, "invalid_json", "the body must be a JSON object")
	}
	r := &request{options: defaults}
	r.options.OnText = nil
	for choice, list := range map[string]string{"tool_choice": "tools", "function_call": "functions"} {
		if string(params[choice]) == `"none"` {
			delete(params, list)
		}
	}
	if !absent(params["max_completion_tokens"]) {
		delete(params, "max_tokens") // its deprecated name
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if absent(params[name]) {
			continue
		}
		if err := r.set(name, params[name]); err != nil {
			return nil, err
		}
	}
	if r.messages == nil {
		return nil, invalid("messages", "a list with at least one message")
	}
	last := r.messages[len(r.messages)-1]
	begun := last.Role == abi.RoleAssistant
	if begun && strings.HasSuffix(last.Content, " ") {
		r.warnings = append(r.warnings, "the begun answer ends with a space, which most models "+
			"continue badly; remove it")
	}
	for _, name := range []string{"continue_final_message", "add_generation_prompt"} {
		want := strconv.FormatBool(begun == (name == "continue_final_message"))
		if !absent(params[name]) && string(params[name]) != want {
			return nil, invalid(name, want+" after a message with this role")
		}
	}
	return r, nil
}

func absent(value json.RawMessage) bool { return value == nil || string(value) == "null" }

// set applies one parameter.
func (r *request) set(name string, value json.RawMessage) (err error) {
	switch name {
	case "model":
		return decode(name, value, &r.model, "a string")
	case "messages":
		r.messages, err = parseMessages(value)
	case "stream":
		return decode(name, value, &r.stream, "true or false")
	case "stream_options":
		var options struct {
			IncludeUsage bool `json:"include_usage"`
		}
		err = decode(name, value, &options, `an object such as {"include_usage": true}`)
		r.includeUsage = options.IncludeUsage
	case "tools", "functions":
		var list []json.RawMessage
		if err = decode(name, value, &list, "a list"); len(list) > 0 {
			r.warnings = append(r.warnings, name+" were ignored: the model answers only in text")
		}
	case "continue_final_message", "add_generation_prompt":
		// parseRequest compares them with the messages.
	case "user", "metadata", "store", "service_tier", "safety_identifier", "prompt_cache_key",
		"prompt_cache_retention", "prompt_cache_options", "parallel_tool_calls", "prediction",
		"cache_prompt", "keep_alive":
		// They do not affect the answer.
	default:
		return setOption(&r.options, name, value)
	}
	return err
}

// setOption applies a parameter of the answer.
func setOption(o *client.ChatOptions, name string, value json.RawMessage) (err error) {
	switch name {
	case "max_tokens", "max_completion_tokens":
		if string(value) != "-1" { // llama.cpp's value for the server's default
			o.MaxTokens, err = number(name, value, 1, math.MaxInt32)
		}
	case "frequency_penalty":
		o.FrequencyPenalty, err = number(name, value, -2.0, 2)
	case "presence_penalty":
		o.PresencePenalty, err = number(name, value, -2.0, 2)
	case "repetition_penalty", "repeat_penalty":
		o.RepetitionPenalty, err = number(name, value, 0.1, 10)
	case "prompt_tokens":
		o.PromptTokens, err = number(name, value, 0, math.MaxInt32)
	case "temperature":
		o.Temperature, err = number(name, value, 0.0, 2)
	case "top_k":
		o.TopK, err = number(name, value, -1, math.MaxInt32)
		o.TopK = max(o.TopK, 0)
	case "top_p":
		if o.TopP, err = number(name, value, 0.0, 1); o.TopP == 0 {
			o.TopK = 1 // the smallest nucleus, whereas a TopP of 0 means no limit
		}
	case "seed":
		var seed int64
		err = decode(name, value, &seed, "a 64-bit integer")
		o.Seed = cmp.Or(uint64(seed), zeroSeed)
	case "stop":
		o.Stop = []string{""}
		if json.Unmarshal(value, &o.Stop[0]) != nil {
			err = decode(name, value, &o.Stop, "a string or a list of strings")
		}
		o.Stop = slices.DeleteFunc(o.Stop, func(s string) bool { return s == "" })
	default:
		return refuse(name, value)
	}
	return err
}

// refuse returns an error for a parameter that is not supported, unless its value has no effect.
// Many programs send such values by default.
func refuse(name string, value json.RawMessage) error {
	var neutral []string
	switch name {
	case "stop_token_ids":
		neutral = []string{`[]`}
	case "reasoning_effort":
		neutral = []string{`"none"`}
	case "verbosity":
		neutral = []string{`"medium"`}
	case "tool_choice", "function_call":
		neutral = []string{`"none"`, `"auto"`}
	case "n", "best_of", "typical_p", "tfs_z", "length_penalty":
		neutral = []string{`1`}
	case "logprobs", "echo", "ignore_eos":
		neutral = []string{`false`}
	case "top_logprobs", "min_p", "top_a", "min_tokens", "mirostat":
		neutral = []string{`0`}
	case "logit_bias", "chat_template_kwargs":
		neutral = []string{`{}`}
	case "response_format":
		neutral = []string{`{"type": "text"}`}
	case "modalities":
		neutral = []string{`["text"]`}
	default:
		name = abi.Printable(name, abi.NameBytesMax)
		return newError(http.StatusBadRequest, "unsupported_parameter", "%s is not supported; check "+
			"its spelling, or omit it", name).at(name)
	}
	for _, text := range neutral {
		var got, want any
		if json.Unmarshal(value, &got) == nil && json.Unmarshal([]byte(text), &want) == nil &&
			reflect.DeepEqual(got, want) {
			return nil
		}
	}
	return newError(http.StatusBadRequest, "unsupported_parameter", "%s is not supported with this "+
		"value; omit it or set it to %s", name, neutral[0]).at(name)
}

// decode unmarshals a parameter; want describes its valid values.
func decode(name string, value json.RawMessage, to any, want string) error {
	if json.Unmarshal(value, to) != nil {
		return invalid(name, want)
	}
	return nil
}

// number decodes a parameter that must lie between low and high.
func number[T int | float64](name string, value json.RawMessage, low, high T) (T, error) {
	var n T
	if json.Unmarshal(value, &n) == nil && low <= n && n <= high {
		return n, nil
	}
	kind := "a number"
	if _, whole := any(n).(int); whole {
		kind = "an integer"
	}
	return 0, invalid(name, fmt.Sprintf("%s from %v to %v", kind, low, high))
}

// inputMessage is a message of a request. Programs often send back a message of a response with all
// its fields, so unknown ones are ignored.
type inputMessage struct {
	Role         string            `json:"role"`
	Content      json.RawMessage   `json:"content"`
	ToolCalls    []json.RawMessage `json:"tool_calls"`
	FunctionCall json.RawMessage   `json:"function_call"`
	Audio        json.RawMessage   `json:"audio"`
}

func parseMessages(value json.RawMessage) ([]client.Message, error) {
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil || len(list) == 0 || len(list) > messagesMax {
		return nil, invalid("messages", fmt.Sprintf("a list of 1 to %d messages", messagesMax))
	}
	messages := make([]client.Message, len(list))
	for i, raw := range list {
		var m inputMessage
		at := fmt.Sprintf("messages[%d]", i)
		err := decode(at, raw, &m, "an object with a role and content")
		if err != nil {
			return nil, err
		}
		if messages[i], err = m.convert(at); err != nil {
			return nil, err
		}
	}
	return messages, nil
}

// convert returns the message for package client; at is its name in errors.
func (m inputMessage) convert(at string) (_ client.Message, err error) {
	if m.Role == "developer" {
		m.Role = abi.RoleSystem
	}
	out := client.Message{Role: m.Role}
	switch {
	case m.Role != abi.RoleSystem && m.Role != abi.RoleUser && m.Role != abi.RoleAssistant:
		err = invalid(at+".role", fmt.Sprintf("system, developer, user or assistant, not %.40q", m.Role))
	case len(m.ToolCalls) > 0:
		err = unsupported(at + ".tool_calls")
	case !absent(m.FunctionCall):
		err = unsupported(at + ".function_call")
	case !absent(m.Audio):
		err = unsupported(at + ".audio")
	case !absent(m.Content) || m.Role != abi.RoleAssistant:
		out.Content, err = parseContent(at+".content", m.Content)
	}
	return out, err
}

// parseContent returns the text of a string or of a list of text parts, which it joins by newlines.
func parseContent(at string, value json.RawMessage) (string, error) {
	var text string
	if !absent(value) && json.Unmarshal(value, &text) == nil {
		return text, nil
	}
	var parts []struct {
		Type string  `json:"type"`
		Text *string `json:"text"`
	}
	if absent(value) || json.Unmarshal(value, &parts) != nil {
		return "", invalid(at, "a string or a list of text parts")
	}
	var texts []string
	for i, part := range parts {
		switch at := fmt.Sprintf("%s[%d]", at, i); {
		case part.Type == "refusal":
			continue // like a message's field of that name, it is not the model's text
		case part.Type != "text":
			return "", newError(http.StatusBadRequest, "unsupported_parameter", "%s has the type %.40q, "+
				"which is not supported; send only text", at, part.Type).at(at + ".type")
		case part.Text == nil:
			return "", invalid(at+".text", "a string")
		}
		texts = append(texts, *part.Text)
	}
	return strings.Join(texts, "\n"), nil
}
