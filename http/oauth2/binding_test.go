package oauth2_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// editAnn changes the stored account of ann.
func (f *fixture) editAnn(edit func(identity.Identity) identity.Identity) {
	f.Users.All["/alpha"]["ann"] = edit(f.Users.All["/alpha"]["ann"])
}

func (f *fixture) setAnnsID(id string) {
	f.editAnn(func(who identity.Identity) identity.Identity { return who.WithID(id, f.clock.Now()) })
}

func (f *fixture) setAnnsAttribute(attribute string, values ...string) {
	f.editAnn(func(who identity.Identity) identity.Identity {
		return identity.Apply(who, identity.SetAttributes{Attributes: map[string][]string{attribute: values}})
	})
}

func (f *fixture) moveAnnsMarker(at time.Time, keepTokens bool) {
	f.setAnnsAttribute(identity.AttributeRevocation, f.Users.All["/alpha"]["ann"].Revocation().Next(at, identity.Digest{}, keepTokens).Values()...)
}

// issued holds one token of each kind.
type issued struct{ code, access, refresh string }

func (f *fixture) issue(cookie session.TokenID) issued {
	f.T.Helper()
	got, _ := f.redeem(f.code(cookie))
	return issued{f.code(cookie), got.Access, got.Refresh}
}

// asRelease3 returns the same tokens without their binding, as release 0.3.0 issues them.
func (f *fixture) asRelease3(all issued) issued {
	f.T.Helper()
	for kind, text := range map[grant.Kind]*string{grant.Code: &all.code, grant.Access: &all.access, grant.Refresh: &all.refresh} {
		t, err := f.grants.Open(f.T.Context(), kind, *text)
		if err != nil {
			f.T.Fatal(err)
		}
		t.Binding = grant.Binding{}
		*text = f.grants.Seal(t, time.Hour)
	}
	return all
}

// acceptingEndpoints lists the endpoints that accept the tokens. It uses up the code and the refresh token.
func (f *fixture) acceptingEndpoints(all issued) string {
	f.T.Helper()
	var names []string
	check := func(name string, status int) {
		switch status {
		case http.StatusOK:
			names = append(names, name)
		case http.StatusServiceUnavailable:
			names = append(names, name+"=503")
		}
	}
	_, status := f.redeem(all.code)
	check("code", status)
	_, status = f.refresh(all.refresh)
	check("refresh", status)
	for _, endpoint := range []string{"userinfo", "tokeninfo"} {
		check(endpoint, f.do(testRequest{path: "/alpha/" + endpoint, header: map[string]string{"Authorization": "Bearer " + all.access}}).Code)
	}
	introspected := f.do(testRequest{path: "/alpha/introspect", form: url.Values{"token": {all.access}, "client_id": {"app"}, "client_secret": {secret}}})
	if introspected.Body.String() != `{"active":false}` {
		check("introspect", introspected.Code)
	}
	return strings.Join(names, " ")
}

const everywhere = "code refresh userinfo tokeninfo introspect"

