package webui

import (
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// signatureBytes is the length of a signature: R, S and the recovery bit.
	signatureBytes = 65
	// pendingMax bounds the messages that wait for a signature; the oldest goes first.
	pendingMax = 20
)

// pendingActs holds the messages that await a signature.
type pendingActs struct {
	mu  sync.Mutex
	all []pendingAct
}

// pendingAct holds the exact message to sign.
type pendingAct struct {
	id, do string
	data   *typed.Data
}

func (p *pendingActs) add(do string, d *typed.Data) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.all) == pendingMax {
		p.all = slices.Delete(p.all, 0, 1)
	}
	id := rand.Text()
	p.all = append(p.all, pendingAct{id, do, d})
	return id
}

func (p *pendingActs) find(id string) (pendingAct, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.all, func(a pendingAct) bool { return a.id == id })
	if i < 0 {
		return pendingAct{}, false
	}
	return p.all[i], true
}

func (p *pendingActs) remove(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all = slices.DeleteFunc(p.all, func(a pendingAct) bool { return a.id == id })
}

// signView is the page on which the user reviews a message before signing it.
type signView struct {
	ID, Do string
	// Words describe the message, starting with its action.
	Words []string
	From  string
	// UntilMS is how long the signature counts.
	UntilMS int64
	// JSON is the message for a wallet to sign. Wallet reports whether a wallet is required.
	JSON   string
	Wallet bool
	// Signature is the user's input, and Problem the translation key of its validation error.
	Signature, Problem string
}

func (s *Server) signView(v *visit, a pendingAct) (signView, error) {
	raw, err := a.data.JSON()
	if err != nil {
		return signView{}, err
	}
	return signView{
		ID: a.id, Do: a.do, Words: s.actWords(v.lang, a.data.What), From: a.data.From.String(),
		UntilMS: int64(a.data.Expires) * 1000, JSON: string(raw),
		Wallet: a.data.From != s.units.Address(),
	}, nil
}

func (s *Server) showSign(v *visit) (part, error) {
	a, ok := s.pending.find(v.URL.Query().Get("act"))
	if !ok {
		return part{template: "sign-gone"}, nil
	}
	view, err := s.signView(v, a)
	return part{template: "sign", data: view}, err
}

// postSign signs a message that was shown, or takes the signature of a wallet, and hands it in.
func (s *Server) postSign(v *visit) (part, error) {
	a, ok := s.pending.find(v.PostFormValue("act"))
	if !ok {
		return part{template: "sign-gone"}, nil
	}
	view, err := s.signView(v, a)
	if err != nil {
		return part{}, err
	}
	var signature []byte
	if view.Wallet {
		view.Signature = strings.TrimSpace(v.PostFormValue("signature"))
		signature, err = hex.DecodeString(strings.TrimPrefix(view.Signature, "0x"))
		if err != nil || len(signature) != signatureBytes ||
			a.data.Verify(typed.Canonical(signature)) != nil {
			view.Problem = "sign.no-signature"
			//nolint:nilerr // the page shows the fault
			return part{template: "sign", data: view, status: http.StatusUnprocessableEntity}, nil
		}
	} else {
		own := s.units.Sign(a.data.Digest())
		signature = own[:]
	}
	done, err := s.units.ActSigned(v.Context(), a.data, signature)
	if err != nil {
		return part{}, err // it can be tried again: done twice it does no more than once
	}
	s.pending.remove(a.id)
	return part{template: "signed", data: struct {
		Words []string
		Done  *cerberusv1.ActResponse
	}{view.Words[:1], done}}, nil
}

func (s *Server) cancelSign(v *visit) (part, error) {
	s.pending.remove(v.PathValue("act"))
	return part{next: "#/network"}, nil
}

// actWords describes a message in the user's language.
func (s *Server) actWords(lang string, what typed.What) []string {
	say := func(key string, values ...any) string { return s.words.text(lang, key, values...) }
	amount := func(a typed.Amount) string { return grouped(a.String()) }
	who := func(a abi.Address) string { return a.String() }
	switch w := what.(type) {
	case *typed.Send:
		words := []string{say("sign.send", amount(w.Amount), who(w.To)), say("sign.send-means")}
		if w.Note != "" {
			words = append(words, say("sign.note", w.Note))
		}
		return words
	case *typed.SetBond:
		if w.Amount == 0 {
			return []string{say("sign.unbond", who(w.Node)), say("sign.unbond-means")}
		}
		return []string{say("sign.bond", amount(w.Amount), who(w.Node)), say("sign.bond-means")}
	case *typed.Allow:
		if w.Monthly == 0 {
			return []string{say("sign.disallow", who(w.Spender))}
		}
		return []string{
			say("sign.allow", who(w.Spender), amount(w.Monthly)),
			say("sign.allow-means", amount(w.MaxPrice), when(lang, int64(w.Until)*1000)),
		}
	case *typed.SetPrice:
		if w.Price == 0 {
			return []string{say("sign.no-price", w.Brain)}
		}
		return []string{say("sign.price", w.Brain, amount(w.Price)), say("sign.price-means")}
	case *typed.MintBrain:
		if w.Route == "stake" {
			return []string{say("sign.stake", amount(w.MaxCost)), say("sign.stake-means")}
		}
		return []string{say("sign.burn", amount(w.MaxCost)), say("sign.burn-means")}
	case *typed.TransferBrain:
		return []string{say("sign.transfer", w.Brain, who(w.To)), say("sign.transfer-means")}
	case *typed.ReleaseBrain:
		return []string{say("sign.release", w.Brain), say("sign.release-means")}
	default:
		return []string{say("sign.other")}
	}
}
