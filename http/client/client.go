// Package client is a Go client for the PingAM-compatible REST API: logins, sessions, and the
// administration of users, journeys and realms. The command line, the benchmark, the chaos tests
// and the server's tests all use it, so they exercise the same paths as real clients.
//
// An error response from the server is returned as an *Error. After any other error, it is unknown
// whether the server carried out the request.
package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"sojourn/http/wire"
	"sojourn/internal/redact"
)

// Config specifies the server's address and the client's credentials.
type Config struct {
	// Base is the server's URL including the context path, such as "http://localhost:8080/am".
	Base string
	// Operator is the operator token, which authorizes administrative calls without a session.
	// Leave it empty for a client that only logs users in.
	Operator OperatorToken
	// Session is an administrator's session token. If set, it is sent with administrative calls
	// instead of Operator or Service.
	Session wire.TokenID
	// Cookie is the name of the session cookie, and of the header that can carry the session token
	// instead. The default is "iPlanetDirectoryPro".
	Cookie string
	// Agent is the User-Agent header, which helps users recognize their sessions in a list. If it
	// is empty, Go's default is used.
	Agent string
	// Timeout limits a call whose context has no deadline. The default is 30 seconds. Streaming
	// calls (Backup, Restore, RestoreRealm, ExportUsers and Changes) are not subject to it.
	Timeout time.Duration
	// TLS configures HTTPS connections. If it is nil, the system's root certificates are trusted.
	TLS *tls.Config
	// Transport sends the requests. If it is nil, the client creates a transport that reuses
	// connections and uses no proxy. The TLS field applies only to that default transport.
	Transport http.RoundTripper
	// Retry is the policy for repeating idempotent administrative calls during a server outage; nil
	// disables retries. It covers reads, writes of a whole document, ImportUsers and ExportUsers.
	// Backup is repeated only if it has not written data yet. Timeout applies to each attempt.
	Retry *Retry
	// Service, if it has an ID, authorizes administrative calls instead of Operator. The client requests
	// and renews the access tokens.
	Service Service
}

// OperatorToken is the secret bearer token of the cluster's operator. It prints as [redacted].
type OperatorToken string

func (OperatorToken) String() string       { return redact.Mark }
func (OperatorToken) GoString() string     { return redact.Mark }
func (OperatorToken) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Client calls the REST API of one server. It is safe for concurrent use and reuses connections.
type Client struct {
	cfg  Config
	base string
	http *http.Client
	// responded is true once the server has sent this client any response. Connection failures are
	// retried only after that, so that a wrong server URL fails immediately.
	responded    atomic.Bool
	serviceToken atomic.Pointer[serviceToken]
}

const (
	defaultTimeout = 30 * time.Second
	// maxIdleConnsPerHost is the number of idle connections that are kept open to a server for
	// reuse.
	maxIdleConnsPerHost = 256
	// maxResponseBytes limits the size of a response body that is read into memory.
	maxResponseBytes = 64 << 20
)

