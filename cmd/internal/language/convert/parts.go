package convert

import (
	"context"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// mark stands for a message's text while a template is taken apart. It is rendered between tabs,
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
	if _, ok := s.special[spec.ReasoningEnd]; ok && strings.Contains(job.Template, spec.ReasoningEnd) {
		return spec.Template{}, refusef("the chat template uses %s, but special tokens are not part "+
			`of an answer's text: set its "special" to false in tokenizer.json`, spec.ReasoningEnd)
	}
	probes := []probe{"u", "u+", "ua", "uau", "su", "au", "uasu"}
	for _, p := range probes {
		job.Conversations = append(job.Conversations, p.conversation("\t"+mark+"\t"))
	}
	samples := s.samples(job.Template)
	job.Conversations = append(job.Conversations, samples...)
	results, err := job.render(ctx, renderer)
	if err != nil {
		return spec.Template{}, err
	}
	marked := make(map[probe]string)
	for i, p := range probes {
		if required := i < 4; required && results[i].Error != "" {
			return spec.Template{}, refusef("the chat template cannot be rendered: %s", results[i].Error)
		}
		marked[p] = s.withPrefix(results[i].Text)
		if !strings.HasPrefix(results[1].Text, results[0].Text) {
			// Phi-3 ends a conversation that has no generation prompt.
			marked[p] = strings.TrimSuffix(marked[p], job.Variables["eos_token"])
		}
	}
	t, ok := s.template(marked)
	if !ok {
		return t, refusef("the chat template is not supported: it must put a fixed text around each " +
			"message, and must not change earlier messages")
	}
	return s.fit(t, samples, results[len(probes):])
}

// template takes the rendered probes apart. It reports false if a required part is missing.
func (s *splitter) template(marked map[probe]string) (spec.Template, bool) {
	// Qwen3 begins the last answer differently, so only its end is taken from "ua".
	_, end, _ := strings.Cut(between(marked["ua"], marked["u"], ""), mark)
	start, rest, _ := strings.Cut(between(marked["uau"], marked["u"], ""), mark)
	answer, user := start+mark+end, between(rest, end, "")
	t := spec.Template{
		FirstUser:      s.part(marked["u"]),
		Assistant:      s.part(answer),
		User:           s.part(user),
		FirstSystem:    s.part(between(marked["su"], "", user)),
		FirstAssistant: s.part(between(marked["au"], "", user)),
		System:         s.part(between(marked["uasu"], marked["u"]+answer, user)),
	}
	open, ok := strings.CutPrefix(marked["u+"], marked["u"])
	if !ok || t.FirstUser == nil || t.Assistant == nil || t.User == nil {
		return t, false
	}
	t.Open, t.Close = new(spec.Part), &spec.Part{Before: t.Assistant.After}
	t.Open.Before, t.Open.Lead = s.encodeToLastSpecial(open)
	t.SpacedAnswer = strings.TrimSuffix(start, "\t") == open+" "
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
	before, after, spaced := strings.Cut(text, "\t"+mark+"\t")
	if !spaced {
		before, after, _ = strings.Cut(text, mark)
	}
	p := &spec.Part{Trim: !spaced}
	p.Before, p.Lead = s.encodeToLastSpecial(before)
	at, _ := s.nextSpecial(after)
	p.Trail, p.After = after[:at], s.encode(after[at:])
	return p
}
