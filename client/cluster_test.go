package client

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// dialAll makes a client of several nodes.
func dialAll(t *testing.T, handlers ...http.Handler) *Client {
	t.Helper()
	var urls []string
	for _, h := range handlers {
		server := httptest.NewServer(h)
		t.Cleanup(server.Close)
		urls = append(urls, server.URL)
	}
	transport := new(http.Transport)
	t.Cleanup(transport.CloseIdleConnections)
	c, err := New(Config{
		Node: strings.Join(urls, ","), Store: NewMemStore(), Sandbox: newSandbox(t),
		Transport: transport,
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// placedNode is a node of a cluster that stands in a region and knows its own uploads only.
type placedNode struct {
	cerberusv1connect.UnimplementedNodeServiceHandler
	blobNode

	region  string
	started bool
}

func refusal(t *testing.T, code connect.Code, reason string) error {
	t.Helper()
	detail, err := connect.NewErrorDetail(&cerberusv1.ErrorDetail{Reason: reason, Fix: "Its own."})
	if err != nil {
		t.Fatal(err)
	}
	refused := connect.NewError(code, errors.New("no"))
	refused.AddDetail(detail)
	return refused
}

func (n *placedNode) handler(t *testing.T) http.Handler {
	t.Helper()
	n.chunks = make(map[int32][]byte)
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewBlobServiceHandler(placedBlobs{n, t}))
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(n))
	return mux
}

func (n *placedNode) ListNodes(
	context.Context, *cerberusv1.ListNodesRequest,
) (*cerberusv1.ListNodesResponse, error) {
	return &cerberusv1.ListNodesResponse{Nodes: []*cerberusv1.Node{
		{Endpoint: "10.0.0.1:7411", Region: "here", Alive: true},
		{Endpoint: "10.0.0.2:7411", Region: "there", Alive: true},
		{Endpoint: "127.0.0.1:7412", Region: "beside", Alive: true},
		{Endpoint: "10.0.0.3:7411", Region: "gone"},
		{Endpoint: "10.0.0.4:7411", Alive: true},
	}}, nil
}

// placedBlobs is the blob service of a placedNode.
type placedBlobs struct {
	*placedNode

	t *testing.T
}

func (b placedBlobs) StartUpload(
	ctx context.Context, req *cerberusv1.StartUploadRequest,
) (*cerberusv1.StartUploadResponse, error) {
	if len(req.GetRegions()) > 0 && !slices.Contains(req.GetRegions(), b.region) {
		return nil, refusal(b.t, connect.CodeFailedPrecondition, base.WrongRegion)
	}
	b.started = true
	return b.blobNode.StartUpload(ctx, req)
}

func (b placedBlobs) PutChunk(
	ctx context.Context, req *cerberusv1.PutChunkRequest,
) (*cerberusv1.PutChunkResponse, error) {
	if !b.started {
		return nil, refusal(b.t, connect.CodeNotFound, "unknown_upload")
	}
	return b.blobNode.PutChunk(ctx, req)
}

// TestUploadGoesOnElsewhere: when a node dies in the middle of an upload, the next one gets all
// of it.
func TestUploadGoesOnElsewhere(t *testing.T) {
	dying := &placedNode{blobNode: blobNode{cutAfter: 4, cuts: 1 << 20}}
	next := new(placedNode)
	c := dialAll(t, dying.handler(t), next.handler(t))
	data := pattern(95)
	sent, err := c.conn.Upload(t.Context(), cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT,
		abi.SumDigest(data),
		data, nil, nil)
	if err != nil || sent != 40+95 || !bytes.Equal(next.content(), data) {
		t.Errorf("sent %d, %v; the next node has %d bytes", sent, err, len(next.content()))
	}
}

// TestUploadGoesToItsRegion: of several nodes the one takes a blob that stands where it may lie.
func TestUploadGoesToItsRegion(t *testing.T) {
	here, there := &placedNode{region: "here"}, &placedNode{region: "there"}
	c := dialAll(t, here.handler(t), there.handler(t))
	data := pattern(95)
	for _, test := range []struct {
		regions []string
		node    *placedNode
	}{{[]string{"there"}, there}, {[]string{"here", "nowhere"}, here}} {
		_, err := c.conn.Upload(t.Context(), cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT,
			abi.SumDigest(data),
			data, test.regions, nil)
		if err != nil || !bytes.Equal(test.node.content(), data) {
			t.Errorf("%v: %v, %d bytes", test.regions, err, len(test.node.content()))
		}
	}
}

// TestWrongRegionNamesANode: whoever asked a node outside the regions is told where to go.
func TestWrongRegionNamesANode(t *testing.T) {
	c := dialAll(t, (&placedNode{region: "here"}).handler(t))
	refused := base.WrapRPC("upload", refusal(t, connect.CodeFailedPrecondition, base.WrongRegion))
	for region, want := range map[string]string{
		"there":   "upload: no. Use a node in that region: --node https://10.0.0.2:7411 (there)",
		"beside":  "upload: no. Use a node in that region: --node http://127.0.0.1:7412 (beside)",
		"gone":    "upload: no. The nodes in that region do not respond: 10.0.0.3:7411",
		"nowhere": "upload: no. No node declares nowhere; there are beside, gone, here, there",
		"":        "upload: no. Its own.",
	} {
		b := &Brain{client: c}
		if region != "" {
			b.regions = []string{region}
		}
		if got := b.whereTo(t.Context(), refused); got.Error() != want || !errors.Is(got, ErrRefused) {
			t.Errorf("%q: %v", region, got)
		}
	}
	b := &Brain{client: c, regions: []string{"there"}}
	if got := b.whereTo(t.Context(), ErrVerification); !errors.Is(got, ErrVerification) {
		t.Errorf("another error became %v", got)
	}
	malformed := OpenOptions{Regions: []string{"a\nb"}}
	if _, err := c.Open(t.Context(), "x", malformed); !errors.Is(err, ErrUsage) {
		t.Errorf("a malformed region: %v", err)
	}
}

// TestWatchGoesOnElsewhere: a task is followed to its end at another node when its first one
// breaks off and then knows no leader.
func TestWatchGoesOnElsewhere(t *testing.T) {
	running := cerberusv1.TaskState_TASK_STATE_RUNNING
	first := &taskNode{script: []func(func(cerberusv1.TaskState) error) error{
		func(tell func(cerberusv1.TaskState) error) error {
			return errors.Join(tell(running), notReady(t))
		},
	}}
	second := &taskNode{script: []func(func(cerberusv1.TaskState) error) error{
		func(tell func(cerberusv1.TaskState) error) error {
			return errors.Join(tell(running), tell(cerberusv1.TaskState_TASK_STATE_DONE))
		},
	}}
	var handlers []http.Handler
	for _, n := range []*taskNode{first, second} {
		mux := http.NewServeMux()
		mux.Handle(cerberusv1connect.NewTaskServiceHandler(n))
		handlers = append(handlers, mux)
	}
	c := dialAll(t, handlers...)
	task, err := c.watch(t.Context(), &cerberusv1.Task{Id: bytes.Repeat([]byte{7}, 32)}, false)
	if err != nil || task.GetState() != cerberusv1.TaskState_TASK_STATE_DONE ||
		first.count() != 1 || second.count() != 1 {
		t.Errorf("%v, %v after %d and %d streams", task, err, first.count(), second.count())
	}
}

// TestWaitReadyLooksAround: a node that is not ready does not keep a client from one that is.
func TestWaitReadyLooksAround(t *testing.T) {
	starting := new(statusNode)
	starting.starting.Store(1 << 30)
	ready := &statusNode{status: &cerberusv1.GetStatusResponse{Ready: true}}
	var handlers []http.Handler
	for _, n := range []*statusNode{starting, ready} {
		mux := http.NewServeMux()
		mux.Handle(cerberusv1connect.NewNodeServiceHandler(n))
		handlers = append(handlers, mux)
	}
	c := dialAll(t, handlers...)
	if err := c.WaitReady(t.Context()); err != nil || c.Node() != c.conn.Addresses[1] {
		t.Errorf("%v at %s", err, c.Node())
	}
}

// TestStaleReads: only questions are marked, and only if the caller allows old answers.
func TestStaleReads(t *testing.T) {
	seen := make(map[string]string)
	h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		seen[r.URL.Path] = r.Header.Get(transport.StalenessHeader)
		w.WriteHeader(http.StatusNotFound)
	})
	server := httptest.NewServer(h)
	defer server.Close()
	for _, test := range []struct {
		config Config
		want   string
	}{{Config{}, ""}, {Config{MaxStaleness: 2500e6}, "2500"}} {
		test.config.Node, test.config.Store = server.URL, NewMemStore()
		test.config.Sandbox = newSandbox(t)
		c, err := New(test.config)
		if err != nil {
			t.Fatal(err)
		}
		_, listErr := c.conn.Brains.ListBrains(t.Context(), &cerberusv1.ListBrainsRequest{})
		_, retireErr := c.conn.Brains.RetireBrain(t.Context(), &cerberusv1.RetireBrainRequest{})
		stream, err := c.conn.Tasks.WatchTask(t.Context(), &cerberusv1.WatchTaskRequest{})
		if err == nil {
			err = errors.Join(stream.Err(), stream.Close())
		}
		if listErr == nil || retireErr == nil {
			t.Errorf("no errors: %v, %v, %v", listErr, retireErr, err)
		}
		if seen[cerberusv1connect.BrainServiceListBrainsProcedure] != test.want ||
			seen[cerberusv1connect.TaskServiceWatchTaskProcedure] != test.want ||
			seen[cerberusv1connect.BrainServiceRetireBrainProcedure] != "" {
			t.Errorf("%s: %q", test.want, seen)
		}
	}
}
