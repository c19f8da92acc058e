package dialogue

import (
	"html"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

const cueTimePattern = `(?:\d+:)?\d{1,2}:\d{1,2}[.,]\d{1,3}`

var (
	// cueTiming matches the line with the start and the end of a cue.
	cueTiming = lazyregexp.New(`^(` + cueTimePattern + `)\s*-->\s*` + cueTimePattern)
	// cueVoice matches a line that names its speaker in a tag of WebVTT.
	cueVoice = lazyregexp.New(`^(?:- ?)?<v(?:\.[^\s>]+)?\s+(?P<speaker>[^>]+)>(?P<text>.*)$`)
	// cueName matches a line that names its speaker before a colon.
	cueName = lazyregexp.New(`^(?:- ?|>> ?)?(?P<speaker>[^\s:][^:]{0,79}):(?:\s(?P<text>.*))?$`)
	// cueChange matches a speaker anywhere in a line: in a tag, or else after a dash.
	cueChange = lazyregexp.New(`<v(?:\.[^\s>]+)?\s+([^>]+)>|\s(?:-|>>) ?([^\s:][^:]{0,79}):\s`)
	// cueWord matches a word before a colon, other than the first of a line.
	cueWord = lazyregexp.New(`\s([^\s:]+):\s`)
	// cueTag matches a tag for style or timing.
	cueTag = lazyregexp.New(`</?(?:[biuvc]|font|lang|ruby|rt)(?:[. ][^<>\n]*)?>|<[\d:.]+>|\{\\an\d\}`)
	// cueComment matches the first line of a block of WebVTT that is no cue.
	cueComment = lazyregexp.New(`^(?:WEBVTT|NOTE|STYLE|REGION)(?:\s|$)`)
)

// subtitles returns the cues of WebVTT or SubRip as messages, or nil for other texts.
func (d *document) subtitles() []entry {
	first := d.find(d.startCue, leadLinesMax)
	quoted := d.find(startTurn, first) < first || d.find(startWhatsApp, first) < first
	if first == leadLinesMax || quoted {
		return nil
	}

	entries := d.split(d.startCue)
	d.checkJoined(entries, func(lines []string) bool {
		return strings.Contains(lines[0], "-->") || resemblesTurn(lines[0]) || resemblesHeader(lines)
	})

	for i := range entries {
		e := &entries[i]
		e.Text = html.UnescapeString(cueTag.ReplaceAllString(e.Text, ""))
		e.Speaker = html.UnescapeString(e.Speaker)
		setKind(&e.Message)
	}
	d.checkNames(entries, doubtfulName, isSentence)
	d.checkVoices(entries)
	return entries
}

// checkVoices doubts the lines within which the speaker changes, since a line has only one message.
func (d *document) checkVoices(entries []entry) {
	speakers := make(map[string]bool)
	for _, e := range entries {
		speakers[e.Speaker] = true
	}

	for _, e := range entries {
		if e.Speaker == "" {
			continue
		}

		isOther := func(change []string) bool {
			name := visible(html.UnescapeString(change[1] + change[2]))
			return name != e.Speaker && (change[1] != "" || isProperName(name))
		}
		isSpeaker := func(word []string) bool {
			return speakers[word[1]] && !strings.HasSuffix(e.Speaker, word[1])
		}
		for i := e.Line - 1; i < e.end; i++ {
			if slices.ContainsFunc(cueChange.FindAllStringSubmatch(d.lines[i], -1), isOther) ||
				slices.ContainsFunc(cueWord.FindAllStringSubmatch(d.lines[i], -1), isSpeaker) {
				d.doubt(secondVoice, i+1)
			}
		}
	}
}

// startCue begins a message at a cue, at a further voice within one, and at a comment.
func (d *document) startCue(lines []string) (Message, int) {
	at := len(d.lines) - len(lines)
	beginsBlock := at == 0 || blank(d.lines[at-1])

	if beginsBlock && cueComment.MatchString(lines[0]) {
		n := 1
		for n < len(lines) && filled(lines[n]) && !strings.Contains(lines[n], "-->") {
			n++
		}
		return Message{Text: strings.Join(lines[:n], "\n"), Kind: System}, n
	}
	if m, n := match(cueVoice, lines[0]); n > 0 {
		return m, n
	}

	// The timing may follow an identifier, which is a number in SubRip.
	timing := 0
	if len(lines) > 1 && cueTiming.MatchString(lines[1]) && !cueTiming.MatchString(lines[0]) {
		_, err := strconv.Atoi(strings.TrimSpace(lines[0]))
		if err == nil || beginsBlock && filled(lines[0]) {
			timing = 1
		}
	}
	time := cueTiming.FindStringSubmatch(lines[timing])
	if time == nil {
		return Message{}, 0
	}

	text := timing + 1
	if text == len(lines) || blank(lines[text]) {
		return Message{Time: time[1], Text: lines[timing], Kind: System}, text
	}
	m := cueMessage(lines[text])
	m.Line, m.Time = text, time[1]
	return m, text + 1
}

// cueMessage returns the message that the first line of a cue's text begins.
func cueMessage(line string) Message {
	if m, n := match(cueVoice, line); n > 0 {
		return m
	}

	line = cueTag.ReplaceAllString(line, "")
	if m, n := match(cueName, line); n > 0 && !leadsToColon(m.Speaker) {
		return m
	}
	return Message{Text: line}
}
