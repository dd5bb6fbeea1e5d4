package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"os"
	"time"
	"unicode/utf8"

	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// Limits of one request. The listener bounds header size and time.
const (
	maxBody      = 256 << 10 // default of Config.MaxBody
	maxAdminBody = 8 << 20   // default of Config.MaxAdminBody
	maxQuery     = 16 << 10  // bytes of the query string
	maxParts     = 24        // path parts after the endpoint's name
	maxParams    = 100       // query parameters

	bufferSize = 4 << 10  // what a fresh request's buffer holds
	maxKept    = 64 << 10 // a buffer that grew larger is not kept
)

// Request is one request on its way through the API. It is pooled: nothing may
// keep it, its Path, its Buf or its body after the operation returned.
type Request struct {
	HTTP   *http.Request
	Writer http.ResponseWriter
	// Base is the context path of the API, as Config.Path.
	Base string
	// Realm and its Settings are what the request is about. Outside all realms
	// there are no settings.
	Realm    realm.Name
	Settings *realm.Settings
	// Path are the decoded parts after the endpoint's name; a trailing slash
	// makes none.
	Path  []string
	Query Query
	// Major is that of the resource version that serves the request.
	Major uint16
	Now   time.Time
	// By names who was let in, for records of who changed what.
	By string
	// Journey is what the request is a step of, zero for none.
	Journey journey.ID
	// Buf is for the answer: append to its beginning.
	Buf []byte

	h        *Handler
	endpoint *endpoint
	sent     string   // what names the realm in the path, empty when something else does
	version  []string // as Content-API-Version has it
	status   int      // that was answered, zero for none yet
	// deployment are the shared settings of a request outside all realms, once known.
	deployment *realm.Deployment
	parts      [maxParts]string
	// cookieTokens are the session tokens that came in cookies, each once, and living
	// the one of several whose session lives, once that was asked.
	cookieTokens []session.TokenID
	living       session.TokenID
	sameName     [maxSameName]session.TokenID
	in           []byte // the body
}

func (h *Handler) begin(w http.ResponseWriter, in *http.Request) *Request {
	r, _ := h.requests.Get().(*Request)
	r.h, r.Writer, r.HTTP, r.Base, r.Now = h, w, in, h.cfg.Path, h.cfg.Now()
	return r
}

func (h *Handler) end(r *Request) {
	// What the buffers hold may be a secret: the next client's request starts
	// with zeroes.
	clear(r.Buf)
	clear(r.in)
	buf, in := r.Buf[:0], r.in[:0]
	if cap(buf) > maxKept {
		buf = make([]byte, 0, bufferSize)
	}
	if cap(in) > maxKept {
		in = nil
	}
	*r = Request{Buf: buf, in: in}
	h.requests.Put(r)
}

// Context is that of the request.
func (r *Request) Context() context.Context { return r.HTTP.Context() }

// Endpoint is the name of what the request is about, empty where there is no such thing.
func (r *Request) Endpoint() string {
	if r.endpoint == nil {
		return ""
	}
	return r.endpoint.Name
}

// ClientIP is the client's address.
func (r *Request) ClientIP() string { return r.h.cfg.ClientIP(r.HTTP) }

// Body returns the request's body, at most the endpoint's limit of it. A body that
// is not empty must be JSON, by its Content-Type where it has one.
func (r *Request) Body() ([]byte, error) {
	if err := r.read(); err != nil {
		return nil, err
	}
	if len(r.in) > 0 && !r.takesType() {
		return nil, errMediaType
	}
	return unmarked(r.in)
}

// Form returns the fields of a request whose body is a form.
func (r *Request) Form() (Query, error) {
	if err := r.read(); err != nil || len(r.in) == 0 {
		return "", err
	}
	if kind, _, err := mime.ParseMediaType(r.HTTP.Header.Get("Content-Type")); err != nil || kind != "application/x-www-form-urlencoded" {
		return "", errMediaType
	}
	return parseFields(string(r.in))
}

// read fills r.in with the body.
func (r *Request) read() error {
	limit := r.h.cfg.MaxBody
	switch {
	case r.endpoint.Large:
		limit = r.h.cfg.MaxAdminBody
	case r.endpoint.MaxBody > 0:
		limit = min(limit, r.endpoint.MaxBody)
	}
	if r.HTTP.ContentLength > int64(limit) {
		return ErrTooLarge
	}
	if r.HTTP.Body == nil || r.HTTP.Body == http.NoBody {
		return nil
	}
	if cap(r.in) == 0 {
		r.in = make([]byte, 0, bufferSize)
	}
	for {
		if len(r.in) == cap(r.in) {
			r.in = append(r.in, 0)[:len(r.in)]
		}
		n, err := r.HTTP.Body.Read(r.in[len(r.in):cap(r.in)])
		r.in = r.in[:len(r.in)+n]
		if len(r.in) > limit {
			return ErrTooLarge
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return BodyError(err)
		}
	}
	return nil
}

// unmarked takes the byte-order mark off a text, which editors put before a
// file that is then sent as it is. Another encoding than UTF-8 is named, before
// a parser calls it something else.
func unmarked(text []byte) ([]byte, error) {
	if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
		return nil, errEncoding
	}
	return bytes.TrimPrefix(text, []byte("\ufeff")), nil
}

// BodyError is what a client is told whose body could not be read.
func BodyError(err error) error {
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return ErrTooLarge
	case errors.Is(err, os.ErrDeadlineExceeded):
		return errSlowBody
	}
	return errCutBody
}

// takesType judges the Content-Type of a body. One that is missing is taken, as in
// AM: scripts and libraries leave it out. A wrong one is refused, which is what keeps
// other sites' forms away: a browser asks before it sends JSON to another site, and
// not before it sends a form. Nor does it ask before it sends a body without a type,
// which a page can make (a Blob): such a page could log its visitor in as somebody
// else. So the type may be missing only where no page of another site sends the
// request, by what browsers say of it and pages cannot change.
func (r *Request) takesType() bool {
	header := r.HTTP.Header["Content-Type"]
	switch {
	case len(header) == 0, len(header) == 1 && header[0] == "":
		return r.h.cors.from(r.HTTP) || new(http.CrossOriginProtection).Check(r.HTTP) == nil
	case len(header) > 1:
		return false
	case header[0] == "application/json":
		return true
	}
	kind, _, err := mime.ParseMediaType(header[0])
	return err == nil && kind == "application/json"
}
