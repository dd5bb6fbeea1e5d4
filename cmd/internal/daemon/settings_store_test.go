package daemon

import (
	"bufio"
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// loginStore returns where a login's state is stored, according to the sessionId claim of its authId.
func (s *testServer) loginStore(step apiResponse) string {
	s.t.Helper()
	id, _ := s.claims(step)["sessionId"].(string)
	for part := range strings.SplitSeq(id, "*") {
		raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(part, "."))
		for _, word := range []string{"IN_MEMORY_AUTH", "CTS_AUTH", "JWT_AUTH"} {
			if strings.Contains(part, word) || err == nil && strings.Contains(string(raw), word) {
				return word
			}
		}
	}
	return id
}

// submitCredentials submits the page of the journey Login with the demo user's credentials.
func (s *testServer) submitCredentials(step apiResponse) apiResponse {
	s.t.Helper()
	body := strings.NewReplacer(`{"name":"IDToken1","value":""}`, `{"name":"IDToken1","value":"`+s.demo.User+`"}`,
		`{"name":"IDToken2","value":""}`, `{"name":"IDToken2","value":"`+s.demo.Password+`"}`).Replace(step.text)
	return s.do(http.MethodPost, alphaPath+"/authenticate", body)
}

func storeEffects() map[string]func(*testing.T, *testServer) {
	return map[string]func(*testing.T, *testServer){
		"authentication trees.authenticationSessionsStateManagement": func(t *testing.T, s *testServer) {
			begun := s.begin("")
			for setting, want := range map[string]string{"CTS": "CTS_AUTH", "JWT": "JWT_AUTH", "In-Memory": "IN_MEMORY_AUTH"} {
				s.set(realm.DocumentAuthentication, `{"trees":{"authenticationSessionsStateManagement":"`+setting+`"}}`)
				step := s.begin("")
				if got := s.loginStore(step); got != want {
					t.Errorf("%s: %s", setting, got)
				}
				if a := s.submitCredentials(step); a.status != http.StatusOK || a.field(t, "tokenId") == "" {
					t.Errorf("%s: %d %s", setting, a.status, a.text)
				}
			}
			if a := s.submitCredentials(begun); a.status != http.StatusOK || a.field(t, "tokenId") == "" {
				t.Errorf("a login that started before the setting changed: %d %s", a.status, a.text)
			}
		},
		"authentication trees.authenticationSessionsWhitelist": func(t *testing.T, s *testServer) {
			if _, there := s.claims(s.begin(""))["whitelist-state"]; there {
				t.Error("the authId has the claim whitelist-state without the setting")
			}
			s.set(realm.DocumentAuthentication, `{"trees":{"authenticationSessionsWhitelist":true}}`)
			step := s.begin("")
			if _, there := s.claims(step)["whitelist-state"]; !there {
				t.Errorf("claims %v", s.claims(step))
			}
			if a := s.submitCredentials(step); a.status != http.StatusOK {
				t.Errorf("%d %s", a.status, a.text)
			}
		},
		"session general.crossUpgradeReferenceFlag": func(t *testing.T, s *testServer) {
			reference := func(token string) string {
				s.t.Helper()
				return s.storedSession(token).Properties[session.PropertyReference]
			}
			if got := reference(s.token()); got != "" {
				t.Errorf("XUSRef %q without the setting", got)
			}
			s.set(realm.DocumentSession, `{"general":{"crossUpgradeReferenceFlag":true}}`)
			old := s.token()
			first := reference(old)
			if first == "" || first != s.storedSession(old).Properties[session.PropertyContextID] {
				t.Errorf("XUSRef %q", first)
			}
			_, renewed := s.upgradeSession(old)
			if got := reference(renewed); got != first || s.storedSession(renewed).Properties[session.PropertyContextID] == first {
				t.Errorf("XUSRef %q after an upgrade, %q before", got, first)
			}
		},
		"session notifications.propertyChangeNotifications": func(t *testing.T, s *testServer) {
			s.set(realm.DocumentProperties, `{"sessionPropertyWhitelist":["one","two"]}`)
			if got := s.collectNotifications(t, "one"); strings.Contains(got, `"one"`) {
				t.Errorf("notified although notifications are off: %s", got)
			}
			s.set(realm.DocumentSession, `{"notifications":{"propertyChangeNotifications":"ON"}}`)
			if got := s.collectNotifications(t, "one"); !strings.Contains(got, `"one"`) {
				t.Errorf("not notified although notifications are on: %s", got)
			}
		},
		"session notifications.notificationPropertyList": func(t *testing.T, s *testServer) {
			s.set(realm.DocumentProperties, `{"sessionPropertyWhitelist":["one","two"]}`)
			s.set(realm.DocumentSession, `{"notifications":{"propertyChangeNotifications":"ON","notificationPropertyList":["two"]}}`)
			if got := s.collectNotifications(t, "one"); strings.Contains(got, `"one"`) {
				t.Errorf("notified of the unlisted property \"one\": %s", got)
			}
			if got := s.collectNotifications(t, "two"); !strings.Contains(got, `"two"`) {
				t.Errorf("not notified of the listed property \"two\": %s", got)
			}
		},
	}
}

// upgradeSession upgrades a session with ForceAuth, and returns the old and the new session token.
func (s *testServer) upgradeSession(before string) (old, renewed string) {
	s.t.Helper()
	a := s.do(http.MethodPost, alphaPath+"/authenticate?ForceAuth=true", "", "iPlanetDirectoryPro", before,
		"X-OpenAM-Username", s.demo.User, "X-OpenAM-Password", s.demo.Password)
	return before, a.field(s.t, "tokenId")
}

