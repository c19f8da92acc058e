package convert

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// mark stands for a message's text while a template is taken apart. It is rendered between spaces,
// which show whether the template trims messages.
const mark = "Zq7Xmessage7Kw"

// A probe is a conversation, written as one letter for each role. A final "+" adds the generation
// prompt.
type probe string

func roleOf(letter rune) string {
	return map[rune]string{'s': abi.RoleSystem, 'u': abi.RoleUser, 'a': abi.RoleAssistant}[letter]
}

// conversation gives the messages of p the texts in turn.
func (p probe) conversation(texts ...string) conversation {
	letters, open := strings.CutSuffix(string(p), "+")
	c := conversation{Open: open}
	for i, letter := range letters {
		c.Messages = append(c.Messages, message{roleOf(letter), texts[i%len(texts)]})
	}
	return c
}

// deriveTemplate finds the text around each role by rendering marked conversations, and checks the
// result on further ones.
func deriveTemplate(
	ctx context.Context, job renderJob, s *splitter, renderer []string,
) (spec.Template, error) {
	probes := []probe{"u", "u+", "ua", "uau", "su", "au", "uasu"}
	for _, p := range probes {
		job.Conversations = append(job.Conversations, p.conversation(" "+mark+" "))
	}
	for _, p := range []probe{"u+", "su+", "uau+", "suau+", "uauauauau+", "au+", "uasu+", "suaua"} {
		job.Conversations = append(job.Conversations,
			p.conversation("Hello, world!", "Two\nlines, 3 numbers: 12.5", "Größe {{ x }} <b>?"),
			p.conversation("\n padded \n", "ok", " Yes. "))
	}
	results, err := job.render(ctx, renderer)
	if err != nil {
		return spec.Template{}, err
	}
	marked := make(map[probe]string)
	for i, p := range probes {
		if required := i < 4; required && results[i].Error != "" {
			return spec.Template{}, refusef("the chat template cannot be rendered: %s", results[i].Error)
		}
		marked[p] = results[i].Text
	}
	t, ok := s.template(marked)
	if !ok {
		return t, refusef("the chat template is not supported: it must put a fixed text around each " +
			"message, and must not change earlier messages")
	}
	for i := len(probes); i < len(results); i++ {
		got, allowed := s.assemble(&t, job.Conversations[i])
		if allowed && (results[i].Error != "" || !slices.Equal(got, s.encode(results[i].Text))) {
			return t, refusef("the chat template is not supported: its messages cannot be tokenised one "+
				"at a time, for example in %.200q", results[i].Text+results[i].Error)
		}
	}
	return t, nil
}

// template takes the rendered probes apart. It reports false if a required part is missing.
func (s *splitter) template(marked map[probe]string) (spec.Template, bool) {
	user := between(marked["uau"], marked["ua"], "")
	t := spec.Template{
		FirstUser:      s.part(marked["u"]),
		Assistant:      s.part(between(marked["ua"], marked["u"], "")),
		User:           s.part(user),
		FirstSystem:    s.part(between(marked["su"], "", user)),
		FirstAssistant: s.part(between(marked["au"], "", user)),
		System:         s.part(between(marked["uasu"], marked["ua"], user)),
	}
	open, ok := strings.CutPrefix(marked["u+"], marked["u"])
	if !ok || t.FirstUser == nil || t.Assistant == nil || t.User == nil {
		return t, false
	}
	t.Open, t.Close = &spec.Part{Before: s.encode(open)}, &spec.Part{Before: t.Assistant.After}
	if len(t.Assistant.After) == 0 {
		t.Close.Before = s.encode(t.Assistant.Trail)
	}
	return t, true
}

// between returns text without a prefix and a suffix, or "" if it lacks either.
func between(text, prefix, suffix string) string {
	text, hasPrefix := strings.CutPrefix(text, prefix)
	text, hasSuffix := strings.CutSuffix(text, suffix)
	if !hasPrefix || !hasSuffix {
		return ""
	}
	return text
}

// part returns the part of one marked message, or nil if text is anything else.
func (s *splitter) part(text string) *spec.Part {
	if strings.Count(text, mark) != 1 {
		return nil
	}
	before, after, spaced := strings.Cut(text, " "+mark+" ")
	if !spaced {
		before, after, _ = strings.Cut(text, mark)
	}
	p := &spec.Part{Trim: !spaced}
	p.Before, p.Lead = s.encodeToLastSpecial(before)
	at, _ := s.nextSpecial(after)
	p.Trail, p.After = after[:at], s.encode(after[at:])
	return p
}

// assemble returns the tokens that the guest produces for a conversation. It reports false if the
// guest refuses one of the roles.
func (s *splitter) assemble(t *spec.Template, c conversation) (ids []int32, allowed bool) {
	messages := slices.Clone(c.Messages)
	if c.Open {
		messages = append(messages, message{Role: abi.RoleOpen})
	}
	for i, m := range messages {
		part, err := t.Part(m.Role, i == 0)
		if err != nil {
			return nil, false
		}
		more, _ := part.Tokens(s, m.Content, math.MaxInt32)
		ids = append(ids, more...)
	}
	return ids, true
}
