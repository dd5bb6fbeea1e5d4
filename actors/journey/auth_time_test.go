package journey

import (
	"testing"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
)

// A member of release 0.4.0 that continues a login takes its age from the pending property alone.
func TestWaitingLoginRecordsItsAuthTime(t *testing.T) {
	const earlier = "2026-03-01T11:00:00Z"
	own := map[string]string{node.PropertyUser: "ann", session.PropertyAuthTime: earlier}
	for name, c := range map[string]struct {
		session       map[string]string
		methods, want string
	}{
		"session":              {session: own, want: earlier},
		"session and password": {session: own, methods: "password=2000", want: ""},
		"remember-me cookie":   {methods: "password=1 rememberMe=1", want: unknownAuthTime},
	} {
		e := executor{request: node.Request{Session: c.session}}
		e.state.Ending.User = "ann"
		e.state.Login.Evidence = Evidence{User: "ann", Methods: account.ParseMethods(c.methods)}
		e.noteAuthTime()
		if got, noted := e.state.Ending.Properties[session.PropertyAuthTime]; !noted || got != c.want {
			t.Errorf("%s: got %q (recorded: %t), want %q", name, got, noted, c.want)
		}
	}
}
