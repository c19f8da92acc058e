package client_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/language"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// seededPrompt returns up to about 340 bytes of prose, numbers, code, base64 or Japanese.
func seededPrompt(seed int) string {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	word := func(words string) string {
		list := strings.Fields(words)
		return list[r.IntN(len(list))]
	}
	var text strings.Builder
	for size := 20 + r.IntN(300); text.Len() < size; {
		text.WriteString([]string{
			word("The tenant shall return all keys to a landlord.") + " ",
			fmt.Sprintf("%d/%d ", r.IntN(200), r.IntN(100)),
			fmt.Sprintf("\tx[%d] %s f(&y);\n", r.IntN(99), word("= += <<= |=")),
			base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%06x", r.IntN(1<<24))),
			word("東京 は どこ です か 。 契約 カギ を 返す"),
		}[seed%5])
	}
	return text.String()
}

// hiddenAndLocal loads a Brain in both ways.
func (u *talker) hiddenAndLocal(t *testing.T, name string) (hidden, local *client.Language) {
	t.Helper()
	return u.language(t, name, client.LanguageOptions{}),
		u.language(t, name, client.LanguageOptions{Local: true})
}

// seededPromptsEqualLocal: a prompt gets the local answer if it fits, and otherwise no text.
func seededPromptsEqualLocal(t *testing.T, r *languageRig) {
	t.Helper()
	hidden, local := r.talker(t, nil).hiddenAndLocal(t, "dense")
	outcomes := map[bool]int{}
	for seed := range slowtest.Or(5, 50) {
		prompt, shown := seededPrompt(seed), ""
		opts := client.ChatOptions{MaxTokens: 8, Temperature: 1, Seed: 1, RepetitionPenalty: 1.5}
		want, tooLong := newDialogue(t, local).try(t, prompt, opts)
		opts.OnText = func(s string) { shown += s }
		for mode := range 4 {
			opts.Strict, opts.PromptTokens, shown = mode%2 == 1, mode/2*128, ""
			got, err := newDialogue(t, hidden).try(t, prompt, opts)
			fits := tooLong == nil && (mode < 2 || want.PromptTokens <= 128)
			switch outcomes[fits]++; {
			case fits && (err != nil || got.Refused != nil || got.Text != want.Text || shown != want.Text):
				t.Errorf("%q, mode %d: %+v, %v; want %q", prompt, mode, got, err, want.Text)
			case !fits && (shown != "" || err == nil && (got.Refused == nil || got.Text != "")):
				t.Errorf("%q, mode %d: %+v, and %q was shown; want a failure", prompt, mode, got, shown)
			}
		}
	}
	if t.Logf("%d answers and %d failures", outcomes[true], outcomes[false]); len(outcomes) < 2 {
		t.Error("one of the outcomes is untested")
	}
}

func messagesShareSlots(t *testing.T, r *languageRig) {
	t.Helper()
	hidden, local := r.talker(t, nil).hiddenAndLocal(t, "dense")
	ask := func(l *client.Language, opts client.ChatOptions) *client.ChatReply {
		d := newDialogue(t, l)
		d.messages = []client.Message{{Role: abi.RoleSystem, Content: strings.Repeat("ACGT", 30)}}
		opts.MaxTokens = 8
		return d.say(t, "Hi", opts)
	}
	want := ask(local, client.ChatOptions{})
	got := ask(hidden, client.ChatOptions{PromptTokens: 127})
	if got.Text != "" || !strings.Contains(fmt.Sprint(got.Refused), "--prompt-tokens 128") {
		t.Errorf("with one slot too few: %+v", got)
	}
	for _, l := range []*client.Language{hidden, local} {
		got = ask(l, client.ChatOptions{PromptTokens: 128})
		if got.Text != want.Text || got.PromptTokens != 128 || got.Truncated {
			t.Errorf("%+v, want %+v", got, want)
		}
		got = ask(l, client.ChatOptions{PromptTokens: 128, Truncate: true})
		if got.Text == "" || got.PromptTokens != 128-120+62 || !got.Truncated {
			t.Errorf("with Truncate: %+v", got)
		}
	}
}

// paddingTakesNoPositions: a conversation with three contexts of padding goes on as the local one.
func paddingTakesNoPositions(t *testing.T, r *languageRig) {
	t.Helper()
	h, l := r.talker(t, nil).hiddenAndLocal(t, "dense")
	hidden, local := newDialogue(t, h), newDialogue(t, l)
	for i := range 16 { // each turn has 16 tokens
		opts := client.ChatOptions{MaxTokens: 4 + i/15*9, Strict: i%2 == 1, RepetitionPenalty: 2}
		got, want := hidden.say(t, "12345678", opts), local.say(t, "12345678", opts)
		if got.Text != want.Text || !got.Cut || got.Tokens != 4 {
			t.Fatalf("turn %d: %+v, want %+v", i, got, want)
		}
	}
	if _, err := hidden.try(t, "1", client.ChatOptions{}); !errors.Is(err, client.ErrContext) {
		t.Errorf("beyond the context: %v", err)
	}
}

