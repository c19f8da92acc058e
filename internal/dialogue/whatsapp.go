package dialogue

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/internal/english"
	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// The parts of a timestamp. Their order, their separators and the word between them depend on the
// phone's locale.
const (
	datePattern = `\p{Nd}{1,4}[./-] ?\p{Nd}{1,2}[./-] ?\p{Nd}{1,4}\.?`
	hourPattern = `\p{Nd}{1,2}(?:[:.]|\pZh\pZ)\p{Nd}{2}(?:[:.]\p{Nd}{2})?`
	timePattern = `(?:\pL{1,4}\pZ?)?` + hourPattern +
		`(?:\pZ?\pL[\pL.\pZ]{0,11}?|\pZin the (?:morning|afternoon|evening))?`
	stampPattern = `(` + datePattern + `[,،]? (?:\pL{1,4} )?` + timePattern + `|` +
		timePattern + `, ` + datePattern + `)`

	spelledDatePattern = `(?:\p{Nd}{1,2}\.?[ -]\pL{3,10}\.?,?[ -]\p{Nd}{2,4}|` +
		`\pL{3,10}\.? \p{Nd}{1,2},? \p{Nd}{4}|\p{Nd}{2,4}\pL ?\p{Nd}{1,2}\pL ?\p{Nd}{1,2}\pL)`
	anyDatePattern = `(?:` + datePattern + `|` + spelledDatePattern + `)`
	wordsPattern   = `[\pL\pM\pZ.,،'’]`
	// wordyStampPattern allows any words for the time of day, and so also matches some sentences.
	wordyStampPattern = `(` + anyDatePattern + wordsPattern + `{1,30}` + hourPattern + wordsPattern +
		`{0,30}?|` + hourPattern + wordsPattern + `{1,30}` + anyDatePattern + `)`
)

// systemMark precedes every text that WhatsApp itself writes on an iPhone. Keyboards and pasted
// texts have it too.
const systemMark = "\u200e"

const (
	// titleLinesMax is the number of lines that may precede an export's first message.
	titleLinesMax = 3
	// remarkWordsMax bounds a remark such as "image omitted" in any language.
	remarkWordsMax = 6
)

const extensionPattern = `\.(?i:jpe?g|png|webp|gif|heic|mp[34]|mov|m4a|aac|opus|ogg|pdf|vcf|docx?|` +
	`xlsx?|pptx?|txt|csv|zip)`

var (
	// stamp matches the start of a message from an iPhone or the web, or else from Android.
	stamp = lazyregexp.New(`^\p{Cf}*(?:\[` + stampPattern + `\] |` + stampPattern + ` [-–] )`)
	// wordyStamp is like stamp, and also takes the colon that old iPhones put after the time.
	wordyStamp = lazyregexp.New(`^\p{Cf}*(?:\[\p{Cf}*` + wordyStampPattern + `\] |` +
		wordyStampPattern + `(?: [-–]|:) )`)

	// edited matches the remark after an edited message, which an iPhone marks in any language.
	edited = lazyregexp.New(`(?:\x{200e}<[^<>:\n]{1,80}>|<This message was edited>)$`)
	// attached matches an iPhone's remark on an attachment: any in brackets, and the English ones.
	attached = lazyregexp.New(`\x{200e}(?:<[^<>\n]+>|[\w ]{1,20} omitted)$`)
	// bracketed matches "<Media omitted>" in any language, and the name of a document on an iPhone.
	bracketed = lazyregexp.New(`^(?:<[^<>\n]*\pL[^<>\n]*>|.+\.\w{2,4} •)$`)
	// documentName matches what precedes the remark on a document.
	documentName = lazyregexp.New(`^.+(?:` + extensionPattern + `|\.\w{2,7} • .*)$`)
	// attachedFile matches a first line such as "IMG-1.jpg (file attached)", which a caption may
	// follow.
	attachedFile = lazyregexp.New(`^\x{200e}*(?:([^\n]*` + extensionPattern + `) \([^()\n]+\)|` +
		`([^\n]*\.\w{2,7}) \(file attached\)|<Media omitted>)(?:\n|$)`)

	// phoneNotice matches the English notices of an iPhone, once their mark is known to be there.
	phoneNotice = lazyregexp.New(`end-to-end encrypted|[Ss]ecurity code|[Dd]isappearing messages|` +
		`\bTap to \w+|(?:created|changed|deleted|reset) (?:the |this )?(?:group|subject|settings)|` +
		`changed (?:their|his|her) phone number|joined (?:using|from) |pinned a message|now an admin|` +
		`no longer an admin|is a contact|business account|view once|(?:added|removed) you\b|` +
		`^You (?:added|removed|left|joined|blocked|unblocked|deleted|were added)\b|` +
		`^(?:Missed |Silenced )?(?:[Gg]roup )?(?:[Vv]oice|[Vv]ideo) call\b|^Waiting for this message|` +
		`^This message was deleted|^(?:EVENT|Location):`)
)

// whatsApp returns the messages of an export, or nil if the text is not one.
func (d *document) whatsApp() []entry {
	if d.find(startWhatsApp, 1+titleLinesMax) > titleLinesMax {
		return nil
	}

	// A notice has no speaker to tell it from a sentence, so its stamp must be like a message's.
	shapes := make(map[string]bool)
	for _, line := range d.lines {
		if m, n := startWhatsApp([]string{line}); n > 0 {
			shapes[shapeOf(m.Time)] = true
		}
	}
	entries := d.split(func(lines []string) (Message, int) {
		if m, n := startWhatsApp(lines); n > 0 {
			return m, n
		}
		if m, n := matchStamp(wordyStamp, lines[0]); n > 0 && shapes[shapeOf(m.Time)] {
			return m, n
		}
		return Message{}, 0
	})

	group := groupName(entries)
	for i := range entries {
		if entries[i].Kind == Written {
			d.classify(&entries[i].Message, group)
		}
	}

	d.checkJoined(entries, hasDate)
	d.checkNames(entries, doubtfulName, leadsToColon)
	d.checkPasted(entries)
	return entries
}

