package e2e

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// TestProxyFaults sends users through nginx to an application while members are killed and restarted in turn. Each
// user logs in on the login page, makes requests, logs out and makes more requests. A signed-in user must never be
// redirected to the login page, and a logged-out user must never be admitted. A spoofed identity header must never
// reach the application.
func TestProxyFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "kills real members")
	visits := pick(1000, 250, 12)    // each visit is one login
	minKills := int64(pick(1, 1, 0)) // visits continue until this many members have been killed
	const looks, visitors = 90, 8    // requests per visit, and concurrent visits
	members := startForwardAuthCluster(t)
	importUsers(t, members[0].client(t), "visitor", visitors)
	p := startProxy(t, "nginx", members, newApplication(t))
	_, port, err := net.SplitHostPort(p.address)
	must(t, err)
	site, login := "http://"+applicationSite+":"+port+"/", loginSite+":"+port

	done := make(chan struct{})
	var killer sync.WaitGroup
	var kills atomic.Int64
	killer.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-done:
				return
			case <-time.After(2 * time.Second):
			}
			m := members[i%len(members)]
			m.kill(t)
			kills.Add(1)
			others := members[(i+1)%len(members)]
			members[i%len(members)] = m.env.start(t, "--name", m.Name, "--http", m.HTTP, "--cluster", m.Cluster, "--join", others.Cluster,
				"--set", "http.publicURL=http://"+loginSite, "--set", longTimeoutFlag)
		}
	})

	var next, logins, requests, busy atomic.Int64
	var people sync.WaitGroup
	for worker := range visitors {
		people.Go(func() {
			user := fmt.Sprint("visitor", worker)
			for (next.Add(1) <= int64(visits) || kills.Load() < minKills) && !t.Failed() {
				logins.Add(1)
				if err := p.visit(site, login, user, looks, &requests, &busy); err != nil {
					t.Error(err)
				}
			}
		})
	}
	people.Wait()
	close(done)
	killer.Wait()
	t.Logf("%d logins, %d requests, %d responses with 503, %d kills", logins.Load(), requests.Load(), busy.Load(), kills.Load())
}

// visit logs in, requests the application, logs out, and checks that further requests are redirected.
func (p *proxy) visit(site, login, user string, looks int, requests, busy *atomic.Int64) error {
	cookie, leads, err := p.signIn(login, "?goto="+url.QueryEscape(site), user)
	if err != nil || leads != site {
		return fmt.Errorf("%s signs in, and is led to %q: %w", user, leads, err)
	}
	look := func(want string) error {
		got, err := p.do(http.MethodGet, site, "", "Cookie", cookie, "Accept", "text/html", "Remote-User", "admin", "Remote_User", "admin")
		requests.Add(1)
		switch {
		case err != nil:
			return err
		case got.status == http.StatusServiceUnavailable:
			busy.Add(1)
			return nil
		case got.seen != nil && strings.Join(got.seen["Remote-User"], "+") != user:
			return fmt.Errorf("%s reached the application as %v", user, got.seen)
		case fmt.Sprint(got.status) != want:
			return fmt.Errorf("%s is answered %d, not %s", user, got.status, want)
		}
		return nil
	}
	for range looks {
		if err := look("200"); err != nil {
			return fmt.Errorf("signed in: %w", err)
		}
	}
	out, err := p.getWithRetry(http.MethodPost, "http://"+login+"/am/XUI/logout", "", "Cookie", cookie)
	if err != nil || out.status != http.StatusOK {
		return fmt.Errorf("%s logs out: %d %w", user, out.status, err)
	}
	for range looks / 9 {
		if err := look("302"); err != nil {
			return fmt.Errorf("signed out: %w", err)
		}
	}
	return nil
}
