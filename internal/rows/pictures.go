package rows

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/picture"
)

// SamplePicture is a small plain PGM file with a 3, for requests that are made up.
const SamplePicture = "P2 5 7 1 0 0 0 0 0 0 1 1 1 0 0 0 0 1 0 0 0 1 1 0 0 0 0 1 0 0 1 1 1 0 " +
	"0 0 0 0 0"

// ErrPicture is returned when a request has a picture that cannot be told or found.
var ErrPicture = errors.New("picture")

// Pictures makes the pictures in a request what the Brain takes, where its texts say that it takes
// any: a file that is one, or those in the fields of a document, as plain PGM or as the "data:"
// address that web pages have. A request without pictures stays as it is.
func Pictures(request []byte, m *abi.Manifest, texts *about.Section) ([]byte, error) {
	images := make(map[string]*about.Image)
	var field abi.Field
	for _, f := range m.Request {
		if image := texts.Image(f.Name); image != nil && f.Type == abi.FieldText {
			images[f.Name], field = image, f
		}
	}
	if len(images) == 0 {
		return request, nil
	}
	if !picture.Is(request) {
		text, err := ingest.Text(request)
		if err != nil {
			return nil, fmt.Errorf("%w; the Brain expects a PNG, JPEG or PGM image", err)
		}
		if strings.HasPrefix(strings.TrimSpace(text), "{") {
			return fieldPictures([]byte(text), m, images)
		}
		request = []byte(strings.TrimSpace(text))
	}
	if len(images) > 1 {
		return nil, fmt.Errorf("%w: the Brain has %d image fields, so an image alone is ambiguous: "+
			"send a JSON document", ErrPicture, len(images))
	}
	text, err := Picture(string(request), images[field.Name], field.MaxBytes)
	if err != nil {
		return nil, err
	}
	document, err := json.Marshal(map[string]string{field.Name: text})
	if err != nil {
		return nil, fmt.Errorf("write request: %w", err)
	}
	return document, nil
}

// fieldPictures changes the pictures in a document. What is wrong with it otherwise, is said by who
// reads it.
func fieldPictures(
	document []byte, m *abi.Manifest, images map[string]*about.Image,
) ([]byte, error) {
	members, invalid := ingest.ParseFields(document)
	fields, repeated := members.Map()
	if invalid != nil || repeated != nil {
		return document, nil //nolint:nilerr // who reads it says more
	}
	changed := false
	for name, image := range images {
		var text string
		if json.Unmarshal(fields[name], &text) != nil {
			continue
		}
		f, _ := m.Field(name)
		made, err := Picture(strings.TrimSpace(text), image, f.MaxBytes)
		if err != nil {
			return nil, err
		}
		if made == text {
			continue
		}
		if fields[name], err = json.Marshal(made); err != nil {
			return nil, fmt.Errorf("write request: %w", err)
		}
		changed = true
	}
	if !changed {
		return document, nil
	}
	out, err := json.Marshal(fields)
	if err != nil {
		return nil, fmt.Errorf("write request: %w", err)
	}
	return out, nil
}

// Picture makes a file, or an address that holds one, the picture that a field takes.
func Picture(file string, image *about.Image, bytesMax int) (string, error) {
	if rest, ok := strings.CutPrefix(file, "data:image/"); ok {
		_, code, _ := strings.Cut(rest, ";base64,")
		raw, err := base64.StdEncoding.DecodeString(code)
		if err != nil {
			return "", fmt.Errorf("%w: its data URL is invalid", ErrPicture)
		}
		file = string(raw)
	}
	return picture.Read([]byte(file), picture.Frame{
		Width: image.Width, Height: image.Height, Margin: image.Margin,
		Drawing: image.Ground != "", Light: image.Ground == about.GroundLight,
	}, bytesMax)
}
