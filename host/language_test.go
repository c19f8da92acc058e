package host_test

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/language/talk"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// languageBrain is a test Brain for slot 1.
type languageBrain struct {
	module, model []byte
	digest        abi.Digest
	manifest      *abi.Manifest
	// matrices are in the order of the graph, which is that of the model.
	matrices []abi.Tensor
}

func newLanguageBrain(t *testing.T, o languagetest.Options) *languageBrain {
	b := new(languageBrain)
	b.module, b.model = languagetest.Build(t, o)
	b.digest = abi.SumDigest(b.module)
	b.manifest, _ = abi.ModuleManifest(b.module)
	for _, tensor := range b.manifest.Model.Tensors {
		if tensor.Type == abi.Rows8 && !strings.HasSuffix(tensor.Name, ".table") {
			b.matrices = append(b.matrices, tensor)
		}
	}
	return b
}

func (b *languageBrain) shape(matrix int) mask.Shape {
	return mask.Shape{Rows: b.matrices[matrix].Shape[0], Cols: b.matrices[matrix].Shape[1]}
}

// newAuthor returns a client of a node that may register Brains.
func newAuthor(t *testing.T, n *hosttest.Node) *client.Client {
	c, err := client.New(client.Config{Node: n.URL})
	succeed(t, err)
	t.Cleanup(func() { c.Close() })
	address := c.Address()
	_, err = n.Admin.Nodes.SetRole(t.Context(), &cerberusv1.SetRoleRequest{
		Address: address[:], Role: cerberusv1.Role_ROLE_AUTHOR, Grant: true,
	})
	succeed(t, err)
	return c
}

func (b *languageBrain) install(t *testing.T, author *client.Client) {
	t.Helper()
	version, err := admin.New(author).Register(t.Context(), 1, b.module, b.model)
	if succeed(t, err); len(version.GetPlans()) != 0 {
		t.Errorf("the version has Plans: %v", version)
	}
	succeed(t, admin.New(author).Activate(t.Context(), 1, b.digest))
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// refusedAs fails unless err is a node's refusal with a reason and a message that contains text.
func refusedAs(t *testing.T, err error, reason api.Reason, text string) {
	t.Helper()
	got := ""
	if e, ok := errors.AsType[*client.RPCError](err); ok {
		got = e.Reason
	} else if e, ok := errors.AsType[*connect.Error](err); ok && len(e.Details()) == 1 {
		detail, _ := e.Details()[0].Value()
		got = detail.(*cerberusv1.ErrorDetail).GetReason()
	}
	if got != string(reason) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %q (%v), want %q with %q", got, err, reason, text)
	}
}

// speaker calls the LanguageService of one node as a new account.
type speaker struct {
	t     *testing.T
	node  *hosttest.Node
	brain *languageBrain
	key   *identity.Key
	url   string
	// signed signs requests, and transport does not.
	signed    *http.Client
	transport *http.Transport
}

func newSpeaker(t *testing.T, n *hosttest.Node, b *languageBrain, scheme string) *speaker {
	trusting := &tls.Config{InsecureSkipVerify: true}
	s := &speaker{
		t: t, node: n, brain: b, key: hosttest.Key(t), url: scheme + "://" + n.Addr().String(),
		transport: talk.NewTransport(&http.Transport{TLSClientConfig: trusting}),
	}
	t.Cleanup(s.transport.CloseIdleConnections)
	signer := identity.NewTransport(s.transport, s.key, time.Now, rand.Reader)
	signer.SetCluster(statusOf(t, n).GetClusterId())
	s.signed = &http.Client{Transport: signer}
	return s
}

func (s *speaker) load(first, count int) (*cerberusv1.LoadMatricesResponse, error) {
	return cerberusv1connect.NewLanguageServiceClient(s.signed, s.url).LoadMatrices(s.t.Context(),
		&cerberusv1.LoadMatricesRequest{
			Brain: 1, ModuleDigest: s.brain.digest[:], First: uint32(first), Count: uint32(count),
		})
}

// pay opens a session for one unit of work and returns its token.
func (s *speaker) pay() []byte {
	v := &typed.Voucher{
		Payer: s.key.Address(), Node: s.node.Address(), Brain: 1, Subject: s.brain.digest, Count: 1,
		Work: order.LanguageWork(uint64(len(s.brain.model))),
	}
	data := typed.Data{
		Cluster: typed.Cluster(statusOf(s.t, s.node).GetClusterId()), From: v.Payer, What: v,
		Expires: uint64(time.Now().Add(30 * time.Minute).Unix()),
	}
	rand.Read(data.Nonce[:])
	signature := s.key.Sign(data.Digest())
	resp, err := cerberusv1connect.NewVoucherServiceClient(s.signed, s.url).Pay(s.t.Context(),
		&cerberusv1.PayRequest{Voucher: &cerberusv1.Voucher{
			Session: data.Nonce[:], Payer: v.Payer[:], Brain: 1, Subject: v.Subject[:], Count: v.Count,
			Work: v.Work, Amount: "0", Expires: data.Expires, Signature: signature[:],
		}})
	succeed(s.t, err)
	return resp.GetToken()
}