// checkPasted doubts the messages whose stamps come from another device than the first one.
func (d *document) checkPasted(entries []entry) {
	first := ""
	for _, e := range entries {
		if e.Time == "" {
			continue
		}

		notation := separators(e.Time)
		if strings.HasPrefix(visible(d.lines[e.Line-1]), "[") {
			notation += "["
		}

		first = cmp.Or(first, notation)
		if notation != first {
			d.doubt(pastedMessage, e.Line)
		}
	}
}

func startWhatsApp(lines []string) (Message, int) {
	if m, n := matchStamp(stamp, lines[0]); n > 0 {
		return m, n
	}
	if m, n := matchStamp(wordyStamp, lines[0]); m.Speaker != "" {
		return m, n
	}
	return Message{}, 0
}

func matchStamp(pattern *lazyregexp.Regexp, line string) (Message, int) {
	line = strings.ReplaceAll(line, "\u200f", "") // Arabic and Hebrew dates have these marks.
	groups := pattern.FindStringSubmatch(line)
	if groups == nil {
		return Message{}, 0
	}
	m := Message{Time: groups[1] + groups[2], Text: line[len(groups[0]):], Kind: System}

	// A system line has a colon only within quotation marks, as in the new name of a group.
	speaker, text, found := strings.Cut(m.Text+" ", ": ")
	if found && strings.Count(speaker, `"`)%2 == 0 &&
		strings.Count(speaker, "“") == strings.Count(speaker, "”")+strings.Count(speaker, "„") &&
		!strings.Contains(speaker, "„") {
		m.Speaker = strings.TrimLeft(visible(speaker), "~\u202f ") // The tilde marks a stranger.
		m.Text, m.Kind = strings.TrimSpace(text), Written
	}
	return m, 1
}

// shapeOf returns a timestamp without its digits.
func shapeOf(time string) string {
	return strings.Join(strings.FieldsFunc(time, unicode.IsDigit), "")
}

// separators returns the characters that stand alone between two numbers of a timestamp. Unlike its
// words, they do not change with the time of day.
func separators(time string) string {
	parts := strings.FieldsFunc(time, unicode.IsDigit)
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool {
		return len(part) > 1 || !strings.ContainsAny(part, "./-:")
	}), "")
}

// groupName returns the name under which an iPhone writes the notices of a group, or "". It is that
// of the first notice, and writes nothing else.
func groupName(entries []entry) string {
	name := entries[0].Speaker
	if !phoneNotice.MatchString(visible(entries[0].Text)) {
		return ""
	}
	for _, e := range entries {
		if e.Speaker == name && !strings.HasPrefix(e.Text, systemMark) {
			return ""
		}
	}
	return name
}

// classify reduces a message to the part that its speaker wrote, or else sets its kind.
func (d *document) classify(m *Message, group string) {
	// An iPhone puts the time in brackets or before a colon, and marks the line of an attachment.
	line := d.lines[m.Line-1]
	marked := strings.HasPrefix(line, systemMark)
	iPhone := strings.HasPrefix(visible(line), "[") || strings.HasPrefix(line, m.Time+":")
	own := ownWords(m.Text, marked)

	switch {
	case KindOf(m.Text) != Written:
		m.Kind = KindOf(m.Text)
	case own == "" && visible(m.Text) != "", bracketed.MatchString(own), KindOf(own) == Attachment:
		m.Kind = Attachment
	case iPhone && !marked && strings.HasPrefix(m.Text, systemMark) && d.isNotice(m, group):
		m.Speaker, m.Kind = "", System
	default:
		m.Text = own
	}
}

// isNotice reports whether an iPhone wrote a text that begins with its mark. Only the English
// notices are known, so any other decision is a guess.
func (d *document) isNotice(m *Message, group string) bool {
	text := visible(m.Text)
	switch {
	case m.Speaker == group, phoneNotice.MatchString(text), isAbout(text, m.Speaker):
		return true
	case english.CountWords(text).Foreign():
		d.doubt(markedNotice, m.Line)
		return true
	}

	d.doubt(markedMessage, m.Line)
	return false
}

// isAbout reports whether a text is like "Ben left" or "Ann added Ben", for the name Ben.
func isAbout(text, name string) bool {
	text = strings.NewReplacer("~\u202f", "", "~ ", "").Replace(strings.TrimSuffix(text, "."))
	return strings.HasPrefix(text, name+" ") || strings.HasSuffix(text, " added "+name) ||
		strings.HasSuffix(text, " removed "+name)
}

// ownWords removes WhatsApp's remarks and the names of files from a message.
func ownWords(text string, marked bool) string {
	text = strings.TrimSpace(edited.ReplaceAllString(text, ""))
	if file := attachedFile.FindStringSubmatch(text); file != nil {
		// Android repeats the name of a document in place of a caption.
		return visible(strings.TrimPrefix(text[len(file[0]):], file[1]+file[2]))
	}

	caption := attached.ReplaceAllString(text, "")
	if at := strings.LastIndex(text, systemMark); caption == text && marked && at >= 0 {
		// The remark is in another language, unless its words are all English.
		if words := english.CountWords(text[at:]); words.Other > 0 && words.Words <= remarkWordsMax {
			caption = text[:at]
		}
	}

	if caption != text && documentName.MatchString(visible(caption)) {
		return ""
	}
	return visible(caption)
}
