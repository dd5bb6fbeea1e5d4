package admin_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/http/api/admin"
	"sojourn/http/api/apitest"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// cut wraps the user store. Together with cutDocuments, it allows left more writes and fails all later ones.
type cut struct {
	admin.Users

	mu   sync.Mutex
	left int
}

var errCut = errors.New("the member was killed")

func (c *cut) write() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left--; c.left < 0 {
		return errCut
	}
	return nil
}

func (c *cut) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	if err := c.write(); err != nil {
		return identity.Identity{}, err
	}
	return c.Users.Commit(ctx, w)
}

type cutDocuments struct {
	config.Store

	cut *cut
}

func (d cutDocuments) Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	if err := d.cut.write(); err != nil {
		return record.OperationResult{}, err
	}
	return d.Store.Commit(ctx, tx)
}

// restoreFixture is a test fixture with a backup, and with realms that have changed since the backup was taken.
type restoreFixture struct {
	*apitest.Fixture

	backup *apitest.Backup
	cut    *cut
}

func document(kind realm.DocumentKind, in realm.Name, id, body string) realm.Document {
	return realm.Document{Kind: kind, Realm: in, ID: id, Body: []byte(body)}
}

func newRestoreFixture(t *testing.T, options ...func(*apitest.Config)) *restoreFixture {
	t.Helper()
	s := &restoreFixture{backup: &apitest.Backup{Documents: []realm.Document{
		document(realm.KindNode, "/alpha", "n", `{"a":1}`),
		document(realm.KindRealm, "/", "/alpha", `{"aliases":["customers"]}`), document(realm.KindRealm, "/", "/alpha/eu", `{}`), document(realm.KindRealm, "/", "/beta", `{}`),
		document(realm.KindSettings, "/alpha", "gone", `{}`), document(realm.KindSettings, "/alpha", "same", `{}`), document(realm.KindSettings, "/beta", "x", `{"of":"then"}`),
		document(realm.KindKeys, "/", "k", `{}`),
	}}, cut: &cut{left: 1 << 30}}
	s.Fixture = apitest.New(t, func(c *apitest.Config) {
		s.cut.Users = c.Admin.Users
		c.Admin.Users = s.cut
		c.Admin.Archive = s.backup
		c.Admin.Service.History.Store = cutDocuments{Store: c.Admin.Service.History.Store, cut: s.cut}
		for _, apply := range options {
			apply(c)
		}
	})
	user := func(in realm.Name, name string, hash identity.Hash) identity.Identity {
		return identity.Identity{Realm: in, Name: name, Hash: hash, Attributes: map[string][]string{"mail": {name}}}
	}
	for _, in := range []realm.Name{"/beta", "/alpha"} { // the store orders keys by length first
		s.Users.All[in] = map[string]identity.Identity{}
		for n := range 1100 { // more than two pages
			who := user(in, fmt.Sprintf("User%04d", n), "then")
			s.backup.Users = append(s.backup.Users, who)
			switch n % 100 {
			case 7: // deleted
				continue
			case 8:
				who.Hash = "now"
			case 9:
				who.Attributes = map[string][]string{"mail": {"now"}}
			}
			who.LoginCount = n // changed by logins, which a restore must ignore
			s.Users.All[in][identity.Key(who.Name)] = who
		}
		for _, name := range []string{"a", "user0500x", "z"} { // created after the backup
			s.Users.All[in][name] = user(in, name, "now")
		}
	}
	s.Users.All["/alpha/new"] = map[string]identity.Identity{"x": user("/alpha/new", "x", "now")}
	for _, d := range []realm.Document{
		document(realm.KindRealm, "/", "/alpha", `{"aliases":[]}`), document(realm.KindRealm, "/", "/alpha/new", `{}`), document(realm.KindRealm, "/", "/beta", `{}`),
		document(realm.KindNode, "/alpha", "n", `{"a":2}`), document(realm.KindTree, "/alpha", "came", `{}`), document(realm.KindVersion, "/alpha", "v", `{}`),
		document(realm.KindSettings, "/alpha", "same", `{}`), document(realm.KindSettings, "/beta", "x", `{"of":"now"}`), document(realm.KindTree, "/alpha/new", "t", `{}`),
	} {
		s.Docs.All[apitest.DocumentKey{Kind: d.Kind, Realm: d.Realm, ID: d.ID}] = d
	}
	return s
}

