package gateway

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

// Options configure a Gateway. The zero value asks only Brains that are free.
type Options struct {
	// Open applies to every Brain. Without a Payment.MaxPrice, price limit and payer come from the
	// key's allowance; without an allowance, the key's own account pays any price within the budget.
	// Payment.Budget is ignored.
	Open client.OpenOptions
	// Budget is the most that all calls together may spend, in units, or [Unlimited]; empty means 0.
	Budget string
	// BudgetPeriod, if positive, is the interval at which the budget is renewed.
	BudgetPeriod time.Duration
	// AllowanceOnly never pays from the key's own account. Of two price limits, the lower applies.
	AllowanceOnly bool
	// OnSpend, if not nil, is called after a task or voucher was taken from the budget, and before it
	// is sent. ctx is that of the call; for a voucher that is paid ahead, the call may have ended.
	OnSpend func(ctx context.Context)
	// Language is the BCP 47 tag of the language for an author's texts; empty means English.
	Language string
	// Confirm, if not nil, is called before questions are sent, and can refuse them. If the budget is
	// [Unlimited], it is called again when a sealed Brain's price rises during a call.
	Confirm func(ctx context.Context, e Estimate) error
	// Failover sends calls of [Gateway.AskShared] with up to [client.FailoverRowsMax] rows with
	// [client.Stream.Failover]. They may then be paid for twice.
	Failover bool
	// Together lets [Gateway.AskShared] fill the tasks of a free Brain that states no limit of its
	// error, although that can more than double the error. A priced Brain's are always filled.
	Together bool
	// OnStoreError is the argument of [client.Client.KeepAvailable]: see [Gateway.Prepare].
	OnStoreError func(error)
}

// A Gateway asks the Brains, libraries and lists of one client. It is safe for concurrent use.
type Gateway struct {
	client  *client.Client
	options Options
	budget  *budget
	payers  payers
	chat    *ChatSlot
	lists   openLists
	queues  queues
	// background runs once a sealed Brain has been prepared.
	background background
	// prices has the result of [Gateway.knownPrice] by name.
	prices *sync.Map
	// expiries has the last day of each seal whose expiry was announced, by name.
	expiries *sync.Map
	// keysWarned has the modules for which [WarningKeyNotRenewed] was issued.
	keysWarned *sync.Map

	mu     sync.Mutex
	brains map[string]*slot
	// uses counts the calls of Open, to order the slots.
	uses      uint64
	libraries map[string]openLibrary
	// development reports that [Gateway.AllowDevelopmentSetup] was called.
	development bool
	variants    map[variantKey]*Gateway
}

// New returns a Gateway that asks through c. It contacts no node.
func New(c *client.Client, o Options) (*Gateway, error) {
	b, err := newBudget(o.Budget, o.BudgetPeriod)
	if err != nil {
		return nil, fmt.Errorf("%w: budget: %w", client.ErrUsage, err)
	}
	if _, err := parsePrice(o.Open.Payment.MaxPrice); err != nil {
		return nil, fmt.Errorf("%w: price limit: %w", client.ErrUsage, err)
	}
	o.Language = cmp.Or(o.Language, "en")
	return &Gateway{
		client: c, options: o, budget: b, chat: NewChatSlot(),
		prices: new(sync.Map), expiries: new(sync.Map), keysWarned: new(sync.Map),
		brains: make(map[string]*slot), libraries: make(map[string]openLibrary),
	}, nil
}

// A variantKey has the fields of [client.OpenOptions] that a table can choose for itself.
type variantKey struct {
	noLongBlocks bool
	garbled      client.GarbledMode
}

// variant returns a Gateway that shares the budget of g, and opens its Brains with other options.
func (g *Gateway) variant(key variantKey) *Gateway {
	g.mu.Lock()
	defer g.mu.Unlock()
	if v := g.variants[key]; v != nil {
		return v
	}

	v := &Gateway{
		client: g.client, options: g.options, budget: g.budget, chat: g.chat,
		prices: g.prices, expiries: g.expiries, keysWarned: g.keysWarned, development: g.development,
		brains: make(map[string]*slot), libraries: make(map[string]openLibrary),
	}
	v.options.Open.NoLongBlocks = key.noLongBlocks
	v.options.Open.Garbled = key.garbled

	if g.variants == nil {
		g.variants = make(map[variantKey]*Gateway)
	}
	g.variants[key] = v
	return v
}

// Client returns the Gateway's client. Payments through it do not count against the budget.
func (g *Gateway) Client() *client.Client { return g.client }

// Close waits for running batches and a chat answer, and unloads the model. It does not close the
// client.
func (g *Gateway) Close(ctx context.Context) {
	g.queues.close()
	g.background.close()
	_ = g.chat.Close(context.WithoutCancel(ctx)) // a node that is not told books the work by itself
}
