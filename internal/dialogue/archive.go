package dialogue

import (
	"archive/zip"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

var (
	// media matches the names of attachments that cannot be a chat.
	media = lazyregexp.New(`\.(?i:jpe?g|png|webp|was|gif|heic|mp[34]|mov|3gp|m4a|aac|opus|ogg|` +
		`pdf|vcf|docx?|xlsx?|pptx?)$`)
	// numbered matches the name that an iPhone gives to an attachment.
	numbered = lazyregexp.New(`^\d{8}-`)
)

// Unzip returns the text of the chat in an export's archive, and warnings that name the other
// files that could be one. Only the text's size is limited. If the file is a workbook, or not an
// archive, Unzip returns nil and no error.
func Unzip(file io.ReaderAt, size, limit int64) (text []byte, warnings []string, err error) {
	archive, err := zip.NewReader(file, size)
	if err != nil || slices.ContainsFunc(archive.File, isWorkbookPart) {
		return nil, nil, nil //nolint:nilerr // The reader of workbooks describes the file.
	}

	var chat *zip.File
	var names []string
	for _, f := range archive.File {
		name := path.Base(f.Name)
		if strings.HasSuffix(f.Name, "/") || strings.HasPrefix(name, ".") || media.MatchString(name) {
			continue
		}

		names = append(names, f.Name)
		if strings.EqualFold(path.Ext(name), ".txt") && (chat == nil || rank(f) > rank(chat)) {
			chat = f
		}
	}
	if chat == nil {
		return nil, nil, &ingest.InputError{
			Text: "the archive has no chat in a .txt file: unpack it, and choose one of its files",
		}
	}

	if len(names) > 1 {
		i := slices.Index(names, chat.Name)
		warnings = append(warnings, fmt.Sprintf("only %.80q is read from the archive, and not %s; to "+
			"read another file, unpack it", chat.Name, ingest.List(slices.Delete(names, i, i+1))))
	}
	text, err = unpack(chat, limit)
	return text, warnings, err
}

func isWorkbookPart(f *zip.File) bool {
	name := strings.ToLower(f.Name)
	return name == "[content_types].xml" || name == "mimetype" ||
		strings.HasPrefix(name, "xl/") || strings.HasPrefix(name, `xl\`) || strings.HasSuffix(name, ".rels")
}

// rank is higher the more a file's name is like that of an export.
func rank(f *zip.File) int {
	switch name := path.Base(f.Name); {
	case name == "_chat.txt":
		return 2
	case strings.Contains(name, "WhatsApp") && !numbered.MatchString(name):
		return 1
	}
	return 0
}

func unpack(f *zip.File, limit int64) ([]byte, error) {
	damaged := func(err error) error {
		return &ingest.InputError{Text: fmt.Sprintf("%.80q in the archive is damaged or has a password "+
			"(%v): unpack it, or export the chat again", f.Name, err)}
	}

	content, err := f.Open()
	if err != nil {
		return nil, damaged(err)
	}
	defer func() { _ = content.Close() }()

	text, err := io.ReadAll(io.LimitReader(content, limit+1))
	if err != nil {
		return nil, damaged(err)
	}
	if int64(len(text)) > limit {
		return nil, &ingest.InputError{Code: ingest.CodeTooLarge, Text: fmt.Sprintf(
			"%.80q in the archive has more than %d MiB: unpack and split it", f.Name, limit>>20)}
	}
	return text, nil
}