func (f *restoreFixture) restore(query string) (status int, body string) {
	w := f.Do(apitest.Request{Path: "/global-config/sojourn/backup?_action=restoreRealm&" + query, Header: apitest.Bearer(apitest.OperatorToken), Body: "x"})
	return w.Code, w.Body.String()
}

func isHistory(key apitest.DocumentKey) bool {
	return key.Kind == realm.KindChange || key.Kind == journeyhistory.Kind
}

// bodies returns the bodies of all stored documents but the history, by key.
func (f *restoreFixture) bodies() map[string]string {
	all := map[string]string{}
	for key, d := range f.Docs.All {
		if !isHistory(key) {
			all[fmt.Sprint(key)] = string(d.Body)
		}
	}
	return all
}

const restoredCounts = `"realms":{"back":1,"changed":1,"gone":1},"users":{"back":11,"changed":22,"gone":4},"documents":{"back":1,"changed":1,"gone":1}}`

// checkRestored checks that /alpha was restored and that nothing else has changed.
func (f *restoreFixture) checkRestored(t *testing.T, beta map[string]identity.Identity) {
	t.Helper()
	for _, was := range f.backup.Users {
		if was.Realm != "/alpha" {
			continue
		}
		is := f.Users.All["/alpha"][identity.Key(was.Name)]
		if is.Hash != was.Hash || !reflect.DeepEqual(is.Profile(), was.Attributes) || is.Status != was.Status {
			t.Fatalf("%s is %+v", was.Name, is)
		}
		changed := strings.HasSuffix(was.Name, "08") || strings.HasSuffix(was.Name, "09") // the password, the email address
		if revoked := is.Revocation().RevokesToken(time.Time{}); revoked != changed {
			t.Fatalf("%s has the revocation marker %+v", was.Name, is.Revocation())
		}
	}
	if len(f.Users.All["/alpha"]) != 1100 || len(f.Users.All["/alpha/new"]) > 0 || !reflect.DeepEqual(f.Users.All["/beta"], beta) {
		t.Errorf("/alpha has %d users and /alpha/new has %d, want 1100 and 0; or the users of /beta changed", len(f.Users.All["/alpha"]), len(f.Users.All["/alpha/new"]))
	}
	want := map[string]string{
		"{realm / /alpha}": `{"aliases":["customers"]}`, "{realm / /alpha/eu}": `{}`, "{realm / /beta}": `{}`, "{node /alpha n}": `{"a":1}`,
		"{version /alpha v}": `{}`, "{settings /alpha gone}": `{}`, "{settings /alpha same}": `{}`, "{settings /beta x}": `{"of":"now"}`,
	}
	if got := f.bodies(); !maps.Equal(got, want) {
		t.Errorf("documents %v", got)
	}
}

