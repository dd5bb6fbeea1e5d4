package users_test

import (
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// Importing the export of one realm into another realm creates the same users.
func TestExportImportRoundTrip(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	const cheap = "$2b$04$j8Qp2NF7euw7lXorOZafQezPhKHwqyRWcGw.67sOsl4NnIt5FqMhO"
	r := apitest.New(t)
	was := map[string]identity.Identity{}
	for n := range 2500 { // several pages
		i := identity.Identity{Realm: realm.Root, Name: fmt.Sprintf("User%04d", n), Hash: cheap, Status: identity.Active, Attributes: map[string][]string{"mail": {"a@example.com", "<b>\u2028"}}}
		switch n {
		case 0:
			i.Admin = true
		case 1:
			i.Attributes = map[string][]string{"pwdReset": {"TRUE"}, "sojournRole": {"support"}, "oathDeviceProfiles": {`{"uuid":"a","sharedSecret":"00"}`}, "kbaInfo": {`{"answer":"Rex"}`}}
		case 2:
			i.Hash, i.Status = "", identity.Inactive
		}
		if n%2 == 1 { // the others are accounts of release 0.1.0, whose IDs are derived
			i = i.WithID(fmt.Sprint("id-", n), r.Now)
		}
		was[identity.Key(i.Name)] = i
	}
	r.Users.All[realm.Root] = was
	operator := apitest.Bearer(apitest.OperatorToken)
	w := r.Do(apitest.Request{Path: "/users?_action=export", Header: operator})
	lines := strings.Split(strings.TrimSuffix(w.Body.String(), "\n"), "\n")
	if w.Code != 200 || w.Header().Get("Content-Type") != "application/x-ndjson" || len(lines) != len(was) || !strings.Contains(lines[2499], "User2499") {
		t.Fatalf("%d %v: %d lines, the last %s", w.Code, w.Header(), len(lines), lines[len(lines)-1])
	}
	r.Do(apitest.Request{Path: "/realms/root/realms/alpha/users?_action=import", Body: w.Body.String(), Header: operator})
	for key, want := range was {
		got := r.Users.All["/alpha"][key]
		if want.Admin {
			want.Admin, want.RealmAdmin = false, true
		}
		want = want.WithID(want.StableID(), r.Now)
		want.Realm = "/alpha"
		if want.Hash != "" {
			want.ImportedHash = users.FingerprintKey(nil).Fingerprint(want.Hash)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s is %+v, was %+v", key, got, want)
		}
	}

	plain := r.Do(apitest.Request{Path: "/users?_action=export&secrets=false", Header: operator}).Body.String()
	if strings.Contains(plain, "_hash") || strings.Contains(plain, "sharedSecret") || strings.Contains(plain, "Rex") || strings.Count(plain, "\n") != len(was) {
		t.Errorf("without secrets: %.300s", plain)
	}
	if want := []realm.Name{realm.Root, realm.Root}; !slices.Equal(r.Users.Exports, want) {
		t.Errorf("recorded the exports %v, want two of the root realm", r.Users.Exports)
	}
}

// Only administrators of the realm may export, because an export contains password hashes. The export lists the
// attributes that it omits because an import would not accept them.
func TestExportRequiresAdminAndListsOmissions(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/alpha", "bjensen")
	who := r.Users.All["/alpha"]
	if who == nil {
		who = map[string]identity.Identity{}
		r.Users.All["/alpha"] = who
	}
	const path = "/realms/root/realms/alpha/users?_action=export"
	for _, role := range []string{"", "reader", "support"} {
		who["bjensen"] = identity.Identity{Realm: "/alpha", Name: "bjensen", Attributes: map[string][]string{"sojournRole": {role}}}
		if w := r.Do(apitest.Request{Path: path, Cookie: token}); w.Code != 403 || len(r.Users.Exports) > 0 {
			t.Errorf("role %q: %d %s", role, w.Code, w.Body)
		}
	}
	who["bjensen"] = identity.Identity{Realm: "/alpha", Name: "bjensen", RealmAdmin: true, Attributes: map[string][]string{"objectClass": {"x"}, "_x": {"y"}}}
	r.Expect("an administrator", apitest.Request{Path: path, Cookie: token}, 200, `{"_admin":true,"_left":["_x","objectClass"],"entryUUID":["d5c7d9be-9ce8-5a03-a8f0-ba0a2c9761e6"],"inetUserStatus":"Active","username":"bjensen"}`+"\n")
	if w := r.Do(apitest.Request{Path: "/users?_action=export", Cookie: token}); w.Code != 403 {
		t.Errorf("exporting the parent realm: got status %d, want 403", w.Code)
	}
}

func TestExportEndsWithItsAuthorsRole(t *testing.T) {
	all := map[string]identity.Identity{"ann": {Realm: "/alpha", Name: "ann", RealmAdmin: true}}
	for n := range 200 { // more than the first page
		all[fmt.Sprint("user", n)] = identity.Identity{Realm: "/alpha", Name: fmt.Sprint("user", n)}
	}
	f := apitest.New(t, func(c *apitest.Config) {
		c.Users.Exported = func(string, string, realm.Name, bool) { all["ann"] = identity.Identity{Realm: "/alpha", Name: "ann"} }
	})
	f.Users.All["/alpha"] = all
	token, _ := f.Login("/alpha", "ann")
	defer func() {
		if reason, _ := recover().(error); !errors.Is(reason, http.ErrAbortHandler) {
			t.Errorf("the export was not aborted: %v", reason)
		}
	}()
	f.Do(apitest.Request{Path: "/realms/root/realms/alpha/users?_action=export", Cookie: token})
}
