package party

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func wantMention(t *testing.T, got any, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(got), text) {
			t.Errorf("%q is missing from: %v", text, got)
		}
	}
}

func testRepeats(t *testing.T, u *union) {
	first := u.open("first-round", nil)
	p := u.join(first, 3, nil)
	// A ballot of an older release has only the answers.
	old := &ballot{Study: abi.Digest{1}, Name: "old", Answers: map[string]string{"Rate": "1"}}
	must(t, p.store.changeBallot(t.Context(), old, func() {}))
	second := u.open("second-round", map[string]any{
		"columns":  []map[string]any{{"name": "rate", "question": "your hourly wage?", "cuts": []int{15}}},
		"analyses": []map[string]any{{"count": []string{"rate"}}},
	})
	o, err := p.Offer(t.Context(), second.Ref())
	must(t, err)
	wantMention(t, o.Consent, first.Ref()+", which also asks rate.", old.ref(),
		"Question rate: your hourly wage? [<15, >=15]", "cannot then join again")
	o, err = p.Offer(t.Context(), first.Ref())
	must(t, err)
	got := fmt.Sprint(o.Repeats)
	if strings.Contains(got, first.Ref()) || strings.Contains(got, "old") {
		t.Errorf("the first round repeats %s", got)
	}
	must(t, p.store.update(t.Context(), old.Study, func(f *Folder) error {
		return f.Remove(ballotFile)
	}))
	must(t, u.admin.Leave(t.Context(), first))
	must(t, u.admin.Leave(t.Context(), second))
}

func testMistakes(t *testing.T, u *union) {
	st, home, other := u.propose("mistakes", nil), u.newHome(), abi.Address{7}
	_, _, err := MemberKey(t.Context(), home, other)
	must(t, err)
	p, err := NewPerson(u.session(home, nil).Client, home)
	must(t, err)
	_, err = p.Offer(t.Context(), st.Ref())
	wantMention(t, err, other.String(), "`cerberus study key "+st.File.Issuer.String()+"`")

	// The issuer has the list, and no units.
	for fields, want := range map[string]string{
		`"where":{"Age":[0,99]},`: `no attribute "Age"`,
		`"where":{"age":[0,29]},`: "only 10 members",
		"":                        `set "most"`,
	} {
		file := strings.Replace(string(st.File.File()), `"most":30,`, fields, 1)
		_, err := u.issuer.Open(t.Context(), []byte(file))
		wantMention(t, err, want)
	}
	must(t, u.admin.Leave(t.Context(), st))
}