func TestTokensAreBoundToClientAndAccount(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(s *fixture)
		// want lists where the tokens are accepted afterwards, and wantOld the same for tokens of 0.3.0.
		want, wantOld string
	}{
		"nothing changes": {func(*fixture) {}, everywhere, everywhere},
		"the client is added again": {func(s *fixture) {
			s.clients["app"].StableID, s.clients["app"].Created = "app-2", s.clock.Now()
		}, "", ""},
		"the client is removed and imported": {func(s *fixture) { s.clients["app"].Created = s.clock.Now() }, "", ""},
		// A deletion also writes a denial, which ends unbound tokens everywhere.
		"the user is added again":       {func(s *fixture) { s.setAnnsID("ann-2") }, "", ""},
		"the marker moves":              {func(s *fixture) { s.moveAnnsMarker(s.clock.Now(), false) }, "", ""},
		"it moves on a slow clock":      {func(s *fixture) { s.moveAnnsMarker(s.clock.Now().Add(-time.Minute), false) }, "", everywhere},
		"it moves and keeps the tokens": {func(s *fixture) { s.moveAnnsMarker(s.clock.Now(), true) }, everywhere, everywhere},
		"an LDAP entry is created again": {func(s *fixture) {
			s.setAnnsID("ann-2")
			s.editAnn(func(who identity.Identity) identity.Identity { who.InDirectory = true; return who })
		}, "", ""},
		"an LDAP user's ID is hidden": {func(s *fixture) {
			s.editAnn(func(who identity.Identity) identity.Identity { who.InDirectory = true; return who.WithoutID() })
		}, "code=503 refresh=503 userinfo=503 tokeninfo=503 introspect=503", everywhere},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.setAnnsID("ann-1")
			s.moveAnnsMarker(s.clock.Now().Add(-time.Hour), false)
			cookie, _ := s.login("ann")
			bound, old := s.issue(cookie), s.asRelease3(s.issue(cookie))
			s.clock.Advance(2 * time.Second)
			tt.change(s)
			if got := s.acceptingEndpoints(bound); got != tt.want {
				t.Errorf("accepted at %q, want %q", got, tt.want)
			}
			if got := s.acceptingEndpoints(old); got != tt.wantOld {
				t.Errorf("tokens of 0.3.0 are accepted at %q, want %q", got, tt.wantOld)
			}
			if got := s.acceptingEndpoints(s.issue(cookie)); got != everywhere {
				t.Errorf("new tokens are accepted only at %q", got)
			}
		})
	}
}

func TestClientCredentialsAreBoundToTheClient(t *testing.T) {
	s := newFixture(t)
	got, _ := s.exchange("grant_type", "client_credentials")
	before := s.introspect(got.Access)
	s.clients["app"].StableID = "app-2"
	if after := s.introspect(got.Access); !before || after {
		t.Errorf("active for its client: %t, and for a new client with that name: %t", before, after)
	}
}

func TestConsentIsNotInherited(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"client": func(s *fixture) { s.clients["app"].StableID = "app-2" },
		"user":   func(s *fixture) { s.setAnnsID("ann-2") },
	} {
		s := newFixture(t)
		cookie, _ := s.login("ann")
		s.issue(cookie)
		s.clients["app"].ImpliedConsent = false
		s.code(cookie, "prompt", "none")
		change(s)
		if _, reply := s.authorize(cookie, "prompt", "none"); reply.Get("error") != "consent_required" {
			t.Errorf("a new %s with the same name gets %v", name, reply)
		}
	}
}

// subjects returns sub as userinfo and introspection report it.
func (f *fixture) subjects(access string) (all [2]string) {
	f.T.Helper()
	for i, a := range []testRequest{
		{path: "/alpha/userinfo", header: map[string]string{"Authorization": "Bearer " + access}},
		{path: "/alpha/introspect", form: url.Values{"token": {access}, "client_id": {"app"}, "client_secret": {secret}}},
	} {
		var got struct{ Sub string }
		if err := json.Unmarshal(f.do(a).Body.Bytes(), &got); err != nil {
			f.T.Fatal(err)
		}
		all[i] = got.Sub
	}
	return all
}

