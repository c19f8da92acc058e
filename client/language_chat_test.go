package client_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/language"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
)

// TestChat has the tests of conversations that need only an honest node.
func TestChat(t *testing.T) {
	r := newLanguageRig(t, startNode(t))
	r.install(t, languagetest.Options{PartBytes: 10_000, SharedMatrix: true})
	r.install(t, languagetest.Options{Name: "moody", EndScale: 20})
	r.install(t, languagetest.Options{Name: "dense", Dense: true, Context: 256})
	for name, test := range map[string]func(*testing.T, *languageRig){
		"hidden equals local":  hiddenEqualsLocal,
		"strict calls":         strictCallsAreEqual,
		"default calls":        defaultCallsShowOnlyBlocks,
		"reader":               readerDoesNotSteerCalls,
		"edited history":       editedHistoryTakesFullLength,
		"continue":             continuedAnswerIsTheSame,
		"stop":                 stopEndsTextNotWork,
		"context":              contextIsBounded,
		"masks are not wasted": masksAreNotWasted,
		"seeded prompts":       seededPromptsEqualLocal,
		"shared slots":         messagesShareSlots,
		"padding":              paddingTakesNoPositions,
		"hidden overflow":      strictHidesAFullContext,
		"single question":      singleQuestionWastesNoBlock,
		"begun answer":         begunAnswerIsContinued,
		"reasoning":            reasoningIsDropped,
	} {
		t.Run(name, func(t *testing.T) { test(t, r) })
	}
}

func hiddenEqualsLocal(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	for _, name := range []string{"tiny", "moody"} {
		hidden := newDialogue(t, u.language(t, name, client.LanguageOptions{}))
		local := newDialogue(t, u.language(t, name, client.LanguageOptions{Local: true}))
		texts := map[string]bool{}
		for i, opts := range []client.ChatOptions{
			{MaxTokens: 70},
			{MaxTokens: 9, Temperature: 1, TopP: 0.9, Seed: 7},
			{MaxTokens: 20, Temperature: 2, TopK: 40, Seed: 8, Strict: true},
		} {
			prompt := strings.Repeat("a confidential question ", 1+4*i)
			var streamed strings.Builder
			want := local.say(t, prompt, opts)
			opts.OnText = func(s string) { streamed.WriteString(s) }
			got := hidden.say(t, prompt, opts)
			if got.Text != want.Text || streamed.String() != want.Text || got.Cut != want.Cut ||
				got.Tokens != want.Tokens || got.PromptTokens != want.PromptTokens || got.Truncated {
				t.Errorf("%s, turn %d: hidden %+v, streamed %q, local %+v", name, i, got, &streamed, want)
			}
			texts[got.Text] = true
		}
		if len(texts) < 2 {
			t.Errorf("%s always answers %v", name, texts)
		}
	}
	u.set(func() { // preparations go on in the background
		if bytes.Contains(u.sent.Bytes(), []byte("confidential")) {
			t.Error("a word of the prompt was sent")
		}
	})
}

// view is everything that a node can count in one turn.
type view struct {
	Products            []productCall
	Preparations, Slots int
}

// watch returns the view of each turn of a conversation with the Brain "moody", and its replies.
func watch(
	t *testing.T, r *languageRig, opts client.ChatOptions, prompts ...string,
) (views []view, replies []*client.ChatReply) {
	t.Helper()
	u := r.talker(t, nil)
	d := newDialogue(t, u.language(t, "moody", client.LanguageOptions{}))
	for _, prompt := range prompts {
		replies = append(replies, d.say(t, prompt, opts))
		products, preparations := u.take()
		views = append(views, view{products, preparations, language.CachedSlots(d.Chat)})
	}
	return views, replies
}

// strictCallsAreEqual: prompts of equal bytes give equal calls, whatever the Brain does with them.
func strictCallsAreEqual(t *testing.T, r *languageRig) {
	t.Helper()
	opts := client.ChatOptions{Strict: true, MaxTokens: 70, Temperature: 3, Seed: 2}
	sized := func(word string) string { return fmt.Sprintf("%-100s", word) }
	want, _ := watch(t, r, opts, sized("one"), sized("two"), sized("three"))
	lengths := map[int]bool{}
	for i, word := range []string{"inflate", "refuse", "burn", "other", "more"} {
		got, replies := watch(t, r, opts, sized(word), sized("second"), sized(word))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the node sees other calls", word)
		}
		first, refused := replies[0], i < 3
		if first.Truncated != (word == "inflate") || (first.Refused != nil) != refused ||
			refused && first.Text != "" || (replies[1].Refused != nil) != first.Truncated {
			t.Errorf("%s: %+v, then %+v", word, first, replies[1])
		}
		for _, reply := range replies {
			lengths[reply.Tokens] = true
		}
	}
	if len(lengths) < 3 {
		t.Errorf("the answers have only the lengths %v", lengths)
	}

	for _, text := range []string{strings.Repeat("1", 100), strings.Repeat("é", 50)} {
		if got, _ := watch(t, r, opts, text); !reflect.DeepEqual(got[0], want[0]) {
			t.Errorf("the node sees that the prompt has %.1q", text)
		}
	}

	opts.PromptTokens = 100
	short, _ := watch(t, r, opts, "a")
	long, _ := watch(t, r, opts, sized("a"))
	if !reflect.DeepEqual(short, long) {
		t.Error("PromptTokens does not hide the length")
	}
}

