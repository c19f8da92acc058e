package client_test

import (
	"reflect"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

func TestResultNamesWhatTheClientComputed(t *testing.T) {
	t.Parallel()
	want := &about.ClientOnly{Label: true}
	section := &about.Section{About: about.Version, ClientOnly: []about.ClientOnly{*want}}

	node := square(t)
	node.Install(2, orPanic(section.Attach(guest(t, hosttest.SquareManifest("local"), honest()))))
	u := newUser(t, node.URL)

	for name, want := range map[string]*about.ClientOnly{"local": want, "square": nil} {
		b := u.open(t, name)
		for source, got := range map[string]*about.ClientOnly{
			"the Brain":         b.ClientOnly(),
			"its description":   orPanic(u.Describe(t.Context(), name)).ClientOnly(),
			"an answer":         orPanic(b.Ask(t.Context(), []byte("text"))).ClientOnly,
			"a row":             orPanic(askTable(t.Context(), b, "")).ClientOnly,
			"a detached answer": orPanic(askDetached(t.Context(), u, b)).ClientOnly,
		} {
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %s has %+v, want %+v", name, source, got, want)
			}
		}
	}
}
