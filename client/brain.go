package client

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/recipe"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ErrNotPinned is returned, with [ErrRefused], when a Brain runs another version than the one that
// its reference pins. Its text precedes the pinned digest.
var ErrNotPinned = errors.New("not the pinned")

// OpenOptions configure [Client.Open].
type OpenOptions struct {
	// AcceptNew accepts a cluster, setup or module that differs from the one pinned at first use. A
	// cluster that has stopped proving is accepted only with AttestNone and AttestRerun.
	AcceptNew bool
	// Key names the secret key to use; empty means "default". It is generated if missing. Unless
	// the Brain bootstraps, it is the root from which the keys of questions are derived and renewed.
	// [AttestNone] and [AttestLater] use a second key, with "unchecked-" before that name.
	Key string
	// Attest selects how results are checked.
	Attest AttestMode
	// Regions restricts where requests run and their blobs are stored; nil means anywhere. A node's
	// region is declared by its operator.
	Regions []string
	// GuestTime is the CPU time to which each run of the module's encode and decode is padded, to
	// hide the request from a node that measures time. It also sets the gas limit of a run, at four
	// units per nanosecond; only gas decides whether a run is stopped. 0 means that the client
	// calibrates both on long synthetic requests.
	GuestTime time.Duration
	// AllowDevelopmentSetup accepts attestations under a development setup for this Brain, as
	// [Config.AllowDevelopmentSetup] does for all Brains.
	AllowDevelopmentSetup bool
	// Payment limits the price of each question. Without it, questions to a Brain with a price are
	// refused with [ErrPrice] before anything is sent.
	Payment Payment
	// Outsource lets bonded pools, which may belong to third parties, work on questions with a price.
	// They see the ciphertexts, the evaluation keys, the public arguments and the client's address.
	// Their results must be checked before decryption, so [AttestNone], [AttestLater] and
	// [Brain.Submit] are refused.
	Outsource bool
	// Author, if not zero, requires the Brain to be sealed by this account. Otherwise the author of a
	// sealed Brain is pinned at first use.
	Author abi.Address
	// OneNode accepts the answer of a sealed Brain on the word of one member. Otherwise a second
	// member must sign the same answer, unless this client has only ever seen the seal with one.
	OneNode bool
	// TwoSigners requires the second signature even of a seal that this client has only seen with one
	// member. It is for seals whose name another party has chosen. OneNode overrides it.
	TwoSigners bool
	// Signers, if not empty, are members of which one must sign every answer. The author chooses a
	// seal's members ([Seal.Members]), so only this protects against the author. With OneNode, one of
	// them must give the answer. While none is a member and present, questions fail before any
	// payment. A public Brain is refused with [ErrUsage].
	Signers []abi.Address
	// NoLongBlocks keeps the tables of sealed trees in blocks of at most 4,096 rows. They are then
	// several times slower, but the safety of a key does not rest on the secret order of its rows.
	NoLongBlocks bool
	// LimitKeyUse lets no key of a sealed Brain decrypt more than 4,096 scores. It is for buyers whose
	// vendor sees their decisions. Long blocks then have a quarter of their rows, and a sealed Brain
	// whose key is never renewed is refused with [ErrUsage].
	LimitKeyUse bool
	// Garbled chooses between the protocols of sealed exact trees. Empty means [GarbledAuto].
	Garbled GarbledMode
	// Isolated keeps a sealed Brain's result that reaches the vendor from exposing the rows of other
	// questions or streams. Garbled rows are then used as with [GarbledAlways], unless they are absent
	// or Garbled is [GarbledNever]. Otherwise each question or stream has its own keys, except for the
	// blocks that its journal has recorded, and large keys are refused with [ErrUsage]. If Garbled is
	// empty, a name that was opened in this way with garbled rows is refused without them.
	Isolated bool
	// Shareable makes sure that every answer of a public Brain has a verified proof to pass on. It
	// implies [AttestWait], and refuses a Brain or a cluster without proofs.
	// See [Client.ExportBundle].
	Shareable bool
	// Ephemeral is for servers, which look at no answered task again. The client stores no [Receipt]
	// for a task that it checks and waits for. Unless Shareable is set, the cluster may also prune a
	// proof as soon as this client has verified it.
	Ephemeral bool
}

