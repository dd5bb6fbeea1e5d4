package oauth2_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/access"
	"sojourn/actors/journey"
	"sojourn/cts"
	"sojourn/cts/clientside"
	"sojourn/cts/ctstest"
	"sojourn/cts/grant"
	"sojourn/cts/logout"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/oauth2"
	"sojourn/http/oauth2/dynamic"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// fixture serves the OAuth endpoints on a real store, with a clock that tests advance.
type fixture struct {
	*apitest.Fixture
	documentHost documentHost

	clock        *ctstest.Clock
	store        *cts.Store
	sessions     *sessions.Service
	grants       *grant.Service
	clients      clients
	http         http.Handler
	staleKeysErr error        // returned by the check for newer keys
	sessionErr   error        // if set, every session lookup fails with it
	log          bytes.Buffer // the log of the endpoints

	tokenWrites atomic.Int64
	lagging     atomic.Bool
	loginReply  journey.Reply // the result of every password grant's login

	logouts     *logout.Service
	logoutStore hookedStore
}

// countingStore counts the writes of generic tokens.
type countingStore struct {
	*cts.Store
	writes *atomic.Int64
	// lagging hides all tokens from lists until the member has caught up.
	lagging *atomic.Bool
}

func (c countingStore) ListTokens(ctx context.Context, kind token.Kind, prefix []byte, limit int) ([]token.Token, error) {
	if c.lagging.Load() {
		return nil, nil
	}
	return c.Store.ListTokens(ctx, kind, prefix, limit)
}

func (c countingStore) CatchUp(ctx context.Context) error {
	c.lagging.Store(false)
	return c.Store.CatchUp(ctx)
}

func (c countingStore) PutToken(ctx context.Context, put token.Put) (token.Token, bool, error) {
	c.writes.Add(1)
	return c.Store.PutToken(ctx, put)
}

const (
	serverOrigin   = "https://sso.example.com"
	secret         = "a secret of 32 characters or more" //nolint:gosec // a test secret
	appRedirectURI = "https://app.example.com/back"
)

