package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/client"
)

// A Batch is keys to look up in one sealed list.
type Batch struct {
	// Name is the list's. Module, if not empty, is the digest of the edition that the keys were
	// written for; another edition is refused with [ErrModule].
	Name, Module string
	Consent      *Consent
	// Keys have a cell for each key column of the list.
	Keys [][]string
	// Rows, if not nil, is a table that the list has read. It replaces Keys.
	Rows *client.ListRows
	// JSON, if not nil, replaces Keys. A key is a string or a number, an array of those, or an object
	// by column. Columns maps key columns to other names in such objects; "a+b" joins two.
	JSON    []json.RawMessage
	Columns map[string]string
	// Record, Threshold, OneNode and NoDownload are those of [client.ListOptions].
	Record              client.Store
	Threshold           int
	OneNode, NoDownload bool
	// List, if not nil, is the result of [Gateway.OpenList] for this Batch, and is not opened again.
	List *client.List
	// AfterLastCall is as in [Query].
	AfterLastCall func()
}

// Screening is the result of a Batch.
type Screening struct {
	*client.Screening

	// NotAsked counts the keys that may or may not be listed.
	NotAsked int   `json:"not_asked"`
	Proof    Proof `json:"proof"`
	// Failure is the error that ended the asking early, or nil if only invalid keys were not asked.
	Failure error `json:"-"`
}

// Listing is the Screening of one key, with its status as the label of an answer.
type Listing struct {
	*Screening

	Answer struct {
		Label string `json:"label"`
	} `json:"answer"`
}

// OpenList opens the current edition of a list. It pays for nothing.
func (g *Gateway) OpenList(ctx context.Context, b Batch) (*client.List, error) {
	o := g.options.Open
	if len(o.Regions) > 0 {
		return nil, fmt.Errorf("%w: regions apply only to Brains; ask list %.80q with a client that "+
			"has none (--region)", client.ErrUsage, b.Name)
	}
	if err := g.refuseSigners(KindList, b.Name); err != nil {
		return nil, err
	}
	pins := client.SealOptions{Author: o.Author, AcceptNew: o.AcceptNew}
	seal, err := g.client.Seal(ctx, b.Name, pins)
	if errors.Is(err, client.ErrNoSeal) || err == nil && seal.Kind != client.SealList {
		return nil, noListError(b.Name)
	}
	if err != nil {
		return nil, err
	}
	if g.OnlyGarbles() {
		return nil, notGarbledError(KindList, b.Name)
	}
	if now := seal.Subject.String(); b.Module != "" && b.Module != now {
		return nil, editionError(b.Name, b.Module, now)
	}
	options := client.ListOptions{
		OneNode: o.OneNode || b.OneNode, NoDownload: b.NoDownload, Record: b.Record,
		Threshold: b.Threshold,
	}
	if b.OneNode || b.NoDownload || b.Record != nil || b.Threshold != 0 { // these apply to one call
		return g.client.OpenList(ctx, seal, options)
	}
	return g.lists.open(ctx, g.client, seal, options)
}

// listsMax bounds the lists that stay open, each of which can hold its whole table.
const listsMax = 4

// openLists keeps the lists that were used last, the latest at the end.
type openLists struct {
	mu  sync.Mutex
	all []openList
}

type openList struct {
	seal *client.Seal
	list *client.List
}

