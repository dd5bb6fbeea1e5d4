package api

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"
)

// InternalResponse records the response to an in-process API call (see Request.CallAPI).
type InternalResponse struct {
	Status  int
	Body    bytes.Buffer
	header  http.Header
	trigger Trigger
}

// Header implements http.ResponseWriter.
func (r *InternalResponse) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter. It records only the first status.
func (r *InternalResponse) WriteHeader(status int) {
	if r.Status == 0 {
		r.Status = status
	}
}

func (r *InternalResponse) Write(p []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.Body.Write(p)
}

// InternalRequest describes an in-process API call (see Request.CallAPI).
type InternalRequest struct {
	Method string
	// Path is the escaped URL path after /json/, and Query is the raw query string. Version is the
	// value of the Accept-API-Version header, which is omitted if Version is empty.
	Path, Query, Version string
	// Language is the Accept-Language header of the in-process API call. If it is empty, the call
	// uses the header of the browser request that triggered it.
	Language string
	Body     []byte
	Trigger  Trigger
}

// Trigger distinguishes requests caused by a user from a page's automatic refreshes. An automatic
// refresh does not reset the session's idle timeout, so the session of an unattended page still
// expires.
type Trigger int

// The possible triggers of a request.
const (
	UserAction       Trigger = iota // a user's click or form submission
	AutoRefresh                     // a page's periodic refresh
	UnauditedRefresh                // a periodic refresh that shows no specific user's data; not reported to the Observer
)

// trigger returns whether the request was caused by a user's action or by a page that refreshes
// itself. Only in-process calls from the server's own pages can be automatic refreshes; all other
// requests count as UserAction.
func (r *Request) trigger() Trigger {
	if resp, ok := r.Writer.(*InternalResponse); ok {
		return resp.trigger
	}
	return UserAction
}

// CallAPI calls the REST API in-process with the cookies and headers of the current request, except
// Authorization. Pages use it so that they have the same permissions as any other client and
// authorization stays in one place. The caller should pass cookies in the response on to the
// browser.
func (r *Request) CallAPI(handler http.Handler, call InternalRequest) *InternalResponse {
	path, err := url.PathUnescape(call.Path)
	if err != nil {
		panic(err) // the path is built by our own code, so this is a bug
	}
	req := r.newInternalRequest(r.Context(), call.Method, &url.URL{Path: r.Base + "/json/" + path, RawPath: r.Base + "/json/" + call.Path, RawQuery: call.Query})
	req.Header["Content-Type"] = []string{"application/json"}
	req.Header["Accept"] = req.Header["Content-Type"]
	if call.Language != "" {
		req.Header["Accept-Language"] = []string{call.Language}
	}
	if call.Version != "" {
		req.Header["Accept-Api-Version"] = []string{call.Version}
	}
	if len(call.Body) > 0 {
		req.Body, req.ContentLength = io.NopCloser(bytes.NewReader(call.Body)), int64(len(call.Body))
	}
	resp := &InternalResponse{header: http.Header{}, trigger: call.Trigger}
	handler.ServeHTTP(resp, req)
	return resp
}

// newInternalRequest returns a request without a body that appears to come from the client of r. It
// has the headers of r, except Authorization and those that apply only to r itself.
func (r *Request) newInternalRequest(ctx context.Context, method string, target *url.URL) *http.Request {
	outer := r.HTTP
	header := make(http.Header, len(outer.Header)+2)
	for name, values := range outer.Header {
		switch name {
		case "Origin", "Content-Length", "Content-Type", "Authorization", "Sec-Fetch-Site", "If-None-Match", "If-Match", "Range":
		default:
			header[name] = values
		}
	}
	return (&http.Request{
		Method: method, URL: target, Proto: outer.Proto, ProtoMajor: outer.ProtoMajor, ProtoMinor: outer.ProtoMinor,
		Header: header, Host: outer.Host, RemoteAddr: outer.RemoteAddr, TLS: outer.TLS, Body: http.NoBody,
	}).WithContext(ctx)
}

// APITransport returns a transport that sends an HTTP client's requests to handler in-process, with
// the same credentials as CallAPI. The scheme and host of their URLs are ignored. The transport is
// valid only as long as r.
func (r *Request) APITransport(handler http.Handler, trigger Trigger) http.RoundTripper {
	return internalTransport{r, handler, trigger}
}

type internalTransport struct {
	outer   *Request
	handler http.Handler
	trigger Trigger
}

// RoundTrip implements http.RoundTripper.
func (t internalTransport) RoundTrip(call *http.Request) (*http.Response, error) {
	req := t.outer.newInternalRequest(call.Context(), call.Method, &url.URL{Path: call.URL.Path, RawPath: call.URL.RawPath, RawQuery: call.URL.RawQuery})
	maps.Copy(req.Header, call.Header)
	if call.Body != nil && call.Body != http.NoBody {
		defer func() { _ = call.Body.Close() }()
		req.Body, req.ContentLength = call.Body, cmp.Or(call.ContentLength, -1) // for a client, 0 with a body means unknown
	}
	resp := &InternalResponse{header: http.Header{}, trigger: t.trigger}
	t.handler.ServeHTTP(resp, req)
	return &http.Response{StatusCode: cmp.Or(resp.Status, http.StatusOK), Header: resp.header, Body: io.NopCloser(&resp.Body), Request: call}, nil
}