func newFixture(t testing.TB) *fixture {
	t.Helper()
	s := &fixture{clock: ctstest.NewClock(apitest.Noon)}
	s.store = ctstest.Open(t, cts.Config{Now: s.clock.Now})
	sealing, err := grant.NewKeys(clientside.Secrets{Active: make([]byte, 32)})
	if err != nil {
		t.Fatal(err)
	}
	var keys []clientside.Key
	for _, a := range []clientside.Algorithm{clientside.HS256, clientside.Direct} {
		keys = append(keys, clientside.Key{Purpose: clientside.Session, Algorithm: a, Generation: 1, Active: true, Secret: bytes.Repeat([]byte{byte(len(a))}, 32)})
	}
	holders, err := clientside.NewKeys(keys)
	if err != nil {
		t.Fatal(err)
	}
	s.grants = grant.New(grant.Config{
		Store: countingStore{Store: s.store, writes: &s.tokenWrites, lagging: &s.lagging}, Keys: func() *grant.Keys { return sealing }, CheckKeysCurrent: func(context.Context) error { return s.staleKeysErr }, Now: s.clock.Now, Rand: rand.Reader,
		MaxLifetime: func(context.Context, realm.Name) (time.Duration, error) { return 7 * 24 * time.Hour, nil },
	})
	s.logoutStore.Store = s.store
	s.logouts = logout.New(logout.Config{
		Store: &s.logoutStore, Now: s.clock.Now, Rand: rand.Reader,
		Clients: func(ctx context.Context, r realm.Name) (map[string]*realm.Client, error) {
			return s.clients.withLogoutURI(ctx, r)
		},
	})
	s.Fixture = apitest.New(t, func(c *apitest.Config) {
		s.sessions, err = sessions.New(sessions.Config{
			Store: s.store, Realms: c.API.Realms, Keys: sessionKeys, ClientSideKeys: func() *clientside.Keys { return holders },
			Grants: s.grants, Applications: s.logouts,
			ServerID: "01", Audit: slog.New(slog.DiscardHandler), Now: s.clock.Now, Rand: rand.Reader,
		})
		if err != nil {
			t.Fatal(err)
		}
		c.API.Sessions, c.API.Now = s, s.clock.Now
		c.API.Log = slog.New(slog.NewTextHandler(io.MultiWriter(&s.log, t.Output()), nil))
		c.API.Origins = []string{"https://listed.example.com"}
	})
	hash, err := realm.HashClientSecret(secret, [16]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	s.clients = clients{"app": {
		ID: "app", StableID: "app-1", Secret: hash, RedirectURIs: []string{appRedirectURI}, PostLogoutRedirectURIs: []string{"https://app.example.com/bye"}, Origins: []string{"https://app.example.com"},
		Scopes: []string{"openid", "profile", "email"}, GrantTypes: []string{"authorization_code", "refresh_token", "client_credentials"}, ImpliedConsent: true,
	}, "spa": {
		ID: "spa", StableID: "spa-1", Public: true, RedirectURIs: []string{appRedirectURI}, Scopes: []string{"openid", "profile"}, GrantTypes: []string{"authorization_code", "refresh_token"}, ImpliedConsent: true,
	}}
	s.Realms["/alpha"].Provider = &realm.Provider{
		CodeLifetime: 2 * time.Minute, AccessTokenLifetime: time.Hour, RefreshTokenLifetime: 7 * 24 * time.Hour, IDTokenLifetime: time.Hour,
		IssueRefreshTokens: true, RotateRefreshTokens: true, IncludeSubname: true, AllowSkipConsent: true,
		ACRJourneys: map[string]string{"mfa": "Second"},
	}
	s.Users.All["/alpha"] = map[string]identity.Identity{"ann": {Realm: "/alpha", Name: "ann"}, "bob": {Realm: "/alpha", Name: "bob"}}
	registry := s.newRegistry()
	served, err := oauth2.New(oauth2.Config{
		Dynamic: registry, OnRegistered: func(*api.Request, dynamic.Metadata) {},
		LogIn: func(*api.Request, string, string, identity.Secret) (journey.Reply, error) {
			return s.loginReply, nil
		},
		Site: func() string { return serverOrigin }, Clients: withDynamic{s.clients, registry}, Grants: s.grants, Logouts: s.logouts, Signer: signer{}, Sessions: s.sessions, Pages: fakePages{}, Activity: s.Clients.Recorder, User: s.Users.Lookup,
		Access: &access.Cache{Lookup: s.Users.Lookup, Revocation: s.revocation},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.http = served.Handler(s.Handler)
	return s
}

// revocation behaves as userstore.ByRealm does: it returns no ID for an LDAP user.
func (f *fixture) revocation(ctx context.Context, r realm.Name, name string) (string, identity.Revocation, error) {
	who, err := f.Users.Lookup(ctx, r, name)
	if who.InDirectory {
		who = who.WithoutID()
	}
	return who.AccountID(), who.Revocation(), err
}

// Session and Touch implement api.Sessions.
func (f *fixture) Session(ctx context.Context, token session.TokenID) (session.Session, error) {
	if f.sessionErr != nil {
		return session.Session{}, f.sessionErr
	}
	return f.sessions.Session(ctx, token)
}

func (f *fixture) Touch(x session.Session, now time.Time) { f.sessions.Touch(x, now) }

func sessionKeys() session.TokenKeys {
	return session.NewTokenKeys(bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32))
}

// login creates a session as a journey does.
func (f *fixture) login(name string, edit ...func(*session.CreateRequest)) (session.TokenID, session.Session) {
	f.T.Helper()
	x := session.New(
		session.Policy{MaxSession: 2 * time.Hour, TouchInterval: time.Minute},
		session.Principal{Realm: "/alpha", Username: name, UniversalID: realm.Name("/alpha").UniversalID(name, "dc=example")}, f.clock.Now())
	_, _ = rand.Read(x.Journey[:])
	x.ID, x.Trees = sessionKeys().SessionID(x.Journey), []string{"Login"}
	c := session.CreateRequest{Session: x}
	for _, e := range edit {
		e(&c)
	}
	made, err := f.sessions.Create(f.T.Context(), c)
	if err != nil {
		f.T.Fatal(err)
	}
	return made.Token, made.Session
}

// clients is a fake client store, keyed by client ID. The clients exist in every realm except the root realm.
type clients map[string]*realm.Client

func (c clients) Client(_ context.Context, r realm.Name, id string) (*realm.Client, error) {
	if found := c[id]; found != nil && r != realm.Root {
		return found, nil
	}
	return nil, realm.ErrNoClient
}

func (clients) AllowsPasswordGrant(context.Context, realm.Name) (bool, error) { return false, nil }

func (c clients) AllowsClientOrigin(_ context.Context, r realm.Name, origin string) (bool, error) {
	for _, one := range c {
		for _, listed := range one.Origins {
			if listed == origin && r != realm.Root {
				return true, nil
			}
		}
	}
	return false, nil
}

// signer signs tokens with a test key.
type signer struct{}

//nolint:gochecknoglobals // expensive to generate
var signingKey = sync.OnceValue(func() jose.JSONWebKey {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	return jose.JSONWebKey{Key: key, KeyID: "1", Algorithm: "RS256", Use: "sig"}
})

func (signer) Sign(_ context.Context, _ realm.Name, typ jose.ContentType, algorithm string, claims []byte) (string, error) {
	return signWithType(typ, algorithm, claims)
}

func signWithType(typ jose.ContentType, algorithm string, claims []byte) (string, error) {
	with, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(algorithm), Key: signingKey()}, new(jose.SignerOptions).WithType(typ))
	if err != nil {
		return "", err
	}
	made, err := with.Sign(claims)
	if err != nil {
		return "", err
	}
	return made.CompactSerialize()
}

