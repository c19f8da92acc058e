package spec

import (
	"errors"
	"strings"
)

// Template holds the parts of a chat template. A part is nil if the template does not allow it.
type Template struct {
	// The parts for the first message of a conversation, which include its start.
	FirstSystem, FirstUser, FirstAssistant *Part
	// The parts for later messages.
	System, User, Assistant *Part
	// Open precedes a generated answer, and Close follows it.
	Open, Close *Part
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
		text = strings.TrimSpace(text)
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
