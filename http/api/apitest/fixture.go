package apitest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/cts/sessions"
	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/api/groups"
	"sojourn/http/api/login"
	"sojourn/http/api/session"
	"sojourn/http/api/users"
	"sojourn/http/changelog"
	"sojourn/http/clientstatus"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Noon is the initial time on every fixture's clock.
var Noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC) //nolint:gochecknoglobals // Go has no time.Time constants

// OperatorToken is the operator token that every fixture accepts.
const OperatorToken = "an operator token for tests"

// Response bodies that many tests expect.
const (
	AccessDenied = `{"code":401,"reason":"Unauthorized","message":"Access Denied"}`
	Forbidden    = `{"code":403,"reason":"Forbidden","message":"Forbidden"}`
	NotFound     = `{"code":404,"reason":"Not Found","message":"Not Found"}`
	Unavailable  = `{"code":503,"reason":"Service Unavailable","message":"Service Unavailable"}`
	NotJSON      = `{"code":400,"reason":"Bad Request","message":"The request could not be processed because the provided content is not valid JSON"}`
	// PageEnd is the JSON that follows the results on the last page of a list.
	PageEnd = `,"pagedResultsCookie":null,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`
)

// Fixture serves the whole API from in-memory stores.
type Fixture struct {
	T testing.TB
	*api.Handler

	Store     *Sessions
	Users     *Users
	Docs      *Documents
	Service   *config.Service // changes Docs
	Changes   *Changes
	Grants    *Grants
	Clients   *Clients
	Members   *Members
	Keyring   *Keys
	Realms    Realms
	Now       time.Time
	HealthErr error // the error that health checks and Backup return; nil means healthy
	// NotReady makes the test server's readiness check fail. It is atomic, so a test can set it
	// while requests are running, which is not safe with the HealthErr field.
	NotReady   atomic.Bool
	BackupData []byte

	logins atomic.Uint64 // number of calls to Login, which makes each session's ID unique
}

// Config holds the configuration of the router and of every API module.
type Config struct {
	API     api.Config
	Login   login.Config
	Session session.Config
	Users   users.Config
	Groups  groups.Config
	Admin   admin.Config
	Ops     admin.Cluster
}

// Modules returns the configured API modules, for passing to api.New.
func (c Config) Modules() []api.Module {
	return []api.Module{c.Login, c.Session, c.Users, c.Groups, c.Admin, c.Ops}
}