// Brain is one Brain at one module version, checked and ready to be asked. It is safe for
// concurrent use.
type Brain struct {
	client  *Client
	number  abi.BrainID
	name    string
	keyName string
	module  abi.Digest
	info    *cerberusv1.ModuleVersion
	attest  AttestMode
	regions []string
	cluster [connection.ClusterIDBytes]byte
	// checkedKey is the name of the key that keyName replaces in an unchecked mode.
	checkedKey string
	// setup is the digest of the setup that the cluster proves under; zero if it has none.
	setup     abi.Digest
	guestTime time.Duration
	// development allows a development setup, regardless of the client's setting.
	development bool
	// level is the cluster level, which all nodes support, at the time the Brain was opened.
	level uint32
	// price is the price of a question; empty if it is free.
	price     string
	payment   Payment
	outsource bool
	shareable bool
	ephemeral bool
	wallet    *voucher.Wallet
	usual     Usual

	manifest *abi.Manifest
	// texts is nil if the module's texts are corrupt; textsErr then holds the error.
	texts    *about.Section
	textsErr error
	sandbox  *runtime.Module
	model    fhe.Model
	// recipe returns nil unless the module is an imported model with a guest of this program.
	recipe func() *recipe.Recipe
	// loadTableGuest, if not nil, returns the module that replaces sandbox for the rows of tables.
	loadTableGuest func(context.Context) (*runtime.Module, error)
	// form is nil unless the Brain was loaded for answering rows: see [Brain.requestForm].
	form *requestForm
	// language is nil unless this is a language Brain, which has no model above and no plans.
	language *languageBrain
	// sealed is nil unless this is a sealed Brain, which has no model above and no info.
	sealed *sealedBrain
	traits sealTraits

	mu     ctxmutex.Mutex
	plans  map[planKey]*derived
	tables map[string]*pace // the budgets of tables, by public arguments
	again  *repeater
}

// Name returns the Brain's name in its cluster.
func (b *Brain) Name() string { return b.name }

// Cluster returns the ID of the Brain's cluster in hex.
func (b *Brain) Cluster() string { return hex.EncodeToString(b.cluster[:]) }

// Module returns the digest of the module version in use.
func (b *Brain) Module() abi.Digest { return b.module }

// Manifest returns the module's manifest, which must not be changed.
func (b *Brain) Manifest() *abi.Manifest { return b.manifest }

// About returns the Brain's display texts: its title, the names and units of the request's fields,
// and the names of its answers. They are in the language of a BCP 47 tag, such as "de" or "pt-BR",
// falling back to English and then to the manifest. The texts come from the author and are
// informational. Only the numeric ranges are enforced: a request outside them is refused.
func (b *Brain) About(language string) about.Words {
	w := b.texts.Words(language, b.manifest)
	if b.textsErr != nil {
		w.Problem = b.textsErr.Error()
	}
	return w
}

// Open resolves a reference, "NAME", "NUMBER" or either with "@sha256:…", checks it
// against the pins, fetches module and model and checks their digests. The context bounds
// the call only. The Brain may be sealed ([Brain.Sealed]).
func (c *Client) Open(ctx context.Context, ref string, opts OpenOptions) (_ *Brain, err error) {
	defer c.conn.Closing(ctx, &err)
	name, pin, err := parseRef(ref)
	if err != nil {
		return nil, err
	}
	if opts.GuestTime < 0 {
		return nil, fmt.Errorf("%w: OpenOptions.GuestTime is negative", ErrUsage)
	}
	if slices.ContainsFunc(opts.Signers, abi.Address.IsZero) {
		return nil, fmt.Errorf("%w: OpenOptions.Signers has the zero address", ErrUsage)
	}
	regions, err := parseRegions(opts.Regions)
	err = cmp.Or(err, opts.Payment.check(), opts.checkOutsource(), opts.Garbled.Check())
	if err != nil {
		return nil, err
	}
	ahead := c.startPreload(ctx, name, pin)
	defer ahead.stop()

	status, err := c.connectToOpen(ctx, name, opts.AcceptNew)
	if err != nil {
		return nil, err
	}
	// Accepting a new module does not waive proofs.
	accept := opts.AcceptNew && (!status.Setup.IsZero() || opts.Attest.unproven())
	if err := c.conn.PinSetup(status.Cluster, status.Setup, accept); err != nil {
		return nil, err
	}
	found, s, err := c.findAny(ctx, name, pin,
		SealOptions{Author: opts.Author, AcceptNew: opts.AcceptNew}, opts.Signers...)
	if err != nil {
		return nil, err
	}
	if s == nil && len(opts.Signers) > 0 {
		return nil, fmt.Errorf("%w: %s is a public Brain, which has no members; ask it without --signer",
			ErrUsage, name)
	}
	if pin == nil && !opts.AcceptNew {
		found = c.preferPinned(status.Cluster, name, found)
	}
	c.noticeKept(ctx, name, found)
	if pin == nil {
		err := c.conn.PinModule(status.Cluster, name, found.module, opts.AcceptNew)
		if err != nil && s != nil {
			err = c.adviseOnVersion(ctx, s, err)
		}
		if err != nil {
			return nil, err
		}
	}
	b := &Brain{
		client: c, number: abi.BrainID(found.GetBrain().GetNumber()),
		name: found.GetBrain().GetName(), keyName: cmp.Or(opts.Key, DefaultKey),
		module: found.module, info: found.version,
		attest: opts.Attest, regions: regions, cluster: status.ID, setup: status.Setup,
		development: opts.AllowDevelopmentSetup, guestTime: opts.GuestTime,
		level: status.Status.GetLevel(), outsource: opts.Outsource,
		price: found.GetBrain().GetPrice(), payment: opts.Payment, usual: usualOf(found),
		wallet: c.newWallet(opts.Payment), mu: ctxmutex.New(), plans: make(map[planKey]*derived),
		again: newRepeater(), shareable: opts.Shareable, ephemeral: opts.Ephemeral,
	}
	if s != nil {
		return b.openSealed(ctx, name, s, opts, pin != nil, ahead)
	}
	if err := b.checkGarbled(name, opts); err != nil {
		return nil, err
	}
	if err := b.load(ctx, nil); err != nil {
		return nil, err
	}
	if err := b.checkShareable(ctx); err != nil {
		return nil, err
	}
	if err := b.resolveAttest(ctx); err != nil {
		return nil, err
	}
	return b, nil
}

