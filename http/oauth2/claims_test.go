package oauth2

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http/httptest"
	"slices"
	"testing"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func ann() identity.Identity {
	return identity.Identity{Name: "ann", Attributes: map[string][]string{
		"cn": {"Ann Lee"}, "givenname": {"Ann"}, "sn": {"Lee"}, "preferredLanguage": {"de"}, "mail": {"ann@example.com", "lee@example.com"},
		"telephoneNumber": {""}, "postalAddress": {"1 High Street"}, "city": {"Bath"}, "isMemberOf": {"staff", "admins"}, "memberOf": {"staff"},
		"description": {"never told"},
	}}
}

func tell(t *testing.T, c Config, who identity.Identity, p realm.Provider, scopes ...string) (string, error) {
	t.Helper()
	r := &api.Request{
		HTTP: httptest.NewRequestWithContext(t.Context(), "GET", "/am/oauth2/userinfo", nil), Realm: "/", Query: "access_token=secret&own=1",
		Settings: &realm.Settings{Deployment: realm.DefaultDeployment(), Provider: &p},
	}
	for _, name := range []string{"Authorization", "iPlanetDirectoryPro", "X-OpenAM-Password"} {
		r.HTTP.Header.Set(name, "secret")
	}
	c.Sessions = annsSessions{}
	s := &Server{config: c}
	all, err := s.userClaims(r, &realm.Client{ID: "app"}, grant.Grant{Username: who.Name, Scopes: scopes, Session: session.ID{1, sessionPageSize + 5}}, user{Identity: who})
	if err != nil {
		return "", err
	}
	raw, err := json.Marshal(all)
	return string(raw), err
}

func TestClaims(t *testing.T) {
	for name, tt := range map[string]struct {
		who    identity.Identity
		scopes []string
		want   string
	}{
		"who alone":    {ann(), []string{"openid", "other"}, `{"sub":"ann"}`},
		"profile":      {ann(), []string{"profile"}, `{"family_name":"Lee","given_name":"Ann","locale":"de","name":"Ann Lee","preferred_username":"ann","sub":"ann"}`},
		"email":        {ann(), []string{"email"}, `{"email":"ann@example.com","email_verified":true,"sub":"ann"}`},
		"an empty one": {ann(), []string{"phone"}, `{"sub":"ann"}`},
		"address":      {ann(), []string{"address"}, `{"address":{"formatted":"1 High Street","locality":"Bath"},"sub":"ann"}`},
		"groups":       {ann(), []string{"groups"}, `{"groups":["admins","staff"],"sub":"ann"}`},
		"one group":    {identity.Identity{Name: "bob", Attributes: map[string][]string{"memberOf": {"staff"}}}, []string{"groups"}, `{"groups":["staff"],"sub":"bob"}`},
		"no profile":   {identity.Identity{Name: "bob"}, []string{"profile", "email", "phone", "address", "groups"}, `{"groups":[],"preferred_username":"bob","sub":"bob"}`},
		"no full name": {identity.Identity{Name: "bob", Attributes: map[string][]string{"sn": {"Ray"}}}, []string{"profile"}, `{"family_name":"Ray","name":"Ray","preferred_username":"bob","sub":"bob"}`},
	} {
		if got, err := tell(t, Config{}, tt.who, realm.Provider{}, tt.scopes...); err != nil || got != tt.want {
			t.Errorf("%s: %s, %v, want %s", name, got, err, tt.want)
		}
		if got, err := tell(t, Config{Claims: stock{tt.who}.Claims}, tt.who, realm.Provider{ClaimsScript: "any"}, tt.scopes...); err != nil || got != tt.want {
			t.Errorf("%s, with PingAM's built-in claims script: %s, %v, want %s", name, got, err, tt.want)
		}
	}
}

// stock runs PingAM's built-in claims script, which every realm has, for one user.
type stock struct{ who identity.Identity }