func TestRestoreRealm(t *testing.T) {
	s := newRestoreFixture(t)
	_, same := s.Login("/alpha", "User0000")
	_, mail := s.Login("/alpha", "user0009")
	s.Login("/alpha", "user0008")
	s.Login("/alpha", "user0500x")
	_, other := s.Login("/beta", "user0008")
	beta, before := maps.Clone(s.Users.All["/beta"]), s.bodies()
	if status, body := s.restore("realm=/alpha"); status != 200 || !strings.HasSuffix(body, `"done":false,`+restoredCounts) || !maps.Equal(s.bodies(), before) || len(s.Store.All) != 5 {
		t.Fatalf("dry run: %d %s", status, body)
	}
	if status, body := s.restore("realm=/alpha&yes=true"); status != 200 || !strings.HasSuffix(body, `"done":true,`+restoredCounts) {
		t.Fatalf("%d %s", status, body)
	}
	s.checkRestored(t, beta)
	if got, want := slices.Collect(maps.Keys(s.Store.All)), []session.ID{same.ID, mail.ID, other.ID}; len(got) != 3 || slices.ContainsFunc(want, func(id session.ID) bool { return !slices.Contains(got, id) }) {
		t.Errorf("%d sessions are left, want exactly the 3 that the restore must not end", len(got))
	}
	if status, body := s.restore("realm=/alpha&yes=true"); status != 200 || strings.Count(body, `{"back":0,"changed":0,"gone":0}`) != 3 {
		t.Errorf("again: %d %s", status, body)
	}
}

// A restore that is interrupted at any write is completed by the next restore, which also ends the sessions that
// must end.
func TestRestoreRealmAfterAnInterruption(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	for writes := 0; writes < 45; writes += 2 {
		s := newRestoreFixture(t)
		s.Login("/alpha", "user0008")
		beta := maps.Clone(s.Users.All["/beta"])
		s.cut.left = writes
		status, _ := s.restore("realm=/alpha&yes=true")
		s.cut.left = 1 << 30
		if again, body := s.restore("realm=/alpha&yes=true"); again != 200 {
			t.Fatalf("restore after an interruption at %d writes (status %d): %d %s", writes, status, again, body)
		}
		s.checkRestored(t, beta)
		if len(s.Store.All) > 0 {
			t.Errorf("interrupted after %d writes: a session that should have ended remains", writes)
		}
		if status == 200 && writes < 36 {
			t.Fatalf("the restore finished within %d writes, so nothing was interrupted", writes)
		}
	}
}

func TestRestoreGivesOnlyDeletedRealmsNewKeys(t *testing.T) {
	s := newRestoreFixture(t, func(c *apitest.Config) {
		c.Admin.InitialKeys = func(name realm.Name) []realm.DocumentWrite {
			return []realm.DocumentWrite{{Document: document(realm.KindRealmKeys, name, "k", `{}`)}}
		}
	})
	s.cut.left = 1 // the declaration
	s.restore("realm=/alpha&yes=true")
	if got := s.bodies(); got["{realm-keys /alpha/eu k}"] == "" || got["{realm-keys /alpha k}"] != "" {
		t.Errorf("want keys only for /alpha/eu: %v", got)
	}
}

// A registration that is also in the backup is left as it is, because its expiry moves forward with each use.
func TestRestoreBringsBackRegisteredClients(t *testing.T) {
	const valid = `{"expires":"2100-01-01T00:00:00Z"}`
	const renewed = `{"expires":"2101-01-01T00:00:00Z"}`
	f := newRestoreFixture(t)
	cases := []struct {
		realm                      realm.Name
		id, inBackup, stored, want string
	}{
		{realm: "/alpha/eu", id: "dcr-of-deleted-realm", inBackup: valid, want: valid},
		{realm: "/alpha", id: "dcr-removed", inBackup: valid, want: valid},
		{realm: "/alpha", id: "dcr-renewed", inBackup: valid, stored: renewed, want: renewed},
		{realm: "/alpha", id: "dcr-new", stored: valid},
		{realm: "/beta", id: "dcr-of-other-realm", inBackup: valid},
	}
	for _, c := range cases {
		if c.inBackup != "" {
			f.backup.Documents = append(f.backup.Documents, document(realm.KindRegistration, c.realm, c.id, c.inBackup))
		}
		if c.stored != "" {
			f.Docs.All[apitest.DocumentKey{Kind: realm.KindRegistration, Realm: c.realm, ID: c.id}] = document(realm.KindRegistration, c.realm, c.id, c.stored)
		}
	}
	if status, body := f.restore("realm=/alpha&yes=true"); status != 200 {
		t.Fatalf("status %d: %s", status, body)
	}
	for _, c := range cases {
		if got := f.Docs.All[apitest.DocumentKey{Kind: realm.KindRegistration, Realm: c.realm, ID: c.id}]; string(got.Body) != c.want {
			t.Errorf("%s: got %q, want %q", c.id, got.Body, c.want)
		}
	}
}

