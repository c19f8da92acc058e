package client_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

func TestLanguage(t *testing.T) {
	r := newLanguageRig(t, startNode(t))
	r.install(t, languagetest.Options{PartBytes: 10_000})
	r.install(t, languagetest.Options{
		Name: "judge", Task: abi.TaskClassify, Context: 128, Dense: true,
	})
	r.install(t, languagetest.Options{Name: "encoder", Task: abi.TaskEmbed})
	for name, test := range map[string]func(*testing.T, *languageRig){
		"ask": languageAnswersQuestions, "enrolment": enrolmentIsCheckedAndKept,
		"liar": liarShowsNoText, "hints": hintsAreKeptAndChecked,
		"retries": retriesAreBounded, "busy": busyMachineIsNoRefusal,
	} {
		t.Run(name, func(t *testing.T) { test(t, r) })
	}
}

func languageAnswersQuestions(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	judge, err := u.Open(t.Context(), "judge", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var calls [][]productCall
	for _, text := range []string{
		"a fine film", "a dull film", strings.Repeat("long ", 100), strings.Repeat("ACGT", 25),
	} {
		got, err := judge.Ask(t.Context(), []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		products, _ := u.take()
		calls = append(calls, products)
		want, err := judge.Plain(t.Context(), []byte(text))
		if err != nil || got.Answer.Label != want.Label ||
			!slices.Equal(got.Answer.Numbers, want.Numbers) ||
			got.Attestation.State != client.AttestationChecked || got.Truncated != (len(text) > 256) {
			t.Errorf("%.20s: %+v, want %+v, %v", text, got, want, err)
		}
	}
	_, err = judge.Ask(t.Context(), []byte("refuse this"))
	if products, _ := u.take(); err == nil || !slices.Equal(products, calls[0]) ||
		!slices.Equal(calls[0], calls[1]) {
		t.Errorf("%v; %d products, and %d and %d for texts of the same length", err, len(products),
			len(calls[0]), len(calls[1]))
	}
	if _, err = judge.Ask(t.Context(), []byte(strings.Repeat("inflate", 6))); err == nil {
		t.Error("a text that fits the context was truncated and answered")
	}
	if _, err := judge.Submit(t.Context(), []byte("later")); !errors.Is(err, client.ErrUsage) {
		t.Errorf("Submit: %v", err)
	}

	var vectors [][]float32
	for _, local := range []bool{false, true} {
		l := u.language(t, "encoder", client.LanguageOptions{Local: local})
		result, err := l.Ask(t.Context(), []byte("a sentence"))
		if err != nil {
			t.Fatal(err)
		}
		vectors = append(vectors, result.Vector)
		if _, err := l.NewChat(); !errors.Is(err, client.ErrUsage) {
			t.Errorf("NewChat: %v", err)
		}
	}
	if len(vectors[0]) == 0 || !slices.Equal(vectors[0], vectors[1]) {
		t.Errorf("hidden and local vectors: %v", vectors)
	}
	_, err = u.tryLanguage(t, "encoder", client.LanguageOptions{MemoryBytes: 1000})
	if !errors.Is(err, client.ErrRefused) {
		t.Errorf("beyond the memory limit: %v", err)
	}
}

func enrolmentIsCheckedAndKept(t *testing.T, r *languageRig) {
	t.Helper()
	dir := t.TempDir()
	store, err := client.NewDirStore(dir)
	if err != nil {
		t.Fatal(err)
	}
	u := r.talker(t, store)
	b, err := u.Open(t.Context(), "tiny", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	changeBlobs := func(r *http.Request) bool {
		return r.URL.Path == cerberusv1connect.BlobServiceReadBlobProcedure
	}
	u.set(func() { u.corrupt = changeBlobs })
	for _, local := range []bool{false, true} {
		_, err := b.Language(t.Context(), client.LanguageOptions{Local: local})
		if cost, _ := b.LanguageCost(); !errors.Is(err, client.ErrVerification) || cost.Enrolled {
			t.Fatalf("local %t, changed weights: %v, %+v", local, err, cost)
		}
	}
	opts := client.ChatOptions{MaxTokens: 3}
	answer := func(u *talker) string {
		return newDialogue(t, u.language(t, "tiny", client.LanguageOptions{})).say(t, "hello", opts).Text
	}
	want := answer(r.talker(t, store))
	if got := answer(u); got != want { // it would fail if it read the model again
		t.Errorf("with the stored enrolment: %q, want %q", got, want)
	}

	files, err := filepath.Glob(filepath.Join(dir, "cache", "language", "*", "*"))
	if err != nil || len(files) != 2 {
		t.Fatalf("files %v, %v", files, err)
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		data[len(data)/2] ^= 0x40
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := u.tryLanguage(t, "tiny", client.LanguageOptions{}); err == nil {
			t.Errorf("a corrupt %s was used", filepath.Base(file))
		}
		if got := answer(r.talker(t, store)); got != want {
			t.Errorf("after a corrupt %s: %q, want %q", filepath.Base(file), got, want)
		}
	}
	if err := os.Chmod(files[0], 0o644); err != nil || runtime.GOOS == "windows" {
		return
	}
	_, err = r.talker(t, store).tryLanguage(t, "tiny", client.LanguageOptions{})
	if !errors.Is(err, client.ErrStore) {
		t.Errorf("keys that others can read: %v", err)
	}
}

func liarShowsNoText(t *testing.T, r *languageRig) {
	t.Helper()
	opts := client.ChatOptions{MaxTokens: 20}
	u := r.talker(t, nil)
	want := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{})).say(t, "hello", opts).Text
	all, _ := u.take()
	for _, honest := range []int{0, len(all) / 2} {
		d, products, shown := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{})), 0, ""
		u.set(func() {
			u.onCall = func(c productCall) { products += count(c.vectors > 0) }
			u.corrupt = func(r *http.Request) bool { return isTalk(r) && products >= honest }
		})
		opts.OnText = func(s string) { shown += s }
		_, err := d.try(t, "hello", opts)
		if !errors.Is(err, client.ErrVerification) || !strings.Contains(err.Error(), r.urls) ||
			!strings.HasPrefix(want, shown) || len(shown) > len(want)/2 {
			t.Errorf("a lie after %d products: %v; %q was shown of %q", honest, err, shown, want)
		}
		u.set(func() { u.corrupt = nil })
		if _, err := d.try(t, "hello", opts); !errors.Is(err, client.ErrVerification) {
			t.Errorf("the liar was asked again: %v", err)
		}
	}
	if err := u.language(t, "tiny", client.LanguageOptions{}).AssignToLiar(); err == nil {
		t.Error("a node that lied while it loaded matrices got them")
	}
}

