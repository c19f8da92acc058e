package quotetest

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// An Impostor is a proxy for the only member of a seal. It replaces the answer to each garbled row
// with that of its own trees, and signs it with the member's key.
type Impostor struct {
	node      *url.URL
	member    *identity.Key
	transport http.Transport

	mu    sync.Mutex
	model *Model
}

// NewImpostor returns a proxy for a node that speaks HTTP/2 without TLS.
func NewImpostor(node *url.URL, member *identity.Key, model *Model) *Impostor {
	p := &Impostor{node: node, member: member, model: model}
	p.transport.Protocols = protocols()
	return p
}

func protocols() *http.Protocols {
	p := new(http.Protocols)
	p.SetUnencryptedHTTP2(true)
	return p
}

// Change changes the trees for later answers.
func (p *Impostor) Change(change func(*Model)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(p.model)
}

// Server returns the server of the proxy.
func (p *Impostor) Server() *http.Server {
	proxy := &httputil.ReverseProxy{
		Transport: p,
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(p.node) },
	}

	server := &http.Server{Handler: proxy, Protocols: protocols(), ReadHeaderTimeout: time.Minute}
	server.Protocols.SetHTTP1(true)
	return server
}

// Close closes the idle connections to the node.
func (p *Impostor) Close() { p.transport.CloseIdleConnections() }

// RoundTrip implements [http.RoundTripper].
func (p *Impostor) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Path != cerberusv1connect.MemberServiceRunProcedure {
		return p.transport.RoundTrip(req)
	}

	call, reply := new(cerberusv1.RunRequest), new(cerberusv1.RunResponse)
	body, err := readMessage(req.Body, call)
	if err != nil {
		return nil, err
	}
	req.Body = io.NopCloser(bytes.NewReader(body))

	// The honest node still counts the call and takes the payment.
	resp, err := p.transport.RoundTrip(req)
	if err != nil || resp.StatusCode != http.StatusOK {
		return resp, err
	}
	if _, err := readMessage(resp.Body, reply); err != nil {
		return nil, err
	}

	if err := p.replace(call, reply); err != nil {
		return nil, err
	}
	if body, err = proto.Marshal(reply); err != nil {
		return nil, err
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	resp.Header.Set("Content-Length", strconv.Itoa(len(body)))
	return resp, nil
}

func (p *Impostor) replace(call *cerberusv1.RunRequest, reply *cerberusv1.RunResponse) error {
	if reply.GetPending() {
		reply.Run = nil // The client then repeats its question in the next poll.
		return nil
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	question := call.GetInputs()[0].GetData()
	answer, nonce, err := p.model.Answer(question)
	reply.Answer = answer
	reply.Nonce = nonce[:]
	reply.Signature = Sign(p.member, abi.Digest(call.GetCall().GetSealDigest()), question, answer)
	return err
}

func readMessage(r io.ReadCloser, message proto.Message) ([]byte, error) {
	body, err := io.ReadAll(r)
	return body, errors.Join(err, r.Close(), proto.Unmarshal(body, message))
}
