package convert

import (
	"math"
	"regexp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// searched matches the strings that a template looks for, possibly in a message.
var searched = regexp.MustCompile(`['"]([^'"\\]{1,40})['"]\s+(?:not\s+)?in\s|` +
	`(?:split|partition|replace|find|swith)\(\s*['"]([^'"\\]{1,40})['"]`)

// samples returns the conversations on which a template's parts are checked.
func (s *splitter) samples(template string) (samples []conversation) {
	const searchedMax = 64
	for _, p := range []probe{"u+", "su+", "uau+", "suau+", "uauauauau+", "au+", "uasu+"} {
		samples = append(samples,
			p.conversation("Hello, world!", "Two\nlines, 3 numbers: 12.5", "Größe {{ x }} <b>?"),
			p.conversation("\n padded \n", "ok", " Yes. "), p.conversation("ok", "\n padded \n"))
	}
	texts := []string{"<think>\na\n</think>\n\n b \n", "a</think>b</think>\nc", "<think>\na"}
	for _, match := range searched.FindAllStringSubmatch(template, searchedMax) {
		word := match[1] + match[2]
		texts = append(texts, word+"a"+word)
	}
	for _, text := range texts {
		// A message never yields a special token.
		if start, end := s.nextSpecial(text); start == end {
			samples = append(samples, probe("uauau+").conversation(text), probe("su+").conversation(text))
		}
	}
	return samples
}

// fit completes t with the rules for reasoning and system messages that reproduce all samples.
func (s *splitter) fit(
	t spec.Template, samples []conversation, want []rendering,
) (spec.Template, error) {
	places := []string{""}
	if t.FirstSystem == nil {
		places = []string{spec.SystemInFirst, spec.SystemInLast, ""}
	}
	most := 0
	for _, t.SystemIn = range places {
		for t.Reasoning = range spec.DropReasoningAndNewlines + 1 {
			if most = max(most, s.reproduced(&t, samples, want)); most == len(samples) {
				return t, nil
			}
		}
	}
	return t, refusef("the chat template is not supported: its messages cannot be tokenised one "+
		"at a time, for example %.80q in %.200q", samples[most].Messages[0].Content,
		want[most].Text+want[most].Error)
}

// reproduced returns the number of samples before the first one for which t gives wrong tokens.
func (s *splitter) reproduced(t *spec.Template, samples []conversation, want []rendering) int {
	for i, c := range samples {
		got, allowed := s.assemble(t, c)
		if allowed && (want[i].Error != "" || !slices.Equal(got, s.whole.Encode(want[i].Text))) {
			return i
		}
	}
	return len(samples)
}

// guestMessages returns the messages that a client passes to the guest.
func (c conversation) guestMessages(systemIn string) []message {
	messages := slices.Clone(c.Messages)
	if systemIn != "" && messages[0].Role == abi.RoleSystem {
		user := &messages[1]
		if systemIn == spec.SystemInLast {
			user = &messages[len(messages)-1]
		}
		user.Content, messages = messages[0].Content+"\n\n"+user.Content, messages[1:]
	}
	if c.Open {
		messages = append(messages, message{Role: abi.RoleOpen})
	}
	return messages
}

// assemble returns the tokens that the guest produces for a conversation. It reports false if the
// guest refuses one of the roles.
func (s *splitter) assemble(t *spec.Template, c conversation) (ids []int32, allowed bool) {
	for i, m := range c.guestMessages(t.SystemIn) {
		part, err := t.Part(m.Role, i == 0)
		if err != nil {
			return nil, false
		}
		more, _ := part.Tokens(s, t.Text(m.Role, m.Content), math.MaxInt32)
		ids = append(ids, more...)
	}
	return ids, true
}
