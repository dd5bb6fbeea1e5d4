package logbook

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestUnhealthyJourneys(t *testing.T) {
	// In events, s is a success, w a wrong password and e a server error of Login. S is a success of another
	// journey, o is an outage, and a dot is a pause of ten minutes. A and B are denials of two verified users, d is
	// any other denial, P publishes Login, and l is a late success of a login that began before that. The events
	// alternate between two members.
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
		{"rolled back", "eeeeP", ""},
		{"one error after a rollback", "eeeePe", ""},
		{"still broken", "eeePeee", "Login failing 6/6"},
		{"everyone is denied", "sPAwBA", "Login denies everyone 0/1"},
		{"one user repeats", "PABBBBBBBBBBBBdddddddddddd", "Login denies everyone 0/0"},
		{"the old version still admits", "PAlBA", "Login denies everyone 0/1"},
		{"one user is denied", "PAAAA", "Login 0/0"},
		{"guessing against a script", "dddddd", "Login 0/0"},
		{"others are admitted", "sAAAddd", ""},
		{"several are denied lately", "sABA", "Login 0/1"},
		{"denials are rolled back", "ABAP", ""},
	} {
		now := time.Unix(1_770_000_000, 0)
		var members [2]Tally
		var published time.Time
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
				member.CountServerError("/a", "Login", Incident{At: now, Began: now})
			case 'o':
				member.CountServerError("/a", "", Incident{At: now, Began: now})
			case 'A', 'B', 'd':
				member.CountDenial(&Login{Realm: "/a", Tree: "Login", Latest: now, User: string(event)}, event != 'd')
			case 'l':
				member.Ended(&Login{Realm: "/a", Tree: "Login", Began: published.Add(-time.Minute), Latest: now, Outcome: Succeeded})
			case 'P':
				published = now
			case '.':
				now = now.Add(10 * time.Minute)
			}
		}
		all := members[0].Figures(now, "/a")
		all.Add(members[1].Figures(now, "/a"))
		for i := range all.Health {
			all.Health[i].IsDefault = true
			all.Health[i].IgnoreBefore(published, "Login")
		}
		got := ""
		for _, h := range all.Unhealthy() {
			verdict := map[bool]string{true: " failing"}[h.IsFailing()] + map[bool]string{true: " denies everyone"}[h.DeniesEveryone()]
			got += fmt.Sprintf("%s%s %d/%d", h.Journey, verdict, h.Errors, h.Errors+h.Succeeded)
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
		if other := members[0].Figures(now, "/b"); len(other.Health) > 0 {
			t.Errorf("%s: another realm sees %v", tc.name, other.Health)
		}
	}
}
