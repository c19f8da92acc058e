package client

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/errcodes"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestUnstoredProofIsNoFailedVerification(t *testing.T) {
	for _, c := range []struct{ reason, message, want string }{
		{"resource_exhausted", "disk_full: disk full: 9 bytes are free", errcodes.DiskFull},
		{"resource_exhausted", "upload_quota: blob quota exceeded: blob store full", errcodes.DiskFull},
		{"resource_exhausted", "blob_quota: the blob has 91 bytes", errcodes.BlobQuota},
		{"resource_exhausted", "too little memory", ""},
		{"guest_failed", "disk full", ""},
	} {
		failure, message := &cerberusv1.ErrorDetail{Reason: c.reason}, errcodes.BundleNotStored+c.message
		task := &cerberusv1.Task{
			State: cerberusv1.TaskState_TASK_STATE_DONE, Failure: failure, FailureMessage: message,
			Attestation: &cerberusv1.Attestation{
				State:   cerberusv1.AttestationState_ATTESTATION_STATE_FAILED,
				Failure: failure, FailureMessage: message,
			},
		}

		client, err := New(Config{Node: "http://127.0.0.1:1", Store: NewMemStore()})
		if err != nil {
			t.Fatal(err)
		}
		_, err = client.watchProof(t.Context(), task)
		client.Close()

		if errors.Is(err, ErrVerification) != (c.want == "") {
			t.Errorf("%s: %v", c.message, err)
		}
		if c.want != "" && (!base.RefusedFor(err, c.want) || !base.RefusedFor(taskError(task), c.want)) {
			t.Errorf("%s: got %v and %v, want %s", c.message, err, taskError(task), c.want)
		}
	}
}
