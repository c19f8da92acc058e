package hostcall

import "github.com/cerberus-host/cerberus/abi"

// Message is the request of a language Brain's encode.
type Message struct {
	// Role is one of the roles in package abi, such as [abi.RoleUser].
	Role string
	// Text is passed unchanged. The caller holds it to the manifest's limit.
	Text string
	// First is set for the first message of a conversation.
	First bool
	// Slots is the number of slots that the message may fill.
	Slots int
}

// Request returns the message as a request.
func (m Message) Request() *Request {
	first := 0.0
	if m.First {
		first = 1
	}
	return &Request{
		texts: map[string]string{abi.MessageText: m.Text, abi.MessageRole: m.Role},
		numbers: map[string][]keyedNumber{
			abi.MessageFirst: {{value: first}}, abi.MessageSlots: {{value: float64(m.Slots)}},
		},
	}
}

// Text returns a text or enum field of the request, or false if the request leaves it out.
func (r *Request) Text(field string) (string, bool) {
	text, ok := r.texts[field]
	return text, ok
}

// messageField returns a field that the host adds to the request of a language Brain.
func messageField(name string) (abi.Field, bool) {
	switch name {
	case abi.MessageRole:
		return abi.Field{Name: name, Type: abi.FieldText}, true
	case abi.MessageFirst, abi.MessageSlots:
		return abi.Field{Name: name, Type: abi.FieldNumber}, true
	default:
		return abi.Field{}, false
	}
}
