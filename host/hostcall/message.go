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
	return &Request{fields: []requestField{
		{name: abi.MessageText, Value: Value{Given: true, Text: m.Text}},
		{name: abi.MessageRole, Value: Value{Given: true, Text: m.Role}},
		numberField(abi.MessageFirst, first), numberField(abi.MessageSlots, float64(m.Slots)),
	}}
}

func numberField(name string, v float64) requestField {
	given := Value{Given: true, Numbers: []float64{v}}
	return requestField{name: name, positions: positionsOf([]string{""}), Value: given}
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