func (s stock) Claims(ctx context.Context, _ realm.Name, _ string, about script.ClaimsInput, session func(context.Context) (map[string]string, error)) (map[string]json.RawMessage, bool, error) {
	stored, _ := script.Builtin("36863ffb-40ec-48b9-94b1-9a99f71cc3b5")
	p, err := script.NewProgram(stored, nil)
	if err != nil {
		return nil, false, err
	}
	r, err := machine.DefaultLimits().Run(ctx, p, &script.Input{Claims: &about}, one{who: s.who})
	return r.Claims, true, err
}

// one is a script host that implements only LookupUser, for a single user.
type one struct {
	script.Host

	who identity.Identity
}

func (o one) LookupUser(string) (*script.Identity, error) {
	attributes := map[string][]string{"uid": {o.who.Name}}
	maps.Copy(attributes, o.who.Profile())
	return &script.Identity{Name: o.who.Name, Attributes: attributes}, nil
}

// scripted is a fake claims runner for a realm with one script, whose ID is "there".
type scripted struct {
	claims map[string]json.RawMessage
	err    error
}

func (s scripted) Claims(ctx context.Context, _ realm.Name, id string, about script.ClaimsInput, find func(context.Context) (map[string]string, error)) (map[string]json.RawMessage, bool, error) {
	if about.User != "ann" || about.Client.ID != "app" || about.BaseClaims["sub"] != "ann" {
		return nil, false, errors.New("it was asked about somebody else")
	}
	if fmt.Sprint(about.Parameters, about.Headers) != "map[own:[1]] map[]" {
		return nil, false, fmt.Errorf("it was shown %v and %v", about.Parameters, about.Headers)
	}
	if id != "there" {
		return nil, false, nil
	}
	given, err := find(ctx)
	if err != nil {
		return nil, false, err
	}
	all := maps.Clone(s.claims)
	all["level"] = []byte(given["AuthLevel"])
	return all, true, s.err
}

// annsSessions lists more sessions than fit on one page. The grant's session is on the second page.
type annsSessions struct{ Sessions }

func (annsSessions) ListByUser(_ context.Context, _ realm.Name, _ string, after session.ID, limit int) (some []session.Session, err error) {
	for i := int(after[1]) + 1; i <= limit+9 && len(some) < limit; i++ {
		some = append(some, session.Session{ID: session.ID{1, byte(i)}, AuthLevel: i})
	}
	return some, nil
}

func TestScriptedClaims(t *testing.T) {
	s := scripted{claims: map[string]json.RawMessage{"sub": []byte(`"7"`), "role": []byte(`["a"]`), "none": []byte("null")}}
	for id, want := range map[string]string{
		"there": `{"level":105,"role":["a"],"sub":"7","subname":"ann"}`,
		"gone":  `{"email":"ann@example.com","email_verified":true,"sub":"ann","subname":"ann"}`,
		"":      `{"email":"ann@example.com","email_verified":true,"sub":"ann","subname":"ann"}`,
	} {
		if got, err := tell(t, Config{Claims: s.Claims}, ann(), realm.Provider{ClaimsScript: id, IncludeSubname: true}, "email"); err != nil || got != want {
			t.Errorf("script %q: %s, %v, want %s", id, got, err, want)
		}
	}
	for _, sub := range []string{`7`, `""`, `["a"]`} {
		s.claims["sub"] = []byte(sub)
		if got, err := tell(t, Config{Claims: s.Claims}, ann(), realm.Provider{ClaimsScript: "there"}); err == nil {
			t.Errorf("accepted a sub that is not a non-empty string: %s", got)
		}
	}
	s.err = &script.Error{Text: "it threw"}
	if got, err := tell(t, Config{Claims: s.Claims}, ann(), realm.Provider{ClaimsScript: "there"}); err == nil {
		t.Errorf("got the claims %s although the script failed", got)
	}
}

