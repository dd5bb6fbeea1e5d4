package daemon

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/service/groups"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// storeManyUsers stores users who all have the first name Anna and are in the group "everyone", and who
// are spread over the given number of other groups.
func storeManyUsers(b *testing.B, m *member, users, teams int) {
	const writers = 256
	var wg sync.WaitGroup
	for first := range writers {
		wg.Go(func() {
			for i := first; i < users; i += writers {
				team, surname := fmt.Sprint("team", i%teams), fmt.Sprint("Lee", i*7919%users)
				err := m.store.PutIdentity(b.Context(), identity.Identity{Realm: "/", Name: fmt.Sprint("user", i), Hash: "x", Attributes: map[string][]string{
					"givenName": {"Anna"}, "sn": {surname}, "cn": {"Anna " + surname}, "mail": {"anna." + surname + "@example.com"}, "isMemberOf": {"everyone", team},
				}}, true)
				if err == nil && i < teams {
					_, _, err = m.groups.Put(b.Context(), "/", team, groups.Fields{Description: new("A team")}, realm.Precondition{}, account.Actor{})
				}
				if err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
}

// usedCPU returns the CPU time that this process has used.
func usedCPU(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// storeManyClients adds OAuth clients with logos, and one forward auth application for every hundred of them.
func storeManyClients(b *testing.B, m *member, total int) {
	c := m.operatorClient(b)
	m.request(b, http.MethodPut, "/json/realm-config/services/"+realm.DocumentProvider, strings.NewReader("{}"), m.operatorHeader()...)
	logo := "data:image/png;base64," + strings.Repeat("AAAA", 1000)
	for i := range total {
		body := fmt.Sprintf(`{"_id":"app%d","coreOAuth2ClientConfig":{"clientName":["Application %[1]d"],"redirectionUris":["https://app%[1]d.example.com/"],
			"scopes":["openid","profile"]},"sojournConfig":{"logo":%q,"allowedGroups":["everyone"]}}`, i, logo)
		err := c.CreateOAuthClient(b.Context(), "/", []byte(body))
		if err == nil && i%100 == 0 {
			err = c.PutForwardAuthApp(b.Context(), "/", wire.ForwardAuthApp{ID: fmt.Sprint("site", i), URL: fmt.Sprintf("https://site%d.example.com", i)})
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}

// storeDraft stores a draft of the journey J0 with a changed script.
func storeDraft(b *testing.B, m *member) {
	c := m.operatorClient(b)
	published, revision, err := c.ExportJourney(b.Context(), "/", "J0")
	if err != nil {
		b.Fatal(err)
	}
	d := draft.New("J0", must(tree.DecodeJourney(published)), revision)
	if err = d.Commit("Edit", must(tree.DecodeJourney([]byte(chainJourney(0, 1))))); err == nil {
		_, err = c.PutJourneyDraft(b.Context(), "/", "J0", "", must(d.Encode()))
	}
	if err != nil {
		b.Fatal(err)
	}
}

// awaitIdle returns when the process has finished its background work, such as compacting the store.
func awaitIdle(b *testing.B) {
	runtime.GC()
	for {
		before := usedCPU(b)
		time.Sleep(time.Second)
		if usedCPU(b)-before < 100*time.Millisecond {
			return
		}
	}
}

var consoleLink = regexp.MustCompile(`href="/am(/operate[^"#]*)`)

// findPages follows the links from the given pages, and returns one URL for each path and set of parameter names.
func findPages(get func(path string) (status int, text string), paths ...string) []string {
	known := map[string]bool{}
	for i := 0; i < len(paths); i++ {
		_, text := get(paths[i])
		for _, link := range consoleLink.FindAllStringSubmatch(text, -1) {
			target := html.UnescapeString(link[1])
			if kind := regexp.MustCompile(`=[^&]*`).ReplaceAllString(target, ""); !known[kind] {
				known[kind] = true
				paths = append(paths, target)
			}
		}
	}
	return paths
}

// BenchmarkConsolePages measures every page of the console that a link leads to, in a realm with many users, 5,000
// groups, 5,000 OAuth clients and 200 journeys. The metric cpu-ms/op includes the HTTP client and the member's
// background work.
func BenchmarkConsolePages(b *testing.B) {
	for _, total := range []int{20_000, 1_000_000} {
		b.Run(fmt.Sprint("users=", total), func(b *testing.B) {
			m := startWithJourneys(b, 200)
			storeManyUsers(b, m, total, 5000)
			storeManyClients(b, m, 5000)
			storeDraft(b, m)
			m.request(b, http.MethodPut, "/json/users/"+m.demo.User, strings.NewReader(`{"_admin":true}`), m.operatorHeader()...)
			var login struct{ TokenID string }
			if _, body := m.login(b, m.demo.Password); json.Unmarshal([]byte(body), &login) != nil {
				b.Fatal(body)
			}
			get := func(path string) (int, string) {
				return m.request(b, http.MethodGet, path, nil, "Cookie", "iPlanetDirectoryPro="+login.TokenID)
			}
			late := "after=" + api.PageCookie([]byte("user9"))
			pages := findPages(get, "/operate?user=user1", "/operate/journeys/view?name=J0&draft=1", "/operate/journeys/view?name=J1", "/operate/users?"+late,
				"/operate/users?search=a", "/operate/users?search=anna+x", "/operate/users?only=role", "/operate/users?only=secondFactor", "/operate/users/invite-all",
				"/operate?q=lee12", "/operate?q=app49", "/operate?q=nothing", "/operate/groups?search=m4999", "/operate/groups/show?name=everyone&"+late,
				"/operate/applications?search=app49", "/operate/applications/claims?name=app1&for=user1", "/console", "/console?app=49")
			awaitIdle(b)
			for _, path := range pages {
				b.Run(strings.ReplaceAll(strings.TrimPrefix(path, "/"), "/", ":"), func(b *testing.B) {
					before := usedCPU(b)
					for b.Loop() {
						if status, text := get(path); status >= http.StatusBadRequest && status != http.StatusUnprocessableEntity { // such as the refusal to delete Login
							b.Fatalf("status %d: %.300s", status, text[max(0, strings.Index(text, "<main")):])
						}
					}
					b.ReportMetric((usedCPU(b)-before).Seconds()*1000/float64(b.N), "cpu-ms/op")
				})
			}
		})
	}
}
