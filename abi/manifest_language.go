package abi

import (
	"fmt"
	"slices"
)

// ParamsMasked names the parameters of the masking scheme, which every language Brain declares.
const ParamsMasked = "masked-11"

// The names that a language Brain shares with the host.
const (
	// InputTokens is the Brain's only input.
	InputTokens = "tokens"
	// InputPositions is an input that the host derives: the number of live slots before each slot.
	InputPositions = "positions"
	// MessageText is the only field of the request schema.
	MessageText = "text"
	// MessageRole is a text field that the host adds to a request: one of the roles below.
	MessageRole = "role"
	// MessageFirst is a number field that the host adds: 1 for the first message of a conversation,
	// and otherwise 0.
	MessageFirst = "first"
	// MessageSlots is a number field that the host adds: how many slots the message may fill. Tokens
	// that encode puts beyond them are dropped, and the user is told that the message was truncated.
	MessageSlots = "slots"
)

// The roles for which encode is called. Brains with other tasks than [TaskChat] see only RoleUser.
const (
	RoleSystem    = "system"
	RoleUser      = "user"
	RoleAssistant = "assistant"
	// RoleOpen requests the tokens that precede a generated answer. Its text is empty.
	RoleOpen = "open"
	// RoleClose requests the tokens that follow a generated answer, including its end token. Its text
	// is empty.
	RoleClose = "close"
)

const (
	// endTokensMax bounds the end tokens of a chat Brain.
	endTokensMax = 16
	// stackedMax bounds the tensors of [Tensor.From].
	stackedMax = 16
)

// Chat describes how sampled tokens become an answer.
type Chat struct {
	// End lists the tokens that end an answer.
	End []int `json:"end"`
	// Texts names an i8 tensor with the text of every token, in order: a uvarint length of at most
	// [TokenTextBytesMax], then the bytes. A character may span several tokens.
	Texts string `json:"texts"`
}

// Part pins one blob of a model.
type Part struct {
	Digest Digest `json:"digest"`
	Bytes  int64  `json:"bytes"`
}

// Blobs returns all blobs of the model, in order.
func (m *Model) Blobs() []Part {
	return append([]Part{{Digest: m.Digest, Bytes: m.Bytes}}, m.Parts...)
}

// Size returns the bytes of all blobs of the model.
func (m *Model) Size() int64 {
	size := m.Bytes
	for _, p := range m.Parts {
		size += p.Bytes
	}
	return size
}

// IsLanguage reports whether the manifest is that of a language Brain, whose infer records a graph
// for the client to execute instead of a Program.
func (m *Manifest) IsLanguage() bool {
	return slices.ContainsFunc(m.Inputs, func(in Input) bool { return in.Packing == PackTokens })
}

// sourced reports whether the tensor has a field that only a source manifest may have.
func (t Tensor) sourced() bool { return t.From != nil || t.Transpose || t.Centre }

// checkLanguage checks the rules for language Brains, and that other Brains have none of their
// fields. The general checks have passed.
func (m *Manifest) checkLanguage() error {
	if (m.Task == TaskChat) != (m.Chat != nil) {
		return manifestError("chat", "is required for the task chat, and allowed for no other")
	}
	if !m.IsLanguage() {
		return nil
	}
	in, field := m.Inputs[0], m.Request[0]
	switch {
	case m.Params != ParamsMasked:
		return manifestError("params", "must be %q for a language Brain", ParamsMasked)
	case len(m.Request) != 1 || field.Name != MessageText || field.Type != FieldText || field.Optional:
		return manifestError("request", "of a language Brain must be one text field named %q",
			MessageText)
	case len(m.Inputs) != 1 || in.Name != InputTokens || in.ScaleBits != 0:
		return manifestError("inputs", "of a language Brain must be one input named %q, without a scale",
			InputTokens)
	case in.Length > ContextMax:
		return manifestError("inputs[0].length", "is the context size: %d is more than %d", in.Length,
			ContextMax)
	case in.Bound > VectorLengthMax:
		return manifestError("inputs[0].bound", "is the size of the vocabulary: %d is more than %d",
			in.Bound, VectorLengthMax)
	case len(m.Outputs) != 1:
		return manifestError("outputs", "of a language Brain must have one entry")
	case m.Model == nil:
		return manifestError("model", "is required for a language Brain")
	case m.LossBits != 0 || m.ToleranceBits != 0 || m.RotationKeysMax != 0:
		return manifestError("tolerance_bits", "must be 0 for a language Brain, as must loss_bits and "+
			"rotation_keys_max")
	case (m.Task == TaskChat || m.Task == TaskEmbed) && !m.Answer.empty():
		return manifestError("answer", "must be empty for the task %s", m.Task)
	case m.Chat != nil:
		return m.checkChat()
	}
	return nil
}

func (a Answer) empty() bool { return a.Labels == nil && a.Numbers == nil && a.MaxBytes == 0 }

func (m *Manifest) checkChat() error {
	vocabulary := m.Inputs[0].Bound
	if n := m.Outputs[0].Length; n != vocabulary {
		return manifestError("outputs[0].length", "is %d, but a chat Brain outputs one logit for each "+
			"of its %d tokens", n, vocabulary)
	}
	if n := len(m.Chat.End); n == 0 || n > endTokensMax {
		return manifestError("chat.end", "has %d entries, outside 1 to %d", n, endTokensMax)
	}
	for _, token := range m.Chat.End {
		if token < 0 || token >= vocabulary {
			return manifestError("chat.end", "has the token %d, outside 0 to %d", token, vocabulary-1)
		}
	}
	if t, ok := m.Tensor(m.Chat.Texts); !ok || t.Type != Int8 {
		return manifestError("chat.texts", "%.80q is not an i8 tensor of the model", m.Chat.Texts)
	}
	return nil
}

func (m *Manifest) checkParts() error {
	parts := m.Model.Parts
	if parts != nil && !m.IsLanguage() {
		return manifestError("model.parts", "is allowed only for a language Brain")
	}
	if len(parts) >= ModelPartsMax {
		return manifestError("model.parts", "has %d entries, more than %d", len(parts), ModelPartsMax-1)
	}
	for i, p := range parts {
		if p.Digest.IsZero() || p.Bytes < 1 || p.Bytes > ModelBytesMax {
			return manifestError(fmt.Sprintf("model.parts[%d]", i), "needs a digest and 1 to %d bytes",
				ModelBytesMax)
		}
	}
	return nil
}

// checkLanguageTensor checks the types and fields of a tensor that only a language Brain may have.
func (m *Manifest) checkLanguageTensor(at string, t Tensor) error {
	switch {
	case t.Type != Rows8 && !t.sourced():
		return nil
	case !m.IsLanguage():
		return manifestError(at, "may have the type rows8 or a source only in a language Brain")
	case t.sourced() && (len(t.From) == 0 || len(t.From) > stackedMax):
		return manifestError(at+".from", "has %d entries, outside 1 to %d", len(t.From), stackedMax)
	case t.sourced() && t.Type != Rows8 && t.Type != Int32:
		return manifestError(at+".type", "must be rows8 or i32 for a tensor with a source")
	case !t.sourced() && (len(t.Shape) != 2 || t.Frac != 0):
		return manifestError(at+".shape", "must have two dimensions, and frac must be 0, for rows8")
	}
	return nil
}
