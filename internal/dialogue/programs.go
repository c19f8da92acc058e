package dialogue

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// leadLinesMax bounds the lines before the first message of a form, as when a copy begins within
// a message.
const leadLinesMax = 50

const dayNamePattern = `(?:(?:To|Yester|Mon|Tues|Wednes|Thurs|Fri|Satur|Sun)day|Heute|Gestern)`

// dayPattern is a time that a program shows to people, after a day such as "Yesterday at".
const dayPattern = `(?:(?:(?:` + dayNamePattern + `|` +
	`\p{Lu}\pL{2,8} \d{1,2}(?:st|nd|rd|th)?(?:, \d{4})?) (?:at |um )?)?` + clockPattern + `(?: Uhr)?)`

// The first lines of messages. Their groups are named as the fields of a [Message].
var (
	captionHeading = lazyregexp.New(`^\[(?P<speaker>.+)\] +(?P<time>\d\d?:\d\d:\d\d) *$`)
	teamsHeading   = lazyregexp.New(`^\[(?P<time>(?:\d{1,2}/\d{1,2} )?` + dayPattern + `)\] ` +
		`(?P<speaker>\p{Lu}[^\s:]*(?: [\p{Lu}(][^\s:]*){0,5}) *$`)
	telegramHeading = lazyregexp.New(`^(?P<speaker>\S.{0,79}), \[(?P<time>[^\[\]]{6,20}` +
		clockPattern + `)\]:? *$`)
	discordHeading = lazyregexp.New(`^(?P<speaker>\S.{0,79}) — (?P<time>` + dayPattern + `) *$`)
	ircMessage     = lazyregexp.New(`^(?:\[?(?P<time>` + clockPattern + `)\]?\s+)?` +
		`<[ @+%~&]?(?P<speaker>[\w\[\]|^-]{1,32})>\s(?P<text>.*)$`)
	lineMessage = lazyregexp.New(`^(?P<time>\pL{0,2}` + clockPattern + `)\t` +
		`(?P<speaker>[^\t]{0,80})\t(?P<text>.*)$`)
)

var (
	// ircEvent matches an action or a notice of IRC.
	ircEvent = lazyregexp.New(`^(?:\[?(?P<time>` + clockPattern + `)\]?\s+)?` +
		`(?P<text>(?:\*+|-!-|-->|<--|-{2,3}|={3})\s.*)$`)
	// lineEvent matches the date that LINE puts above each day.
	lineEvent = lazyregexp.New(`^(?P<text>(?:\pL+, )?` + datePattern + `(?: ?\(?\pL+\)?)?)$`)
	// lineAttachment matches what LINE writes for an attachment, such as "[Sticker]".
	lineAttachment = lazyregexp.New(`^\[[\pL ]{1,20}\]$`)
)

// A form is the way in which one program begins its messages.
type form struct {
	program string
	start   starter
	// title, if not empty, begins every text of this form.
	title string
	// distinct reports that no line of a transcript has this form.
	distinct bool
	// finish separates the speakers' words from the program's. If it is nil, only speakers are known
	// to be right.
	finish func(d *document, entries []entry) []entry
}

func forms() []form {
	return []form{
		{program: "Zoom", start: startZoom, distinct: true, finish: (*document).finishZoomChat},
		{program: "Zoom", start: above(captionHeading), finish: (*document).finishZoom},
		{program: "Slack", start: startSlack, finish: (*document).finishSlack},
		{program: "Teams", start: above(teamsHeading)},
		{program: "Telegram", start: above(telegramHeading), distinct: true},
		{program: "Discord", start: above(discordHeading)},
		{program: "IRC", start: either(ircMessage, ircEvent)},
		{program: "LINE", start: startLINE, title: "[LINE]", distinct: true},
	}
}

// program returns the messages of a text in one of the forms, or nil.
func (d *document) program() []entry {
	for _, f := range forms() {
		if !d.hasForm(f) {
			continue
		}

		entries := d.split(f.start)
		if f.finish != nil {
			entries = f.finish(d, entries)
		} else {
			d.doubt("this is read as a chat from " + f.program + ", whose quotations, reactions and " +
				"notices may be scored as messages; check the speakers and their texts")
		}

		// A program has one form, so "Name: text" is text. It is in doubt if the name is that of a
		// speaker, or if the form is one that a transcript could be mixed with.
		speakers := make(map[string]bool)
		for i := range entries {
			speakers[entries[i].Speaker] = true
			setKind(&entries[i].Message)
		}
		d.checkJoined(entries, func(lines []string) bool {
			name, _, found := strings.Cut(lines[0], ": ")
			named := speakers[name] || !f.distinct && isProperName(name)
			return found && named || resemblesHeader(lines)
		})
		return entries
	}
	return nil
}

// hasForm reports whether the text has a form. A chat that is quoted in another does not count, nor
// does a title above a transcript.
func (d *document) hasForm(f form) bool {
	if f.title != "" {
		return strings.HasPrefix(d.lines[0], f.title) && d.count(f.start) > 0
	}

	named := func(lines []string) (Message, int) {
		m, n := f.start(lines)
		if m.Speaker == "" {
			return m, 0
		}
		return m, n
	}
	rival := func(lines []string) (Message, int) {
		if _, n := named(lines); n > 0 {
			return Message{}, 0
		}
		if m, n := startWhatsApp(lines); n > 0 && m.Speaker != "" {
			return m, n
		}
		return startTurn(lines)
	}

	first := d.find(named, leadLinesMax)
	return first < leadLinesMax && d.find(rival, first) == first && d.isConversation(f.start) &&
		(f.distinct || d.count(named) >= d.count(rival))
}

// match returns the message that a pattern finds in a line. One without a speaker is a notice.
func match(pattern *lazyregexp.Regexp, line string) (Message, int) {
	groups := pattern.FindStringSubmatch(line)
	if groups == nil {
		return Message{}, 0
	}
	group := func(name string) string {
		if i := pattern.SubexpIndex(name); i >= 0 {
			return groups[i]
		}
		return ""
	}

	m := Message{Time: group("time"), Speaker: visible(group("speaker")), Text: group("text")}
	if m.Speaker == "" {
		m.Kind = System
	}
	return m, 1
}

// either returns the starter for lines that match one of the patterns.
func either(patterns ...*lazyregexp.Regexp) starter {
	return func(lines []string) (Message, int) {
		for _, pattern := range patterns {
			if m, n := match(pattern, lines[0]); n > 0 {
				return m, n
			}
		}
		return Message{}, 0
	}
}

// above returns the starter for a line with a name and a time, above the text of its message.
func above(heading *lazyregexp.Regexp) starter {
	return func(lines []string) (Message, int) {
		if !strings.Contains(lines[0], ":") || !slices.ContainsFunc(lines[1:min(len(lines), 3)], filled) {
			return Message{}, 0
		}
		return match(heading, lines[0])
	}
}

func filled(line string) bool { return !blank(line) }

func startLINE(lines []string) (Message, int) {
	m, n := either(lineMessage, lineEvent)(lines)
	if m.Kind == Written && lineAttachment.MatchString(m.Text) {
		m.Kind = Attachment
	}
	return m, n
}

// setKind sets the kind of a message that is not known to be anything but text.
func setKind(m *Message) {
	if m.Kind == Written {
		m.Kind = KindOf(m.Text)
	}
}
