package pipe

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// idMax is the largest integer that JavaScript represents exactly.
const idMax = 1<<53 - 1

// Call is a line of input. Only the fields of its kind are set.
type Call struct {
	ID int64  `json:"id"`
	Do string `json:"do"`

	Name     string `json:"name"`
	Module   string `json:"module"`
	Language string `json:"language"`

	Words string `json:"words"`
	Limit int    `json:"limit"`

	Request json.RawMessage `json:"request"`
	Text    *string         `json:"text"`
	Why     bool            `json:"why"`

	Table    string            `json:"table"`
	Together *bool             `json:"together"`
	Columns  map[string]string `json:"columns"`
	Ignore   []string          `json:"ignore"`
	Decimal  string            `json:"decimal"`
	Progress bool              `json:"progress"`

	Garbled       string  `json:"garbled"`
	LongBlocks    *bool   `json:"long_blocks"`
	Controls      *string `json:"controls"`
	ControlScores *string `json:"control_scores"`
	Cache         *string `json:"cache"`

	Keys      []json.RawMessage `json:"keys"`
	Record    string            `json:"record"`
	Threshold int               `json:"threshold"`

	Messages     []client.Message `json:"messages"`
	MaxTokens    int              `json:"max_tokens"`
	Temperature  *float64         `json:"temperature"`
	TopP         *float64         `json:"top_p"`
	TopK         int              `json:"top_k"`
	Seed         uint64           `json:"seed,string"`
	Stop         []string         `json:"stop"`
	Strict       bool             `json:"strict"`
	PromptTokens int              `json:"prompt_tokens"`

	File  string `json:"file"`
	Model string `json:"model"`
	Brain int    `json:"brain"`

	KeepPrevious     bool `json:"keep_previous"`
	WithdrawPrevious bool `json:"withdraw_previous"`

	// Call is the id of the call to cancel. Finish lets a table complete its current task or block.
	Call   int64 `json:"call"`
	Finish bool  `json:"finish"`

	// stop is closed when the call is canceled, with or without Finish.
	stop <-chan struct{}
	// yield gives up the call's turn, so that further rows can join its block.
	yield func()
}

// signature names the fields of a call, separated by spaces.
type signature struct{ required, optional string }

func signatures() map[string]signature {
	return map[string]signature{
		"hello":    {},
		"budget":   {},
		"cancel":   {"call", "finish"},
		"find":     {"", "words limit language"},
		"describe": {"name", "language"},
		"blocks":   {"name", "module"},
		"ask":      {"name", "request text module language why"},
		"rows": {
			"name table",
			"module language together columns ignore decimal strict progress controls control_scores " +
				"long_blocks garbled cache",
		},
		"screen":   {"name keys", "module columns record threshold"},
		"search":   {"name text", ""},
		"register": {"file", "model brain keep_previous withdraw_previous"},
		"chat": {
			"name messages", "module max_tokens temperature top_p top_k seed stop strict prompt_tokens",
		},
	}
}

// parseCall reads a line. With an error, the call has only its ID, which is 0 if that is invalid.
func parseCall(line []byte) (Call, error) {
	members, err := ingest.ParseFields(line)
	if err != nil {
		return Call{}, errors.New("the line is not one JSON object; NaN and Infinity are not JSON")
	}
	fields, repeated := members.Map()
	var id int64
	if json.Unmarshal(fields["id"], &id) != nil || id < 1 || id > idMax {
		return Call{}, fmt.Errorf("a call needs an id, an integer from 1 to %d", int64(idMax))
	}
	if !utf8.Valid(line) { // the decoder would replace the bytes silently
		return Call{ID: id}, errors.New("the line is not valid UTF-8")
	}
	if err := cmp.Or(repeated, checkFields(fields)); err != nil {
		return Call{ID: id}, err
	}
	var c Call
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields() // of messages
	if err := decoder.Decode(&c); err != nil {
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			return Call{ID: id}, fmt.Errorf("the field %.80q cannot be this %.40s", wrong.Field, wrong.Value)
		}
		return Call{ID: id}, fmt.Errorf("invalid call: %.200s", err.Error())
	}
	if isAbsent(c.Request) {
		c.Request = nil
	}
	switch {
	case c.Do == "ask" && (c.Request == nil) == (c.Text == nil):
		return Call{ID: id}, errors.New(`ask needs either "request" or "text"`)
	case c.Request != nil && c.Request[0] != '{':
		return Call{ID: id}, errors.New(`"request" must be an object; pass a string as "text"`)
	}
	return c, nil
}

// checkFields compares the fields of a call with its signature.
func checkFields(fields map[string]json.RawMessage) error {
	var do string
	err := json.Unmarshal(fields["do"], &do)
	s, known := signatures()[do]
	if err != nil || !known {
		return fmt.Errorf(`unknown call %.40q: "do" must be one of %s`, do,
			strings.Join(slices.Sorted(maps.Keys(signatures())), ", "))
	}
	allowed := strings.Fields("id do " + s.required + " " + s.optional)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(allowed, name) {
			return fmt.Errorf("%s has no field %.40q; its fields are %s", do, name,
				strings.Join(allowed, ", "))
		}
	}
	for name := range strings.FieldsSeq(s.required) {
		if isAbsent(fields[name]) {
			return fmt.Errorf("%s needs the field %q", do, name)
		}
	}
	return nil
}

func isAbsent(value json.RawMessage) bool { return len(value) == 0 || string(value) == "null" }

// errLongLine is returned for a line that exceeds the limit, after it was skipped.
var errLongLine = errors.New("the line is too long")

// readLine returns the next line without its end. It holds at most limit bytes of it. A last line
// needs no end.
func readLine(r *bufio.Reader, limit int) ([]byte, error) {
	var line []byte
	long := false
	for {
		part, err := r.ReadSlice('\n')
		part = bytes.TrimSuffix(part, []byte("\n"))
		if long = long || len(line)+len(part) > limit; long {
			line = nil
		} else {
			line = append(line, part...)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
		case long && (err == nil || errors.Is(err, io.EOF)):
			return nil, fmt.Errorf("%w: the limit is %d bytes; split the table", errLongLine, limit)
		case err == nil || errors.Is(err, io.EOF) && len(line) > 0:
			return line, nil
		default:
			return nil, fmt.Errorf("read a call: %w", err)
		}
	}
}