// retriesAreBounded: failed calls are paid too, so a node must not fail every product once.
func retriesAreBounded(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	d, products := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{})), 0
	u.set(func() {
		u.drop = func(c productCall) bool {
			products += count(c.vectors > 0)
			return c.vectors > 0 && products%2 == 0
		}
	})
	_, err := d.try(t, "hello", client.ChatOptions{MaxTokens: 20})
	if calls, _ := u.take(); !errors.Is(err, client.ErrUnreachable) || len(calls) > 30 {
		t.Errorf("%v after %d products", err, len(calls))
	}
	u.set(func() { u.drop = nil })
	d.say(t, "hello", client.ChatOptions{MaxTokens: 1}) // the node gets another chance
}

func hintsAreKeptAndChecked(t *testing.T, r *languageRig) {
	t.Helper()
	u := r.talker(t, nil)
	run := func() (string, int64) {
		l := u.language(t, "tiny", client.LanguageOptions{KeepHints: true})
		reply := newDialogue(t, l).say(t, "hello", client.ChatOptions{MaxTokens: 1})
		return reply.Text, l.Usage().Received
	}
	want, first := run()
	b, err := u.Open(t.Context(), "tiny", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	cost, _ := b.LanguageCost()
	if got, second := run(); got != want || first-second != cost.HintBytes {
		t.Errorf("%q after %d bytes, then %q after %d; hints have %d", want, first, got, second,
			cost.HintBytes)
	}
	names, _ := u.store.List("cache/language")
	name := names[slices.IndexFunc(names, func(n string) bool { return strings.Contains(n, "hints") })]
	hint, _ := u.store.Read(name)
	hint[100] ^= 1
	if err := u.store.Write(name, hint); err != nil {
		t.Fatal(err)
	}
	if got, _ := run(); got != want {
		t.Errorf("with a corrupt hint: %q, want %q", got, want)
	}

	// The node spoils one response, and is honest when it is asked for its hint.
	d, spoiled := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{KeepHints: true})), false
	u.set(func() {
		u.corrupt = func(r *http.Request) bool {
			first := isTalk(r) && !spoiled
			spoiled = spoiled || first
			return first
		}
	})
	_, err = d.try(t, "hello", client.ChatOptions{MaxTokens: 1})
	if !errors.Is(err, client.ErrVerification) || !strings.Contains(err.Error(), r.urls) {
		t.Errorf("after a spoiled preparation: %v", err)
	}
}

