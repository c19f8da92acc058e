package ingest

import (
	"bytes"
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
)

const (
	// sampleBytes is how much of a file, from its first non-ASCII byte, decides its encoding.
	sampleBytes = 64 << 10
	// oddShareMax is the largest share of unlikely characters, among those outside ASCII, with which
	// an encoding is accepted.
	oddShareMax = 0.2
	// kanaShareMin is the least share of kana that tells EUC-JP from its Chinese and Korean relatives.
	kanaShareMin = 0.1
	// latinRunMax is the longest run of different non-ASCII characters that is usual in Western text.
	latinRunMax = 3
)

// Decode is [Text] for files that may be in a legacy encoding. A file with a byte order mark, or in
// valid UTF-8, is always read as such. Any other is read in the encoding called name; if name is
// empty, Decode detects Windows-1252, Shift_JIS, EUC-JP, ISO-2022-JP and UTF-16, and rejects a file
// that is plausible in none of them. legacy is the name of the encoding that was used, for a notice
// to the user, or empty if the file identified its encoding.
func Decode(raw []byte, name string) (text, legacy string, err error) {
	text, legacy, err = toUTF8(raw, name)
	return Normal(text), legacy, err
}

// toUTF8 is [Decode] without [Normal].
func toUTF8(raw []byte, name string) (text, legacy string, err error) {
	if err := CheckEncoding(name); err != nil {
		return "", "", err
	}
	unicodeText := utf8.Valid(raw) && bytes.IndexByte(raw, 0) < 0 && !isISO2022(raw)
	if unicodeText || hasMark(raw) || kindOf(raw) != "" {
		text, err = decode(raw)
		return text, "", err
	}
	if legacy = cmp.Or(name, detect(raw)); legacy == "" {
		if bytes.IndexByte(raw, 0) >= 0 {
			text, err = decode(raw)
			return text, "", err
		}
		return "", "", Coded(CodeEncoding, At(string(raw), int64(invalidAt(string(raw))),
			"a character is not UTF-8, and the encoding cannot be detected: save the file as UTF-8 (in "+
				"a spreadsheet: \"CSV UTF-8\"), or name its encoding with --encoding"))
	}
	text = decodeAs(raw, legacy)
	if at := strings.IndexAny(text, "\x00\ufffd"); at >= 0 {
		return "", "", Coded(CodeEncoding, At(text, int64(at), "a character is not valid in %s: save "+
			"the file as UTF-8, or name another encoding with --encoding", legacy))
	}
	return text, legacy, nil
}

// CheckEncoding returns an error unless name is empty or an encoding that [Decode] knows.
func CheckEncoding(name string) error {
	if name != "" && encodingOf(name) == nil {
		return Coded(CodeEncoding, inputError("unknown encoding %.40q: use a name such as "+
			"windows-1252, shift_jis, gbk or utf-16le", name))
	}
	return nil
}

// encodingOf returns the encoding with a WHATWG or IANA name or a Windows code page, or nil.
func encodingOf(name string) encoding.Encoding {
	name = strings.ToLower(strings.TrimSpace(name))
	name = cmp.Or(map[string]string{
		"cp932": "shift_jis", "shiftjis": "shift_jis", "cp936": "gbk", "cp949": "euc-kr",
		"cp950": "big5", "utf16": "utf-16le", "latin-1": "latin1", "macroman": "macintosh",
	}[name], name)
	e, err := htmlindex.Get(name)
	if err != nil {
		e, err = ianaindex.IANA.Encoding(name)
	}
	if err != nil || e == encoding.Replacement {
		return nil
	}
	return e
}

// decodeAs decodes raw in a known encoding, with U+FFFD for each invalid sequence.
func decodeAs(raw []byte, name string) string {
	text, err := encodingOf(name).NewDecoder().Bytes(raw)
	if err != nil {
		return string(text) + "\ufffd"
	}
	return string(text)
}

func hasMark(raw []byte) bool {
	return bytes.HasPrefix(raw, []byte(mark)) || markedWide(raw) != nil
}

// isISO2022 reports whether raw is ASCII with the escape sequence that switches to kanji.
func isISO2022(raw []byte) bool {
	return bytes.Contains(raw, []byte("\x1b$B")) && bytes.IndexFunc(raw, notASCII) < 0
}

func notASCII(r rune) bool { return r >= utf8.RuneSelf }

// detect returns the encoding in which raw is most plausible, or "" if there is none.
func detect(raw []byte) string {
	switch {
	case bytes.IndexByte(raw, 0) >= 0:
		return detectUTF16(raw)
	case isISO2022(raw):
		return "ISO-2022-JP"
	}
	sample := raw[max(0, bytes.IndexFunc(raw, notASCII)-1):]
	if len(sample) > sampleBytes {
		// No encoding that is detected has a byte below '0' inside a character.
		end := bytes.LastIndexFunc(sample[:sampleBytes], func(r rune) bool { return r < '0' })
		sample = sample[:cmp.Or(max(end, 0), sampleBytes)]
	}
	if mostlyUTF8(sample) {
		return ""
	}
	best, least := "", oddShareMax
	for _, c := range []struct {
		name     string
		oddShare func([]rune) float64
	}{{"Windows-1252", oddWestern}, {"EUC-JP", oddEUC}, {"Shift_JIS", oddJapanese}} {
		text := strings.TrimSuffix(decodeAs(sample, c.name), "\ufffd") // the sample may be cut
		if !strings.ContainsFunc(text, notASCII) || strings.ContainsFunc(text, isInvalid) {
			continue
		}
		if len(raw) <= sampleBytes && strings.Contains(decodeAs(raw, c.name), "\ufffd") {
			continue
		}
		if share := c.oddShare([]rune(" " + text + " ")); share <= least {
			best, least = c.name, share
		}
	}
	return best
}