func (s *speaker) dial() *talk.Stream {
	stream, err := talk.Dial(s.t.Context(), s.transport, s.url)
	succeed(s.t, err)
	s.t.Cleanup(stream.Close)
	return stream
}

// checkProducts multiplies 64 masked vectors by a matrix, and compares with the plain products.
func (s *speaker) checkProducts(stream *talk.Stream, token []byte, matrix int) {
	t, shape := s.t, s.brain.shape(matrix)
	rows := s.brain.model[s.brain.matrices[matrix].Offset:][:shape.Rows*shape.Cols]
	public := mask.NewPublic(s.brain.digest)
	key, err := mask.NewKey(public, mask.NewSecret(), shape, bytes.NewReader(rows))
	succeed(t, err)
	stock, h := mask.NewStock(key), talk.Header{Session: token, Matrix: matrix}
	succeed(t, stock.Prepare(func(request, result, hint []byte) error {
		return stream.Call(t.Context(), h, request, result, hint)
	}))
	h.Vectors = mask.Batch
	x, y := make([]int32, h.Vectors*shape.Cols), make([]int32, h.Vectors*shape.Rows)
	for i := range x {
		x[i] = int32(i%201 - 100)
	}
	succeed(t, stock.Multiply(y, x, func(request, response []byte) error {
		return stream.Call(t.Context(), h, request, response)
	}))
	for i, got := range y {
		for j, weight := range rows[i%shape.Rows*shape.Cols:][:shape.Cols] {
			got -= int32(int8(weight)) * x[i/shape.Rows*shape.Cols+j]
		}
		if got != 0 {
			t.Fatalf("matrix %d: number %d is off by %d", matrix, i, got)
		}
	}
}

// multiply sends a vector for the first matrix that starts with the given bytes.
func (s *speaker) multiply(stream *talk.Stream, token []byte, start string) error {
	requestBytes, responseBytes := s.brain.shape(0).MultiplyBytes(1)
	request := make([]byte, requestBytes)
	copy(request, start)
	h := talk.Header{Session: token, Vectors: 1}
	return stream.Call(s.t.Context(), h, request, make([]byte, responseBytes))
}

func TestLanguageBrainInPartsOnThreeNodes(t *testing.T) {
	b := newLanguageBrain(t, languagetest.Options{Wide: true, PartBytes: 50_000})
	var log logbook
	c := hosttest.StartCluster(t, time.Now, 3, func(_ int, o *host.Options) {
		o.Log = slog.New(slog.NewTextHandler(&log, nil))
	})
	author := newAuthor(t, c.Node(0))
	b.install(t, author)
	// Each part has two copies, so the nodes must fetch some.
	for i, scheme := range []string{"http", "https", "http"} {
		s := newSpeaker(t, c.Node(i), b, scheme)
		if i < 2 { // the last node loads each matrix when it is called
			loaded, err := s.load(0, len(b.matrices))
			if succeed(t, err); int(loaded.GetCount()) != len(b.matrices) {
				t.Fatalf("node %d: %v", i, loaded)
			}
		}
		for matrix := range b.matrices {
			s.checkProducts(s.dial(), s.pay(), matrix)
		}
		got := metric(t, c.Node(i), `cerberus_language_calls_total{kind="prepare"}`)
		if got != fmt.Sprint(len(b.matrices)) || metric(t, c.Node(i), "cerberus_language_loaded_bytes") == "0" {
			t.Errorf("node %d counts %s preparations, or no memory", i, got)
		}
	}

	s := newSpeaker(t, c.Node(0), b, "http")
	stream, token := s.dial(), s.pay()
	succeed(t, s.multiply(stream, token, ""))
	succeed(t, admin.New(author).Retire(t.Context(), 1))
	for i := range c.Len() {
		c.Await("the matrices to be freed", func() bool {
			return metric(t, c.Node(i), "cerberus_language_loaded_bytes") == "0"
		})
	}
	if s.multiply(stream, token, "") == nil {
		t.Error("a retired Brain answered")
	}
	_, err := s.load(0, 1)
	refusedAs(t, err, api.ModuleNotActive, "")
	if log.has("request failed") || log.has("panic") {
		t.Error(log.text.String())
	}
}

