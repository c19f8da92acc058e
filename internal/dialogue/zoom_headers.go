package dialogue

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// addressBytesMax bounds an address, and so the number of its readings.
const addressBytesMax = 400

// everyonePattern is the recipient of a public message.
const everyonePattern = `(?:Everyone|(?:All|Hosts and) [Pp]anelists(?: and [Aa]ttendees)?|` +
	`Alle|Todos|Tutti|Tout le monde|Iedereen|所有人)`

var (
	// zoomRecorded matches a message in the chat of a recording.
	zoomRecorded = lazyregexp.New(`^(?P<time>\d\d:\d\d:\d\d)\t *(?P<speaker>[^\t]{1,120}?) ?:` +
		`(?:\t(?P<text>.*))?$`)
	// zoomSaved matches a line of a saved chat. Its text is the address, a colon and the message.
	zoomSaved = lazyregexp.New(`^(?P<time>` + clockPattern + `)\s+(?P<text>\S.*)$`)
	// zoomCopied matches a header that is copied from Zoom's window, with the address as its text.
	zoomCopied = lazyregexp.New(`^(?P<text>\S.*?)(?:\pZ?:\pZ+|:?\pZ)\pZ*(?P<time>` + clockPattern +
		`)\pZ*$`)
	// zoomCopiedEnd matches the ends of such a header that a sentence would not have.
	zoomCopiedEnd = lazyregexp.New(`(?::\pZ|(?:` + everyonePattern + `|\)):?)\pZ+` + clockPattern +
		`\pZ*$`)

	// addressEnd matches a colon that may end an address.
	addressEnd = lazyregexp.New(`\pZ*:(?:\s|$)`)
	// addressStart matches the word for "From".
	addressStart = lazyregexp.New(`^(From|Von|De|Da|Van|从) +`)
	everyone     = lazyregexp.New(`^` + everyonePattern + `$`)
	// privately matches the remark after the recipient of a direct message, in any language.
	privately = lazyregexp.New(` *\([^()]*\)$`)
	// direct matches that remark in English, where it cannot be one on a name.
	direct = lazyregexp.New(`(?i)\((?:privately|direct message)\)$`)
)

// toWords returns the words for "to" in the language of a word for "From", which Chinese may omit.
func toWords(from string) string {
	switch from {
	case "From":
		return " to "
	case "Von":
		return " an "
	case "De", "Da":
		return " a à para "
	case "Van":
		return " naar aan "
	}
	return " 对 "
}

// A reading is one way to split an address, which is the part of a header that names people, such
// as "From Ann to Everyone". Names can have words like "to", so there can be several.
type reading struct{ sender, recipient string }

// readAddress returns a reading for each word of an address that could mean "to".
func readAddress(address string) (readings []reading) {
	if len(address) > addressBytesMax {
		return nil
	}

	from := addressStart.FindString(address)
	to := toWords(strings.TrimSpace(from))
	words := strings.Fields(address[len(from):])
	for i := 1; i < len(words)-1; i++ {
		if listed(to, strings.ToLower(words[i])) {
			readings = append(readings, reading{
				sender:    visible(strings.Join(words[:i], " ")),
				recipient: visible(strings.Join(words[i+1:], " ")),
			})
		}
	}
	return readings
}

func isPublic(r reading) bool { return everyone.MatchString(r.recipient) }

// cutAddress splits a line of a saved chat, after its time, into the address and the message.
// aboveText reports that the next line is indented, as the text below a header is.
func cutAddress(line string, aboveText bool) (address, text string) {
	ends := addressEnd.FindAllStringIndex(line[:min(len(line), addressBytesMax)], -1)
	if len(line) > addressBytesMax { // The end of the part is not that of the line.
		ends = slices.DeleteFunc(ends, func(end []int) bool { return line[end[1]-1] == ':' })
	}
	if len(ends) == 0 {
		return "", ""
	}

	// Zoom puts a space before the colon if the message is on the same line. A colon without one can
	// be part of a name. After a complete address, "to Everyone:" is part of the message.
	complete := false
	for _, end := range ends {
		readings := readAddress(line[:end[0]])
		endsLine := blank(line[end[1]:])
		public := !complete && slices.ContainsFunc(readings, isPublic)
		if public || readings != nil && endsLine && aboveText {
			return line[:end[0]], line[end[1]:]
		}
		if line[end[0]] != ':' && !aboveText {
			break
		}
		complete = readings != nil
	}
	return line[:ends[0][0]], line[ends[0][1]:]
}

