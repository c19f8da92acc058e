package score

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/host/hostcall"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// The room in a stored result, in bytes of protobuf.
const (
	// fixedBytes holds the module, the price and the short fields, and textBytes the notices.
	fixedBytes, textBytes = 160, 256
	// taskBytes holds the task and the proof token of a public Brain.
	taskBytes = 144
	// quoteBytes holds the name of a recorded quote.
	quoteBytes = 3 + quotes.NameBytes
	// numberBytes and reasonBytes hold a score or a reason apart from its name.
	numberBytes, reasonBytes = 15, 27
	// nameBytes is assumed for a name that the manifest does not declare.
	nameBytes = 32
	// wordsBytes holds the reasons that a public Brain gives for the words of texts.
	wordsBytes = 4 << 10
)

const (
	// omittedNotice stands for the notices and missing columns that follow from the request.
	omittedNotice   = "the row's notices and missing columns were too long to store"
	truncatedNotice = "the smallest reasons or the last notices were too long to store"
)

// resultBytes returns the room for one stored result. It depends on no row.
func (m *model) resultBytes(why bool) int {
	label := m.brain.Manifest().Answer.MaxBytes
	size := fixedBytes + textBytes + len(m.Version) + max(label, longest(m.Classes))
	if !m.Sealed {
		size += taskBytes
	}
	if m.recordedModule != nil {
		size += quoteBytes
	}
	size += proto.Size(&scorev1.Result{ClientOnly: m.clientOnly(m.ClientOnly)})

	// A classifier that declares no numbers usually has one for each class, and a confidence.
	names, unknown := m.scoreNames(), 0
	switch {
	case len(names) > 0:
	case len(m.Classes) == 0 || len(m.Classes) >= hostcall.AnswerNumbersMax:
		unknown = hostcall.AnswerNumbersMax
	case m.Sealed:
		names, unknown = m.Classes, 1
	default:
		names, unknown = m.Classes, 8
	}

	// Each number has a stated error.
	size += 2 * unknown * (numberBytes + max(nameBytes, longest(m.Classes)))
	for _, name := range names {
		size += 2 * (numberBytes + len(name))
	}
	if !why {
		return size
	}

	inputs := m.Reasons
	if !m.Sealed {
		inputs = m.Columns
		size += wordsBytes
	}
	for _, name := range inputs {
		size += reasonBytes + len(name)
	}
	target := reasonBytes + max(longest(m.Classes), longest(m.Numbers))
	return size + target + client.MainReasonsMax*(3+longest(m.Reasons))
}

func longest(names []string) int {
	n := 0
	for _, name := range names {
		n = max(n, len(name))
	}
	return n
}

// A resultCodec converts final results for the store. If it is bounded, none exceeds the limit.
type resultCodec struct {
	model   *model
	limit   int
	bounded bool
}

// encode may change r. It first omits the parts that decode can derive from the request.
func (c resultCodec) encode(r *scorev1.Result, request []byte) []byte {
	// A pinned server must recognise the refusals of other versions too.
	if !isAnswer(r) {
		r.Module = c.model.Module
	}

	if proto.Size(r) > c.limit && isAnswer(r) {
		derived := c.model.brain.Notices(request)
		others := slices.DeleteFunc(slices.Clone(r.GetNotices()), func(notice string) bool {
			return slices.Contains(derived, notice)
		})
		r.Notices = append([]string{omittedNotice}, others...)
		r.Missing = nil
	}

	fits := !c.bounded || truncate(r, c.limit)
	encoded, err := proto.Marshal(r)
	if err != nil || !fits {
		tooLarge := &scorev1.RowError{
			Code:    "reply_too_large",
			Message: "the answer cannot be stored; the model's manifest must declare answer.numbers",
		}
		encoded, _ = proto.Marshal(&scorev1.Result{
			Price: r.GetPrice(), Module: c.model.Module, Quote: r.GetQuote(), Error: tooLarge,
		})
	}
	return encoded
}

// truncate shortens the texts of a result, and reports whether it then fits a limit. It never
// changes a label or a score, and keeps the first notice.
func truncate(r *scorev1.Result, limit int) bool {
	excess := proto.Size(r) - limit
	if excess <= 0 {
		return true
	}

	if e := r.GetError(); e != nil {
		const ellipsis = "…"
		kept := max(0, len(e.GetMessage())-excess-len(ellipsis))
		e.Message = strings.ToValidUTF8(e.GetMessage()[:kept], "") + ellipsis
		return proto.Size(r) <= limit
	}

	r.Notices = append(r.Notices, truncatedNotice)
	excess = proto.Size(r) - limit
	for why := r.GetWhy(); excess > 0 && len(why.GetReasons()) > 0; {
		last := len(why.GetReasons()) - 1
		excess -= 2 + proto.Size(why.GetReasons()[last])
		why.Reasons = why.GetReasons()[:last]
	}
	for n := len(r.GetNotices()); n > 2 && proto.Size(r) > limit; n-- {
		r.Notices = slices.Delete(r.GetNotices(), n-2, n-1)
	}
	return proto.Size(r) <= limit
}

// decode restores the omitted parts, unless another version of the model has answered.
func (c resultCodec) decode(encoded, request []byte) (*scorev1.Result, error) {
	r := new(scorev1.Result)
	if proto.Unmarshal(encoded, r) != nil {
		return nil, replies.ErrInvalid
	}
	if !isAnswer(r) {
		r.Module = ""
	}

	if slices.Index(r.GetNotices(), omittedNotice) == 0 && r.GetModule() == c.model.Module {
		r.Notices = append(c.model.brain.Notices(request), r.GetNotices()[1:]...)
		if missing := c.model.brain.NotGiven(request); missing != nil {
			r.Missing = missing.Names
		}
	}
	return r, nil
}

// pin returns the restriction of stored results to the model's version, or nil for a plain name.
func (m *model) pin() *replies.Pin {
	if !m.pinned {
		return nil
	}

	return &replies.Pin{Version: m.Module, Accepts: func(encoded []byte) bool {
		r := new(scorev1.Result)
		if proto.Unmarshal(encoded, r) != nil {
			return true // Decoding reports the damage.
		}

		// Earlier releases stored a refusal without its module.
		return r.GetModule() == m.Module || r.GetModule() == ""
	}}
}
