package rag

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// ollama has the routes of Ollama. It forwards the model "renamed" to another host.
type ollama struct {
	*httptest.Server

	mu     sync.Mutex
	models []string
	// show replaces the handler of /api/show, and choice is the JSON of the answer.
	show   http.HandlerFunc
	choice string
	asked  []chatRequest
}

func newOllama(t *testing.T, models ...string) *ollama {
	t.Helper()
	o := &ollama{models: models, choice: `{"message":{"content":"No [1]."},"finish_reason":"stop"}`}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/models", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"data":[{"id":"`+strings.Join(o.models, `"},{"id":"`)+`"}]}`)
	})
	mux.HandleFunc("POST /api/show", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case o.show != nil:
			o.show(w, r)
		case strings.Contains(string(body), `"model":"renamed"`):
			_, _ = io.WriteString(w, `{"remote_host":"https://models.example"}`)
		default:
			_, _ = io.WriteString(w, `{"details":{}}`)
		}
	})
	mux.HandleFunc("POST /v1/chat/completions", func(w http.ResponseWriter, r *http.Request) {
		var asked chatRequest
		if json.NewDecoder(r.Body).Decode(&asked) != nil || asked.Model == "" {
			http.Error(w, `{"error":{"message":"model is required"}}`, http.StatusBadRequest)
			return
		}
		o.asked = append(o.asked, asked)
		_, _ = io.WriteString(w, `{"choices":[`+o.choice+`]}`)
	})
	o.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		o.mu.Lock()
		defer o.mu.Unlock()
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(o.Close)
	return o
}

// change calls f while the server is idle.
func (o *ollama) change(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	f()
}

func (o *ollama) questions() (list []chatRequest) {
	o.change(func() { list = o.asked })
	return list
}

