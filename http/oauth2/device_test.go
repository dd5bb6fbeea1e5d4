package oauth2_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

func (fakePages) ShowUserCodeForm(r *api.Request, status int, _ string) {
	writeText(r, status, "code form")
}

func (fakePages) ShowDeviceConsent(r *api.Request, c *realm.Client, scopes []string, userCode string, fields url.Values) {
	writeText(r, http.StatusOK, fmt.Sprintf("confirm %s %s %s\n%s", c.ID, userCode, scopes, fields.Encode()))
}

func (fakePages) ShowDeviceResult(r *api.Request, approved bool) {
	writeText(r, http.StatusOK, fmt.Sprint("approved ", approved))
}

// withDeviceFlow lets the clients app and spa use the device flow.
func (f *fixture) withDeviceFlow() *fixture {
	settings := realm.DefaultProvider().DeviceFlow
	settings.UserCodeCharacters = realm.RecommendedUserCodeCharacters
	f.Realms["/alpha"].Provider.DeviceFlow = settings
	for _, c := range f.clients {
		c.GrantTypes = append(c.GrantTypes, realm.GrantTypeDeviceCode)
	}
	return f
}

// device is a started device authorization request of the client app.
type device struct {
	*fixture
	deviceCode, userCode string
}

func deviceForm(pairs ...string) url.Values {
	form := url.Values{"scope": {"openid"}}
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	return form
}

func (f *fixture) startDevice(pairs ...string) device {
	f.T.Helper()
	status, response := f.postAs("app", "/alpha/device/code", deviceForm(pairs...))
	if status != http.StatusOK {
		f.T.Fatalf("device/code: %d %v", status, response)
	}
	return device{f, response["device_code"].(string), response["user_code"].(string)}
}

func (d device) open(cookie session.TokenID) *httptest.ResponseRecorder {
	return d.do(testRequest{path: "/alpha/device/user?user_code=" + d.userCode, cookie: cookie})
}

// consentForm returns the fields of the confirmation page with the given decision.
func (d device) consentForm(page *httptest.ResponseRecorder, decision string) url.Values {
	d.T.Helper()
	title, query, _ := strings.Cut(page.Body.String(), "\n")
	fields, err := url.ParseQuery(query)
	if err != nil || !strings.HasPrefix(title, "confirm app "+d.userCode) {
		d.T.Fatalf("want the confirmation page, got %d %s %v", page.Code, page.Body, page.Header())
	}
	fields.Set("decision", decision)
	return fields
}

func (d device) submit(cookie session.TokenID, form url.Values) string {
	return d.do(testRequest{path: "/alpha/device/user", form: form, cookie: cookie}).Body.String()
}

func (d device) approve(cookie session.TokenID) device {
	d.T.Helper()
	if page := d.submit(cookie, d.consentForm(d.open(cookie), "allow")); page != "approved true" {
		d.T.Fatalf("the approval leads to %s", page)
	}
	return d
}

// expectPoll polls the token endpoint, and fails unless the error is want.
func (d device) expectPoll(want string, more ...string) tokens {
	d.T.Helper()
	got, out := d.exchange(append([]string{"grant_type", realm.GrantTypeDeviceCode, "device_code", d.deviceCode}, more...)...)
	if got.Error != want {
		d.T.Fatalf("poll: got %s, want the error %q", out.Body, want)
	}
	return got
}

