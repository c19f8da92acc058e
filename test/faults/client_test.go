package faults_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// callTimeout is how long a client waits for an answer before it gives up.
const callTimeout = 5 * time.Second

// api is one node's API as one account sees it.
type api struct {
	key     *identity.Key
	http    *http.Client
	cluster []byte
	url     string

	nodes  cerberusv1connect.NodeServiceClient
	blobs  cerberusv1connect.BlobServiceClient
	brains cerberusv1connect.BrainServiceClient
	tasks  cerberusv1connect.TaskServiceClient
}

// scheme is what nodes speak with other machines.
const scheme = "https"

// as returns the API of a node, which has to answer.
func (n *node) as(key *identity.Key) *api {
	n.t.Helper()
	base := &http.Transport{
		DialContext: (&net.Dialer{Timeout: callTimeout}).DialContext,
		// Who answers is not what is tested here, and nodes vouch for themselves.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13},
	}
	n.t.Cleanup(base.CloseIdleConnections)
	signer := identity.NewTransport(base, key, time.Now, rand.Reader)
	a := &api{key: key, http: &http.Client{Transport: signer}, url: scheme + "://" + endpoint(n.host)}
	a.nodes = cerberusv1connect.NewNodeServiceClient(a.http, a.url)
	a.blobs = cerberusv1connect.NewBlobServiceClient(a.http, a.url)
	a.brains = cerberusv1connect.NewBrainServiceClient(a.http, a.url)
	a.tasks = cerberusv1connect.NewTaskServiceClient(a.http, a.url)
	eventually(n.t, "ask for the cluster", func(ctx context.Context) error {
		status, err := a.nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
		if err == nil && len(status.GetClusterId()) == 0 {
			err = errors.New("there is none yet")
		}
		if err == nil {
			a.cluster = status.GetClusterId()
			signer.SetCluster(a.cluster)
		}
		return err
	})
	return a
}

// ready returns an error unless the node takes tasks.
func (a *api) ready(ctx context.Context) error {
	status, err := a.nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
	if err == nil && !status.GetReady() {
		err = errors.New(status.GetNotReadyReason())
	}
	return err
}

// probe returns the status of a health page.
func (a *api) probe(ctx context.Context, path string) (int, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, a.url+path, nil)
	if err != nil {
		return 0, err
	}
	resp, err := a.http.Do(r)
	if err != nil {
		return 0, err
	}
	return resp.StatusCode, resp.Body.Close()
}

// reason returns the stable word of a refusal, or "" if no node refused.
func reason(err error) string {
	var e *connect.Error
	if !errors.As(err, &e) {
		return ""
	}
	for _, d := range e.Details() {
		if v, err := d.Value(); err == nil {
			if detail, ok := v.(*cerberusv1.ErrorDetail); ok {
				return detail.GetReason()
			}
		}
	}
	return ""
}

// upload stores a blob of one chunk after the other. committing reports whether it may be
// there although there was an error.
func (a *api) upload(
	ctx context.Context, kind cerberusv1.BlobKind, data []byte,
) (committing bool, err error) {
	d := abi.SumDigest(data)
	start, err := a.blobs.StartUpload(ctx, &cerberusv1.StartUploadRequest{
		Digest: d[:], Bytes: int64(len(data)), Kind: kind,
	})
	if err != nil || start.GetComplete() {
		return false, err
	}
	size := int(start.GetChunkBytes())
	for _, r := range start.GetMissing() {
		for i := int(r.GetFirst()); i < int(r.GetEnd()); i++ {
			part := data[i*size : min((i+1)*size, len(data))]
			sum := abi.SumDigest(part)
			_, err := a.blobs.PutChunk(ctx, &cerberusv1.PutChunkRequest{
				UploadId: start.GetUploadId(), Index: int32(i), Data: part, Digest: sum[:],
			})
			if err != nil {
				return false, err
			}
		}
	}
	_, err = a.blobs.CommitUpload(ctx, &cerberusv1.CommitUploadRequest{
		UploadId: start.GetUploadId(),
	})
	return true, err
}

// download reads a whole blob and returns an error if its bytes are not those of the digest.
func (a *api) download(ctx context.Context, d abi.Digest) ([]byte, error) {
	var data []byte
	for {
		part, err := a.blobs.ReadBlob(ctx, &cerberusv1.ReadBlobRequest{
			Digest: d[:], Offset: int64(len(data)), Limit: 1 << 20,
		})
		if err != nil {
			return nil, err
		}
		data = append(data, part.GetData()...)
		if int64(len(data)) >= part.GetTotalBytes() || len(part.GetData()) == 0 {
			break
		}
	}
	if got := abi.SumDigest(data); !got.Equal(d) {
		return nil, fmt.Errorf("the node sent %s for %s", got, d)
	}
	return data, nil
}

// work is a Brain that nodes run, and a question for it.
type work struct {
	question *hosttest.Question
	submit   *cerberusv1.SubmitTaskRequest
}

// request returns the submission of the question as a task of some name.
func (w *work) request(task string) *cerberusv1.SubmitTaskRequest {
	return &cerberusv1.SubmitTaskRequest{
		Brain: w.submit.GetBrain(), ModuleDigest: w.submit.GetModuleDigest(),
		PlanDigest: w.submit.GetPlanDigest(), Inputs: w.submit.GetInputs(),
		KeySet: w.submit.GetKeySet(), IdempotencyKey: once(task),
	}
}

// install registers a Brain that squares four numbers and uploads a question for it.
func (a *api) install(t *testing.T, client *api) *work {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	manifest := hosttest.SquareManifest("square")
	manifest.Params = "ckks-13"
	module := hosttest.Attach(t, hosttest.SquareCode(), manifest)
	digest := abi.SumDigest(module)
	if _, err := a.upload(ctx, cerberusv1.BlobKind_BLOB_KIND_MODULE, module); err != nil {
		t.Fatal(err)
	}
	registered, err := a.brains.RegisterModule(ctx, &cerberusv1.RegisterModuleRequest{
		Brain: 1, ModuleDigest: digest[:],
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = a.brains.ActivateModule(ctx, &cerberusv1.ActivateModuleRequest{
		Brain: 1, ModuleDigest: digest[:],
	})
	if err != nil {
		t.Fatal(err)
	}
	plan := registered.GetVersion().GetPlans()[0].GetPlanDigest()
	raw, err := a.download(ctx, abi.Digest(plan))
	if err != nil {
		t.Fatal(err)
	}
	// The blob is a label and the Plan's text, each after its length in 8 bytes.
	parsed, err := fhe.ParsePlan(raw[8+int(raw[0])+8:])
	if err != nil {
		t.Fatal(err)
	}
	q := hosttest.Encrypt(t, parsed, []float64{1, -2, 3, 0.5})
	input, keys := abi.SumDigest(q.Input), abi.SumDigest(q.KeySet)
	for kind, data := range map[cerberusv1.BlobKind][]byte{
		cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT: q.Input,
		cerberusv1.BlobKind_BLOB_KIND_KEY_SET:    q.KeySet,
	} {
		if _, err := client.upload(ctx, kind, data); err != nil {
			t.Fatal(err)
		}
	}
	return &work{q, &cerberusv1.SubmitTaskRequest{
		Brain: 1, ModuleDigest: digest[:], PlanDigest: plan, KeySet: keys[:],
		Inputs: []*cerberusv1.NamedBlob{{
			Name: parsed.Inputs[0].Name, Digest: input[:], Bytes: int64(len(q.Input)),
		}},
	}}
}
