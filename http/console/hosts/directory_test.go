package hosts_test

import (
	"context"
	"net/http"
	"net/url"
	"testing"

	"sojourn/http/api/admin"
	"sojourn/http/api/apitest"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

type directories struct {
	admin.Directories

	result wire.LDAPTest
}

func (d *directories) Test(context.Context, realm.Document, string) (wire.LDAPTest, error) {
	return d.result, nil
}

func TestDirectoryIsSavedOnlyIfAServerResponds(t *testing.T) {
	tester := &directories{result: wire.LDAPTest{Findings: []wire.LDAPFinding{{Verdict: "fault", Text: "<refused>"}}}}
	s, b := newServer(t, func(c *apitest.Config) { c.Admin.Directories = tester })
	const form = "/directory/edit?realm=/alpha&type=active-directory"
	fields := url.Values{"servers": {"ldaps://a\nldaps://b"}, "baseDN": {"o=a"}, "bindDN": {"cn=a"}, "password": {" b "}, "writable": {"mail, sn"}}
	b.Get(form).Submit("Save", fields).Expect(http.StatusBadRequest, "no server responds", "<refused>")
	tester.result = wire.LDAPTest{Responds: true}
	b.Get(form).Submit("Test", fields).Expect(http.StatusOK, "has passed")
	b.Get(form).Submit("Save", fields).Expect(http.StatusBadRequest, "Check this box")
	expectStored(t, s, realm.KindLDAPDirectory, "/alpha", "")
	fields.Set("replacesUsers", "true")
	b.Get(form).Submit("Save", fields).Expect(http.StatusOK, "was saved")
	b.Get(form).Submit("Save", nil).Expect(http.StatusOK, "was saved")
	expectStored(t, s, realm.KindLDAPDirectory, "/alpha", `{"type":"active-directory","servers":["ldaps://a","ldaps://b"],"bindDN":"cn=a","password":" b ","baseDN":"o=a",`+
		`"loginAttributes":["mail"],"nestedGroups":"auto","groupNames":"short","writable":["mail","sn"]}`)
	b.Get("/directory/remove?realm=/alpha").Submit("Remove directory", nil).Expect(http.StatusOK, "was removed")
	expectStored(t, s, realm.KindLDAPDirectory, "/alpha", "")
}

func TestDirectoryOfTheConfigurationFileIsReadOnly(t *testing.T) {
	_, b := newServer(t, func(c *apitest.Config) {
		c.Ops.Setup = func(context.Context) (wire.Setup, error) {
			return wire.Setup{InFile: wire.SetupInFile{LDAPRealms: []string{"/alpha"}}}, nil
		}
	})
	b.Get("/directory?realm=/alpha").Expect(http.StatusOK, "configuration file sets")
	b.Get("/directory").Expect(http.StatusOK, "Connect Active Directory")
}