func TestEmailVerified(t *testing.T) {
	who := ann()
	who.Attributes[identity.AttributeUnverifiedEmail] = []string{"ANN@example.com"}
	for result, want := range map[string]string{
		`{"email":"ann@example.com"}`:                       `{"email":"ann@example.com","email_verified":false,"sub":"ann"}`,
		`{"email":"other@example.com"}`:                     `{"email":"other@example.com","sub":"ann"}`,
		`{"email":"ann@example.com","email_verified":true}`: `{"email":"ann@example.com","email_verified":true,"sub":"ann"}`,
		`{"email":"ann@example.com","email_verified":null}`: `{"email":"ann@example.com","sub":"ann"}`,
	} {
		run := func(context.Context, realm.Name, string, script.ClaimsInput, func(context.Context) (map[string]string, error)) (made map[string]json.RawMessage, known bool, err error) {
			err = json.Unmarshal([]byte(result), &made)
			return made, true, err
		}
		if got, err := tell(t, Config{Claims: run}, who, realm.Provider{ClaimsScript: "any"}, "email"); err != nil || got != want {
			t.Errorf("a script that returns %s: %s, %v", result, got, err)
		}
	}
}

func TestScriptedSubjectIsRecordedInGrant(t *testing.T) {
	for sub, want := range map[string]string{"E-1017": "E-1017", "ann": ""} {
		p := realm.Provider{ClaimsScript: "script"}
		tr := tokenRequest{client: &realm.Client{ID: "app"}, provider: p, Server: &Server{config: Config{
			Claims: func(context.Context, realm.Name, string, script.ClaimsInput, func(context.Context) (map[string]string, error)) (map[string]json.RawMessage, bool, error) {
				return map[string]json.RawMessage{"sub": json.RawMessage(`"` + sub + `"`)}, true, nil
			},
		}}}
		tr.r = &api.Request{
			HTTP:     httptest.NewRequestWithContext(t.Context(), "GET", "/am/oauth2/access_token", nil),
			Settings: &realm.Settings{Deployment: realm.DefaultDeployment(), Provider: &p},
		}
		g := grant.Grant{Username: "ann", Scopes: []string{scopeOpenID}}
		if _, err := tr.tokenUserClaims(&g, user{Identity: ann()}); err != nil || g.Subject != want {
			t.Errorf("the script sets sub to %q, and the grant records %q: %v", sub, g.Subject, err)
		}
	}
}

// Go's JSON decoder ignores case, and also reads U+017F as "s", so it takes these names for protocol claims.
func TestScriptCannotSetProtocolClaimsOfAnIDToken(t *testing.T) {
	p := realm.Provider{ClaimsScript: "script"}
	tr := tokenRequest{client: &realm.Client{ID: "app"}, provider: p, Server: &Server{config: Config{
		Claims: func(context.Context, realm.Name, string, script.ClaimsInput, func(context.Context) (map[string]string, error)) (map[string]json.RawMessage, bool, error) {
			claims := map[string]json.RawMessage{}
			for _, name := range []string{"sub", "note", "iss", "i\u017fs", "ISS", "Sub", "Aud", "NONCE", "at_Hash", "events"} {
				claims[name] = json.RawMessage(`"x"`)
			}
			return claims, true, nil
		},
	}}}
	var claims map[string]json.RawMessage
	var err error
	apitest.New(t).MountPage(api.AllRealms, func(r *api.Request, _ error) {
		tr.r = r
		r.Settings = &realm.Settings{Deployment: realm.DefaultDeployment(), Provider: &p}
		claims, err = tr.tokenUserClaims(&grant.Grant{Username: "ann", Scopes: []string{scopeOpenID}}, user{Identity: ann()})
	}).ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), "GET", "/am/oauth2/access_token", nil))
	if got := slices.Sorted(maps.Keys(claims)); err != nil || !slices.Equal(got, []string{"note", "sub"}) {
		t.Errorf("the script has set %q, want only note and sub: %v", got, err)
	}
}