// load fetches and checks the module and the model, using the cache if possible. ahead is nil
// unless the Brain is sealed.
func (b *Brain) load(ctx context.Context, ahead *preload) error {
	module, err := b.read(ctx)
	if err != nil {
		return err
	}
	if err := b.client.described.check(b.name, b.module, module); err != nil {
		return err
	}
	if b.sealed != nil || b.manifest.IsSealed() {
		if err := b.loadFace(module); err != nil {
			return err
		}
	}
	if b.manifest.IsLanguage() {
		return b.loadGraph(ctx, module)
	}
	if _, err := b.client.params(b.manifest.Params); err != nil {
		return err
	}
	b.client.event(ctx, Event{Phase: "compile module"})
	if ahead.giveTo(b) {
		return nil
	}
	return b.way().load(ctx, module)
}

// params returns a parameter set that is safe for encryption. Neither a node nor a Brain's author
// may downgrade the client to a weak one.
func (c *Client) params(name string) (*fhe.Params, error) {
	p, err := fhe.ParamsByName(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if !p.Secure() && !c.insecure {
		return nil, fmt.Errorf("%w: parameter set %s does not reach 128-bit security", ErrRefused,
			name)
	}
	return p, nil
}

// parseRef splits "NAME@sha256:…"; the pin is nil if there is none.
func parseRef(ref string) (string, *abi.Digest, error) {
	name, pinText, pinned := strings.Cut(ref, "@")
	if !abi.ValidName(name) {
		return "", nil, fmt.Errorf("%w: %.80q is not a valid Brain name or number", ErrUsage, name)
	}
	if n, err := strconv.ParseUint(name, 10, 64); err == nil && (n < 1 || n > abi.BrainsMax) {
		return "", nil, fmt.Errorf("%w: Brains are numbered 1 to %d", ErrUsage, abi.BrainsMax)
	}
	if !pinned {
		return name, nil, nil
	}
	pin, err := abi.ParseDigest(pinText)
	if err != nil {
		return "", nil, fmt.Errorf("%w: %w; a client names a version by its digest, which "+
			"`cerberus brain list` shows", ErrUsage, err)
	}
	return name, &pin, nil
}

// sameBrain rejects a response that is not about the requested Brain.
func sameBrain(ref string, found *cerberusv1.Brain) error {
	n, err := strconv.ParseUint(ref, 10, 32)
	if err == nil && uint64(found.GetNumber()) == n || err != nil && found.GetName() == ref {
		return nil
	}
	return fmt.Errorf("%w: requested Brain %s, but the node returned %d, %s", ErrVerification, ref,
		found.GetNumber(), base.Clean(found.GetName()))
}

func brainKey(name string) *cerberusv1.GetBrainRequest {
	if n, err := strconv.ParseUint(name, 10, 32); err == nil {
		return &cerberusv1.GetBrainRequest{
			Key: &cerberusv1.GetBrainRequest_Number{Number: uint32(n)},
		}
	}
	return &cerberusv1.GetBrainRequest{Key: &cerberusv1.GetBrainRequest_Name{Name: name}}
}
