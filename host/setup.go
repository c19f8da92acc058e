package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/opening"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func holders(v *state.View, role state.Role) []abi.Address {
	var list []abi.Address
	for _, a := range v.Accounts() {
		if a.Roles.Has(role) {
			list = append(list, a.Address)
		}
	}
	return list
}

// announceSetup offers this node's setup to the cluster, and logs if the node has none or another
// one than the cluster. Anything that must wait for the operator continues in the background.
func (n *Node) announceSetup(ctx context.Context) error {
	setup := n.setup.Load()
	if setup == nil {
		n.work.Go(func() { n.reportMissingSetup(ctx) })
		return nil
	}
	v := setup.Verifier()
	if v.Kind() == opening.SetupDevelopment {
		n.opts.Log.WarnContext(ctx, "a development setup is insecure: its creator can forge proofs",
			"setup", v.Digest())
	}
	if _, at := n.clusterSetup(); v.Kind() == opening.SetupOperator && at < level.OperatorSetups {
		n.work.Go(func() { n.offerSetupAtLevel(ctx, v) })
		return nil
	}
	return n.offerSetup(ctx, v)
}

// clusterSetup returns the cluster's setup and level, as far as this node has applied the log.
func (n *Node) clusterSetup() (setup state.Setup, clusterLevel int) {
	// A read fails only on a node that is stopping.
	_ = n.book.Raft.ReadStale(func(v *state.View) error {
		setup, clusterLevel = v.Setup(), v.Level()
		return nil
	})
	return setup, clusterLevel
}

// reportMissingSetup logs that this node has no setup, and warns once the cluster has one.
func (n *Node) reportMissingSetup(ctx context.Context) {
	if cfg := n.opts.Config; !cfg.Has(config.RoleMiner) && !cfg.Has(config.RoleValidator) {
		return
	}
	has, _ := n.clusterSetup()
	if has.IsZero() {
		n.opts.Log.InfoContext(ctx, "this node has no proving setup and proves nothing: see "+
			"`cerberus setup create --help`")
	}
	for ; has.IsZero(); has, _ = n.clusterSetup() {
		if retry.Sleep(ctx, logbook.LookInterval) != nil {
			return
		}
	}
	n.opts.Log.WarnContext(ctx, "this node lacks the cluster's setup"+setupAdvice,
		"cluster", has.Digest)
}

// setupAdvice ends the warnings of a node that cannot use the cluster's setup.
const setupAdvice = ", so it neither proves nor verifies: copy the setup directory from a node " +
	"that has it, and restart with --setup-dir"

// offerSetupAtLevel offers an operator setup once the cluster's level allows it. A new cluster gets
// its level a moment after its founders start, so the first look does not warn.
func (n *Node) offerSetupAtLevel(ctx context.Context, v opening.Verifier) {
	for warned := false; retry.Sleep(ctx, logbook.LookInterval) == nil; warned = true {
		if _, at := n.clusterSetup(); at >= level.OperatorSetups {
			if err := n.offerSetup(ctx, v); err != nil && ctx.Err() == nil {
				n.opts.Log.WarnContext(ctx, "announcing the setup failed: restart this node", "error", err)
			}
			return
		}
		if !warned {
			n.opts.Log.WarnContext(ctx, "the cluster's level is too low for this node's operator setup: "+
				"run `cerberus cluster upgrade`", "needs_level", level.OperatorSetups)
		}
	}
}

