package input

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/dialogue"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/picture"
)

// IsTableFor reports whether the source is a file of many requests to a Brain. Its name decides, or
// else its content.
func (r Source) IsTableFor(brain *client.Brain) bool {
	if r.OnDisk != nil || hasTableName(r.ContentName()) {
		return true
	}
	return r.Name != "" && brain.IsTable(r.Bytes)
}

// hasTableName reports whether a file's extension is that of a table.
func hasTableName(name string) bool {
	return slices.Contains([]string{
		".csv", ".tsv", ".tab", ".jsonl", ".ndjson", ".xlsx", ".xlsm", ".xls", ".parquet",
	}, strings.ToLower(filepath.Ext(name)))
}

// Decode converts the bytes of a file in a legacy encoding to UTF-8, and returns the name of that
// encoding. Other files stay as they are. An empty encoding is detected.
func (r Source) Decode(encoding string) (request []byte, legacy string, _ error) {
	if picture.Is(r.Bytes) {
		return r.Bytes, "", nil
	}

	text, legacy, err := ingest.Decode(r.Bytes, encoding)
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeEncoding {
		return nil, "", usage.Errorf("%s: %w", display.Plain(r.Name), err)
	}

	// The check of the request reports all other errors, and knows the Brain's fields.
	if legacy == "" {
		return r.Bytes, "", nil
	}
	return []byte(text), legacy, nil
}

// ReadsConversations reports whether a Brain takes the export of a chat as a table of messages.
func ReadsConversations(brain *client.Brain) bool { return brain.About("").Conversations }

// IsMultilineText reports whether the source has several lines, and is not a request in JSON.
func (r Source) IsMultilineText() bool {
	text := strings.TrimSpace(ingest.Normal(string(r.Bytes)))
	isRequest := strings.HasPrefix(text, "{") && dialogue.IsJSON(text)
	return !isRequest && strings.Contains(text, "\n")
}