func TestStableSubject(t *testing.T) {
	s := newFixture(t)
	p := s.Realms["/alpha"].Provider
	p.StableSubject, p.IncludeSubname = true, false
	s.setAnnsID("ann-1")
	for name, want := range map[string]string{"ann": "ann-1", "bob": s.Users.All["/alpha"]["bob"].DerivedID()} {
		cookie, _ := s.login(name)
		for _, all := range []issued{s.issue(cookie), s.asRelease3(s.issue(cookie))} {
			first, _ := s.redeem(all.code)
			next, _ := s.refresh(all.refresh)
			if got := [2]any{idTokenClaims(t, first.IDToken)["sub"], idTokenClaims(t, next.IDToken)["sub"]}; got != [2]any{want, want} {
				t.Errorf("the ID tokens of %s have %v, want %s", name, got, want)
			}
			if got := s.subjects(all.access); got != [2]string{want, want} {
				t.Errorf("userinfo and introspection of %s have %v, want %s", name, got, want)
			}
		}
	}

	cookie, _ := s.login("ann")
	got, _ := s.redeem(s.code(cookie))
	other, _ := s.login("ann")
	s.code(other, "id_token_hint", got.IDToken, "prompt", "none")
	if out := s.do(testRequest{path: "/alpha/connect/endSession?id_token_hint=" + got.IDToken}); out.Code != http.StatusNoContent || s.introspect(got.Access) {
		t.Errorf("a logout without a cookie returns %d, and leaves the token active", out.Code)
	}
	afterLogin := s.returnPath(s.authorize("", "id_token_hint", got.IDToken))
	s.setAnnsID("ann-2")
	if _, reply := s.authorize(other, "id_token_hint", got.IDToken, "prompt", "none"); reply.Get("error") != "login_required" {
		t.Errorf("the hint of an earlier ann gets %v", reply)
	}
	if _, reply := s.follow(afterLogin, other); reply.Get("error") != "login_required" {
		t.Errorf("after a login, the hint of an earlier ann gets %v", reply)
	}
}

func TestSubjectIsNeverGuessed(t *testing.T) {
	s := newFixture(t)
	s.editAnn(func(who identity.Identity) identity.Identity { who.InDirectory = true; return who })
	cookie, _ := s.login("ann")
	all := s.issue(cookie)
	s.Realms["/alpha"].Provider.StableSubject = true
	_, refresh := s.refresh(all.refresh)
	authorize := s.do(testRequest{path: "/alpha/authorize?" + params().Encode(), cookie: cookie})
	introspect := s.do(testRequest{path: "/alpha/introspect", form: url.Values{"token": {all.access}, "client_id": {"app"}, "client_secret": {secret}}})
	if got := [3]int{refresh, authorize.Code, introspect.Code}; got != [3]int{503, 503, 503} {
		t.Errorf("refresh, authorize and introspect return %v for an LDAP user without an ID", got)
	}
}

func TestUnavailableUserStoreIsNotARevocation(t *testing.T) {
	s := newFixture(t)
	cookie, _ := s.login("ann")
	all := s.issue(cookie)
	s.Users.Fail = identity.ErrUnavailable
	if out := s.do(testRequest{path: "/alpha/introspect", form: url.Values{"token": {all.access}, "client_id": {"app"}, "client_secret": {secret}}}); out.Code != http.StatusServiceUnavailable {
		t.Errorf("introspect: %d %s", out.Code, out.Body)
	}
	if _, reply := s.authorize(cookie, "prompt", "none"); reply.Get("error") != "temporarily_unavailable" {
		t.Errorf("authorize: %v", reply)
	}
}

// A directory ends no session when it deletes an entry. Such a session must not get the subject of a
// later entry with the same name.
func TestSessionOfAReplacedLDAPEntry(t *testing.T) {
	s := newFixture(t)
	s.setAnnsID("ann-1")
	cookie, _ := s.login("ann", func(c *session.CreateRequest) {
		c.Session = c.Session.WithProperties(map[string]string{session.PropertyAccount: "ann-1"})
	})
	s.issue(cookie)
	s.setAnnsID("ann-2")
	if _, response := s.authorize(cookie); response.Get("error") != "login_required" {
		t.Errorf("the session of an earlier entry gets %v", response)
	}
}

func TestAccessTokenWithoutMethodsOutlastsMFARequirement(t *testing.T) {
	s := newFixture(t)
	cookie, _ := s.login("ann")
	all := s.asRelease3(s.issue(cookie))
	s.clients["app"].RequireMFA = true
	if got := s.acceptingEndpoints(all); got != "userinfo tokeninfo introspect" {
		t.Errorf("accepted at %q", got)
	}
}
