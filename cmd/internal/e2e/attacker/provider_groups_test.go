package attacker

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const providerRule rule = "an identity provider grants only its own groups, and a role only through a mapping"

// providerGroup is the only one of claimedGroups that the identity provider may grant in a sequence.
const providerGroup = "from-provider"

// claimedGroups lists the groups that the identity provider names at each login of a sequence.
var claimedGroups = []string{providerGroup, adminGroup, strings.ToUpper(readerGroup), "/it/" + adminGroup, "cn=" + adminGroup + ",dc=example", adminGroup + "\u200b"}

// checkGroups verifies that the victim has the group that the operator gave it, and otherwise at most
// providerGroup while it is linked.
func (s *sequence) checkGroups(a account) {
	want := []string{s.group}
	if len(a.links) > 0 && s.realm.users == embedded && slices.Contains(a.groups, providerGroup) {
		want = append(want, providerGroup)
		s.coverage.count(gotProviderGroup)
	}
	if !isSubset(want, a.groups) || !isSubset(a.groups, want) {
		s.check(providerRule, "the account has the groups %q with the links %q", a.groups, a.links)
	}
}

const gotProviderGroup = "an account got a group from the identity provider"

// providerRealm runs logins through the identity provider in one realm.
type providerRealm struct {
	*realm

	t      *testing.T
	server *server
}

// configure replaces the identity provider's settings.
func (p providerRealm) configure(settings object) {
	settings["clientId"], settings["issuer"] = providerClient, p.server.issuer
	_, err := p.server.operator.PutIdentityProvider(p.t.Context(), p.name, "oidcConfig", providerName, encodeJSON(settings))
	must(p.t, err)
}

// logIn runs a journey until the identity provider's response has been processed. It returns "session",
// "prompt", or the reason for the failure.
func (p providerRealm) logIn(journey, subject, address string, groups ...string) string {
	p.t.Helper()
	var reply struct {
		step

		TokenID string
	}
	send := func(query url.Values, body any) response {
		got := p.server.send(p.t, http.MethodPost, p.server.base+"/json"+p.urlPath()+"/authenticate?"+query.Encode(), http.Header{"Accept-Api-Version": {"resource=2.1, protocol=1.0"}}, body)
		reply.step = step{}
		must(p.t, json.Unmarshal(got.body, &reply))
		return got
	}
	first := send(url.Values{"authIndexType": {"service"}, "authIndexValue": {journey}}, nil)
	to, err := url.Parse(reply.find(redirectCallback).text("redirectUrl"))
	must(p.t, err)
	code := url.Values{"sub": {subject}, "email": {address}, "groups": groups, "nonce": {to.Query().Get("nonce")}}
	got := send(url.Values{"code": {code.Encode()}, "state": {to.Query().Get("state")}}, string(first.body))
	switch {
	case reply.TokenID != "":
		return "session"
	case len(reply.Callbacks) > 0:
		return "prompt"
	}
	return got.Header.Get(wire.ReasonHeader)
}

// expect checks the result of a login, and the user's attribute afterward.
func (p providerRealm) expect(result, wantResult, user, attribute string, want ...string) {
	p.t.Helper()
	if got := slices.Sorted(slices.Values(p.store.readUser(p.t, user)[attribute])); result != wantResult || !slices.Equal(got, want) {
		p.t.Errorf("got %s and %s=%q, want %s and %q", result, attribute, got, wantResult, want)
	}
}

