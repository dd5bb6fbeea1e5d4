package e2e

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
)

func journeyCases() []storeCase {
	return []storeCase{
		{"several pages", severalPages},
		{"wrong answers", wrongAnswers},
		{"the same answers again", sameAgain},
		{"the last answers again", lastAgain},
		{"other answers to an old step", otherAnswers},
		{"no pages", zeroPage},
		{"no session", noSession},
		{"allowlisting", allowlisting},
		{"another store while journeys run", switching},
	}
}

func severalPages(t *testing.T, c *matrixCell) {
	step := c.start(t, treePages)
	want := map[string]string{"In-Memory": "IN_MEMORY_AUTH", "CTS": "CTS_AUTH", "JWT": "JWT_AUTH"}[c.journeys]
	asks := []string{"NameCallback", "ChoiceCallback", "TextOutputCallback", "PasswordCallback"}
	answers := answersOfPages()
	for i, callback := range asks {
		if got := string(step.Callbacks[0].Type); got != callback {
			t.Fatalf("page %d starts with a %s, want %s", i+1, got, callback)
		}
		if got := storeOf(t, step.AuthID); got != want {
			t.Errorf("the journey store is %q at page %d, want %q", got, i+1, want)
		}
		if i < len(asks)-1 {
			step = c.must(t, step, answers[i])
		}
	}
	token := c.finish(t, step, answers[len(answers)-1])
	kind := "CTS"
	if c.client {
		kind = "JWT"
	}
	if got := typeOf(t, string(token)); got != kind {
		t.Errorf("the session type is %q, want %q", got, kind)
	}
	c.requireOnAllMembers(t, token, true)
}

func wrongAnswers(t *testing.T, c *matrixCell) {
	step := c.start(t, treePages)
	for _, value := range answersOfPages()[:3] {
		step = c.must(t, step, value)
	}
	reply, err := c.next(t, step, "a wrong password")
	if !isLoginFailure(err) {
		t.Fatalf("a wrong password: %+v, %v; want a login failure", reply, err)
	}
	// The login has ended, so the correct password counts as a different answer to an old step.
	if reply, err = c.next(t, step, cheapPassword); !isTimeout(err) {
		t.Errorf("the correct password after the login failed: %+v, %v; want error 110", reply, err)
	}
	if reply, err = c.next(t, step, "a wrong password"); !isLoginFailure(err) && !isTimeout(err) {
		t.Errorf("repeating the wrong password: %+v, %v; want a login failure or error 110", reply, err)
	}
	refused := c.start(t, treePages)
	refused = c.must(t, refused, matrixUser)
	refused = c.must(t, refused, 0)
	if reply, err = c.next(t, refused, 1); !isLoginFailure(err) { // the button "No"
		t.Errorf("answering the confirmation with No: %+v, %v; want a login failure", reply, err)
	}
}

func sameAgain(t *testing.T, c *matrixCell) {
	step := c.start(t, treePages)
	answers := answersOfPages()
	for i, value := range answers[:3] {
		once := c.must(t, step, value)
		again := c.must(t, step, value)
		if a, b := once.Callbacks[0], again.Callbacks[0]; a.Type != b.Type {
			t.Errorf("answering page %d twice returned a %s and then a %s, want the same", i+1, a.Type, b.Type)
		}
		step = again
	}
	c.requireOnAllMembers(t, c.finish(t, step, answers[3]), true)
}

func lastAgain(t *testing.T, c *matrixCell) {
	step := c.start(t, treePages)
	answers := answersOfPages()
	for _, value := range answers[:3] {
		step = c.must(t, step, value)
	}
	var tokens []wire.TokenID
	uids := map[string]bool{}
	for range 3 {
		token := c.finish(t, step, answers[3])
		v, err := c.nextClient().Peek(t.Context(), token)
		if err != nil || !v.Valid {
			t.Fatalf("validating the token from a repeated step: %+v, %v; want it valid", v, err)
		}
		uids[v.SessionUID] = true
		tokens = append(tokens, token)
	}
	if len(uids) != 1 {
		t.Errorf("one login created %d sessions, want 1", len(uids))
	}
	for _, token := range tokens[1:] {
		if !c.client && token != tokens[0] {
			t.Error("repeating the last step returned a different token")
		}
	}
	if ended, err := c.nextClient().Logout(t.Context(), tokens[0]); err != nil || !ended {
		t.Fatalf("logout: %t, %v", ended, err)
	}
	for _, token := range tokens {
		c.requireOnAllMembers(t, token, false)
	}
	// Repeating the last step must not recreate a logged-out session.
	if reply, err := c.next(t, step, answers[3]); err == nil && reply.Success != nil {
		c.requireOnAllMembers(t, reply.Success.TokenID, false)
	}
}

