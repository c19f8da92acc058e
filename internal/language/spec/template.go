package spec

import (
	"errors"
	"strings"
	"unicode"
)

// Template holds the parts of a chat template. A part is nil if the template does not allow it.
type Template struct {
	// The parts for the first message of a conversation, which include its start.
	FirstSystem, FirstUser, FirstAssistant *Part
	// The parts for later messages.
	System, User, Assistant *Part
	// Open precedes a generated answer, and Close follows it.
	Open, Close *Part
	// SpacedAnswer reports that an answer begins with a space, which is not part of Open.
	SpacedAnswer bool
	// Reasoning applies to earlier answers.
	Reasoning Reasoning
	// SystemIn is [SystemInFirst], [SystemInLast] or empty.
	SystemIn string
}

// By accepting one of these roles, a guest tells the client to make the system message the first
// paragraph of the first or the last user message.
const (
	SystemInFirst = "system_in_first"
	SystemInLast  = "system_in_last"
)

// ReasoningEnd separates the reasoning from the rest of an answer.
const ReasoningEnd = "</think>"

// Reasoning is a template's rule for an answer that contains [ReasoningEnd].
type Reasoning int

// All rules but the first drop the text up to and including the last [ReasoningEnd].
const (
	KeepReasoning Reasoning = iota
	DropReasoning
	DropReasoningAndNewlines
)

// Text returns the text that the template puts into the part of a message.
func (t *Template) Text(role, text string) string {
	if role == "open" && t.SpacedAnswer && text != "" && text[0] != ' ' {
		return " " + text
	}
	if role != "assistant" || t.Reasoning == KeepReasoning {
		return text
	}
	if i := strings.LastIndex(text, ReasoningEnd); i >= 0 {
		if text = text[i+len(ReasoningEnd):]; t.Reasoning == DropReasoningAndNewlines {
			text = strings.TrimLeft(text, "\n")
		}
	}
	return text
}

// Part surrounds the text of one message.
type Part struct {
	// Before and After are tokens. They are the only source of special tokens.
	Before, After []int32
	// Lead and Trail are the template's text next to the message. They are tokenised together with
	// it, because a token may span the boundary.
	Lead, Trail string
	// Trim removes white space from both ends of the message.
	Trim bool
}

// Part returns the part for one of the roles of package abi.
func (t *Template) Part(role string, first bool) (*Part, error) {
	var opening, later *Part
	switch role {
	case "system":
		opening, later = t.FirstSystem, t.System
	case "user":
		opening, later = t.FirstUser, t.User
	case "assistant":
		opening, later = t.FirstAssistant, t.Assistant
	case "open":
		opening, later = t.Open, t.Open
	case "close":
		opening, later = t.Close, t.Close
	case SystemInFirst, SystemInLast:
		if role == t.SystemIn {
			return new(Part), nil
		}
	}
	part, place := later, "after the first message"
	if first {
		part, place = opening, "in the first message"
	}
	if part == nil {
		return nil, errors.New("the model's chat template does not allow the role " + role + " " + place)
	}
	return part, nil
}

// Tokeniser appends the tokens of a text to dst.
type Tokeniser interface {
	Encode(dst []int32, text string) []int32
}

// Tokens returns at most limit tokens for a message. If it needs more, Tokens drops the end of the
// text, keeps the template whole if that fits, and reports the truncation.
func (p *Part) Tokens(t Tokeniser, text string, limit int) (ids []int32, truncated bool) {
	if p.Trim {
		// Python also counts the four ASCII separators as white space.
		text = strings.TrimFunc(text, func(r rune) bool {
			return unicode.IsSpace(r) || 0x1c <= r && r <= 0x1f
		})
	}
	ids = t.Encode(append(ids, p.Before...), p.Lead+text+p.Trail)
	if len(ids)+len(p.After) <= limit {
		return append(ids, p.After...), false
	}
	var end []int32
	if p.Trail != "" {
		ids, end = t.Encode(ids[:len(p.Before)], p.Lead+text), t.Encode(nil, p.Trail)
	}
	end = append(end, p.After...)
	ids = append(ids[:min(len(ids), max(limit-len(end), 0))], end...)
	return ids[:min(len(ids), limit)], true
}