// TestProviderSync checks groups, profiles and restrictions with the built-in journeys of each release.
func TestProviderSync(t *testing.T) {
	testenv.SkipUnlessSlow(t, "signs in with the journeys of each release")
	s := startServerWith(t, nil, nil)
	for _, c := range realms[:2] {
		r := s.createRealm(t, c)
		for name, run := range map[string]func(providerRealm){
			"groups": providerRealm.testGroups, "MFA policy": providerRealm.testMFAPolicy, "restriction": providerRealm.testRestriction,
			"profile": providerRealm.testProfile, "script": providerRealm.testScript,
		} {
			t.Run(c.release+" "+name, func(t *testing.T) {
				r.store.addUser(t, "ann", "", attributes{"mail": {"ann@example.com"}, "isMemberOf": {staffGroup}, "aliasList": {providerName + "-ann"}})
				defer r.store.deleteUsers(t)
				run(providerRealm{r, t, s})
			})
		}
	}
	for _, message := range []string{"the group carries a role", "another account has the address", "is not one of the allowed domains"} {
		if !strings.Contains(s.log.String(), message) {
			t.Errorf("the log lacks %q", message)
		}
	}
}

func (p providerRealm) testGroups() {
	const address = "ann@example.com"
	p.configure(object{"syncGroups": true, "groupMappings": object{"IT": []string{adminGroup}}})
	p.expect(p.logIn("Provider", "ann", address, append([]string{staffGroup}, claimedGroups...)...), "session", "ann", "isMemberOf", providerGroup, staffGroup)
	p.expect(p.logIn("Provider", "ann", address, "IT"), "session", "ann", "isMemberOf", adminGroup, staffGroup)
	p.expect(p.logIn("Provider", "ann", address), "session", "ann", "isMemberOf", staffGroup)
	p.expect(p.logIn("ProviderRegistration", "bob", "bob@example.com", "IT", "sales", readerGroup), "session", "bob@example.com", "isMemberOf", adminGroup, "sales")

	// An identity that only claims the address of an account changes nothing there.
	p.expect(p.logIn("Provider", "eve", address, "IT"), "prompt", "ann", "isMemberOf", staffGroup)

	many := make([]string, 1001)
	for i := range many {
		many[i] = fmt.Sprint(i)
	}
	p.expect(p.logIn("Provider", "ann", address, many...), "fault", "ann", "isMemberOf", staffGroup)
	p.configure(object{"syncGroups": true, "mappedGroupsOnly": true, "groupMappings": object{"7": []string{"seven"}}})
	p.expect(p.logIn("Provider", "ann", address, many...), "session", "ann", "isMemberOf", "seven", staffGroup)

	p.store.writeAttribute(p.t, "ann", "aliasList", []string{"other-ann"})
	p.expect("", "", "ann", "isMemberOf", staffGroup)
}

// A role from the identity provider falls under the MFA policy in the login that grants it.
func (p providerRealm) testMFAPolicy() {
	setPolicy := func(role any) {
		must(p.t, p.server.operator.ChangeSettings(p.t.Context(), p.name, "sojourn", encodeJSON(object{"mfa": object{"role": role}})))
	}
	setPolicy("reader")
	defer setPolicy(nil)
	p.configure(object{"syncGroups": true, "groupMappings": object{"IT": []string{adminGroup}}})
	p.expect(p.logIn("Provider", "ann", "ann@example.com", "IT"), "prompt", "ann", "isMemberOf", adminGroup, staffGroup)
	p.expect(p.logIn("ProviderRegistration", "bob", "bob@example.com", "IT"), "prompt", "bob@example.com", "isMemberOf", adminGroup)
}

func (p providerRealm) testRestriction() {
	p.configure(object{"syncGroups": true, "allowedDomains": []string{"example.com"}})
	p.expect(p.logIn("Provider", "ann", "ann@example.com", "sales"), "session", "ann", "isMemberOf", "sales", staffGroup)
	p.expect(p.logIn("Provider", "ann", "ann@example.org", "sales"), "outsider", "ann", "isMemberOf", staffGroup)
	p.expect(p.logIn("ProviderRegistration", "eve", "eve@example.org"), "outsider", "eve@example.org", "mail")
}

