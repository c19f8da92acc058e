package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/logbook"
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

// announceSetup gives the cluster this node's setup if it has none, or if the node is alone and
// brings another one. As with the bootstrap, the operator's configuration then speaks for the
// first admin. It returns when the cluster has a setup.
func (n *Node) announceSetup(ctx context.Context) error {
	if n.opts.Setup == nil {
		return nil
	}
	v := n.opts.Setup.Verifier()
	if v.Kind() == opening.SetupDevelopment {
		n.opts.Log.WarnContext(ctx, "a development setup is insecure: its creator can forge proofs",
			"setup", v.Digest())
	}
	var has state.Setup
	var self state.Node
	var admins, judges []abi.Address
	nodes := 0
	err := n.book.Await(ctx, func(view *state.View) error {
		has, nodes = view.Setup(), len(view.Nodes())
		self, _ = view.Node(n.book.Self())
		admins, judges = holders(view, state.RoleAdmin), holders(view, state.RoleValidator)
		return nil
	})
	switch {
	case err != nil:
		return err
	case has.Digest == v.Digest():
	case has.IsZero() && self.Voter:
		err = n.setSetup(ctx, self.Address, v)
	case len(admins) > 0 && replaces(has, v.Kind(), nodes):
		err = n.setSetup(ctx, admins[0], v)
	default:
		n.opts.Log.WarnContext(ctx,
			"the cluster uses a different setup; this node will not prove or verify under its own",
			"cluster", has.Digest, "node", v.Digest())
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

// replaces reports whether a node's setup takes the place of the cluster's: if the node is
// alone, unless that would put a setup whose maker can forge in the place of one of a ceremony.
func replaces(has state.Setup, kind opening.SetupKind, nodes int) bool {
	return nodes == 1 && (has.Kind != state.SetupCeremony || kind == opening.SetupCeremony)
}

// setSetup stores the verifying part for clients to read and tells the log, in the name of a
// voter or an admin. It tries again while too few nodes are there to keep a copy: the cluster
// takes no uploads either then.
func (n *Node) setSetup(ctx context.Context, by abi.Address, v opening.Verifier) error {
	var file bytes.Buffer
	if err := n.opts.Setup.WriteVerifier(&file); err != nil {
		return err
	}
	key, err := n.service.Blobs.PutOwn(ctx, file.Bytes(), state.BlobSetup, n.book.Self(), nil)
	for errors.Is(err, &api.Error{Reason: api.TooFewCopies}) {
		if err := retry.Sleep(ctx, logbook.LookInterval); err != nil {
			return err
		}
		key, err = n.service.Blobs.PutOwn(ctx, file.Bytes(), state.BlobSetup, n.book.Self(), nil)
	}
	if err != nil {
		return fmt.Errorf("store the setup: %w", err)
	}
	kind := raftlogv1.SetupKind_SETUP_KIND_DEVELOPMENT
	if v.Kind() == opening.SetupCeremony {
		kind = raftlogv1.SetupKind_SETUP_KIND_CEREMONY
	}
	digest := v.Digest()
	_, err = logbook.ProposeAs(ctx, n.book, by, &raftlogv1.SetSetup{
		Digest: digest[:], Kind: kind, KeyBlob: key[:],
	})
	if errors.Is(err, &state.Error{Code: state.CodePermissionDenied}) {
		n.opts.Log.WarnContext(ctx, "another node announced a different setup first", "node", digest)
		return nil
	}
	if err != nil {
		return fmt.Errorf("announce the setup: %w", err)
	}
	n.opts.Log.InfoContext(ctx, "the cluster uses this node's setup", "setup", digest)
	return nil
}
