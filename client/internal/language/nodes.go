package language

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/language/talk"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// multiplyTimeout and prepareTimeout bound one call, so that a frozen node is replaced.
	multiplyTimeout = 30 * time.Second
	prepareTimeout  = 5 * time.Minute
	// loadTimeout bounds how long a node may fetch and load a model.
	loadTimeout = 30 * time.Minute
)

// errStalled ends a call that exceeds its timeout.
var errStalled = fmt.Errorf("%w: it does not respond", base.ErrUnreachable)

// productNode is a node that may compute products.
type productNode struct {
	transport.Node
	// calls and meter are nil until the node has been reached.
	calls cerberusv1connect.LanguageServiceClient
	meter *voucher.Meter
	// status is the connection for watchLink, or nil if there is none with pings.
	status *transport.Conn
	// lanes has the connection for preparations and the one for multiplications.
	lanes [2]lane
	// upgrader gives each stream its own connection, which is faster than a lane's. It is nil if the
	// caller's transport or a proxy does not allow that.
	upgrader *http.Transport
	// failure is why the node is not used.
	failure error
	// retries counts the calls that were repeated during the current answer.
	retries int
}

// lane is an HTTP/2 connection to a node and its streams without a call.
type lane struct {
	transport http.RoundTripper
	idle      []*talk.Stream
}

// String names the node in errors.
func (n *productNode) String() string { return "the node at " + n.URL }

// sender sends a request and fills the responses.
type sender func(request []byte, responses ...[]byte) error

// call pays for a call, and lets exchange make it on a stream.
func (r *remote) call(
	ctx context.Context, n *productNode, h talk.Header, exchange func(sender) error,
) (err error) {
	lane, timeout := &n.lanes[0], prepareTimeout
	if h.Vectors > 0 {
		lane, timeout = &n.lanes[1], multiplyTimeout
	}
	ctx, stop := context.WithTimeoutCause(ctx, timeout, errStalled)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer time.AfterFunc(transport.PingInterval, func() { n.watchLink(ctx, cancel) }).Stop()
	defer func() {
		if err != nil && errors.Is(context.Cause(ctx), errStalled) {
			err = fmt.Errorf("call %s: %w", n, errStalled)
		}
	}()
	h.Session, err = n.meter.Spend(ctx, talk.Work(r.brain.Graph, h.Matrix, h.Vectors))
	if errors.Is(err, base.ErrRefused) && !errors.Is(err, base.ErrPrice) {
		r.dismiss(n, err) // a retry would only sign more vouchers
	}
	if err != nil {
		return err
	}
	stream, err := r.stream(ctx, n, lane)
	if err != nil {
		return base.WrapRPC("connect to "+n.String(), err)
	}
	err = exchange(func(request []byte, responses ...[]byte) error {
		if err := stream.Call(ctx, h, request, responses...); err != nil {
			if connect.IsWireError(err) {
				n.meter.Reset() // the node may have lost the session
			}
			return base.WrapRPC("call "+n.String(), err)
		}
		r.sent.Add(int64(len(request)))
		for _, response := range responses {
			r.received.Add(int64(len(response)))
		}
		return nil
	})
	if err != nil {
		stream.Close()
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	lane.idle = append(lane.idle, stream)
	return nil
}

// watchLink cancels a slow call if the node's port becomes unreachable. An upgraded connection has
// no pings.
func (n *productNode) watchLink(ctx context.Context, cancel context.CancelCauseFunc) {
	for n.status != nil && ctx.Err() == nil {
		if _, err := n.status.Address(ctx, ""); base.SilentPeer(err) {
			cancel(errStalled)
		}
		_ = ctxtime.Sleep(ctx, transport.PingInterval)
	}
}

// stream returns an idle stream of a lane, or a new one.
func (r *remote) stream(ctx context.Context, n *productNode, l *lane) (*talk.Stream, error) {
	r.mu.Lock()
	if last := len(l.idle) - 1; last >= 0 {
		defer r.mu.Unlock()
		s := l.idle[last]
		l.idle = l.idle[:last]
		return s, nil
	}
	upgrader := n.upgrader
	r.mu.Unlock()
	if upgrader != nil {
		s, err := talk.Upgrade(ctx, upgrader, n.URL)
		if !errors.Is(err, talk.ErrNoUpgrade) {
			return s, err
		}
		upgrader.CloseIdleConnections()
		r.mu.Lock()
		n.upgrader = nil
		r.mu.Unlock()
	}
	return talk.Dial(ctx, l.transport, n.URL)
}

// closeIdle ends the streams without a call. A node would end them after a while, and the next call
// would then waste its masks.
func (r *remote) closeIdle() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.nodes {
		for i := range n.lanes {
			for _, s := range n.lanes[i].idle {
				s.Close()
			}
			n.lanes[i].idle = nil
		}
	}
}

