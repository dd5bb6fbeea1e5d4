package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/ldap/ldaptest"
)

// putLegacyClient stores the client "app", whose grant types include password. own holds the members of its sojournConfig.
func (s *testServer) putLegacyClient(journey, own string) apiResponse {
	s.t.Helper()
	return s.asOperator(http.MethodPut, alphaPath+"/realm-config/agents/OAuth2Client/app", `{
		"coreOAuth2ClientConfig":{"userpassword":"`+appSecret+`","scopes":["openid","profile"]},
		"signEncOAuth2ClientConfig":{"idTokenSignedResponseAlg":"ES256"},"sojournConfig":{`+own+`},
		"advancedOAuth2ClientConfig":{"grantTypes":["password","refresh_token"],"treeName":"`+journey+`"}}`)
}

const passwordGrantOn = `"allowPasswordGrant":true`

// grantWithPassword sends a password grant. more holds further parameters as name-value pairs.
func (s *testServer) grantWithPassword(name, password string, more ...string) apiResponse {
	s.t.Helper()
	form := url.Values{"grant_type": {"password"}, "username": {name}, "password": {password}, "scope": {"openid"}}
	for pair := range slices.Chunk(more, 2) {
		form.Set(pair[0], pair[1])
	}
	return s.exchange(form)
}

func TestPasswordGrantWithAClientLibrary(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentProvider, "{}")
	s.requireOK(s.addUser("ann", firstPassword))
	app := oauth2.Config{ClientID: "app", ClientSecret: appSecret, Scopes: []string{"openid"}, Endpoint: oauth2.Endpoint{TokenURL: s.base + "/oauth2/alpha/access_token", AuthStyle: oauth2.AuthStyleInHeader}}
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
	expectCode := func(err error, code string) {
		t.Helper()
		if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); !ok || refusal.ErrorCode != code {
			t.Errorf("got %v, want %s", err, code)
		}
	}
	isAdvertised := func() bool {
		return strings.Contains(s.getPath("/oauth2/alpha/.well-known/openid-configuration").field(t, "grant_types_supported"), `"password"`)
	}

	s.requireOK(s.putLegacyClient(realm.Unset, ""))
	_, err := app.PasswordCredentialsToken(t.Context(), "ann", firstPassword)
	if expectCode(err, "unauthorized_client"); isAdvertised() {
		t.Error("the grant is advertised although it is off")
	}
	s.requireOK(s.putLegacyClient(realm.Unset, passwordGrantOn))
	_, err = app.PasswordCredentialsToken(t.Context(), "ann", secondPassword)
	expectCode(err, "invalid_grant")
	token, err := app.PasswordCredentialsToken(t.Context(), "ANN", firstPassword)
	if err != nil || !isAdvertised() {
		t.Fatalf("got %v, and advertised is %t", err, isAdvertised())
	}
	s.expect(s.getPath("/oauth2/alpha/userinfo", "Authorization", "Bearer "+token.AccessToken), http.StatusOK, "ann")
	s.expect(s.asOperator(http.MethodGet, alphaPath+"/sessions?_queryFilter=true", ""), http.StatusOK, `"result":[]`)
	if timeline := strings.Join(s.readTimeline(alphaPath, "ann"), "\n"); !strings.Contains(timeline, "app opened with the password grant") || !strings.Contains(timeline, "wrong password") {
		t.Errorf("the timeline is:\n%s", timeline)
	}
	refreshed := s.requireOK(s.refresh(token.RefreshToken))
	if claims := refreshed.idToken(t); fmt.Sprint(claims["amr"]) != "[pwd]" || claims["auth_time"] == nil {
		t.Errorf("the ID token has %v", claims)
	}

	other := s.requireOK(s.grantWithPassword("ann", firstPassword))
	s.getPath("/oauth2/alpha/connect/endSession?id_token_hint=" + other.field(t, "id_token"))
	s.expect(s.refresh(other.field(t, "refresh_token")), http.StatusBadRequest, "invalid_grant")
	refreshed = s.requireOK(s.refresh(refreshed.field(t, "refresh_token")))

	s.requireOK(s.putUser("ann", `{"userPassword":"`+secondPassword+`"}`))
	s.expect(s.refresh(refreshed.field(t, "refresh_token")), http.StatusBadRequest, "invalid_grant")
	s.expect(s.getPath("/oauth2/alpha/userinfo", "Authorization", "Bearer "+refreshed.field(t, "access_token")), http.StatusUnauthorized)
	s.requireOK(s.refresh(s.requireOK(s.grantWithPassword("ann", secondPassword)).field(t, "refresh_token")))
}

