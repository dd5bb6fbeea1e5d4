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

// signer is an application that signs u in at the members in turn.
type signer struct {
	*load.App

	bases   []string
	next    int
	session wire.TokenID
}

// signIn makes one, and the application known to the server if it is not.
func (t *benchTarget) signIn(ctx context.Context, r *ring, u User, next int) (*signer, error) {
	s := &signer{App: load.NewApp(t.server.Realm, &http.Transport{DisableCompression: true}, requestTimeout), next: next}
	for _, m := range t.server.Members {
		s.bases = append(s.bases, "http://"+m.Addr+t.server.Path)
	}
	if err := t.operator().With(ctx, func(ctx context.Context, c *client.Client) error { return s.Register(ctx, c) }); err != nil {
		return nil, err
	}
	_, token, err := travel(ctx, r, t.server, u)
	s.session = wire.TokenID(token)
	return s, err
}

func (s *signer) base() string {
	s.next++
	return s.bases[s.next%len(s.bases)]
}

func (s *signer) once(ctx context.Context) (load.Tokens, error) {
	code, err := s.Code(ctx, s.base(), s.session)
	if err != nil {
		return load.Tokens{}, err
	}
	return s.Redeem(ctx, s.base(), code)
}

// signIn has an application sign in who has a session already: a request of the browser's, and one
// of the application's, that gives it tokens.
func signIn(name string, t *benchTarget) Subject {
	s := t.server.subject(name, nil)
	var workers atomic.Int64
	s.prepare = func(ctx context.Context) (operation, error) {
		r := newRing(t.server.Members, 0)
		defer r.close()
		app, err := t.signIn(ctx, r, t.user, int(workers.Add(1)))
		if err != nil {
			return operation{}, err
		}
		return operation{
			do: func(ctx context.Context) error {
				_, err := app.once(ctx)
				return err
			},
			close: app.HTTP.CloseIdleConnections,
		}, nil
	}
	return s
}

// introspect asks whether an access token is good, as whoever serves an application does with each
// request.
func introspect(name string, t *benchTarget) Subject {
	return t.server.subject(name, func(ctx context.Context, r *ring) (func(context.Context) error, error) {
		app, err := t.signIn(ctx, r, t.user, 0)
		if err != nil {
			return nil, err
		}
		defer app.HTTP.CloseIdleConnections()
		tokens, err := app.once(ctx)
		if err != nil {
			return nil, err
		}
		path, header, body := app.Introspection(tokens.Access)
		q := request{path: t.server.Path + path, headers: header, kind: "application/x-www-form-urlencoded", body: []byte(body)}
		return func(ctx context.Context) error {
			status, body, err := r.post(ctx, q)
			if err == nil && (status != http.StatusOK || !bytes.HasPrefix(body, []byte(`{"active":true`))) {
				err = wrong(name, status, body)
			}
			return err
		}, nil
	})
}
