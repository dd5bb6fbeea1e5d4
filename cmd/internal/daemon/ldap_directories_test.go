package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap/ldaptest"
)

const (
	directoryPath     = "/realm-config/ldapDirectories/default"
	configurationPath = "/realm-config/sojourn/configuration"
	bindPassword      = `,"password":"s3cret"`
)

// startStoredDirectory returns the document of a new LDAP server, with a verb for further fields. Its users are ann, who is in
// the group cn=admins, and bob. They have the password secondPassword and no stable ID.
func startStoredDirectory(t *testing.T) (document string) {
	t.Helper()
	server := ldaptest.Start(t)
	server.Add(t, "dn: o=example\nobjectClass: organization\n\ndn: cn=sojourn,o=example\nuserPassword: s3cret\n")
	for _, name := range []string{"ann", "bob"} {
		server.Add(t, fmt.Sprintf("dn: uid=%s,o=example\nobjectClass: inetOrgPerson\nuid: %[1]s\nuserPassword: %s\n", name, secondPassword))
	}
	server.Set("uid=ann,o=example", "memberOf", "cn=admins,o=example")
	return `{"servers":["ldap://` + server.Addr + `"],"plaintext":true,"baseDN":"o=example","bindDN":"cn=sojourn,o=example"%s}`
}

func TestStoredDirectoryReplacesTheUsersWithoutARestart(t *testing.T) {
	t.Parallel()
	document := startStoredDirectory(t)
	s := newTestServer(t)
	embedded := []string{s.addRealmAdmin("ann")(""), s.token()}
	expectEnded := func(tokens []string) {
		t.Helper()
		if status := s.listUsersStatus(alphaPath, tokens[0]); status == http.StatusOK {
			t.Error("the session of the other store's ann has a role")
		}
		eventually(t, "the former users' sessions end", func() bool { return !s.valid(tokens[0]) && !s.valid(tokens[1]) })
	}
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+directoryPath, fmt.Sprintf(document, bindPassword)))
	expectEnded(embedded)
	s.expect(s.loginAs("", "ann", firstPassword), http.StatusUnauthorized)
	inLDAP := []string{s.requireOK(s.loginAs("", "ann", secondPassword)).field(t, "tokenId"), s.requireOK(s.loginAs("", "bob", secondPassword)).field(t, "tokenId")}

	first, _ := s.directories.find(alphaRealm)
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+directoryPath, fmt.Sprintf(document, `,"filter":"(uid=ann)"`)))
	eventually(t, "the old connections are closed", func() bool {
		_, err := first.Lookup(t.Context(), alphaRealm, "ann")
		return errors.Is(err, identity.ErrUnavailable)
	})
	eventually(t, "the session of the excluded user ends", func() bool { return !s.valid(inLDAP[1]) })
	s.requireOK(s.loginAs("", "ann", secondPassword))
	s.expect(s.loginAs("", "bob", secondPassword), http.StatusUnauthorized)

	s.requireOK(s.asOperator(http.MethodDelete, alphaPath+directoryPath, ""))
	expectEnded(inLDAP)
	s.requireOK(s.loginAs("", "ann", firstPassword))
}

func TestInvalidStoredDirectoryAdmitsNobody(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	d := realm.Document{Kind: realm.KindLDAPDirectory, Realm: alphaRealm, ID: realm.DocumentDefault, Body: []byte("{}")}
	if _, _, err := s.store.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	s.expect(s.login(), http.StatusServiceUnavailable)
}

func TestConfigurationFileOverridesTheStoredDirectory(t *testing.T) {
	t.Parallel()
	document := startStoredDirectory(t)
	s := newTestServer(t, func(c *config.Config) {
		c.LDAP = []config.LDAP{directoryServer(t, 0)}
		c.LDAP[0].Realm = "/alpha"
	})
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+directoryPath, fmt.Sprintf(document, bindPassword)))
	s.expect(s.addUser("cleo", firstPassword), http.StatusConflict, s.config.LDAP[0].Servers[0])
	s.expect(s.asOperator(http.MethodGet, "/global-config/sojourn/setup", ""), http.StatusOK, `"ldapRealms":["/alpha"]`)
}

