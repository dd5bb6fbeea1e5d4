package api_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/api/login"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// policies lists every route with its access policy. A route that is missing here fails the test, so that access
// to each new route is an explicit decision that is easy to review.
const policies = `
anyone	* authenticate
anyone	POST authenticate
admin	POST authenticate/backchannel/info
admin	POST authenticate/backchannel/initialize
anyone	POST push/sns/message?register
anyone	POST push/sns/message?authenticate
anyone	POST push/sns/message?refresh
anyone	GET health/live
anyone	GET health/ready
anyone	GET serverinfo/*
anyone	GET serverinfo/cookieDomains
anyone	GET serverinfo/proof
caller	GET serverinfo/version
admin	GET global-config/authentication/authenticationtrees
reader	GET global-config/realms
admin	POST global-config/realms?create
admin	GET global-config/realms/{id}
admin	PUT global-config/realms/{id}
admin	GET global-config/realms/{id}/contents
admin	GET global-config/sojourn/settings
admin	DELETE global-config/realms/{id}
admin	GET global-config/sojourn/backup
admin	POST global-config/sojourn/backup
admin	POST global-config/sojourn/backup?restoreRealm
admin	GET global-config/sojourn/keys
admin	POST global-config/sojourn/keys?rotate
reader	GET global-config/sojourn/members
admin	POST global-config/sojourn/members/{id}?promote
admin	POST global-config/sojourn/members/{id}?remove
admin	GET global-config/sojourn/setup
admin	GET realm-config/authentication
admin	PUT realm-config/authentication
admin	PATCH realm-config/authentication
admin	DELETE realm-config/authentication
admin	POST realm-config/services?nextdescendents
admin	GET realm-config/services/session
admin	PUT realm-config/services/session
admin	PATCH realm-config/services/session
admin	DELETE realm-config/services/session
admin	POST realm-config/services/session?nextdescendents
admin	GET realm-config/services/amSessionPropertyWhitelist
admin	PUT realm-config/services/amSessionPropertyWhitelist
admin	PATCH realm-config/services/amSessionPropertyWhitelist
admin	DELETE realm-config/services/amSessionPropertyWhitelist
admin	POST realm-config/services/amSessionPropertyWhitelist?nextdescendents
admin	GET realm-config/services/validation
admin	PUT realm-config/services/validation
admin	PATCH realm-config/services/validation
admin	DELETE realm-config/services/validation
admin	POST realm-config/services/validation?nextdescendents
admin	GET realm-config/services/oauth-oidc
admin	PUT realm-config/services/oauth-oidc
admin	PATCH realm-config/services/oauth-oidc
admin	DELETE realm-config/services/oauth-oidc
admin	POST realm-config/services/oauth-oidc?nextdescendents
admin	POST realm-config/services/oauth-oidc?create
admin	GET realm-config/services/sojourn
admin	PUT realm-config/services/sojourn
admin	PATCH realm-config/services/sojourn
admin	DELETE realm-config/services/sojourn
admin	POST realm-config/services/sojourn?nextdescendents
admin	GET realm-config/sojourn/settings
admin	GET realm-config/sojourn/jobs
admin	POST realm-config/sojourn/jobs/{id}?retry
admin	GET realm-config/sojourn/backchannel-logout
admin	GET realm-config/sojourn/backchannel-logout/{id}
admin	GET realm-config/sojourn/changes
admin	GET realm-config/sojourn/configuration
admin	POST realm-config/sojourn/configuration?apply
reader	GET realm-config/sojourn/source
admin	GET realm-config/sojourn/sign-in-methods
admin	GET realm-config/sojourn/journeys
admin	GET realm-config/sojourn/journeys/{name}
admin	PUT realm-config/sojourn/journeys/{name}
admin	DELETE realm-config/sojourn/journeys/{name}
admin	POST realm-config/sojourn/journeys/{name}?rollback
admin	POST realm-config/sojourn/journeys/{name}/preview?import
admin	GET realm-config/sojourn/journeys/{name}/preview/deletion
admin	GET realm-config/sojourn/journeys/{name}/versions
admin	GET realm-config/sojourn/journeys/{name}/versions/{version}
admin	GET realm-config/sojourn/journeys/{name}/difference
admin	GET realm-config/sojourn/journeys/{name}/draft
admin	PUT realm-config/sojourn/journeys/{name}/draft
admin	DELETE realm-config/sojourn/journeys/{name}/draft
admin	GET realm-config/sojourn/journeys/{name}/tests
admin	PUT realm-config/sojourn/journeys/{name}/tests
admin	DELETE realm-config/sojourn/journeys/{name}/tests
admin	GET realm-config/sojourn/drafts
admin	GET global-config/authentication
admin	PUT global-config/authentication
admin	PATCH global-config/authentication
admin	DELETE global-config/authentication
admin	POST global-config/services?nextdescendents
admin	GET global-config/services/session
admin	PUT global-config/services/session
admin	PATCH global-config/services/session
admin	DELETE global-config/services/session
admin	POST global-config/services/session?nextdescendents
admin	GET global-config/services/amSessionPropertyWhitelist
admin	PUT global-config/services/amSessionPropertyWhitelist
admin	PATCH global-config/services/amSessionPropertyWhitelist
admin	DELETE global-config/services/amSessionPropertyWhitelist
admin	POST global-config/services/amSessionPropertyWhitelist?nextdescendents
admin	GET global-config/services/validation
admin	PUT global-config/services/validation
admin	PATCH global-config/services/validation
admin	DELETE global-config/services/validation
admin	POST global-config/services/validation?nextdescendents
admin	GET global-config/services/oauth-oidc
admin	PUT global-config/services/oauth-oidc
admin	PATCH global-config/services/oauth-oidc
admin	DELETE global-config/services/oauth-oidc
admin	POST global-config/services/oauth-oidc?nextdescendents
admin	GET global-config/services/sojourn
admin	PUT global-config/services/sojourn
admin	PATCH global-config/services/sojourn
admin	DELETE global-config/services/sojourn
admin	POST global-config/services/sojourn?nextdescendents
admin	GET global-config/services/platform
admin	PUT global-config/services/platform
admin	PATCH global-config/services/platform
admin	DELETE global-config/services/platform
admin	POST global-config/services/platform?nextdescendents
admin	GET global-config/services/rest
admin	PUT global-config/services/rest
admin	PATCH global-config/services/rest
admin	DELETE global-config/services/rest
admin	POST global-config/services/rest?nextdescendents
admin	GET global-config/servers/server-default/properties/session
admin	PUT global-config/servers/server-default/properties/session
admin	PATCH global-config/servers/server-default/properties/session
admin	DELETE global-config/servers/server-default/properties/session
admin	GET global-config/servers/server-default/properties/security
admin	PUT global-config/servers/server-default/properties/security
admin	PATCH global-config/servers/server-default/properties/security
admin	DELETE global-config/servers/server-default/properties/security
admin	GET global-config/servers/server-default/properties/advanced
admin	PUT global-config/servers/server-default/properties/advanced
admin	PATCH global-config/servers/server-default/properties/advanced
admin	DELETE global-config/servers/server-default/properties/advanced
admin	GET realm-config/authentication/chains
admin	GET realm-config/authentication/chains/{id}
admin	PUT realm-config/authentication/chains/{id}
admin	DELETE realm-config/authentication/chains/{id}
admin	POST realm-config/authentication/chains?create
admin	POST realm-config/authentication/chains?nextdescendents
admin	GET realm-config/authentication/modules
admin	POST realm-config/authentication/modules?nextdescendents
admin	GET realm-config/authentication/modules/{type}
admin	POST realm-config/authentication/modules/{type}?create
admin	GET realm-config/authentication/modules/{type}/{id}
admin	PUT realm-config/authentication/modules/{type}/{id}
admin	DELETE realm-config/authentication/modules/{type}/{id}
admin	GET realm-config/authentication/authenticationtrees/trees
admin	POST realm-config/authentication/authenticationtrees/trees?create
admin	GET realm-config/authentication/authenticationtrees/trees/{id}
admin	PUT realm-config/authentication/authenticationtrees/trees/{id}
admin	DELETE realm-config/authentication/authenticationtrees/trees/{id}
admin	POST realm-config/authentication/authenticationtrees/nodes?getAllTypes
admin	POST realm-config/authentication/authenticationtrees/nodes?nextdescendents
admin	GET realm-config/authentication/authenticationtrees/nodes/{type}
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}?create
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}?getType
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}?listOutcomes
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}?nextdescendents
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}?schema
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}?template
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}?versionInfo
admin	GET realm-config/authentication/authenticationtrees/nodes/{type}/{id}
admin	PUT realm-config/authentication/authenticationtrees/nodes/{type}/{id}
admin	DELETE realm-config/authentication/authenticationtrees/nodes/{type}/{id}
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}/{version}?getType
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}/{version}?listOutcomes
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}/{version}?nextdescendents
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}/{version}?schema
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}/{version}?template
admin	POST realm-config/authentication/authenticationtrees/nodes/{type}/{version}?versionInfo
admin	GET realm-config/authentication/authenticationtrees/nodes/{type}/{version}/{id}
admin	PUT realm-config/authentication/authenticationtrees/nodes/{type}/{version}/{id}
admin	DELETE realm-config/authentication/authenticationtrees/nodes/{type}/{version}/{id}
admin	GET realm-config/emailTemplates
admin	GET realm-config/emailTemplates/{id}
admin	PUT realm-config/emailTemplates/{id}
admin	DELETE realm-config/emailTemplates/{id}
admin	GET realm-config/sojourn/emails
admin	POST realm-config/sojourn/emails?preview
admin	POST realm-config/sojourn/emails?test
admin	GET realm-config/agents/OAuth2Client
admin	POST realm-config/agents/OAuth2Client?create
admin	GET realm-config/agents/OAuth2Client/{id}
admin	PUT realm-config/agents/OAuth2Client/{id}
admin	PATCH realm-config/agents/OAuth2Client/{id}
admin	DELETE realm-config/agents/OAuth2Client/{id}
admin	GET realm-config/agents
admin	POST realm-config/agents?getAllTypes
admin	POST realm-config/agents?nextdescendents
admin	GET realm-config/agents/{type}
admin	GET realm-config/agents/{type}/{id}
admin	PUT realm-config/agents/{type}/{id}
admin	DELETE realm-config/agents/{type}/{id}
admin	GET realm-config/sojourn/client-status
admin	GET realm-config/sojourn/registrations
admin	DELETE realm-config/sojourn/registrations/{id}
admin	GET realm-config/services/SocialIdentityProviders
admin	POST realm-config/services/SocialIdentityProviders?nextdescendents
admin	GET realm-config/services/SocialIdentityProviders/{type}/{id}
admin	PUT realm-config/services/SocialIdentityProviders/{type}/{id}
admin	POST realm-config/services/SocialIdentityProviders/{type}/{id}?check
admin	POST realm-config/services/SocialIdentityProviders/{type}/{id}?startTrial
admin	POST realm-config/services/SocialIdentityProviders/{type}/{id}?finishTrial
admin	DELETE realm-config/services/SocialIdentityProviders/{type}/{id}
admin	GET resourcetypes
admin	POST resourcetypes?create
admin	GET resourcetypes/{id}
admin	PUT resourcetypes/{id}
admin	DELETE resourcetypes/{id}
admin	GET applications
admin	POST applications?create
admin	GET applications/{id}
admin	PUT applications/{id}
admin	DELETE applications/{id}
admin	GET policies
admin	POST policies?create
admin	GET policies/{id}
admin	PUT policies/{id}
admin	DELETE policies/{id}
admin	GET realm-config/forwardAuthApps
admin	GET realm-config/forwardAuthApps/{id}
admin	PUT realm-config/forwardAuthApps/{id}
admin	DELETE realm-config/forwardAuthApps/{id}
top	GET realm-config/mailServers
top	GET realm-config/mailServers/{id}
top	PUT realm-config/mailServers/{id}
top	DELETE realm-config/mailServers/{id}
top	POST realm-config/mailServers/{id}?test
top	GET realm-config/ldapDirectories
top	GET realm-config/ldapDirectories/{id}
top	PUT realm-config/ldapDirectories/{id}
top	DELETE realm-config/ldapDirectories/{id}
top	POST realm-config/ldapDirectories/{id}?test
top	GET realm-config/publicUrls
top	GET realm-config/publicUrls/{id}
top	PUT realm-config/publicUrls/{id}
top	DELETE realm-config/publicUrls/{id}
top	POST realm-config/publicUrls/{id}?test
admin	GET realm-config/webhooks
admin	GET realm-config/webhooks/{id}
admin	PUT realm-config/webhooks/{id}
admin	DELETE realm-config/webhooks/{id}
admin	POST realm-config/webhooks/{id}?test
admin	GET scripts
admin	POST scripts?create
admin	POST scripts?validate
admin	GET scripts/{id}
admin	PUT scripts/{id}
admin	DELETE scripts/{id}
caller	GET sessions
caller	GET sessions/notifications
caller	POST sessions?logoutByHandle
caller	POST sessions?logoutByUser
token	POST sessions?deleteProperty
token	POST sessions?getIdle
token	POST sessions?getMaxIdle
token	POST sessions?getMaxSessionTime
token	POST sessions?getMaxTime
token	POST sessions?getProperty
token	POST sessions?getPropertyNames
token	POST sessions?getSessionInfo
token	POST sessions?getSessionInfoAndResetIdleTime
token	POST sessions?getSessionProperties
token	POST sessions?getTimeLeft
token	POST sessions?isActive
token	POST sessions?logout
token	POST sessions?refresh
token	POST sessions?setProperty
token	POST sessions?updateSessionProperties
token	POST sessions?validate
token	POST sessions/{tokenId}?deleteProperty
token	POST sessions/{tokenId}?getIdle
token	POST sessions/{tokenId}?getMaxIdle
token	POST sessions/{tokenId}?getMaxSessionTime
token	POST sessions/{tokenId}?getMaxTime
token	POST sessions/{tokenId}?getProperty
token	POST sessions/{tokenId}?getPropertyNames
token	POST sessions/{tokenId}?getSessionInfo
token	POST sessions/{tokenId}?getSessionInfoAndResetIdleTime
token	POST sessions/{tokenId}?getSessionProperties
token	POST sessions/{tokenId}?getTimeLeft
token	POST sessions/{tokenId}?isActive
token	POST sessions/{tokenId}?logout
token	POST sessions/{tokenId}?refresh
token	POST sessions/{tokenId}?setProperty
token	POST sessions/{tokenId}?updateSessionProperties
token	POST sessions/{tokenId}?validate
reader	GET users
admin	POST users?create
admin	POST users?invite
reader	POST users?duplicateEmails
admin	POST users?export
admin	POST users?import
caller	POST users?idFromSession
caller	POST users?validateGoto
caller	GET users/{id}
caller	POST users/{id}?changePassword
caller	POST users/{id}?logoutOthers
admin	POST users/{id}?rename
support	POST users/{id}?invite
support	GET users/{id}/invitation
support	DELETE users/{id}/invitation
caller	PUT users/{id}
caller	PATCH users/{id}
caller	DELETE users/{id}
caller	GET users/{id}/oauth2/applications
caller	DELETE users/{id}/oauth2/applications/{client}
caller	GET users/{id}/groups
reader	GET users/{id}/groups/usage
admin	POST users/{id}/groups?updateMemberships
admin	POST users/{id}/groups?changeMemberships
reader	GET groups
admin	POST groups?create
reader	GET groups/{name}
admin	PUT groups/{name}
admin	DELETE groups/{name}
admin	POST groups/{name}?rename
reader	GET groups/{name}/usage
reader	GET groups/{name}/members
admin	PUT groups/{name}/members/{username}
admin	DELETE groups/{name}/members/{username}
caller	GET users/{id}/providers
reader	GET users/{id}/access
admin	POST users/{id}/oauth2/claims?preview
caller	DELETE users/{id}/providers/{name}
caller	GET users/{id}/devices/2fa/{kind}
caller	POST users/{id}/devices/2fa/{kind}?check
caller	POST users/{id}/devices/2fa/{kind}?skip
caller	POST users/{id}/devices/2fa/{kind}?reset
caller	GET users/{id}/devices/2fa/{kind}/{uuid}
caller	PUT users/{id}/devices/2fa/{kind}/{uuid}
caller	DELETE users/{id}/devices/2fa/{kind}/{uuid}
caller	POST users/{id}/devices/2fa/{kind}/{uuid}?recoveryCodes
caller	GET users/{id}/devices/profile
caller	GET users/{id}/devices/profile/{identifier}
caller	PUT users/{id}/devices/profile/{identifier}
caller	DELETE users/{id}/devices/profile/{identifier}
`

