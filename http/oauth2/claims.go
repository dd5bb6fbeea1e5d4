package oauth2

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/script"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// userClaims returns the claims about a user for the userinfo response and the ID token. It runs
// the realm's claims script if there is one, and otherwise uses the standard claims for the grant's
// scopes. The client's mapped claims apply in both cases.
func (s *Server) userClaims(r *api.Request, c *realm.Client, g grant.Grant, u user) (map[string]json.RawMessage, error) {
	p := r.Settings.Provider.ForClient(c)
	defaults := map[string]any{"sub": subjectClaim(&p, g.Username, u.id)}
	if p.IncludeSubname {
		defaults["subname"] = g.Username
	}
	var scriptClaims map[string]json.RawMessage
	scriptFound := false
	if s.config.Claims != nil && p.ClaimsScript != "" {
		headers, parameters, err := scriptVisibleRequest(r)
		if err != nil {
			return nil, err
		}
		scriptClaims, scriptFound, err = s.config.Claims(r.Context(), r.Realm, p.ClaimsScript, script.ClaimsInput{
			User: u.Name, BaseClaims: defaults, Scopes: g.Scopes, RequestPath: r.HTTP.URL.Path, Headers: headers, Parameters: parameters,
			Client: scriptClient(c),
		}, func(ctx context.Context) (map[string]string, error) { return s.grantSessionProperties(ctx, g) })
		if err != nil { // fail as PingAM does: falling back to the standard claims could mislead the client
			return nil, fmt.Errorf("build claims: %w", err)
		}
	}
	if !scriptFound {
		maps.Copy(defaults, standardClaims(g, u.Identity))
	}
	claims := map[string]json.RawMessage{}
	for name, value := range defaults {
		raw, err := json.Marshal(value)
		if err != nil {
			return nil, fmt.Errorf("write the claim %s: %w", name, err)
		}
		claims[name] = raw
	}
	for name, value := range scriptClaims {
		if string(value) != "null" {
			claims[name] = value
		}
	}
	addMappedClaims(claims, c, u)
	if _, decided := scriptClaims[realm.ClaimEmailVerified]; !decided || isMapped(c.ClaimMappings, "email") {
		addEmailVerified(claims, u.Identity)
	}
	if err := limitGroupsClaim(claims, c); err != nil {
		return nil, err
	}
	var sub string
	if json.Unmarshal(claims["sub"], &sub) != nil || sub == "" {
		return nil, fmt.Errorf("build claims: a script set sub to %s, but sub must be a string", claims["sub"])
	}
	return claims, nil
}

// tokenUserClaims returns the user's claims for the ID token and the JWT access token of g, or nil
// if g has no user or gets neither token.
// If a script has replaced the sub claim, it records the value in g, so that introspection reports
// the same subject without running the script.
func (tr tokenRequest) tokenUserClaims(g *grant.Grant, u user) (map[string]json.RawMessage, error) {
	if g.Username == "" || !slices.Contains(g.Scopes, scopeOpenID) && !tr.useJWT {
		return nil, nil
	}
	claims, err := tr.userClaims(tr.r, tr.client, *g, u)
	if err != nil {
		return nil, err
	}
	for name := range claims {
		if name != "sub" && name != "subname" && realm.IsProtocolClaim(name) { // those two are among the script's inputs
			warnOfProtocolClaim(tr.r, tr.provider.ClaimsScript, name)
			delete(claims, name)
		}
	}
	if err := json.Unmarshal(claims["sub"], &g.Subject); err != nil {
		return nil, fmt.Errorf("read the claim sub: %w", err)
	}
	if g.Subject == subjectClaim(&tr.provider, g.Username, u.id) {
		g.Subject = ""
	}
	return claims, nil
}

// addMappedClaims sets the claims that client c maps from attributes. A mapping replaces any other claim of its
// name, even if the user has no value for it.
func addMappedClaims(claims map[string]json.RawMessage, c *realm.Client, u user) {
	for _, m := range c.ClaimMappings {
		switch values := account.MappedValues(u.Identity, u.id, m.Source, c.ClaimGroups); {
		case m.IsList:
			claims[m.Claim], _ = json.Marshal(values) // strings can always be encoded
		case len(values) > 0:
			claims[m.Claim], _ = json.Marshal(values[0])
		default:
			delete(claims, m.Claim)
		}
		if m.Claim == "email" { // a script's verdict concerned another address
			delete(claims, realm.ClaimEmailVerified)
		}
	}
}

func isMapped(mappings []realm.ClaimMapping, claim string) bool {
	return slices.ContainsFunc(mappings, func(m realm.ClaimMapping) bool { return m.Claim == claim })
}

// addEmailVerified adds the email_verified claim if the email claim is one of the user's own
// addresses. It adds nothing if a script has chosen another address, whose status is unknown.
func addEmailVerified(claims map[string]json.RawMessage, ident identity.Identity) {
	var email string
	if json.Unmarshal(claims["email"], &email) == nil && slices.ContainsFunc(ident.Values(identity.AttributeEmail), func(candidate string) bool { return strings.EqualFold(candidate, email) }) {
		claims[realm.ClaimEmailVerified] = strconv.AppendBool(nil, ident.EmailVerified(email))
	}
}

