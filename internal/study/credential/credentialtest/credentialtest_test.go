package credentialtest_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/credential/credentialtest"
)

func TestSimulate(t *testing.T) {
	t.Parallel()
	policy := credentialtest.Policy()
	c := credentialtest.Simulate(policy, credential.Secret{1}, abi.Digest{1})
	if err := policy.Verify(abi.Digest{1}, c); err != nil {
		t.Fatal(err)
	}
	if err := policy.Verify(abi.Digest{2}, c); !errors.Is(err, credential.ErrProof) {
		t.Errorf("in another study: %v", err)
	}
}
