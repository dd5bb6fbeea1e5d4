package daemon

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cmd/internal/realmdir"
	"sojourn/http/changelog"
	configuration "sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// changeAs sends a request that must succeed, as the operator unless headers authenticate it.
func (s *testServer) changeAs(method, path, body string, headers ...string) {
	s.t.Helper()
	if !slices.Contains(headers, "iPlanetDirectoryPro") {
		headers = append(s.operatorHeader(), headers...)
	}
	if a := s.do(method, path, body, headers...); a.status >= http.StatusBadRequest {
		s.t.Fatalf("%s %s: %d %s", method, path, a.status, a.text)
	}
}

// listChanges returns the history of the realm at realmPath as lines, newest first.
func (s *testServer) listChanges(realmPath, query string) (lines []string) {
	s.t.Helper()
	a := s.do(http.MethodGet, realmPath+"/realm-config/sojourn/changes?"+query, "", s.operatorHeader()...)
	var page changelog.Page
	if err := json.Unmarshal([]byte(a.text), &page); err != nil || a.status != http.StatusOK {
		s.t.Fatalf("%d %s: %v", a.status, a.text, err)
	}
	for _, c := range page.Changes {
		o := c.MainObject()
		line := fmt.Sprintf("%s%s %s %s %s %s", c.Author, c.AuthorRealm, c.Via, o.Operation, o.Kind, o.ID)
		for _, f := range o.Fields {
			line += fmt.Sprintf(" %s:%s>%s", f.Path, string(f.Before), string(f.After))
		}
		lines = append(lines, line)
	}
	return lines
}

func (s *testServer) wantChanges(realmPath, query string, want ...string) {
	s.t.Helper()
	if got := s.listChanges(realmPath, query); !slices.Equal(got, want) {
		s.t.Errorf("%s:\ngot  %q\nwant %q", query, got, want)
	}
}

