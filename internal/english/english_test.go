package english_test

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/english"
	"github.com/cerberus-host/cerberus/plugins"
)

func TestForeign(t *testing.T) {
	for _, text := range []string{
		"Estoy cansado, no quiero salir", "no me gusta nada", "Die Katze ist in der Küche", "Je suis si content",
		"Non so come stai", "Ik ben zo moe", "Мне очень грустно, ok", "今日は本当に疲れました ok", "qwfp zxcv",
	} {
		if !english.CountWords(text).Foreign() {
			t.Errorf("%q is taken for English", text)
		}
	}

	for _, text := range []string{
		"ok", "no", "me too", "lol idk tbh", "omg u r sooo late 😂", "I'm gonna die", "Thanks Siobhan!",
		"see https://ejemplo.es/una/de/las/dos @xq_zed", "we had crème brûlée in Aix", "❤️", "",
	} {
		if english.CountWords(text).Foreign() {
			t.Errorf("%q is taken for another language", text)
		}
	}
}

// text is a request whose text fields all have the same value.
type text string

func (text) Number(_, _ string) (float64, bool) { return 0, false }

func (t text) Text(string) (string, bool) { return string(t), true }

func TestShippedBrainsGiveNotice(t *testing.T) {
	brains, err := plugins.Shipped()
	if err != nil {
		t.Fatal(err)
	}

	for _, b := range brains {
		m, err := abi.ModuleManifest(b.Module)
		if err != nil {
			t.Fatal(err)
		}
		reviews := b.Name == "sentiment" || b.Name == "sentiment-large"

		for request, want := range map[text]bool{
			"Qué día tan malo, no me gusta": reviews || b.Name == "emotion",
			"10 ... 😂":                      reviews,
			"what a dull day":               false,
		} {
			if got := slices.Contains(new(about.Section).Notices(m, request), english.Notice); got != want {
				t.Errorf("%s, %q: notice is %t", b.Name, request, got)
			}
		}
	}
}

func TestTally(t *testing.T) {
	var tally english.Tally
	if tally.Unreliable() {
		t.Error("no answers are unreliable")
	}

	tally.Add([]string{english.Notice})
	for answers := 2; answers <= 6; answers++ {
		tally.Add([]string{"another notice"})
		if tally.Unreliable() != (answers <= 5) {
			t.Errorf("%+v: unreliable is %t", tally, tally.Unreliable())
		}
	}
}
