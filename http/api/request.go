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

// Limits on a single request. The HTTP server limits header size and read time.
const (
	defaultMaxBody      = 256 << 10 // default of Config.MaxBody
	defaultMaxAdminBody = 8 << 20   // default of Config.MaxAdminBody
	maxQueryBytes       = 16 << 10  // maximum length of the query string
	maxPathSegments     = 24        // maximum number of path segments after the endpoint's name
	maxParams           = 100       // maximum number of query parameters

	bufferSize      = 4 << 10  // initial capacity of a request's buffers, in bytes
	maxPooledBuffer = 64 << 10 // larger buffers are dropped instead of returned to the pool
)

// Request holds the state of one API request. Requests are pooled, so a handler must not retain the
// Request, its Path, its Buf or its body after returning.
type Request struct {
	HTTP   *http.Request
	Writer http.ResponseWriter
	// Base is the URL prefix before /json, such as "/am" (see Config.Path).
	Base string
	// Realm is the realm that the request addresses, and Settings are that realm's settings.
	// Settings is nil for endpoints that do not belong to a realm.
	Realm    realm.Name
	Settings *realm.Settings
	// Path holds the decoded path segments after the endpoint's name. A trailing slash adds no
	// segment.
	Path  []string
	Query Query
	// Major is the major number of the negotiated API version.
	Major uint16
	Now   time.Time
	// CallerID identifies the authenticated caller in audit records. It is the universal ID of a user
	// or service client, or OperatorID.
	CallerID string
	// Journey is the ID of the login that this request starts or continues, or zero for other
	// requests.
	Journey journey.ID
	// Buf is a reusable buffer for the response body. Append to Buf[:0].
	Buf []byte

	handler       *Handler
	endpoint      *endpoint
	service       *Service   // the authorized caller, if that is a service client
	usedRole      realm.Role // the highest role of the caller's session that the request has relied on
	isLogin       bool       // the path names an endpoint of LoginStyle, even if the realm does not exist
	realmPrefix   string     // the path segments that name the realm; empty if the path does not name it
	versionHeader []string   // value of the Content-API-Version response header
	status        int        // HTTP status of the response; zero until it is written
	// deployment caches the global settings for a request that does not belong to a realm.
	deployment *realm.Deployment
	segmentBuf [maxPathSegments]string
	// cookieTokens caches the distinct session tokens in the request's cookies. If there are
	// several, activeToken caches the one that Request.Token chose to authenticate the request.
	cookieTokens []session.TokenID
	activeToken  session.TokenID
	tokenBuf     [maxSessionCookies]session.TokenID
	body         []byte // the request body, filled by readBody
}

// acquireRequest takes a Request from the pool and initializes it for an HTTP request.
func (h *Handler) acquireRequest(w http.ResponseWriter, req *http.Request) *Request {
	r, _ := h.requestPool.Get().(*Request)
	r.handler, r.Writer, r.HTTP, r.Base, r.Now = h, w, req, h.cfg.Path, h.cfg.Now()
	return r
}

// releaseRequest resets r and returns it to the pool.
func (h *Handler) releaseRequest(r *Request) {
	// Zero the buffers, which may contain secrets, before another client's request reuses them.
	clear(r.Buf)
	clear(r.body)
	buf, body := r.Buf[:0], r.body[:0]
	if cap(buf) > maxPooledBuffer {
		buf = make([]byte, 0, bufferSize)
	}
	if cap(body) > maxPooledBuffer {
		body = nil
	}
	*r = Request{Buf: buf, body: body}
	h.requestPool.Put(r)
}

// Context returns the context of the HTTP request.
func (r *Request) Context() context.Context { return r.HTTP.Context() }

// Endpoint returns the name of the matched endpoint, or "" if none matched.
func (r *Request) Endpoint() string {
	if r.endpoint == nil {
		return ""
	}
	return r.endpoint.Name
}

