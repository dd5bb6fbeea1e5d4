package amexport_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"sojourn/internal/amexport"
)

const nodeID = "11111111-2222-4333-8444-555555555555"

func amster(realm, typ, data string) string {
	return fmt.Sprintf(`{"metadata":{"realm":%s,"entityType":%q,"entityId":"x"},"data":%s}`, realm, typ, data)
}

func entry(service, dn, subtype, data string) string {
	return fmt.Sprintf(`{"metadata":{"realm":"/","entityType":%q,"uid":"%s,ou=1.0,ou=services","sunServiceID":%q},"data":%s}`, service, dn, subtype, data)
}

const inRealm = "ou=default,ou=OrganizationConfig"

// samples holds files of each format, with "REALM KIND ID" for each of their objects. The realm @ is global.
var samples = map[string]struct{ text, want string }{
	"realms/root-shop/Authentication.json":  {amster(`"/shop"`, "Authentication", `{"_id":""}`), "/shop settings authentication"},
	"realms/root-shop/OAuth2Clients/a.json": {amster(`"/shop"`, "OAuth2Clients", `{"_id":"`+nodeID+`"}`), "/shop client " + nodeID},
	"realms/root-shop/LdapModule/a.json":    {amster(`"/shop"`, "LdapModule", `{"_id":"LDAP","_type":{"_id":"ldap"}}`), "/shop authModule LDAP"},
	"realms/root-shop/Groups/a.json":        {amster(`"/shop"`, "OAuth2ClientAgentGroups", `{"_id":"g","coreOAuth2ClientConfig":{}}`), "/shop other g"},
	"realms/root-shop/PageNode/a.json":      {amster(`"/shop"`, "PageNode", `{"_id":"`+nodeID+`"}`), "/shop node " + nodeID},
	"global/Session.json":                   {amster("null", "Session", `{"_id":""}`), "@ settings session"},
	"global/Realms/a.json":                  {amster("null", "Realms", `{"parentPath":"/a","name":"b"}`), "@ realm /a/b"},

	"fbc/auth.json":     {entry("iPlanetAMAuthService", inRealm, "", `{"_id":"default","core":{}}`), "/ settings authentication"},
	"fbc/global.json":   {entry("iPlanetAMAuthService", "ou=default,ou=GlobalConfig", "", `{"_id":"default","a":1}`), "@ other iPlanetAMAuthService"},
	"fbc/module.json":   {entry("sunAMAuthDataStoreService", inRealm, "", `{"_id":"default"}`), "/ authModule DataStore"},
	"fbc/client.json":   {entry("AgentService", "ou=app,"+inRealm, "OAuth2Client", `{"_id":"default/app"}`), "/ client app"},
	"fbc/agent.json":    {entry("AgentService", "ou=web,"+inRealm, "WebAgent", `{"_id":"default/web"}`), "/ agent web"},
	"fbc/defaults.json": {entry("PageNode", inRealm, "", `{"_id":"default"}`), "/ other PageNode"},
	"fbc/chain.json": {entry("iPlanetAMAuthConfiguration", "ou=two,ou=Configurations,"+inRealm, "NamedConfiguration",
		`{"_id":"default/Configurations/two","authChainConfiguration":"<AttributeValuePair><Value>LDAP SUFFICIENT a=b</Value></AttributeValuePair>"}`), "/ authChain two"},

	"all.json": {
		`{"meta":{},"global":{"idm":{"emailTemplate/a":{},"selfservice.terms":{"active":"1","versions":[]}}},"realm":{"root-a":{
		"trees":{"Login":{}},"policy":{"p":7},"saml":{"hosted":{"idp":{}},"metadata":{"idp":[]}},"novelty":{"n":{}},
		"service":{"session":{},"SocialIdentityProviders":{"nextDescendents":[{"_id":"google","clientId":"c","_type":{"_id":"googleConfig"}}]}}}}}`,
		"@ other emailTemplate/a; @ terms and conditions selfservice.terms; root-a other n; root-a policy p; root-a other idp; " +
			"root-a identityProvider google; root-a other SocialIdentityProviders; root-a settings session; root-a journey Login",
	},
	"realm/root-a/application/a.json": {`{"application":{"app":{"coreOAuth2ClientConfig":{}},"crm":{}}}`, "root-a client app; root-a other crm"},

	"realms/a/realm-config/authentication.json": {`{"core":{},"accountlockout":{},"trees":{}}`, "a settings authentication"},
	"realms/a/services/validation.json":         {`{"_id":"","_type":{"_id":"validation"}}`, "a settings validation"},
	"realms/a/journeys/Groups/Groups.json":      {`{"_id":"Groups","entryNodeId":"x"}`, "a tree Groups"},
	"realms/global/sets/s.json":                 {`{"name":"s","applicationType":"t","resourceTypeUuids":[]}`, "global policySet s"},
	"query.json":                                {`{"result":[{"_id":"c","authChainConfiguration":[]}],"resultCount":1}`, " authChain c"},
	"realms/a/oauth-oidc.json":                  {`{"coreOAuth2Config":{}}`, "a settings oauth-oidc"},
	"realms/a/datastore.json":                   {`{"result":[{"_id":"DataStore","authenticationLevel":0}]}`, "a authModule DataStore"},
	"package.json":                              {`{"name":"tools"}`, " other package.json"},
	"utf16.json":                                {"\xff\xfe[\x001\x00]\x00", " other utf16.json"},
}

