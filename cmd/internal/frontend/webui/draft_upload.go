package webui

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime/multipart"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/library/extract"
)

const (
	// uploadBytesMax bounds the documents of one upload, and uploadFilesMax their number.
	uploadBytesMax = 256 << 20
	uploadFilesMax = 10_000
	// uploadBodyMax leaves room for the headers of the parts, in which a path is percent-encoded.
	uploadBodyMax = uploadBytesMax + uploadFilesMax*4*pathBytesMax

	pathBytesMax    = 1024
	pathDepthMax    = 32
	elementBytesMax = 255
)

// codeName is the code of an [extract.Unread] that could not be stored under its name.
const codeName = "name"

// errUploadSize is returned for an upload with too many files or bytes.
var errUploadSize = errors.New("the upload is too large")

// uploadLimits bound an upload. The page tells them to its script, which checks them first.
type uploadLimits struct {
	Files            int
	Bytes, FileBytes int64
}

// documentUpload is a set of documents in a private temporary directory.
type documentUpload struct {
	dir string
	// paths are those of all files, and skipped are the files that were not stored.
	paths   []string
	skipped []extract.Unread
}

// receiveDocuments stores the files of a form. A part's file name is a percent-encoded relative
// path. Its form name is "file", or one of [extract.Codes] if the browser sent no content. Unless
// there is an error, the caller must call remove.
func receiveDocuments(
	form *multipart.Reader, temp string, limits uploadLimits,
) (*documentUpload, error) {
	dir, err := os.MkdirTemp(temp, "cerberus-documents-")
	if err != nil {
		return nil, fmt.Errorf("store the documents: %w", err)
	}
	u := &documentUpload{dir: dir}
	if err := u.receive(form, limits); err != nil {
		return nil, errors.Join(fmt.Errorf("store the documents: %w", err), u.remove())
	}
	return u, nil
}

func (u *documentUpload) remove() error { return os.RemoveAll(u.dir) }

func (u *documentUpload) receive(form *multipart.Reader, limits uploadLimits) (err error) {
	root, err := os.OpenRoot(u.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	for count := 0; ; count++ {
		p, err := form.NextRawPart()
		switch {
		case err == io.EOF: //nolint:errorlint // a wrapped EOF means that the form was cut off
			return nil
		case err != nil:
			return err
		case count == limits.Files:
			return errUploadSize
		}
		written, err := u.store(root, p, min(limits.FileBytes, limits.Bytes))
		if err != nil {
			return err
		}
		if limits.Bytes -= written; limits.Bytes < 0 {
			return errUploadSize
		}
	}
}

// store writes a part to a file, or records why it is left out. It returns the bytes written, which
// are at most limit+1.
func (u *documentUpload) store(root *os.Root, p *multipart.Part, limit int64) (int64, error) {
	name, err := url.PathUnescape(p.FileName())
	if err != nil || !safePath(name) {
		u.skip(name, codeName)
		return 0, nil //nolint:nilerr // the other files are still read
	}
	u.paths = append(u.paths, name)
	if code := p.FormName(); slices.Contains(extract.Codes(), code) {
		u.skip(name, code)
		return 0, nil
	}
	f, err := createPrivate(root, name)
	if err != nil {
		u.skip(name, codeName)
		return 0, nil //nolint:nilerr // for example, two names differ only in case
	}
	written, err := io.Copy(f, io.LimitReader(p, limit+1))
	if err = errors.Join(err, f.Close()); err != nil || written <= limit {
		return written, err
	}
	u.skip(name, extract.CodeTooLarge)
	return written, root.Remove(name)
}

func (u *documentUpload) skip(name, code string) {
	u.skipped = append(u.skipped, extract.Unread{
		File: abi.Printable(name, pathBytesMax), Code: code,
	})
}

// createPrivate creates a new file and its directories, which only the user can read.
func createPrivate(root *os.Root, name string) (*os.File, error) {
	if err := root.MkdirAll(path.Dir(name), 0o700); err != nil {
		return nil, err
	}
	return root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
}

// safePath reports whether name is a plain relative path of bounded size. It must not be in .git,
// which can point the reader to rules outside the upload.
func safePath(name string) bool {
	elements := strings.Split(name, "/")
	invalid := func(e string) bool { return len(e) > elementBytesMax || strings.EqualFold(e, ".git") }
	return fs.ValidPath(name) && name != "." && filepath.IsLocal(name) &&
		len(name) <= pathBytesMax && len(elements) <= pathDepthMax &&
		!slices.ContainsFunc(elements, invalid) &&
		!strings.ContainsFunc(name, func(r rune) bool { return r == '\\' || unicode.IsControl(r) })
}

// folder returns the directory that holds all files, or "" if there is none.
func (u *documentUpload) folder() string {
	folder := ""
	for _, name := range u.paths {
		top, _, nested := strings.Cut(name, "/")
		if !nested || folder != "" && top != folder {
			return ""
		}
		folder = top
	}
	return folder
}

// libraryName suggests a name: that of the only folder or file, if it is valid.
func (u *documentUpload) libraryName() string {
	name := u.folder()
	if name == "" && len(u.paths) == 1 {
		name = strings.TrimSuffix(u.paths[0], path.Ext(u.paths[0]))
	}
	if !abi.ValidName(name) {
		return ""
	}
	return name
}
