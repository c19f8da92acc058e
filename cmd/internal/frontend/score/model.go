package score

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/ingest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

const quotaUsedUp = "quota_used_up"

// A model is one version of a Brain.
type model struct {
	*gateway.Description

	// ref names the version. brain only reads rows, because the gateway may have replaced it.
	ref   string
	brain *client.Brain
	// pinned reports that the user has named the version by its digest.
	pinned bool
	// recordedModule is the module's file. It is nil unless the server records quotes.
	recordedModule []byte

	onEvent   func(client.Event)
	refreshes chan refreshRequest
	// loggedUnready reports that the log last described the model as not ready.
	loggedUnready atomic.Bool
	// offeredAs is the seal that has the version if the model's name has another one, or is nil.
	offeredAs atomic.Pointer[string]

	mu        sync.Mutex
	condition condition
	price     string
	// If known is set, quota is the number of rows that the responding members still allow. limited
	// means that all members have responded, so no more rows may be admitted. admitted and finished
	// count all rows so far.
	known, limited            bool
	quota, admitted, finished int64
}

// names returns the distinct names of the models, which need not be open.
func (s *Server) names() []string {
	var names []string
	for _, ref := range s.config.Names {
		name, _, _ := strings.Cut(strings.ToValidUTF8(ref, "?"), "@")
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// open pins a model, prepares its keys, and runs its first checks.
func (s *Server) open(ctx context.Context, ref string) (*model, error) {
	name, _, pinned := strings.Cut(ref, "@")
	if slices.ContainsFunc(s.models, func(m *model) bool { return m.Name == name }) {
		return nil, fmt.Errorf("%w: %s is named twice; start a server for each version", client.ErrUsage,
			name)
	}

	g := s.config.Gateway
	g.Forget(ref) // An earlier attempt may have seen another price.
	b, err := g.Open(ctx, ref)
	if err != nil {
		return nil, err
	}
	if b.Manifest().IsLanguage() {
		return nil, fmt.Errorf("%w: %s is a language Brain; use `cerberus chat --serve`", client.ErrUsage,
			name)
	}
	g.Forget(name)

	m := &model{
		ref: name + "@" + b.Module().String(), brain: b, price: b.Price(),
		pinned: pinned, refreshes: make(chan refreshRequest),
	}
	m.Description, err = g.Describe(ctx, gateway.DescribeRequest{Name: m.ref})
	if err != nil {
		return nil, err
	}
	m.Name = name
	m.onEvent = s.logEvents(m)

	if _, err := g.Pay(ctx, b, b.QuestionsMin(), nil); err != nil {
		return nil, err
	}
	for field := range s.config.Rows.Columns {
		if !slices.Contains(m.Columns, field) {
			return nil, fmt.Errorf("%w: --column: %s has no input %q, only %s", client.ErrUsage, name, field,
				ingest.List(m.Columns))
		}
	}
	if err := m.checkPredictions(s.config.Predictions); err != nil {
		return nil, err
	}

	if err := s.prepareRecord(ctx, m); err != nil {
		return nil, err
	}

	if err := g.Prepare(ctx, m.ref); err != nil {
		return nil, err
	}
	s.checkNodes(ctx, m)
	s.checkPayment(ctx, m)
	return m, ctx.Err()
}

// find returns the model with a name, or the only one for an empty name.
func (s *Server) find(name string) (*model, error) {
	var names []string
	for _, m := range s.models {
		if names = append(names, m.Name); m.Name == name || name == "" && len(s.models) == 1 {
			return m, nil
		}
	}
	return nil, errorf(connect.CodeNotFound, "the model %.80q is not served here; name one of %q in "+
		"the field model, or in /models/NAME/invocations", name, names)
}

func (m *model) lastCondition() condition {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.condition
}

// take admits some rows, unless the quota covers only part of them, for which the caller would pay
// in vain. The caller must call finish.
func (m *model) take(rows int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.limited && rows > m.quota {
		return m.quotaError(m.quota, rows)
	}
	m.quota, m.admitted = m.quota-rows, m.admitted+rows
	return nil
}

// quotaError names both possible causes if the version has moved to another name, because a client
// cannot tell a spent quota there from one that it never had.
func (m *model) quotaError(quota, rows int64) error {
	if other := m.offeredAs.Load(); other != nil {
		return exhaustedf(quotaUsedUp, "%s %w, and the quota for it under "+
			"the name %s covers %d of the call's %d rows; ask its author to restore it, or for more "+
			"(`cerberus seal sell`)", m.Name, errMoved, *other, quota, rows)
	}
	return exhaustedf(quotaUsedUp, "the quota for %s covers %d of the call's %d rows; ask its author "+
		"for more (`cerberus seal sell`)", m.Name, quota, rows)
}

// finish ends admitted rows, and returns those that were not asked to the quota.
func (m *model) finish(rows, asked int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.quota, m.finished = m.quota+rows-asked, m.finished+rows
}

// terms returns the price, and the quota or nil.
func (m *model) terms() (price string, quota *uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.limited {
		quota = new(uint64(m.quota))
	}
	return cmp.Or(m.price, "0"), quota
}

// reachableQuota returns the rows that the responding members still allow, if that is known.
func (m *model) reachableQuota() (rows int64, known bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return max(m.quota, 0), m.known
}

// GarbledBytes returns the length of a garbled answer by the name of each model that offers them.
func (s *Server) GarbledBytes() map[string]int {
	sizes := make(map[string]int)
	for _, m := range s.models {
		if m.GarbledBytes > 0 {
			sizes[m.Name] = m.GarbledBytes
		}
	}
	return sizes
}

// OwnKeys returns the names of the models for which each call has its own keys.
func (s *Server) OwnKeys() (names []string) {
	for _, m := range s.models {
		if m.brain.OwnKeys() {
			names = append(names, m.Name)
		}
	}
	return names
}

// onlyGarbles reports whether the server is known to use no CKKS.
func (s *Server) onlyGarbles() bool {
	if s.startup.err() != nil {
		return s.config.Gateway.OnlyGarbles()
	}
	return !slices.ContainsFunc(s.models, func(m *model) bool { return !m.brain.OnlyGarbles() })
}

// Describe implements the method of ScoreService.
func (s *Server) Describe(
	_ context.Context, req *scorev1.DescribeRequest,
) (*scorev1.DescribeResponse, error) {
	resp, models := &scorev1.DescribeResponse{BudgetLeft: s.config.Gateway.Budget().Left}, s.models
	if req.GetModel() != "" {
		m, err := s.find(req.GetModel())
		if models = []*model{m}; err != nil {
			return nil, err
		}
	}
	for _, m := range models {
		out := &scorev1.Model{
			Name: m.Name, Version: m.Version, Module: m.Module, Summary: m.Summary, NotFor: m.NotFor,
			Sealed: m.Sealed, Author: m.Author, Columns: m.Columns, Schema: new(structpb.Struct),
			Classes: m.Classes, Reasons: m.Reasons, RenewsKeys: m.RenewsKeys,
			GarbledBytes: uint32(m.GarbledBytes), ClientOnly: m.clientOnly(m.ClientOnly),
		}
		schema, err := json.Marshal(m.Schema)
		if err = cmp.Or(err, out.GetSchema().UnmarshalJSON(schema)); err != nil {
			return nil, errorf(connect.CodeInternal, "encode the schema: %w", err)
		}
		out.Price, out.Quota = m.terms()
		resp.Models = append(resp.Models, out)
	}
	return resp, nil
}
