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

// slow are logins that nobody finds before the end of found.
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

func (*slow) Figures(context.Context, string) (logbook.Figures, error) { return logbook.Figures{}, nil }

// Whoever asks for many logins at once waits for them, and others do not.
func TestOneQuestionAtATime(t *testing.T) {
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
			t.Errorf("%d of one person's questions are under way", logins.asked.Load())
		}
		for _, name := range []string{"bob", "cat", "dan"} { // who may share a place by chance, but not all
			ask(name, 1)
		}
		if logins.asked.Load() < 2 {
			t.Error("others wait for her")
		}
		close(logins.found)
		asking.Wait()
		if answered.Load() != 7 || refused.Load() != 0 {
			t.Errorf("%d are answered, %d refused", answered.Load(), refused.Load())
		}
	})
}

// heard is what logins were asked for.
type heard struct {
	slow

	within []string
}

func (h *heard) Logins(_ context.Context, q logbook.Query) ([]logbook.Login, error) {
	h.within = append(h.within, q.Within)
	return nil, nil
}

func (h *heard) Figures(_ context.Context, within string) (logbook.Figures, error) {
	h.within = append(h.within, within)
	return logbook.Figures{}, nil
}

// Logins name a realm as it is stored: one of an early release may be called as no new one is.
func TestLoginsOfAnOldRealm(t *testing.T) {
	const old = "/A\u0308lt"
	logins := &heard{}
	r := apitest.New(t, func(c *apitest.Config) { c.Ops.Logins = logins })
	r.Realms[old] = r.Realms["/alpha"]
	for _, what := range []string{"logins", "figures"} {
		if w := r.Do(apitest.Request{Method: "GET", Path: "/realm-config/sojourn/" + what + "?realm=" + url.QueryEscape(old), Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
			t.Errorf("%s: %d %s", what, w.Code, w.Body)
		}
	}
	if !slices.Equal(logins.within, []string{old, old}) {
		t.Errorf("asked for %q", logins.within)
	}
}