func TestLanguageRegistrationRefusals(t *testing.T) {
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.LevelsBehind = state.Level - (level.Language - 1)
	})
	b := newLanguageBrain(t, languagetest.Options{PartBytes: 20_000})
	_, err := admin.New(newAuthor(t, n)).Register(t.Context(), 1, b.module, b.model)
	refusedAs(t, err, api.Unsupported, "cerberus cluster upgrade")

	n = hosttest.Start(t, time.Now, nil)
	author := newAuthor(t, n)
	register := func(module []byte) error {
		digest := n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODULE, module)
		_, err := n.Admin.Brains.RegisterModule(t.Context(),
			&cerberusv1.RegisterModuleRequest{Brain: 1, ModuleDigest: digest[:]})
		return err
	}
	n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, b.model[:20_000])
	refusedAs(t, register(b.module), api.ModelMismatch, "part 2")

	changed := slices.Clone(b.model)
	changed[30_000]++
	for _, model := range [][]byte{
		nil, b.model[:len(b.model)-1], append(slices.Clone(b.model), 0), changed,
	} {
		if _, err := admin.New(author).Register(t.Context(), 1, b.module, model); !errors.Is(err,
			client.ErrUsage) {
			t.Errorf("a wrong model of %d bytes: %v", len(model), err)
		}
	}

	long := newLanguageBrain(t, languagetest.Options{LongRow: true})
	_, err = admin.New(author).Register(t.Context(), 1, long.module, long.model)
	refusedAs(t, err, api.ModuleRefused, `row 31 of tensor "wide.down"`)

	// A graph that the host refuses: the guest's layers have the wrong shape.
	code, _ := abi.RemoveSection(b.module, abi.ManifestSection)
	slices.Reverse(b.matrices[0].Shape)
	refusedAs(t, register(hosttest.Attach(t, code, b.manifest)), api.InferFailed, "")

	square := n.Install(1, hosttest.Square(t, "square"))
	b.digest = abi.Digest(square.GetModuleDigest())
	_, err = newSpeaker(t, n, b, "http").load(0, 1)
	refusedAs(t, err, api.InvalidArgument, "not a language Brain")
}

func TestLanguageServiceRefusals(t *testing.T) {
	b := newLanguageBrain(t, languagetest.Options{})
	var log logbook
	var dir string
	limit := b.shape(0).NodeBytes() + b.shape(1).NodeBytes()
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		o.Config.LanguageMemoryBytes, dir = limit, o.Config.DataDir
	})
	b.install(t, newAuthor(t, n))
	s := newSpeaker(t, n, b, "https")

	loaded, err := s.load(0, len(b.matrices))
	if succeed(t, err); loaded.GetCount() != 2 || loaded.GetLimitBytes() != limit ||
		loaded.GetNeededBytes() <= limit {
		t.Errorf("%v", loaded)
	}
	_, err = s.load(len(b.matrices), 1)
	refusedAs(t, err, api.InvalidArgument, "")
	unsigned := *s
	unsigned.signed = &http.Client{Transport: s.transport}
	_, err = unsigned.load(0, 1)
	refusedAs(t, err, api.Unauthenticated, "")

	// The secret is a valid start of a masked vector.
	const secret = "confidential"
	token := s.pay()
	succeed(t, s.multiply(s.dial(), token, secret))
	call := func(h talk.Header, size int) error {
		return s.dial().Call(t.Context(), h, bytes.Repeat([]byte(secret), size), make([]byte, 1))
	}
	var texts []string
	for _, c := range []struct {
		err    error
		reason api.Reason
	}{
		{call(talk.Header{Session: []byte(secret)}, 1<<18), api.UnknownSession},
		{call(talk.Header{Session: token, Matrix: len(b.matrices)}, 1), api.InvalidArgument},
		{call(talk.Header{Session: token, Vectors: 65}, 1), api.InvalidArgument},
		{call(talk.Header{Session: token, Vectors: 1}, 100), api.Malformed},
		{s.multiply(s.dial(), token, secret+"\xff\xff\xff\xff\xff\xff\xff"), api.Malformed},
	} {
		refusedAs(t, c.err, c.reason, "")
		texts = append(texts, c.err.Error())
	}
	s.checkProtocols(token)

	stream := s.dial()
	request, result, _ := b.shape(0).PrepareBytes()
	var spent error
	for i := 0; spent == nil && i < 100; i++ {
		h := talk.Header{Session: token, OmitHint: true}
		spent = stream.Call(t.Context(), h, make([]byte, request), make([]byte, result))
	}
	refusedAs(t, spent, api.SessionSpent, "")

	idle, token := s.dial(), s.pay()
	succeed(t, s.multiply(idle, token, secret))
	succeed(t, n.Close())
	if err := s.multiply(idle, token, secret); connect.CodeOf(err) != connect.CodeUnavailable {
		t.Errorf("after the node has stopped: %v", err)
	}
	if log.has("level=ERROR msg=\"request failed") || log.has("panic") {
		t.Error(log.text.String())
	}
	assertAbsent(t, dir, append(texts, log.text.String()), []byte(secret), token[typed.NonceBytes:])

	n = n.Restart(func(o *host.Options) { o.Config.LanguageMemoryBytes = 1 })
	_, err = newSpeaker(t, n, b, "http").load(0, 1)
	refusedAs(t, err, api.LanguageMemory, "--language-memory-bytes is 1")
}

