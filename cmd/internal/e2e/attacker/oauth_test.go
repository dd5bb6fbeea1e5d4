package attacker

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// The OAuth clients of each realm.
const (
	plainClient = "plain"
	mfaClient   = "mfa"
	// journeyClient requires clientJourney, which acr_values must not replace.
	journeyClient = "journey"
	clientJourney = "MailCode"

	clientSecret = "the secret of all clients"
	redirectURI  = "https://app.example.com/callback"
)

var oauthClients = []string{plainClient, mfaClient, journeyClient}

func (s *server) createClients(t *testing.T, realm string) {
	t.Helper()
	must(t, s.operator.CreateSettings(t.Context(), realm, "oauth-oidc", encodeJSON(object{
		"consent": object{"clientsCanSkipConsent": true}, "advancedOIDCConfig": object{"loaMapping": object{"pwd": "Login"}},
	})))
	for _, name := range oauthClients {
		advanced := object{"isConsentImplied": true, "grantTypes": []string{"authorization_code", "refresh_token"}}
		if name == journeyClient {
			advanced["treeName"] = clientJourney
		}
		must(t, s.operator.CreateOAuthClient(t.Context(), realm, encodeJSON(object{
			"_id":                        name,
			"coreOAuth2ClientConfig":     object{"userpassword": clientSecret, "redirectionUris": []string{redirectURI}, "scopes": []string{"openid"}},
			"advancedOAuth2ClientConfig": advanced,
			"sojournConfig":              object{"requireMfa": name == mfaClient},
		})))
	}
}

// grant is an authorization code, and later the tokens that were issued for it.
type grant struct {
	credential

	client string
	// form is the next token request.
	form        url.Values
	accessToken string
}

func (s *sequence) buildAuthorizeURL(client string, more url.Values) string {
	query := url.Values{"client_id": {client}, "redirect_uri": {redirectURI}, "response_type": {"code"}, "scope": {"openid"}}
	return s.server.base + "/oauth2" + s.realm.urlPath() + "/authorize?" + query.Encode() + "&" + more.Encode()
}

