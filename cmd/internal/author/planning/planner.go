package planning

import (
	"bytes"
	"context"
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
	// responseParts is how many input vectors a response may fill.
	responseParts = 8
	// requestBytesMax leaves room for tables that grow when the planner writes them in its own form.
	requestBytesMax = 2 * TablesBytesMax
	requestField    = "planning"
	// A planner has plannerGas, which ends an endless loop within seconds, and more for each byte of
	// its tables.
	plannerGas = 2 * abi.GasEncodeMax
	gasPerByte = 1 << 14
	// tablePrefix begins the name of an entry that has the text of a table.
	tablePrefix = "table:"
)

var errResponse = errors.New("the module's planner gave a malformed response; replace the " +
	"directory sdk with that of a new Brain")

var errTooLarge = errors.New("the tables or the plan are too large for this Brain's SDK; use smaller " +
	"tables, or replace the directory sdk with that of a new Brain")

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
		fmt.Fprintf(&text, "%d:%s%d:", len(name), name, len(e[name]))
		text.WriteString(e[name])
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

// plannerManifest lets encode take a text and return long vectors.
func plannerManifest() *abi.Manifest {
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "planner", Version: "1",
		Task: abi.TaskRegress, Params: "ckks-13", IntendedUse: "Plans a Brain.",
		Request: []abi.Field{{Name: requestField, Type: abi.FieldText, MaxBytes: abi.RequestBytesMax}},
		Outputs: []abi.Output{{Name: "unused", Length: 1, Bound: 1}},
		Answer:  abi.Answer{Numbers: []string{"unused"}},
	}

	for part := range responseParts {
		m.Inputs = append(m.Inputs, abi.Input{
			Name: responseName(part), Packing: abi.PackCoeffs, Length: abi.VectorLengthMax,
			Bound: 1 << (8 * bytesPerNumber),
		})
	}
	return m
}

func responseName(part int) string {
	if part == 0 {
		return "response"
	}
	return "response" + strconv.Itoa(part)
}

// plannerRequest returns a request that may be longer than a module's manifest can allow.
func plannerRequest(request entries) (*hostcall.Request, error) {
	m := plannerManifest()
	m.Request[0].MaxBytes = requestBytesMax
	return hostcall.NewSchema(m).Request([]hostcall.Value{{Given: true, Text: request.text()}})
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
		text, _ := request.Text(requestField)
		return module.RunPlanner(ctx, request, plannerGas+gasPerByte*int64(len(text)))
	}, nil
}

// ask returns the planner's response. It returns it also with a [MistakeError].
func (p planner) ask(ctx context.Context, request entries) (entries, error) {
	parsed, err := plannerRequest(request)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errResponse, err)
	}

	vectors, err := p(ctx, parsed)
	if err != nil {
		return nil, explainRun(err)
	}

	var parts [][]float64
	for part := 0; vectors[responseName(part)] != nil; part++ {
		parts = append(parts, vectors[responseName(part)])
	}

	response, err := unpack(parts...)
	if text, ok := response["mistake"]; ok {
		return response, &MistakeError{abi.Printable(text, abi.LogBytesMax)}
	}
	return response, err
}

// unpack reads a response from the numbers of its parts. The very first is its length.
func unpack(parts ...[]float64) (entries, error) {
	if len(parts) == 0 || len(parts[0]) == 0 {
		return nil, errResponse
	}

	length := parts[0][0]
	if !(length >= 0 && length <= responseParts*abi.VectorLengthMax*bytesPerNumber) {
		return nil, errResponse
	}

	// The length is unpacked too, and then dropped.
	end := bytesPerNumber + int(length)
	text := make([]byte, 0, end+bytesPerNumber)
	for _, numbers := range parts {
		for i := 0; i < len(numbers) && len(text) < end; i++ {
			packed := int(numbers[i])
			text = append(text, byte(packed), byte(packed>>8), byte(packed>>16))
		}
	}

	if len(text) < end {
		return nil, errResponse
	}
	return parseEntries(string(text[bytesPerNumber:end]))
}

// explainRun says why the author's function did not return.
func explainRun(err error) error {
	const tooSlow = "planning exceeds the limits of the sandbox; look for an endless loop or a " +
		"slow function in Map, or use shorter vectors or smaller tables"

	run, ok := errors.AsType[*runtime.RunError](err)
	switch {
	case !ok:
		return err
	case strings.Contains(run.Log, "out of memory"):
		return errors.New("planning exceeds the limits of the sandbox: it needs more than 128 MiB of " +
			"memory; look for an endless loop, use shorter vectors or smaller tables, or compute what " +
			"depends only on a table in its file")
	case errors.Is(err, runtime.ErrGas):
		return fmt.Errorf("%s: %w", tooSlow, runtime.ErrGas)
	case errors.Is(err, runtime.ErrDeadline) && errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s: %w at its deadline", tooSlow, runtime.ErrDeadline)
	case strings.Contains(run.Err.Error(), `encode_put "response`):
		return errTooLarge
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