func who(a api.Access) string {
	return map[api.Access]string{api.Admin: "admin", api.TopLevel: "top", api.Support: "support", api.Reader: "reader", api.AnySession: "caller", api.TokenHolder: "token", api.Anyone: "anyone"}[a]
}

func route(name string, o api.Operation) string {
	path := strings.TrimSuffix(name+"/"+o.Path, "/")
	if o.Action != "" {
		path += "?" + o.Action
	}
	return o.Method + " " + path
}

// mountAllModules returns a test fixture and the endpoints of all its modules.
func mountAllModules(t *testing.T) (r *apitest.Fixture, all []api.Endpoint) {
	t.Helper()
	r = apitest.New(t, func(c *apitest.Config) {
		// The back channel requires transactions, but rejects an empty body before it uses them.
		c.Login.Transactions = struct{ login.Transactions }{}
		for _, room := range c.Modules() {
			table, err := room.Mount()
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, table.Endpoints...)
		}
	})
	return r, all
}

func TestEveryRouteHasItsPolicy(t *testing.T) {
	decided := map[string]string{}
	for line := range strings.SplitSeq(strings.TrimSpace(policies), "\n") {
		who, what, _ := strings.Cut(line, "\t")
		decided[what] = who
	}
	served := map[string]bool{}
	_, all := mountAllModules(t)
	for _, e := range all {
		if e.Serve != nil {
			served["* "+e.Name] = true
		}
		for _, o := range e.Operations {
			what := route(e.Name, o)
			served[what] = true
			if decided[what] != who(o.Access) {
				t.Errorf("%s is open to %s, but the policies table says %q", what, who(o.Access), decided[what])
			}
		}
	}
	for _, what := range slices.Sorted(maps.Keys(decided)) {
		if !served[what] {
			t.Errorf("%s is in the policies table but is not served", what)
		}
	}
	var zero api.Operation
	if zero.Access != api.Admin {
		t.Error("an operation without an explicit policy does not default to api.Admin")
	}
}