// checkProtocols calls Talk with generated clients, and over HTTP/1.1.
func (s *speaker) checkProtocols(token []byte) {
	t := s.t
	size, responseBytes := s.brain.shape(0).MultiplyBytes(1)
	call := func(
		stream *connect.BidiStreamForClientSimple[cerberusv1.TalkRequest, cerberusv1.TalkResponse],
		vectors uint32,
	) (*cerberusv1.TalkResponse, error) {
		stream.Send(&cerberusv1.TalkRequest{
			Header: &cerberusv1.TalkHeader{Session: token, Vectors: vectors}, Data: make([]byte, size),
		})
		return stream.Receive()
	}
	for i, option := range []connect.ClientOption{
		connect.WithProtoJSON(), connect.WithClientOptions(), connect.WithGRPC(), connect.WithGRPCWeb(),
	} {
		stream, err := cerberusv1connect.NewLanguageServiceClient(&http.Client{Transport: s.transport},
			s.url, option).Talk(t.Context())
		succeed(t, err)
		defer stream.CloseResponse()
		defer stream.CloseRequest()
		response, err := call(stream, 1)
		if i == 0 {
			refusedAs(t, err, api.Unimplemented, "")
			continue
		}
		if succeed(t, err); len(response.GetData()) != responseBytes {
			t.Errorf("protocol %d: %d bytes", i, len(response.GetData()))
		}
		_, err = call(stream, 65)
		refusedAs(t, err, api.InvalidArgument, "")
	}
	resp, err := http.Post(s.node.URL+cerberusv1connect.LanguageServiceTalkProcedure,
		"application/connect+proto", http.NoBody)
	succeed(t, err)
	defer resp.Body.Close()
	if io.Copy(io.Discard, resp.Body); resp.StatusCode != http.StatusHTTPVersionNotSupported {
		t.Errorf("over HTTP/1.1: %s", resp.Status)
	}
}

// assertAbsent fails if a text or a file in dir contains a secret in a common encoding.
func assertAbsent(t *testing.T, dir string, texts []string, secrets ...[]byte) {
	t.Helper()
	succeed(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			var data []byte
			data, err = fs.ReadFile(os.DirFS(dir), path)
			texts = append(texts, string(data))
		}
		return err
	}))
	for _, secret := range secrets {
		for _, form := range []string{
			string(secret), hex.EncodeToString(secret), base64.StdEncoding.EncodeToString(secret[:12]),
			strings.Trim(fmt.Sprintf("%d", secret), "[]"),
		} {
			if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, form) }) {
				t.Errorf("%q was written", form)
			}
		}
	}
}

func TestLanguageNeedsAMinerAndAClient(t *testing.T) {
	b := newLanguageBrain(t, languagetest.Options{})
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Roles, o.Config.OpenToClients = []string{config.RoleVoter}, false
	})
	b.install(t, newAuthor(t, n))
	s := newSpeaker(t, n, b, "http")
	_, err := s.load(0, 1)
	refusedAs(t, err, api.PermissionDenied, "lacks the role client")
	address := s.key.Address()
	_, err = n.Admin.Nodes.SetRole(t.Context(), &cerberusv1.SetRoleRequest{
		Address: address[:], Role: cerberusv1.Role_ROLE_CLIENT, Grant: true,
	})
	succeed(t, err)
	_, err = s.load(0, 1)
	refusedAs(t, err, api.PermissionDenied, "not a miner")
	refusedAs(t, s.multiply(s.dial(), s.pay(), ""), api.PermissionDenied, "not a miner")
}
