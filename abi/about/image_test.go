package about_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
)

// TestImages: what a field takes for a picture holds in every language, and a mistake is refused
// when the Brain is built.
func TestImages(t *testing.T) {
	m := manifest(t)
	m.Request[1].MaxBytes = 200
	section := func(image string) (*about.Section, error) {
		return about.ParseSource([]byte(`{"about":1,"languages":{"en":{"title":"T"},
			"de":{"inputs":{"note":{"image":`+image+`}}}}}`), m)
	}
	s, err := section(`{"width":10,"height":8,"ground":"dark","margin":2}`)
	if err != nil {
		t.Fatal(err)
	}
	want := about.Image{Width: 10, Height: 8, Ground: about.GroundDark, Margin: 2}
	if got := s.Image("note"); got == nil || *got != want {
		t.Errorf("read %+v", got)
	}
	if got := s.Words("ja", m).Inputs["note"].Image; got == nil || *got != want {
		t.Errorf("in another language: %+v", got)
	}
	if got := s.Image("exam"); got != nil {
		t.Errorf("an enum takes %+v", got)
	}
	if got := (*about.Section)(nil).Image("note"); got != nil {
		t.Errorf("no section: %+v", got)
	}
	for image, problem := range map[string]string{
		`{"width":10}`:                                       "width and height must be 1 to 1024",
		`{"width":10.5,"height":10}`:                         "must be an integer",
		`{"width":1e300,"height":10}`:                        "must be an integer",
		`{"width":10,"height":11}`:                           "max_bytes is too small",
		`{"width":9,"height":9,"ground":"grey"}`:             `ground must be "dark" or "light"`,
		`{"width":9,"height":9,"margin":1}`:                  "requires a ground",
		`{"width":9,"height":9,"margin":5,"ground":"light"}`: "leaves no room",
		`{"width":9,"height":9,"colour":true}`:               `unknown member "colour"`,
	} {
		if _, err := section(image); !errors.Is(err, about.ErrSource) ||
			!strings.Contains(err.Error(), problem) {
			t.Errorf("%s: %v", image, err)
		}
	}
	damaged, err := about.Parse([]byte(
		`{"about":1,"languages":{"en":{"inputs":{"note":{"image":{"width":-1,"height":9}}}}}}`))
	if err != nil || damaged.Image("note") != nil {
		t.Errorf("damaged: %+v, %v", damaged, err)
	}
}