func defaultCallsShowOnlyBlocks(t *testing.T, r *languageRig) {
	t.Helper()
	opts := client.ChatOptions{MaxTokens: 200}
	var first view
	lengths := map[int]bool{}
	for i := 0; len(lengths) < 2 && i < 20; i++ {
		views, replies := watch(t, r, opts, strings.Repeat(string(rune('a'+i)), 3+i))
		if replies[0].Tokens >= 64 {
			continue
		}
		if len(lengths) == 0 {
			first = views[0]
		}
		lengths[replies[0].Tokens] = true
		if !slices.Equal(views[0].Products, first.Products) || replies[0].Slots != 2*64 {
			t.Errorf("an answer of %d tokens takes %d slots", replies[0].Tokens, replies[0].Slots)
		}
	}
	if len(lengths) < 2 {
		t.Errorf("the answers have only the lengths %v", lengths)
	}
}

func readerDoesNotSteerCalls(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	l := u.language(t, "tiny", client.LanguageOptions{})
	opts := client.ChatOptions{MaxTokens: 10}
	newDialogue(t, l).say(t, "a question", opts)
	all, _ := u.take()

	// The reader blocks until the last product has been requested.
	last, products := make(chan struct{}), 0
	u.set(func() {
		u.onCall = func(c productCall) {
			if products += count(c.vectors > 0); c.vectors > 0 && products == len(all) {
				close(last)
			}
		}
	})
	opts.OnText = func(string) { <-last }
	newDialogue(t, l).say(t, "a question", opts)
	u.take()

	var before, pieces int
	opts.Strict, opts.OnText = true, func(string) {
		got, _ := u.take()
		before, pieces = len(got), pieces+1
	}
	newDialogue(t, l).say(t, "a question", opts)
	after, preparations := u.take()
	if before != len(all) || pieces != 1 || len(after)+preparations > 0 {
		t.Errorf("a strict answer came in %d pieces, after %d of %d products", pieces, before, len(all))
	}
}

// editedHistoryTakesFullLength: the bytes of an answer that is not cached do not show.
func editedHistoryTakesFullLength(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	l := u.language(t, "tiny", client.LanguageOptions{})
	opts := client.ChatOptions{Strict: true, MaxTokens: 80}
	var slots []int
	for _, edited := range []string{"", strings.Repeat("long ", 30), strings.Repeat("long ", 15_000)} {
		d := newDialogue(t, l)
		d.say(t, "first", opts)
		d.messages[1].Content = edited
		reply := d.say(t, "second", opts)
		slots = append(slots, reply.Slots, language.CachedSlots(d.Chat))

		if reply.Truncated {
			continue
		}
		local := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{Local: true}))
		local.messages = d.messages[:2]
		if want := local.say(t, "second", opts); reply.Text != want.Text {
			t.Errorf("after an edit the answer is %q, want %q", reply.Text, want.Text)
		}
	}
	if !slices.Equal(slots[:2], slots[2:4]) || !slices.Equal(slots[:2], slots[4:]) {
		t.Errorf("slots %v", slots)
	}
	d := newDialogue(t, l)
	first := d.say(t, "first", opts)
	d.messages[1].Content += "\n"
	if reply := d.say(t, "second", opts); reply.Slots != first.Slots {
		t.Errorf("white space behind an answer misses the cache: %d slots", reply.Slots)
	}
}