// isInvalid reports whether r shows that a decoding is wrong, or that the file is binary.
func isInvalid(r rune) bool {
	return r == utf8.RuneError || unicode.IsControl(r) && !strings.ContainsRune("\t\n\v\f\r\x1a", r)
}

// detectUTF16 recognises UTF-16 without a byte order mark by the zero bytes of ASCII characters.
func detectUTF16(raw []byte) string {
	sample := raw[:min(len(raw), sampleBytes)&^1]
	var zeros [2]int
	for i, b := range sample {
		if b == 0 {
			zeros[i%2]++
		}
	}
	name := "UTF-16LE"
	if zeros[0] > zeros[1] {
		name = "UTF-16BE"
	}
	most, fewest := max(zeros[0], zeros[1]), min(zeros[0], zeros[1])
	if len(raw)%2 != 0 || most < 2 || 10*most < len(sample) || 4*fewest > most ||
		strings.ContainsFunc(strings.TrimSuffix(decodeAs(sample, name), "\ufffd"), isInvalid) {
		return ""
	}
	return name
}

// mostlyUTF8 reports whether a text is UTF-8 that is damaged, or mixed with another encoding.
// Reading it in a legacy encoding would garble its valid characters. A few sequences of Japanese
// encodings are valid by chance.
func mostlyUTF8(raw []byte) bool {
	valid, invalid := 0, 0
	for len(raw) > 0 {
		r, size := utf8.DecodeRune(raw)
		if size > 1 {
			valid++
		} else if r == utf8.RuneError {
			invalid++
		}
		raw = raw[size:]
	}
	return valid > invalid
}

// share returns the share of the non-ASCII characters of text for which is returns true. text must
// begin and end with an ASCII character and have another one.
func share(text []rune, is func(i int) bool) float64 {
	all, found := 0, 0
	for i, r := range text {
		if notASCII(r) {
			all++
			if is(i) {
				found++
			}
		}
	}
	return float64(found) / float64(all)
}

// oddWestern returns the share of characters that are unlikely in a Western European text.
func oddWestern(text []rune) float64 {
	return share(text, func(i int) bool {
		before, r, after := text[i-1], text[i], text[i+1]
		inWord := unicode.IsLetter(before) && unicode.IsLetter(after)
		switch {
		case strings.ContainsRune("ƒ†‡ˆ‰¤¦¨¬¯¸˜", r), inLongRun(text, i):
			return true
		case r == 'Ã' || r == 'Â': // the first byte of a character in UTF-8
			return notASCII(after) && !unicode.IsLetter(after)
		case unicode.IsUpper(r):
			return unicode.IsLower(before)
		case unicode.IsLetter(r):
			return false
		case r == '’' || r == '”':
			return unicode.IsLetter(after) && !unicode.IsLetter(before) && !unicode.IsDigit(before)
		}
		return inWord && !strings.ContainsRune("–—…´·\u00a0\u00ad", r)
	})
}

// inLongRun reports whether text[i] is among more different non-ASCII characters in a row than
// Western words have.
func inLongRun(text []rune, i int) bool {
	length := 1
	for _, step := range []int{-1, 1} {
		for k := i + step; notASCII(text[k]) && text[k] != text[k-step]; k += step {
			if length++; length > latinRunMax {
				return true
			}
		}
	}
	return false
}

// oddJapanese returns the share of characters that are unlikely in a Japanese text. Western letters
// and quotes become single kanji inside of words, and other scripts become half-width katakana and
// rare kanji.
func oddJapanese(text []rune) float64 {
	encoder := encodingOf("shift_jis").NewEncoder()
	common := func(i int) bool { // punctuation, kana, and the kanji of JIS level 1
		b, err := encoder.String(string(text[i]))
		return err == nil && len(b) == 2 && b[0] <= 0x98
	}
	latin := func(r rune) bool { return !notASCII(r) && unicode.IsLetter(r) }
	anyCommon := share(text, common) > 0
	return share(text, func(i int) bool {
		before, r, after := text[i-1], text[i], text[i+1]
		alone := !notASCII(before) && !notASCII(after)
		if r >= '｡' && r <= 'ﾟ' {
			return alone || !anyCommon
		}
		return !common(i) && !anyCommon || alone && (latin(before) || latin(after))
	})
}

// oddEUC is [oddJapanese] for EUC-JP, in which Chinese and Korean files decode to kanji too.
func oddEUC(text []rune) float64 {
	if share(text, func(i int) bool { return text[i] >= 'ぁ' && text[i] <= 'ヶ' }) < kanaShareMin {
		return 1
	}
	return oddJapanese(text)
}