// New returns a client for the server at cfg.Base. It returns an error if that is not an http or
// https URL.
func New(cfg Config) (*Client, error) {
	base, err := url.Parse(cfg.Base)
	if err != nil || (base.Scheme != "http" && base.Scheme != "https") || base.Host == "" {
		return nil, fmt.Errorf("client: %q is not a server URL: it needs http:// or https:// and a host", cfg.Base)
	}
	cfg.Cookie = cmp.Or(cfg.Cookie, "iPlanetDirectoryPro")
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	if cfg.Transport == nil {
		cfg.Transport = &http.Transport{
			MaxIdleConnsPerHost: maxIdleConnsPerHost,
			IdleConnTimeout:     time.Minute,
			TLSClientConfig:     cfg.TLS,
			DisableCompression:  true,
		}
	}
	return &Client{
		cfg:  cfg,
		base: strings.TrimSuffix(cfg.Base, "/"),
		http: &http.Client{
			Transport:     cfg.Transport,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// Close closes the client's idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Error is an error response from the server.
type Error struct {
	// Status is the HTTP status code of the error response. The embedded Failure holds the response
	// body, parsed as PingAM's JSON error object. If the body has another format, Failure.Message
	// holds its first part. To tell errors apart, use Status and the method Cause, never the message.
	Status int
	wire.Failure
	// RetryAfter is the value of the Retry-After header, or zero if the response had none.
	RetryAfter time.Duration
}

func (e *Error) Error() string {
	msg := strconv.Itoa(e.Status) + " " + http.StatusText(e.Status)
	if e.Message != "" && e.Message != http.StatusText(e.Status) {
		msg += ": " + e.Message
	}
	return msg
}

// NeedsNewLogin reports whether the server has refused a session whose login is too old or too weak for
// the operation.
func (e *Error) NeedsNewLogin() bool { return wire.AsksForNewLogin(e.Detail) }

// IsStatus reports whether err is or wraps an *Error with the given HTTP status.
func IsStatus(err error, status int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Status == status
}

// request describes one API call.
type request struct {
	method, path string
	query        url.Values
	version      string // resource version for Accept-API-Version; the default is 1.0
	body         []byte
	stream       io.Reader // streamed request body, used instead of body; Config.Timeout does not apply
	contentType  string    // Content-Type of the request body; the default is JSON
	token        wire.TokenID
	admin        bool
	header       map[string]string
	idempotent   bool // Config.Retry applies; implied for administrative GET requests
}

// protocolVersion is the CREST protocol version that every request sends in Accept-API-Version.
const protocolVersion = "protocol=1.0"

// newHTTPRequest converts req to an HTTP request with the API's standard headers and the client's
// credentials.
func (c *Client) newHTTPRequest(ctx context.Context, req request) (*http.Request, error) {
	target := c.base + req.path
	if len(req.query) > 0 {
		target += "?" + req.query.Encode()
	}
	var body io.Reader
	switch {
	case req.stream != nil:
		body = req.stream
	case req.body != nil:
		body = bytes.NewReader(req.body)
	}
	httpReq, err := http.NewRequestWithContext(ctx, req.method, target, body)
	if err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	h := httpReq.Header
	h.Set("Accept", "application/json")
	h.Set("Accept-API-Version", protocolVersion+",resource="+cmp.Or(req.version, "1.0"))
	h.Set("X-Requested-With", "sojourn")
	if c.cfg.Agent != "" {
		h.Set("User-Agent", c.cfg.Agent)
	}
	if body != nil || req.contentType != "" {
		h.Set("Content-Type", cmp.Or(req.contentType, "application/json"))
	}
	if req.admin && req.token == "" {
		req.token = c.cfg.Session
	}
	if req.token != "" {
		h.Set(c.cfg.Cookie, string(req.token))
	}
	if req.admin {
		token, err := c.bearerToken(ctx)
		if err != nil {
			return nil, err
		}
		if token != "" {
			h.Set("Authorization", "Bearer "+token)
		}
	}
	for name, value := range req.header {
		h.Set(name, value)
	}
	return httpReq, nil
}

// response is an HTTP response whose body has been read completely.
type response struct {
	status int
	header http.Header
	body   []byte
}

// send performs req and returns the HTTP response, whatever its status. The caller must close the
// body.
func (c *Client) send(ctx context.Context, req request) (*http.Response, error) {
	httpReq, err := c.newHTTPRequest(ctx, req)
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(httpReq)
	if err != nil {
		if err = stripURL(err); c.responded.Load() && req.stream == nil { // an error may also come from reading the stream
			err = connectionError{err}
		}
		return nil, fmt.Errorf("client: %w", err)
	}
	c.responded.Store(true)
	if req.admin && resp.StatusCode == http.StatusUnauthorized { // a key rotation or restore may have voided the token
		c.serviceToken.Store(nil)
	}
	return resp, nil
}

// readResponse reads and closes the body of resp. It returns an error if the body exceeds
// maxResponseBytes.
func readResponse(resp *http.Response) (response, error) {
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes+1))
	switch {
	case err != nil:
		return response{}, fmt.Errorf("client: read the response to %s %s: %w", resp.Request.Method, resp.Request.URL.Path, connectionError{err})
	case len(body) > maxResponseBytes:
		return response{}, fmt.Errorf("client: the response to %s %s is larger than %d bytes", resp.Request.Method, resp.Request.URL.Path, maxResponseBytes)
	}
	return response{resp.StatusCode, resp.Header, body}, nil
}

// do performs req and reads the whole response. An HTTP error status is not treated as an error.
// Config.Timeout applies unless ctx has a deadline or the request body is a stream.
func (c *Client) do(ctx context.Context, req request) (response, error) {
	if _, ok := ctx.Deadline(); !ok && req.stream == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.Timeout)
		defer cancel()
	}
	resp, err := c.send(ctx, req) //nolint:bodyclose // readResponse closes the body
	if err != nil {
		return response{}, err
	}
	return readResponse(resp)
}

// openStream performs req and returns the response body for streaming. The caller must close it.
// Any status other than 200 is returned as an *Error.
func (c *Client) openStream(ctx context.Context, req request) (io.ReadCloser, error) {
	resp, err := c.send(ctx, req) //nolint:bodyclose // the caller or readResponse closes the body
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return streamBody{resp.Body}, nil
	}
	errResp, err := readResponse(resp)
	if err != nil {
		return nil, err
	}
	return nil, errorFromResponse(errResp)
}