// TestChatSurvivesNodes: within one answer the first node lies and the second one dies.
func TestChatSurvivesNodes(t *testing.T) {
	c := hosttest.StartCluster(t, time.Now, 3, nil)
	leader := c.Leader(0)
	liar, victim := c.Others(leader)[0], c.Others(leader)[1]
	r := newLanguageRig(t, c.Node(liar), c.Node(victim), c.Node(leader))
	r.install(t, languagetest.Options{PartBytes: 10_000})
	u := r.talker(t, nil)
	opts := client.ChatOptions{MaxTokens: 40}
	local := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{Local: true}))
	l := u.language(t, "tiny", client.LanguageOptions{})
	hidden := newDialogue(t, l)

	hostOf := func(i int) string { return strings.TrimPrefix(c.Node(i).URL, "http://") }
	liarHost, victimHost := hostOf(liar), hostOf(victim)
	products, kill, killed := map[string]int{}, make(chan struct{}), make(chan struct{})
	u.set(func() {
		u.onCall = func(call productCall) {
			if products[call.host]++; call.host == victimHost && products[call.host] == 50 {
				close(kill)
				<-killed
			}
		}
		u.corrupt = func(r *http.Request) bool {
			return isTalk(r) && r.URL.Host == liarHost && products[liarHost] > 50
		}
	})
	type outcome struct {
		reply *client.ChatReply
		err   error
	}
	done := make(chan outcome, 1)
	go func() {
		reply, err := hidden.try(t, "hello", opts)
		done <- outcome{reply, err}
	}()
	select {
	case <-kill:
		c.Kill(victim)
		close(killed)
	case o := <-done:
		t.Fatalf("the answer ended before the second node had work: %v", o.err)
	}
	got, want := <-done, local.say(t, "hello", opts)
	if got.err != nil || got.reply.Text != want.Text {
		t.Fatalf("%+v, %v; want %q", got.reply, got.err, want.Text)
	}
	if got, want := hidden.say(t, "again", opts), local.say(t, "again", opts); got.Text != want.Text {
		t.Errorf("the next answer is %q, want %q", got.Text, want.Text)
	}
	if w := l.Usage().Warnings; len(w) != 2 || !strings.Contains(w[0], "wrong product") {
		t.Errorf("warnings %q", w)
	}
}

// TestModelIsSpreadOverNodes: no node has the memory for the whole model, and then too few are
// left.
func TestModelIsSpreadOverNodes(t *testing.T) {
	module, _ := languagetest.Build(t, languagetest.Options{})
	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		t.Fatal(err)
	}
	need := int64(0)
	for _, tensor := range manifest.Model.Tensors {
		if tensor.Type == abi.Rows8 && !strings.HasSuffix(tensor.Name, "table") {
			need += mask.Shape{Rows: tensor.Shape[0], Cols: tensor.Shape[1]}.NodeBytes()
		}
	}
	c := hosttest.StartCluster(t, time.Now, 2, func(_ int, o *host.Options) {
		o.Config.LanguageMemoryBytes = need * 3 / 4
	})
	r := newLanguageRig(t, c.Node(0), c.Node(1))
	r.install(t, languagetest.Options{})
	u, opts := r.talker(t, nil), client.ChatOptions{MaxTokens: 5}
	want := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{Local: true})).say(t, "hi", opts)
	got := newDialogue(t, u.language(t, "tiny", client.LanguageOptions{})).say(t, "hi", opts)
	products, _ := u.take()
	if got.Text != want.Text || products[0].host == products[len(products)-1].host {
		t.Errorf("%q, want %q; first and last call: %v, %v", got.Text, want.Text, products[0],
			products[len(products)-1])
	}

	r.urls = c.Node(0).URL // the spy does not reach the endpoints that the cluster lists
	_, err = r.talker(t, nil).tryLanguage(t, "tiny", client.LanguageOptions{})
	if !errors.Is(err, client.ErrRefused) ||
		!strings.Contains(err.Error(), "--language-memory-bytes") {
		t.Errorf("with one node: %v", err)
	}
}
