package e2e

import (
	"slices"
	"strings"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
)

func sessionCases() []storeCase {
	return []storeCase{
		{"what a session says of itself", describing},
		{"changes of a session", changing},
		{"logout", logout},
		{"logout of all of a user", logoutOfUser},
		{"an existing session", existing},
		{"upgrade", upgrade},
		{"an upgrade that fails", failedUpgrade},
		{"ForceAuth", forceAuth},
	}
}

func describing(t *testing.T, c *matrixCell) {
	token := c.login(t)
	info, err := c.nextClient().Info(t.Context(), token)
	if err != nil || info.Username != matrixUser || info.Realm != c.realm || !strings.HasPrefix(info.UniversalID, "id="+matrixUser+",ou=user,") {
		t.Fatalf("getSessionInfo: %+v, %v", info, err)
	}
	v, err := c.nextClient().Validate(t.Context(), token)
	if err != nil || !v.Valid || v.SessionUID == "" || v.SessionUID != property(info.Properties, "AMCtxId") {
		t.Errorf("validate: %+v, %v; getSessionInfo shows %v", v, err, info.Properties)
	}
	properties, err := c.nextClient().SessionProperties(t.Context(), token)
	if err != nil || property(properties, "demo.place") != "pages" {
		t.Errorf("getSessionProperties: %v, %v", properties, err)
	}
	if life := info.MaxSessionExpirationTime.Sub(info.LatestAccessTime).Minutes(); life < 100 || life > 120 {
		t.Errorf("the session ends %v minutes after its latest access, want about 120", life)
	}
	if _, err := c.nextClient().Info(t.Context(), "no-token-of-ours"); !client.IsStatus(err, 401) {
		t.Errorf("getSessionInfo with an invalid token: got %v, want 401", err)
	}
}

// changing updates and refreshes a session. As in PingAM, neither is possible for a client-side session.
func changing(t *testing.T, c *matrixCell) {
	token := c.login(t)
	changes := wire.Properties{{Name: "demo.place", Value: "elsewhere"}}
	after, err := c.nextClient().SetSessionProperties(t.Context(), token, changes)
	refreshed, refreshErr := c.nextClient().Refresh(t.Context(), token)
	if c.client {
		if err == nil || property(after, "demo.place") == "elsewhere" {
			t.Errorf("a property of a client-side session was changed: %v", after)
		}
		if refreshErr == nil && refreshed.UID != "" {
			t.Errorf("a client-side session was refreshed: %+v", refreshed)
		}
		now, err := c.nextClient().SessionProperties(t.Context(), token)
		if err != nil || property(now, "demo.place") != "pages" {
			t.Errorf("properties after a rejected update: %v, %v; want them unchanged", now, err)
		}
		c.requireOnAllMembers(t, token, true)
		return
	}
	if err != nil || property(after, "demo.place") != "elsewhere" {
		t.Errorf("updateSessionProperties: %v, %v", after, err)
	}
	for i, at := range c.clients {
		now, err := at.SessionProperties(t.Context(), token)
		if err != nil || property(now, "demo.place") != "elsewhere" {
			t.Errorf("member %d shows %v, %v after the change", i+1, now, err)
		}
	}
	if refreshErr != nil || refreshed.UID != matrixUser || refreshed.MaxIdleTime != 30 || refreshed.MaxTime < 7000 {
		t.Errorf("refresh: %+v, %v", refreshed, refreshErr)
	}
	list, err := c.nextClient().SessionsOf(t.Context(), c.realm, matrixUser)
	if err != nil || len(list) == 0 {
		t.Errorf("listing sessions returned %d, error %v; want at least one", len(list), err)
	}
}

