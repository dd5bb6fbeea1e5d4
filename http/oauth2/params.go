package oauth2

import (
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Size limits for request parameters.
const (
	maxParamBytes = 2 << 10 // applies to parameters without a specific limit
	maxStateBytes = 4 << 10 // larger, because some clients put a return URL in state
	maxNonceBytes = 1 << 10
	maxTokenBytes = 8 << 10
)

// paramReader reads and validates request parameters, which must not be repeated (RFC 6749 section
// 3.1).
type paramReader struct {
	api.Query
	// err is the first validation error among the parameters read so far.
	err error
}

// get returns the named parameter. It sets p.err if the parameter is repeated, is longer than
// maxBytes or contains invalid characters.
func (p *paramReader) get(name string, maxBytes int) string {
	value, once := p.GetUnique(name)
	switch {
	case p.err != nil:
	case !once:
		p.err = invalidRequest("The parameter " + name + " must be sent only once")
	case len(value) > maxBytes:
		p.err = invalidRequest("The parameter " + name + " is too long")
	case hasInvalidParamRune(value):
		p.err = invalidRequest("The parameter " + name + " contains invalid characters")
	}
	return value
}

// hasInvalidParamRune reports whether value contains a control character, invalid UTF-8 or U+FFFD.
// For speed on long tokens, it skips printable ASCII without decoding it.
func hasInvalidParamRune(value string) bool {
	for i := range len(value) {
		if c := value[i]; c < ' ' || c > '~' {
			return strings.ContainsFunc(value[i:], isInvalidParamRune)
		}
	}
	return false
}

// isInvalidParamRune reports whether c is a control character or the result of invalid UTF-8. Such
// characters are rejected because parsers interpret them differently.
func isInvalidParamRune(c rune) bool { return c == unicode.ReplacementChar || unicode.IsControl(c) }

// parseClientRequest reads the form of a back-channel request, checks that it contains
// requiredParam, and authenticates the client.
func (s *Server) parseClientRequest(r *api.Request, requiredParam string) (*paramReader, *realm.Client, error) {
	form, err := r.Form()
	if err != nil {
		return nil, nil, err
	}
	if form.Get(requiredParam) == "" {
		return nil, nil, invalidRequest("Missing parameters: " + requiredParam)
	}
	params := &paramReader{Query: form}
	c, err := s.requireClient(r, params)
	return params, c, err
}

// requestParams returns the request's query parameters, combined with its form body if it is a
// POST.
func requestParams(r *api.Request) (api.Query, error) {
	if r.HTTP.Method != http.MethodPost {
		return r.Query, nil
	}
	form, err := r.Form()
	return r.Query + "&" + form, err
}

// paramsForResubmit returns the parameters that a page needs to repeat the request: all except the
// CSRF token and the consent decision.
func paramsForResubmit(params api.Query) url.Values {
	values := url.Values(params.All(func(name string) bool { return name == paramCSRF || name == paramDecision }))
	if values == nil {
		return url.Values{}
	}
	return values
}