func TestObjects(t *testing.T) {
	for name, sample := range samples {
		dir := amexport.Dir{FS: fstest.MapFS{name: {Data: []byte(sample.text)}}, MaxFileBytes: amexport.MaxFileBytes}
		objects, err := dir.Objects([]string{name})
		var got []string
		for _, o := range objects {
			if o.IsGlobal {
				o.Realm = "@"
			}
			if (o.Err != nil) != (o.ID == "p") {
				t.Errorf("%s: %s has the error %v", name, o.ID, o.Err)
			}
			if want := `[{"module":"LDAP","criteria":"SUFFICIENT","options":{"a":"b"}}]`; o.ID == "two" && !strings.Contains(string(o.Body), want) {
				t.Errorf("the chain is %s", o.Body)
			}
			got = append(got, fmt.Sprintf("%s %s %s", o.Realm, o.Kind, o.ID))
		}
		if err != nil || strings.Join(got, "; ") != sample.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, sample.want)
		}
	}
}

func zipOf(t testing.TB, name string, content []byte) []byte {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	file, err := w.Create(name)
	if err == nil {
		_, err = file.Write(content)
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
}

func TestLimits(t *testing.T) {
	if _, err := amexport.OpenZip(zipOf(t, "a.json", make([]byte, 2<<20)), 1<<20); err == nil || !strings.Contains(err.Error(), "more than 1 MiB") {
		t.Errorf("an archive that expands too much: %v", err)
	}
	if _, err := amexport.OpenZip(zipOf(t, strings.Repeat("a/", 1000)+"a.json", nil), 1<<20); err == nil {
		t.Error("an archive with deep directories was opened")
	}
	files, err := amexport.OpenZip(zipOf(t, `realms\a\b.json`, []byte("{}")), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	if names, err := (&amexport.Dir{FS: files}).List(); err != nil || !slices.Equal(names, []string{"realms/a/b.json"}) {
		t.Errorf("an archive from Windows has %q, %v", names, err)
	}
	dir := amexport.Dir{FS: fstest.MapFS{"a.js": {Data: make([]byte, amexport.MaxFileBytes)}}, MaxFileBytes: amexport.MaxFileBytes}
	for range amexport.MaxBytes/amexport.MaxFileBytes + 1 {
		_, err = dir.ReadRaw("a.js")
	}
	if !errors.Is(err, amexport.ErrTooLarge) {
		t.Errorf("files that exceed the total size: %v", err)
	}
}

// FuzzObjects reads its input as a file and as an archive.
func FuzzObjects(f *testing.F) {
	for _, sample := range samples {
		f.Add([]byte(sample.text))
	}
	f.Add(zipOf(f, "a/b.json", []byte(samples["all.json"].text)))
	f.Fuzz(func(t *testing.T, data []byte) {
		dir := amexport.Dir{FS: fstest.MapFS{"a.json": {Data: data}}, MaxFileBytes: 1 << 20}
		if files, err := amexport.OpenZip(data, 1<<20); err == nil {
			dir.FS = files
		}
		names, _ := dir.List()
		objects, _ := dir.Objects(names)
		for _, o := range objects {
			if o.Kind == "" || o.File == "" {
				t.Errorf("an object lacks its kind or file: %+v", o)
			}
		}
	})
}
