package session_test

import (
	"context"
	"errors"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/http/api/apitest"
)

// When no stream is available, a browser gets a 200 with a retry delay, because EventSource never reconnects after
// a 503. Other clients get the usual error.
func TestEventSourceGetsRetryInsteadOf503(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("too many")
		r, _ := newFeedFixture(t, 3, func(c *apitest.Config) {
			c.Session.BeginStream = func(context.Context, bool) (context.Context, error) { return nil, full }
		})
		token, _ := r.Login("/alpha", "bjensen")
		browser := map[string]string{"Accept": "text/event-stream", "Cookie": "iPlanetDirectoryPro=" + string(token)}
		pauses := map[string]bool{}
		for range 10 {
			time.Sleep(37 * time.Millisecond)
			l := openStream(t, r, "/realms/root/realms/alpha", browser)
			got := l.received()
			if l.status != 200 || l.header.Get("Content-Type") != "text/event-stream" || len(got) != 3 || got[2] != "END" ||
				!regexp.MustCompile(`^retry: 1\d{4}$`).MatchString(got[0]) || got[1] != `event: over|data: {"reason":"Too many notification streams: try again later"}` {
				t.Fatalf("%d %v %q", l.status, l.header, got)
			}
			pauses[got[0]] = true
		}
		if len(pauses) < 10 {
			t.Errorf("the retry delays are not all different, so browsers would reconnect together: %v", pauses)
		}
		browser["Cookie"] = "iPlanetDirectoryPro=x"
		if l := openStream(t, r, "/realms/root/realms/alpha", browser); l.status != 401 {
			t.Errorf("an invalid session: got status %d, want 401", l.status)
		}
		operator := apitest.Bearer(apitest.OperatorToken)
		operator["Accept"] = "text/event-stream"
		if l := openStream(t, r, "", operator); l.status != 503 {
			t.Errorf("the operator: got status %d, want 503", l.status)
		}
	})
}