func TestDeviceFlowIssuesTokensOnce(t *testing.T) {
	s := newJWTFixture(t).withDeviceFlow()
	cookie, _ := s.login("ann")
	d := s.startDevice("nonce", "n-1", "resource", ordersAPI)
	writes := s.tokenWrites.Load()
	d.expectPoll("authorization_pending")
	d.expectPoll("slow_down")
	s.clock.Advance(5 * time.Second)
	d.expectPoll("authorization_pending")
	if s.tokenWrites.Load() != writes {
		t.Error("a pending poll wrote to the store")
	}

	typed := strings.ToLower(d.userCode[:4] + "-" + d.userCode[4:])
	form := d.consentForm(s.do(testRequest{path: "/alpha/device/user?scope=email&user_code=" + typed, cookie: cookie}), "allow")
	for range 2 { // a double click
		if page := d.submit(cookie, form); page != "approved true" {
			t.Fatalf("the approval leads to %s", page)
		}
	}
	d.expectPoll("invalid_grant", "client_id", "spa")
	got := d.expectPoll("")
	if id := idTokenClaims(t, got.IDToken); got.Scope != "openid" || id["sub"] != "ann" || id["nonce"] != "n-1" || jwtPart(t, got.Access, 1)["aud"] != ordersAPI {
		t.Errorf("got the scope %q, the ID token %v and the access token %v", got.Scope, id, jwtPart(t, got.Access, 1))
	}
	writes = s.tokenWrites.Load()
	d.expectPoll("invalid_grant")
	if s.tokenWrites.Load() != writes || !s.introspect(got.Access) {
		t.Error("a late poll wrote to the store or revoked the tokens")
	}
	if log := s.log.String(); !strings.Contains(log, "the device code has been used") || strings.Contains(log, "not yet completed") {
		t.Errorf("the log should have the refusal but no pending poll:\n%s", log)
	}
}

func TestDeviceCodeResponse(t *testing.T) {
	s := newFixture(t).withDeviceFlow()
	s.Realms["/device"] = s.Realms["/alpha"] // a realm may be named like the endpoints' first segment
	for _, issuer := range []string{"/alpha", "/realms/root/realms/alpha", "/device"} {
		_, got := s.postAs("app", issuer+"/device/code", deviceForm())
		uri := serverOrigin + "/am/oauth2" + issuer + "/device/user"
		if got["verification_uri"] != uri || got["verification_uri_complete"] != fmt.Sprint(uri, "?user_code=", got["user_code"]) || got["expires_in"] != 300.0 || got["interval"] != 5.0 {
			t.Errorf("%s: got %v", issuer, got)
		}
		if code, _ := got["user_code"].(string); len(code) != 8 || strings.Trim(code, realm.RecommendedUserCodeCharacters) != "" {
			t.Errorf("the user code %q does not follow the settings", code)
		}
	}
	for want, pairs := range map[string][]string{
		"invalid_scope": {"scope", "admin"}, "invalid_target": {"resource", ordersAPI}, "invalid_request": {"prompt", "none"}, "request_not_supported": {"request", "x"},
	} {
		if _, got := s.postAs("app", "/alpha/device/code", deviceForm(pairs...)); got["error"] != want {
			t.Errorf("%v: got %v, want %s", pairs, got, want)
		}
	}
	if out := s.do(testRequest{path: "/alpha/device/code", form: deviceForm("client_id", "app")}); out.Code != http.StatusUnauthorized {
		t.Errorf("without the client's secret: %d %s", out.Code, out.Body)
	}
	s.clients["app"].GrantTypes = []string{"authorization_code"}
	if _, got := s.postAs("app", "/alpha/device/code", deviceForm()); got["error"] != "unauthorized_client" {
		t.Errorf("without the grant type: %v", got)
	}
}

func TestDeviceDenialAndExpiry(t *testing.T) {
	s := newFixture(t).withDeviceFlow()
	ann, _ := s.login("ann")
	bob, _ := s.login("bob")
	denied, canceled, late := s.startDevice(), s.startDevice(), s.startDevice()
	bobsForm, lateForm := denied.consentForm(denied.open(bob), "allow"), late.consentForm(late.open(ann), "allow")
	expect := func(got, want string) {
		t.Helper()
		if got != want {
			t.Errorf("got the page %q, want %q", got, want)
		}
	}
	expect(denied.submit(ann, denied.consentForm(denied.open(ann), "deny")), "approved false")
	expect(denied.submit(bob, bobsForm), "code form")
	denied.expectPoll("access_denied")
	expect(s.do(testRequest{path: "/alpha/device/user?decision=deny&user_code=" + canceled.userCode}).Body.String(), "approved false")
	canceled.expectPoll("access_denied")
	s.clock.Advance(5 * time.Minute)
	expect(late.submit(ann, lateForm), "code form")
	late.expectPoll("expired_token")
}

