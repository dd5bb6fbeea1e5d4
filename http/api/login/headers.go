package login

import (
	"mime"
	"net/http"
	"unicode/utf8"

	"sojourn/http/api"
	"sojourn/internal/users/identity"
)

// The canonical names of the headers of a zero-page login.
const (
	usernameHeader = "X-Openam-Username"
	passwordHeader = "X-Openam-Password" //nolint:gosec // a header's name
)

// maxCredentialBytes limits the encoded length of a username or password header.
const maxCredentialBytes = 4 << 10

// parseCredentialHeaders returns the username and password from the X-OpenAM-Username and
// X-OpenAM-Password headers (PingAM's "zero-page login"), or nil for an absent header. A repeated
// header is rejected, because a proxy and the server could read different values.
func parseCredentialHeaders(h http.Header) (*string, *identity.Secret, error) {
	username, err := decodeCredentialHeader(h[usernameHeader], "X-OpenAM-Username")
	if err != nil {
		return nil, nil, err
	}
	value, err := decodeCredentialHeader(h[passwordHeader], "X-OpenAM-Password")
	if err != nil || value == nil {
		return username, nil, err
	}
	password := identity.Secret(*value)
	return username, &password, nil
}

// decodeCredentialHeader decodes a header value that is plain UTF-8 or an RFC 2047 encoded word. It
// returns nil if the header is absent. The name is used only in error messages.
func decodeCredentialHeader(values []string, name string) (*string, error) {
	if len(values) == 0 {
		return nil, nil //nolint:nilnil // nil means that the header is absent
	}
	if len(values) > 1 {
		return nil, api.BadRequest(name + " must be sent only once")
	}
	if len(values[0]) > maxCredentialBytes {
		return nil, api.BadRequest(name + " is too long")
	}
	var decoder mime.WordDecoder
	value, err := decoder.DecodeHeader(values[0])
	if err != nil || !utf8.ValidString(value) {
		return nil, api.BadRequest(name + " is neither UTF-8 nor an RFC 2047 encoded word")
	}
	return &value, nil
}
