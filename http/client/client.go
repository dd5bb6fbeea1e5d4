// Package client speaks the PingAM-compatible API: journeys, sessions, and the
// administration of users, trees and realms. It is what the command line, the
// benchmark, the chaos runs and the tests of the server use, so that nothing
// is tested by a path that no client takes.
//
// A refusal of the server is an *Error. Every other error means that it is not
// known whether the request was carried out.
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
	"time"

	"sojourn/http/wire"
	"sojourn/internal/redact"
)

// Config says where the server is and who asks.
type Config struct {
	// Base is the server's URL with its context path,
	// "http://localhost:8080/am".
	Base string
	// Operator is the operator token; empty for a client that only logs in.
	// With it, calls of administration need no session.
	Operator OperatorToken
	// Session, when set, is an administrator's token that is sent with calls of
	// administration instead of Operator.
	Session wire.TokenID
	// Cookie names the session cookie, and the header that stands for it;
	// "iPlanetDirectoryPro" when empty.
	Cookie string
	// Agent is the User-Agent, by which people recognise their sessions; Go's own when empty.
	Agent string
	// Timeout bounds a call whose context has no deadline; 30 s when zero.
	// Backup, Restore and ImportUsers are bound by their context alone.
	Timeout time.Duration
	// TLS is used for https; nil means the system's roots.
	TLS *tls.Config
	// Transport carries the requests; nil makes one that keeps connections
	// and uses no proxy. TLS is for that one.
	Transport http.RoundTripper
}

// OperatorToken is the secret of who runs the cluster. It prints as
// [redacted].
type OperatorToken string

func (OperatorToken) String() string       { return redact.Mark }
func (OperatorToken) GoString() string     { return redact.Mark }
func (OperatorToken) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Client is safe for concurrent use and keeps its connections for the next
// call.
type Client struct {
	cfg  Config
	base string
	http *http.Client
}

const (
	defaultTimeout = 30 * time.Second
	// idlePerHost is how many connections are kept for a server.
	idlePerHost = 256
	// maxAnswer bounds an answer that is read as a whole, in bytes.
	maxAnswer = 64 << 20
)

