package e2e

import (
	"crypto/rand"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"sojourn/http/wire"
)

// expressApp is the express-openid-connect application of docs/guides/single-logout.md. Its start page
// shows "Hello, USERNAME", or redirects to the login. The members need webhooks.hosts=127.0.0.1.
type expressApp struct{ id, url string }

// newExpressApp chooses the URL of an application. Register its client, and then call start.
func newExpressApp(t *testing.T, id string) expressApp {
	address, _ := freeAddress(t)
	return expressApp{id, "http://" + address}
}

// clientFlags returns the flags of "clients add" that register the application.
func (a expressApp) clientFlags() []string {
	return []string{"--redirect", a.url + "/callback", "--logout-redirect", a.url, "--backchannel-logout", a.url + "/backchannel-logout"}
}

// start runs the application until the test ends. programs is a directory in which the npm packages
// express and express-openid-connect are installed.
func (a expressApp) start(t *testing.T, programs, issuer, clientSecret string) {
	t.Helper()
	source := filepath.Join(programs, a.id+"-app.mjs")
	must(t, os.WriteFile(source, []byte(fileOfManual(t, "single-logout.md", "app.mjs")), 0o600))
	node := exec.CommandContext(t.Context(), "node", source)
	node.Env = append(os.Environ(), "ISSUER="+issuer, "CLIENT_ID="+a.id, "CLIENT_SECRET="+clientSecret, "COOKIE_SECRET="+rand.Text(), "BASE_URL="+a.url)
	node.Stderr = t.Output()
	must(t, node.Start())
	t.Cleanup(func() { _ = node.Wait() })
	eventually(t, 2*time.Minute, a.id+" listens", func() bool {
		conn, err := net.Dial("tcp", a.url[len("http://"):])
		return err == nil && conn.Close() == nil
	})
}

// testSingleLogout checks that a logout from one application, and disabling the user, end the sessions
// of two applications in a sub-realm.
func testSingleLogout(t *testing.T, members []*member, site, programs string) {
	const realm, username = "/alpha", "leaver0"
	importUsersTo(t, members[0].client(t), realm, "leaver", 1)
	apps := []expressApp{}
	for i, issuer := range []string{"/am/oauth2/alpha", "/am/oauth2/realms/root/realms/alpha"} {
		app := newExpressApp(t, []string{"wiki", "shop"}[i])
		app.start(t, programs, site+issuer, registerClient(t, members[0], app.id, append(app.clientFlags(), "--realm", realm)...))
		apps = append(apps, app)
	}
	user := newBrowser(t, username, cheapPassword)
	openAll := func(wantLogins int) {
		t.Helper()
		for _, app := range apps {
			if where, page, err := user.visit(app.url+"/", nil, ""); err != nil || page.body != "Hello, "+username || user.logins != wantLogins {
				t.Fatalf("%s after %d logins: %s: %d %s, %v", app.id, user.logins, where, page.status, page.body, err)
			}
		}
	}
	awaitLoggedOut := func() {
		t.Helper()
		for _, app := range apps {
			eventually(t, 2*time.Minute, app.id+" ends its session", func() bool {
				page, err := user.open(app.url+"/", nil)
				return err == nil && page.status == http.StatusFound
			})
		}
		eventually(t, 2*time.Minute, "all logout tokens are delivered", func() bool { // a late token would end the next session
			statuses, err := members[0].client(t).LogoutStatuses(t.Context(), realm)
			return err == nil && len(statuses) == 2 && statuses[0].Pending+statuses[1].Pending == 0
		})
	}

	openAll(1)
	page, err := user.open(apps[0].url+"/logout", nil)
	must(t, err)
	_, _, err = user.visit(page.header.Get("Location"), nil, apps[0].url)
	must(t, err)
	awaitLoggedOut()

	openAll(2)
	_, err = members[1].client(t).UpdateUser(t.Context(), realm, wire.User{Name: username, Status: "Inactive"})
	must(t, err)
	awaitLoggedOut()
}
