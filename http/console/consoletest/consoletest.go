// Package consoletest serves console screens on the in-memory REST API of package apitest, and
// provides a browser without JavaScript to test them with.
package consoletest

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/script/machine"
	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/console/ui"
	"sojourn/http/journeytest"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Config describes the server under test.
type Config struct {
	Screens []ui.Screen
	// API, if set, changes the configuration of the REST API.
	API func(*apitest.Config)
}

// Server is a console with the realms "/" and "/alpha". Its users are "chief" (administrator),
// "helper" (support) and "wall" (reader) in "/", and "local" (administrator) in "/alpha".
type Server struct {
	*apitest.Fixture

	// Mux serves the console and the REST API under /am.
	Mux *http.ServeMux
	// AuditedRequests counts the API requests that were reported to the audit log.
	AuditedRequests atomic.Int64
	History         History
}

// New returns a server with the screens in cfg.
func New(t testing.TB, cfg Config) *Server {
	t.Helper()
	s := &Server{Mux: http.NewServeMux()}
	s.Fixture = apitest.New(t, func(c *apitest.Config) {
		c.API.Now, c.API.Observer, c.Ops.Logins = time.Now, requestCounter{&s.AuditedRequests}, &s.History
		c.Ops.Traffic = s.History.countTraffic
		c.API.ClientIP = func(r *http.Request) string { return strings.Split(r.RemoteAddr, ":")[0] }
		if cfg.API != nil {
			cfg.API(c)
		}
	})
	s.Now = time.Now()
	console, err := ui.NewHandler(ui.Config{API: s.Mux, LoginPreview: newPages(t, s.Handler).RenderPreview}, cfg.Screens...)
	if err != nil {
		t.Fatal(err)
	}
	s.Mux.Handle("/am/json/", s.Handler)
	s.Mux.Handle("/am"+ui.Path, s.MountPage(api.AllRealms, console.Serve))
	s.Mux.Handle("/am"+ui.Path+"/", s.MountPage(api.AllRealms, console.Serve))
	s.AddUser("/", "chief", "administrator")
	s.AddUser("/", "helper", "support")
	s.AddUser("/", "wall", "reader")
	s.AddUser("/alpha", "local", "administrator")
	return s
}

// AddUser stores a user with a full name and an email address. role may be empty.
func (s *Server) AddUser(realmName realm.Name, name, role string, edits ...func(*identity.Identity)) {
	s.T.Helper()
	user := identity.Identity{
		Realm: realmName, Name: name, Status: identity.Active, Hash: "x",
		Attributes: map[string][]string{"cn": {strings.ToUpper(name[:1]) + name[1:] + " Lee"}, "mail": {name + "@example.com"}},
	}
	if role == realm.Administrator.String() {
		user = user.WithAdmin(true)
	} else if role != "" {
		user.Attributes["sojournRole"] = []string{role}
	}
	for _, edit := range edits {
		edit(&user)
	}
	if _, err := s.Users.PutIdentity(s.T.Context(), user, false); err != nil {
		s.T.Fatal(err)
	}
}

// requestCounter is an api.Observer that counts requests.
type requestCounter struct{ count *atomic.Int64 }

func (c requestCounter) OnRequest(*api.Request)     { c.count.Add(1) }
func (requestCounter) OnResponse(*api.Request, int) {}

// History is a login history with fixed content. Hold its lock to change it while requests run.
type History struct {
	sync.Mutex

	All   []logbook.Login
	Stats logbook.Figures
	// Events holds the other entries of timelines, which every user has.
	Events []logbook.Event
	// Traffic holds the counts of journeys by name. The filters of a query do not change them.
	Traffic map[string]logbook.Traffic
	// TrafficQuery is the latest query of the counts.
	TrafficQuery logbook.TrafficQuery
	// Err makes searches of the login history fail.
	Err error
}

// Logins implements admin.Logins.
func (h *History) Logins(_ context.Context, q logbook.Query) ([]logbook.Login, error) {
	h.Lock()
	defer h.Unlock()
	return slices.DeleteFunc(slices.Clone(h.All), func(l logbook.Login) bool { return !q.Matches(&l) }), h.Err
}

// Timeline implements admin.Logins.
func (h *History) Timeline(ctx context.Context, q logbook.Query) ([]logbook.Event, error) {
	logins, err := h.Logins(ctx, q)
	h.Lock()
	defer h.Unlock()
	return logbook.Timeline(logins, h.Events, q.Limit), err
}

// Count implements admin.Logins. The console does not use it.
func (*History) Count(context.Context, logbook.Query, logbook.By) ([]logbook.Count, error) {
	return nil, errors.ErrUnsupported
}

// Figures implements admin.Logins.
func (h *History) Figures(_ context.Context, within string) (logbook.Figures, error) {
	h.Lock()
	defer h.Unlock()
	stats := h.Stats
	stats.Journeys = slices.DeleteFunc(slices.Clone(stats.Journeys), func(c logbook.Count) bool { return !strings.HasPrefix(c.Realm, within) })
	return stats, nil
}

func (h *History) countTraffic(_ context.Context, q logbook.TrafficQuery) (logbook.Traffic, error) {
	h.Lock()
	defer h.Unlock()
	h.TrafficQuery = q
	return h.Traffic[q.Journey], h.Err
}

// NewSandbox returns a runner for journey tests whose scripts run in this process.
func NewSandbox() *journeytest.Runner {
	limits := machine.DefaultLimits()
	limits.Time = time.Minute // the CPU time of the whole process counts, including that of parallel tests
	return journeytest.NewRunner(limits.Run, time.Hour)
}