func TestDeviceApprovalNeedsItsCSRFToken(t *testing.T) {
	s := newFixture(t).withDeviceFlow()
	ann, _ := s.login("ann")
	bob, _ := s.login("bob")
	d, other := s.startDevice(), s.startDevice()
	for name, csrf := range map[string]string{
		"none": "", "another session's": d.consentForm(d.open(bob), "").Get("csrf"), "another device's": other.consentForm(other.open(ann), "").Get("csrf"),
	} {
		if page := d.submit(ann, url.Values{"user_code": {d.userCode}, "decision": {"allow"}, "csrf": {csrf}}); !strings.HasPrefix(page, "fault") {
			t.Errorf("%s token leads to %s", name, page)
		}
	}
	form := url.Values{"user_code": {d.userCode}, "decision": {"allow"}, "csrf": {string(ann)}} // as PingAM's clients send it
	s.do(testRequest{path: "/alpha/device/user?" + form.Encode(), cookie: ann})
	d.expectPoll("authorization_pending")
	d.submit(ann, form)
	d.expectPoll("")
}

func TestDeviceApprovalRequiresTheClientsLogins(t *testing.T) {
	s := newFixture(t).withDeviceFlow()
	s.clients["app"].Journey = "Own"
	b, d := &browser{fixture: s}, s.startDevice("acr_values", "mfa", "max_age", "0")
	var journeys []string
	page := d.open("")
	for page.Code == http.StatusFound && len(journeys) < 4 {
		_, login := s.parseRedirect(page)
		journeys = append(journeys, login.Get("service"))
		s.clock.Advance(10 * time.Second)
		b.logIn(login.Get("service"))
		page = s.do(testRequest{path: strings.TrimPrefix(login.Get("goto"), "/am/oauth2"), cookie: b.cookie})
	}
	d.submit(b.cookie, d.consentForm(page, "allow"))
	if acr := idTokenClaims(t, d.expectPoll("").IDToken)["acr"]; fmt.Sprint(journeys) != "[Own Second]" || acr != "mfa" {
		t.Errorf("got the journeys %v and acr %v", journeys, acr)
	}

	s.clients["app"].Journey, s.clients["app"].RequireMFA = "", true
	b, d = &browser{fixture: s}, s.startDevice()
	b.logIn("Login", account.Password)
	d.submit(b.cookie, url.Values{"user_code": {d.userCode}, "decision": {"allow"}, "csrf": {string(b.cookie)}})
	d.expectPoll("authorization_pending")
}

func TestDeviceFlowAppliesTheGroupRuleToLDAPUsers(t *testing.T) {
	const dn = "cn=staff,ou=groups,dc=example"
	s := newFixture(t).withDeviceFlow()
	s.clients["app"].AllowedGroups = realm.AllowedGroups{dn}
	cookie, d := s.loginFromDirectory(), s.startDevice()
	setGroups := func(dns ...string) {
		s.editAnn(func(who identity.Identity) identity.Identity {
			who.Directory.GroupDNs = dns
			return who
		})
	}
	if page := d.open(cookie); page.Code != http.StatusForbidden {
		t.Errorf("a user outside the group gets %d %s", page.Code, page.Body)
	}
	setGroups(dn)
	d.approve(cookie)
	setGroups()
	d.expectPoll("invalid_grant")
	s.Users.Fail = identity.ErrUnavailable
	d.expectPoll("temporarily_unavailable")
	s.Users.Fail = nil
	setGroups(dn)
	d.expectPoll("")
}

func TestDeviceGrantsAreOrdinaryGrants(t *testing.T) {
	for _, clientSide := range []bool{false, true} {
		s := newOfflineFixture(t).withDeviceFlow()
		cookie, _ := s.login("ann", func(c *session.CreateRequest) { c.ClientSide = clientSide })
		online := s.startDevice().approve(cookie).expectPoll("")
		offline := s.startDevice("scope", "openid offline_access").approve(cookie).expectPoll("")
		unredeemed := s.startDevice("scope", "openid offline_access").approve(cookie)
		if grants, err := s.grants.ListByUser(t.Context(), "/alpha", "ann"); err != nil || len(grants) != 2 {
			t.Errorf("the user has the grants %v, %v", grants, err)
		}
		s.logout(cookie, "id_token_hint", online.IDToken)
		unredeemed.expectPoll("invalid_grant")
		refreshed, _ := s.exchange("grant_type", "refresh_token", "refresh_token", offline.Refresh)
		if s.introspect(online.Access) || !s.introspect(refreshed.Access) {
			t.Errorf("clientSide=%t: only the offline grant should outlive the logout", clientSide)
		}
	}
}