var publicKeys = sync.OnceValue(func() *jose.JSONWebKeySet {
	key := signingKey()
	return &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{key.Public()}}
})

func (signer) Public(context.Context, realm.Name) (*jose.JSONWebKeySet, error) {
	return publicKeys(), nil
}

// fakePages is a fake page renderer whose responses name the page that would be shown.
type fakePages struct{}

func writeText(r *api.Request, status int, text string) { r.Write(status, []byte(text)) }

func (fakePages) ShowConsent(r *api.Request, _ *realm.Client, scopes []string, fields url.Values) {
	writeText(r, http.StatusOK, "consent "+strings.Join(scopes, " ")+"\n"+fields.Encode())
}

func (fakePages) ShowAuthorizeError(r *api.Request, why string) {
	writeText(r, http.StatusBadRequest, "fault: "+why)
}

func (fakePages) ShowUnavailable(r *api.Request, err error, _ url.Values) {
	writeText(r, r.PrepareError(err).Status, "busy")
}

func (fakePages) ShowFormPost(r *api.Request, to string, fields url.Values) {
	writeText(r, http.StatusOK, "post to "+to+"\n"+fields.Encode())
}

// testRequest describes a request to an OAuth endpoint.
type testRequest struct {
	method, path string // below /oauth2
	form         url.Values
	cookie       session.TokenID
	header       map[string]string
	clientIP     string
}