// ClientIP returns the client's IP address.
func (r *Request) ClientIP() string { return r.handler.cfg.ClientIP(r.HTTP) }

// Body reads the request body, up to the endpoint's size limit. A non-empty body must be UTF-8, and
// its Content-Type, if present, must be application/json.
func (r *Request) Body() ([]byte, error) {
	if err := r.readBody(); err != nil {
		return nil, err
	}
	if len(r.body) > 0 && !r.acceptsContentType() {
		return nil, errMediaType
	}
	return stripBOM(r.body)
}

// Form reads a request body of type application/x-www-form-urlencoded and returns its fields.
func (r *Request) Form() (Query, error) {
	if err := r.readBody(); err != nil || len(r.body) == 0 {
		return "", err
	}
	const formType = "application/x-www-form-urlencoded"
	if contentType := r.HTTP.Header.Get("Content-Type"); contentType != formType { // the usual value needs no parsing
		if mediaType, _, err := mime.ParseMediaType(contentType); err != nil || mediaType != formType {
			return "", errMediaType
		}
	}
	return parseURLEncoded(string(r.body))
}

// readBody reads the request body into r.body. It returns ErrTooLarge if the body exceeds the
// endpoint's limit. It authorizes the caller again, who decides when the body ends.
func (r *Request) readBody() error {
	limit := r.handler.cfg.MaxBody
	switch {
	case r.endpoint.LargeBody:
		limit = r.handler.cfg.MaxAdminBody
	case r.endpoint.MaxBody > 0:
		limit = min(limit, r.endpoint.MaxBody)
	}
	if r.HTTP.ContentLength > int64(limit) {
		return ErrTooLarge
	}
	if r.HTTP.Body == nil || r.HTTP.Body == http.NoBody {
		return nil
	}
	if cap(r.body) == 0 {
		r.body = make([]byte, 0, bufferSize)
	}
	for {
		if len(r.body) == cap(r.body) {
			r.body = append(r.body, 0)[:len(r.body)]
		}
		n, err := r.HTTP.Body.Read(r.body[len(r.body):cap(r.body)])
		r.body = r.body[:len(r.body)+n]
		if len(r.body) > limit {
			return ErrTooLarge
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return BodyError(err)
		}
	}
	return r.Reauthorize()
}

// stripBOM removes a leading byte order mark, which some editors add to files. It rejects bodies
// that are not UTF-8, so that the client gets an encoding error instead of a misleading JSON syntax
// error.
func stripBOM(body []byte) ([]byte, error) {
	if !utf8.Valid(body) || bytes.IndexByte(body, 0) >= 0 {
		return nil, errEncoding
	}
	return bytes.TrimPrefix(body, []byte("\ufeff")), nil
}

// BodyError converts an error from reading a request body to an HTTP error: 413 if the body is too
// large, 408 after a timeout, and 400 otherwise.
func BodyError(err error) error {
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return ErrTooLarge
	case errors.Is(err, os.ErrDeadlineExceeded):
		return errBodyTimeout
	}
	return errTruncatedBody
}

// acceptsContentType reports whether the request's Content-Type is acceptable for a JSON body.
// Types other than application/json are rejected to prevent CSRF, because browsers send cross-site
// forms without a CORS preflight. A missing type is accepted, as in PingAM, because scripts omit
// it, but only if the request is not cross-origin or its origin is allowed. Otherwise a cross-site
// page could commit login CSRF with an untyped body (a Blob), which also needs no preflight.
func (r *Request) acceptsContentType() bool {
	header := r.HTTP.Header["Content-Type"]
	switch {
	case len(header) == 0, len(header) == 1 && header[0] == "":
		return r.handler.cors.allowsOrigin(r.HTTP) || new(http.CrossOriginProtection).Check(r.HTTP) == nil
	case len(header) > 1:
		return false
	case header[0] == "application/json":
		return true
	}
	mediaType, _, err := mime.ParseMediaType(header[0])
	return err == nil && mediaType == "application/json"
}
