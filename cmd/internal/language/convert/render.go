package convert

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/ardanlabs/jinja"
)

// A chat template is a program from the model's author, and the Jinja library has no limits of its
// own. Real templates render in a millisecond.
const (
	templateBytesMax = 256 << 10
	renderedBytesMax = 64 << 10
	renderMemoryMax  = 256 << 20
	renderTimeout    = 20 * time.Second
)

var errRenderLimit = errors.New("it exceeds the limits on time or memory")

// A message is one entry of a conversation.
type message struct {
	Role    string `json:"role"`
	Content string `json:"content"`
}

type conversation struct {
	Messages []message `json:"messages"`
	// Open adds the generation prompt.
	Open bool `json:"open"`
}

// A renderJob asks for the text of several conversations.
type renderJob struct {
	Template string `json:"template"`
	// Variables are the special tokens that templates refer to, such as bos_token.
	Variables     map[string]string `json:"variables"`
	Conversations []conversation    `json:"conversations"`
}

// A rendering is the text of a conversation, or the reason why the template rejects it.
type rendering struct {
	Text  string `json:"text"`
	Error string `json:"error"`
}

// render runs the job in a process that calls [RenderChild], or in this one if command is nil.
func (j renderJob) render(ctx context.Context, command []string) ([]rendering, error) {
	if command == nil {
		return j.renderHere(), nil
	}
	input, err := json.Marshal(j)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...) //nolint:gosec // our own program
	cmd.Stdin, cmd.Env = bytes.NewReader(input), []string{}
	output, err := cmd.Output()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if _, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil, refusef("the chat template cannot be rendered: %w", errRenderLimit)
	}
	var results []rendering
	if err == nil {
		err = json.Unmarshal(output, &results)
	}
	if err == nil && len(results) != len(j.Conversations) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, fmt.Errorf("render the chat template: %w", err)
	}
	return results, nil
}

// RenderChild is the main function of the process that [Options.Renderer] starts. The process must
// exit when it returns, because a template that exceeds a limit is still running.
func RenderChild(stdin io.Reader, stdout io.Writer) error {
	return renderChild(stdin, stdout, renderTimeout)
}

func renderChild(stdin io.Reader, stdout io.Writer, timeout time.Duration) error {
	var job renderJob
	if err := json.NewDecoder(stdin).Decode(&job); err != nil {
		return fmt.Errorf("read the chat template: %w", err)
	}
	debug.SetMaxStack(renderMemoryMax / 8)
	done := make(chan []rendering, 1)
	go func() { done <- job.renderHere() }()
	deadline, poll := time.After(timeout), time.Tick(5*time.Millisecond)
	memory := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}
	for {
		select {
		case results := <-done:
			return json.NewEncoder(stdout).Encode(results)
		case <-deadline:
			return errRenderLimit
		case <-poll:
			if metrics.Read(memory); memory[0].Value.Uint64() > renderMemoryMax {
				return errRenderLimit
			}
		}
	}
}

func (j renderJob) renderHere() []rendering {
	results := make([]rendering, len(j.Conversations))
	compile := sync.OnceValues(func() (*jinja.Template, error) {
		if jinjaRaw.MatchString(j.Template) {
			return nil, errors.New("raw blocks are not supported")
		}
		// Only the original shows an unclosed tag, and has the right line numbers.
		if _, err := jinja.Compile(j.Template); err != nil {
			return nil, err
		}
		return jinja.Compile(rewriteTemplate(j.Template))
	})
	for i, c := range j.Conversations {
		switch text, err := j.renderOne(compile, c); {
		case err != nil:
			results[i].Error = fmt.Sprintf("%.200q", err)
		case len(text) > renderedBytesMax:
			results[i].Error = fmt.Sprintf("its output exceeds %d KiB", renderedBytesMax>>10)
		default:
			results[i].Text = text
		}
	}
	return results
}

func (j renderJob) renderOne(
	compile func() (*jinja.Template, error), c conversation,
) (text string, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
	}()
	template, err := compile()
	if err != nil {
		return "", err
	}
	var messages []jinja.Value
	for _, m := range c.Messages {
		entry := jinja.NewDict()
		entry.AsDict().Set("role", jinja.NewString(m.Role))
		entry.AsDict().Set("content", jinja.NewString(m.Content))
		messages = append(messages, entry)
	}
	values := map[string]jinja.Value{
		"messages": jinja.NewList(messages), "add_generation_prompt": jinja.NewBool(c.Open),
		"tools": jinja.None(), "documents": jinja.None(),
		// The date must not reach the module's digest. Llama 3 then uses a fixed one.
		"strftime_now": jinja.Undefined(),
	}
	for name, value := range j.Variables {
		values[name] = jinja.NewString(value)
	}
	return template.RenderValues(values)
}
