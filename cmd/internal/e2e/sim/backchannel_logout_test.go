package sim

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	logoutRealm    = "/alpha"
	logoutHost     = "apps"
	logoutPassword = "a long password for tests"
	// deliveryTime is how long a test waits for a logout token, in simulated time.
	deliveryTime = 30 * time.Second
)

// logoutFixture is a cluster with two applications in a sub-realm. Only wiki is notified of timeouts.
type logoutFixture struct {
	*cluster
	t       *testing.T
	clients []*client.Client
	apps    []*load.App
	users   int

	mu       sync.Mutex
	isDown   bool
	received []string // logout tokens that the applications have accepted
}

func withLogoutScene(t *testing.T, test func(s *logoutFixture)) {
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	address := fmt.Sprint(logoutHost, ":", hookPort)
	withThreeMembersConfig(t, func(c *config.Config) {
		c.HTTP.PublicURL, c.Webhooks.Hosts = "http://login.example.com", []string{address}
	}, func(t *testing.T, c *cluster, g *loginDriver) {
		s := &logoutFixture{cluster: c, t: t, clients: g.clients}
		listener, err := c.network.Host(logoutHost).Listen(hookPort)
		must(t, err)
		server := &http.Server{Handler: s}
		go func() { _ = server.Serve(listener) }()
		defer server.Close()
		transport := &http.Transport{DialContext: c.dial}
		defer transport.CloseIdleConnections()
		for _, id := range []string{"wiki", "shop"} {
			app := load.NewApp(logoutRealm, transport, 20*time.Second)
			app.ID = id
			must(t, app.Register(t.Context(), s.clients[0]))
			must(t, s.clients[0].ChangeOAuthClient(t.Context(), logoutRealm, id, fmt.Appendf(nil,
				`{"coreOpenIDClientConfig":{"backchannel_logout_uri":"http://%s/"},"sojournConfig":{"backchannelLogoutOnTimeout":%t}}`, address, id == "wiki"), 0))
			s.apps = append(s.apps, app)
		}
		test(s)
	})
}

func (f *logoutFixture) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	token := r.PostFormValue("logout_token")
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isDown {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	f.received = append(f.received, token)
}

func (f *logoutFixture) setDown(isDown bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isDown = isDown
}

func (f *logoutFixture) countReceived() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.received)
}

func (f *logoutFixture) changeSettings(document, changes string) {
	f.t.Helper()
	must(f.t, f.clients[0].ChangeSettings(f.t.Context(), logoutRealm, document, []byte(changes)))
}

// appUser is a user who is logged in to the applications, and has one ID token of each.
type appUser struct {
	name     string
	session  wire.TokenID
	idTokens []string
}

func (f *logoutFixture) logIn(name string, previous wire.TokenID) wire.TokenID {
	f.t.Helper()
	reply, err := f.clients[1].Start(f.t.Context(), client.Journey{Realm: logoutRealm, Username: name, Password: logoutPassword, Session: previous, ForceAuth: previous != ""})
	must(f.t, err)
	return reply.Success.TokenID
}

func (f *logoutFixture) newUser() *appUser {
	f.t.Helper()
	f.users++
	u := &appUser{name: fmt.Sprint("user", f.users)}
	must(f.t, f.clients[0].CreateUser(f.t.Context(), logoutRealm, wire.User{Name: u.name, Password: logoutPassword}))
	u.session = f.logIn(u.name, "")
	for i, app := range f.apps {
		code, err := app.RequestCode(f.t.Context(), f.baseURLs()[2], u.session)
		must(f.t, err)
		tokens, err := app.RedeemCode(f.t.Context(), f.baseURLs()[i], code)
		must(f.t, err)
		u.idTokens = append(u.idTokens, tokens.ID)
	}
	return u
}

func (f *logoutFixture) decodeJWTPart(token string, index int) (members map[string]any) {
	f.t.Helper()
	raw, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[index])
	must(f.t, err)
	must(f.t, json.Unmarshal(raw, &members))
	return members
}

// expect waits for deliveries, and requires exactly one logout token for each of the ID tokens.
func (f *logoutFixture) expect(what, cause string, idTokens ...string) {
	f.t.Helper()
	for deadline := time.Now().Add(deliveryTime); f.countReceived() < len(idTokens) && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
	time.Sleep(100 * time.Millisecond) // for tokens that must not arrive
	f.mu.Lock()
	defer f.mu.Unlock()
	var got, want []string
	for _, token := range idTokens {
		c := f.decodeJWTPart(token, 1)
		want = append(want, fmt.Sprintln("logout+jwt", c["iss"], c["aud"], c["sub"], c["sid"], cause, "map[http://schemas.openid.net/event/backchannel-logout:map[]]", nil))
	}
	for _, token := range f.received {
		c := f.decodeJWTPart(token, 1)
		got = append(got, fmt.Sprintln(f.decodeJWTPart(token, 0)["typ"], c["iss"], c["aud"], c["sub"], c["sid"], c["cause"], c["events"], c["nonce"]))
	}
	slices.Sort(got)
	slices.Sort(want)
	if f.received = nil; !slices.Equal(got, want) {
		f.t.Errorf("%s: the applications got\n%v\nwant\n%v", what, got, want)
	}
}

