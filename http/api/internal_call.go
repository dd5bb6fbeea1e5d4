package api

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
)

// Reply is what the API has answered to Ask.
type Reply struct {
	Status int
	Body   bytes.Buffer
	header http.Header
	idle   Idle
}

// Header implements http.ResponseWriter.
func (r *Reply) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter.
func (r *Reply) WriteHeader(status int) {
	if r.Status == 0 {
		r.Status = status
	}
}

func (r *Reply) Write(p []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.Body.Write(p)
}

// Question is a request to the API.
type Question struct {
	Method string
	// Path follows /json/ and is escaped; Query and Version stand as in an address and in
	// Accept-API-Version, which is left out for an empty one.
	Path, Query, Version string
	// Language is what Accept-Language says, empty for what the visitor's browser does.
	Language string
	Body     []byte
	Idle     Idle
}

// Idle says whether a page asks by itself, again and again. That does not use the session of whoever
// looks at it, which ends when nobody does any more.
type Idle int

// Who has led to a question.
const (
	Used   Idle = iota // a person
	Told               // a page by itself
	Untold             // the same, about nobody: no Watch is told of it
)

// idle is how a request came to be. Only a page's own can be by itself.
func (r *Request) idle() Idle {
	if out, asked := r.Writer.(*Reply); asked {
		return out.idle
	}
	return Used
}

// Ask asks the API in the name of whoever has sent this request. So pages can do what any client can,
// and rights are judged at one place. Cookies that the answer sets are for the visitor.
func (r *Request) Ask(to http.Handler, q Question) *Reply {
	from := r.HTTP
	plain, err := url.PathUnescape(q.Path)
	if err != nil {
		panic(err) // ours
	}
	header := make(http.Header, len(from.Header)+2)
	for name, values := range from.Header {
		switch name {
		case "Origin", "Content-Length", "Authorization", "Sec-Fetch-Site", "If-None-Match", "If-Match", "Range":
		default:
			header[name] = values
		}
	}
	header["Content-Type"] = []string{"application/json"}
	header["Accept"] = header["Content-Type"]
	if q.Language != "" {
		header["Accept-Language"] = []string{q.Language}
	}
	if q.Version != "" {
		header["Accept-Api-Version"] = []string{q.Version}
	}
	in := (&http.Request{
		Method: q.Method, URL: &url.URL{Path: r.Base + "/json/" + plain, RawPath: r.Base + "/json/" + q.Path, RawQuery: q.Query},
		Proto: from.Proto, ProtoMajor: from.ProtoMajor, ProtoMinor: from.ProtoMinor,
		Header: header, Host: from.Host, RemoteAddr: from.RemoteAddr, TLS: from.TLS,
		Body: http.NoBody, ContentLength: int64(len(q.Body)),
	}).WithContext(r.Context())
	if len(q.Body) > 0 {
		in.Body = io.NopCloser(bytes.NewReader(q.Body))
	}
	out := &Reply{header: http.Header{}, idle: q.Idle}
	to.ServeHTTP(out, in)
	return out
}