// close ends the node's session and connections.
func (n *productNode) close(ctx context.Context) error {
	if n.meter == nil {
		return nil
	}
	for i := range n.lanes {
		if own, ok := n.lanes[i].transport.(*http.Transport); ok {
			own.CloseIdleConnections()
		}
	}
	return n.meter.Close(ctx)
}

// owner returns the node of a matrix, and finds one if there is none.
func (r *remote) owner(ctx context.Context, matrix int) (*productNode, error) {
	for {
		r.mu.Lock()
		n := r.owners[matrix]
		r.mu.Unlock()
		if n != nil {
			return n, nil
		}
		if err := r.place(ctx); err != nil {
			return nil, err
		}
	}
}

// dismiss stops using a node, and takes its matrices from it.
func (r *remote) dismiss(n *productNode, why error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n.failure == nil || errors.Is(why, base.ErrVerification) {
		n.failure = why
	}
	if slices.Contains(r.owners, n) && !slices.Contains(r.warnings, why.Error()) {
		r.warnings = append(r.warnings, why.Error())
	}
	for i, owner := range r.owners {
		if owner == n {
			r.owners[i] = nil
		}
	}
}

func (r *remote) failure(n *productNode) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return n.failure
}

// unplaced returns the first run of matrices without a node; count is 0 if there is none.
func (r *remote) unplaced() (first, count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first = slices.Index(r.owners, nil)
	for first >= 0 && first+count < len(r.owners) && r.owners[first+count] == nil {
		count++
	}
	return first, count
}

// place finds a node for every matrix that has none. Each node takes as many consecutive matrices
// as fit its memory, so a model that is too large for one node is spread over several.
func (r *remote) place(ctx context.Context) error {
	if err := r.placing.LockContext(ctx); err != nil {
		return err
	}
	defer r.placing.Unlock()
	if _, count := r.unplaced(); count == 0 {
		return nil
	}
	r.brain.conn.Emit(ctx, base.Event{Phase: phases.LoadModel})
	var problems []error
	for _, n := range r.candidates(ctx) {
		err := r.failure(n)
		if err == nil {
			err = r.fill(ctx, n)
		}
		if _, count := r.unplaced(); count == 0 {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("load the model: %w", ctx.Err())
		}
		if r.brain.conn.Transport.Link.GaveUp(err) {
			return err
		}
		if err != nil {
			problems = append(problems, err)
		}
	}
	if len(problems) == 0 {
		return fmt.Errorf("%w: no miner is available in the chosen regions", base.ErrRefused)
	}
	return errors.Join(problems...)
}

