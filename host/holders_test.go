package host_test

import (
	"bytes"
	"crypto/rand"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// directories has the data directory of each node.
type directories []string

func (d directories) remember(i int, o *host.Options) { d[i] = o.Config.DataDir }

// holders returns the nodes whose disk has a blob.
func (d directories) holders(digest []byte) []int {
	name := abi.Digest(digest).String()[len("sha256:"):]
	var list []int
	for i, dir := range d {
		if _, err := os.Stat(filepath.Join(dir, "blobs", "blobs", name[:2], name)); err == nil {
			list = append(list, i)
		}
	}
	return list
}

// TestBlobsAreOnTwoNodes: before a task can name them, and again after one of them died. The log
// hardly grows with the size of what is uploaded.
func TestBlobsAreOnTwoNodes(t *testing.T) {
	t.Parallel() // it waits for most of its time
	disks := make(directories, 3)
	c := hosttest.StartCluster(t, time.Now, 3, disks.remember)
	client := c.Node(0).Stranger()
	large := make([]byte, 24<<20)
	if _, err := rand.Read(large); err != nil {
		t.Fatal(err)
	}
	leader := c.Node(c.Leader(0))
	appended := func() int {
		text := metric(t, leader, "cerberus_raft_appended_bytes_total")
		n, err := strconv.ParseFloat(text, 64)
		if err != nil {
			t.Fatal(err)
		}
		return int(n)
	}
	before := appended()
	digest := client.Upload(cerberusv1.BlobKind_BLOB_KIND_KEY_SET, large)
	if n := len(disks.holders(digest[:])); n < 2 {
		t.Fatalf("%d nodes have the blob when its client is told that it is stored", n)
	}
	// The limit leaves room for the entries of an election during the upload.
	if grown := appended() - before; grown > 8<<10 {
		t.Errorf("the log grew by %d bytes for one blob", grown)
	}
	dies := disks.holders(digest[:])[1]
	c.Kill(dies)
	c.Await("another copy", func() bool {
		alive := 0
		for _, i := range disks.holders(digest[:]) {
			if i != dies {
				alive++
			}
		}
		return alive == 2
	})
}

// TestRegions: what is bound to a region is never on a disk elsewhere, in whatever form; those
// who had it say so and sign it, and delete it when its client wants it gone.
func TestRegions(t *testing.T) {
	t.Parallel() // it waits for most of its time
	const outside = 2
	disks := make(directories, 3)
	setup := hosttest.Setup(t)
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		disks.remember(i, o)
		o.Setup = setup
		o.Config.Region = "north"
		if i == outside {
			o.Config.Region = "south"
		}
	})
	installed := c.Node(outside).Install(1, hosttest.Square(t, "square"))
	client := c.Node(0).Stranger()
	client.Regions = []string{"north"}
	q, req := proofRequest(t, client, installed)
	// Any node takes the task, and may not touch its blobs.
	id := submit(t, c.Node(outside).As(client.Key), req)
	task := client.AwaitSettled(id)
	if a := task.GetAttestation(); a.GetState() != settled || c.Index(a.GetMiner()) == outside ||
		c.Index(a.GetVerdicts()[0].GetValidator()) == outside {
		t.Fatalf("attestation %v", a)
	}
	output := client.Download(task.GetOutputs()[0].GetDigest())
	proof := client.Download(task.GetAttestation().GetBundleDigest())
	secrets := map[string][]byte{"input": q.Input, "keys": q.KeySet, "output": output, "proof": proof}
	for name, data := range secrets {
		if !contains(t, disks[0], data) && !contains(t, disks[1], data) {
			t.Errorf("the search does not find the %s where it is", name)
		}
		if contains(t, disks[outside], data) {
			t.Errorf("a part of the %s is outside its region", name)
		}
	}
	report, err := client.Tasks.GetPlacement(t.Context(), &cerberusv1.GetPlacementRequest{Id: id})
	if err != nil {
		t.Fatal(err)
	}
	for _, data := range secrets {
		digest := abi.SumDigest(data)
		for _, i := range disks.holders(digest[:]) {
			if h := said(t, c, report.GetHoldings(), digest, i); h != attest.HoldingPresent {
				t.Errorf("node %d has %s and does not say so", i, digest)
			}
		}
	}
	removed, err := client.Tasks.RemoveTask(t.Context(), &cerberusv1.RemoveTaskRequest{Id: id})
	if err != nil {
		t.Fatal(err)
	}
	keys := abi.SumDigest(q.KeySet)
	revoked, err := client.Blobs.RevokeBlob(t.Context(),
		&cerberusv1.RevokeBlobRequest{Digest: keys[:]})
	if err != nil {
		t.Fatal(err)
	}
	receipts := append(removed.GetHoldings(), revoked.GetHoldings()...)
	for name, data := range secrets {
		wantGone(t, c, disks, receipts, name, data)
	}
}

// wantGone fails the test if a node says that it still has a blob, or has a part of it.
func wantGone(
	t *testing.T, c *hosttest.Cluster, disks directories, receipts []*cerberusv1.Holding,
	name string, data []byte,
) {
	t.Helper()
	for i := range disks {
		if said(t, c, receipts, abi.SumDigest(data), i) == attest.HoldingPresent {
			t.Errorf("node %d keeps the %s", i, name)
		}
		if contains(t, disks[i], data) {
			t.Errorf("a part of the %s is still on node %d", name, i)
		}
	}
}

// said returns the signed word of a node about a blob; "" if it was not asked.
func said(
	t *testing.T, c *hosttest.Cluster, list []*cerberusv1.Holding, digest abi.Digest, node int,
) attest.HoldingState {
	t.Helper()
	for _, h := range list {
		if !bytes.Equal(h.GetDigest(), digest[:]) || c.Index(h.GetNode()) != node {
			continue
		}
		if h.GetMissing() != "" {
			t.Fatalf("node %d said nothing about %s: %s", node, digest, h.GetMissing())
		}
		word, err := attest.VerifyHolding(h.GetText(), attest.Signature(h.GetSignature()))
		if err != nil || word.Blob != digest || word.Node != c.Node(node).Address() {
			t.Fatalf("the word of node %d about %s: %v", node, digest, err)
		}
		return word.State()
	}
	return ""
}

// contains reports whether some file below a directory has a piece of the data, of which pieces
// from all over it are looked for.
func contains(t *testing.T, dir string, data []byte) bool {
	t.Helper()
	const piece, pieces = 24, 16
	found := false
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		file, err := os.ReadFile(path)
		for i := range pieces {
			at := (len(data) - piece) * (i + 1) / (pieces + 1)
			found = found || bytes.Contains(file, data[at:at+piece])
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