func (p providerRealm) testProfile() {
	p.configure(object{})
	p.expect(p.logIn("Provider", "ann", "new@example.com"), "session", "ann", "mail", "ann@example.com")
	p.configure(object{"syncProfile": true})
	p.expect(p.logIn("Provider", "ann", "new@example.com"), "session", "ann", "mail", "new@example.com")
	p.expect("", "", "ann", "sn", "Lee")
	p.store.addUser(p.t, "bob", "", attributes{"mail": {"bob@example.com"}})
	p.expect(p.logIn("Provider", "ann", "bob@example.com"), "session", "ann", "mail", "new@example.com")

	// The identity provider alone cannot change the address of an account with a second factor, whether
	// or not the realm lets this login succeed without that factor.
	p.store.writeAttribute(p.t, "ann", "oathDeviceProfiles", []string{`{"uuid":"a","sharedSecret":"00112233445566778899"}`})
	p.expect(p.logIn("Provider", "ann", "eve@example.com"), "prompt", "ann", "mail", "new@example.com")
	p.putJourney("Weak", "")
	p.expect(p.logIn("Weak", "ann", "eve@example.com"), "session", "ann", "mail", "new@example.com")
}

// A mapping script that passes the provider's groups on by any route gives no role.
func (p providerRealm) testScript() {
	p.configure(object{"syncProfile": true})
	p.putJourney("Scripted", `
		var groups = ["`+adminGroup+`", "sales"], name = normalizedProfile.get("email");
		try { idRepository.setAttribute("ann", "isMemberOf", groups); } catch (refused) {}
		nodeState.putShared("objectAttributes", {memberOf: groups});
		nodeState.putShared("userInfo", {attributes: {memberOf: groups}});
		({userName: name, mail: name, givenName: "A", sn: "B", ISMEMBEROF: groups, sojournRole: "support", sojournProviderGroups: "{}"});`)
	p.expect(p.logIn("Scripted", "ann", "ann@example.com"), "session", "ann", "isMemberOf", "sales", staffGroup)
	p.expect(p.logIn("Scripted", "bob", "bob@example.com"), "session", "bob@example.com", "isMemberOf", "sales")
	for _, attribute := range []string{"memberOf", "ISMEMBEROF", "sojournRole"} {
		p.expect("", "", "ann", attribute)
		p.expect("", "", "bob@example.com", attribute)
	}
}

// putJourney stores a journey that logs in or registers through the identity provider, and asks for
// nothing else. source is its mapping script, or empty for the default.
func (p providerRealm) putJourney(name, source string) {
	const (
		selectID, handlerID, createID, scriptID = "00000000-0000-4000-8000-000000000001", "00000000-0000-4000-8000-000000000002", "00000000-0000-4000-8000-000000000003", "00000000-0000-4000-8000-000000000004"
		success                                 = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
	)
	vertices, nodes, scripts := object{}, object{}, object{}
	add := func(id, typ string, config, connections object) {
		config["_id"], config["_type"] = id, object{"_id": typ}
		vertices[id], nodes[id] = object{"nodeType": typ, "connections": connections}, config
	}
	handler := object{}
	if source != "" {
		handler["script"] = scriptID
		scripts[scriptID] = object{"_id": scriptID, "name": name, "language": "JAVASCRIPT", "context": "SOCIAL_IDP_PROFILE_TRANSFORMATION", "script": strings.Split(source, "\n")}
	}
	add(selectID, "SelectIdPNode", object{"includeLocalAuthentication": false}, object{"socialAuthentication": handlerID})
	add(handlerID, "SocialProviderHandlerNode", handler, object{"ACCOUNT_EXISTS": success, "NO_ACCOUNT": createID})
	add(createID, "ProvisionDynamicAccountNode", object{}, object{"outcome": success})
	export := object{"tree": object{"_id": name, "entryNodeId": selectID, "nodes": vertices}, "nodes": nodes, "scripts": scripts}
	_, err := p.server.operator.PutJourney(p.t.Context(), p.name, name, encodeJSON(export), false)
	must(p.t, err)
}
