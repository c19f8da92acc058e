package bundle

import "errors"

var (
	// ErrFormat is returned for bytes that are not the canonical form of a bundle.
	ErrFormat = errors.New("malformed attestation bundle")
	// ErrSignature is returned when the statement is not signed by the node that it names.
	ErrSignature = errors.New("the attestation is not signed by its node")
	// ErrStatement is returned when a field of the statement differs from the value that the
	// verifier derived or asked for.
	ErrStatement = errors.New("the statement does not match")
	// ErrSetup is returned when the statement is under another setup than the checker's.
	ErrSetup = errors.New("the attestation uses a different setup")
	// ErrDevelopmentSetup is returned when the checker's setup is of kind development and its
	// policy does not allow that.
	ErrDevelopmentSetup = errors.New("the setup is a development setup, whose creator can forge any " +
		"attestation; to accept it, pass --allow-development-setup")
	// ErrOutput is returned when an output's bytes are not a ciphertext with the metadata of the
	// Plan, or do not match the statement.
	ErrOutput = errors.New("an output does not match the plan")
	// ErrProof is returned when the proof is malformed or does not hold.
	ErrProof = errors.New("the proof is invalid")
	// ErrMaterials is returned when the verifier's own materials are inconsistent or unusable; it
	// is not the fault of the bundle.
	ErrMaterials = errors.New("invalid verification materials")
)

// Reason returns the stable word that verdicts carry for the reason a bundle was rejected: format,
// signature, statement, setup, output or proof. It is empty for an error that is not the bundle's
// fault: the verifier's policy, its materials or its context.
func Reason(err error) string {
	for _, r := range []struct {
		err  error
		word string
	}{
		{ErrMaterials, ""},
		{ErrDevelopmentSetup, ""},
		{ErrFormat, "format"},
		{ErrSignature, "signature"},
		{ErrStatement, "statement"},
		{ErrSetup, "setup"},
		{ErrOutput, "output"},
		{ErrProof, "proof"},
	} {
		if errors.Is(err, r.err) {
			return r.word
		}
	}
	return ""
}
