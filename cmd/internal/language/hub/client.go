package hub

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"
)

const (
	// responseBytesMax bounds a response of the hub's API.
	responseBytesMax = 16 << 20
	redirectsMax     = 10
	idleTimeout      = 2 * time.Minute
	firstTimeout     = 5 * time.Second
)

// errIdle ends a request during which nothing arrives.
var errIdle = errors.New("the server stopped sending")

// A client makes requests to a hub.
type client struct {
	endpoint                *url.URL
	token                   string
	http                    *http.Client
	retryDelay, idleTimeout time.Duration
	offline                 bool
	notice                  func(string)
	// firstTimeout is not zero while a client that fails fast has had no response.
	firstTimeout time.Duration
}

func newClient(opts Options) (*client, error) {
	endpoint, err := url.Parse(strings.TrimRight(cmp.Or(opts.Endpoint, DefaultEndpoint), "/"))
	if err != nil || endpoint.Scheme != "https" && endpoint.Scheme != "http" || endpoint.Host == "" ||
		endpoint.User != nil || endpoint.RawQuery != "" || endpoint.Fragment != "" {
		return nil, errors.New("HF_ENDPOINT is invalid; write it as https://HOST, with an optional port and path")
	}
	c := &client{
		endpoint:    endpoint,
		token:       strings.TrimSpace(opts.Token),
		retryDelay:  cmp.Or(opts.retryDelay, time.Second),
		idleTimeout: cmp.Or(opts.idleTimeout, idleTimeout),
		offline:     opts.Offline,
		notice:      opts.Notice,
	}
	if opts.FailFast {
		c.firstTimeout = cmp.Or(opts.firstTimeout, firstTimeout)
	}
	if strings.ContainsFunc(c.token, unicode.IsControl) {
		return nil, errors.New("HF_TOKEN or the stored token has a control character; " +
			"set HF_TOKEN to the token alone")
	}
	c.http = &http.Client{Transport: opts.Transport, CheckRedirect: c.redirect}
	return c, nil
}

// address returns the URL of a path, whose elements are escaped already.
func (c *client) address(elements ...string) string {
	return c.endpoint.String() + "/" + strings.Join(elements, "/")
}

func (c *client) isEndpoint(u *url.URL) bool {
	return u.Scheme == c.endpoint.Scheme && strings.EqualFold(u.Host, c.endpoint.Host)
}

// redirect vets a redirect. On its own, net/http would pass the token on to other ports and to
// subdomains.
func (c *client) redirect(next *http.Request, via []*http.Request) error {
	if len(via) > redirectsMax {
		return invalid("it redirects more than %d times", redirectsMax)
	}
	if c.endpoint.Scheme == "https" && next.URL.Scheme != "https" {
		return invalid("it redirects to an address without TLS")
	}
	if !c.isEndpoint(next.URL) {
		next.Header.Del("Authorization")
	}
	return nil
}

// get requests address from the given offset on, and passes a successful response to read. Failures
// of the connection, also those that read meets in the body, are transient.
func (c *client) get(
	ctx context.Context, address string, offset int64, read func(http.Header, io.Reader) error,
) error {
	if c.offline {
		return fmt.Errorf("%w: HF_HUB_OFFLINE or TRANSFORMERS_OFFLINE is set, and the model is not in "+
			"the cache; unset it, or name the model's directory", ErrOffline)
	}
	caller := ctx
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(cmp.Or(c.firstTimeout, c.idleTimeout), func() { cancel(errIdle) })
	defer timer.Stop()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", "cerberus")
	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}
	if offset > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	response, err := c.http.Do(request) //nolint:bodyclose // It is closed below.
	if err != nil {
		err = connectionError(err)
		if _, ok := errors.AsType[*transientError](err); ok && c.firstTimeout > 0 && caller.Err() == nil {
			return fmt.Errorf("%w at %s: %s", ErrOffline, c.endpoint.Host, err.Error())
		}
		return err
	}
	c.firstTimeout = 0
	timer.Reset(c.idleTimeout)
	defer response.Body.Close() //nolint:errcheck // The body is only read.
	if err := c.statusError(response); err != nil {
		return err
	}
	return read(response.Header, readerFunc(func(p []byte) (int, error) {
		timer.Reset(c.idleTimeout)
		n, err := response.Body.Read(p)
		if err != nil && !errors.Is(err, io.EOF) {
			err = &transientError{cause: err}
		}
		return n, err
	}))
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// connectionError classifies the error of a request that got no response.
func connectionError(err error) error {
	if wrapper, ok := errors.AsType[*url.Error](err); ok {
		err = wrapper.Err // The address of a redirect may hold a signature.
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("%w; check HF_ENDPOINT and this machine's root certificates", err)
	}
	if errors.Is(err, ErrResponse) {
		return err
	}
	return &transientError{cause: err}
}

// getJSON decodes the response for address into v. It returns the address of the next page, if any.
func (c *client) getJSON(ctx context.Context, address string, v any) (next string, err error) {
	err = c.retry(ctx, func() (bool, error) {
		return false, c.get(ctx, address, 0, func(header http.Header, body io.Reader) error {
			data, err := io.ReadAll(io.LimitReader(body, responseBytesMax+1))
			switch {
			case err != nil:
				return err
			case len(data) > responseBytesMax:
				return invalid("it has more than %d MiB", responseBytesMax>>20)
			case json.Unmarshal(data, v) != nil:
				return invalid("it is not the JSON of the hub's API")
			}
			next = nextPage(address, header)
			return nil
		})
	})
	return next, err
}

// nextPage returns the address of the page after the one at address, or "". It takes only the query
// from the Link header, because a mirror may pass on a link to the hub that it copies.
func nextPage(address string, header http.Header) string {
	for link := range strings.SplitSeq(strings.Join(header.Values("Link"), ","), ",") {
		target, parameters, _ := strings.Cut(link, ">")
		if _, query, ok := strings.Cut(target, "?"); ok && strings.Contains(parameters, `rel="next"`) {
			path, _, _ := strings.Cut(address, "?")
			return path + "?" + query
		}
	}
	return ""
}
