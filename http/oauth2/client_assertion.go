package oauth2

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// assertionType is the value of client_assertion_type.
const assertionType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"

const (
	maxAssertion = 8 << 10 // bytes
	// maxAssertionLife is how far ahead an assertion may end: until then it is remembered.
	maxAssertionLife = 24 * time.Hour
)

// asserted is who has signed the assertion of a form for one of our addresses (private_key_jwt,
// RFC 7523). It counts once.
func (s *Server) asserted(ctx context.Context, r realm.Name, form api.Query, ours []string, now time.Time) (*realm.Client, error) {
	text, id := form.Get("client_assertion"), form.Get("client_id")
	if len(text) > maxAssertion || form.Get("client_assertion_type") != assertionType {
		return nil, errClient
	}
	signed, err := jwt.ParseSigned(text, algorithms())
	var said jwt.Claims
	if err != nil || signed.UnsafeClaimsWithoutVerification(&said) != nil || said.Subject == "" || id != "" && id != said.Subject {
		return nil, errClient
	}
	c, err := s.config.Clients.Client(ctx, r, said.Subject)
	switch {
	case errors.Is(err, realm.ErrNoClient):
		return nil, errClient
	case err != nil:
		return nil, err
	}
	header := signed.Headers[0]
	keys, err := s.published.of(ctx, c, header.KeyID, now)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(keys, func(key jose.JSONWebKey) bool { return fits(key, header) && signed.Claims(key.Key) == nil }) || !means(said, c.ID, ours, now) {
		return nil, errClient
	}
	// Without a name of its own an assertion is what it says.
	name := cmp.Or(said.ID, strings.Split(text, ".")[1])
	err = s.config.Grants.ConsumeJTI(ctx, r, c.ID, name, said.Expiry.Time().Add(2*jwt.DefaultLeeway))
	if errors.Is(err, grant.ErrAlreadyUsed) {
		return nil, errClient
	}
	return c, err
}

// means reports whether a client says with an assertion that it is here now.
func means(said jwt.Claims, client string, ours []string, now time.Time) bool {
	return said.Expiry != nil && said.Expiry.Time().Before(now.Add(maxAssertionLife)) &&
		said.Validate(jwt.Expected{Issuer: client, Subject: client, AnyAudience: ours, Time: now}) == nil
}

// fits reports whether a key may have signed something with such a header.
func fits(key jose.JSONWebKey, header jose.Header) bool {
	return (key.KeyID == header.KeyID || key.KeyID == "" || header.KeyID == "") && (key.Algorithm == "" || key.Algorithm == header.Algorithm) && key.Use != "enc"
}

// addresses are those that an assertion may be for: the provider and its token endpoint, in each
// form that a realm's address has. base is that of the top level, "https://sso.example.com/am/oauth2",
// and place how the request names the realm.
func addresses(base string, r realm.Name, place string) []string {
	long, short := "/realms/root", ""
	for _, part := range r.Segments() {
		long += "/realms/" + url.PathEscape(part)
		short += "/" + url.PathEscape(part)
	}
	var all []string
	for _, form := range []string{place, long, short, strings.TrimPrefix(long, "/realms/root")} {
		all = append(all, base+form, base+form+"/access_token")
	}
	return all
}
