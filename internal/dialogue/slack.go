package dialogue

import (
	"regexp"
	"strings"
	"unicode"
)

// slackTimePattern is the time of a message, or its age.
const slackTimePattern = `(?P<time>` + dayPattern + `|\d+ (?:minute|hour|day|month|year)s? ago|Just now)`

var (
	// slackHeading matches the line with a name and a time that Slack puts above a message.
	slackHeading = regexp.MustCompile(`^(?P<speaker>[^\s:][^:\t]{0,59}?)(?: ?:[\w+-]+:)?` +
		`(?:\pZ\pZ+|\t| \[)\[?` + slackTimePattern + `\]? *$`)
	// slackTime matches the time below a name, which is indented, after a status or a badge.
	slackTime = regexp.MustCompile(`^(?::[\w+-]+:|APP)?[\pZ\t]+` + slackTimePattern + `\pZ*$`)
	// slackFlushTime matches that line without its indentation.
	slackFlushTime = regexp.MustCompile(`^` + slackTimePattern + `\pZ*$`)
	// slackBadge matches a status or a badge on a line between the name and the time.
	slackBadge = regexp.MustCompile(`^(?::[\w+-]+:|APP|WORKFLOW)\pZ*$`)
	// slackSequel matches the time above a further message of the same speaker.
	slackSequel = regexp.MustCompile(`^\[?(` + clockPattern + `)\]?\pZ*$`)
	// properName matches a name that no one would take for a message.
	properName = regexp.MustCompile(`^\p{Lu}[\pL'’-]*(?: \p{Lu}[\pL'’-]*){0,3}\pZ*$`)

	// slackFooter matches the last lines of a message if they are Slack's: reactions with their
	// counts, the link to a thread, the name of a picture, or the divider of the next day.
	slackFooter = regexp.MustCompile(`(?:\n+(?:(?::[\w+-]+:)+\pZ*\n\d{1,4}|` +
		`\d+ repl(?:y|ies)(?:Last reply.*)?|Last reply .*|.{0,30}View thread|\(edited\)|` +
		`(?:image|Screenshot[^\n]*)\.(?:png|jpe?g)|Today|Yesterday|New|` +
		`\pL+day, \pL+ \d{1,2}(?:st|nd|rd|th)(?:, \d{4})?)\pZ*)+$`)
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
	if len(lines) <= below || name == "" || strings.Contains(name, ": ") ||
		len(strings.Fields(name)) > nameWordsMax {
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

func matchSlackHeading(line string) (Message, int) {
	m, n := match(slackHeading, line)
	if len(strings.Fields(m.Speaker)) > nameWordsMax || strings.HasSuffix(m.Speaker, ",") {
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
		finished = append(finished, e)
		if found {
			finished = append(finished, footer)
		}
	}
	return finished
}

// endsInName reports whether the last of several lines of a message could be the name above a time.
func (d *document) endsInName(e entry) bool {
	return e.end-e.body > 1 && properName.MatchString(d.lines[e.end-1])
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
