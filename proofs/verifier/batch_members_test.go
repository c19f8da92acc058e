package verifier_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
	"github.com/cerberus-host/cerberus/proofs/verifier"
)

// TestFullBatch: under Groth16, the first of 64 tasks is false and the last has wrong commitments
// to its keys. All others get their proofs.
func TestFullBatch(t *testing.T) {
	slowtest.Only(t)
	setup, err := opening.NewDevelopment(t.Context(), 16, nil)
	if err != nil {
		t.Fatal(err)
	}
	compiled := everyStep(t, prooftest.Params(t, 4, 4, 1))
	o := identity.Options{CommittedKeys: true, Version: identity.Summed}
	base := stage(t, compiled, setup, o, 1)
	tasks := make([]*scene, 64)
	for i := range tasks {
		tasks[i] = new(*base)
		if i == 0 || i == 63 {
			tasks[i] = stage(t, compiled, setup, o, uint64(i))
		}
		tasks[i].Statement = abi.SumDigest([]byte{byte(i)})
	}
	tasks[0].lie(0, 0, 1)
	tasks[63].Keys[0][0].Double(&tasks[63].Keys[0][0])
	for i, made := range proveBatch(t, tasks) {
		if i == 0 || i == 63 {
			if made.Err == nil {
				t.Errorf("task %d has a proof", i)
			}
			continue
		}
		r, err := verifier.Verify(t.Context(), tasks[i].request(), made.Proof)
		if err != nil || r.StatisticalBits != 118 || len(made.Proof) > base.Shape(t).BytesMax() {
			t.Fatalf("task %d: %+v, %v, %v", i, r, made.Err, err)
		}
	}
}

// TestRefusePairEncodings: pairs of others have one encoding.
func TestRefusePairEncodings(t *testing.T) {
	tasks := batchOf(t, 3, identity.Options{})
	proof, sh := proveBatch(t, tasks)[2].Proof, tasks[2].Shape(t)
	dead := len(proof) - sh.OpeningBytes - 2*96 // level 1: the leaf without a task
	if !bytes.Equal(proof[dead:dead+96], make([]byte, 96)) {
		t.Fatal("not the dead pair")
	}
	for name, change := range map[string]func(b []byte){
		"S is r":              func(b []byte) { fr.Modulus().FillBytes(b[64:96]) },
		"X is p":              func(b []byte) { fp.Modulus().FillBytes(b[:32]) },
		"Y is p":              func(b []byte) { fp.Modulus().FillBytes(b[32:64]) },
		"compressed infinity": func(b []byte) { b[0] = 0x40 },
		"compressed point":    func(b []byte) { b[0], b[31] = 0x80, 1 },
	} {
		data := bytes.Clone(proof)
		change(data[dead:])
		if err := tasks[2].verify(data); !errors.Is(err, protocol.ErrEncoding) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestMaskIsOwn: the mask follows from the task's own transcript, not from what all tasks share.
func TestMaskIsOwn(t *testing.T) {
	tasks := batchOf(t, 2, identity.Options{})
	var masks []protocol.Product
	for i, made := range proveBatch(t, tasks) {
		p, err := protocol.Decode(tasks[i].Shape(t), made.Proof)
		if err != nil {
			t.Fatal(err)
		}
		masks = append(masks, p.Place.Products[0])
	}
	if masks[0] == masks[1] {
		t.Error("neighbours have one mask")
	}
}
