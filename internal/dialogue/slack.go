package dialogue

import (
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// slackTimePattern is the time of a message, or its age.
const slackTimePattern = `(?P<time>` + dayPattern +
	`|(?:< ?)?\d+ (?:minute|hour|day|month|year)s? ago|Just now)`

var (
	// slackHeading matches the line with a name and a time that Slack puts above a message.
	slackHeading = lazyregexp.New(`^(?P<speaker>[^\s:][^:\t]{0,59}?)(?: ?:[\w+-]+:)?` +
		`(?:\pZ\pZ+|\t| \[)\[?` + slackTimePattern + `\]? *$`)
	// slackTime matches the time below a name, which is indented, after a status or a badge.
	slackTime = lazyregexp.New(`^(?::[\w+-]+:|APP)?[\pZ\t]+` + slackTimePattern + `\pZ*$`)
	// slackFlushTime matches that line without its indentation.
	slackFlushTime = lazyregexp.New(`^` + slackTimePattern + `\pZ*$`)
	// slackBadge matches a status or a badge on a line between the name and the time.
	slackBadge = lazyregexp.New(`^(?::[\w+-]+:|APP|WORKFLOW)\pZ*$`)
	// slackSequel matches the time above a further message of the same speaker.
	slackSequel = lazyregexp.New(`^\[?(` + clockPattern + `)\]?\pZ*$`)
	// properName matches a name that no one would take for a message.
	properName = lazyregexp.New(`^\p{Lu}[\pL'’-]*(?: \p{Lu}[\pL'’-]*){0,3}\pZ*$`)

	// slackFooter matches the last lines of a message if they are Slack's: reactions with their
	// counts, the link to a thread, the name of a picture, or the divider of the next day.
	slackFooter = lazyregexp.New(`(?:\n+(?:(?::[\w+-]+:)+\pZ*\n\d{1,4}|` +
		`\d+ repl(?:y|ies)(?:Last reply.*)?|Last reply .*|.{0,30}View thread|\(edited\)|` +
		`(?:image|Screenshot[^\n]*)\.(?:png|jpe?g)|Today|Yesterday|New|` +
		`\pL+day, \pL+ \d{1,2}(?:st|nd|rd|th)(?:, \d{4})?)\pZ*)+$`)
)

// anyTimePattern is a few words and numbers, as a time or an age is in any language.
const anyTimePattern = `(?:< ?)?[\pL\pN][\pL\pM\pN.,:/'’-]*(?:\pZ[\pL\pM\pN.,:/'’-]+){0,8}`

var (
	// slackAnyTime matches a line that could be the time below a name. Its groups are the
	// indentation and the time.
	slackAnyTime = lazyregexp.New(`^((?::[\w+-]+:|APP)?[\pZ\t]+)?(` + anyTimePattern + `)\pZ*$`)
	// slackAnyHeading matches a line that could be a name and a time, which are its groups.
	slackAnyHeading = lazyregexp.New(`^(\S.*?)(?:\pZ\pZ+|\t)\[?(` + anyTimePattern + `)\]?\pZ*$`)
	// unlikeName matches the end of a sentence, of a list's title or of a line of code. A short word
	// with a full stop may be an initial.
	unlikeName = lazyregexp.New(`(?:[!?,;{(\[]|\pL{4}\.|^[^:]*:)\pZ*$|=|^(?:[-•*]|\d+\.) `)
)

// startSlack returns a message without a speaker if it has the speaker of the previous one.
func startSlack(lines []string) (Message, int) {
	if m, n := matchSlackHeading(lines[0]); n > 0 {
		return m, n
	}
	if time := slackSequel.FindStringSubmatch(lines[0]); time != nil {
		return Message{Time: time[1]}, 1
	}

	name, below := visible(lines[0]), 1
	if len(lines) > 2 && slackBadge.MatchString(lines[1]) {
		below++
	}
	if len(lines) <= below || !isSlackName(name) {
		return Message{}, 0
	}

	// Without indentation, only a word such as "AM" tells this time from that of a further message.
	m, n := match(slackTime, lines[below])
	if n == 0 && properName.MatchString(name) && strings.ContainsFunc(lines[below], unicode.IsLetter) {
		m, n = match(slackFlushTime, lines[below])
	}
	if n == 0 {
		return Message{}, 0
	}
	return Message{Time: m.Time, Speaker: name}, below + 1
}

// isSlackName reports whether a line is short enough for a name, apart from remarks in brackets.
func isSlackName(line string) bool {
	name := line
	if strings.ContainsAny(line, "([") {
		name = remark.ReplaceAllString(line, "")
	}
	return line != "" && !strings.Contains(name, ": ") && len(strings.Fields(name)) <= nameWordsMax
}

func matchSlackHeading(line string) (Message, int) {
	m, n := match(slackHeading, line)
	if !isSlackName(m.Speaker) || strings.HasSuffix(m.Speaker, ",") {
		return Message{}, 0
	}
	return m, n
}

func (d *document) finishSlack(entries []entry) []entry {
	finished := make([]entry, 0, len(entries))
	speaker := ""
	for i, e := range entries {
		switch {
		case e.Speaker != "":
			speaker = e.Speaker
		case e.Kind == Written:
			e.Speaker = speaker
			if i > 0 && d.endsInName(entries[i-1]) {
				d.doubt(joinedHeader, e.Line-1)
			}
		}

		footer, found := d.cutFooter(&e)
		e.Text = strings.TrimSuffix(strings.TrimSpace(e.Text), "(edited)")
		if repliesToThread(e.Text, finished) {
			d.doubt(doubtfulQuote, e.Line)
		}
		d.checkHeadings(e)

		finished = append(finished, e)
		if found {
			finished = append(finished, footer)
		}
	}

	d.checkNames(finished, doubtfulHeading, func(name string) bool {
		return leadsToColon(strings.TrimSpace(remark.ReplaceAllString(name, "")))
	})
	return finished
}

// repliesToThread reports whether a text begins with Slack's label for a reply and a quotation. In
// other languages than English, the quoted message must be among the earlier ones.
func repliesToThread(text string, earlier []entry) bool {
	label, rest, _ := strings.Cut(text, "\n")
	quotation, _, _ := strings.Cut(strings.TrimSpace(rest), "\n")

	return strings.HasPrefix(label, "replied to a thread") ||
		strings.HasSuffix(strings.TrimSpace(label), ":") && beginsMessage(quotation, earlier)
}

// checkHeadings doubts the lines of a message or a title that are laid out as a heading. The layout
// is the same in every language, whereas startSlack knows only some words for times.
func (d *document) checkHeadings(e entry) {
	first := e.body
	if e.Kind == System {
		first = e.Line - 1
	}

	flushTimes := slackFlushTime.MatchString(d.lines[e.body-1]) && e.body > e.Line
	for i := first; i < e.end; i++ {
		if d.hasTimeBeside(i) || d.hasTimeBelow(i, flushTimes) {
			d.doubt(unreadHeading, i+1)
		}
	}
}

func (d *document) hasTimeBeside(i int) bool {
	groups := slackAnyHeading.FindStringSubmatch(d.lines[i])
	if groups == nil || slackBadge.MatchString(groups[1]) {
		return false
	}

	name, time := groups[1], groups[2]
	return couldBeName(name) && hasDigit(time) ||
		slackFlushTime.MatchString(time) && !unlikeName.MatchString(name)
}

// hasTimeBelow reports whether a line could be a name above its time. flushTimes reports that the
// copy has lost the indentation of its times.
func (d *document) hasTimeBelow(i int, flushTimes bool) bool {
	name, below := d.lines[i], i+1
	if slackBadge.MatchString(d.line(below)) {
		below++
	}
	groups := slackAnyTime.FindStringSubmatch(d.line(below))
	if groups == nil || !isFlush(name) || slackBadge.MatchString(name) {
		return false
	}

	// Text is not indented below a time, whereas the next item of a list would be.
	indented, time, next := groups[1] != "", groups[2], d.line(below+1)
	switch {
	case !indented:
		return (flushTimes || blank(d.line(i-1))) && resemblesName(name) && isFlush(next) &&
			hasDigit(time) && !unlikeName.MatchString(time) && !slackSequel.MatchString(time)
	case slackFlushTime.MatchString(time):
		return true
	case hasDigit(time):
		return !unlikeName.MatchString(name) && (isFlush(next) || blank(next) && resemblesName(name))
	}
	return isFlush(next) && (resemblesName(name) || blank(d.line(i-1)) && couldBeName(name))
}

func couldBeName(text string) bool { return isSlackName(text) && !unlikeName.MatchString(text) }

func resemblesName(text string) bool {
	return couldBeName(text) && text[0] != ':' && !isPhrase(remark.ReplaceAllString(text, ""))
}

// endsInName reports whether the last of several lines of a message could be the name above a time.
func (d *document) endsInName(e entry) bool {
	last := d.lines[e.end-1]
	return e.end-e.body > 1 &&
		(properName.MatchString(last) || blank(d.lines[e.end-2]) && filled(last) && resemblesName(last))
}

// cutFooter moves the lines that Slack has put below a message into an entry of their own.
func (d *document) cutFooter(e *entry) (entry, bool) {
	text := slackFooter.FindString(e.Text)
	if text == "" {
		return entry{}, false
	}
	e.Text = strings.TrimSuffix(e.Text, text)
	text = strings.TrimSpace(text)

	for blank(d.lines[e.end-1]) {
		e.end--
	}
	e.end -= 1 + strings.Count(text, "\n")

	footer := Message{Line: e.end + 1, Text: text, Kind: System}
	if text[0] == ':' {
		footer.Kind = Reaction
	}
	return entry{Message: footer}, true
}
