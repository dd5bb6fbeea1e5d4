package dynamic

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Limits on the metadata of one client.
const (
	maxMetadataBytes    = 16 << 10
	maxRedirectURIs     = 10
	maxRedirectURIBytes = 512
	maxNameRunes        = 80
)

// Values in client metadata (RFC 7591 section 2).
const (
	authNone     = "none"
	authBasic    = "client_secret_basic"
	authPost     = "client_secret_post"
	grantCode    = "authorization_code"
	grantRefresh = "refresh_token"
	responseCode = "code"
)

// Metadata is the part of a client's self-description (RFC 7591 section 2) that Sojourn uses.
type Metadata struct {
	ClientID      string   `json:"client_id"`
	Name          string   `json:"client_name,omitempty"`
	RedirectURIs  []string `json:"redirect_uris"`
	AuthMethod    string   `json:"token_endpoint_auth_method"`
	GrantTypes    []string `json:"grant_types"`
	ResponseTypes []string `json:"response_types"`
	Scope         string   `json:"scope,omitempty"`
}

// MetadataError reports client metadata that Sojourn does not accept.
type MetadataError struct {
	// Code is the error code of RFC 7591 section 3.2.2.
	Code, Description string
}

func (e *MetadataError) Error() string { return e.Description }

func invalidMetadata(format string, args ...any) error {
	return &MetadataError{"invalid_client_metadata", fmt.Sprintf(format, args...)}
}

func invalidRedirectURI(format string, args ...any) error {
	return &MetadataError{"invalid_redirect_uri", fmt.Sprintf(format, args...)}
}

// parseMetadata decodes and validates client metadata, and applies defaults. It drops the fields and
// grant types that a dynamic client cannot have, as RFC 7591 allows. Its errors are *MetadataError.
func parseMetadata(data []byte, defaultAuthMethod string) (Metadata, error) {
	m := Metadata{AuthMethod: defaultAuthMethod}
	if err := m.decode(data); err != nil {
		return m, err
	}
	if err := checkRedirectURIs(m.RedirectURIs); err != nil {
		return m, err
	}
	switch {
	case !slices.Contains([]string{authNone, authBasic, authPost}, m.AuthMethod):
		return m, invalidMetadata("The token_endpoint_auth_method is not supported: use none, client_secret_basic or client_secret_post")
	case len(m.GrantTypes) > 0 && !slices.Contains(m.GrantTypes, grantCode):
		return m, invalidMetadata("The grant_types are not allowed: use authorization_code, and optionally refresh_token")
	case len(m.ResponseTypes) > 0 && !slices.Contains(m.ResponseTypes, responseCode):
		return m, invalidMetadata("The response_types are not supported: use code")
	}
	grants := []string{grantCode}
	if slices.Contains(m.GrantTypes, grantRefresh) {
		grants = append(grants, grantRefresh)
	}
	m.Name, m.GrantTypes, m.ResponseTypes = cleanName(m.Name), grants, []string{responseCode}
	return m, nil
}

// decode reads the known fields of a JSON object into m. It refuses a client that demands a
// protection that Sojourn lacks, because ignoring the field would silently weaken the client.
func (m *Metadata) decode(data []byte) error {
	if len(data) > maxMetadataBytes {
		return invalidMetadata("The client metadata is larger than %d bytes", maxMetadataBytes)
	}
	fields := map[string]any{
		"client_id": &m.ClientID, "client_name": &m.Name, "redirect_uris": &m.RedirectURIs, "token_endpoint_auth_method": &m.AuthMethod,
		"grant_types": &m.GrantTypes, "response_types": &m.ResponseTypes, "scope": &m.Scope,
	}
	unenforceable := []string{"dpop_bound_access_tokens", "require_pushed_authorization_requests", "require_signed_request_object", "tls_client_certificate_bound_access_tokens"}
	err := wire.Members(data, func(name, value []byte) error {
		if field := fields[string(name)]; field != nil && json.Unmarshal(value, field) != nil {
			return invalidMetadata("The field %s has the wrong type", name)
		}
		if string(value) == "true" && slices.Contains(unenforceable, string(name)) {
			return invalidMetadata("The field %s is not supported: omit it", name)
		}
		return nil
	})
	if _, ok := errors.AsType[*MetadataError](err); err != nil && !ok {
		return invalidMetadata("The client metadata is not a JSON object: %v", err)
	}
	return err
}

func checkRedirectURIs(uris []string) error {
	if len(uris) == 0 || len(uris) > maxRedirectURIs {
		return invalidRedirectURI("The field redirect_uris must have 1 to %d URIs", maxRedirectURIs)
	}
	for _, uri := range uris {
		if err := checkRedirectURI(uri); err != nil {
			return err
		}
	}
	return nil
}

// checkRedirectURI accepts https, http on loopback, and the custom schemes of native apps (RFC 8252).
// It requires ASCII, so that a host cannot imitate another on the consent page.
func checkRedirectURI(uri string) error {
	if uri == "" || len(uri) > maxRedirectURIBytes || !isPrintableASCII(uri) {
		return invalidRedirectURI("A redirect URI must have 1 to %d printable ASCII characters", maxRedirectURIBytes)
	}
	if err := realm.CheckRedirectURI(uri); err != nil {
		return invalidRedirectURI("Invalid redirect URI: %v", err)
	}
	switch u, err := url.Parse(uri); {
	case err != nil, u.User != nil, !isPrintableASCII(u.Host), strings.Contains(uri, "*"):
		return invalidRedirectURI("The redirect URI %q must not have a user name, an escaped host or a wildcard", uri)
	case u.Scheme == "http" && !IsLoopbackURI(uri):
		return invalidRedirectURI("The redirect URI %q must use https, because its host is not localhost or a loopback address", uri)
	case slices.Contains([]string{"ftp", "ws", "wss", "intent", "view-source", "filesystem"}, u.Scheme):
		return invalidRedirectURI("The redirect URI %q uses a scheme that is not allowed", uri)
	}
	return nil
}

func isPrintableASCII(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return c <= ' ' || c > '~' })
}

// IsLoopbackURI reports whether uri is an http URI on the user's own device.
func IsLoopbackURI(uri string) bool {
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "http" {
		return false
	}
	addr, err := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || err == nil && addr.IsLoopback()
}

// cleanName shortens a client's name, and removes the invisible characters with which it could
// rearrange the consent page or a terminal.
func cleanName(name string) string {
	visible := strings.Map(func(c rune) rune {
		if unicode.IsGraphic(c) || unicode.IsSpace(c) {
			return c
		}
		return -1
	}, name)
	runes := []rune(strings.Join(strings.Fields(visible), " "))
	return strings.TrimSpace(string(runes[:min(len(runes), maxNameRunes)]))
}
