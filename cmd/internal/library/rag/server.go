package rag

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	// probeTimeout bounds the calls that precede a question.
	probeTimeout = 30 * time.Second
	// responseBytesMax bounds a response. Ollama's description of a model lists all its tensors.
	responseBytesMax = 16 << 20
	// modelsShownMax is how many of a server's models an error lists.
	modelsShownMax = 20
)

// server is a model server with OpenAI's API.
type server struct {
	// bases are the URLs at which the API may be: the user's, then that with /v1 if it lacks it.
	bases []*url.URL
	key   string
	// elsewhere allows question and passages to leave this machine.
	elsewhere bool
	client    *http.Client
}

func newServer(o Options) (*server, error) {
	at, err := url.Parse(o.With)
	if err != nil || at.Host == "" || at.User != nil || at.RawQuery != "" ||
		at.Scheme != "http" && at.Scheme != "https" {
		return nil, fmt.Errorf("--answer-with %.200q is not of the form http://127.0.0.1:PORT/v1",
			o.With)
	}
	// A redirect would carry the question to an address that the user did not name.
	transport := &http.Transport{DisableKeepAlives: true, Proxy: http.ProxyFromEnvironment}
	s := &server{key: o.Key, elsewhere: o.Elsewhere, client: &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	if !o.Elsewhere {
		if _, ok := loopbackIP(at.Hostname()); !ok {
			return nil, fmt.Errorf("--answer-with %s may be another machine, %w; use a local address "+
				"such as http://127.0.0.1:PORT/v1, or allow it with --answer-elsewhere",
				plain(at.Redacted()), ErrElsewhere)
		}
		transport.Proxy, transport.DialContext = nil, dialLoopback
	}
	at = at.JoinPath() // cleans the path
	at.Path = strings.TrimSuffix(strings.TrimSuffix(at.Path, "/"), "/chat/completions")
	s.bases = []*url.URL{at}
	if !strings.HasSuffix(at.Path, "/v1") {
		s.bases = append(s.bases, at.JoinPath("v1"))
	}
	return s, nil
}

// loopbackIP returns the loopback address that host stands for. It asks no resolver, which could
// return any address.
func loopbackIP(host string) (string, bool) {
	if strings.EqualFold(host, "localhost") {
		return "127.0.0.1", true
	}
	ip, err := netip.ParseAddr(host)
	return host, err == nil && ip.Unmap().IsLoopback()
}

func dialLoopback(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ip, ok := loopbackIP(host)
	if !ok {
		return nil, fmt.Errorf("%s is not a loopback address", plain(host))
	}
	return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(ip, port))
}

// response is a server's complete response to a call.
type response struct {
	url      string
	status   int
	location string
	body     []byte
}

