package webui

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// actField is a field of a form about units. Its words are "act.field." with its name.
type actField struct {
	Name string
	// Kind is address, amount, day, note, brain or route.
	Kind string
	// Free tells that the field may be left empty.
	Free bool

	Value string
	// Problem is the translation key of the value's validation error.
	Problem string
}

// actFields are the fields of each act, by its name.
func actFields(do string) []actField {
	switch do {
	case "send":
		return []actField{
			{Name: "to", Kind: "address"},
			{Name: "amount", Kind: "amount"},
			{Name: "note", Kind: "note", Free: true},
		}
	case "bond":
		return []actField{{Name: "node", Kind: "address"}, {Name: "bond", Kind: "amount"}}
	case "allow":
		return []actField{
			{Name: "spender", Kind: "address"},
			{Name: "monthly", Kind: "amount"},
			{Name: "most", Kind: "amount", Free: true},
			{Name: "until", Kind: "day", Free: true},
		}
	case "price":
		return []actField{{Name: "brain", Kind: "brain"}, {Name: "price", Kind: "amount"}}
	case "mint":
		return []actField{{Name: "route", Kind: "route"}, {Name: "cost", Kind: "amount"}}
	case "transfer":
		return []actField{{Name: "brain", Kind: "brain"}, {Name: "to", Kind: "address"}}
	case "release":
		return []actField{{Name: "brain", Kind: "brain"}}
	default:
		return nil
	}
}

// actView is the form of an act.
type actView struct {
	// Do names the act.
	Do     string
	Fields []actField
	// From is whose wallet signs; empty for the key of this computer.
	From actField
}

func (s *Server) showAct(v *visit) (part, error) {
	query := v.URL.Query()
	view := actView{Do: query.Get("do"), Fields: actFields(query.Get("do"))}
	if view.Fields == nil {
		return part{template: "act-none"}, nil
	}
	view.From = actField{Name: "from", Kind: "address", Free: true}
	// The URL holds only identifiers, never user input.
	for i := range view.Fields {
		f := &view.Fields[i]
		switch f.Kind {
		case "brain":
			if n, err := strconv.ParseUint(query.Get("brain"), 10, 32); err == nil {
				f.Value = strconv.FormatUint(n, 10)
			}
		case "route":
			f.Value = "burn"
		}
		if f.Name == "node" {
			if a, err := abi.ParseAddress(query.Get("node")); err == nil {
				f.Value = a.String()
			}
		}
	}
	if view.Do == "mint" {
		return s.showMint(v, view)
	}
	return part{template: "act", data: view}, nil
}

// showMint shows the mint form with the price of the next licence.
func (s *Server) showMint(v *visit, view actView) (part, error) {
	network, err := s.units.Network(v.Context())
	if err != nil {
		return part{}, err
	}
	route := &view.Fields[0]
	if v.URL.Query().Get("route") == "stake" {
		route.Value = "stake"
	}
	view.Fields[1].Value = network.GetBurnCost()
	if route.Value == "stake" {
		view.Fields[1].Value = network.GetStakeCost()
	}
	if view.Fields[1].Value == "" {
		return part{template: "act-none"}, nil
	}
	return part{template: "act", data: view}, nil
}

// postAct parses a transaction form and redirects to the signing page.
func (s *Server) postAct(v *visit) (part, error) {
	view := actView{Do: v.PostFormValue("do"), Fields: actFields(v.PostFormValue("do"))}
	if view.Fields == nil {
		return part{template: "act-none"}, nil
	}
	form := actForm{now: s.guard.now()}
	for i := range view.Fields {
		form.read(&view.Fields[i], v.PostFormValue(view.Fields[i].Name))
	}
	view.From = actField{Name: "from", Kind: "address", Free: true}
	form.read(&view.From, v.PostFormValue("from"))
	what := form.what(view.Do, view.Fields)
	if form.bad || slices.ContainsFunc(view.Fields, func(f actField) bool { return f.Problem != "" }) {
		return part{template: "act", data: view, status: http.StatusUnprocessableEntity}, nil
	}
	from := s.units.Address()
	if view.From.Value != "" {
		from = form.address
	}
	d, err := s.units.TypedData(v.Context(), from, what)
	if err != nil {
		return part{}, err
	}
	return part{next: "#/sign?act=" + s.pending.add(view.Do, d)}, nil
}

