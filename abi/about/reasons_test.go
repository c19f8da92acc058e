package about_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

func TestReasons(t *testing.T) {
	const stored = `{"about":1,"languages":{"en":{"title":"Risk"}},` +
		`"reasons":{"target":"points","low":true,"scale":"number","groups":["Debt"],"gain":96}}`
	m := &abi.Manifest{
		Params: abi.ParamsForest, Outputs: []abi.Output{
			{Name: "a"},
			{Name: "b"},
			{Name: "reason1", Length: 1},
		},
	}
	for _, edit := range [][2]string{
		{},
		{`"Debt"`, ``},
		{`"Debt"`, `"A","B"`},
		{`"Debt"`, `"A","B","C","D"`},
		{`Debt`, `\u001b[2J`},
		{`96`, `-96`},
		{`96`, `96,"fit_error":-1`},
		{`96`, `96,"fit_error":1e308`},
		{`"gain"`, `"fit_error":0.25,"gain"`},
		{`"gain"`, `"ordered":true,"gain"`},
		{`96`, `1e308`},
		{`number`, `\u0007`},
		{`points`, `\n`},
	} {
		text := []byte(strings.Replace(stored, edit[0], edit[1], 1))
		want := edit[0] == "" || edit[0] == `"gain"`
		s, err := about.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := about.ParseSource(text, m); s.Reasons.Valid(m) != want || (err == nil) != want {
			t.Errorf("%s: valid is %t, and the source gives %v", text, s.Reasons.Valid(m), err)
		}
	}
}