// call sends body as JSON with POST, or a GET if body is nil.
func (s *server) call(ctx context.Context, at *url.URL, body any) (*response, error) {
	method, data := http.MethodGet, new(bytes.Buffer)
	if body != nil {
		method = http.MethodPost
		if err := json.NewEncoder(data).Encode(body); err != nil {
			return nil, fmt.Errorf("encode the request to the model: %w", err)
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, at.String(), data)
	if err != nil {
		return nil, fmt.Errorf("call the model: %w", err)
	}
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	if s.key != "" {
		r.Header.Set("Authorization", "Bearer "+s.key)
	}
	resp, err := s.client.Do(r)
	if err != nil {
		return nil, fmt.Errorf("cannot reach the model; is its server running? %w", err)
	}
	defer func() { _ = resp.Body.Close() }()
	got, err := io.ReadAll(io.LimitReader(resp.Body, responseBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("read the response from %s: %w", at, err)
	}
	if len(got) > responseBytesMax {
		return nil, fmt.Errorf("the response from %s exceeds %d bytes", at, responseBytesMax)
	}
	return &response{at.String(), resp.StatusCode, resp.Header.Get("Location"), got}, nil
}

// message returns the server's explanation of a failure.
func (r *response) message() string {
	const bytesMax = 500
	var nested struct {
		Error struct {
			Message string `json:"message"`
		} `json:"error"`
	}
	text := r.body
	if json.Unmarshal(r.body, &nested) == nil && nested.Error.Message != "" {
		text = []byte(nested.Error.Message)
	}
	return plain(string(bytes.ToValidUTF8(bytes.TrimSpace(text[:min(len(text), bytesMax)]), nil)))
}

// choose returns the name of the model to ask, which is name unless that is empty, and verifies
// that the model may see the question. The result is empty if the server lists no model.
func (s *server) choose(ctx context.Context, name string) (_ string, err error) {
	ctx, stop := context.WithTimeout(ctx, probeTimeout)
	defer stop()
	if name == "" {
		if name, err = s.onlyModel(ctx); err != nil {
			return "", err
		}
	}
	if s.elsewhere || name == "" {
		return name, nil
	}
	if err := checkName(name); err != nil {
		return "", err
	}
	return name, s.checkLocal(ctx, name)
}

// onlyModel returns the server's only model, or "" if it lists none.
func (s *server) onlyModel(ctx context.Context) (string, error) {
	for _, base := range s.bases {
		r, err := s.call(ctx, base.JoinPath("models"), nil)
		if err != nil {
			return "", err
		}
		var list struct {
			Data []struct {
				ID string `json:"id"`
			} `json:"data"`
		}
		if r.status != http.StatusOK || json.Unmarshal(r.body, &list) != nil || len(list.Data) == 0 {
			continue
		}
		if len(list.Data) == 1 {
			return list.Data[0].ID, nil
		}
		var names []string
		for _, m := range list.Data[:min(len(list.Data), modelsShownMax)] {
			names = append(names, modelName(m.ID))
		}
		if len(list.Data) > modelsShownMax {
			names = append(names, "…")
		}
		return "", fmt.Errorf("%s has %d models; %w: %s", base, len(list.Data), ErrChooseModel,
			strings.Join(names, ", "))
	}
	return "", nil
}

// checkName refuses a model whose name says that it runs on other machines.
func checkName(name string) error {
	if strings.Contains(strings.ToLower(name), "cloud") {
		return remoteError(name, "third-party machines")
	}
	return nil
}

// checkLocal refuses a model that Ollama forwards to another host, which it does under any name.
// A server without Ollama's /api/show passes; one that fails to respond does not.
func (s *server) checkLocal(ctx context.Context, name string) error {
	root := *s.bases[0]
	root.Path = strings.TrimSuffix(root.Path, "/v1")
	r, err := s.call(ctx, root.JoinPath("api", "show"), map[string]string{"model": name})
	if err != nil {
		return err
	}
	// These statuses mean that the server has no such call. Others may come from a proxy before one.
	absent := []int{
		http.StatusBadRequest, http.StatusUnauthorized, http.StatusNotFound,
		http.StatusMethodNotAllowed, http.StatusNotImplemented,
	}
	if r.status != http.StatusOK && !slices.Contains(absent, r.status) {
		return fmt.Errorf("cannot tell whether the model %s runs on this machine: %s responded with "+
			"status %d: %s; retry, or skip the check with --answer-elsewhere", modelName(name), r.url,
			r.status, r.message())
	}
	var shown struct {
		RemoteHost string `json:"remote_host"`
	}
	if json.Unmarshal(r.body, &shown) == nil && shown.RemoteHost != "" {
		return remoteError(name, modelName(shown.RemoteHost))
	}
	return nil
}

func remoteError(name, host string) error {
	return fmt.Errorf("the model %s runs on %s, %w; use a local model, or allow it with "+
		"--answer-elsewhere", modelName(name), host, ErrElsewhere)
}

// Check returns the errors of w that the user must correct, [ErrElsewhere] and [ErrChooseModel],
// so that a caller can find them before it asks the library. Other failures are left to Write,
// which repeats the check.
func Check(ctx context.Context, w Writer) error {
	m, ok := w.(*model)
	if !ok {
		return nil
	}
	_, err := m.server.choose(ctx, m.name)
	if errors.Is(err, ErrElsewhere) || errors.Is(err, ErrChooseModel) {
		return err
	}
	return nil
}
