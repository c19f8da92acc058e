package about

import (
	"maps"
	"slices"
)

const (
	// imageSideMax bounds the width and the height of a picture that a Brain takes.
	imageSideMax = 1024
	// GroundDark says that light strokes are on a dark ground.
	GroundDark = "dark"
	// GroundLight says that dark strokes are on a light ground.
	GroundLight = "light"
)

// Image describes the images that a text field accepts. The Brain receives each as text: a plain
// PGM file, which begins with "P2", of this width and height. Clients convert the user's image
// files to it.
type Image struct {
	Width  int `json:"width"`
	Height int `json:"height"`
	// Ground tells that the field takes a drawing or something written, and on what: clients find
	// it in the picture, cut it out and bring it to the middle. Empty means that all of the picture
	// counts.
	Ground string `json:"ground,omitempty"`
	// Margin is how many pixels stay free on each side of what is drawn.
	Margin int `json:"margin,omitempty"`
}

// problem says what is wrong with an image; empty if nothing is.
func (i Image) problem() string {
	switch {
	case i.Width < 1 || i.Height < 1 || i.Width > imageSideMax || i.Height > imageSideMax:
		return "width and height must be 1 to 1024"
	case i.Ground != "" && i.Ground != GroundDark && i.Ground != GroundLight:
		return "ground must be \"dark\" or \"light\", or omitted"
	case i.Margin < 0 || i.Margin > 0 && i.Ground == "":
		return "margin must be 0 or more, and requires a ground"
	case 2*i.Margin >= min(i.Width, i.Height):
		return "margin leaves no room"
	}
	return ""
}

// Image returns what a field takes for a picture, nil if it takes none. It holds in every
// language, though one alone says it: English is asked first, then the others by their tags. A nil
// Section has no pictures.
func (s *Section) Image(field string) *Image {
	if s == nil {
		return nil
	}
	for _, tag := range append([]string{fallback}, slices.Sorted(maps.Keys(s.Languages))...) {
		if image := s.Languages[tag].Inputs[field].Image; image != nil {
			return image
		}
	}
	return nil
}

// image returns a reader of what a text field takes for a picture.
func (p *source) image(to **Image, known input) func(path string) error {
	return func(path string) error {
		var i Image
		err := p.fields(path, members{
			"width": p.count(&i.Width), "height": p.count(&i.Height), "margin": p.count(&i.Margin),
			"ground": p.string(&i.Ground, NameBytesMax),
		})
		switch {
		case err != nil:
			return err
		case known.textBytes == 0:
			return p.errorf("%s: only a text field accepts an image", path)
		case i.problem() != "":
			return p.errorf("%s: %s", path, i.problem())
		case 2*i.Width*i.Height > known.textBytes:
			return p.errorf("%s: the field's max_bytes is too small for the image, which takes 2 to 4 "+
				"bytes per pixel",
				path)
		}
		*to = &i
		return nil
	}
}

// count returns a reader of a whole number.
func (p *source) count(to *int) func(path string) error {
	return func(path string) error {
		token, err := p.token()
		if err != nil {
			return err
		}
		v, ok := token.(float64)
		if !ok || v != float64(int32(v)) {
			return p.errorf("%s must be an integer", path)
		}
		*to = int(v)
		return nil
	}
}
