package admin_test

import (
	"context"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"sojourn/http/api/apitest"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// slow is a login history whose Logins method blocks until found is closed.
type slow struct {
	asked atomic.Int32
	found chan struct{}
}

func (s *slow) Logins(context.Context, logbook.Query) ([]logbook.Login, error) {
	s.asked.Add(1)
	<-s.found
	return nil, nil
}

func (*slow) Count(context.Context, logbook.Query, logbook.By) ([]logbook.Count, error) {
	return nil, nil
}

func (*slow) Timeline(context.Context, logbook.Query) ([]logbook.Event, error) { return nil, nil }

func (*slow) Figures(context.Context, string) (logbook.Figures, error) { return logbook.Figures{}, nil }

// Each caller runs one login query at a time. A caller's other queries wait, without delaying other callers.
func TestOneLoginQueryPerCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logins := &slow{found: make(chan struct{})}
		r := apitest.New(t, func(c *apitest.Config) { c.Ops.Logins = logins })
		r.Users.All["/alpha"] = map[string]identity.Identity{}
		var asking sync.WaitGroup
		var answered, refused atomic.Int32
		ask := func(name string, times int) {
			r.Users.All["/alpha"][name] = identity.Identity{Realm: "/alpha", Name: name, Attributes: map[string][]string{identity.AttributeRole: {realm.Reader.String()}}}
			token, _ := r.Login("/alpha", name)
			for range times {
				asking.Go(func() {
					switch w := r.Do(apitest.Request{Method: "GET", Path: "/alpha/realm-config/sojourn/logins?_queryFilter=true", Cookie: token}); w.Code {
					case 200:
						answered.Add(1)
					case 503:
						refused.Add(1)
					default:
						t.Errorf("%d %s", w.Code, w.Body)
					}
				})
			}
			synctest.Wait()
		}
		if ask("anna", 4); logins.asked.Load() != 1 {
			t.Errorf("%d queries of one user are running at once, want 1", logins.asked.Load())
		}
		for _, name := range []string{"bob", "cat", "dan"} { // two users may share a slot by chance, but not all
			ask(name, 1)
		}
		if logins.asked.Load() < 2 {
			t.Error("the queries of other users wait for anna's query")
		}
		close(logins.found)
		asking.Wait()
		if answered.Load() != 7 || refused.Load() != 0 {
			t.Errorf("%d queries succeeded and %d were rejected, want 7 and 0", answered.Load(), refused.Load())
		}
	})
}

// queryRecorder is a login history that records the realm of each query.
type queryRecorder struct {
	slow

	within []string
}

func (h *queryRecorder) Logins(_ context.Context, q logbook.Query) ([]logbook.Login, error) {
	h.within = append(h.within, q.Within)
	return nil, nil
}

func (h *queryRecorder) Figures(_ context.Context, within string) (logbook.Figures, error) {
	h.within = append(h.within, within)
	return logbook.Figures{}, nil
}

// Login queries use the realm name exactly as stored, because an early release may have created a realm whose name
// a new realm could not have.
func TestLoginQueryAcceptsLegacyRealmName(t *testing.T) {
	const old = "/A\u0308lt"
	logins := &queryRecorder{}
	r := apitest.New(t, func(c *apitest.Config) { c.Ops.Logins = logins })
	r.Realms[old] = r.Realms["/alpha"]
	for _, what := range []string{"logins", "figures"} {
		if w := r.Do(apitest.Request{Method: "GET", Path: "/realm-config/sojourn/" + what + "?realm=" + url.QueryEscape(old), Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
			t.Errorf("%s: %d %s", what, w.Code, w.Body)
		}
	}
	if !slices.Equal(logins.within, []string{old, old}) {
		t.Errorf("the queries were for the realms %q, want the stored name twice", logins.within)
	}
}
