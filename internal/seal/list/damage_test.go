package list_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

func TestGarbledNamesAreNotAsked(t *testing.T) {
	h := &list.Header{Keys: []list.Column{{Name: "name", Rule: list.Name}}}
	for name, garbled := range map[string]bool{
		"JÃ¼rn GrÃ¶lÃŸner": true, "J?rn": true, "?mer": true, "O&#39;Drannell": true, "A &amp; B": true,
		"Mil\u043e Quessard": true, "NULL": true, "Å‚ukasz": true, "Oâ€™Neill": true,

		"Jürn Grölßner": false, "SÃO JOÃO": false, "A & B; C": false, "ООО Romashka": false,
		"Jennifer Null": false, "Null": false, "Nan": false, "ÅSA HYVÄ": false, "Why? Ltd": false,
	} {
		if _, err := h.Question(name); errors.Is(err, list.ErrKey) != garbled {
			t.Errorf("%q: got the error %v", name, err)
		}
	}
}
