package mandate_test

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/host/internal/mandate"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestEnclosedInputs: a node commits in a client's name the inputs that came with the call, as the
// client described them, and nothing else.
func TestEnclosedInputs(t *testing.T) {
	r := taskRows(t)[0]
	req, isRequest := r.request.(*cerberusv1.SubmitTaskRequest)
	task, isTask := r.command.(*raftlogv1.SubmitTask)
	if !isRequest || !isTask {
		t.Fatalf("the first row is %T", r.command)
	}
	req.GetInputs()[0].Data = fill(1, 5)
	signed := call(t, r.procedure, "application/proto", encode(t, req))
	check := func(commit *raftlogv1.CommitBlob) error {
		task.Blobs = []*raftlogv1.CommitBlob{commit}
		return mandate.Check(signed, cluster(), command(t, r.kind, task))
	}
	honest := &raftlogv1.CommitBlob{
		Digest: fill(3, 32), SizeBytes: 5, Kind: raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT,
		Owner: task.GetClient(), Regions: task.GetRegions(),
	}
	fields := honest.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		f, forged := fields.Get(i), proto.CloneOf(honest)
		alter(forged.ProtoReflect(), f)
		open := f.Name() == "expires_ms" || f.Name() == "holders"
		if err := check(forged); open != (err == nil) {
			t.Errorf("%s may be changed: %t, got %v", f.Name(), open, err)
		}
	}
	honest.Digest, honest.SizeBytes = fill(4, 32), 0
	if err := check(honest); !errors.Is(err, mandate.ErrMandate) {
		t.Errorf("an input that was uploaded: %v", err)
	}
}