func continuedAnswerIsTheSame(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	for _, local := range []bool{false, true} {
		l := u.language(t, "tiny", client.LanguageOptions{Local: local})
		whole, parts := newDialogue(t, l), newDialogue(t, l)
		opts := client.ChatOptions{MaxTokens: 12, Temperature: 1, Seed: 3}
		whole.say(t, "a question", opts)
		opts.MaxTokens = 6
		if !parts.say(t, "a question", opts).Cut {
			t.Fatal("the answer is not cut")
		}
		parts.more(t, opts)
		whole.say(t, "another", opts)
		parts.say(t, "another", opts)
		if !slices.Equal(parts.messages, whole.messages) {
			t.Errorf("continued: %q, at once: %q", parts.messages, whole.messages)
		}
		opts.Seed++
		if other := newDialogue(t, l).say(t, "a question", opts); strings.HasPrefix(
			whole.messages[1].Content, other.Text) {
			t.Errorf("another seed gives the same text, %q", other.Text)
		}
	}
}

func stopEndsTextNotWork(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	l := u.language(t, "tiny", client.LanguageOptions{})
	opts := client.ChatOptions{MaxTokens: 30, Temperature: 2, Seed: 5}
	text := newDialogue(t, l).say(t, "a question", opts).Text
	all, _ := u.take()
	opts.Stop = append(slices.Repeat([]string{"never"}, 19), text[10:14])
	stopped := newDialogue(t, l)
	reply := stopped.say(t, "a question", opts)
	if products, _ := u.take(); reply.Text != text[:10] || reply.Cut || !slices.Equal(products, all) {
		t.Errorf("%+v after %d products; want %q after %d", reply, len(products), text[:10], len(all))
	}

	local := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{Local: true}))
	if got := local.say(t, "a question", opts); got.Text != reply.Text || got.Cut ||
		got.Slots >= got.PromptTokens+opts.MaxTokens {
		t.Errorf("local: %+v, want %q with less work", got, reply.Text)
	}

	// The model does not see the tokens behind the stop.
	cut := newDialogue(t, l)
	opts.Stop, opts.MaxTokens = nil, 10
	cut.say(t, "a question", opts)
	if got, want := stopped.say(t, "next", opts), cut.say(t, "next", opts); got.Text != want.Text ||
		got.Slots != want.Slots || local.say(t, "next", opts).Text != want.Text {
		t.Errorf("after a stop: %+v, want %+v", got, want)
	}
}

func contextIsBounded(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	for _, local := range []bool{false, true} {
		d := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{Local: local}))
		_, err := d.try(t, strings.Repeat("long ", 2000), client.ChatOptions{})
		if products, _ := u.take(); !errors.Is(err, client.ErrContext) || len(products) > 0 {
			t.Errorf("local %t: %v after %d products", local, err, len(products))
		}
		for _, messages := range [][]client.Message{
			nil, {{Role: "tool"}}, {{Role: abi.RoleOpen}}, {{Role: abi.RoleAssistant, Content: "mine"}},
		} {
			_, err := d.Reply(t.Context(), messages, client.ChatOptions{})
			if !errors.Is(err, client.ErrUsage) {
				t.Errorf("%v: %v", messages, err)
			}
		}
		reply := d.say(t, strings.Repeat("long ", 780), client.ChatOptions{MaxTokens: 1000})
		if !reply.Cut || reply.Truncated || reply.PromptTokens+reply.Tokens != 2048 {
			t.Errorf("local %t: a full context gives %d slots, cut %t", local, reply.Slots, reply.Cut)
		}
		u.take()
	}
}

// masksAreNotWasted: the client prepares no more than its limits can use, uses what Warm prepared,
// and discards it when the clock jumps.
func masksAreNotWasted(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	l := u.language(t, "moody", client.LanguageOptions{})
	cost, err := l.Brain().LanguageCost()
	if err != nil {
		t.Fatal(err)
	}
	both := 2*cost.Products - 1 // the head needs no masks for the prompt
	opts := client.ChatOptions{MaxTokens: 64, Strict: true}
	newDialogue(t, l).say(t, "a question", opts)
	if _, preparations := u.take(); preparations != both {
		t.Errorf("%d preparations, want %d", preparations, both)
	}
	usage := l.Usage()
	if got, want := usage.Sent+usage.Received, 128*cost.TokenBytes; got > want || got < want/2 {
		t.Errorf("%d bytes of traffic; the estimate is %d", got, want)
	}
	for _, jump := range []bool{false, true} {
		l = u.language(t, "moody", client.LanguageOptions{})
		newDialogue(t, l).say(t, "a question", opts) // it leaves one mask of each matrix
		l.Warm()
		if err := l.WaitWarm(t.Context()); err != nil {
			t.Fatal(err)
		}
		u.take()
		if jump {
			l.JumpClock(1e10)
		}
		newDialogue(t, l).say(t, "a question", opts)
		if _, preparations := u.take(); preparations != both*count(jump) {
			t.Errorf("clock jumped %t: %d preparations after Warm", jump, preparations)
		}
	}
}