func (f *fixture) do(a testRequest) *httptest.ResponseRecorder {
	f.T.Helper()
	method, body := a.method, a.form.Encode()
	if method == "" {
		method = http.MethodGet
		if a.form != nil {
			method = http.MethodPost
		}
	}
	in := httptest.NewRequestWithContext(f.T.Context(), method, "http://127.0.0.1/am/oauth2"+a.path, strings.NewReader(body))
	in.RemoteAddr = cmp.Or(a.clientIP, in.RemoteAddr)
	if a.form != nil {
		in.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if a.cookie != "" {
		in.Header.Set("Cookie", "iPlanetDirectoryPro="+string(a.cookie))
	}
	for name, value := range a.header {
		in.Header.Set(name, value)
	}
	out := httptest.NewRecorder()
	f.http.ServeHTTP(out, in)
	return out
}

// params returns the parameters of a valid authorization request, with the changes applied. Changes are pairs of
// name and value, and an empty value removes the parameter.
func params(changes ...string) url.Values {
	all := url.Values{"client_id": {"app"}, "redirect_uri": {appRedirectURI}, "response_type": {"code"}, "scope": {"openid"}, "state": {"s 1"}, "nonce": {"n-1"}}
	for i := 0; i < len(changes); i += 2 {
		if all.Set(changes[i], changes[i+1]); changes[i+1] == "" {
			all.Del(changes[i])
		}
	}
	return all
}

// authorize sends an authorization request and returns the redirect's target and parameters, as parseRedirect does.
func (f *fixture) authorize(cookie session.TokenID, changes ...string) (to string, reply url.Values) {
	f.T.Helper()
	return f.parseRedirect(f.do(testRequest{path: "/alpha/authorize?" + params(changes...).Encode(), cookie: cookie}))
}

// parseRedirect returns the target and the parameters of a redirect. If there is no redirect, to is the response body.
func (f *fixture) parseRedirect(out *httptest.ResponseRecorder) (to string, reply url.Values) {
	f.T.Helper()
	to, query, _ := strings.Cut(out.Header().Get("Location"), "?")
	reply, err := url.ParseQuery(query)
	if err != nil {
		f.T.Fatal(err)
	}
	if to == "" {
		to = out.Body.String()
	}
	return to, reply
}

// tokens is a response of the token endpoint.
type tokens struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
	IDToken string `json:"id_token"`
	Scope   string `json:"scope"`
	Error   string `json:"error"`
}

// exchange posts a form to the token endpoint. It authenticates as the client app unless the form has a client_id.
func (f *fixture) exchange(form ...string) (tokens, *httptest.ResponseRecorder) {
	f.T.Helper()
	all := url.Values{}
	for i := 0; i < len(form); i += 2 {
		all.Set(form[i], form[i+1])
	}
	a := testRequest{path: "/alpha/access_token", form: all, header: map[string]string{}}
	if !all.Has("client_id") {
		r := http.Request{Header: http.Header{}}
		r.SetBasicAuth("app", url.QueryEscape(secret))
		a.header["Authorization"] = r.Header.Get("Authorization")
	}
	out := f.do(a)
	var got tokens
	if err := json.Unmarshal(out.Body.Bytes(), &got); err != nil {
		f.T.Fatalf("%v: %s", err, out.Body)
	}
	return got, out
}

// code returns an authorization code for the given session, by default for the client app.
func (f *fixture) code(cookie session.TokenID, changes ...string) string {
	f.T.Helper()
	to, reply := f.authorize(cookie, changes...)
	if to != appRedirectURI || reply.Get("code") == "" {
		f.T.Fatalf("want an authorization code, got %s %v", to, reply)
	}
	return reply.Get("code")
}

// introspect reports whether introspection by the client app finds the token active.
func (f *fixture) introspect(token string) bool {
	f.T.Helper()
	out := f.do(testRequest{path: "/alpha/introspect", form: url.Values{"token": {token}, "client_id": {"app"}, "client_secret": {secret}}})
	var got struct{ Active *bool }
	if err := json.Unmarshal(out.Body.Bytes(), &got); err != nil || got.Active == nil {
		f.T.Fatalf("introspect: %d %s", out.Code, out.Body)
	}
	return *got.Active
}
