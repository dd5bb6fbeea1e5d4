package daemon

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/service/groups"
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

// BenchmarkConsoleUsers measures the console's pages for users and groups, in a realm with 5,000 groups.
// The metric cpu-ms/op includes the HTTP client and the member's background work.
func BenchmarkConsoleUsers(b *testing.B) {
	for _, total := range []int{20_000, 1_000_000} {
		b.Run(fmt.Sprint("users=", total), func(b *testing.B) {
			cfg := testConfig(b, nil)
			cfg.Log = slog.New(slog.DiscardHandler)
			m := start(b, cfg, nil)
			storeManyUsers(b, m, total, 5000)
			m.request(b, http.MethodPut, "/json/users/"+m.demo.User, strings.NewReader(`{"_admin":true}`), m.operatorHeader()...)
			var login struct{ TokenID string }
			if _, body := m.login(b, m.demo.Password); json.Unmarshal([]byte(body), &login) != nil {
				b.Fatal(body)
			}
			runtime.GC()
			lateCursor := "after=" + api.PageCookie([]byte("user9"))
			for _, page := range []struct{ name, path, want string }{
				{"list", "/users", "user100"},
				{"list-late", "/users?" + lateCursor, "user90"},
				{"search-everyone", "/users?search=a", "Next page"},
				{"search-surname", "/users?search=lee12", "Anna Lee12"},
				{"search-email", "/users?search=anna.lee777@", "Anna Lee777"},
				{"search-nobody", "/users?search=anna+x", "No user matches"},
				{"search-box", "?q=lee12", "Anna Lee12"},
				{"user", "?user=user1", "can sign in"},
				{"groups", "/groups", "team100"},
				{"groups-search", "/groups?search=m4999", "team4999"},
				{"members", "/groups/show?name=everyone&" + lateCursor, "user90"},
			} {
				b.Run(page.name, func(b *testing.B) {
					before := usedCPU(b)
					for b.Loop() {
						if status, text := m.request(b, http.MethodGet, "/operate"+page.path, nil, "Cookie", "iPlanetDirectoryPro="+login.TokenID); status != http.StatusOK || !strings.Contains(text, page.want) {
							b.Fatalf("status %d without %q", status, page.want)
						}
					}
					b.ReportMetric((usedCPU(b)-before).Seconds()*1000/float64(b.N), "cpu-ms/op")
				})
			}
		})
	}
}