// Each route enforces its policy. The test calls it without credentials, with a wrong operator token, and as a
// user of each role, both from the root realm and from a subrealm.
func TestRoutesEnforceTheirPolicies(t *testing.T) {
	r, all := mountAllModules(t)
	r.Realms["/beta"], r.Realms["/alpha/sub"] = r.Realms["/alpha"], r.Realms["/alpha"]
	for _, e := range all {
		for _, o := range e.Operations {
			if o.Access == api.Anyone || o.Access == api.TokenHolder {
				continue
			}
			t.Run(route(e.Name, o), func(t *testing.T) {
				r.T = t
				a := apitest.Request{Method: o.Method, Path: "/" + strings.TrimSuffix(e.Name+"/"+strings.NewReplacer("{", "", "}", "").Replace(o.Path), "/")}
				if o.Action != "" {
					a.Path += "?_action=" + o.Action
				}
				if got := r.Do(a).Code; got != 401 && (o.UnauthenticatedErr == nil || got != 403) {
					t.Errorf("without credentials: got status %d, want the request to be rejected", got)
				}
				wrong := a
				wrong.Cookie, _ = r.Login("/", "admin", apitest.AsAdmin)
				wrong.Header = apitest.Bearer("wrong")
				if got := r.Do(wrong).Code; got != 401 {
					t.Errorf("wrong bearer token: got status %d, want 401", got)
				}
				if o.Access == api.AnySession { // access to these routes also depends on the target user: see toWhom
					return
				}
				for _, who := range everyRole("/", "/alpha") {
					for _, in := range []realm.Name{"/", "/alpha", "/alpha/sub", "/beta"} {
						r.Users.All = map[realm.Name]map[string]identity.Identity{who.Realm: {who.Name: who}}
						b := a
						b.Cookie, _ = r.Login(who.Realm, who.Name)
						b.Path = realmPrefix(in) + a.Path
						about := in
						if e.Scope != api.InRealm || o.Access == api.TopLevel {
							about = realm.Root
						}
						may := about.IsWithin(who.Realm) && slices.Index(roles(), who.Name) >= slices.Index(roles(), longRole(o.Access))
						if got := r.Do(b).Code; got == 401 || (got != 403) != may {
							t.Errorf("%s of %s in %s: %d", who.Name, who.Realm, in, got)
						}
					}
				}
			})
		}
	}
}

