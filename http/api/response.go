package api

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"

	"sojourn/http/wire"
)

// Constant header values, shared by all responses. Sharing is safe because net/http only reads the
// slices, and an append by a middleware copies them, since length equals capacity.
//
//nolint:gochecknoglobals // built once, never changed
var (
	typeJSON              = []string{"application/json"}
	typeJSONUTF8          = []string{"application/json;charset=UTF-8"}
	cachePrivate          = []string{"private"}
	cacheNoStore          = []string{"no-store"}
	pragmaNoCache         = []string{"no-cache"}
	expiresZero           = []string{"0"}
	frameSameOrigin       = []string{"SAMEORIGIN"}
	noSniff               = []string{"nosniff"}
	contentSecurityPolicy = []string{"default-src 'none';frame-ancestors 'none';sandbox"}
	sameOrigin            = []string{"same-origin"}
	lengthZero            = []string{"0"}
)

// WriteOK sends a 200 response with a JSON body. The body becomes r.Buf and is cleared after the
// request, so build it by appending to r.Buf[:0].
func (r *Request) WriteOK(body []byte) error {
	r.Buf = body
	r.Write(http.StatusOK, body)
	return nil
}

// Write sends a JSON response with the endpoint's security headers and with caching disabled.
// Headers that were set earlier, such as ETag, are kept. A nil body sends the status without
// content.
func (r *Request) Write(status int, body []byte) {
	r.status = status
	h := r.Writer.Header()
	if r.versionHeader != nil {
		h["Content-Api-Version"] = r.versionHeader
	}
	if body == nil {
		h["Cache-Control"] = cacheNoStore
		h["Content-Length"] = lengthZero
		r.Writer.WriteHeader(status)
		return
	}
	style := DocumentStyle
	if r.endpoint != nil {
		style = r.endpoint.Style
	}
	h["Content-Type"] = typeJSONUTF8
	cache := cacheNoStore
	switch style {
	case DocumentStyle:
		h["Content-Security-Policy"] = contentSecurityPolicy
		h["Cross-Origin-Opener-Policy"] = sameOrigin
		h["Cross-Origin-Resource-Policy"] = sameOrigin
	case LoginStyle:
		h["Content-Type"] = typeJSON
		cache = cachePrivate // same as PingAM; safe because browsers do not cache POST responses
	case ActionStyle:
	}
	if style != LoginStyle && r.Query.Get("_prettyPrint") == "true" {
		body = indentJSON(body)
	}
	if len(h["Cache-Control"]) == 0 {
		h["Cache-Control"] = cache
	}
	h["Pragma"] = pragmaNoCache
	h["Expires"] = expiresZero
	h["X-Frame-Options"] = frameSameOrigin
	h["X-Content-Type-Options"] = noSniff
	// Set Content-Length for a large body. net/http sets it automatically only if the body fits in
	// its buffer, and otherwise uses chunked encoding.
	if len(body) > 2000 {
		h["Content-Length"] = []string{strconv.Itoa(len(body))}
	}
	r.Writer.WriteHeader(status)
	// A write error means that the client has disconnected, so it is ignored.
	_, _ = r.Writer.Write(body)
}

// indentJSON pretty-prints a JSON body. It returns invalid JSON unchanged.
func indentJSON(body []byte) []byte {
	var b bytes.Buffer
	if json.Indent(&b, body, "", "  ") != nil {
		return body
	}
	return b.Bytes()
}

// BeginNDJSON writes the response header for a stream of newline-delimited JSON objects.
func BeginNDJSON(r *Request) { beginStream(r, "application/x-ndjson") }

// BeginEventStream writes the response header for a stream of server-sent events.
func BeginEventStream(r *Request) { beginStream(r, wire.TypeEvents) }

// beginStream writes the 200 response header for a streamed body, with caching and proxy buffering
// disabled.
func beginStream(r *Request, contentType string) {
	h := r.Writer.Header()
	h["Content-Type"] = []string{contentType}
	h["Cache-Control"] = cacheNoStore
	h["X-Content-Type-Options"] = noSniff
	h["X-Accel-Buffering"] = []string{"no"} // proxy buffering would delay events and fill the proxy's disk
	if r.versionHeader != nil {
		h["Content-Api-Version"] = r.versionHeader
	}
	r.Writer.WriteHeader(http.StatusOK)
}

// writeRetryStream reports an outage as a short server-sent event stream that contains the retry
// delay and the reason. A browser's EventSource would stop reconnecting after a plain 503.
func (r *Request) writeRetryStream(e Error) {
	r.Buf = wire.AppendRetry(r.Buf[:0], r.Now, max(e.RetryAfter, wire.LeastPause))
	body, err := wire.AppendSessionChange(r.Buf, wire.SessionChange{Kind: wire.ChangeOver, Reason: e.Message})
	if err == nil {
		r.Buf = body
	}
	BeginEventStream(r)
	_, _ = r.Writer.Write(r.Buf)
}
