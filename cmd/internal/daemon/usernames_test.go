package daemon

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	userservice "sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/argon2"
	"sojourn/internal/users/identity"
)

// encoded encodes non-ASCII text as a header value (RFC 2047).
func encoded(text string) string {
	return "=?UTF-8?B?" + base64.StdEncoding.EncodeToString([]byte(text)) + "?="
}

// loginToRoot logs a user in to the top-level realm.
func (s *testServer) loginToRoot(name, password string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPost, "/authenticate", "", "X-OpenAM-Username", encoded(name), "X-OpenAM-Password", encoded(password))
}

// TestUsernamesIgnoreInvisibleCharacters checks that invisible characters in a username are ignored. Names that an earlier
// release stored with such characters are still found as before.
func TestUsernamesIgnoreInvisibleCharacters(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	operator := s.operatorHeader()
	if a := s.do(http.MethodPost, "/users?_action=create", `{"username":"pas\u200bted\ufeff","userpassword":"Probe-Pass-99","mail":"p@example.com"}`, operator...); a.field(t, "username") != "pasted" {
		t.Fatalf("created: %d %s", a.status, a.text)
	}
	if a := s.do(http.MethodPost, "/users?_action=create", `{"username":"\u200fPasted"}`, operator...); a.status != http.StatusConflict {
		t.Errorf("created again: %d %s", a.status, a.text)
	}
	hash, err := s.hashing.Hash(t.Context(), "Probe-Pass-99")
	if err != nil {
		t.Fatal(err)
	}
	for _, old := range []string{"❤\ufe0f", "a\u034fb"} {
		if err := s.store.PutIdentity(t.Context(), identity.Identity{Realm: realm.Root, Name: old, Hash: hash}, true); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"pasted", "pasted\u200b", "\u200fPASTED", "pas\u00adted", "pas\ufe0fted", "❤\ufe0f", "a\u034fb"} {
		if a := s.loginToRoot(name, "Probe-Pass-99"); a.status != http.StatusOK {
			t.Errorf("%+q: %d %s", name, a.status, a.text)
		}
	}
	if a := s.loginToRoot("ab", "Probe-Pass-99"); a.status != http.StatusUnauthorized {
		t.Errorf("a name from an earlier release, without its invisible character: %d %s, want 401", a.status, a.text)
	}
	found, err := userservice.Normalize(s.store).SearchIdentity(t.Context(), realm.Root, "mail", "p@exam\u200bple.com")
	if err != nil || found.Name != "pasted" {
		t.Errorf("search by email address: %q, %v", found.Name, err)
	}
	token := s.loginToRoot("pasted", "Probe-Pass-99").field(t, "tokenId")
	if a := s.do(http.MethodPost, "/sessions?_action=logoutByUser", `{"username":"past\u200bed"}`, operator...); a.status != http.StatusOK || s.valid(token) {
		t.Errorf("logged out by user: %d %s, valid %t", a.status, a.text, s.valid(token))
	}
	if a := s.do(http.MethodDelete, "/users/pasted%E2%80%8B", "", operator...); a.status != http.StatusOK {
		t.Errorf("deleted: %d %s", a.status, a.text)
	}
	if _, err := s.store.Identity(t.Context(), realm.Root, "pasted"); !errors.Is(err, identity.ErrNotFound) {
		t.Errorf("looking up the deleted user: got %v, want ErrNotFound", err)
	}
}

// TestUniversalIDsOfSessions checks that a session's universal ID escapes the characters that are special in a
// distinguished name.
func TestUniversalIDsOfSessions(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	operator := s.operatorHeader()
	if a := s.do(http.MethodPost, "/users?_action=create", `{"username":"a+b@example.com","userpassword":"Probe-Pass-99"}`, operator...); a.status != http.StatusCreated {
		t.Fatalf("created: %d %s", a.status, a.text)
	}
	token := s.loginToRoot("A+b@example.com", "Probe-Pass-99").field(t, "tokenId")
	if id := s.sessionAction("getSessionInfo", token).field(t, "universalId"); !strings.HasPrefix(id, `id=a\+b@example.com,ou=user,`) {
		t.Errorf("universalId %s", id)
	}
}

// TestRealmNamesAreUnicodeNormalized checks that realm names are equal regardless of Unicode composition and invisible
// characters. A realm that an earlier release created keeps its name, and is found by equivalent names.
func TestRealmNamesAreUnicodeNormalized(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	operator := s.operatorHeader()
	older := realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: "/a\u0308lter", Body: json.RawMessage(`{"active":true,"aliases":[],"name":"a\u0308lter","parentPath":"/"}`)}
	if _, _, err := s.store.PutDocument(t.Context(), older, realm.Precondition{IfNoneMatch: true}); err != nil {
		t.Fatal(err)
	}
	create := func(name string) apiResponse {
		return s.do(http.MethodPost, "/global-config/realms?_action=create", `{"name":"`+name+`","parentPath":"/","active":true,"aliases":[]}`, operator...)
	}
	if a := create("cafe\u0301\u200b"); a.status != http.StatusCreated || a.field(t, "name") != "caf\u00e9" {
		t.Fatalf("created: %d %s", a.status, a.text)
	}
	for _, name := range []string{"caf\u00e9", "cafe\u0301", "caf\u00e9\u200b", "\u00e4lter"} {
		if a := create(name); a.status != http.StatusConflict {
			t.Errorf("creating %+q although an equivalent realm exists: %d %s, want 409", name, a.status, a.text)
		}
	}
	for name, want := range map[string]string{
		"caf\u00e9": "/caf\u00e9", "cafe\u0301": "/caf\u00e9", "caf\u00e9\ufeff": "/caf\u00e9", "a\u0308lter": "/a\u0308lter", "\u00e4lter": "/a\u0308lter",
	} {
		for _, path := range []string{"/realms/root/realms/" + url.PathEscape(name) + "/serverinfo/*", "/serverinfo/*?realm=" + url.QueryEscape("/"+name)} {
			if a := s.do(http.MethodGet, path, ""); a.status != http.StatusOK || a.field(t, "realm") != want {
				t.Errorf("%+q by %s: %d %s", name, path, a.status, a.text)
			}
		}
	}
}

// TestArgon2KernelsProduceCompatibleHashes checks that a member with all Argon2 kernels disabled and a member with
// the default kernels verify each other's hashes.
func TestArgon2KernelsProduceCompatibleHashes(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	with := start(t, testConfig(t, nil), nil)
	without := start(t, testConfig(t, func(c *config.Config) { c.Argon2.DisabledKernels = argon2.Kernels() }), nil)
	if kernel := without.argon2.Kernel(); kernel != "" {
		t.Errorf("kernel %s is used", kernel)
	}
	for from, to := range map[*member]*member{with: without, without: with} {
		hash, err := from.hashing.Hash(t.Context(), "Probe-Pass-99")
		if err != nil {
			t.Fatal(err)
		}
		if ok, err := to.hashing.Verify(t.Context(), hash, "Probe-Pass-99"); err != nil || !ok {
			t.Errorf("Verify = %t, %v", ok, err)
		}
	}
}