func TestBindPasswordGoesOnlyToItsServers(t *testing.T) {
	t.Parallel()
	document := startStoredDirectory(t)
	s := newTestServer(t)
	withoutPassword := fmt.Sprintf(document, "")
	s.expect(s.asOperator(http.MethodPut, alphaPath+directoryPath, withoutPassword), http.StatusBadRequest, "is required with a bind DN")
	s.expect(s.asOperator(http.MethodPost, alphaPath+directoryPath+"?_action=test", fmt.Sprintf(document, `,"password":"wrong"`)), http.StatusOK, `"responds":false`, "check bindDN and password\"")
	responses := []apiResponse{s.asOperator(http.MethodPut, alphaPath+directoryPath, fmt.Sprintf(document, bindPassword))}
	for _, path := range []string{alphaPath + directoryPath, configurationPath + "?includeSecrets=true", "/realm-config/sojourn/changes"} {
		responses = append(responses, s.asOperator(http.MethodGet, path, ""))
	}
	for _, a := range responses {
		if strings.Contains(s.requireOK(a).text, "s3cret") || !strings.Contains(a.text, "cn=sojourn") {
			t.Errorf("a response has the password, or lacks the directory: %s", a.text)
		}
	}
	s.expect(s.asOperator(http.MethodPost, alphaPath+directoryPath+"?_action=test&user=ann", withoutPassword), http.StatusOK, `"responds":true`, "with the entry uid=ann,o=example")
	for from, to := range map[string]string{`["ldap`: `["ldap://127.0.0.1:1","ldap`, "cn=sojourn": "cn=other", `"plaintext"`: `"startTLS"`} {
		changed := strings.Replace(withoutPassword, from, to, 1)
		s.expect(s.asOperator(http.MethodPut, alphaPath+directoryPath, changed), http.StatusBadRequest, "required again")
		s.expect(s.asOperator(http.MethodPost, alphaPath+directoryPath+"?_action=test", changed), http.StatusBadRequest, "required again")
	}
}

func TestOnlyTopLevelAdministratorsSeeADirectory(t *testing.T) {
	t.Parallel()
	document := fmt.Sprintf(startStoredDirectory(t), bindPassword)
	s := newTestServer(t)
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+directoryPath, document))
	s.set(realm.DocumentSojourn, `{"roles":{"administrators":["cn=admins,o=example"]}}`)
	s.putService(alphaPath, "administrator")
	for _, caller := range [][]string{
		{"iPlanetDirectoryPro", s.requireOK(s.loginAs("", "ann", secondPassword)).field(t, "tokenId")},
		{"Authorization", "Bearer " + s.serviceToken("/alpha", adminScope)},
	} {
		for _, request := range [][3]string{
			{http.MethodGet, directoryPath},
			{http.MethodGet, "/realm-config/ldapDirectories?_queryFilter=true"},
			{http.MethodDelete, directoryPath},
			{http.MethodPut, directoryPath, document},
			{http.MethodPost, directoryPath + "?_action=test", document},
			{http.MethodPost, configurationPath + "?_action=apply&dryRun=true", `{"documents":[{"kind":"ldapDirectory","realm":"/alpha","id":"default","body":` + document + `}]}`},
		} {
			s.expect(s.do(request[0], alphaPath+request[1], request[2], caller...), http.StatusForbidden, "top-level realm")
		}
		for _, a := range []apiResponse{
			s.do(http.MethodGet, alphaPath+configurationPath, "", caller...),
			s.do(http.MethodGet, alphaPath+"/realm-config/sojourn/changes", "", caller...),
			s.do(http.MethodPost, alphaPath+configurationPath+"?_action=apply&prune=true&dryRun=true", `{"realms":["/alpha"]}`, caller...),
		} {
			if strings.Contains(s.requireOK(a).text, "ldapDirectory") {
				t.Errorf("a response has the directory: %.2000s", a.text)
			}
		}
	}
}

func TestTopLevelDirectoryLeavesAnAdministrator(t *testing.T) {
	t.Parallel()
	document := fmt.Sprintf(startStoredDirectory(t), bindPassword)
	s := newTestServer(t)
	s.requireOK(s.asOperator(http.MethodPut, "/users/chief", `{"userpassword":"`+firstPassword+`","_admin":true}`))
	caller := []string{"iPlanetDirectoryPro", s.requireOK(s.loginToRoot("chief", firstPassword)).field(t, "tokenId")}
	const refused = http.StatusUnprocessableEntity
	s.expect(s.do(http.MethodPut, directoryPath, document, caller...), refused, `no unique user \"chief\"`)
	s.expect(s.do(http.MethodPost, configurationPath+"?_action=apply", `{"documents":[{"kind":"ldapDirectory","realm":"/","id":"default","body":`+document+`}]}`, caller...), refused, "without an administrator")
	s.expect(s.do(http.MethodPut, directoryPath+"?administrator=ann", document, caller...), refused, "roles.administrators")
	s.requireOK(s.asOperator(http.MethodPatch, "/realm-config/services/sojourn", `{"roles":{"administrators":["cn=admins,o=example"]}}`))
	s.requireOK(s.do(http.MethodPut, directoryPath+"?administrator=ann", document, caller...))

	caller[1] = s.requireOK(s.loginToRoot("ann", secondPassword)).field(t, "tokenId")
	s.expect(s.do(http.MethodPut, directoryPath, strings.Replace(document, "{", `{"filter":"(uid=bob)",`, 1), caller...), refused, "no unique user")
	s.expect(s.do(http.MethodDelete, directoryPath, "", caller...), refused, "the embedded store has no")
	s.requireOK(s.do(http.MethodDelete, directoryPath+"?administrator=chief", "", caller...))
}