// candidates returns the nodes to try: those that the caller named, then the cluster's other
// miners. The list is extended each time, and does not shrink when the cluster cannot be asked.
func (r *remote) candidates(ctx context.Context) []*productNode {
	c, regions := r.brain, r.brain.Regions
	var list []transport.Node
	if len(regions) == 0 {
		list = c.conn.Transport.Named()
	}
	// The named nodes report why the cluster does not answer.
	members, _ := c.conn.Transport.ListNodes(ctx)
	for _, m := range members[:min(len(members), transport.NodesMax)] {
		inRegion := len(regions) == 0 || slices.Contains(regions, m.GetRegion())
		if m.GetMiner() && inRegion && m.GetEndpoint() != "" && len(m.GetAddress()) == abi.AddressBytes {
			list = append(list, transport.Node{
				URL: transport.EndpointURL(m.GetEndpoint()), Address: abi.Address(m.GetAddress()),
			})
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, at := range list {
		if !slices.ContainsFunc(r.nodes, func(n *productNode) bool { return n.URL == at.URL }) {
			r.nodes = append(r.nodes, &productNode{Node: at})
		}
	}
	return slices.Clone(r.nodes)
}

// fill gives a node as many of the unplaced matrices as it takes. It returns why it took no more.
func (r *remote) fill(ctx context.Context, n *productNode) error {
	ctx, stop := context.WithTimeout(ctx, loadTimeout)
	defer stop()
	if same, err := r.reach(ctx, n); same || err != nil {
		return err
	}
	b := r.brain
	for first, count := r.unplaced(); count > 0; first, count = r.unplaced() {
		resp, err := n.calls.LoadMatrices(ctx, &cerberusv1.LoadMatricesRequest{
			Brain: uint32(b.Number), ModuleDigest: b.Module[:], First: uint32(first), Count: uint32(count),
		})
		if err != nil {
			return base.WrapRPC("load Brain "+b.Name+" on "+n.String(), err)
		}
		taken := int(min(resp.GetCount(), uint32(count)))
		if err := r.assign(n, first, taken); err != nil {
			return err
		}
		if taken < count {
			return fmt.Errorf("%w: Brain %s does not fit the memory of the nodes: %s needs %d MB and "+
				"allows %d MB; raise --language-memory-bytes there, add a miner, or use --local", base.ErrRefused,
				b.Name, n, resp.GetNeededBytes()/1e6+1, resp.GetLimitBytes()/1e6)
		}
	}
	return nil
}

// assign gives matrices to a node, unless it was dismissed while it loaded them.
func (r *remote) assign(n *productNode, first, count int) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n.failure != nil {
		return n.failure
	}
	for i := range count {
		r.owners[first+i] = n
	}
	return nil
}

// reach sets up the calls to a node. same reports that it is another URL of a known node.
func (r *remote) reach(ctx context.Context, n *productNode) (same bool, err error) {
	if n.meter != nil {
		return false, nil
	}
	c := r.brain
	conn, err := c.conn.Transport.Dial(n.URL, r.brain.Cluster, transport.WithoutRetries)
	if err != nil {
		return false, err
	}
	greeting, stop := context.WithTimeout(ctx, transport.ShortCallTimeout)
	defer stop()
	address, err := conn.Address(greeting, "connect to "+n.String())
	if err != nil {
		return false, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	n.Address = address
	if slices.ContainsFunc(r.nodes, func(m *productNode) bool {
		return m.meter != nil && m.Address == n.Address
	}) {
		return true, nil
	}
	if c.conn.Transport.Link.Timeout > 0 && strings.HasPrefix(conn.URL, "https:") {
		n.status = &conn
	}
	n.setTransports(conn.RoundTripper())
	n.calls = cerberusv1connect.NewLanguageServiceClient(conn.HTTP, conn.URL, conn.Options)
	n.meter = r.brain.host.NewMeter(n.Node)
	return false, nil
}

// setTransports derives the transports for streams. A caller's transport of another type than
// http.Transport is used as it is, and must support HTTP/2.
func (n *productNode) setTransports(rt http.RoundTripper) {
	n.lanes[0].transport, n.lanes[1].transport = rt, rt
	if t, ok := rt.(*http.Transport); ok {
		n.lanes[0].transport, n.lanes[1].transport = talk.NewTransport(t), talk.NewTransport(t)
		n.upgrader = talk.NewUpgrader(t)
	}
}