// New returns a Fixture that serves the REST API from in-memory stores, with the realms
// "/" and "/alpha". The edit functions can change the configuration before the handler is built.
func New(t testing.TB, edit ...func(*Config)) *Fixture {
	t.Helper()
	r := &Fixture{
		T:       t,
		Store:   newSessions(),
		Users:   &Users{All: map[realm.Name]map[string]identity.Identity{}},
		Docs:    &Documents{All: map[DocumentKey]realm.Document{}},
		Grants:  &Grants{},
		Changes: &Changes{},
		Members: &Members{All: threeMembers()},
		Keyring: &Keys{},
		Realms:  Realms{"/": newSettings("AMCtxId"), "/alpha": newSettings("AMCtxId", "LoginLocation", "am.x")},
		Now:     Noon,
	}
	r.Clients = &Clients{Recorder: clientstatus.NewRecorder(Noon), fixture: r}
	r.Service = &config.Service{
		History:     config.NewHistory(r.Docs, func() time.Time { return r.Now }, slog.New(slog.DiscardHandler)),
		Environment: config.NewEnvironment(realm.DefaultDeployment()),
		Origin:      func(context.Context) changelog.Origin { return changelog.Origin{Via: changelog.ViaREST} },
		OnWrite:     func(context.Context, config.Write) {},
	}
	userService, writer, groupService := r.newServices()
	cfg := Config{
		API: api.Config{
			Path:            "/am",
			Sessions:        r.Store,
			Realms:          r.Realms,
			OperatorToken:   OperatorToken,
			User:            r.SessionUser,
			ProcessSettings: realm.DefaultDeployment(),
			TransactionID:   func(context.Context) string { return "" },
			ClientIP:        func(req *http.Request) string { return req.RemoteAddr },
			Log:             slog.New(slog.NewTextHandler(t.Output(), nil)),
			Now:             func() time.Time { return r.Now },
		},
		Login: login.Config{
			Journeys:          noJourneys{},
			Phones:            noJourneys{},
			AuthIDKeys:        sync.OnceValue(func() *wire.AuthIDKeys { return &wire.AuthIDKeys{Active: bytes.Repeat([]byte{7}, wire.MinKey)} }),
			EnsureKeysCurrent: func(context.Context) error { return nil },
			AdmitLogin:        func(context.Context) bool { return true },
		},
		Session: session.Config{Store: r.Store, Users: r.Users, RevokeAll: userService.Editor.RevokeAll, Changes: sessions.NewFeed(1), Ready: r.Ready, BeginStream: beginCanceledStream},
		Users:   users.Config{Service: userService, Sessions: r.Store, Grants: r.Grants, Client: r.Grants.Client, Clients: r.Docs.clients, PreviewClaims: previewSubject, Rand: rand.Reader, Stream: r.Users.Stream, Exported: r.Users.Exported, Invitations: users.Invitations{LoginPage: loginPage}},
		Groups:  groups.Config{Groups: groupService, User: userService.Identity, Clients: r.Docs.clients},
		Admin: admin.Config{
			SignIn:  plainSignIn{},
			Service: r.Service, Attachments: r.Docs, Users: writer, Realms: realmDeleter{r}, Archive: &Backup{}, Logouts: noLogouts{}, Jobs: noJobs{}, Changes: r.Changes, Clients: r.Clients,
			NodeTypes:          nodes.Builtin(),
			DefaultRedirectURI: func() string { return "https://login.example.com/am/XUI/return" },
			ProbeURL:           func(context.Context, string) error { return nil },
			CheckProvider:      func(context.Context, *realm.IdentityProvider) (bool, error) { return false, nil },
			CallWebhook:        func(context.Context, realm.Name, string, map[string]string) error { return realm.ErrNoDocument },
			CheckScript:        acceptAllScripts, CheckDraft: acceptAllScripts,
			ProviderTrials: admin.ProviderTrials{Runner: echoTrials{}, Key: []byte("test")},
			Emails:         admin.Emails{BuiltIn: builtInEmails{}, Host: "login.example.com", LoginPage: loginPage, Delivery: func() wire.EmailDelivery { return wire.DeliveryNone }, User: r.Users.Identity},
		},
		Ops: admin.Cluster{
			Prove:        func(challenge string) (string, error) { return challenge, nil },
			User:         r.Users.Identity,
			ReadJourneys: r.Service.ReadJourneys,
			Derived:      plainSignIn{}.Derived,
			RealmCreated: func(context.Context, realm.Name) (time.Time, error) { return time.Time{}, nil },
			Health:       r, Members: r.Members, Keys: r.Keyring, Backups: r,
			Setup: func(context.Context) (wire.Setup, error) { return wire.Setup{}, nil },
			Build: admin.Build{Version: "0.1.0", Revision: "abc", Date: "2026-March-01 12:00"},
		},
	}
	for _, e := range edit {
		e(&cfg)
	}
	h, err := api.New(cfg.API, cfg.Modules()...)
	if err != nil {
		t.Fatal(err)
	}
	r.Handler = h
	return r
}

// acceptAllScripts is an admin.ScriptValidator that reports no errors.
func acceptAllScripts(context.Context, tree.Script, []tree.Script) ([]*script.Error, error) {
	return nil, nil
}

// beginCanceledStream returns a context that is already canceled, so that event streams close at
// once and tests can request them like any other endpoint.
func beginCanceledStream(ctx context.Context, _ bool) (context.Context, error) {
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	return ctx, nil
}

func (f *Fixture) Live() error { return f.HealthErr }

// Ready is the fake readiness check. It returns a "no leader" error if f.NotReady is set, and
// otherwise f.HealthErr.
func (f *Fixture) Ready() error {
	if f.NotReady.Load() {
		return errors.New("no leader")
	}
	return f.HealthErr
}

// Backup writes f.BackupData to w as a fake backup, or returns f.HealthErr if that is set.
func (f *Fixture) Backup(_ context.Context, w io.Writer) error {
	if f.HealthErr != nil {
		return f.HealthErr
	}
	_, err := w.Write(f.BackupData)
	return err
}

// Restore fakes restoring a backup by saving its input in f.BackupData. It rejects the input "cut"
// as a truncated backup, and "large" as one with an oversized record.
func (f *Fixture) Restore(_ context.Context, src io.Reader) (err error) {
	switch f.BackupData, err = io.ReadAll(src); string(f.BackupData) {
	case "cut":
		return fmt.Errorf("restore: %w", &api.InvalidError{Err: errors.New("not a whole backup")})
	case "large":
		return fmt.Errorf("restore: %w", &api.InvalidError{Err: errors.New("a thing of 2 bytes is larger than the store takes: at most 1")})
	}
	return err
}

// newSettings returns default realm settings that expose the given session properties and allow
// redirects to app.example.com.
func newSettings(sessionProperties ...string) *realm.Settings {
	s := realm.DefaultSettings()
	s.SessionProperties = sessionProperties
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

// previewSubject stands in for the OpenID provider, with an ID token that has only a subject.
func previewSubject(_ *api.Request, _ *realm.Client, user identity.Identity, _ string) (wire.ClaimsPreview, error) {
	token, err := json.Marshal(map[string]string{"sub": user.Name})
	return wire.ClaimsPreview{Allowed: true, Scopes: []string{"openid"}, IDToken: token}, err
}

func loginPage() string { return "https://login.example.com/am/XUI/" }