// actForm has the values of a form as they were read, by the names of its fields.
type actForm struct {
	now       time.Time
	bad       bool
	addresses map[string]abi.Address
	amounts   map[string]typed.Amount
	brain     uint64
	until     time.Time
	// address is the one that was read last.
	address abi.Address
}

// read parses a field's value, and sets its Problem if the value is invalid.
func (a *actForm) read(f *actField, value string) {
	f.Value = strings.TrimSpace(ascii(value))
	if f.Kind == "note" {
		f.Value = strings.TrimSpace(value)
	}
	if f.Value == "" && f.Free {
		return
	}
	var err error
	switch f.Kind {
	case "address":
		if a.address, err = abi.ParseAddress(f.Value); err != nil || a.address.IsZero() {
			f.Problem = "act.no-address"
		}
		if errors.Is(err, abi.ErrChecksum) {
			f.Problem = "act.wrong-checksum"
		}
		if a.addresses == nil {
			a.addresses = make(map[string]abi.Address)
		}
		a.addresses[f.Name] = a.address
	case "amount":
		var amount typed.Amount
		if amount, err = billing.ReadAmount(f.Value); err != nil {
			f.Problem = "act.no-amount"
		}
		if a.amounts == nil {
			a.amounts = make(map[string]typed.Amount)
		}
		a.amounts[f.Name] = amount
	case "brain":
		a.brain, err = strconv.ParseUint(f.Value, 10, 32)
		if err != nil || a.brain == 0 || a.brain > abi.BrainsMax {
			f.Problem = "act.no-brain"
		}
	case "day":
		day, err := time.Parse(time.DateOnly, f.Value)
		a.until = day.AddDate(0, 0, 1) // it ends with the day
		if err != nil || !a.until.After(a.now) {
			f.Problem = "act.no-day"
		}
	case "note":
		if len(f.Value) > billing.NoteBytesMax {
			f.Problem = "act.long-note"
		}
	case "route":
		if f.Value != "burn" && f.Value != "stake" {
			f.Problem = "act.no-route"
		}
	}
	a.bad = a.bad || f.Problem != ""
}

// ascii turns the wide digits, letters and marks that Japanese keyboards write into plain ones.
func ascii(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= '！' && r <= '～' {
			return r - '！' + '!'
		}
		return r
	}, text)
}

// what returns the message that is signed.
func (a *actForm) what(do string, fields []actField) typed.What {
	switch do {
	case "send":
		if a.amounts["amount"] == 0 && fields[1].Problem == "" {
			fields[1].Problem = "act.nothing"
		}
		return &typed.Send{To: a.addresses["to"], Amount: a.amounts["amount"], Note: fields[2].Value}
	case "bond":
		return &typed.SetBond{Node: a.addresses["node"], Amount: a.amounts["bond"]}
	case "allow":
		return a.allow()
	case "price":
		return &typed.SetPrice{Brain: a.brain, Price: a.amounts["price"]}
	case "mint":
		return &typed.MintBrain{Route: fields[0].Value, MaxCost: a.amounts["cost"]}
	case "transfer":
		return &typed.TransferBrain{Brain: a.brain, To: a.addresses["to"]}
	default:
		return &typed.ReleaseBrain{Brain: a.brain}
	}
}

// allow returns the allowance with its defaults: the price limit is the monthly limit, and it
// expires in a year.
func (a *actForm) allow() *typed.Allow {
	what := &typed.Allow{Spender: a.addresses["spender"], Monthly: a.amounts["monthly"]}
	if what.Monthly == 0 {
		return what // it ends
	}
	if what.MaxPrice = a.amounts["most"]; what.MaxPrice == 0 {
		what.MaxPrice = what.Monthly
	}
	if a.until.IsZero() {
		a.until = a.now.AddDate(1, 0, 0)
	}
	what.Until = uint64(a.until.Unix())
	return what
}
