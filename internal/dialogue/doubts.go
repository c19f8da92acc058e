package dialogue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// linesNamed is the number of lines that a warning names. It counts the others.
const linesNamed = 5

// The causes of doubt. Each follows the numbers of its lines in a warning.
const (
	joinedHeader = "this looks like the start of a message, but is read as part of the previous one; " +
		"write it as the other messages begin, or indent it if it is text"
	doubtfulName = "the words before the colon are read as a speaker, but may be text; " +
		"if so, indent the line"
	noSpeaker     = `no speaker is recognised; begin each message with "Name: "`
	belowNotice   = "this follows a notice and is not scored; if it is a message, begin it as the others"
	doubtfulQuote = "this may quote another message, and is read with the quotation; if so, remove that"
	markedNotice  = "this begins with the invisible mark of WhatsApp's notices, and is not scored; " +
		"if it is a message, remove the mark (U+200E)"
	markedMessage = "this is read as a message, although it begins with the invisible mark of " +
		"WhatsApp's notices; if it is one, remove the line"
	unreadHeading = "this looks like a name and a time, but begins no message; if it should, write " +
		`a short name, two spaces and a time, as in "Ann  9:41"`
	doubtfulHeading = "this is read as a name above a time, but may be text; if so, join the two lines"
	unclearSender   = "it is unclear where the speaker's name ends, and a recipient may be part of it; " +
		`write the line as "09:41:07 From Ann to Everyone:"`
	dateAsName  = `a date is read as the speaker; begin each message with "Name: "`
	secondVoice = "this has the words of a second speaker, which are read as those of the first; " +
		"give each speaker a cue"
	pastedMessage = "this is read as a message, but its time is not written as that of the first one; " +
		"if it was pasted into the previous message, indent it"
)

// A doubt is a cause with its lines. One without lines is about the whole text.
type doubt struct {
	cause string
	lines []int
}

// doubt records that the lines with the given numbers may be misread.
func (d *document) doubt(cause string, lines ...int) {
	i := slices.IndexFunc(d.doubts, func(other doubt) bool { return other.cause == cause })
	if i < 0 {
		i = len(d.doubts)
		d.doubts = append(d.doubts, doubt{cause: cause})
	}
	d.doubts[i].lines = append(d.doubts[i].lines, lines...)
}

func (d *document) warnings() (warnings []string) {
	for _, doubt := range d.doubts {
		warnings = append(warnings, nameLines(doubt.lines)+doubt.cause)
	}
	return warnings
}

// nameLines returns the start of a warning, such as "lines 3, 8: ".
func nameLines(lines []int) string {
	var numbers []string
	for _, line := range lines[:min(len(lines), linesNamed)] {
		numbers = append(numbers, strconv.Itoa(line))
	}
	list := strings.Join(numbers, ", ")

	switch {
	case len(lines) == 0:
		return ""
	case len(lines) == 1:
		return "line " + list + ": "
	case len(lines) > linesNamed:
		return fmt.Sprintf("lines %s and %d more: ", list, len(lines)-linesNamed)
	}
	return "lines " + list + ": "
}

// momentPattern is a date and a time in nearly any notation.
const momentPattern = `(?:(?:\p{Nd}{1,4}[./-] ?\p{Nd}{1,2}|` + spelledDatePattern + `)` +
	`.{1,32}?` + hourPattern + `|` + hourPattern + `.{1,20}?` + datePattern + `)`

const monthPattern = `(?:Jan(?:uary)?|Feb(?:ruary)?|Mar(?:ch)?|Apr(?:il)?|May|June?|July?|Aug(?:ust)?|` +
	`(?:Sep(?:tem)?|Oct(?:o)?|Nov(?:em)?|Dec(?:em)?)(?:ber)?)`

