package oauth2_test

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// idTokenClaims returns the claims of an ID token.
func idTokenClaims(t *testing.T, token string) map[string]any {
	t.Helper()
	parts := strings.Split(token, ".")
	var all map[string]any
	if len(parts) != 3 {
		t.Fatalf("no ID token: %q", token)
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(raw, &all) != nil {
		t.Fatalf("no ID token: %q", token)
	}
	return all
}

func (f *fixture) redeem(code string, more ...string) (tokens, int) {
	f.T.Helper()
	got, out := f.exchange(append([]string{"grant_type", "authorization_code", "code", code, "redirect_uri", appRedirectURI}, more...)...)
	return got, out.Code
}

func (f *fixture) refresh(token string, more ...string) (tokens, int) {
	f.T.Helper()
	got, out := f.exchange(append([]string{"grant_type", "refresh_token", "refresh_token", token}, more...)...)
	return got, out.Code
}

func TestCodeExchange(t *testing.T) {
	s := newFixture(t)
	token, x := s.login("ann")
	s.clock.Advance(time.Minute)
	got, out := s.exchange("grant_type", "authorization_code", "code", s.code(token, "acr_values", "x"), "redirect_uri", appRedirectURI)
	if out.Code != http.StatusOK || got.Refresh == "" || got.Scope != "openid" || out.Header().Get("Cache-Control") != "no-store" {
		t.Fatalf("%d %s", out.Code, out.Body)
	}
	claims := idTokenClaims(t, got.IDToken)
	for name, want := range map[string]any{
		"iss": serverOrigin + "/am/oauth2/alpha", "sub": "ann", "aud": "app", "nonce": "n-1", "acr": "0", "auth_time": float64(x.Created.Unix()),
	} {
		if claims[name] != want {
			t.Errorf("%s: %v, want %v", name, claims[name], want)
		}
	}
	info := s.do(testRequest{path: "/realms/root/realms/alpha/userinfo", header: map[string]string{"Authorization": "Bearer " + got.Access}})
	if info.Code != http.StatusOK || !strings.Contains(info.Body.String(), `"sub":"ann"`) {
		t.Errorf("userinfo: %d %s", info.Code, info.Body)
	}
	if !s.introspect(got.Access) || s.introspect(got.IDToken) {
		t.Error("introspection must accept the access token and not the ID token")
	}
}

// A login with prompt=none writes at most two Raft log entries, and a second login in the same session at most
// one.
func TestRaftWritesPerLogin(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	for _, most := range []uint64{2, 1} {
		before := s.store.Applied()
		if _, status := s.redeem(s.code(token, "prompt", "none")); status != http.StatusOK {
			t.Fatal(status)
		}
		if wrote := s.store.Applied() - before; wrote > most {
			t.Errorf("wrote %d Raft log entries, want at most %d", wrote, most)
		}
	}
}

func TestCodeIsUsedOnce(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	code := s.code(token)
	var all [20]int
	var won tokens
	var wait sync.WaitGroup
	for i := range all {
		wait.Go(func() {
			got, status := s.redeem(code)
			if all[i] = status; status == http.StatusOK {
				won = got
			}
		})
	}
	wait.Wait()
	good := 0
	for _, status := range all {
		if status == http.StatusOK {
			good++
		} else if status != http.StatusBadRequest {
			t.Errorf("a request that lost the race got %d, want 400", status)
		}
	}
	if good != 1 {
		t.Errorf("the code was redeemed %d times, want 1", good)
	}
	if s.introspect(won.Access) {
		t.Error("the access token is still active after its code was reused")
	}
	if got, _ := s.refresh(won.Refresh); got.Error != "invalid_grant" {
		t.Errorf("the refresh token still works after its code was reused: %+v", got)
	}
}

func TestWrongCodes(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	verifier := strings.Repeat("v", 43)
	sum := sha256.Sum256([]byte(verifier))
	challenged := s.code(token, "code_challenge", base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method", "S256")
	plain := s.code(token)
	issued, status := s.redeem(s.code(token))
	if status != http.StatusOK || issued.Access == "" || issued.Refresh == "" {
		t.Fatalf("got %d %+v, want an access token and a refresh token", status, issued)
	}
	for name, form := range map[string][]string{
		"another address":            {"code", plain, "redirect_uri", appRedirectURI + "/"},
		"no address":                 {"code", plain},
		"a verifier too many":        {"code", plain, "redirect_uri", appRedirectURI, "code_verifier", verifier},
		"no verifier":                {"code", challenged, "redirect_uri", appRedirectURI},
		"another verifier":           {"code", challenged, "redirect_uri", appRedirectURI, "code_verifier", strings.Repeat("w", 43)},
		"a code of another client":   {"code", plain, "redirect_uri", appRedirectURI, "client_id", "spa"},
		"a malformed code":           {"code", "x", "redirect_uri", appRedirectURI},
		"a code with a suffix":       {"code", plain + "x", "redirect_uri", appRedirectURI},
		"a refresh token for a code": {"code", issued.Refresh, "redirect_uri", appRedirectURI},
		"an access token for a code": {"code", issued.Access, "redirect_uri", appRedirectURI},
	} {
		got, out := s.exchange(append([]string{"grant_type", "authorization_code"}, form...)...)
		if out.Code != http.StatusBadRequest || got.Error != "invalid_grant" {
			t.Errorf("%s: %d %s", name, out.Code, out.Body)
		}
	}
	// The failed requests have not used up either code.
	if got, status := s.redeem(plain); status != http.StatusOK {
		t.Errorf("the right request: %d %+v", status, got)
	}
	if got, status := s.redeem(challenged, "code_verifier", verifier); status != http.StatusOK {
		t.Errorf("the right verifier: %d %+v", status, got)
	}
	late := s.code(token)
	s.clock.Advance(2 * time.Minute)
	if got, _ := s.redeem(late); got.Error != "invalid_grant" {
		t.Errorf("an expired code: got %+v, want invalid_grant", got)
	}
}

// During an outage, the token endpoint returns a server error instead of invalid_grant, and the code stays valid.
func TestUnavailable(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	code := s.code(token)
	s.staleKeysErr = &unavailable.Error{Reason: "cut off"}
	got, out := s.exchange("grant_type", "authorization_code", "code", "AQ"+strings.Repeat("A", 80) /* encrypted with an unknown key */, "redirect_uri", appRedirectURI)
	if out.Code != http.StatusServiceUnavailable || out.Header().Get("Retry-After") == "" || got.Error != "temporarily_unavailable" {
		t.Errorf("%d %s", out.Code, out.Body)
	}
	s.staleKeysErr = nil
	s.Users.Fail = errors.New("the directory is away")
	if got, out := s.exchange("grant_type", "authorization_code", "code", code, "redirect_uri", appRedirectURI); out.Code < 500 || got.Error == "invalid_grant" {
		t.Errorf("%d %s", out.Code, out.Body)
	}
	s.Users.Fail = nil
	if got, status := s.redeem(code); status != http.StatusOK {
		t.Errorf("afterwards: %d %+v", status, got)
	}
}

func TestRefresh(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token, "scope", "openid email"))
	used := []string{got.Refresh}
	for range 3 {
		s.clock.Advance(time.Minute)
		next, status := s.refresh(got.Refresh)
		if status != http.StatusOK || next.Refresh == got.Refresh || next.Scope != "openid email" || idTokenClaims(t, next.IDToken)["nonce"] != "n-1" {
			t.Fatalf("%d %+v", status, next)
		}
		got, used = next, append(used, next.Refresh)
	}
	fewer, status := s.refresh(got.Refresh, "scope", "email")
	if status != http.StatusOK || fewer.Scope != "email" || fewer.IDToken != "" {
		t.Errorf("with fewer scopes: %d %+v", status, fewer)
	}
	if more, _ := s.refresh(fewer.Refresh, "scope", "openid profile"); more.Error != "invalid_scope" {
		t.Errorf("with more scopes: %+v", more)
	}
	whole, status := s.refresh(fewer.Refresh)
	if status != http.StatusOK || whole.Scope != "openid email" {
		t.Errorf("with all scopes again: %d %+v", status, whole)
	}
	if old, _ := s.refresh(used[0]); old.Error != "invalid_grant" {
		t.Errorf("the first token again: %+v", old)
	}
	if last, _ := s.refresh(whole.Refresh); last.Error != "invalid_grant" || s.introspect(whole.Access) {
		t.Errorf("the latest tokens are still valid after an old refresh token was reused: %+v", last)
	}
}

