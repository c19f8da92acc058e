package ask

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
)

func TestAttestationSaysWhatItCovers(t *testing.T) {
	r := &client.Result{Attestation: client.Attestation{State: client.AttestationRerun}}
	if got := briefAttestation(r); got != "  computed on encrypted data; attestation: rerun\n" {
		t.Errorf("for an answer that the node computed: got %q", got)
	}

	r.ClientOnly = &about.ClientOnly{Label: true, Numbers: []string{"share", "fee"}}
	const want = "  computed by the client alone, and not attested: the label, share, fee\n" +
		"  the rest uses values computed on encrypted data; attestation: rerun\n"
	if got := briefAttestation(r); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
