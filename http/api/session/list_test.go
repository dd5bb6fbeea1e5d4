package session_test

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

// slowList is a store whose ListByUser blocks until the context ends.
type (
	store    = *apitest.Sessions
	slowList struct{ store }
)

func (slowList) ListByUser(ctx context.Context, _ realm.Name, _ string, _ session.ID, _ int) ([]session.Session, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

// A session query times out after the realm's SessionListTimeout.
func TestSessionListTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := apitest.New(t, func(c *apitest.Config) {
			settings := realm.DefaultSettings()
			settings.SessionListTimeout = 7 * time.Second
			c.API.Realms = apitest.Realms{"/alpha": &settings}
			c.Session.Store = slowList{}
		})
		began := time.Now()
		w := r.Do(apitest.Request{
			Method: http.MethodGet, Path: "/realms/root/realms/alpha/sessions?_queryFilter=username%20eq%20%22demo%22",
			Header: apitest.Bearer(apitest.OperatorToken),
		})
		if took := time.Since(began); w.Code != http.StatusServiceUnavailable || took != 7*time.Second {
			t.Errorf("%d %s after %v", w.Code, w.Body, took)
		}
	})
}