// streamBody is a response body whose read errors are marked as connection failures.
type streamBody struct{ io.ReadCloser }

func (b streamBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = connectionError{err}
	}
	return n, err
}

// stripURL removes the request URL that net/http adds to its errors, because the query string may
// contain a token.
func stripURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}

// doChecked performs req and reads the whole response. It returns an *Error if the status is 400 or
// higher. Config.Retry applies if req is idempotent.
func (c *Client) doChecked(ctx context.Context, req request) (resp response, err error) {
	var retry *Retry
	if req.idempotent || req.admin && req.method == http.MethodGet {
		retry = c.cfg.Retry
	}
	err = retry.Do(ctx, func() (err error) {
		if resp, err = c.do(ctx, req); err == nil && resp.status >= http.StatusBadRequest {
			err = errorFromResponse(resp)
		}
		return err
	})
	return resp, err
}

// doJSON performs req and decodes the JSON response into a T. It returns an *Error if the status is
// 400 or higher.
func doJSON[T any](ctx context.Context, c *Client, req request) (out T, err error) {
	resp, err := c.doChecked(ctx, req)
	if err != nil {
		return out, err
	}
	if err := json.Unmarshal(resp.body, &out); err != nil {
		return out, fmt.Errorf("client: decode the response to %s %s: %w", req.method, req.path, err)
	}
	return out, nil
}

// queryPages yields all results of a paginated query, and fetches further pages as needed. An error
// ends the sequence.
func queryPages[T any](ctx context.Context, c *Client, req request) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for cookie := ""; ; {
			results, next, err := fetchPageAt[T](ctx, c, req, cookie, 0)
			if err != nil {
				yield(*new(T), err)
				return
			}
			for _, result := range results {
				if !yield(result, nil) {
					return
				}
			}
			if cookie = next; cookie == "" {
				return
			}
		}
	}
}

// fetchPageAt returns the page of a query's results that starts at cursor, and the next page's cursor.
func fetchPageAt[T any](ctx context.Context, c *Client, req request, cursor string, size int) (results []T, next string, err error) {
	req.method, req.admin, req.query = http.MethodGet, true, maps.Clone(req.query)
	if cursor != "" {
		req.query.Set("_pagedResultsCookie", cursor)
	}
	if size > 0 {
		req.query.Set("_pageSize", strconv.Itoa(size))
	}
	page, err := doJSON[struct {
		Result []T    `json:"result"`
		Cookie string `json:"pagedResultsCookie"`
	}](ctx, c, req)
	return page.Result, page.Cookie, err
}

// matchAllQuery returns the query parameters for a filter that matches every resource.
func matchAllQuery() url.Values { return url.Values{"_queryFilter": {"true"}} }

// fetchResults performs req with administrative credentials and returns the "result" array of the
// response. It does not fetch further pages.
func fetchResults[T any](ctx context.Context, c *Client, req request) ([]T, error) {
	req.admin = true
	page, err := doJSON[struct {
		Result []T `json:"result"`
	}](ctx, c, req)
	return page.Result, err
}

// listAll returns all resources in the collection at path, with a single request.
func listAll[T any](ctx context.Context, c *Client, path string) ([]T, error) {
	return fetchResults[T](ctx, c, request{method: http.MethodGet, path: path, query: matchAllQuery()})
}

// errorFromResponse converts an error response to an *Error. It understands PingAM's error object
// and OAuth's error_description, and otherwise uses the first 200 bytes of the body as the message.
func errorFromResponse(resp response) error {
	e := &Error{Status: resp.status}
	if reply, err := wire.DecodeReply(resp.body); err == nil && reply.Failure != nil {
		e.Failure = *reply.Failure
	} else {
		e.Code, e.Message = resp.status, strings.ToValidUTF8(string(resp.body[:min(len(resp.body), 200)]), "")
	}
	var oauthErr struct {
		Description string `json:"error_description"`
	}
	if json.Unmarshal(resp.body, &oauthErr) == nil && oauthErr.Description != "" {
		e.Message = oauthErr.Description
	}
	if seconds, err := strconv.Atoi(resp.header.Get("Retry-After")); err == nil {
		e.RetryAfter = time.Duration(seconds) * time.Second
	}
	return e
}

// realmPath returns the API path of a realm. For example, "/alpha/eu" becomes
// "/json/realms/root/realms/alpha/realms/eu".
func realmPath(realm string) string {
	var b strings.Builder
	b.WriteString("/json/realms/root")
	for part := range strings.SplitSeq(strings.Trim(realm, "/"), "/") {
		if part != "" {
			b.WriteString("/realms/")
			b.WriteString(url.PathEscape(part))
		}
	}
	return b.String()
}
