package keycloak

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// isBuiltInClient reports whether Keycloak created a client for its own consoles and APIs.
func isBuiltInClient(id, realmName string) bool {
	return slices.Contains([]string{"account", "account-console", "admin-cli", "admin-permissions", "broker", "realm-management", "security-admin-console"}, id) ||
		realmName == "master" && strings.HasSuffix(id, "-realm")
}

// clientTranslator builds the document of one OAuth client.
type clientTranslator struct {
	*translator
	id                     string
	client, attributes     object
	core, advanced, openID map[string]any
	body                   map[string]any
}

func (t *translator) translateClient(client object, realmName string) {
	id := client.text("clientId")
	switch protocol, err := cmp.Or(client.text("protocol"), "openid-connect"), realm.CheckClientID(id); {
	case isBuiltInClient(id, realmName):
		return
	case err != nil:
		t.leaveOut("client %.80q: %v", id, err)
		return
	case protocol != "openid-connect":
		t.leaveOut("client %s: Sojourn does not support the protocol %s", id, protocol)
		return
	case client.flag("bearerOnly", false):
		t.leaveOut(`client %s: it is bearer-only; to let it introspect tokens, run "sojourn clients add ID --service --scope am-introspect-all-tokens"`, id)
		return
	}
	c := clientTranslator{translator: t, id: id, client: client, attributes: client.child("attributes"), core: map[string]any{}, advanced: map[string]any{}, openID: map[string]any{}}
	c.body = map[string]any{"_id": id, "coreOAuth2ClientConfig": c.core, "advancedOAuth2ClientConfig": c.advanced, "coreOpenIDClientConfig": c.openID}
	if !client.flag("enabled", true) {
		c.core["status"] = "Inactive"
	}
	if name := client.text("name"); name != "" && !strings.HasPrefix(name, "${") {
		c.core["clientName"] = []string{strings.ReplaceAll(name, "|", "/")} // "|" would separate a locale from the text
	}
	c.advanced["isConsentImplied"] = !client.flag("consentRequired", false)
	c.translateAuthentication()
	c.translateGrants()
	c.translateURIs()
	c.translateFlow()
	client.ignore("id", "nodeReRegistrationTimeout", "fullScopeAllowed", "access")
	c.attributes.ignore("client.secret.creation.time", "realm_client")
	t.leaveOutAll("protocol mappers of client "+id, client.names("protocolMappers"))
	t.leaveOutAll("settings of client "+id, slices.Concat(client.unread(), c.attributes.unread()))
	if len(t.Clients) == 0 {
		t.warn(`applications need the new issuer URL from "sojourn clients show ID", and access tokens are opaque until you run "sojourn clients set ID --jwt"`)
	}
	t.Clients = append(t.Clients, Document{id, c.body})
}

// translateAuthentication translates how the client proves its identity.
func (c clientTranslator) translateAuthentication() {
	method, secret := cmp.Or(c.client.text("clientAuthenticatorType"), "client-secret"), c.client.secret("secret")
	switch {
	case c.client.flag("publicClient", false):
		c.core["clientType"] = "Public"
	case method == "client-secret" && secret != "":
		c.core["userpassword"] = secret
	case method == "client-jwt" && c.attributes.flag("use.jwks.url", false):
		c.body["signEncOAuth2ClientConfig"] = map[string]any{"publicKeyLocation": "jwks_uri", "jwksUri": c.attributes.text("jwks.url")}
	case method == "client-jwt" && c.attributes.flag("use.jwks.string", false):
		c.body["signEncOAuth2ClientConfig"] = map[string]any{"publicKeyLocation": "jwks", "jwkSet": c.attributes.text("jwks.string")}
	default:
		c.warn(`client %s has no credentials, because the export lacks its secret or it uses an unsupported method (%s): run "sojourn clients rotate-secret ID"`, c.id, method)
	}
}

