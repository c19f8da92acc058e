package webui

import (
	"cmp"
	"errors"
	"strings"

	"github.com/cerberus-host/cerberus/client"
)

// refusal says why a row of a table is no request. The client's words are English and say most;
// other readers get those of the page.
func (s *Server) refusal(lang string, b schema, err error) string {
	if lang == languages[0] {
		return err.Error()
	}
	p, _ := errors.AsType[client.Problem](err)
	key := p.Values["field"]
	if _, part, found := strings.Cut(key, "."); found {
		key = part
	}
	in := b.About(lang).Inputs[key]
	label := cmp.Or(in.Label, key)
	switch {
	case p.Code == client.ProblemDeclined:
		return p.Values["reason"]
	case p.Code == client.ProblemRange:
		return s.words.text(lang, "table.range", label, s.newForm(lang, b, filled{}).hint(in))
	case p.Code == client.ProblemRequest && key != "":
		return s.words.text(lang, "table.field", label)
	}
	return s.words.text(lang, "table.no-request", err)
}