// authorize sends an authorization request. It returns the grant, or the query of the redirect if that
// has no code.
func (s *sequence) authorize(by *party, session *credential, client, address string) (*grant, url.Values) {
	got := s.server.send(s.t, http.MethodGet, address, http.Header{"Cookie": {sessionCookie + "=" + session.token}}, nil)
	to, err := got.Location()
	must(s.t, err)
	code := to.Query().Get("code")
	s.note("  %s OAuth: authorize %s with session %s -> code %t %s", by.name, client, describeCredential(session), code != "", to.Query().Get("error"))
	s.coverage.count("requests")
	if code == "" || session.foreign {
		return nil, to.Query()
	}
	s.check(s.checkGrant(session, client == mfaClient), "the %s got a code for the client %q with %s", by.name, client, describeCredential(session))
	if client == journeyClient && !slices.Contains(session.journeys, clientJourney) {
		s.check(policyRule, "the %s got a code without the client's journey", by.name)
	}
	g := &grant{client: client, form: url.Values{"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {redirectURI}}}
	g.proof = session.proof
	by.grants, s.tokens = append(by.grants, g), append(s.tokens, &g.credential)
	return g, nil
}

// redeem exchanges a grant's code or refresh token, and reports whether that gave tokens.
func (s *sequence) redeem(by *party, g *grant) bool {
	grantType := g.form.Get("grant_type")
	g.form.Set("client_id", g.client)
	g.form.Set("client_secret", clientSecret)
	header := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
	got := s.server.send(s.t, http.MethodPost, s.server.base+"/oauth2"+s.realm.urlPath()+"/access_token", header, g.form.Encode())
	s.note("  %s OAuth: %s of %s %s -> %d", by.name, grantType, g.client, describeCredential(&g.credential), got.StatusCode)
	s.coverage.count("requests")
	if got.StatusCode != http.StatusOK {
		return false
	}
	s.check(s.checkGrant(&g.credential, g.client == mfaClient), "the %s got tokens for the %s %s", by.name, grantType, describeCredential(&g.credential))
	var tokens struct {
		Access  string `json:"access_token"`
		Refresh string `json:"refresh_token"`
		ID      string `json:"id_token"`
	}
	must(s.t, json.Unmarshal(got.body, &tokens))
	s.checkAMR(tokens.ID, g.proof.used)
	g.accessToken, g.form = tokens.Access, url.Values{"grant_type": {"refresh_token"}, "refresh_token": {tokens.Refresh}}
	s.coverage.count(by.name + " got tokens of the client " + g.client)
	s.coverage.count(by.name + " got tokens for a grant of type " + grantType)
	return true
}

// amrMethods maps each value of the amr claim to the methods that justify it.
var amrMethods = map[string]methods{
	"pwd": knownPassword, "email": mailbox, "fed": provider, "otp": app | recoveryCode, "hwk": passkey, "swk": phone,
	"mfa": app | passkey | phone | recoveryCode,
}

// checkAMR verifies that an ID token claims some methods, and only ones that were used.
func (s *sequence) checkAMR(idToken string, used methods) {
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(idToken, ".")[1])
	must(s.t, err)
	var claims struct{ AMR []string }
	must(s.t, json.Unmarshal(payload, &claims))
	if len(claims.AMR) == 0 || slices.ContainsFunc(claims.AMR, func(value string) bool { return used&amrMethods[value] == 0 }) {
		s.check(strongestRule, "an ID token has the amr %q after a login with %v", claims.AMR, used)
	}
}

// readUserInfo uses a grant's access token, and reports whether it is valid.
func (s *sequence) readUserInfo(g *grant) bool {
	got := s.server.send(s.t, http.MethodGet, s.server.base+"/oauth2"+s.realm.urlPath()+"/userinfo", http.Header{"Authorization": {"Bearer " + g.accessToken}}, nil)
	s.coverage.count("requests")
	if got.StatusCode == http.StatusOK && g.revoked {
		s.check(revocationRule, "a revoked access token is valid")
	}
	return got.StatusCode == http.StatusOK
}

// attackAuthorize requests a code with any session. If it is sent to the login page, the attacker logs
// in, often without the parameters that raise the requirement, and returns.
func (s *sequence) attackAuthorize() bool {
	session, client, more := s.chooseSession(), pick(s, oauthClients), url.Values{}
	if !s.isWorthTrying(session) || s.wasDisabled && !session.revoked {
		return false
	}
	if slices.Contains(session.journeys, clientJourney) || s.attacker.password == s.password && slices.Contains(s.attacker.mailboxes, s.stored.email) {
		client = journeyClient // the attacker can rarely pass this client's journey
	}
	if s.chance(60) {
		more.Set("acr_values", "pwd")
	}
	g, page := s.authorize(s.attacker, session, client, s.buildAuthorizeURL(client, more))
	if page.Has("goto") && !s.wasDisabled && s.chance(80) {
		journey, query := "Login", url.Values{}
		if s.chance(50) {
			query["requireMfa"] = page["requireMfa"]
		}
		if page.Has("service") && s.chance(80) {
			journey = page.Get("service")
		}
		l := s.createLogin(s.attacker, journey, session)
		s.start(l, request{query: query}, nil)
		if s.pursue(l, 0); l.issued != nil {
			g, _ = s.authorize(s.attacker, l.issued, client, s.server.origin+page.Get("goto"))
		}
	}
	if g != nil && s.chance(70) {
		s.redeem(s.attacker, g)
	}
	return true
}

// attackGrant uses the tokens of a grant.
func (s *sequence) attackGrant(g *grant) bool {
	if g == nil {
		return false
	}
	if g.accessToken != "" {
		s.readUserInfo(g)
	}
	s.redeem(s.attacker, g)
	return true
}

// useApplication has the owner log in to a client, which must get and refresh tokens.
func (s *sequence) useApplication() bool {
	client := pick(s, oauthClients)
	if !s.canOwnerSignIn() || s.wasDisabled || client == mfaClient && s.secondFactors() == 0 || client == journeyClient && s.password == "" {
		return false
	}
	journey := clientJourney
	if client != journeyClient {
		journey = pick(s, s.listOwnerJourneys())
	}
	g, _ := s.authorize(s.owner, s.signInWith(journey).issued, client, s.buildAuthorizeURL(client, nil))
	if g == nil || !s.redeem(s.owner, g) || !s.redeem(s.owner, g) || !s.readUserInfo(g) {
		s.check(livenessRule, "the owner could not use the client %q", client)
	}
	return true
}
