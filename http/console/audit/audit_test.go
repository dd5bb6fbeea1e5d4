package audit_test

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/http/changelog"
	"sojourn/http/console/audit"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/internal/unavailable"
)

func newServer(t testing.TB) (*consoletest.Server, *consoletest.Browser) {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{audit.Screen()}})
	return s, s.SignIn("/", "chief")
}

// newChange returns a change of a client, the given time after noon on 1 March 2026.
func newChange(after time.Duration, realm, author, client, oldBody, newBody string) changelog.Change {
	return changelog.Change{
		Time: apitest.Noon.Add(after), Realm: realm, Origin: changelog.Origin{Author: author, AuthorRealm: "/", Via: changelog.ViaCommandLine},
		Objects: []changelog.Object{{Kind: "client", ID: client, Operation: changelog.Modified, Fields: changelog.Compare([]byte(oldBody), []byte(newBody), nil)}},
	}
}

func TestListAndFilters(t *testing.T) {
	s, chief := newServer(t)
	chief.Get("/audit").Expect(http.StatusOK, "No changes yet")
	s.Changes.Add(newChange(0, "/", "ann", "wiki", `{"lifetime":60}`, `{"lifetime":90}`))
	s.Changes.Add(newChange(24*time.Hour, "/alpha", "bob", "grafana", `{"secret":"a"}`, `{"secret":"b"}`))
	chief.Get("/audit").Expect(http.StatusOK, "Changed Application wiki lifetime: 60 → 90", "ann Command line", "secret (secret)")
	for query, command := range map[string]string{
		"author=Ann": "--author Ann", "object=wik&kind=client": "--kind client --object wik", "from=2026-03-01&to=2026-03-01": "--since 2026-03-01T00:00:00Z",
	} {
		if page := chief.Get("/audit?"+query).Expect(http.StatusOK, "Application wiki", command); strings.Contains(page.Text(), "grafana") {
			t.Errorf("%s finds another change", query)
		}
	}
	chief.Get("/audit?via=files").Expect(http.StatusOK, "No change matches")
	chief.Get("/audit?from=yesterday").Expect(http.StatusBadRequest, "Write dates as")
	s.Changes.Fail = &unavailable.Error{Reason: "no leader"}
	chief.Get("/audit").Expect(http.StatusServiceUnavailable)
}

func TestPaging(t *testing.T) {
	s, chief := newServer(t)
	for i := range changelog.DefaultLimit + 1 {
		s.Changes.Add(newChange(time.Duration(i)*time.Second, "/", "ann", fmt.Sprint("client-", i, "."), ``, `{"a":1}`))
	}
	next := regexp.MustCompile(`href="([^"]+)" rel="next"`).FindStringSubmatch(chief.Get("/audit").HTML)
	if next == nil {
		t.Fatal("the first page has no link to the next")
	}
	if text := chief.Get(html.UnescapeString(next[1])).Expect(http.StatusOK, "client-0.").Text(); strings.Contains(text, "client-1.") {
		t.Errorf("the second page repeats a change: %s", text)
	}
}

func TestChangePageShowsDiff(t *testing.T) {
	s, chief := newServer(t)
	c := newChange(0, "/", "<i>ann", "<i>wiki", `{"uris":["a","<i>b"],"secret":"hush"}`, `{"uris":["a","c"],"secret":"quiet"}`)
	c.RemovedBefore = 12
	path := "/audit/change?id=" + s.Changes.Add(c)
	pages := chief.Get(path).Expect(http.StatusOK, "uris a Removed: <i>b Added: c", "secret This value changed", "12 earlier changes", "sojourn changes show").HTML + chief.Get("/audit").HTML
	if strings.Contains(pages, "<i>") || strings.Contains(pages, "hush") {
		t.Error("a page contains markup or a secret")
	}
	chief.Get("/audit/change").Expect(http.StatusNotFound)

	local := s.SignIn("/alpha", "local")
	local.Get(path).Expect(http.StatusNotFound)
	local.Get("/audit").Expect(http.StatusOK, "No changes yet")
}

// BenchmarkList renders a page of a full history. BenchmarkChangeHistory in package daemon measures the store.
func BenchmarkList(b *testing.B) {
	s, chief := newServer(b)
	for i := range changelog.MaxChanges {
		s.Changes.Add(newChange(-time.Duration(i)*time.Second, "/", "ann", fmt.Sprint("client-", i), ``, `{"a":"`+strings.Repeat("text ", 200)+`"}`))
	}
	for _, path := range []string{"/audit", "/audit?object=missing"} {
		b.Run(path[1:], func(b *testing.B) {
			for b.Loop() {
				if page := chief.Get(path); page.Status != http.StatusOK {
					b.Fatal(page.Text())
				}
			}
		})
	}
}