func TestRefreshRetryAfterLostResponse(t *testing.T) {
	s := newFixture(t)
	s.Realms["/alpha"].Provider.RefreshGracePeriod = 10 * time.Second
	token, _ := s.login("ann")
	first, _ := s.redeem(s.code(token))
	if _, status := s.refresh(first.Refresh); status != http.StatusOK {
		t.Fatal(status)
	}
	again, status := s.refresh(first.Refresh)
	if status != http.StatusOK {
		t.Fatalf("a retry within the grace period: got %d, want 200", status)
	}
	next, status := s.refresh(again.Refresh)
	if status != http.StatusOK {
		t.Errorf("the refresh token from the retry: got %d, want 200", status)
	}
	s.clock.Advance(11 * time.Second)
	if late, _ := s.refresh(again.Refresh); late.Error != "invalid_grant" || s.introspect(next.Access) {
		t.Errorf("reuse after the grace period: got %+v, want invalid_grant and the grant revoked", late)
	}
}

func TestClientAuthentication(t *testing.T) {
	s := newFixture(t)
	odd := *s.clients["app"]
	hash, err := realm.HashClientSecret("a+b, and some more of it", [16]byte{})
	if err != nil {
		t.Fatal(err)
	}
	odd.ID, odd.Secret = "odd", hash
	s.clients["odd"] = &odd
	basic := func(id, secret string) map[string]string {
		return map[string]string{"Authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(id+":"+secret))}
	}
	for name, tt := range map[string]struct {
		header map[string]string
		form   []string
		status int
		want   string
	}{
		"by header":         {basic("app", strings.ReplaceAll(secret, " ", "+")), nil, 200, ""},
		"by body":           {nil, []string{"client_id", "app", "client_secret", secret}, 200, ""},
		"with its id twice": {basic("app", strings.ReplaceAll(secret, " ", "%20")), []string{"client_id", "app"}, 200, ""},
		"not encoded":       {basic("odd", "a+b, and some more of it"), nil, 200, ""},
		"by both":           {basic("app", secret), []string{"client_secret", secret}, 400, "invalid_request"},
		"wrong":             {basic("app", "x"), nil, 401, "invalid_client"},
		"unknown":           {nil, []string{"client_id", "other", "client_secret", secret}, 401, "invalid_client"},
		"none":              {nil, nil, 401, "invalid_client"},
		"no secret":         {nil, []string{"client_id", "app"}, 401, "invalid_client"},
		"public":            {nil, []string{"client_id", "spa"}, 400, "unauthorized_client"},
	} {
		form := params("grant_type", "client_credentials", "client_id", "", "scope", "email", "state", "")
		for i := 0; i < len(tt.form); i += 2 {
			form.Set(tt.form[i], tt.form[i+1])
		}
		out := s.do(testRequest{path: "/alpha/access_token", form: form, header: tt.header})
		var got tokens
		if json.Unmarshal(out.Body.Bytes(), &got) != nil || out.Code != tt.status || got.Error != tt.want || (got.Access == "") != (tt.want != "") || got.Refresh != "" {
			t.Errorf("%s: %d %s", name, out.Code, out.Body)
		}
		if challenge := out.Header().Get("Www-Authenticate"); (challenge != "") != (tt.status == 401 && tt.header != nil) {
			t.Errorf("%s: unexpected WWW-Authenticate %q", name, challenge)
		}
	}
}

// Codes and tokens of one realm cannot be redeemed, introspected or revoked in another.
func TestOtherRealm(t *testing.T) {
	s := newFixture(t)
	s.Realms["/beta"], s.Users.All["/beta"] = s.Realms["/alpha"], s.Users.All["/alpha"]
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token))
	code := s.code(token)
	credentials := url.Values{"client_id": {"app"}, "client_secret": {secret}}
	for path, form := range map[string]url.Values{
		"/beta/access_token": {"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {appRedirectURI}},
		"/beta/introspect":   {"token": {got.Access}},
		"/beta/token/revoke": {"token": {got.Access}},
	} {
		maps.Copy(form, credentials)
		if out := s.do(testRequest{path: path, form: form}); out.Code == http.StatusOK && strings.Contains(out.Body.String(), "true") || strings.Contains(out.Body.String(), "access_token") {
			t.Errorf("%s: %d %s", path, out.Code, out.Body)
		}
	}
	if !s.introspect(got.Access) {
		t.Error("a request to another realm revoked the token")
	}
}