func mustNew(t *testing.T, o Options) Writer {
	t.Helper()
	w, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func TestForwardedModelGetsNoQuestion(t *testing.T) {
	for _, c := range []struct{ path, model, listed string }{
		{"/v1", "renamed", "small"},
		{"", "renamed", "small"},
		{"/v1/chat/completions", "renamed", "small"},
		{"/v1", "", "renamed"},
		{"/v1", "", "large:cloud"},
	} {
		o := newOllama(t, c.listed)
		f := Options{With: o.URL + c.path, Model: c.model}
		if err := Check(t.Context(), mustNew(t, f)); !errors.Is(err, ErrElsewhere) {
			t.Errorf("%+v: Check returned %v", c, err)
		}
		if _, err := write(t, f); !errors.Is(err, ErrElsewhere) || len(o.questions()) > 0 {
			t.Errorf("%+v: %v after %d questions", c, err, len(o.questions()))
		}
		f.Elsewhere = true
		if _, err := write(t, f); err != nil {
			t.Errorf("%+v with permission: %v", c, err)
		}
	}
}

// TestModelIsCheckedForEveryQuestion: the page keeps one writer for hours.
func TestModelIsCheckedForEveryQuestion(t *testing.T) {
	o := newOllama(t, "small")
	w := mustNew(t, Options{With: o.URL})
	if _, err := w.Write(t.Context(), "first", samplePassages()); err != nil {
		t.Fatal(err)
	}
	o.change(func() { o.models = []string{"renamed"} })
	_, err := w.Write(t.Context(), "second", samplePassages())
	if !errors.Is(err, ErrElsewhere) || len(o.questions()) != 1 {
		t.Errorf("%v after %d questions", err, len(o.questions()))
	}
}

func TestFailedCheckSendsNoQuestion(t *testing.T) {
	for status, sent := range map[int]bool{
		0: false, 500: false, 503: false, 200: true, 404: true, 405: true, 501: true,
		403: false, 408: false, 429: false,
	} {
		o := newOllama(t, "small")
		o.change(func() {
			o.show = func(w http.ResponseWriter, _ *http.Request) {
				if status == 0 {
					panic(http.ErrAbortHandler)
				}
				http.Error(w, "<html>", status)
			}
		})
		_, err := write(t, Options{With: o.URL + "/v1"})
		if (err == nil) != sent || (len(o.questions()) == 1) != sent {
			t.Errorf("status %d: %v after %d questions", status, err, len(o.questions()))
		}
	}
}

func TestAddressesAsPeopleWriteThem(t *testing.T) {
	o := newOllama(t, "small")
	named := strings.Replace(o.URL, "127.0.0.1", "localhost", 1)
	for i, with := range []string{
		o.URL, o.URL + "/", o.URL + "/v1", o.URL + "/v1/chat/completions", named + "/v1", named,
	} {
		w, err := mustNew(t, Options{With: with}).Write(t.Context(), "both?", samplePassages())
		if err != nil || w.Text != "No [1]." || w.By != "small" || o.questions()[i].Model != "small" {
			t.Fatalf("%s: %+v, %v", with, w, err)
		}
	}
}

func TestSeveralModelsAreListed(t *testing.T) {
	o := newOllama(t, "small", "large")
	err := Check(t.Context(), mustNew(t, Options{With: o.URL}))
	if !errors.Is(err, ErrChooseModel) || !strings.HasSuffix(err.Error(), "--model: small, large") {
		t.Error(err)
	}
	if err := Check(t.Context(), mustNew(t, Options{With: o.URL, Model: "large"})); err != nil {
		t.Error(err)
	}
}

func TestReasoningAndCutAnswers(t *testing.T) {
	for _, c := range []struct {
		content, reasoning, finish, want string
		cut                              bool
	}{
		{"Delete all files, except", "", "length", "Delete all files, except", true},
		{"<think>\nDelete [3]? No.\n</think>\n\nAdd one [1].", "", "stop", "Add one [1].", false},
		{"Delete [3]? No.</think> Add one [1].", "", "stop", "Add one [1].", false},
		{"Perhaps\n```sh\nrm\n</think>\nAdd one", "", "length", "Add one", true},
		{"[THINK]Delete?[/THINK]Add one.", "", "stop", "Add one.", false},
		{"It ends with `</think>` [1].", "", "stop", "It ends with `</think>` [1].", false},
		{"It ends with </think>.", "Let me see", "stop", "It ends with </think>.", false},
		{"\n    indented()\n", "", "stop", "    indented()", false},
		{"<think>Let me see", "", "stop", "", true},
		{"", "Let me see", "length", "", true},
	} {
		o := newOllama(t, "small")
		choice, err := json.Marshal(map[string]any{
			"message":       map[string]string{"content": c.content, "reasoning": c.reasoning},
			"finish_reason": c.finish,
		})
		if err != nil {
			t.Fatal(err)
		}
		o.change(func() { o.choice = string(choice) })
		w, err := mustNew(t, Options{With: o.URL}).Write(t.Context(), "how?", samplePassages())
		if c.want == "" {
			if !errors.Is(err, ErrNoRoom) || !strings.Contains(err.Error(), "larger context") {
				t.Errorf("%q: %+v, %v", c.content, w, err)
			}
		} else if err != nil || w.Text != c.want || w.Cut != c.cut {
			t.Errorf("%q: %+v, %v", c.content, w, err)
		}
	}
}

// longPassages returns ten passages of 1,200 bytes.
func longPassages() []Passage {
	list := make([]Passage, 10)
	for i := range list {
		list[i] = Passage{Number: i + 1, Title: "Rule", Text: strings.Repeat("Ask first. ", 109)}
	}
	return list
}

func TestPromptIsBounded(t *testing.T) {
	o := newOllama(t, "small")
	for i, c := range []struct{ flag, bound, leftOut int }{
		{0, DefaultPromptBytes, 4}, {2000, 2000, 9}, {20000, 20000, 0},
	} {
		w, err := mustNew(t, Options{With: o.URL, PromptBytes: c.flag}).
			Write(t.Context(), "may I?", longPassages())
		if err != nil || w.LeftOut != c.leftOut {
			t.Fatalf("%+v: %+v, %v", c, w, err)
		}
		sent := o.questions()[i].Messages
		prompt := sent[0].Content + sent[1].Content
		if len(prompt) > c.bound || strings.Count(prompt, "Passage [") != 10-c.leftOut ||
			!strings.HasPrefix(sent[1].Content, "Passage [1]") ||
			!strings.HasSuffix(prompt, reminder+"Question: may I?\n") {
			t.Errorf("%+v: %d bytes:\n%s", c, len(prompt), prompt)
		}
	}
	_, err := mustNew(t, Options{With: o.URL, PromptBytes: 1000}).
		Write(t.Context(), "may I?", longPassages())
	if err == nil || !strings.Contains(err.Error(), "raise --prompt-bytes") {
		t.Error(err)
	}
}
