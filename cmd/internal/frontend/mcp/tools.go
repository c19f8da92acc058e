package mcp

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// property is the JSON Schema of one argument. It keeps to the keywords that every host accepts.
type property struct {
	Type        string   `json:"type"`
	Description string   `json:"description"`
	Enum        []string `json:"enum,omitempty"`
}

// tool is one of the fixed tools. Its arguments are required, except for booleans.
type tool struct {
	name, description string
	arguments         map[string]property
	// pays marks the tool that spends units.
	pays bool
	// job checks the arguments' values and returns the work to do.
	job func(arguments) (job, error)
}

// arguments holds the arguments of any tool.
type arguments struct {
	Words    string          `json:"words"`
	Name     string          `json:"name"`
	Module   string          `json:"module"`
	Request  json.RawMessage `json:"request"`
	Why      bool            `json:"why"`
	Library  string          `json:"library"`
	Question string          `json:"question"`
}

func (s *server) tools() []tool {
	text := func(description string) property {
		return property{Type: "string", Description: description}
	}
	name := text("The name of a Brain or list, from find.")
	tools := []tool{{
		name: "find",
		description: "Find Brains (trained models that answer on encrypted data) by what they do, " +
			"and sealed lists by name. Returns the five nearest, even if none fits, so read summary " +
			"and not_for. Free; no node sees the words.",
		arguments: map[string]property{"words": text("The task, in a few English words.")},
		job:       s.find,
	}, {
		name: "describe",
		description: "Get a Brain's module, price, limits of use, public fields, and the JSON Schema " +
			"of its request. Free. Call it before ask.",
		arguments: map[string]property{"name": name},
		job:       s.describe,
	}, {
		name: "ask",
		description: "Ask a Brain, or look up a key in a list, under encryption. Pays the price. If " +
			"status is still_running, repeat the same call: it pays nothing more.",
		arguments: map[string]property{
			"name": name, "module": text("The module from describe, sha256:..."),
			"request": {Type: "object", Description: "Must match the schema from describe."},
			"why":     {Type: "boolean", Description: "Also return the main reasons for the answer."},
		},
		pays: true,
		job:  s.ask,
	}}
	if len(s.libraries) == 0 {
		return tools
	}
	return append(tools, tool{
		name: "search",
		description: "Search a library of documents without showing the question to its nodes. " +
			"Returns the nearest passages. Free. Do not retry after an error.",
		arguments: map[string]property{
			"library":  {Type: "string", Description: "The library's name.", Enum: s.libraries},
			"question": text("A question or keywords."),
		},
		job: s.search,
	})
}

// names returns those of the required arguments.
func (t tool) names() []string { return t.required(maps.Keys(t.arguments)) }

// required sorts names, and removes those of optional arguments.
func (t tool) required(names iter.Seq[string]) []string {
	return slices.DeleteFunc(slices.Sorted(names),
		func(name string) bool { return t.arguments[name].Type == "boolean" })
}

func (t tool) definition() *sdk.Tool {
	return &sdk.Tool{
		Name: t.name, Description: t.description,
		InputSchema: map[string]any{
			"type": "object", "properties": t.arguments, "required": t.names(),
			"additionalProperties": false,
		},
		// Hosts ask the user before they call a tool that is not read-only.
		Annotations: &sdk.ToolAnnotations{ReadOnlyHint: !t.pays, DestructiveHint: new(false)},
	}
}

// prepare checks a call's arguments against the tool's schema, and returns its job.
func (t tool) prepare(raw json.RawMessage) (job, error) {
	takes := fmt.Sprintf("%s takes exactly these arguments: %s.", t.name,
		strings.Join(t.names(), ", "))
	fields, err := ingest.ParseFields(raw)
	given, repeated := fields.Map()
	if err != nil || repeated != nil || !slices.Equal(t.required(maps.Keys(given)), t.names()) {
		return job{}, usagef("%s", takes)
	}
	var a arguments
	if json.Unmarshal(raw, &a) != nil {
		return job{}, usagef("%s Each is a string, except for the request of ask and its optional why.", takes)
	}
	return t.job(a)
}

// newJob returns a job whose key covers parts.
func newJob(run func(context.Context) (reply, error), parts ...string) job {
	return job{key: sha256.Sum256(fmt.Appendf(nil, "%q", parts)), run: run}
}

// checkName accepts only a Brain's plain name. The client pins a module for each spelling of a
// reference and not at all for NAME@DIGEST, so a number or a digest would accept a changed Brain.
func checkName(name string) error {
	if !abi.ValidName(name) || strings.Trim(name, "0123456789") == "" {
		return usagef("name must be a Brain's name as find returns it, without a number or a digest.")
	}
	return nil
}

// parseRequest returns the request to send, and a form of it that does not depend on spacing or on
// the order of members. Models also write the request as a string, which holds JSON or plain text.
func parseRequest(raw json.RawMessage) (request []byte, canonical string, err error) {
	var text string
	request = raw
	if !bytes.HasPrefix(raw, []byte("{")) {
		if json.Unmarshal(raw, &text) != nil || text == "" {
			return nil, "", usagef("request must be an object that matches the schema from describe.")
		}
		request = []byte(text)
	}
	if len(request) > abi.RequestBytesMax {
		return nil, "", usagef("request has %d bytes; the limit is %d.", len(request),
			abi.RequestBytesMax)
	}

	// The sorted form drops duplicate keys, so such a request would get the answer to a valid one.
	_, invalid := ingest.ReadObjects(string(request))
	var sorted []byte
	if object := map[string]any(nil); invalid == nil && json.Unmarshal(request, &object) == nil {
		if sorted, err = json.Marshal(object); err != nil {
			return nil, "", fmt.Errorf("encode request: %w", err)
		}
	}
	return request, cmp.Or(string(sorted), string(request)), nil
}
