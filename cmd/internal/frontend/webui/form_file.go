package webui

import (
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

const (
	// bytesOfCharacter is how many bytes a text file has for one byte of UTF-8 at most.
	bytesOfCharacter = 4
	// pictureBytesMax bounds an uploaded image.
	pictureBytesMax = 16 << 20
)

// filled holds the submitted values of a form.
type filled struct {
	text  map[string]string
	files map[string]*multipart.FileHeader
}

// readFilled reads a form's body. All of it stays in memory.
func readFilled(r *http.Request) (filled, error) {
	a := filled{text: make(map[string]string), files: make(map[string]*multipart.FileHeader)}
	if err := r.ParseMultipartForm(bodyBytesMax); err != nil &&
		!errors.Is(err, http.ErrNotMultipart) {
		return a, fmt.Errorf("read the form: %w", err)
	}
	for name, values := range r.PostForm {
		a.text[name] = values[0]
	}
	if r.MultipartForm == nil {
		return a, nil
	}
	for name, files := range r.MultipartForm.File {
		if files[0].Size > 0 {
			a.files[name] = files[0]
		}
	}
	return a, nil
}

// readValues reads a form that has no files. Unlike [readFilled], it takes more than the 1,000
// fields that net/http allows.
func readValues(r *http.Request) (map[string]string, error) {
	form, err := r.MultipartReader()
	if err != nil {
		return nil, fmt.Errorf("read the form: %w", err)
	}
	values := make(map[string]string)
	for {
		p, err := form.NextRawPart()
		if err == io.EOF { //nolint:errorlint // a wrapped EOF means that the form was cut off
			return values, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read the form: %w", err)
		}
		value, err := io.ReadAll(p)
		if err != nil {
			return nil, fmt.Errorf("read the form: %w", err)
		}
		values[p.FormName()] = string(value)
	}
}

// FileMax returns the field's upload limit in bytes.
func (e field) FileMax() int64 {
	if e.Kind == kindPicture {
		return pictureBytesMax
	}
	return int64(e.BytesMax+1) * bytesOfCharacter
}

// takeFile replaces a field's value with the content of an uploaded file or a drawing.
func (e *field) takeFile(say func(string, ...any) string, values filled) {
	file := values.files[e.Name+".file"]
	limit := e.FileMax()
	switch {
	case file != nil && file.Size > limit:
		e.Fault = say("large", size(limit))
		return
	case file != nil:
		raw, err := readFile(file)
		if err != nil {
			e.Fault = say("unread")
			return
		}
		e.Value = string(raw)
		if e.Kind == kindText {
			e.takeText(say, raw)
		}
	}
	if e.Kind == kindPicture && e.Value != "" {
		made, err := rows.Picture(e.Value, e.Image, e.BytesMax)
		if e.Value = made; err != nil {
			e.Fault = say(pictureFault(err))
		}
		return
	}
	e.Value = ingest.Normal(e.Value) // browsers send the line ends of Windows
}

// takeText replaces a field's value with the text of a file.
func (e *field) takeText(say func(string, ...any) string, raw []byte) {
	text, legacy, err := ingest.Decode(raw, "")
	e.Value = text

	invalid, _ := errors.AsType[*ingest.InputError](err)
	switch {
	case invalid != nil && invalid.Code == ingest.CodeEncoding:
		e.Fault = say("encoding")
	case text == "":
		e.Fault = say("binary")
	case legacy != "":
		e.Notice = say("legacy", legacy)
	}
}

// pictureFault returns the name of the form's text for an error of [rows.Picture].
func pictureFault(err error) string {
	if e, ok := errors.AsType[*ingest.InputError](err); ok &&
		(e.Code == ingest.CodeBlank || e.Code == ingest.CodeUnclear) {
		return e.Code
	}
	return "picture"
}

func readFile(file *multipart.FileHeader) (_ []byte, err error) {
	f, err := file.Open()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return io.ReadAll(f)
}