func TestPasswordGrantIsNoWeakerThanALogin(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentProvider, `{"advancedOIDCConfig":{"loaMapping":{"plain":"Plain"}}}`)
	s.requireOK(s.putLegacyClient(realm.Unset, passwordGrantOn))
	s.requireOK(s.addUser("ann", firstPassword))
	s.addPasswordJourney("Plain")
	s.addAgent("gate")
	s.defineGraph("Headers", 2, [3]string{"ZeroPageLoginNode", "{}", "true=1 false=failure"}, [3]string{"DataStoreDecisionNode", "{}", "true=success false=failure"})
	s.defineGraph("Closed", 3, [3]string{"UsernameCollectorNode", "{}", "outcome=failure"})
	granted := func(more ...string) apiResponse {
		t.Helper()
		return s.requireOK(s.grantWithPassword("ann", firstPassword, more...))
	}
	refused := func(name, text string, more ...string) {
		t.Helper()
		s.expect(s.grantWithPassword(name, firstPassword, more...), http.StatusBadRequest, "invalid_grant", text)
	}
	const failed, tooWeak = "authentication failed", "needs more than"

	granted("auth_chain", "Headers")
	if acr := granted("acr_values", "plain", "auth_chain", "Closed").idToken(t)["acr"]; acr != "plain" {
		t.Errorf("acr is %v", acr)
	}
	s.expect(s.grantWithPassword("gate", agentPassword), http.StatusBadRequest, failed)
	s.expect(s.grantWithPassword("gate", agentPassword, "auth_chain", "Agent"), http.StatusBadRequest, failed)
	s.expect(s.grantWithPassword("ann", firstPassword, "auth_chain", "Missing"), http.StatusBadRequest, "invalid_request")

	s.requireOK(s.putLegacyClient("Closed", passwordGrantOn))
	refused("ann", failed, "auth_chain", "Plain")
	s.requireOK(s.putLegacyClient("Login", passwordGrantOn))
	refused("ann", tooWeak, "acr_values", "plain")
	s.requireOK(s.putLegacyClient(realm.Unset, passwordGrantOn+`,"requireMfa":true`))
	refused("ann", tooWeak)
	s.requireOK(s.putLegacyClient(realm.Unset, passwordGrantOn+`,"allowedGroups":["staff"]`))
	refused("ann", "not in a group")
	s.requireOK(s.putLegacyClient(realm.Unset, passwordGrantOn))

	s.addUserWithApp("bob")
	s.set(realm.DocumentSojourn, `{"mfa":{"mode":"enrolled"},"journeys":{"allowedForLogin":["Login","Plain"]}}`)
	refused("bob", tooWeak, "auth_chain", "Plain")
	refused("ann", failed, "auth_chain", "Headers")

	s.set(realm.DocumentProvider, `{"advancedOAuth2Config":{"passwordGrantAuthService":"Closed"}}`)
	refused("ann", failed)
	s.set(realm.DocumentProvider, "{}")
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":2}}`)
	s.requireOK(s.addUser("cat", firstPassword))
	for range 2 {
		s.grantWithPassword("cat", secondPassword)
	}
	refused("cat", failed)
}

func TestPasswordGrantReportsAnOutage(t *testing.T) {
	t.Parallel()
	var directory *ldaptest.Server
	s := newTestServer(t, func(c *config.Config) { directory = startDirectory(t, c) })
	directory.Add(t, staffEntry("ann"))
	s.set(realm.DocumentProvider, "{}")
	s.requireOK(s.putLegacyClient(realm.Unset, passwordGrantOn))
	s.requireOK(s.refresh(s.requireOK(s.grantWithPassword("ann", firstPassword)).field(t, "refresh_token")))
	directory.SetDown(true)
	s.expect(s.grantWithPassword("ann", firstPassword), http.StatusServiceUnavailable, "temporarily_unavailable")
}

func TestPasswordGrantAndAgentsWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, func(c *config.Config) { c.Cluster.CompatibleWith = placement.PreviousRelease })
	s.expect(s.putLegacyClient(realm.Unset, passwordGrantOn), http.StatusConflict, "finish the upgrade")
	s.expect(s.asOperator(http.MethodPut, alphaPath+"/realm-config/agents/WebAgent/gate", "{}"), http.StatusConflict, "finish the upgrade")
}
