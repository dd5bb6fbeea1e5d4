package clientstatus

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

var (
	noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	wiki = Key{Realm: "/", ID: "wiki", StableID: "1"}
)

func mismatch(uri string) Refusal {
	return Refusal{Endpoint: "authorize", Code: "redirect_uri_mismatch", RedirectURI: uri}
}

func TestLoginsAreCountedPerDay(t *testing.T) {
	r := NewRecorder(noon)
	r.RecordSuccess(wiki, true, noon)
	r.RecordSuccess(wiki, false, noon)
	r.RecordSuccess(wiki, true, noon.AddDate(0, 0, 2))
	r.RecordSuccess(wiki, true, noon.AddDate(0, 0, 2))
	recreated := Key{Realm: "/", ID: "wiki", StableID: "2"}
	got := r.Report([]Key{wiki, recreated}, noon.AddDate(0, 0, 3)).Clients
	if want := [Days]int{Days - 4: 1, Days - 2: 2}; got[0].Logins != want || got[1].TotalLogins() != 0 {
		t.Errorf("logins = %v and %v, want %v and none", got[0].Logins, got[1].Logins, want)
	}
	if later := r.Report([]Key{wiki}, noon.AddDate(1, 0, 0)).Clients[0]; later.TotalLogins() != 0 {
		t.Errorf("logins after a year = %v", later.Logins)
	}
}

func TestFloodDoesNotDisplaceRealErrors(t *testing.T) {
	r := NewRecorder(noon)
	wrongSecret, realURI := Refusal{Endpoint: "access_token", Code: "invalid_client"}, mismatch("https://wiki.example.com/back")
	for _, refusal := range []Refusal{wrongSecret, realURI, realURI} {
		r.RecordRefusal(wiki, refusal, noon)
	}
	for i := range 100 {
		r.RecordRefusal(wiki, mismatch(fmt.Sprint(i, "\xff", strings.Repeat("é", 2000))), noon.Add(time.Duration(i)*time.Second))
	}
	errs := r.Report([]Key{wiki}, noon).Clients[0].Errors
	for _, want := range []Refusal{wrongSecret, realURI} {
		if !slices.ContainsFunc(errs, func(e Error) bool { return e.Refusal == want }) {
			t.Errorf("%v was displaced", want)
		}
	}
	if newest := errs[0].RedirectURI; len(errs) != MaxErrors || !strings.HasPrefix(newest, "99") || len(newest) > maxTextBytes+len("…") || !utf8.ValidString(newest) {
		t.Errorf("%d errors, the newest with the URI %q", len(errs), newest)
	}
}

func TestNumberOfClientsIsBounded(t *testing.T) {
	r := NewRecorder(noon)
	for i := range maxClients + 10 {
		key := Key{ID: fmt.Sprint(i)}
		r.RecordSuccess(key, true, noon)
		r.RecordRefusal(key, Refusal{}, noon)
	}
	if len(r.usage) != maxClients || len(r.errors) != maxClientsWithErrors {
		t.Errorf("%d clients, %d with errors", len(r.usage), len(r.errors))
	}
}

func TestReportsAreMerged(t *testing.T) {
	later := noon.Add(time.Hour)
	a, b := NewRecorder(noon), NewRecorder(later)
	for r, now := range map[*Recorder]time.Time{a: later, b: noon} {
		r.RecordSuccess(wiki, true, now)
		r.RecordRefusal(wiki, mismatch("x"), now)
	}
	report := a.Report([]Key{wiki}, later)
	report.Add(b.Report([]Key{wiki}, later))
	got, want := report.Clients[0], Error{Refusal: mismatch("x"), Count: 2, First: noon, Last: later}
	if got.TotalLogins() != 2 || got.LastSuccess != later || !slices.Equal(got.Errors, []Error{want}) || report.Since != later {
		t.Errorf("merged report = %+v", report)
	}
	if own := a.Report([]Key{wiki}, later).Clients[0]; own.Errors[0].Count != 1 {
		t.Errorf("merging has changed the recorder: %+v", own)
	}
}

func TestDeriveState(t *testing.T) {
	before, after := noon.Add(-time.Hour), noon.Add(time.Hour)
	used := func(errs ...Error) Activity { return Activity{LastSuccess: noon, Errors: errs} }
	for name, tc := range map[string]struct {
		status  Status
		created time.Time
		missing []string
		want    State
	}{
		"new":                      {created: after, want: Unused},
		"new, member missing":      {created: after, missing: []string{"m2"}, want: Idle},
		"older than the records":   {created: before, want: Idle},
		"error before a success":   {status: Status{Activity: used(Error{Last: before})}, want: Working},
		"error after a success":    {status: Status{Activity: used(Error{Last: after})}, want: Failing},
		"resolved error":           {status: Status{Activity: used(Error{Last: after, Resolved: true})}, want: Working},
		"user not in the group":    {status: Status{Activity: used(Error{Last: after, Refusal: Refusal{Code: "access_denied"}})}, want: Working},
		"expired refresh token":    {status: Status{Activity: used(Error{Last: after, Refusal: Refusal{Code: "invalid_grant", GrantType: "refresh_token"}})}, want: Working},
		"old secret":               {status: Status{OldSecretExpiry: after, Activity: Activity{LastSuccess: noon, LastOldSecret: noon}}, want: UsesOldSecret},
		"switched to a new secret": {status: Status{OldSecretExpiry: after, Activity: Activity{LastSuccess: noon, LastOldSecret: before, LastCurrentSecret: noon}}, want: Working},
	} {
		if got := tc.status.DeriveState(tc.created, Coverage{Since: noon, MissingMembers: tc.missing}); got != tc.want {
			t.Errorf("%s: state = %s, want %s", name, got, tc.want)
		}
	}
}

func BenchmarkRecordSuccess(b *testing.B) {
	r := NewRecorder(noon)
	b.ReportAllocs()
	for b.Loop() {
		r.RecordSuccess(wiki, true, noon)
	}
}
