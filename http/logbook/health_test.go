package logbook

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestUnhealthyJourneys(t *testing.T) {
	// In events, s is a success, w a wrong password and e a server error of Login. S is a success of another
	// journey, o is an outage, and a dot is a pause of ten minutes. The events alternate between two members.
	for _, tc := range []struct{ name, events, want string }{
		{"wrong passwords", "wwwwww", ""},
		{"two errors", "see", ""},
		{"errors in a row", strings.Repeat("s", 100) + "ewee", "Login failing 3/103"},
		{"another journey works", "eeSeS", "Login failing 3/3"},
		{"nobody has tried since", "eee..", "Login failing 0/0"},
		{"long ago", "eee......", ""},
		{"just repaired", "eeees", "Login 4/5"},
		{"repaired", "eeee.s", ""},
		{"rare errors", "eee" + strings.Repeat("s", 28), ""},
		{"an outage", "sooo", " failing 3/4"},
		{"after an outage", "oooS", " 3/4"},
		{"a past outage", "ooo.", ""},
	} {
		now := time.Unix(1_770_000_000, 0)
		var members [2]Tally
		for i, event := range tc.events {
			now = now.Add(time.Second)
			switch member := &members[i%2]; event {
			case 's':
				member.Ended(&Login{Realm: "/a", Tree: "Login", Latest: now, Outcome: Succeeded})
			case 'S':
				member.Ended(&Login{Realm: "/a", Tree: "Other", Latest: now, Outcome: Succeeded})
			case 'w':
				member.Ended(&Login{Realm: "/a", Tree: "Login", Latest: now, Outcome: Failed})
			case 'e':
				member.CountServerError("/a", "Login", ServerError{At: now})
			case 'o':
				member.CountServerError("/a", "", ServerError{At: now})
			case '.':
				now = now.Add(10 * time.Minute)
			}
		}
		all := members[0].Figures(now, "/a")
		all.Add(members[1].Figures(now, "/a"))
		got := ""
		for _, h := range all.Unhealthy() {
			got += fmt.Sprintf("%s%s %d/%d", h.Journey, map[bool]string{true: " failing"}[h.IsFailing()], h.Errors, h.Errors+h.Succeeded)
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
		if other := members[0].Figures(now, "/b"); len(other.Health) > 0 {
			t.Errorf("%s: another realm sees %v", tc.name, other.Health)
		}
	}
}
