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

	"sojourn/actors/script"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// told is all that a client is told of a user: what userinfo answers, and what an ID token may
// have.
func (s *Server) told(r *api.Request, c *realm.Client, g grant.Grant, u user) (map[string]json.RawMessage, error) {
	p := r.Settings.Provider.ForClient(c)
	own := map[string]any{"sub": subject(&p, g.Username, u.id)}
	if p.IncludeSubname {
		own["subname"] = g.Username
	}
	var made map[string]json.RawMessage
	known := false
	if s.config.Claims != nil && p.ClaimsScript != "" {
		headers, parameters, err := visible(r)
		if err != nil {
			return nil, err
		}
		made, known, err = s.config.Claims(r.Context(), r.Realm, p.ClaimsScript, script.ClaimsInput{
			User: u.Name, BaseClaims: own, Scopes: g.Scopes, RequestPath: r.HTTP.URL.Path, Headers: headers, Parameters: parameters,
			Client: script.OAuthClient{ID: c.ID, GrantTypes: c.GrantTypes, Scopes: c.Scopes, RedirectURIs: c.RedirectURIs, Properties: c.Properties},
		}, func(ctx context.Context) (map[string]string, error) { return s.givenIn(ctx, g) })
		if err != nil { // as in AM: nobody knows what the application would make of other claims
			return nil, fmt.Errorf("build claims: %w", err)
		}
	}
	if !known {
		maps.Copy(own, aboutUser(g, u.Identity))
	}
	all := map[string]json.RawMessage{}
	for name, value := range own {
		raw, err := json.Marshal(value)
		if err != nil {
			return nil, fmt.Errorf("write the claim %s: %w", name, err)
		}
		all[name] = raw
	}
	for name, value := range made {
		if string(value) != "null" {
			all[name] = value
		}
	}
	if _, decided := made[claimEmailVerified]; !decided {
		addEmailVerified(all, u.Identity)
	}
	var who string
	if json.Unmarshal(all["sub"], &who) != nil || who == "" {
		return nil, fmt.Errorf("build claims: a script set sub to %s, but sub must be a string", all["sub"])
	}
	return all, nil
}

const claimEmailVerified = "email_verified"

// addEmailVerified adds the claim email_verified if the claim email is one of the user's addresses. The
// server knows nothing about another address that a script has chosen.
func addEmailVerified(claims map[string]json.RawMessage, who identity.Identity) {
	var address string
	if json.Unmarshal(claims["email"], &address) == nil && slices.ContainsFunc(who.Values(identity.AttributeEmail), func(own string) bool { return strings.EqualFold(own, address) }) {
		claims[claimEmailVerified] = strconv.AppendBool(nil, who.EmailVerified(address))
	}
}

// visible are the headers and parameters of a request that a script may know: applications log what
// it makes of them.
func visible(r *api.Request) (headers http.Header, parameters map[string][]string, err error) {
	headers = r.HTTP.Header.Clone()
	for _, name := range []string{"Authorization", "Cookie", r.Settings.Deployment.Cookies.Name, "X-OpenAM-Password"} {
		headers.Del(name) // the third has a session's token
	}
	sent, err := sentWith(r)
	parameters = sent.All(func(name string) bool {
		return slices.Contains([]string{"access_token", "client_assertion", "client_secret", "code", "code_verifier", paramHint, "password", "refresh_token"}, name)
	})
	headers, parameters = r.FilterForRealm(headers, parameters, api.FilterOptions{})
	return headers, parameters, err
}

// givenIn are the properties of the session in which a grant was given.
func (s *Server) givenIn(ctx context.Context, g grant.Grant) (map[string]string, error) {
	for x, err := range s.sessionsOf(ctx, g.Realm, g.Username) {
		if err != nil {
			return nil, err
		}
		if root, _ := x.OIDCSessionID(); root == g.Session {
			return x.AllProperties(), nil
		}
	}
	return nil, nil
}

// page is how many sessions of a user are read together.
const page = 100

// sessionsOf are all of a user that the token store keeps.
func (s *Server) sessionsOf(ctx context.Context, r realm.Name, username string) iter.Seq2[session.Session, error] {
	return func(yield func(session.Session, error) bool) {
		var after session.ID
		for {
			some, err := s.config.Sessions.ListByUser(ctx, r, username, after, page)
			if err != nil {
				yield(session.Session{}, err)
				return
			}
			for _, x := range some {
				if !yield(x, nil) {
					return
				}
			}
			if len(some) < page {
				return
			}
			after = some[len(some)-1].ID
		}
	}
}

// aboutUser are the claims about a user for the scopes of a grant, as AM makes them of the
// attributes of its users. One that nobody has filled in gives no claim.
func aboutUser(g grant.Grant, who identity.Identity) map[string]any {
	p := profile(who.Profile())
	all := map[string]any{}
	for _, scope := range g.Scopes {
		switch scope {
		case "profile":
			maps.Copy(all, map[string]any{
				"name":               p.name(),
				"given_name":         p.text("givenName"),
				"family_name":        p.text("sn"),
				"preferred_username": who.Name,
				"zoneinfo":           p.text("preferredTimezone"),
				"locale":             p.text("preferredLocale", "preferredLanguage"),
			})
		case "email":
			all["email"] = p.text("mail")
		case "phone":
			all["phone_number"] = p.text("telephoneNumber")
		case "address":
			all["address"] = filled(map[string]any{
				"formatted":   p.text("postalAddress"),
				"locality":    p.text("city", "l"),
				"region":      p.text("stateProvince", "st"),
				"postal_code": p.text("postalCode"),
				"country":     p.text("country", "co"),
			})
		case "groups":
			all["groups"] = p.groups()
		}
	}
	return filled(all)
}

// filled is a map without what is empty.
func filled(all map[string]any) map[string]any {
	maps.DeleteFunc(all, func(_ string, value any) bool {
		switch value := value.(type) {
		case string:
			return value == ""
		case []string:
			return len(value) == 0
		case map[string]any:
			return len(value) == 0
		}
		return false
	})
	return all
}

// profile are the attributes of a user. Their names compare without case.
type profile map[string][]string

// text is the first value of the first attribute that has one.
func (p profile) text(names ...string) string {
	for _, name := range names {
		for _, value := range p.values(name) {
			if value != "" {
				return value
			}
		}
	}
	return ""
}

func (p profile) values(name string) []string {
	if values, there := p[name]; there {
		return values
	}
	for _, other := range slices.Sorted(maps.Keys(p)) {
		if strings.EqualFold(other, name) {
			return p[other]
		}
	}
	return nil
}

// name is what people call the user.
func (p profile) name() string {
	if name := p.text("cn", "displayName"); name != "" {
		return name
	}
	return strings.TrimSpace(p.text("givenName") + " " + p.text("sn"))
}

// groups are as the store of users names them, each once: in a directory by their distinguished
// names.
func (p profile) groups() []string {
	all := slices.Concat(p.values("isMemberOf"), p.values("memberOf"))
	slices.Sort(all)
	return slices.Compact(all)
}
