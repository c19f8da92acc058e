package planning

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
)

const (
	// mark precedes the address of a module's buffer, and names the version of the protocol.
	mark = "\xcecalc planner v1"
	// storedBytesMax is the size of that buffer.
	storedBytesMax = 2 << 20
	// bytesPerNumber is how many bytes of a response each number carries.
	bytesPerNumber = 3
	// tablePrefix begins the name of an entry that has the text of a table.
	tablePrefix = "table:"
)

var errResponse = errors.New("the module's planner gave a malformed response; replace the " +
	"directory sdk with that of a new Brain")

// Plans reports whether a compiled module is a Brain of package calc.
func Plans(module []byte) bool { return bytes.Contains(module, []byte(mark)) }

// A MistakeError is a fault in the author's function. It begins with the author's line.
type MistakeError struct{ Text string }

// Error implements error.
func (e *MistakeError) Error() string { return e.Text }

// entries are named byte strings: the form of requests, responses and a module's stored data.
type entries map[string]string

func (e entries) text() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(e)) {
		fmt.Fprintf(&text, "%d:%s%d:%s", len(name), name, len(e[name]), e[name])
	}
	return text.String()
}

func parseEntries(text string) (entries, error) {
	var parts []string
	for text != "" {
		digits, rest, _ := strings.Cut(text, ":")
		length, err := strconv.Atoi(digits)
		if err != nil || length < 0 || length > len(rest) {
			return nil, errResponse
		}
		parts, text = append(parts, rest[:length]), rest[length:]
	}
	if len(parts)%2 != 0 {
		return nil, errResponse
	}

	parsed := make(entries)
	for pair := range slices.Chunk(parts, 2) {
		parsed[pair[0]] = pair[1]
	}
	return parsed, nil
}

// A planner runs the encode of a module that has no plan yet, and returns its input vectors.
type planner func(context.Context, *hostcall.Request) (map[string][]float64, error)

// plannerManifest lets encode take a text and return a long vector.
func plannerManifest() *abi.Manifest {
	return &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "planner", Version: "1",
		Task: abi.TaskRegress, Params: "ckks-13", IntendedUse: "Plans a Brain.",
		Request: []abi.Field{{Name: "planning", Type: abi.FieldText, MaxBytes: abi.RequestBytesMax}},
		Inputs: []abi.Input{{
			Name: "response", Packing: abi.PackCoeffs, Length: abi.VectorLengthMax,
			Bound: 1 << (8 * bytesPerNumber),
		}},
		Outputs: []abi.Output{{Name: "unused", Length: 1, Bound: 1}},
		Answer:  abi.Answer{Numbers: []string{"unused"}},
	}
}

func loadPlanner(ctx context.Context, sandbox *runtime.Runtime, code []byte) (planner, error) {
	file, err := abi.AttachManifest(code, plannerManifest())
	if err != nil {
		return nil, err
	}

	module, err := sandbox.Load(ctx, file)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, request *hostcall.Request) (map[string][]float64, error) {
		return module.RunEncode(ctx, nil, request)
	}, nil
}

// ask returns the planner's response. It returns it also with a [MistakeError].
func (p planner) ask(ctx context.Context, request entries) (entries, error) {
	document, err := json.Marshal(map[string]string{"planning": request.text()})
	if err != nil {
		return nil, err
	}
	parsed, err := hostcall.ParseRequest(plannerManifest(), document)
	if err != nil {
		return nil, fmt.Errorf("the tables are too large to plan; round their numbers, or use fewer: %w",
			err)
	}

	vectors, err := p(ctx, parsed)
	if err != nil {
		return nil, explainRun(err)
	}

	response, err := unpack(vectors["response"])
	if text, ok := response["mistake"]; ok {
		return response, &MistakeError{abi.Printable(text, abi.LogBytesMax)}
	}
	return response, err
}

// unpack reads a response from numbers, of which the first is its length.
func unpack(numbers []float64) (entries, error) {
	room := float64((len(numbers) - 1) * bytesPerNumber)
	if len(numbers) == 0 || !(numbers[0] >= 0 && numbers[0] <= room) {
		return nil, errResponse
	}

	text := make([]byte, int(numbers[0]))
	for i := range text {
		text[i] = byte(int(numbers[1+i/bytesPerNumber]) >> (8 * (i % bytesPerNumber)))
	}
	return parseEntries(string(text))
}

// explainRun says why the author's function did not return.
func explainRun(err error) error {
	run, ok := errors.AsType[*runtime.RunError](err)
	switch {
	case !ok:
		return err
	case errors.Is(err, runtime.ErrGas), strings.Contains(run.Log, "out of memory"):
		return fmt.Errorf("planning exceeds the limits of the sandbox; look for an endless loop or a "+
			"slow function in Map, or use shorter vectors: %w", run.Err)
	case strings.HasPrefix(run.Log, "panic: "):
		return &MistakeError{describePanic(run.Log)}
	default:
		return err
	}
}

// describePanic returns the message of a Go panic, after the innermost line that is the author's.
// A trace has two lines for each call: the function, and its file.
func describePanic(log string) string {
	lines := strings.Split(log, "\n")
	message, _, _ := strings.Cut(lines[0], " [recovered")

	for i := 1; i < len(lines); i++ {
		file, indented := strings.CutPrefix(lines[i], "\t")
		if indented && strings.HasPrefix(lines[i-1], "main.") {
			file, _, _ = strings.Cut(file, " +0x")
			return file[strings.LastIndex(file, "/")+1:] + ": " + message
		}
	}
	return strings.TrimSpace(log)
}