// New returns a client of one server.
func New(cfg Config) (*Client, error) {
	base, err := url.Parse(cfg.Base)
	if err != nil || (base.Scheme != "http" && base.Scheme != "https") || base.Host == "" {
		return nil, fmt.Errorf("client: %q is not a server URL: it needs http:// or https:// and a host", cfg.Base)
	}
	cfg.Cookie = cmp.Or(cfg.Cookie, "iPlanetDirectoryPro")
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	if cfg.Transport == nil {
		cfg.Transport = &http.Transport{
			MaxIdleConnsPerHost: idlePerHost,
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

// Close closes the connections that are kept.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Error is a refusal: what the server answered instead of what was asked for.
type Error struct {
	// Status is the HTTP status. The failure is AM's error object; where the
	// body was none, its Message is the start of the body.
	Status int
	wire.Failure
	// RetryAfter is set when the server said when to come back.
	RetryAfter time.Duration
}

func (e *Error) Error() string {
	text := strconv.Itoa(e.Status) + " " + http.StatusText(e.Status)
	if e.Message != "" && e.Message != http.StatusText(e.Status) {
		text += ": " + e.Message
	}
	return text
}

// IsStatus reports whether err is a refusal with this HTTP status.
func IsStatus(err error, status int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Status == status
}

type request struct {
	method, path string
	query        url.Values
	version      string // of the resource; 1.0 when empty
	body         []byte
	stream       io.Reader // instead of body, without a limit in time
	contentType  string    // of body or stream; JSON when empty
	token        wire.TokenID
	admin        bool
	header       map[string]string
}

// protocol is the CREST protocol version that every request names.
const protocol = "protocol=1.0"

func (c *Client) build(ctx context.Context, r request) (*http.Request, error) {
	target := c.base + r.path
	if len(r.query) > 0 {
		target += "?" + r.query.Encode()
	}
	var body io.Reader
	switch {
	case r.stream != nil:
		body = r.stream
	case r.body != nil:
		body = bytes.NewReader(r.body)
	}
	q, err := http.NewRequestWithContext(ctx, r.method, target, body)
	if err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	h := q.Header
	h.Set("Accept", "application/json")
	h.Set("Accept-API-Version", protocol+",resource="+cmp.Or(r.version, "1.0"))
	h.Set("X-Requested-With", "sojourn")
	if c.cfg.Agent != "" {
		h.Set("User-Agent", c.cfg.Agent)
	}
	if body != nil || r.contentType != "" {
		h.Set("Content-Type", cmp.Or(r.contentType, "application/json"))
	}
	if r.admin && r.token == "" {
		r.token = c.cfg.Session
	}
	if r.token != "" {
		h.Set(c.cfg.Cookie, string(r.token))
	}
	if r.admin && c.cfg.Session == "" && c.cfg.Operator != "" {
		h.Set("Authorization", "Bearer "+string(c.cfg.Operator))
	}
	for name, value := range r.header {
		h.Set(name, value)
	}
	return q, nil
}

type answer struct {
	status int
	header http.Header
	body   []byte
}

func (c *Client) send(ctx context.Context, r request) (*http.Response, error) {
	q, err := c.build(ctx, r)
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(q)
	if err != nil {
		return nil, fmt.Errorf("client: %w", plain(err))
	}
	return resp, nil
}

func whole(r *http.Response) (answer, error) {
	defer func() { _ = r.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(r.Body, maxAnswer+1))
	switch {
	case err != nil:
		return answer{}, fmt.Errorf("client: read the response to %s %s: %w", r.Request.Method, r.Request.URL.Path, err)
	case len(body) > maxAnswer:
		return answer{}, fmt.Errorf("client: the response to %s %s is larger than %d bytes", r.Request.Method, r.Request.URL.Path, maxAnswer)
	}
	return answer{r.StatusCode, r.Header, body}, nil
}

// do makes a call and reads its answer, whatever the status.
func (c *Client) do(ctx context.Context, r request) (answer, error) {
	if _, ok := ctx.Deadline(); !ok && r.stream == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.Timeout)
		defer cancel()
	}
	resp, err := c.send(ctx, r) //nolint:bodyclose // whole closes it
	if err != nil {
		return answer{}, err
	}
	return whole(resp)
}

// open makes a call whose answer is read as it comes.
func (c *Client) open(ctx context.Context, r request) (io.ReadCloser, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	a, err := whole(resp)
	if err != nil {
		return nil, err
	}
	return nil, refusal(a)
}

// plain drops the URL that net/http puts into its errors: a query may hold a
// token.
func plain(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}

func (c *Client) must(ctx context.Context, r request) (answer, error) {
	a, err := c.do(ctx, r)
	if err == nil && a.status >= http.StatusBadRequest {
		err = refusal(a)
	}
	return a, err
}

// call is must, and decodes the answer.
func call[T any](ctx context.Context, c *Client, r request) (out T, err error) {
	a, err := c.must(ctx, r)
	if err != nil {
		return out, err
	}
	if err := json.Unmarshal(a.body, &out); err != nil {
		return out, fmt.Errorf("client: decode the response to %s %s: %w", r.method, r.path, err)
	}
	return out, nil
}

// pages yields the results of a query, page after page. An error ends the sequence.
func pages[T any](ctx context.Context, c *Client, r request) iter.Seq2[T, error] {
	r.method, r.admin = http.MethodGet, true
	return func(yield func(T, error) bool) {
		for cookie := ""; ; {
			if r.query = maps.Clone(r.query); cookie != "" {
				r.query.Set("_pagedResultsCookie", cookie)
			}
			page, err := call[struct {
				Result []T    `json:"result"`
				Cookie string `json:"pagedResultsCookie"`
			}](ctx, c, r)
			if err != nil {
				yield(*new(T), err)
				return
			}
			for _, one := range page.Result {
				if !yield(one, nil) {
					return
				}
			}
			if cookie = page.Cookie; cookie == "" {
				return
			}
		}
	}
}

// everything is the query that all results match.
func everything() url.Values { return url.Values{"_queryFilter": {"true"}} }

func results[T any](ctx context.Context, c *Client, r request) ([]T, error) {
	r.admin = true
	page, err := call[struct {
		Result []T `json:"result"`
	}](ctx, c, r)
	return page.Result, err
}

// list are all things at a path.
func list[T any](ctx context.Context, c *Client, path string) ([]T, error) {
	return results[T](ctx, c, request{method: http.MethodGet, path: path, query: everything()})
}

func refusal(a answer) error {
	e := &Error{Status: a.status}
	if reply, err := wire.DecodeReply(a.body); err == nil && reply.Failure != nil {
		e.Failure = *reply.Failure
	} else {
		e.Code, e.Message = a.status, strings.ToValidUTF8(string(a.body[:min(len(a.body), 200)]), "")
	}
	var ofOAuth struct {
		Description string `json:"error_description"`
	}
	if json.Unmarshal(a.body, &ofOAuth) == nil && ofOAuth.Description != "" {
		e.Message = ofOAuth.Description
	}
	if seconds, err := strconv.Atoi(a.header.Get("Retry-After")); err == nil {
		e.RetryAfter = time.Duration(seconds) * time.Second
	}
	return e
}

// realmPath is the long form of a realm's path: "/alpha/eu" is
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