func strictHidesAFullContext(t *testing.T, r *languageRig) {
	t.Helper()
	var views [2][]view
	for i, letter := range []string{"a", "A"} {
		u, opts := r.talker(t, nil), client.ChatOptions{Strict: true, MaxTokens: 3}
		d := newDialogue(t, u.language(t, "dense", client.LanguageOptions{}))
		d.say(t, strings.Repeat(letter, 150), opts)
		reply := d.say(t, strings.Repeat(letter, 150), opts)
		if full := i == 1; errors.Is(reply.Refused, client.ErrContext) != full ||
			(reply.Text+d.more(t, opts).Text+d.say(t, "and", opts).Text == "") != full {
			t.Errorf("%s: %+v in %q", letter, reply, d.messages)
		}
		products, preparations := u.take()
		views[i] = append(views[i], view{products, preparations, language.CachedSlots(d.Chat)})
	}
	if !reflect.DeepEqual(views[0], views[1]) {
		t.Error("the node sees that the context is full")
	}
}

func singleQuestionWastesNoBlock(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	var stated client.ChatTraffic
	var declined error
	opts := client.ChatOptions{MaxTokens: 128, OnTraffic: func(c client.ChatTraffic) error {
		stated = c
		return declined
	}}
	for name, want := range map[string]*int64{"moody": &stated.Least, "tiny": &stated.Most} {
		l := u.language(t, name, client.LanguageOptions{})
		reply := newDialogue(t, l).say(t, strings.Repeat("12", 60), opts)
		usage := l.Usage()
		if got := usage.Sent + usage.Received; got != *want || stated.PromptSlots != 64 ||
			int(usage.Blocks) != reply.Slots/64 {
			t.Errorf("%s: %+v for %d slots; stated %+v", name, usage, reply.Slots, stated)
		}
	}
	u.take()
	declined = errors.New("declined")
	_, err := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{})).try(t, "hi", opts)
	if products, preparations := u.take(); !errors.Is(err, declined) ||
		len(products)+preparations > 0 {
		t.Errorf("%v after %d calls", err, len(products)+preparations)
	}
}

func begunAnswerIsContinued(t *testing.T, r *languageRig) {
	t.Helper()
	u, opts := r.talker(t, nil), client.ChatOptions{MaxTokens: 8}
	hidden, local := u.hiddenAndLocal(t, "dense")
	messages := []client.Message{
		{Role: abi.RoleUser, Content: "Hi"}, {Role: abi.RoleAssistant, Content: "IT IS"},
	}
	got, want := newDialogue(t, hidden), newDialogue(t, local)
	for _, d := range []*dialogue{got, want} {
		d.messages = slices.Clone(messages)
		// The user's message has five tokens, and the answer one for its role but none for its end.
		if first, next := d.more(t, opts), d.say(t, "Why?", opts); first.PromptTokens != 5+1+5 ||
			next.CachedTokens != 11+7 {
			t.Errorf("%+v, then %+v", first, next)
		}
	}
	if !slices.Equal(got.messages, want.messages) {
		t.Errorf("%q, want %q", got.messages, want.messages)
	}
}

// reasoningIsDropped: if the template changes earlier answers, a cached conversation has the same
// tokens as a new one.
func reasoningIsDropped(t *testing.T, r *languageRig) {
	t.Helper()
	slowtest.Only(t)
	r.install(t, languagetest.Options{Name: "thinker", DropsReasoning: true, FixedOpen: true})
	hidden, local := r.talker(t, nil).hiddenAndLocal(t, "thinker")
	d := newDialogue(t, hidden)
	for i := range 3 {
		fresh, opts := newDialogue(t, local), client.ChatOptions{MaxTokens: 6, Strict: i == 1}
		fresh.messages = slices.Clone(d.messages)
		got, want := d.say(t, "why", opts), fresh.say(t, "why", opts)
		if got.Text+d.more(t, opts).Text != want.Text+fresh.more(t, opts).Text ||
			got.CachedTokens+got.PromptTokens != want.PromptTokens || (got.CachedTokens > 0) != (i > 0) {
			t.Errorf("turn %d: %+v, want %+v", i, got, want)
		}
	}
	_, err := newDialogue(t, local).Reply(t.Context(), d.messages, client.ChatOptions{})
	if !errors.Is(err, client.ErrUsage) {
		t.Errorf("a Brain that ignores the beginning of an answer: %v", err)
	}
}

func busyMachineIsNoRefusal(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	u.WorkBy(func() client.Effort {
		t.Error("a local model is calibrated or padded")
		return new(ticks).begin()
	})
	if _, err := u.language(t, "judge", client.LanguageOptions{Local: true}).
		Ask(t.Context(), []byte("fine")); err != nil {
		t.Error(err)
	}
	slow := *r
	var err error
	if slow.sandbox, err = runtime.New(t.Context(), runtime.Config{RunTimeout: 1}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = slow.sandbox.Close(t.Context()) }()
	_, err = slow.talker(t, nil).tryLanguage(t, "tiny", client.LanguageOptions{Local: true})
	if !errors.Is(err, runtime.ErrDeadline) || errors.Is(err, client.ErrRefused) {
		t.Errorf("without time: %v", err)
	}
}
