package brain

// The roles of a [Message]. A Brain with a task other than chat sees only RoleUser.
const (
	RoleSystem    = "system"
	RoleUser      = "user"
	RoleAssistant = "assistant"
	// RoleOpen requests the tokens that precede a generated answer. Its text is empty.
	RoleOpen = "open"
	// RoleClose requests the tokens that follow a generated answer, starting with its end token. Its
	// text is empty.
	RoleClose = "close"
)

// Message is the request of a language Brain: one message of a conversation.
type Message struct {
	// Role is one of the roles, such as [RoleUser].
	Role string
	// Text is the message without any template. Text that resembles a special token must be encoded
	// as ordinary text.
	Text string
	// First is set for the first message, whose tokens include the start of the conversation.
	First bool
	// Slots is the number of tokens that the message may have.
	Slots int
}

// ReadMessage returns the message that a language Brain's Encode was called for.
func ReadMessage(req *Request) Message {
	role, _ := req.Text("role")
	text, _ := req.Text("text")
	first, _ := req.Number("first")
	slots, _ := req.Number("slots")
	return Message{Role: role, Text: text, First: first == 1, Slots: int(slots)}
}

// Put writes the tokens of the message: text, between the template's tokens before and after. If
// they exceed m.Slots, it drops the end of text and reports the truncation to the host.
func (m Message) Put(enc *Encoder, before, text, after []int32) {
	kept := min(len(text), max(0, m.Slots-len(before)-len(after)))
	values := make([]float64, 0, len(before)+kept+len(after)+1)
	for _, tokens := range [][]int32{before, text[:kept], after} {
		for _, token := range tokens {
			values = append(values, float64(token)+1) // 0 marks a dead slot
		}
	}
	if kept < len(text) {
		values = append(values, 1) // any token beyond the slots signals truncation
	}
	enc.Put(InputTokens, 0, values[:min(len(values), m.Slots+1)])
}