func TestClientGrantTypeAndScopeRestrictions(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token, "scope", "email"))
	if out := s.do(testRequest{path: "/alpha/userinfo", header: map[string]string{"Authorization": "Bearer " + got.Access}}); out.Code != http.StatusForbidden {
		t.Errorf("userinfo without the scope openid: %d %s", out.Code, out.Body)
	}
	app := s.clients["app"]
	app.GrantTypes = []string{"authorization_code"}
	if next, _ := s.refresh(got.Refresh); next.Error != "unauthorized_client" {
		t.Errorf("a refresh by a client without the refresh_token grant: got %+v, want unauthorized_client", next)
	}
	if got, _ := s.redeem(s.code(token)); got.Access == "" || got.Refresh != "" {
		t.Errorf("a client without the refresh_token grant: got %+v, want only an access token", got)
	}
	spa := s.clients["spa"]
	spa.GrantTypes = append(spa.GrantTypes, "client_credentials")
	if got, _ := s.exchange("client_id", "spa", "grant_type", "client_credentials"); got.Error != "unauthorized_client" {
		t.Errorf("client credentials for a public client: got %+v, want unauthorized_client", got)
	}
}

// Refresh tokens of public clients are always rotated, even if the provider disables rotation.
func TestPublicClientRefreshTokensAlwaysRotate(t *testing.T) {
	s := newFixture(t)
	s.Realms["/alpha"].Provider.RotateRefreshTokens = false
	token, _ := s.login("ann")
	verifier := strings.Repeat("v", 43)
	sum := sha256.Sum256([]byte(verifier))
	code := s.code(token, "client_id", "spa", "code_challenge", base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method", "S256")
	got, _ := s.redeem(code, "client_id", "spa", "code_verifier", verifier)
	if next, _ := s.refresh(got.Refresh, "client_id", "spa"); next.Refresh == "" || next.Refresh == got.Refresh {
		t.Errorf("%+v", next)
	}
	own, _ := s.redeem(s.code(token))
	if next, _ := s.refresh(own.Refresh); next.Access == "" || next.Refresh != "" {
		t.Errorf("a confidential client: got %+v, want no new refresh token", next)
	}
}

func TestUserDisabled(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token))
	ann := s.Users.All["/alpha"]["ann"]
	ann.Status = identity.Inactive
	s.Users.All["/alpha"]["ann"] = ann
	if next, _ := s.refresh(got.Refresh); next.Error != "invalid_grant" {
		t.Errorf("%+v", next)
	}
}