func TestChangeHistory(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	const session, group = alphaPath + "/realm-config/services/session", alphaPath + "/groups/helpers"
	asChief := []string{"iPlanetDirectoryPro", s.addRealmAdmin("chief")("Login")}
	run := func(name string, test func(*testing.T, *testServer)) {
		t.Run(name, func(t *testing.T) {
			inSubtest := *s
			inSubtest.t = t
			test(t, &inSubtest)
		})
	}

	run("settings", func(t *testing.T, s *testServer) {
		s.changeAs(http.MethodPatch, session, `{"dynamic":{"maxIdleTime":15}}`, asChief...)
		s.changeAs(http.MethodPatch, session, `{"dynamic":{"maxIdleTime":15}}`)
		s.do(http.MethodPatch, session, `{"dynamic":{"maxIdleTime":16}}`, append(s.operatorHeader(), "If-Match", "1")...)
		s.changeAs(http.MethodDelete, session, "", "User-Agent", "sojourn/commands (Linux)")
		s.wantChanges(alphaPath, "object=session",
			"operator cli deleted settings session dynamic.maxIdleTime:15>",
			"chief/alpha rest created settings session dynamic.maxIdleTime:>15")
	})

	run("groups and roles", func(t *testing.T, s *testServer) {
		s.changeAs(http.MethodPatch, alphaPath+"/realm-config/services/sojourn", `{"roles":{"support":["helpers"]}}`)
		s.changeAs(http.MethodPut, group, `{}`)
		s.addUser("ben", firstPassword)
		s.changeAs(http.MethodPut, alphaPath+"/users/ben", `{"isMemberOf":["helpers"]}`)
		s.changeAs(http.MethodDelete, group, "")
		s.changeAs(http.MethodDelete, alphaPath+"/users/chief", "")
		s.wantChanges(alphaPath, "kind=role",
			`operator rest modified role chief role:"administrator">"user"`,
			`operator rest modified role ben role:"support">"user"`,
			`operator rest modified role ben role:"user">"support"`,
			`operator rest modified role chief role:"user">"administrator"`)
		s.wantChanges(alphaPath, "kind=group",
			"operator rest deleted group helpers", `operator rest modified role ben role:"user">"support"`, "operator rest created group helpers")
	})

	run("secrets", func(t *testing.T, s *testServer) {
		const config = alphaPath + "/realm-config"
		s.changeAs(http.MethodPut, config+"/agents/OAuth2Client/wiki", `{"coreOAuth2ClientConfig":{"userpassword":"s3cret-s3cret-s3cret"},"advancedOAuth2ClientConfig":{"customProperties":["a=s3cret"]}}`)
		s.changeAs(http.MethodPut, config+"/webhooks/chat", `{"url":"https://chat.example.com/s3cret","body":"s3cret","headers":{"X-Custom":"s3cret"}}`)
		s.changeAs(http.MethodPut, config+"/services/SocialIdentityProviders/googleConfig/google", `{"clientId":"a","clientSecret":"s3cret"}`)
		s.changeAs(http.MethodPut, config+"/authentication/authenticationtrees/nodes/OneTimePasswordSmtpSenderNode/"+usernameNodeID, `{"hostName":"a.example","password":"s3cret"}`)
		s.changeAs(http.MethodPut, alphaPath+"/scripts/"+usernameNodeID, `{"name":"Risk","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"`+
			base64.StdEncoding.EncodeToString([]byte("var visible"))+`"}`)
		all := strings.Join(s.listChanges(alphaPath, ""), "\n")
		for _, want := range []string{"userpassword:> ", "headers.X-Custom:> ", `host:>"chat.example.com"`, "clientSecret:>", "password:>", `script:>"var visible"`} {
			if !strings.Contains(strings.ReplaceAll(all, "\n", " "), want) {
				t.Errorf("the history lacks %q:\n%s", want, all)
			}
		}
		stored, err := s.store.Documents(t.Context(), realm.KindChange, realm.Root)
		if err != nil || slices.ContainsFunc(stored, func(d realm.Document) bool { return bytes.Contains(d.Body, []byte("s3cret")) }) {
			t.Errorf("a secret is stored, or %v:\n%s", err, all)
		}
	})

	run("concurrent writes", func(t *testing.T, s *testServer) {
		var writers sync.WaitGroup
		for i := range 8 {
			writers.Go(func() {
				s.do(http.MethodPut, alphaPath+"/realm-config/services/validation", fmt.Sprintf(`{"writer":%d}`, i), s.operatorHeader()...)
			})
		}
		writers.Wait()
		replaced := map[string]bool{}
		for _, line := range s.listChanges(alphaPath, "object=validation") {
			_, values, _ := strings.Cut(line, "writer:")
			before, _, _ := strings.Cut(values, ">")
			replaced[before] = true
		}
		if len(replaced) != 8 {
			t.Errorf("8 writes replaced the versions %v", replaced)
		}
	})

	run("realm of a deleted one's name", func(t *testing.T, s *testServer) {
		const beta = "/realms/root/realms/beta"
		s.changeAs(http.MethodPost, "/global-config/realms?_action=create", `{"name":"beta"}`)
		s.changeAs(http.MethodPut, beta+"/realm-config/services/validation", `{}`)
		s.changeAs(http.MethodDelete, "/global-config/realms/L2JldGE", "")
		s.changeAs(http.MethodPost, "/global-config/realms?_action=create", `{"name":"beta"}`)
		s.wantChanges(beta, "object=validation")
		s.wantChanges("", "object=validation&_pageSize=2", "operator rest deleted settings validation", "operator rest created settings validation")
	})

	run("restore", func(t *testing.T, s *testServer) {
		backup := s.do(http.MethodGet, "/global-config/sojourn/backup", "", s.operatorHeader()...).text
		s.changeAs(http.MethodPut, session, `{"dynamic":{"maxIdleTime":44}}`)
		before := s.listChanges("", "_pageSize=500")
		s.changeAs(http.MethodPost, "/global-config/sojourn/backup", backup, "Content-Type", "application/octet-stream")
		s.wantChanges("", "_pageSize=500", append([]string{"operator rest restored backup all realms"}, before...)...)
	})

	run("files", func(t *testing.T, s *testServer) {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "alpha"), 0o700); err != nil {
			t.Fatal(err)
		}
		for _, minutes := range []string{"8", "9"} { // the first load also deletes the journeys, in the same entry
			if err := os.WriteFile(filepath.Join(dir, "alpha", "settings.json"), []byte(`{"service":{"session":{"dynamic":{"maxIdleTime":`+minutes+`}}}}`), 0o600); err != nil {
				t.Fatal(err)
			}
			syncer, err := realmdir.Open(dir, s.changes.newService(filesOrigin, ""), s.changes.Log)
			if err != nil {
				t.Fatal(err)
			}
			syncer.InitialSync(t.Context())
		}
		s.wantChanges(alphaPath, "via=files&kind=settings&object=session&_pageSize=1", " files modified settings session dynamic.maxIdleTime:8>9")
	})
}