// matchAddressed returns the message that a header with an address begins. Its speaker is the whole
// address, since only the other headers may tell how to read that.
func matchAddressed(lines []string) (Message, int) {
	if m, n := match(zoomSaved, lines[0]); n > 0 {
		aboveText := len(lines) > 1 && strings.HasPrefix(lines[1], "\t")
		m.Speaker, m.Text = cutAddress(m.Text, aboveText)
		m.Kind = Written

		// Only in English is the recipient optional, because "De" and "Van" also begin names. For the
		// same reason, the tab of a recording's chat rules an address out.
		isRecorded := strings.Contains(lines[0], m.Speaker+":\t")
		if strings.HasPrefix(m.Speaker, "From ") || readAddress(m.Speaker) != nil && !isRecorded {
			return m, 1
		}
	}

	if m, found := matchCopied(lines[0]); found && zoomCopiedEnd.MatchString(lines[0]) {
		return m, 1
	}
	return Message{}, 0
}

func matchCopied(line string) (Message, bool) {
	if !addressStart.MatchString(line) {
		return Message{}, false
	}

	m, _ := match(zoomCopied, line)
	return Message{Time: m.Time, Speaker: m.Text}, readAddress(m.Text) != nil
}

func startZoom(lines []string) (Message, int) {
	if !strings.Contains(lines[0], ":") {
		return Message{}, 0
	}
	if m, n := matchAddressed(lines); n > 0 {
		return m, n
	}
	return match(zoomRecorded, lines[0])
}

// finishZoomChat replaces each address by its sender.
func (d *document) finishZoomChat(entries []entry) []entry {
	var addressed []*entry
	var people meeting
	for i := range entries {
		e := &entries[i]
		if _, n := matchAddressed(d.lines[e.Line-1:]); n > 0 {
			addressed = append(addressed, e)
			people.omitsRecipients = people.omitsRecipients || readAddress(e.Speaker) == nil
		}
	}

	senders := make(map[string]bool)
	for _, e := range addressed {
		if r, sure := people.read(e.Speaker); sure {
			senders[r.sender] = true
		}
	}
	people.senders = senders

	for _, e := range addressed {
		r, sure := people.read(e.Speaker)
		if !sure || r.recipient == "" && d.mayEndLater(e) || d.mayEndEarlier(e, r) {
			d.doubt(unclearSender, e.Line)
		}
		e.Speaker = r.sender
	}

	d.checkJoined(entries, func(lines []string) bool {
		_, found := matchCopied(lines[0])
		return found
	})
	return d.finishZoom(entries)
}

// A meeting holds the evidence from all headers of a chat, with which a single one is read.
type meeting struct {
	// omitsRecipients reports that an address can be just a name, as "From Mai To Lan" may then be.
	omitsRecipients bool
	// senders has the names from the addresses that are clear by themselves.
	senders map[string]bool
}

// read returns the likeliest reading of an address, and whether the others can be ruled out.
func (m meeting) read(address string) (r reading, sure bool) {
	readings := readAddress(address)
	if readings == nil {
		return reading{sender: visible(strings.TrimPrefix(address, "From "))}, true
	}

	last := readings[len(readings)-1]
	hasRecipient := !m.omitsRecipients || direct.MatchString(address)
	if isPublic(last) || len(readings) == 1 && hasRecipient {
		return last, true
	}

	readings = slices.DeleteFunc(readings, func(r reading) bool {
		return !m.senders[r.sender] && !m.senders[privately.ReplaceAllString(r.recipient, "")]
	})
	if len(readings) == 1 {
		return readings[0], hasRecipient
	}
	return last, false
}

// mayEndLater reports whether the colon after an address may be part of a name, as in
// "From Room 1: Ann to Ben: hello" and "From Room 1: Ann : hello".
func (d *document) mayEndLater(e *entry) bool {
	_, rest, found := strings.Cut(d.lines[e.Line-1], e.Speaker+": ")
	address, _, hasColon := strings.Cut(rest, ":")
	return found && hasColon &&
		(strings.HasSuffix(address, " ") || readAddress("From "+address) != nil)
}

// mayEndEarlier reports whether a colon in a sender's name may end the address instead, as in
// "From Ann: thanks to Everyone: well done".
func (d *document) mayEndEarlier(e *entry, r reading) bool {
	hasText := !strings.HasSuffix(strings.TrimSpace(d.lines[e.Line-1]), ":")
	return hasText && strings.Contains(r.sender, ": ")
}