func otherAnswers(t *testing.T, c *matrixCell) {
	first := c.start(t, treePages)
	second := c.must(t, first, matrixUser)
	if reply, err := c.next(t, first, "user1"); !isTimeout(err) {
		t.Errorf("other answers to the first page: %+v, %v; want error 110", reply, err)
	}
	third := c.must(t, second, 0)
	if reply, err := c.next(t, second, 1); !isTimeout(err) {
		t.Errorf("other answers to the second page: %+v, %v; want error 110", reply, err)
	}
	// The rejected answers do not disturb the login.
	c.requireOnAllMembers(t, c.answerPages(t, third, 2), true)
	if reply, err := c.next(t, third, 1); !isTimeout(err) {
		t.Errorf("other answers after the end: %+v, %v; want error 110", reply, err)
	}
}

func zeroPage(t *testing.T, c *matrixCell) {
	j := client.Journey{Realm: c.realm, Tree: treeLogin, Username: matrixUser, Password: cheapPassword}
	reply, err := c.nextClient().Start(t.Context(), j)
	if err != nil || reply.Success == nil {
		t.Fatalf("username and password in headers: %+v, %v; want success", reply, err)
	}
	c.requireOnAllMembers(t, reply.Success.TokenID, true)
	j.Password = "a wrong one"
	if reply, err := c.nextClient().Start(t.Context(), j); !isLoginFailure(err) {
		t.Errorf("a wrong password in a header: %+v, %v; want a login failure", reply, err)
	}
}

func noSession(t *testing.T, c *matrixCell) {
	step := c.startWith(t, client.Journey{Tree: treePages, NoSession: true})
	for _, value := range answersOfPages()[:3] {
		step = c.must(t, step, value)
	}
	reply, err := c.next(t, step, cheapPassword)
	if err != nil || reply.Success == nil || !reply.Success.NoSession || reply.Success.TokenID != "" {
		t.Errorf("with noSession: %+v, %v; want success without a token", reply, err)
	}
}

// allowlistState returns PingAM's whitelist-state claim of an authId, or "" if it has none.
func allowlistState(t *testing.T, id wire.SignedAuthID) string {
	t.Helper()
	_, rest, _ := strings.Cut(string(id), ".")
	payload, _, _ := strings.Cut(rest, ".")
	raw, err := base64.RawURLEncoding.DecodeString(payload)
	must(t, err)
	var claims map[string]any
	must(t, json.Unmarshal(raw, &claims))
	state, _ := claims["whitelist-state"].(string)
	return state
}

func allowlisting(t *testing.T, c *matrixCell) {
	defer c.setStores(t, c.stores, "")
	c.setStores(t, c.stores, `,"authenticationSessionsWhitelist":true`)
	step := c.start(t, treePages)
	seen := map[string]bool{}
	answers := answersOfPages()
	for i := range answers {
		state := allowlistState(t, step.AuthID)
		if state == "" || seen[state] {
			t.Errorf("page %d: whitelist-state is %q, want a new, nonempty value", i+1, state)
		}
		seen[state] = true
		if i == len(answers)-1 {
			break
		}
		after := c.must(t, step, answers[i])
		if reply, err := c.next(t, step, []any{"user1", 0, 1}[i]); !isTimeout(err) {
			t.Errorf("page %d: other answers: %+v, %v; want error 110", i+1, reply, err)
		}
		step = after
	}
	c.setStores(t, c.stores, "")
	// A login that started with allowlisting still finishes, and a new login has no allowlist claim.
	c.requireOnAllMembers(t, c.finish(t, step, answers[len(answers)-1]), true)
	if state := allowlistState(t, c.start(t, treePages).AuthID); state != "" {
		t.Errorf("without allowlisting, whitelist-state is %q, want none", state)
	}
}

// switching changes the realm's stores while logins and sessions exist. Existing ones stay in their store, and new
// ones use the new settings.
func switching(t *testing.T, c *matrixCell) {
	defer c.setStores(t, c.stores, "")
	first := c.must(t, c.start(t, treePages), matrixUser)
	kept := storeOf(t, first.AuthID)
	sessions := []wire.TokenID{c.login(t)}
	begun := []wire.Step{}
	for _, other := range storeMatrix() {
		if other == c.stores {
			continue
		}
		c.setStores(t, other, "")
		sessions = append(sessions, c.login(t))
		begun = append(begun, c.must(t, c.start(t, treePages), matrixUser))
		for _, token := range sessions {
			c.requireOnAllMembers(t, token, true)
		}
	}
	c.setStores(t, c.stores, "")
	first = c.must(t, first, 1)
	if now := storeOf(t, first.AuthID); now != kept {
		t.Errorf("a login in progress moved from store %q to %q", kept, now)
	}
	sessions = append(sessions, c.answerPages(t, first, 2))
	for _, step := range begun {
		sessions = append(sessions, c.answerPages(t, step, 1))
	}
	for i, token := range sessions {
		c.requireOnAllMembers(t, token, true)
		if i%2 == 0 {
			if ended, err := c.nextClient().Logout(t.Context(), token); err != nil || !ended {
				t.Errorf("logout of session %d: %t, %v", i, ended, err)
			}
			c.requireOnAllMembers(t, token, false)
		}
	}
}