// Without the openid scope, a client may omit redirect_uri from the authorization request.
func TestOmittedRedirectURI(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	for _, address := range []string{"", appRedirectURI} {
		code := s.code(token, "scope", "email", "redirect_uri", "")
		if got, out := s.exchange("grant_type", "authorization_code", "code", code, "redirect_uri", address); got.Access == "" {
			t.Errorf("%q: %s", address, out.Body)
		}
	}
}

// Existing tokens do not give a client what its current configuration no longer allows.
func TestTokensFollowNarrowedClientConfig(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token, "scope", "openid email"))
	app := s.clients["app"]
	app.Scopes = []string{"openid"}
	next, _ := s.refresh(got.Refresh)
	if next.Scope != "openid" {
		t.Errorf("%+v", next)
	}
	app.Scopes = []string{"profile"}
	if next, _ := s.refresh(next.Refresh); next.Error != "invalid_grant" {
		t.Errorf("after all granted scopes were removed: got %+v, want invalid_grant", next)
	}
	app.Scopes = []string{"openid"}
	s.Realms["/alpha"].Provider.IssueRefreshTokens = false
	if next, _ := s.refresh(next.Refresh); next.Error != "invalid_grant" {
		t.Errorf("after refresh tokens were disabled: got %+v, want invalid_grant", next)
	}
	other := *app
	other.ID, other.Scopes = "other", []string{"am-introspect-all-tokens"}
	s.clients["other"] = &other
	delete(s.clients, "app")
	out := s.do(testRequest{path: "/alpha/introspect", form: url.Values{"token": {got.Access}, "client_id": {"other"}, "client_secret": {secret}}})
	info := s.do(testRequest{path: "/alpha/userinfo", header: map[string]string{"Authorization": "Bearer " + got.Access}})
	if out.Body.String() != `{"active":false}` || info.Code != http.StatusUnauthorized {
		t.Errorf("the token of a deleted client: introspection %s; userinfo %d %s", out.Body, info.Code, info.Body)
	}
}

func TestUserWithoutProfile(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("guest")
	for _, needed := range []bool{true, false} {
		s.Realms["/alpha"].ProfileRequired = false
		code := s.code(token)
		s.Realms["/alpha"].ProfileRequired = needed
		if got, _ := s.redeem(code); (got.Access == "") != needed {
			t.Errorf("a profile is needed: %t; %+v", needed, got)
		}
		if _, reply := s.authorize(token); (reply.Get("error") == "access_denied") != needed {
			t.Errorf("a profile is needed: %t; authorize returns %v", needed, reply)
		}
	}
}
