package score

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

const (
	// A proof token is a bundle's digest and a tag, in base64url. Its length is not that of a task.
	tagBytes   = 22
	tokenBytes = abi.DigestBytes + tagBytes

	proofExpired = "proof_expired"
)

// proofs binds bundles to the API keys that asked for them.
//
// The server stores neither. The cluster has the bundles, and a token authenticates the pair, so
// every replica with the same identity can answer for the others, also after a restart. Only a
// shareable answer gets a token, so no token leads to ciphertexts whose exact scores are known.
type proofs struct{ secret []byte }

// newProofs derives the secret of tokens as [openReplies] derives its own.
func newProofs(c *client.Client) proofs {
	secret := c.Sign(abi.LabelledDigest("cerberus proof token secret v1"))
	return proofs{secret: secret[:]}
}

// token returns the only valid token for a bundle and an API key.
func (p proofs) token(bundle abi.Digest, apiKey string) string {
	mac := hmac.New(sha256.New, p.secret)
	mac.Write(bundle[:])
	mac.Write([]byte(apiKey))
	return base64.RawURLEncoding.EncodeToString(slices.Concat(bundle[:], mac.Sum(nil)[:tagBytes]))
}

// bundleOf returns the bundle that a token names, if it was issued to an API key.
func (p proofs) bundleOf(token, apiKey string) (abi.Digest, error) {
	var raw []byte
	if len(token) == base64.RawURLEncoding.EncodedLen(tokenBytes) {
		raw, _ = base64.RawURLEncoding.DecodeString(token) // An invalid one is too short.
	}
	if len(raw) != tokenBytes {
		return abi.Digest{}, invalidf("proof_token must be the proofToken of a result, which has %d "+
			"characters; results have one if Score was called on a server with --proofs",
			base64.RawURLEncoding.EncodedLen(tokenBytes))
	}

	bundle := abi.Digest(raw[:abi.DigestBytes])
	if !hmac.Equal([]byte(token), []byte(p.token(bundle, apiKey))) {
		return abi.Digest{}, errorf(connect.CodePermissionDenied, "this token was not issued to your "+
			"API key by a server with this identity; use the key that asked for the result")
	}
	return bundle, nil
}

// repliesName returns the name under which a model's replies are stored. A server with proofs has
// its own, because the results of other servers have no tokens, and may share their task.
func (s *Server) repliesName(m *model) string {
	if s.config.Gateway.Shareable() {
		return m.Name + " rounded"
	}
	return m.Name
}

func apiKeyOf(info connect.CallInfo) string {
	return loopback.BearerToken(&http.Request{Header: info.RequestHeader()})
}

// proofToken returns the token of a result, or "" if its proof must not be passed on.
func (s *Server) proofToken(apiKey string, r *client.Result) string {
	if !s.config.Gateway.Shareable() || apiKey == "" {
		return ""
	}
	return s.proofs.token(r.Attestation.Bundle, apiKey)
}

// proofUntil returns how long a result's token is sure to work, or "" if that is unknown.
func proofUntil(token string, r *client.Result) string {
	if token == "" || r.ProofUntil.IsZero() {
		return ""
	}
	return r.ProofUntil.Format(time.RFC3339)
}

// GetProof implements the method of ProofService.
func (s *Server) GetProof(
	ctx context.Context, req *scorev1.GetProofRequest,
) (*scorev1.GetProofResponse, error) {
	if !s.config.Gateway.Shareable() {
		return nil, errorf(connect.CodeFailedPrecondition, "this server hands out no proofs; its "+
			"operator can start it with --proofs, which applies to the results from then on")
	}

	info, ok := connect.CallInfoForHandlerContext(ctx)
	if !ok {
		return nil, errorf(connect.CodeUnauthenticated, "the call has no API key")
	}

	digest, err := s.proofs.bundleOf(req.GetProofToken(), apiKeyOf(info))
	if err != nil {
		return nil, err
	}

	pack, task, err := s.config.Gateway.Client().ExportBundle(ctx, digest)
	if err != nil && ctx.Err() != nil {
		return nil, errWaited(ctx, "the nodes to send the proof")
	}
	if err != nil {
		return nil, proofError(err)
	}

	bundle, err := pack.Encode()
	if err != nil {
		return nil, statusOf(err)
	}
	return &scorev1.GetProofResponse{Task: task.String(), Bundle: bundle}, nil
}

// proofError gives an error of [client.Client.ExportBundle] its status.
func proofError(err error) error {
	// The bundle of a priced task is its node's. Older nodes deny it after 1,000 newer tasks.
	gone := []string{"unknown_blob", "blob_revoked", "permission_denied"}
	refusal, ok := errors.AsType[*client.RPCError](err)
	if ok && slices.Contains(gone, refusal.Reason) {
		return withCode(proofExpired, errorf(connect.CodeNotFound, "the cluster no longer has this "+
			"proof; score the row again, and fetch its proof at once"))
	}
	return statusOf(err)
}
