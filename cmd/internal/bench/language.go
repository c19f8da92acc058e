package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

const (
	// defaultModel is the model for which the targets are set.
	defaultModel = "HuggingFaceTB/SmolLM2-135M-Instruct"
	// benchTokens is the length of the measured answer, and of the long prompt.
	benchTokens = 256
	// benchPrompt asks for an answer of any length. With its template it takes one block.
	benchPrompt = "Tell a very long story."
)

// Model names a language model to measure.
type Model struct {
	// Source is a name on the model hub or a directory.
	Source string
	// GGUF is a file with the same model for llama-bench, or empty.
	GGUF string
}

// measureLanguage measures each model on a node without other Brains, which is reached over TLS.
func measureLanguage(ctx context.Context, b *bench, f *benchfile.File) error {
	if b.program == "" {
		return errors.New("there is no binary to start a node with")
	}
	models := b.models
	if len(models) == 0 {
		models = []Model{{Source: defaultModel}}
	}
	for i, m := range models {
		b.sayf("import %s and start a node", m.Source)
		name := "language-" + strconv.Itoa(i)
		brains := filepath.Join(b.scratch, name+"-brains")
		out, err := exec.CommandContext(ctx, b.program, "brain", "import", m.Source, "--out", brains).
			CombinedOutput()
		if err != nil {
			return fmt.Errorf("import %s: %w: %s", m.Source, err, out)
		}
		n, err := b.startDev(ctx, b.program, name, "--setup-dir=", "--brains", brains)
		if err != nil {
			return err
		}
		run := &languageRun{bench: b, file: f, node: n, model: m}
		if err := errors.Join(run.measure(ctx), n.end()); err != nil {
			return fmt.Errorf("%s: %w", m.Source, err)
		}
	}
	return nil
}

// languageRun measures one model. The client is this process.
type languageRun struct {
	*bench

	file  *benchfile.File
	node  *devNode
	model Model
	brain *client.Brain
}

// add adds a row. The target applies to the default model only.
func (r *languageRun) add(figure string, value float64, unit, target, reference string) {
	name := filepath.Base(r.model.Source)
	if name != filepath.Base(defaultModel) {
		target = ""
	}
	r.file.Add(benchfile.Row{
		Figure: name + ": " + figure, Value: value, Unit: unit, Asked: target, Reference: reference,
	})
}

func (r *languageRun) measure(ctx context.Context) error {
	store, err := client.NewDirStore(filepath.Join(r.scratch, "client"))
	if err != nil {
		return err
	}
	c, err := client.New(client.Config{
		Node: strings.Replace(r.node.url, "http://", "https://", 1), Store: store,
	})
	if err != nil {
		return err
	}
	defer c.Close()
	if r.brain, err = openChatBrain(ctx, c); err != nil {
		return err
	}
	start := time.Now()
	l, err := r.brain.Language(ctx, client.LanguageOptions{})
	if err != nil {
		return err
	}
	r.add("first use: enrol, and load on the node", time.Since(start).Seconds(), "s", "", "")
	hidden, err := r.measureHidden(ctx, l)
	if err := errors.Join(err, l.Close(ctx)); err != nil {
		return err
	}
	if err := r.measureHints(ctx); err != nil {
		return err
	}
	if err := r.measureMemory(ctx); err != nil {
		return err
	}
	return r.measureReferences(ctx, hidden)
}

func openChatBrain(ctx context.Context, c *client.Client) (*client.Brain, error) {
	list, err := c.Brains(ctx)
	if err != nil {
		return nil, err
	}
	for _, b := range list {
		d, err := c.Describe(ctx, b.GetName())
		if err == nil && d.Manifest().Task == abi.TaskChat {
			return c.Open(ctx, b.GetName(), client.OpenOptions{AcceptNew: true})
		}
	}
	return nil, errors.New("it is not a chat model")
}

// timedAnswer has the times of one answer.
type timedAnswer struct {
	*client.ChatReply

	// first is the time to the first token, total that to the last, and pause the longest between two.
	first, total, pause time.Duration
	// node and client are CPU times.
	node, client time.Duration
	bytes        int64
}

// rate returns the tokens per second from the first one on.
func (a timedAnswer) rate(tokens int) float64 {
	return float64(tokens-1) / (a.total - a.first).Seconds()
}

// answer times a strict answer, whose work does not depend on where the model ends it.
func (r *languageRun) answer(
	ctx context.Context, l *client.Language, promptTokens, tokens int,
) (a timedAnswer, err error) {
	chat, err := l.NewChat()
	if err != nil {
		return a, err
	}
	before, err := readMetrics(ctx, r.node.url)
	if err != nil {
		return a, err
	}
	usage, cpu, start := l.Usage(), estimate.CPUTime(), time.Now()
	step := func() {
		now := time.Since(start)
		if a.first == 0 {
			a.first, a.total = now, now
		}
		a.pause, a.total = max(a.pause, now-a.total), now
	}
	opts := client.ChatOptions{Strict: true, PromptTokens: promptTokens, MaxTokens: tokens}
	if l.Local() {
		opts.OnText = func(string) { step() }
	}
	a.ChatReply, err = chat.Reply(client.WithEvents(ctx, func(e client.Event) {
		if e.Phase == "answer" {
			step()
		}
	}), []client.Message{{Role: abi.RoleUser, Content: benchPrompt}}, opts)
	if err != nil {
		return a, err
	}
	a.client = estimate.CPUTime() - cpu
	a.bytes = l.Usage().Sent + l.Usage().Received - usage.Sent - usage.Received
	after, err := readMetrics(ctx, r.node.url)
	a.node = time.Duration((after[workMetric] - before[workMetric]) * float64(time.Second))
	return a, err
}