// open returns the list of a seal, and opens it unless the seal and its price are unchanged.
func (o *openLists) open(
	ctx context.Context, c *client.Client, s *client.Seal, options client.ListOptions,
) (_ *client.List, err error) {
	now := openList{seal: s}
	o.mu.Lock()
	for _, old := range o.all {
		if reflect.DeepEqual(old.seal, s) {
			now.list = old.list
		}
	}
	o.mu.Unlock()
	if now.list == nil {
		if now.list, err = c.OpenList(ctx, s, options); err != nil {
			return nil, err
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.all = slices.DeleteFunc(o.all, func(old openList) bool { return old.seal.Name == s.Name })
	o.all = append(slices.Delete(o.all, 0, max(len(o.all)+1-listsMax, 0)), now)
	return now.list, nil
}

// Screen looks up keys in a list, and reserves the price of all their questions first. It never
// repeats a call.
//
// If any key was not asked, Screen returns the answers together with an error, so that a caller
// cannot overlook it. The Screening is nil if the asking never began.
func (g *Gateway) Screen(ctx context.Context, b Batch) (_ *Screening, err error) {
	l := b.List
	if l == nil {
		if l, err = g.OpenList(ctx, b); err != nil {
			return nil, err
		}
	}
	if b.Rows != nil {
		b.Keys = b.Rows.Keys
	} else if b.JSON != nil {
		if b.Keys, err = parseKeys(b.JSON, l.Info(), b.Columns); err != nil {
			return nil, err
		}
	}
	questions, err := l.Questions(b.Keys)
	if err != nil {
		return nil, err
	}
	priced := Priced{Name: l.Name(), seal: l.Seal()}
	if questions > 0 { // a record can have all answers already
		priced.Price = l.Price()
	}
	if priced.Table = len(b.Keys) > 1 && questions > 0; priced.Table && g.options.Confirm != nil {
		_, priced.Quota, _ = g.Quota(ctx, l.Name()) // The first question reports a failure.
	}
	p, r, err := g.payment(ctx, priced, questions, b.Consent)
	if err != nil {
		g.payers.forgetAfter(err)
		return nil, err
	}
	defer r.release()
	if l, err = l.Paying(p); err != nil {
		return nil, err
	}
	found, err := b.screen(ctx, l)
	if b.AfterLastCall != nil {
		b.AfterLastCall()
	}
	paid, _ := r.release()
	if found == nil {
		return nil, withPaid(err, paid)
	}
	s := &Screening{Screening: found, Proof: proofIn("signed"), Failure: err}
	for _, a := range s.Answers {
		if a.Status == client.NotAsked {
			s.NotAsked++
			err = cmp.Or(err, a.Err, client.ErrNotAsked)
		}
	}
	if s.NotAsked > 0 && ctx.Err() == nil {
		err = notAskedError(s, err)
	}
	return s, withPaid(err, paid)
}

func (b *Batch) screen(ctx context.Context, l *client.List) (*client.Screening, error) {
	if b.Rows != nil {
		return l.ScreenRows(ctx, b.Rows)
	}
	return l.Screen(ctx, b.Keys)
}

// LookUp is [Gateway.Screen] for the one key of a question.
func (g *Gateway) LookUp(ctx context.Context, q Question) (*Listing, error) {
	key := q.Request
	if q.Literal || !json.Valid(key) || key[0] != '{' {
		key, _ = json.Marshal(string(key)) //nolint:errchkjson // it is a string
	}
	s, err := g.Screen(ctx, Batch{
		Name: q.Name, Module: q.Module, Consent: q.Consent, JSON: []json.RawMessage{key},
	})
	if s == nil {
		return nil, err
	}
	l := &Listing{Screening: s}
	l.Answer.Label = string(s.Answers[0].Status)
	return l, err
}

// describeList describes a list as a Brain whose request has a string for each key column.
func (g *Gateway) describeList(ctx context.Context, name string) (*Description, error) {
	l, err := g.OpenList(ctx, Batch{Name: name})
	if err != nil {
		return nil, err
	}
	info := l.Info()
	d := &Description{
		Match: Match{
			Name: name, Kind: KindList, Sealed: true, Title: cmp.Or(info.Title, name),
			Summary: info.Source, Price: cmp.Or(info.Price, "0"), Module: info.Header.String(),
		},
		Version: fmt.Sprint(info.Edition), PublicFields: []string{}, Columns: keyColumns(info),
		Classes: []string{string(client.Listed), string(client.Alike), string(client.NotListed)},
		Numbers: []string{}, Variants: []Variant{}, Schema: keySchema(info), List: &info,
	}
	g.addTerms(ctx, d)
	return d, nil
}

func keyColumns(info client.ListInfo) []string {
	columns := make([]string, len(info.Keys))
	for i, k := range info.Keys {
		columns[i] = k.Column
	}
	return columns
}
