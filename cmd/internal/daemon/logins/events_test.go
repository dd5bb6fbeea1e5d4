package logins

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"sojourn/http/logbook"
)

func TestChangesSurviveARestartAndAFloodOfOtherEvents(t *testing.T) {
	const limit = 64
	now := time.Unix(1_800_000_000, 0)
	config := Config{
		Dir: t.TempDir(), MaxLogins: limit, Retention: time.Hour, IsDiskLow: func() bool { return false },
		Now: func() time.Time { return now }, Log: slog.New(slog.DiscardHandler),
	}
	reopen := func(use func(*Events)) {
		t.Helper()
		events, err := OpenEvents(config)
		if err != nil {
			t.Fatal(err)
		}
		use(events)
		if err := events.Close(); err != nil {
			t.Fatal(err)
		}
	}
	want := []logbook.Event{
		{Kind: logbook.ChangeEvent, Realm: "/", User: "ann", Text: "disabled", Author: "desk"},
		{Kind: logbook.EmailEvent, Realm: "/", User: "bob", Text: "sent"},
	}
	reopen(func(events *Events) {
		events.Add(want[0])
		for i := range 10 * limit {
			events.Add(logbook.Event{Kind: logbook.EmailEvent, Realm: "/", User: fmt.Sprint("user", i), Text: "sent"})
		}
		events.Add(want[1])
		for i := range 10 * limit {
			events.Add(logbook.Event{Kind: logbook.AccessEvent, Realm: "/", User: fmt.Sprint("user", i)})
			events.Add(logbook.Event{Kind: logbook.RefusalEvent, Realm: "/", User: fmt.Sprint("user", i), Failed: true})
		}
	})
	reopen(func(events *Events) {
		for _, e := range want {
			e.Time = now
			if got, err := events.find(t.Context(), logbook.Query{User: e.User, Limit: 10}); err != nil || len(got) != 1 || got[0] != e {
				t.Errorf("got %+v, %v; want %+v", got, err, e)
			}
		}
	})
}
