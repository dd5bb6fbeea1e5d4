package bench

import (
	"bytes"
	"context"
	"net/http"
	"sync/atomic"

	"sojourn/cmd/internal/chaos/load"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// oidcApp is an OpenID Connect application that signs in one user, who already has a session. It
// sends its requests to the members in round-robin order.
type oidcApp struct {
	*load.App

	baseURLs []string
	next     int
	session  wire.TokenID
}

// newOIDCApp registers the test application as an OAuth client if necessary, logs the user in, and
// returns the application with the user's session.
func (t *benchTarget) newOIDCApp(ctx context.Context, r *connRing, user User, firstMember int) (*oidcApp, error) {
	app := &oidcApp{App: load.NewApp(t.server.Realm, &http.Transport{DisableCompression: true}, requestTimeout), next: firstMember}
	for _, m := range t.server.Members {
		app.baseURLs = append(app.baseURLs, "http://"+m.Addr+t.server.Path)
	}
	if err := t.operator().WithClient(ctx, func(ctx context.Context, c *client.Client) error { return app.Register(ctx, c) }); err != nil {
		return nil, err
	}
	_, token, err := recordLogin(ctx, r, t.server, user)
	app.session = wire.TokenID(token)
	return app, err
}

func (a *oidcApp) nextBaseURL() string {
	a.next++
	return a.baseURLs[a.next%len(a.baseURLs)]
}

// signIn runs the authorization code flow once: it gets a code from one member and redeems the code
// at the next member.
func (a *oidcApp) signIn(ctx context.Context) (load.Tokens, error) {
	code, err := a.RequestCode(ctx, a.nextBaseURL(), a.session)
	if err != nil {
		return load.Tokens{}, err
	}
	return a.RedeemCode(ctx, a.nextBaseURL(), code)
}

// signInSubject returns a benchmark case that runs the authorization code flow for a user who
// already has a session. Each operation is one authorization request and one token request.
func signInSubject(name string, t *benchTarget) Subject {
	s := t.server.newSubject(name, nil)
	var workers atomic.Int64
	s.prepare = func(ctx context.Context) (operation, error) {
		r := newConnRing(t.server.Members, 0)
		defer r.close()
		app, err := t.newOIDCApp(ctx, r, t.user, int(workers.Add(1)))
		if err != nil {
			return operation{}, err
		}
		return operation{
			do: func(ctx context.Context) error {
				_, err := app.signIn(ctx)
				return err
			},
			close: app.HTTP.CloseIdleConnections,
		}, nil
	}
	return s
}

// introspectSubject returns a benchmark case that introspects a valid access token, as a resource
// server does for each request.
func introspectSubject(name string, t *benchTarget) Subject {
	return t.server.newSubject(name, func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		app, err := t.newOIDCApp(ctx, r, t.user, 0)
		if err != nil {
			return nil, err
		}
		defer app.HTTP.CloseIdleConnections()
		tokens, err := app.signIn(ctx)
		if err != nil {
			return nil, err
		}
		path, header, body := app.IntrospectionRequest(tokens.Access)
		req := request{path: t.server.Path + path, headers: header, contentType: "application/x-www-form-urlencoded", body: []byte(body)}
		return func(ctx context.Context) error {
			status, body, err := r.send(ctx, req)
			if err == nil && (status != http.StatusOK || !bytes.HasPrefix(body, []byte(`{"active":true`))) {
				err = wrongResponseError(name, status, body)
			}
			return err
		}, nil
	})
}
