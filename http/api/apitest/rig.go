package apitest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	cts "sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/api/login"
	"sojourn/http/api/session"
	"sojourn/http/api/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Noon is when every rig begins.
var Noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC) //nolint:gochecknoglobals // a constant that Go cannot spell

// OperatorToken is that of every rig.
const OperatorToken = "an operator token for tests"

// Answers that many calls have in common.
const (
	AccessDenied = `{"code":401,"reason":"Unauthorized","message":"Access Denied"}`
	Forbidden    = `{"code":403,"reason":"Forbidden","message":"Forbidden"}`
	Missing      = `{"code":404,"reason":"Not Found","message":"Not Found"}`
	Unavailable  = `{"code":503,"reason":"Service Unavailable","message":"Service Unavailable"}`
	NotJSON      = `{"code":400,"reason":"Bad Request","message":"The request could not be processed because the provided content is not valid JSON"}`
	// PageEnd is what follows the results of a page that is the last.
	PageEnd = `,"pagedResultsCookie":null,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`
)

// Rig is the whole API over stores in memory.
type Rig struct {
	T testing.TB
	*api.Handler

	Store   *Sessions
	Users   *Users
	Docs    *Documents
	Grants  *Grants
	Members *Members
	Keyring *Keys
	Realms  Realms
	Now     time.Time
	Well    error // what Health says
	// Ill makes it fall ill while it is asked.
	Ill   atomic.Bool
	Saved []byte
}

// Config is the configuration of every room.
type Config struct {
	API     api.Config
	Login   login.Config
	Session session.Config
	Users   users.Config
	Admin   admin.Config
	Ops     admin.Cluster
}

// Rooms are what a Config mounts.
func (c Config) Rooms() []api.Room { return []api.Room{c.Login, c.Session, c.Users, c.Admin, c.Ops} }

// New makes a rig; edits change its configuration.
func New(t testing.TB, edit ...func(*Config)) *Rig {
	t.Helper()
	r := &Rig{
		T:       t,
		Store:   newSessions(),
		Users:   &Users{All: map[realm.Name]map[string]identity.Identity{}},
		Docs:    &Documents{All: map[DocumentKey]realm.Document{}},
		Grants:  &Grants{},
		Members: &Members{All: threeMembers()},
		Keyring: &Keys{},
		Realms:  Realms{"/": settingsOf("AMCtxId"), "/alpha": settingsOf("AMCtxId", "LoginLocation", "am.x")},
		Now:     Noon,
	}
	editor := &account.Editor{Users: r.Users, Hash: r.Users.HashPassword, Sessions: r.Store, Now: func() time.Time { return r.Now }}
	cfg := Config{
		API: api.Config{
			Path:          "/am",
			Sessions:      r.Store,
			Realms:        r.Realms,
			OperatorToken: OperatorToken,
			User:          r.Users.Identity,
			Role: func(ctx context.Context, who cts.Principal) (realm.Role, error) {
				found, err := r.Users.Lookup(ctx, who.Realm, who.Username)
				if errors.Is(err, identity.ErrNotFound) {
					err = nil
				}
				return found.Role(realm.RoleGroups{}), err
			},
			Process:       realm.DefaultDeployment(),
			TransactionID: func(context.Context) string { return "" },
			ClientIP:      func(q *http.Request) string { return q.RemoteAddr },
			Log:           slog.New(slog.NewTextHandler(t.Output(), nil)),
			Now:           func() time.Time { return r.Now },
		},
		Login: login.Config{
			Journeys: noJourneys{},
			Phones:   noJourneys{},
			AuthIDs:  sync.OnceValue(func() *wire.AuthIDKeys { return &wire.AuthIDKeys{Active: bytes.Repeat([]byte{7}, wire.MinKey)} }),
			Current:  func(context.Context) error { return nil },
			Begins:   func(context.Context) bool { return true },
		},
		Session: session.Config{Store: r.Store, Users: r.Users, RevokeAll: editor.RevokeAll, Changes: sessions.NewFeed(1), Ready: r.Ready, Stream: endedStream},
		Users:   users.Config{Store: r.Users, Editor: editor, Sessions: r.Store, Grants: r.Grants, Client: r.Grants.Client, Rand: rand.Reader, Stream: r.Users.Stream, Exported: r.Users.Exported},
		Admin: admin.Config{
			Documents: r.Docs, Users: r.Users, Sessions: r.Store, Archive: &Backup{},
			Process: realm.DefaultDeployment(), NodeTypes: nodes.Builtin(), CheckWebhook: func(realm.Webhook) error { return nil },
			JudgeScript: faultless, JudgeDraft: faultless,
		},
		Ops: admin.Cluster{
			Health: r, Members: r.Members, Keys: r.Keyring, Backups: r,
			Build: admin.Build{Version: "0.1.0", Revision: "abc", Date: "2026-March-01 12:00"},
		},
	}
	for _, e := range edit {
		e(&cfg)
	}
	h, err := api.New(cfg.API, cfg.Rooms()...)
	if err != nil {
		t.Fatal(err)
	}
	r.Handler = h
	return r
}

// faultless finds nothing wrong with any script.
func faultless(context.Context, tree.Script, []tree.Script) ([]*script.Error, error) { return nil, nil }

// endedStream ends as it begins, so that a test may ask for one as for anything.
func endedStream(ctx context.Context, _ bool) (context.Context, error) {
	ctx, end := context.WithCancel(ctx)
	end()
	return ctx, nil
}

func (r *Rig) Live() error { return r.Well }
func (r *Rig) Ready() error {
	if r.Ill.Load() {
		return errors.New("no leader")
	}
	return r.Well
}

// Backup and Restore keep what they are given.
func (r *Rig) Backup(_ context.Context, w io.Writer) error {
	if r.Well != nil {
		return r.Well
	}
	_, err := w.Write(r.Saved)
	return err
}

func (r *Rig) Restore(_ context.Context, from io.Reader) (err error) {
	switch r.Saved, err = io.ReadAll(from); string(r.Saved) {
	case "cut":
		return fmt.Errorf("restore: %w", &api.InvalidError{Err: errors.New("not a whole backup")})
	case "large":
		return fmt.Errorf("restore: %w", &api.InvalidError{Err: errors.New("a thing of 2 bytes is larger than the store takes: at most 1")})
	}
	return err
}

func settingsOf(names ...string) *realm.Settings {
	s := realm.DefaultSettings()
	s.SessionProperties = names
	s.GotoPatterns = []string{"https://app.example.com/"}
	return &s
}

type noJourneys struct{}

var errNoJourneys = errors.New("no journeys in this test")

func (noJourneys) HandleResponse(context.Context, realm.Name, bool, string, string) error {
	return factor.ErrNoPendingPush
}

func (noJourneys) UpdateDeviceToken(context.Context, realm.Name, string, string, string) error {
	return factor.ErrNoPendingPush
}

func (noJourneys) Start(context.Context, journey.StartRequest) (journey.Reply, error) {
	return journey.Reply{}, errNoJourneys
}

func (noJourneys) Resume(context.Context, journey.ResumeRequest) (journey.Reply, error) {
	return journey.Reply{}, errNoJourneys
}

func (noJourneys) ResumeSuspended(context.Context, journey.ResumeSuspendedRequest) (journey.Reply, error) {
	return journey.Reply{}, errNoJourneys
}