// scriptClient returns the view of an OAuth client that scripts get.
func scriptClient(c *realm.Client) script.OAuthClient {
	return script.OAuthClient{ID: c.ID, GrantTypes: c.GrantTypes, Scopes: c.Scopes, RedirectURIs: c.RedirectURIs, Properties: c.Properties}
}

// scriptVisibleRequest returns the request's headers and parameters without credentials, for use by
// a claims script. Scripts can copy these values into claims, which applications often log.
func scriptVisibleRequest(r *api.Request) (headers http.Header, parameters map[string][]string, err error) {
	headers = r.HTTP.Header.Clone()
	for _, name := range []string{"Authorization", "Cookie", r.Settings.Deployment.Cookies.Name, "X-OpenAM-Password"} {
		headers.Del(name) // the header named like the session cookie can carry a session token
	}
	params, err := requestParams(r)
	parameters = params.All(func(name string) bool {
		return slices.Contains([]string{"access_token", "client_assertion", "client_secret", "code", "code_verifier", "device_code", paramIDTokenHint, "password", "refresh_token"}, name)
	})
	headers, parameters = r.FilterForRealm(headers, parameters, api.FilterOptions{})
	return headers, parameters, err
}

// grantSessionProperties returns the properties of the session in which g was issued, or nil if
// that session is no longer in the store.
func (s *Server) grantSessionProperties(ctx context.Context, g grant.Grant) (map[string]string, error) {
	for sess, err := range s.userSessions(ctx, g.Realm, g.Username) {
		if err != nil {
			return nil, err
		}
		if sid, _ := sess.OIDCSessionID(); sid == g.Session {
			return sess.AllProperties(), nil
		}
	}
	return nil, nil
}

// sessionPageSize is the number of sessions that userSessions reads from the store at a time.
const sessionPageSize = 100

// userSessions iterates over all server-side sessions of a user.
func (s *Server) userSessions(ctx context.Context, realmName realm.Name, username string) iter.Seq2[session.Session, error] {
	return func(yield func(session.Session, error) bool) {
		var after session.ID
		for {
			page, err := s.config.Sessions.ListByUser(ctx, realmName, username, after, sessionPageSize)
			if err != nil {
				yield(session.Session{}, err)
				return
			}
			for _, sess := range page {
				if !yield(sess, nil) {
					return
				}
			}
			if len(page) < sessionPageSize {
				return
			}
			after = page[len(page)-1].ID
		}
	}
}

// standardClaims maps the user's attributes to OpenID Connect claims for the grant's scopes, as
// PingAM does. Claims whose attributes are empty are omitted, except groups: an application
// needs the empty list to remove a user from the last group.
func standardClaims(g grant.Grant, ident identity.Identity) map[string]any {
	p := userProfile(ident.Profile())
	claims := map[string]any{}
	for _, scope := range g.Scopes {
		switch scope {
		case "profile":
			maps.Copy(claims, map[string]any{
				"name":               p.fullName(),
				"given_name":         p.firstValue("givenName"),
				"family_name":        p.firstValue("sn"),
				"preferred_username": ident.Name,
				"zoneinfo":           p.firstValue("preferredTimezone"),
				"locale":             p.firstValue("preferredLocale", "preferredLanguage"),
			})
		case "email":
			claims["email"] = p.firstValue("mail")
		case "phone":
			claims["phone_number"] = p.firstValue("telephoneNumber")
		case "address":
			claims["address"] = removeEmpty(map[string]any{
				"formatted":   p.firstValue("postalAddress"),
				"locality":    p.firstValue("city", "l"),
				"region":      p.firstValue("stateProvince", "st"),
				"postal_code": p.firstValue("postalCode"),
				"country":     p.firstValue("country", "co"),
			})
		}
	}
	claims = removeEmpty(claims)
	if slices.Contains(g.Scopes, "groups") {
		claims["groups"] = append([]string{}, ident.Groups()...)
	}
	return claims
}

// removeEmpty deletes the empty strings and objects from claims, and returns the same map.
func removeEmpty(claims map[string]any) map[string]any {
	maps.DeleteFunc(claims, func(_ string, value any) bool {
		switch value := value.(type) {
		case string:
			return value == ""
		case map[string]any:
			return len(value) == 0
		}
		return false
	})
	return claims
}

// userProfile holds a user's attributes. Its methods match attribute names case-insensitively.
type userProfile map[string][]string

// firstValue returns the first non-empty value among the named attributes, or "" if there is none.
func (p userProfile) firstValue(names ...string) string {
	for _, name := range names {
		for _, value := range p.values(name) {
			if value != "" {
				return value
			}
		}
	}
	return ""
}

// values returns the values of the named attribute, preferring an exact match of the name to a
// case-insensitive one.
func (p userProfile) values(name string) []string {
	if values, ok := p[name]; ok {
		return values
	}
	for _, other := range slices.Sorted(maps.Keys(p)) {
		if strings.EqualFold(other, name) {
			return p[other]
		}
	}
	return nil
}

// fullName returns the user's common name or display name, falling back to the given name and
// surname.
func (p userProfile) fullName() string {
	if name := p.firstValue("cn", "displayName"); name != "" {
		return name
	}
	return strings.TrimSpace(p.firstValue("givenName") + " " + p.firstValue("sn"))
}