// roles returns all roles, from the least to the most privileged.
func roles() []string { return []string{"user", "reader", "support", "administrator"} }

func longRole(a api.Access) string {
	return map[api.Access]string{api.Admin: "administrator", api.TopLevel: "administrator", api.Support: "support", api.Reader: "reader"}[a]
}

// everyRole returns a user for each role in each of the given realms. Each user is named after the role.
func everyRole(in ...realm.Name) (all []identity.Identity) {
	for _, in := range in {
		for _, role := range roles() {
			who := identity.Identity{Realm: in, Name: role, Attributes: map[string][]string{identity.AttributeRole: {strings.ToUpper(role)}}}
			all = append(all, who.WithAdmin(role == "administrator"))
		}
	}
	return all
}

// realmPrefix returns the URL path prefix that selects a realm.
func realmPrefix(in realm.Name) string {
	return "/realms/root" + strings.ReplaceAll(strings.TrimSuffix(string(in), "/"), "/", "/realms/")
}

// When no operator token is configured, an empty bearer token does not match it.
func TestNoOperatorToken(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) { c.API.OperatorToken = "" })
	for _, header := range []string{"Bearer ", "Bearer", "Bearer x"} {
		if w := r.Do(apitest.Request{Method: "GET", Path: "/users?_queryFilter=true", Header: map[string]string{"Authorization": header}}); w.Code != 401 {
			t.Errorf("%q: %d", header, w.Code)
		}
	}
}