// fillHistory stores entries as if an import had created n clients, one request at a time.
func fillHistory(t testing.TB, d *Daemon, n int) {
	t.Helper()
	writes, start := make([]realm.DocumentWrite, n), time.Now()
	for i := range writes {
		at := start.Add(time.Duration(i) * time.Microsecond)
		c := changelog.Change{ID: changelog.NewID(at, 0), Time: at, Realm: "/alpha", Origin: changelog.Origin{Author: "importer", Via: changelog.ViaCommandLine}}
		c.Objects = []changelog.Object{{Kind: "client", ID: fmt.Sprint("client-", i), Operation: changelog.Created, Fields: changelog.Compare(nil,
			fmt.Appendf(nil, `{"description":%q}`, strings.Repeat("text ", 200)), nil)}}
		writes[i].Document = realm.Document{Kind: realm.KindChange, Realm: realm.Root, ID: c.ID, Body: c.Encode()}
	}
	for batch := range slices.Chunk(writes, 1000) {
		if _, err := d.store.WriteDocuments(t.Context(), batch); err != nil {
			t.Fatal(err)
		}
	}
}

func TestChangeHistoryIsTrimmed(t *testing.T) {
	testenv.SkipUnlessSlow(t, "fills the change history")
	t.Parallel()
	s := newTestServer(t)
	s.changeAs(http.MethodPut, alphaPath+"/realm-config/services/session", `{"dynamic":{"maxIdleTime":15}}`)
	fillHistory(t, s.Daemon, changelog.MaxChanges)
	if err := s.changes.Trim(t.Context()); err != nil {
		t.Fatal(err)
	}
	if stored, err := s.store.Documents(t.Context(), realm.KindChange, realm.Root); err != nil || len(stored) > 200 {
		t.Errorf("%d entries remain: %v", len(stored), err)
	}
	s.wantChanges(alphaPath, "object=session", "operator rest created settings session dynamic.maxIdleTime:>15")
	if found := s.listChanges(alphaPath, "object=client-4321"); len(found) != 1 {
		t.Errorf("an imported client is in %d entries", len(found))
	}
}

// BenchmarkChangeHistory queries a full history. A search without results reads all of it.
func BenchmarkChangeHistory(b *testing.B) {
	m := start(b, testConfig(b, nil), nil)
	fillHistory(b, m.Daemon, changelog.MaxChanges-100)
	for name, q := range map[string]changelog.Query{"first page": {Within: "/"}, "no results": {Within: "/alpha", Object: "missing"}} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := m.changes.Changes(b.Context(), q); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkRecordedWrites compares writes of clients with and without the history: one at a time, as an
// import makes them, and in a batch, as a restore does.
func BenchmarkRecordedWrites(b *testing.B) {
	m := start(b, testConfig(b, nil), nil)
	unrecorded := func(ctx context.Context, writes []realm.DocumentWrite) error {
		_, err := m.store.WriteDocuments(ctx, writes)
		return err
	}
	service := m.changes.newService(filesOrigin, "")
	recorded := func(ctx context.Context, writes []realm.DocumentWrite) error {
		_, err := service.Apply(ctx, m.changes.Log, func(tx *configuration.Tx) error { return tx.Restore(ctx, writes...) })
		return err
	}
	version := 0
	newClient := func(i int) realm.Document {
		version++
		return realm.Document{Kind: realm.KindClient, Realm: realm.Root, ID: fmt.Sprint("client-", i), Body: fmt.Appendf(nil,
			`{"coreOAuth2ClientConfig":{"userpassword":"%d","redirectionUris":["https://example.com/%[1]d"],"scopes":["openid","profile"]}}`, version)}
	}
	for name, write := range map[string]func(context.Context, []realm.DocumentWrite) error{"unrecorded": unrecorded, "recorded": recorded} {
		b.Run("one/"+name, func(b *testing.B) {
			for b.Loop() {
				if err := write(b.Context(), []realm.DocumentWrite{{Document: newClient(0)}}); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run("2500/"+name, func(b *testing.B) {
			batch := make([]realm.DocumentWrite, 2500)
			for b.Loop() {
				for i := range batch {
					batch[i].Document = newClient(i)
				}
				if err := write(b.Context(), batch); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestHistoryNamesWhoChangedHostsAndKeys(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, withoutPublicURL)
	s.requireOK(s.asOperator(http.MethodPut, publicURLPath, storedURL))
	s.requireOK(s.asOperator(http.MethodPost, "/global-config/sojourn/keys?_action=rotate", `{"purposes":["authid"]}`))
	for kind, want := range map[string]string{"publicUrl": "operator rest created publicUrl default", "keys": "operator rest modified keys authid"} {
		if got := s.listChanges("", "kind="+kind); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
