package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const updateGuide = "docs/score/update.md"

// needPrograms skips a test unless the programs are installed.
func needPrograms(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("the page needs %s", program)
		}
	}
}

// between returns the text after the first start, up to the next end.
func between(t *testing.T, text, start, end string) string {
	t.Helper()
	_, rest, started := strings.Cut(text, start)
	inner, _, ended := strings.Cut(rest, end)
	if !started || !ended {
		t.Fatalf("there is no text between %q and %q", start, end)
	}
	return inner
}

// The guide's comparison reports a difference only if the stated errors cannot explain it.
func TestUpdateGuideComparison(t *testing.T) {
	needPrograms(t, "jq")
	filter := between(t, repositoryText(t, updateGuide), "<<'END'\n", "\nEND\n")

	result := func(label string, settled bool, score float64) string {
		return fmt.Sprintf(`{"label": %q, "labelSettled": %t, "scores": {"p": %g}, `+
			`"statedErrors": {"p": 0.01}}`, label, settled, score)
	}
	old := result("yes", true, 0.7)
	rows := []struct{ old, next, want string }{
		{old, result("yes", true, 0.715), "same"},
		{old, result("yes", true, 0.725), "other score"},
		{old, result("no", true, 0.3), "other label"},
		{old, result("no", false, 0.499), "unsettled label"},
		{`{"label": "yes"}`, old, "unsettled label"},
		{old, `{"error": {"code": "declined"}}`, "failed"},
		{`{"scores": {"p": 9}}`, `{"scores": {"p": 9}}`, "same"},
		{`{"scores": {"p": 9}}`, `{"scores": {"p": 9.001}}`, "other score"},
		{`{"scores": {"p": 9}}`, `{"scores": {"p": 9, "q": 0}}`, "other score"},
	}

	var olds, nexts []string
	all := ""
	for _, row := range rows {
		olds, nexts = append(olds, row.old), append(nexts, row.next)
		all += row.want + "\n"
	}
	reply := func(results ...string) string {
		return `{"results": [` + strings.Join(results, ",") + "]}"
	}

	const refusal = `{"code": "unavailable"}`
	for replies, want := range map[string]string{
		reply(olds...) + reply(nexts...): all,
		reply(old, old) + refusal:        "failed\nfailed\n",
		refusal + refusal:                "failed\n",
		reply(old):                       "failed\n",
	} {
		jq := exec.CommandContext(t.Context(), "jq", "-rs", filter)
		jq.Stdin = strings.NewReader(replies)
		if got, err := jq.CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", replies, got, err, want)
		}
	}
}

// TestUpdateGuide follows the guide on three nodes, and kills their leader. Callers keep asking
// both servers and nginx, and each answer must be that of a version which its route allows.
func TestUpdateGuide(t *testing.T) {
	slowtest.Only(t)
	needPrograms(t, "bash", "curl", "jq", "nginx", "openssl")

	t.Run("public", func(t *testing.T) { newRollout(t, false).follow() })
	t.Run("sealed", func(t *testing.T) {
		r := newRollout(t, true)
		r.follow()
		r.certify()
	})
}

// follow goes through a trial that is rolled back, and a second release that stays.
func (r *rollout) follow() {
	old := r.serve(r.old, "$OLD")
	front := r.startNginx()
	r.awaitAnswers(old, front)

	r.importVersion(r.next)
	r.author("release")
	next := r.serve(r.next, "$NEW")
	r.awaitAnswers(old, next, front)

	r.route(front, "2. Shadow the calls", r.old)
	r.restartLeader(func() { r.awaitAnswers(old, next, front) })
	r.compare(next)

	r.route(front, "4. Send a share to the new version", r.old, r.next)
	r.await("a canary's answer", func() bool { return front.answersOf(r.next) > 0 })
	r.route(front, "5. Switch", r.next)
	r.route(front, "6. Roll back", r.old)

	r.await("the use of the kept version", func() bool {
		return r.keptInUse.MatchString(r.author("see the use"))
	})

	r.author("or roll back")
	r.awaitAnswers(old, next, front)
	next.stop()
	r.author("retire the new version")
	if r.sealed {
		r.shell("vendor", "cerberus seal remove risk-1")
	}
	r.awaitAnswers(old, front)

	r.author("release")
	r.await("the return of the new version", next.answers)
	next.start()
	r.route(front, "5. Switch", r.next)
	old.stop()
	r.author("retire the old version")
	r.await("the end of the old version", func() bool { return !old.answers() })
	r.awaitAnswers(next, front)

	next.stop()
	front.stop()
	r.write("request.json", old.last.request)
	r.write("reply.json", old.last.reply)
	for _, c := range []*caller{old, next, front} {
		r.t.Logf("%s gave %d answers, the slowest after %s", c.url, c.total(), c.slowest)
	}
}

// compare checks the guide's comparison against the plain answers to the logged calls.
func (r *rollout) compare(next *caller) {
	got := make(map[string]int)
	calls := 0
	for line := range strings.Lines(r.shell("buyer", r.block("3. Compare the answers", "sh"))) {
		var count int
		_, err := fmt.Sscan(line, &count)
		r.check(err)
		got[strings.Join(strings.Fields(line)[1:], " ")] = count
		calls += count
	}

	// The log has grown since the comparison read it.
	logged := r.loggedCalls()
	want := make(map[string]int)
	for _, call := range logged[:calls] {
		i := slices.IndexFunc(r.biopsies, func(b biopsy) bool { return b.request == call.Body })
		if b := r.biopsies[i]; r.old.label(b) == r.next.label(b) {
			want["other score"]++
		} else {
			want["other label"]++
		}
	}
	if len(want) != 2 || !maps.Equal(got, want) {
		r.t.Errorf("the comparison counts %v, want %v", got, want)
	}

	// The comparison did not repeat this call, so only the shadow can have stored its reply.
	r.await("a further call", func() bool { return len(r.loggedCalls()) > calls })
	call := r.loggedCalls()[calls]
	_, header, err := next.post(call.Key, call.Body)
	if err != nil || header.Get("Idempotent-Replayed") != "true" {
		r.t.Errorf("the new server has no stored reply for a shadowed call: %v, %v", header, err)
	}
}

// certify has the vendor prove a quote of the retired version, with nothing but its home.
func (r *rollout) certify() {
	r.shell("buyer", `cerberus seal challenge "risk@$OLD" request.json reply.json --row 1 --yes`)

	for _, n := range r.nodes {
		n.stop(r.t)
	}
	for _, imported := range []string{"risk", "risk.wasm", "risk.model"} {
		r.check(os.RemoveAll(r.dir + "/" + imported))
	}
	r.shell("vendor", "cerberus seal prove risk.request --yes")

	verdict := r.shell("buyer",
		"cerberus verify risk.certificate --rows request.json --scores reply.json")
	if !strings.HasPrefix(verdict, "1 of 1 certified rows match risk, version 1.0.0") {
		r.t.Errorf("the verdict is %s", verdict)
	}
}
