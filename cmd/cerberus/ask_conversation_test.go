package main

import (
	"bytes"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// startShipped starts a node that proves the shipped Brains.
func startShipped(t *testing.T) *devNode {
	t.Helper()
	n := launch(t, nil, "dev", "--listen", "127.0.0.1:0", "--data-dir",
		filepath.Join(t.TempDir(), "node"), "--setup-dir="+developmentSetup(t))
	if err := n.await(); err != nil {
		n.stop(t)
		t.Fatalf("start node: %v\n%s", err, n.log)
	}
	return n
}

func TestShippedScripts(t *testing.T) { runScripts(t, "shipped", startShipped(t)) }

// TestConversationAgreesWithPlaintext compares 500 proven answers with the plaintext model's.
func TestConversationAgreesWithPlaintext(t *testing.T) {
	slowtest.Only(t)
	data, err := os.ReadFile("../../../shared/data/emotions/dev.tsv")
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip("GoEmotions is not there")
	}
	if err != nil {
		t.Fatal(err)
	}
	var chat bytes.Buffer
	for _, line := range strings.Split(string(data), "\n")[:500] {
		text, _, _ := strings.Cut(line, "\t")
		chat.WriteString("Ann: " + text + "\n")
	}

	c, err := client.New(client.Config{Node: startShipped(t).URL})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	brain, err := c.Open(t.Context(), "emotion", client.OpenOptions{AllowDevelopmentSetup: true})
	if err != nil {
		t.Fatal(err)
	}
	table, err := brain.ReadRows(&chat, client.RowOptions{Together: true})
	if err != nil || table.Len() != 500 {
		t.Fatalf("the conversation is not read whole: %v", err)
	}

	worst, scored := 0.0, 0
	stream := table.Stream()
	stream.OnAnswers = func(answers []client.RowAnswer) error {
		for _, a := range answers {
			plain, err := brain.Plain(t.Context(), a.Row.Request)
			if (err == nil) != (a.Err == nil) {
				t.Errorf("line %d: %v, but %v in plaintext", a.Row.Line, a.Err, err)
			} else if err == nil {
				worst = max(worst, shareOfStatedError(t, a.Result, plain))
				scored++
			}
		}
		return nil
	}
	if err := brain.AskStream(t.Context(), stream); err != nil {
		t.Fatal(err)
	}

	t.Logf("%d messages were scored, within %.2f of their stated error", scored, worst)
	if scored < 490 || worst > 1 {
		t.Fail()
	}
}

// shareOfStatedError returns the largest error of an answer's log-odds, divided by the stated one.
func shareOfStatedError(t *testing.T, r *client.Result, plain client.Answer) float64 {
	t.Helper()
	if r.Attestation.State != client.AttestationVerified ||
		r.Answer.Label != plain.Label && r.Precision.Label == client.LabelSettled {
		t.Errorf("got %s (%s), want a proof of %s", r.Answer.Label, r.Attestation, plain.Label)
	}

	logOdds := func(a client.Answer, label string) float64 {
		p, _ := a.Get(label)
		neutral, _ := a.Get("neutral")
		return math.Log(p / neutral)
	}
	worst := 0.0
	for _, n := range plain.Numbers[1:] { // The first is the confidence.
		worst = max(worst, math.Abs(logOdds(r.Answer, n.Name)-logOdds(plain, n.Name)))
	}
	return worst / r.Precision.Scores
}