func logout(t *testing.T, c *matrixCell) {
	kept := c.login(t)
	for range len(c.clients) { // each logout goes to another member
		token := c.login(t)
		if ended, err := c.nextClient().Logout(t.Context(), token); err != nil || !ended {
			t.Fatalf("logout: %t, %v", ended, err)
		}
		c.requireOnAllMembers(t, token, false)
		if ended, err := c.nextClient().Logout(t.Context(), token); err != nil || ended {
			t.Errorf("second logout: ended=%t, error %v; want ended=false", ended, err)
		}
		if _, err := c.nextClient().Info(t.Context(), token); !client.IsStatus(err, 401) {
			t.Errorf("getSessionInfo after the logout: got %v, want 401", err)
		}
	}
	c.requireOnAllMembers(t, kept, true)
}

// logoutOfUser checks that logout by user also ends client-side sessions if statelessLogoutByUser is set.
func logoutOfUser(t *testing.T, c *matrixCell) {
	must(t, c.nextClient().PutSettings(t.Context(), c.realm, "session", []byte(
		`{"sessionPropertyWhitelist":["AMCtxId","demo.place"],"stateless":{"statelessLogoutByUser":true}}`)))
	tokens := []wire.TokenID{c.login(t), c.login(t)}
	must(t, c.nextClient().LogoutByUser(t.Context(), c.realm, matrixUser))
	for _, token := range tokens {
		c.requireOnAllMembers(t, token, false)
	}
	c.requireOnAllMembers(t, c.login(t), true)
}

func existing(t *testing.T, c *matrixCell) {
	token := c.login(t)
	reply, err := c.nextClient().Start(t.Context(), client.Journey{Realm: c.realm, Tree: treePages, Session: token})
	if err != nil || reply.Success == nil || reply.Success.TokenID != "" || reply.Success.NoSession {
		t.Errorf("starting a login with a sufficient session: %+v, %v; want success without a new token", reply, err)
	}
	c.requireOnAllMembers(t, token, true)
}

// levelOf attempts a session upgrade to a higher authentication level, as the given user.
func (c *matrixCell) levelOf(t *testing.T, token wire.TokenID, user string) (wire.Reply, error) {
	t.Helper()
	c = c.withSession(token)
	return c.next(t, c.start(t, treeLevel), user)
}

func upgrade(t *testing.T, c *matrixCell) {
	old := c.login(t)
	holder := c.withSession(old)
	step := holder.start(t, treeLevel)
	c.requireOnAllMembers(t, old, true)
	token := holder.finish(t, step, matrixUser)
	c.requireOnAllMembers(t, token, true)
	c.requireOnAllMembers(t, old, false)
	properties, err := c.nextClient().SessionProperties(t.Context(), token)
	if err != nil || property(properties, "demo.place") != "pages" {
		t.Errorf("the upgraded session lost a property: %v, %v", properties, err)
	}
	// It satisfies both trees.
	for _, tree := range []string{treePages, treeLevel} {
		reply, err := c.nextClient().Start(t.Context(), client.Journey{Realm: c.realm, Tree: tree, Session: token})
		if err != nil || reply.Success == nil {
			t.Errorf("the upgraded session does not satisfy %s: %+v, %v", tree, reply, err)
		}
	}
}

func failedUpgrade(t *testing.T, c *matrixCell) {
	old := c.login(t)
	if reply, err := c.levelOf(t, old, "nobody"); !isLoginFailure(err) {
		t.Errorf("an upgrade as an unknown user: %+v, %v; want a login failure", reply, err)
	}
	if reply, err := c.levelOf(t, old, "user1"); !client.IsStatus(err, 400) {
		t.Errorf("an upgrade as another user: %+v, %v; want AM's error 124", reply, err)
	}
	c.requireOnAllMembers(t, old, true)
}

func forceAuth(t *testing.T, c *matrixCell) {
	old := c.login(t)
	holder := c.withSession(old)
	token := holder.answerPages(t, holder.startWith(t, client.Journey{Tree: treePages, ForceAuth: true}), 0)
	if slices.Contains([]wire.TokenID{old, ""}, token) {
		t.Error("ForceAuth did not issue a new token")
	}
	c.requireOnAllMembers(t, token, true)
	c.requireOnAllMembers(t, old, false)
}
