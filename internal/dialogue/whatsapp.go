package dialogue

import (
	"regexp"
	"slices"
	"strings"
)

// The parts of a timestamp. Their order, their separators and the word between them depend on the
// phone's locale.
const (
	datePattern = `\p{Nd}{1,4}[./-] ?\p{Nd}{1,2}[./-] ?\p{Nd}{1,4}\.?`
	timePattern = `(?:\pL{1,4}\pZ?)?\p{Nd}{1,2}(?:[:.]|\pZh\pZ)\p{Nd}{2}(?:[:.]\p{Nd}{2})?` +
		`(?:\pZ?\pL[\pL.\pZ]{0,11}?)?`
	stampPattern = `(` + datePattern + `[,،]? (?:\pL{1,4} )?` + timePattern + `|` +
		timePattern + `, ` + datePattern + `)`
)

// systemMark precedes every text that WhatsApp itself writes on an iPhone.
const systemMark = "\u200e"

// titleLinesMax is the number of lines that may precede an export's first message.
const titleLinesMax = 3

var (
	// stamp matches the start of a message from an iPhone or the web, or else from Android.
	stamp = regexp.MustCompile(`^\x{200e}*(?:\[` + stampPattern + `\] |` + stampPattern +
		` [-–] )`)
	// suffix matches the remarks that follow an edited message or a caption.
	suffix = regexp.MustCompile(`(?:\x{200e}[^\n]{1,80}|<This message was edited>)$`)
	// bracketed matches "<Media omitted>" in any language, and the name of a document on an iPhone.
	bracketed = regexp.MustCompile(`^(?:<[^<>\n]*\pL[^<>\n]*>|.+\.\w{2,4} •)$`)
	// attachedFile matches a first line such as "IMG-1.jpg (file attached)", which a caption may
	// follow.
	attachedFile = regexp.MustCompile(`^\x{200e}?[^\n]*\.(?i:jpe?g|png|webp|gif|mp[34]|m4a|opus|ogg|` +
		`pdf|vcf|docx?|xlsx?|pptx?|zip) \([^()\n]+\)(?:\n|$)`)
)

// parseWhatsApp returns the messages of an export, or nil if the lines are not one.
func parseWhatsApp(lines []string) []Message {
	begins := func(line string) bool {
		_, ok := startWhatsApp(line)
		return ok
	}
	if !slices.ContainsFunc(lines[:min(len(lines), 1+titleLinesMax)], begins) {
		return nil
	}

	messages := collect(lines, startWhatsApp)
	for i := range messages {
		m := &messages[i]
		if m.Kind == Written {
			classify(m, strings.HasPrefix(lines[m.Line-1], systemMark))
		}
		m.Text = visible(m.Text)
	}
	return messages
}

func startWhatsApp(line string) (Message, bool) {
	line = strings.ReplaceAll(line, "\u200f", "") // Arabic and Hebrew dates have these marks.
	match := stamp.FindStringSubmatch(line)
	if match == nil {
		return Message{}, false
	}
	m := Message{Time: match[1] + match[2], Text: line[len(match[0]):], Kind: System}

	// A system line has a colon only within quotation marks, as in the new name of a group.
	speaker, text, found := strings.Cut(m.Text+" ", ": ")
	if found && strings.Count(speaker, `"`)%2 == 0 &&
		strings.Count(speaker, "“") == strings.Count(speaker, "”")+strings.Count(speaker, "„") &&
		!strings.Contains(speaker, "„") {
		m.Speaker = strings.TrimLeft(visible(speaker), "~\u202f ") // The tilde marks a stranger.
		m.Text, m.Kind = strings.TrimSpace(text), Written
	}
	return m, true
}

// classify reduces a message to the part that its speaker wrote, or else sets its kind. An iPhone
// marks the line of an attachment.
func classify(m *Message, marked bool) {
	own := attachedFile.ReplaceAllString(m.Text, "")
	own = visible(suffix.ReplaceAllString(own, ""))

	switch {
	case KindOf(m.Text) != Written:
		m.Kind = KindOf(m.Text)
	case strings.HasPrefix(m.Text, systemMark) && !marked:
		m.Speaker, m.Kind = "", System // The name is that of the group.
	case own == "" && m.Text != "", bracketed.MatchString(own), KindOf(own) == Attachment:
		m.Kind = Attachment
	default:
		m.Text = own
	}
}