// warmAnswer times an answer to a prompt of one block, once its masks are ready.
func (r *languageRun) warmAnswer(
	ctx context.Context, l *client.Language, tokens int,
) (timedAnswer, error) {
	l.Warm()
	if err := l.WaitWarm(ctx); err != nil {
		return timedAnswer{}, err
	}
	return r.answer(ctx, l, 64, tokens)
}

func (r *languageRun) measureHidden(ctx context.Context, l *client.Language) (timedAnswer, error) {
	long, err := r.answer(ctx, l, benchTokens, 64)
	if err != nil {
		return long, err
	}
	r.add("first token, 256 slots, no masks ready", long.first.Seconds(), "s", "<= 16 s", "")
	a, err := r.answer(ctx, l, 64, benchTokens)
	if err != nil {
		return a, err
	}
	slots := float64(a.Slots)
	r.add("tokens a second, over 256", a.rate(benchTokens), "/s", ">= 10 /s", "")
	r.add("longest pause", a.pause.Seconds(), "s", "<= 0.4 s", "")
	const method = "over the 320 slots of prompt and answer, with their masks"
	r.add("node CPU time a slot", a.node.Seconds()*1e3/slots, "ms", "<= 70 ms", method)
	r.add("client CPU time a slot", a.client.Seconds()*1e3/slots, "ms", "<= 55 ms", method)
	cost, err := r.brain.LanguageCost()
	if err != nil {
		return a, err
	}
	r.add("traffic a token", float64(cost.TokenBytes)/1e6, "MB", "<= 9.6 MB",
		fmt.Sprintf("measured: %.2f MB a slot, as the prompt needs no logits", float64(a.bytes)/1e6/slots))
	warm, err := r.warmAnswer(ctx, l, 64)
	if err != nil {
		return a, err
	}
	r.add("first token, 64 slots, masks ready", warm.first.Seconds(), "s", "<= 1.5 s", "")
	r.add("tokens a second, masks ready", warm.rate(64), "/s", "", "")
	return a, nil
}

// measureHints measures an answer with stored hints; the first answer stores them.
func (r *languageRun) measureHints(ctx context.Context) (err error) {
	l, err := r.brain.Language(ctx, client.LanguageOptions{KeepHints: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.Close(ctx)) }()
	if _, err := r.answer(ctx, l, 64, 1); err != nil {
		return err
	}
	a, err := r.answer(ctx, l, 64, benchTokens)
	if err != nil {
		return err
	}
	cost, err := r.brain.LanguageCost()
	r.add("tokens a second, with --keep-hints", a.rate(benchTokens), "/s", "", "")
	r.add("traffic a token, with --keep-hints", float64(cost.TokenBytes-cost.HintBytes/64)/1e6, "MB", "",
		fmt.Sprintf("%.0f MB of hints on disk", float64(cost.HintBytes)/1e6))
	return err
}

// measureMemory runs the chat command, so that the memory is that of a user's process.
func (r *languageRun) measureMemory(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, r.program, "chat", r.brain.Name(), benchPrompt,
		"--strict", "--max-tokens", strconv.Itoa(benchTokens), "--quiet", "--accept-new",
		"--node", r.node.url, "--home", filepath.Join(r.scratch, "client"))
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start cerberus chat: %w", err)
	}
	done := make(chan error)
	go func() { done <- cmd.Wait() }()
	for peak := 0.0; ; {
		select {
		case <-time.After(100 * time.Millisecond):
			peak = max(peak, resident(cmd.Process.Pid, "VmHWM"))
		case err := <-done:
			if err != nil {
				return fmt.Errorf("cerberus chat: %w: %s", err, &stderr)
			}
			if node := r.node.cmd.Process.Pid; peak > 0 {
				r.add("client memory", peak, "MB", "<= 350 MB", "peak of `cerberus chat`")
				r.add("node memory", resident(node, "VmRSS"), "MB", "<= 450 MB", "resident after all answers")
			}
			return nil
		}
	}
}

// resident returns a field of a process's status in MB, or 0 where there is no /proc.
func resident(pid int, field string) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), field+":")
	var kibibytes float64
	_, _ = fmt.Sscan(rest, &kibibytes)
	return kibibytes * 1024 / 1e6
}

// measureReferences measures the same model without a node, and in llama.cpp.
func (r *languageRun) measureReferences(ctx context.Context, hidden timedAnswer) error {
	l, err := r.brain.Language(ctx, client.LanguageOptions{Local: true})
	if err != nil {
		return err
	}
	a, err := r.answer(ctx, l, 64, benchTokens)
	if err := errors.Join(err, l.Close(ctx)); err != nil {
		return err
	}
	if a.Text != hidden.Text {
		return errors.New("the hidden and the local answer differ")
	}
	times := func(rate float64) string {
		return fmt.Sprintf("%.1f times the hidden rate", rate/hidden.rate(benchTokens))
	}
	r.add("tokens a second, --local", a.rate(a.Tokens), "/s", "",
		fmt.Sprintf("%s; the same %d tokens", times(a.rate(a.Tokens)), a.Tokens))
	if r.model.GGUF == "" {
		return nil
	}
	rate, kind, err := llamaBench(ctx, r.model.GGUF)
	if err == nil {
		r.add("tokens a second, llama.cpp", rate, "/s", "", times(rate)+"; "+kind)
	}
	return err
}