// offerSetup gives the cluster this node's setup if it has none, or if the node is alone and
// brings another one. As with the bootstrap, the operator's configuration then speaks for the
// first admin.
func (n *Node) offerSetup(ctx context.Context, v opening.Verifier) error {
	var key state.Blob
	var has state.Setup
	var self state.Node
	var admins, judges []abi.Address
	nodes := 0
	err := n.book.Await(ctx, func(view *state.View) error {
		has, nodes = view.Setup(), len(view.Nodes())
		key, _ = view.Blob(has.Key)
		self, _ = view.Node(n.book.Self())
		admins, judges = holders(view, state.RoleAdmin), holders(view, state.RoleValidator)
		return nil
	})
	switch {
	case err != nil:
		return err
	case has.Digest == v.Digest():
		n.work.Go(func() { n.restoreSetupKey(ctx, &key) })
	case has.IsZero() && self.Voter:
		err = n.setSetup(ctx, self.Address, v)
	case has.IsZero() && nodes > 1:
		n.opts.Log.WarnContext(ctx, "the cluster has no setup, and only a voter can announce one: "+
			"restart the voters with --setup-dir", "node", v.Digest())
	case len(admins) > 0 && replaces(has, v.Kind(), nodes):
		err = n.setSetup(ctx, admins[0], v)
	default:
		n.warnOtherSetup(ctx, has, v)
	}
	if err != nil || nodes > 1 || len(judges) > 0 || len(admins) == 0 {
		return err
	}
	// A node that was alone before nodes had records does not judge by itself.
	_, err = logbook.ProposeAs(ctx, n.book, admins[0], &raftlogv1.SetRole{
		Address: self.Address[:], Role: raftlogv1.Role(state.RoleValidator), Grant: true,
	})
	if errors.Is(err, &state.Error{Code: state.CodeNotSigned}) {
		n.opts.Log.WarnContext(ctx,
			"no node verifies proofs: an admin can make this node a validator with `cerberus role grant`",
			"node", self.Address)
		return nil
	}
	if err != nil {
		return fmt.Errorf("make the node a validator: %w", err)
	}
	return nil
}

func (n *Node) warnOtherSetup(ctx context.Context, has state.Setup, v opening.Verifier) {
	n.opts.Log.WarnContext(ctx, "this node has a different setup than the cluster"+setupAdvice,
		"cluster", has.Digest, "node", v.Digest())
}

// replaces reports whether a node's setup takes the place of the cluster's: if the node is alone,
// unless the new setup would need more trust than the old one.
func replaces(has state.Setup, kind opening.SetupKind, nodes int) bool {
	rising := []state.SetupKind{state.SetupDevelopment, state.SetupOperator, state.SetupCeremony}
	return nodes == 1 && slices.Index(rising, logKind(kind)) >= slices.Index(rising, has.Kind)
}

// logKind returns the log's name for the kind of a setup.
func logKind(kind opening.SetupKind) state.SetupKind {
	switch kind {
	case opening.SetupCeremony:
		return state.SetupCeremony
	case opening.SetupOperator:
		return state.SetupOperator
	default:
		return state.SetupDevelopment
	}
}

// restoreSetupKey stores the cluster's verifying key again if no node has it any more.
func (n *Node) restoreSetupKey(ctx context.Context, key *state.Blob) {
	_, here := n.store.Has(key.Digest)
	other := func(holder abi.Address) bool { return holder != n.book.Self() }
	if here && len(key.Holders) > 0 || slices.ContainsFunc(key.Holders, other) {
		return
	}
	if _, err := n.storeSetupKey(ctx); err != nil && ctx.Err() == nil {
		n.opts.Log.WarnContext(ctx, "restoring the setup's verifying key failed", "error", err)
	}
}

// storeSetupKey stores the verifying key for clients to read. It retries while too few nodes are
// there to keep a copy: the cluster takes no uploads either then.
func (n *Node) storeSetupKey(ctx context.Context) (abi.Digest, error) {
	var file bytes.Buffer
	if err := n.setup.Load().WriteVerifier(&file); err != nil {
		return abi.Digest{}, err
	}
	for {
		key, err := n.service.Blobs.PutOwn(ctx, file.Bytes(), state.BlobSetup, n.book.Self(), nil)
		if !errors.Is(err, &api.Error{Reason: api.TooFewCopies}) {
			return key, err
		}
		if err := retry.Sleep(ctx, logbook.LookInterval); err != nil {
			return key, err
		}
	}
}

// setSetup stores the verifying key and tells the log, in the name of a voter or an admin.
func (n *Node) setSetup(ctx context.Context, by abi.Address, v opening.Verifier) error {
	key, err := n.storeSetupKey(ctx)
	if err != nil {
		return fmt.Errorf("store the setup: %w", err)
	}
	digest := v.Digest()
	_, err = logbook.ProposeAs(ctx, n.book, by, &raftlogv1.SetSetup{
		Digest: digest[:], Kind: raftlogv1.SetupKind(logKind(v.Kind())), KeyBlob: key[:],
	})
	if errors.Is(err, &state.Error{Code: state.CodePermissionDenied}) {
		has, _ := n.clusterSetup() // another node was first
		n.warnOtherSetup(ctx, has, v)
		return nil
	}
	if err != nil {
		return fmt.Errorf("announce the setup: %w", err)
	}
	n.opts.Log.InfoContext(ctx, "the cluster uses this node's setup", "setup", digest,
		"kind", v.Kind())
	return nil
}