func TestRestoreOneUser(t *testing.T) {
	s := newRestoreFixture(t)
	before := s.bodies()
	for _, name := range []string{"USER0007", "user0008"} {
		if status, body := s.restore("realm=/alpha&yes=true&user=" + name); status != 200 || !strings.Contains(body, `"gone":0}`) || s.Users.All["/alpha"][identity.Key(name)].Hash != "then" {
			t.Errorf("%s: %d %s", name, status, body)
		}
	}
	if s.Users.All["/alpha"]["user0108"].Hash != "now" || s.Users.All["/beta"]["user0008"].Hash != "now" || len(s.Users.All["/alpha"]) != 1093 || !maps.Equal(s.bodies(), before) {
		t.Error("restoring single users changed other users or documents")
	}
	if status, body := s.restore("realm=/alpha&yes=true&user=z"); status != 409 || !strings.Contains(body, "has no user z") {
		t.Errorf("%d %s", status, body)
	}
}

func TestRestoreRealmRefuses(t *testing.T) {
	for name, tc := range map[string]struct {
		query  string
		edit   func(*restoreFixture)
		status int
		says   string
	}{
		"no realm":      {"yes=true", nil, 400, "must be a realm path"},
		"an empty name": {"realm=&yes=true", nil, 400, "must be a realm path"},
		"not in it":     {"realm=/alpha/new&yes=true", nil, 409, "The backup has no realm /alpha/new; it has /, /alpha, /alpha/eu, /beta"},
		"an alias":      {"realm=customers&yes=true", nil, 409, "has no realm /customers"},
		"nothing above it": {"realm=/alpha/eu", func(s *restoreFixture) {
			delete(s.Docs.All, apitest.DocumentKey{Kind: realm.KindRealm, Realm: "/", ID: "/alpha"})
		}, 409, "parent realm /alpha does not exist"},
		"an alias that another realm has now": {"realm=/alpha&yes=true", func(s *restoreFixture) {
			s.Docs.All[apitest.DocumentKey{Kind: realm.KindRealm, Realm: "/", ID: "/beta"}] = document(realm.KindRealm, "/", "/beta", `{"aliases":["Customers"]}`)
		}, 409, "now belongs to the realm /beta"},
		"a backup taken during the deletion": {"realm=/alpha&yes=true", func(s *restoreFixture) {
			s.backup.Documents[1] = document(realm.KindRealm, "/", "/alpha", `{"sojournState":"deleting"}`)
		}, 409, "only a part of the realm /alpha"},
		"from a folder": {"realm=/alpha&yes=true", func(s *restoreFixture) { s.Service.RealmsDir = "/etc/realms" }, 409, "/etc/realms"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRestoreFixture(t)
			if tc.edit != nil {
				tc.edit(s)
			}
			before := s.bodies()
			if status, body := s.restore(tc.query); status != tc.status || !strings.Contains(body, tc.says) || !maps.Equal(s.bodies(), before) || len(s.Users.All["/alpha"]) != 1092 {
				t.Errorf("%d %s", status, body)
			}
		})
	}
	s := newRestoreFixture(t)
	token, _ := s.Login("/alpha", "chief")
	s.Users.All["/alpha"]["chief"] = identity.Identity{Realm: "/alpha", Name: "chief", RealmAdmin: true}
	if w := s.Do(apitest.Request{Path: "/global-config/sojourn/backup?_action=restoreRealm&realm=/alpha", Cookie: token, Body: "x"}); w.Code != 403 {
		t.Errorf("an administrator of the realm: got status %d, want 403", w.Code)
	}
}