func (f *logoutFixture) logOut(u *appUser) error {
	_, err := f.clients[2].Logout(f.t.Context(), u.session)
	return err
}

func (f *logoutFixture) endByHandle(u *appUser) error {
	request, err := http.NewRequest(http.MethodPost, f.baseURLs()[1]+"/json/sessions?_action=getSessionInfo", nil)
	must(f.t, err)
	request.Header.Set("iPlanetDirectoryPro", string(u.session))
	request.Header.Set("Accept-API-Version", "resource=3.1") // later versions omit the handle
	response, err := f.apps[0].HTTP.Do(request)
	must(f.t, err)
	defer response.Body.Close()
	var info struct {
		Handle string `json:"sessionHandle"`
	}
	must(f.t, json.NewDecoder(response.Body).Decode(&info))
	_, err = f.clients[0].LogoutByHandle(f.t.Context(), info.Handle)
	return err
}

func (f *logoutFixture) endFromApplication(u *appUser) error {
	response, err := f.apps[0].HTTP.PostForm(f.baseURLs()[1]+"/oauth2"+logoutRealm+"/connect/endSession", url.Values{"id_token_hint": {u.idTokens[0]}})
	must(f.t, err)
	return response.Body.Close()
}

func (f *logoutFixture) disable(u *appUser) error {
	_, err := f.clients[2].UpdateUser(f.t.Context(), logoutRealm, wire.User{Name: u.name, Status: "Inactive"})
	return err
}

func TestEveryEndOfASessionNotifiesApplications(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	withLogoutScene(t, func(s *logoutFixture) {
		ctx, operator := s.t.Context(), s.clients[1]
		s.changeSettings("session", `{"dynamic":{"quotaLimit":1},"quotas":{"iplanet-am-session-enable-session-constraint":"ON"}}`)
		evicted := s.newUser()
		s.logIn(evicted.name, "")
		s.expect("eviction", "SESSION_TERMINATION", evicted.idTokens...)
		for _, clientSide := range []bool{false, true} {
			s.changeSettings("authentication", fmt.Sprintf(`{"general":{"statelessSessionsEnabled":%t}}`, clientSide))
			bystander := s.newUser()
			for _, way := range []struct {
				name, cause string
				end         func(*appUser) error
			}{
				{"logout", "CLIENT_LOGOUT", s.logOut},
				{"RP-initiated logout", "CLIENT_LOGOUT", s.endFromApplication},
				{"logoutByHandle", "SESSION_TERMINATION", s.endByHandle},
				{"logoutByUser", "SESSION_TERMINATION", func(u *appUser) error { return operator.LogoutByUser(ctx, logoutRealm, u.name) }},
				{"new password", "SESSION_TERMINATION", func(u *appUser) error {
					return operator.SetPassword(ctx, logoutRealm, u.name, logoutPassword+"!", false)
				}},
				{"disabled", "SESSION_TERMINATION", s.disable},
				{"deleted", "SESSION_TERMINATION", func(u *appUser) error { return operator.DeleteUser(ctx, logoutRealm, u.name) }},
			} {
				u := s.newUser()
				u.session = s.logIn(u.name, u.session) // an upgrade notifies nobody, and keeps the sid
				must(s.t, way.end(u))
				s.expect(fmt.Sprintf("%s, client-side %t", way.name, clientSide), way.cause, u.idTokens...)
			}
			must(s.t, s.logOut(bystander))
			s.expect("logout without an upgrade", "CLIENT_LOGOUT", bystander.idTokens...)
		}
	})
}

func TestTimeoutNotifiesOnlyOptedInApplications(t *testing.T) {
	testenv.SkipUnlessLong(t, "simulates minutes until the session is swept")
	withLogoutScene(t, func(s *logoutFixture) {
		s.changeSettings("session", `{"dynamic":{"maxSessionTime":1}}`)
		u := s.newUser()
		time.Sleep(sweepTime)
		s.expect("timeout", "SESSION_MAX_TIMEOUT", u.idTokens[0])
		must(s.t, s.disable(u))
		s.expect("disabled after the timeout", "SESSION_TERMINATION", u.idTokens[1])
	})
}

func TestLogoutNotificationOutlivesTheLeader(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	withLogoutScene(t, func(s *logoutFixture) {
		u := s.newUser()
		all, err := s.clients[0].Members(s.t.Context())
		must(s.t, err)
		leader := slices.IndexFunc(s.members, func(m *member) bool {
			return slices.ContainsFunc(all, func(listed wire.ClusterMember) bool { return listed.Leader && listed.Name == m.name })
		})
		s.setDown(true)
		_, err = s.clients[leader].Logout(s.t.Context(), u.session)
		must(s.t, err)
		time.Sleep(500 * time.Millisecond) // between the first attempt and the second
		status, err := s.clients[(leader+1)%3].LogoutStatus(s.t.Context(), logoutRealm, "wiki")
		if err != nil || status.Pending != 1 || len(status.Failures) != 1 || status.Failures[0].User != u.name || !strings.Contains(status.Failures[0].Error, "502") {
			s.t.Errorf("logout status at a follower: %+v, %v; want one pending delivery that failed with 502", status, err)
		}
		s.members[leader].crash()
		s.setDown(false)
		s.expect("after the leader's crash", "CLIENT_LOGOUT", u.idTokens...)
	})
}
