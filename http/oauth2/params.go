package oauth2

import (
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Limits of parameters, in bytes.
const (
	maxField = 2 << 10 // of most
	maxState = 4 << 10 // of what the client gets back: some put the address in it that their user wanted
	maxNonce = 1 << 10
	maxToken = 8 << 10
)

// fields are the parameters of a request, none of which may be there twice (RFC 6749 section 3.1).
type fields struct {
	api.Query
	// fault is the first that was found in any that was read.
	fault error
}

// get reads a parameter of at most so many bytes.
func (f *fields) get(name string, most int) string {
	value, once := f.GetUnique(name)
	switch {
	case f.fault != nil:
	case !once:
		f.fault = invalid("The parameter " + name + " must be sent only once")
	case len(value) > most:
		f.fault = invalid("The parameter " + name + " is too long")
	case strings.ContainsFunc(value, unreadable):
		f.fault = invalid("The parameter " + name + " contains invalid characters")
	}
	return value
}

// unreadable characters mean another thing to each reader.
func unreadable(c rune) bool { return c == unicode.ReplacementChar || unicode.IsControl(c) }

// asked reads a request that a client makes itself: its form, which has to have the field wanted, and
// whose it is.
func (s *Server) asked(r *api.Request, wanted string) (*fields, *realm.Client, error) {
	form, err := r.Form()
	if err != nil {
		return nil, nil, err
	}
	if form.Get(wanted) == "" {
		return nil, nil, invalid("Missing parameters: " + wanted)
	}
	f := &fields{Query: form}
	c, err := s.caller(r, f)
	return f, c, err
}

// sentWith are the parameters of a request, in its address and in the form that it may have.
func sentWith(r *api.Request) (api.Query, error) {
	if r.HTTP.Method != http.MethodPost {
		return r.Query, nil
	}
	form, err := r.Form()
	return r.Query + "&" + form, err
}

// parameters are those of a request as pages send them again.
func parameters(sent api.Query) url.Values {
	all := url.Values(sent.All(func(name string) bool { return name == paramCSRF || name == paramDecision }))
	if all == nil {
		return url.Values{}
	}
	return all
}