// translateGrants translates the grant types, scopes and token lifetime.
func (c clientTranslator) translateGrants() {
	grants := []string{}
	if c.client.flag("standardFlowEnabled", true) {
		if grants = append(grants, "authorization_code"); c.attributes.flag("use.refresh.tokens", true) {
			grants = append(grants, "refresh_token")
		}
	}
	if c.client.flag("serviceAccountsEnabled", false) && c.core["clientType"] == nil {
		grants = append(grants, "client_credentials")
	}
	c.advanced["grantTypes"] = grants
	if c.client.flag("implicitFlowEnabled", false) {
		c.leaveOut("the implicit flow of client %s: Sojourn does not support it", c.id)
	}
	if c.client.flag("directAccessGrantsEnabled", false) {
		c.leaveOut("the password grant (direct access) of client %s: if the application needs it, run \"sojourn clients set ID --password-grant\"", c.id)
	}
	defaults, optional := c.client.texts("defaultClientScopes"), c.client.texts("optionalClientScopes")
	if defaults == nil && optional == nil { // a realm file written by hand relies on Keycloak's defaults
		defaults, optional = []string{"profile", "email"}, []string{"offline_access"}
	}
	scopes := slices.Concat([]string{"openid", "groups"}, defaults, optional)
	slices.Sort(scopes)
	c.core["scopes"], c.core["defaultScopes"] = slices.Compact(scopes), append([]string{}, defaults...)
	if seconds := c.attributes.number("access.token.lifespan"); seconds > 0 {
		c.core["accessTokenLifetime"], c.openID["jwtTokenLifetime"] = seconds, seconds
	}
}

// translateURIs translates the redirect URIs and the CORS origins. In Keycloak, "+" stands for the
// redirect URIs, and a path is relative to the client's root URL.
func (c clientTranslator) translateURIs() {
	root := strings.TrimSuffix(c.client.text("rootUrl"), "/")
	redirects := c.client.texts("redirectUris")
	resolve := func(uris []string) (resolved []string) {
		for _, uri := range uris {
			switch {
			case uri == "+":
				resolved = append(resolved, redirects...)
			case strings.HasPrefix(uri, "/"):
				resolved = append(resolved, root+uri)
			case uri != "" && uri != "-":
				resolved = append(resolved, uri)
			}
		}
		return resolved
	}
	redirects = resolve(redirects)
	c.core["redirectionUris"] = c.exactURIs("redirect URIs", redirects, realm.CheckRedirectURI)
	c.openID["postLogoutRedirectUri"] = c.exactURIs("post-logout redirect URIs", resolve(strings.Split(c.attributes.text("post.logout.redirect.uris"), "##")), realm.CheckPostLogoutRedirectURI)
	origins := map[string]bool{}
	for _, origin := range resolve(c.client.texts("webOrigins")) {
		if u, err := url.Parse(origin); err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && !strings.Contains(u.Host, "*") {
			origins[u.Scheme+"://"+u.Host] = true
		} else {
			c.leaveOut("the web origin %s of client %s: list each origin", origin, c.id)
		}
	}
	c.advanced["javascriptOrigins"] = append([]string{}, slices.Sorted(maps.Keys(origins))...)
}

// exactURIs returns the URIs that Sojourn can match exactly, and reports the others.
func (c clientTranslator) exactURIs(what string, uris []string, check func(string) error) []string {
	exact := []string{}
	var others []string
	for _, uri := range uris {
		if strings.Contains(uri, "*") || strings.Contains(uri, "${") || strings.HasPrefix(uri, "/") || check(uri) != nil {
			others = append(others, uri)
		} else {
			exact = append(exact, uri)
		}
	}
	if len(others) > 0 {
		c.warn(`client %s needs exact %s instead of %s: add them with "sojourn clients set"`, c.id, what, strings.Join(others, ", "))
	}
	return exact
}

// translateFlow translates the Keycloak authentication flow that a client uses instead of the realm's
// browser flow. Such a flow often restricts the client to some users, so the client is disabled if the
// flow has steps that Sojourn does not apply.
func (c clientTranslator) translateFlow() {
	flow := c.client.child("authenticationFlowBindingOverrides").text("browser")
	if flow == "" {
		return
	}
	if c.flows.requiresMFA(flow) {
		c.body["sojournConfig"] = map[string]any{"requireMfa": true}
	}
	if len(c.flows.unknownAuthenticators(flow)) > 0 || len(c.flows.authenticators(flow, false)) == 0 {
		c.core["status"] = "Inactive"
		c.warn(`client %s is disabled, because its own authentication flow may restrict access: restrict and enable it with "sojourn clients set ID --group NAME --enabled"`, c.id)
	}
}