// collectNotifications changes one property of a new session, logs out, and returns all notifications that a listener received.
func (s *testServer) collectNotifications(t *testing.T, property string) string {
	t.Helper()
	token := s.token()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.base+"/json"+alphaPath+"/sessions/notifications", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("iPlanetDirectoryPro", token)
	stream, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()
	lines := bufio.NewScanner(stream.Body)
	if stream.StatusCode != http.StatusOK || !lines.Scan() {
		t.Fatalf("%d %v", stream.StatusCode, lines.Err())
	}
	if a := s.do(http.MethodPost, alphaPath+"/sessions?_action=updateSessionProperties", `{"`+property+`":"x"}`, "iPlanetDirectoryPro", token); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.sessionAction("logout", token); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	var all strings.Builder
	for lines.Scan() { // the stream ends with its session
		all.WriteString(lines.Text() + "\n")
	}
	return all.String()
}

func clientSideEffects() map[string]func(*testing.T, *testServer) {
	const on = `{"general":{"statelessSessionsEnabled":true}}`
	// held enables client-side sessions, with the given additional settings.
	held := func(s *testServer, stateless string) {
		s.t.Helper()
		s.set(realm.DocumentAuthentication, on)
		if stateless != "" {
			s.set(realm.DocumentSession, `{"stateless":{`+stateless+`}}`)
		}
	}
	// parts returns the dot-separated parts of the JWT in a client-side session token.
	parts := func(token string) []string { return strings.Split(token[strings.LastIndexByte(token, '*')+1:], ".") }
	header := func(s *testServer, part string) map[string]any {
		s.t.Helper()
		raw, err := base64.RawURLEncoding.DecodeString(part)
		if err != nil {
			s.t.Fatal(err)
		}
		var h map[string]any
		if err := json.Unmarshal(raw, &h); err != nil {
			s.t.Fatal(err)
		}
		return h
	}
	// inner returns the header of the JWE that is nested in a signed token.
	inner := func(s *testServer, token string) map[string]any {
		s.t.Helper()
		raw, err := base64.RawURLEncoding.DecodeString(parts(token)[1])
		if err != nil {
			s.t.Fatal(err)
		}
		first, _, _ := strings.Cut(string(raw), ".")
		return header(s, first)
	}
	// fresh returns the token of a new session. It retries until the key exists, because the leader generates
	// private keys only when a realm's settings require them.
	fresh := func(s *testServer) string {
		s.t.Helper()
		var token string
		eventually(s.t, "a token", func() bool {
			a := s.login()
			if a.status == http.StatusServiceUnavailable {
				return false
			}
			token = a.field(s.t, "tokenId")
			return true
		})
		if !s.valid(token) {
			s.t.Error("the new session's token is not valid")
		}
		return token
	}
	return map[string]func(*testing.T, *testServer){
		"authentication general.statelessSessionsEnabled": func(t *testing.T, s *testServer) {
			stored := s.token()
			held(s, "")
			if token := fresh(s); len(parts(token)) != 3 || !s.storedSession(token).ClientSide {
				t.Error("the session is not a client-side session")
			}
			if !s.valid(stored) {
				t.Error("the existing server-side session has ended")
			}
		},
		"session stateless.statelessSigningType": func(t *testing.T, s *testServer) {
			held(s, `"statelessSigningType":"HS512"`)
			if got := header(s, parts(fresh(s))[0])["alg"]; got != "HS512" {
				t.Errorf("signed by %v", got)
			}
			s.set(realm.DocumentSession, `{"stateless":{"statelessSigningType":"ES256"}}`)
			if got := header(s, parts(fresh(s))[0])["alg"]; got != "ES256" {
				t.Errorf("signed by %v", got)
			}
			s.set(realm.DocumentSession, `{}`)
			s.setGlobal(realm.DocumentSession, `{"stateless":{"statelessSigningType":"ES384"}}`)
			if got := header(s, parts(fresh(s))[0])["alg"]; got != "ES384" {
				t.Errorf("signed by %v, want ES384 from the global setting", got)
			}
		},
		"session stateless.statelessEncryptionType": func(t *testing.T, s *testServer) {
			for setting, want := range map[string]string{"DIRECT": "dir", "AES_KEYWRAP": "A256KW", "RSA": "RSA-OAEP-256"} {
				held(s, `"statelessEncryptionType":"`+setting+`"`)
				if got := inner(s, fresh(s)); got["alg"] != want || got["enc"] != "A128CBC-HS256" {
					t.Errorf("%s: %v", setting, got)
				}
			}
		},
		"session stateless.statelessCompressionType": func(t *testing.T, s *testServer) {
			held(s, "")
			if got := inner(s, fresh(s))["zip"]; got == "DEF" {
				t.Error("compressed without the setting")
			}
			held(s, `"statelessCompressionType":"DEF"`)
			if got := inner(s, fresh(s))["zip"]; got != "DEF" {
				t.Errorf("zip is %v", got)
			}
		},
		"session stateless.openam-session-stateless-enable-session-blacklisting": func(t *testing.T, s *testServer) {
			held(s, "")
			token := fresh(s)
			if s.sessionAction("logout", token); s.valid(token) {
				t.Error("the session is still valid after its logout")
			}
			held(s, `"openam-session-stateless-enable-session-blacklisting":false`)
			token = fresh(s)
			if s.sessionAction("logout", token); !s.valid(token) {
				t.Error("a logout ended the session although the denylist is off")
			}
		},
	}
}