var (
	// dated matches a line that begins with a date and a time.
	dated = lazyregexp.New(`^[\p{Cf}\[(]*(?:\pL{2,9}[.,] )?` + momentPattern)
	// nameAndDate matches a line that has only a few words, and then a date and a time.
	nameAndDate = lazyregexp.New(`^\p{Lu}[^\s.!?]*(?: \p{Lu}[^\s.!?]*){0,3}[\pZ—–-]+[\[(]?` +
		anyDatePattern + `.{1,6}?` + hourPattern + `\P{L}*(?:[AP]M.?)?$`)
	// dateName matches a name that is a date: one with a year in any language, or an English one.
	dateName = lazyregexp.New(`^(?:\pL+[.,]? )?(?:` + anyDatePattern + `|` +
		`\d{1,2}[\pL\pM\pZ.,]{3,20}(?:19|20)\d\d(?: ?\pL\.?)?|` + monthPattern + ` \d{1,2}\pL{0,2}|` +
		`\d{1,2}\.? ` + monthPattern + `)$|^` + dayNamePattern + `$`)
	// timed matches a line that begins with a time.
	timed = lazyregexp.New(`^\p{Cf}*[\[(]?\d{1,2}:\d{2}\b`)
)

// checkJoined doubts each line that continues a message although resembles takes it for the start
// of one. An indented line is always text.
func (d *document) checkJoined(entries []entry, resembles func(lines []string) bool) {
	for _, e := range entries {
		for i := e.body; i < e.end; i++ {
			if isFlush(d.lines[i]) && resembles(d.lines[i:]) {
				d.doubt(joinedHeader, i+1)
			}
		}
	}
}

// hasDate reports whether the first of some lines has a date and a time where a header would.
func hasDate(lines []string) bool {
	return hasDigit(lines[0]) && (dated.MatchString(lines[0]) || nameAndDate.MatchString(lines[0]))
}

// resemblesHeader reports whether the first of some lines would begin a message in any form that
// has times or marks its names.
func resemblesHeader(lines []string) bool {
	if hasDate(lines) || timed.MatchString(lines[0]) {
		return true
	}
	return slices.ContainsFunc(forms(), func(f form) bool {
		m, _ := f.start(lines)
		return m.Speaker != ""
	})
}

// checkNames doubts the first message of each speaker whose name is doubtful.
func (d *document) checkNames(entries []entry, cause string, doubtful func(name string) bool) {
	seen := map[string]bool{"": true}
	for _, e := range entries {
		if !seen[e.Speaker] && doubtful(e.Speaker) {
			d.doubt(cause, e.Line)
		}
		seen[e.Speaker] = true
	}
}

// checkDates doubts the speakers that are dates, unless the header has its date elsewhere.
func (d *document) checkDates(entries []entry) {
	seen := make(map[string]bool)
	for _, e := range entries {
		if !seen[e.Speaker] && dateName.MatchString(e.Speaker) && !dated.MatchString(e.Time) {
			d.doubt(dateAsName, e.Line)
		}
		seen[e.Speaker] = true
	}
}

// quotedMessagesMax is the number of earlier messages in which a quotation is sought.
const quotedMessagesMax = 200

// beginsMessage reports whether a quotation, which may end in an ellipsis, is the start of one of
// the latest messages.
func beginsMessage(quotation string, earlier []entry) bool {
	quotation = strings.TrimSpace(strings.TrimRight(strings.TrimSpace(quotation), ".…"))
	latest := earlier[max(0, len(earlier)-quotedMessagesMax):]

	return quotation != "" && slices.ContainsFunc(latest, func(e entry) bool {
		return strings.HasPrefix(e.Text, quotation)
	})
}

// checkSpeakers doubts the lines that belong to no one, unless they are a few titles and notices.
func (d *document) checkSpeakers(entries []entry) {
	var unnamed []int
	for _, e := range entries {
		if e.Speaker != "" || e.Kind == Reaction {
			continue
		}
		if e.Kind == Written {
			d.doubt(noSpeaker, e.Line)
			continue
		}

		unnamed = append(unnamed, e.Line)
		for i := e.body; i < e.end; i++ {
			if !blank(d.lines[i]) {
				d.doubt(belowNotice, i+1)
			}
		}
	}

	if 2*len(unnamed) > len(entries) {
		d.doubt(`most lines get no speaker, and are not scored; begin each message with "Name: "`,
			unnamed...)
	}
}