func TestDeviceCodeIsBoundToPKCEAndAccount(t *testing.T) {
	const verifier, challenge = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM" // RFC 7636
	s := newFixture(t).withDeviceFlow()
	cookie, _ := s.login("ann")
	d, orphan := s.startDevice("code_challenge", challenge, "code_challenge_method", "S256").approve(cookie), s.startDevice().approve(cookie)
	d.expectPoll("invalid_grant")
	d.expectPoll("", "code_verifier", verifier)
	delete(s.Users.All["/alpha"], "ann")
	s.Realms["/alpha"].ProfileRequired = true
	orphan.expectPoll("invalid_grant")
}

func TestWrongUserCodesAreRateLimited(t *testing.T) {
	s := newFixture(t).withDeviceFlow()
	d := s.startDevice()
	enter := func(code, ip string, cookie session.TokenID) int {
		return s.do(testRequest{path: "/alpha/device/user?user_code=" + code, cookie: cookie, clientIP: ip}).Code
	}
	countGuesses := func(ip func(n int) string, cookie session.TokenID) (n int) {
		for n < 100 && enter("WRONG", ip(n), cookie) == http.StatusBadRequest {
			n++
		}
		return n
	}
	ann, _ := s.login("ann")
	bob, _ := s.login("bob")
	writes := s.tokenWrites.Load()
	if n := countGuesses(func(n int) string { return fmt.Sprintf("2001:db8:1:%x::1", n) }, ""); n != 20 {
		t.Errorf("one network made %d anonymous guesses", n)
	}
	if n := countGuesses(func(n int) string { return fmt.Sprint("192.0.2.", n) }, ann); n != 10 {
		t.Errorf("one user made %d guesses", n)
	}
	if s.tokenWrites.Load() != writes {
		t.Error("a wrong code wrote to the store")
	}
	if enter(d.userCode, "2001:db8:1::1", "") != http.StatusTooManyRequests || enter(d.userCode, "192.0.2.200", ann) != http.StatusTooManyRequests {
		t.Error("the correct code bypasses the limit, so guessing can continue")
	}
	for range 60 {
		if status := enter(d.userCode, "2001:db8:1::1", bob); status != http.StatusOK {
			t.Fatalf("another user of the network gets %d for the correct code", status)
		}
	}
	s.clock.Advance(20 * time.Second)
	if status := enter(d.userCode, "192.0.2.200", ann); status != http.StatusOK {
		t.Errorf("after a pause, the user gets %d", status)
	}
	s.sessionErr = &unavailable.Error{Reason: "a test"}
	if status := enter(d.userCode, "192.0.2.200", bob); status != http.StatusServiceUnavailable {
		t.Errorf("an outage gives %d", status)
	}
}

func TestPendingDeviceRequestsAreLimitedPerNetwork(t *testing.T) {
	s := newFixture(t).withDeviceFlow()
	s.clients["app"].Public = true
	start := func(ip string) int {
		return s.do(testRequest{path: "/alpha/device/code", form: deviceForm("client_id", "app"), clientIP: ip}).Code
	}
	first, d := s.startDevice(), s.startDevice()
	for range 98 {
		s.startDevice()
	}
	writes := s.tokenWrites.Load()
	if status := start(""); status != http.StatusTooManyRequests || s.tokenWrites.Load() != writes {
		t.Errorf("a request beyond the limit got %d, or wrote to the store", status)
	}
	if status := start("192.0.2.7"); status != http.StatusOK {
		t.Errorf("another network gets %d", status)
	}
	s.do(testRequest{path: "/alpha/device/user?decision=deny&user_code=" + first.userCode})
	if status := start(""); status != http.StatusTooManyRequests {
		t.Errorf("after an anonymous denial, the network gets %d", status)
	}
	cookie, _ := s.login("ann")
	d.approve(cookie)
	if status := start(""); status != http.StatusOK {
		t.Errorf("after a decision, the network gets %d", status)
	}
}
