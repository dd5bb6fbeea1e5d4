package userfile

import (
	"reflect"
	"testing"
)

func TestIDsAndUnverifiedAddresses(t *testing.T) {
	id, mail := map[string][]string{"entryUUID": {"a-1"}}, []string{"ann@example.com"}
	for text, want := range map[string]struct {
		attributes  map[string][]string
		directoryID string
	}{
		`{"name":"ann","attributes":{"entryUUID":["a-1"]}}`: {id, ""},
		"userName,entryuuid\nann,a-1\n":                     {id, ""},
		"dn: uid=ann\nuid: ann\nentryUUID: A-1\n":           {map[string][]string{"uid": {"ann"}}, "a-1"},
		`{"username":"ann","emailVerified":false,"email":"ann@example.com"}`: {
			map[string][]string{"mail": mail, "sojournUnverifiedMail": mail}, "",
		},
		`{"username":"ann","email":"ann@example.com","email_verified":true}`: {map[string][]string{"mail": mail, "sojournUnverifiedMail": {}}, ""},
	} {
		users := readAllUsers(t, text)
		if len(users) != 1 || !reflect.DeepEqual(users[0].Attributes, want.attributes) || users[0].SourceID != want.directoryID {
			t.Errorf("%q is read as %+v", text, users)
		}
	}
}
