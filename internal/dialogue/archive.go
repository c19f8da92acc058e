package dialogue

import (
	"archive/zip"
	"bytes"
	"io"
	"path"
	"strings"
)

// Unzip returns the text file in the archive of a chat export, or nil if raw is no such archive or
// the text has more than limit bytes. Further text files may be attachments, so it prefers one with
// the name that WhatsApp gives.
func Unzip(raw []byte, limit int64) []byte {
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return nil
	}

	var chat *zip.File
	for _, f := range archive.File {
		name := path.Base(f.Name)
		if path.Ext(name) != ".txt" || strings.HasPrefix(name, ".") {
			continue
		}
		if chat == nil || name == "_chat.txt" || strings.Contains(name, "WhatsApp") {
			chat = f
		}
	}
	if chat == nil {
		return nil
	}

	content, err := chat.Open()
	if err != nil {
		return nil
	}
	defer func() { _ = content.Close() }()

	text, err := io.ReadAll(io.LimitReader(content, limit+1))
	if err != nil || int64(len(text)) > limit {
		return nil
	}
	return text
}
