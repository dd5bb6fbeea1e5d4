package api

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"

	"sojourn/http/wire"
)

// Header values that never change. net/http only reads them, and an append by
// a middleware copies them, as length and capacity are equal.
//
//nolint:gochecknoglobals // built once, never changed
var (
	typeJSON      = []string{"application/json"}
	typeJSONUTF8  = []string{"application/json;charset=UTF-8"}
	cachePrivate  = []string{"private"}
	cacheNoStore  = []string{"no-store"}
	pragmaNoCache = []string{"no-cache"}
	expiresZero   = []string{"0"}
	frameSame     = []string{"SAMEORIGIN"}
	noSniff       = []string{"nosniff"}
	contentPolicy = []string{"default-src 'none';frame-ancestors 'none';sandbox"}
	sameOrigin    = []string{"same-origin"}
	lengthZero    = []string{"0"}
)

// Answer is Write with status 200. It takes over a body that was built in Buf.
func (r *Request) Answer(body []byte) error {
	r.Buf = body
	r.Write(http.StatusOK, body)
	return nil
}

// Write answers with a JSON body, in the form of the endpoint. Headers that were
// set before stay, such as an ETag. Nobody may keep the answer. Without a body it
// has the status alone.
func (r *Request) Write(status int, body []byte) {
	r.status = status
	h := r.Writer.Header()
	if r.version != nil {
		h["Content-Api-Version"] = r.version
	}
	if body == nil {
		h["Cache-Control"] = cacheNoStore
		h["Content-Length"] = lengthZero
		r.Writer.WriteHeader(status)
		return
	}
	form := Documents
	if r.endpoint != nil {
		form = r.endpoint.Form
	}
	h["Content-Type"] = typeJSONUTF8
	cache := cacheNoStore
	switch form {
	case Documents:
		h["Content-Security-Policy"] = contentPolicy
		h["Cross-Origin-Opener-Policy"] = sameOrigin
		h["Cross-Origin-Resource-Policy"] = sameOrigin
	case Login:
		h["Content-Type"] = typeJSON
		cache = cachePrivate // as AM has it: no browser keeps the answer to a post
	case Calls:
	}
	if form != Login && r.Query.Get("_prettyPrint") == "true" {
		body = indented(body)
	}
	if len(h["Cache-Control"]) == 0 {
		h["Cache-Control"] = cache
	}
	h["Pragma"] = pragmaNoCache
	h["Expires"] = expiresZero
	h["X-Frame-Options"] = frameSame
	h["X-Content-Type-Options"] = noSniff
	// Up to its own buffer's size net/http counts for us.
	if len(body) > 2000 {
		h["Content-Length"] = []string{strconv.Itoa(len(body))}
	}
	r.Writer.WriteHeader(status)
	// A client that went away is nobody to report this to.
	_, _ = r.Writer.Write(body)
}

// indented is a body for people to read.
func indented(body []byte) []byte {
	var b bytes.Buffer
	if json.Indent(&b, body, "", "  ") != nil {
		return body
	}
	return b.Bytes()
}

// BeginLines begins an answer that is written as it goes: one JSON object a line.
func BeginLines(r *Request) { begin(r, "application/x-ndjson") }

// BeginEvents writes the header of a stream of events.
func BeginEvents(r *Request) { begin(r, wire.TypeEvents) }

func begin(r *Request, kind string) {
	h := r.Writer.Header()
	h["Content-Type"] = []string{kind}
	h["Cache-Control"] = cacheNoStore
	h["X-Content-Type-Options"] = noSniff
	h["X-Accel-Buffering"] = []string{"no"} // what proxies hold back is no notification, and fills their disks
	if r.version != nil {
		h["Content-Api-Version"] = r.version
	}
	r.Writer.WriteHeader(http.StatusOK)
}

// comeAgain answers with a stream that says when to ask again, and why, and is over.
func (r *Request) comeAgain(e Error) {
	r.Buf = wire.AppendRetry(r.Buf[:0], r.Now, max(e.RetryAfter, wire.LeastPause))
	body, err := wire.AppendSessionChange(r.Buf, wire.SessionChange{Kind: wire.ChangeOver, Reason: e.Message})
	if err == nil {
		r.Buf = body
	}
	BeginEvents(r)
	_, _ = r.Writer.Write(r.Buf)
}
