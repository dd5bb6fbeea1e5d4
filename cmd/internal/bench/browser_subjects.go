package bench

import (
	"bytes"
	"context"
	"net/http"
)

// Page opens the login page, as browsers do.
func Page(s Server) Subject {
	q := request{method: http.MethodGet, path: s.Path + "/XUI/?service=" + s.Journey + "&realm=/" + s.Realm, headers: "Accept-Language: en\r\n"}
	return s.subject("page", func(_ context.Context, r *ring) (func(context.Context) error, error) {
		return func(ctx context.Context) error {
			status, body, err := r.post(ctx, q)
			if err == nil && (status != http.StatusOK || !bytes.Contains(body, []byte(`name="authId"`))) {
				err = wrong("page", status, body)
			}
			return err
		}, nil
	})
}

// ForwardAuth asks for a request of u, as a reverse proxy does.
func ForwardAuth(s Server, u User) Subject {
	return s.subject("forward-auth", func(ctx context.Context, r *ring) (func(context.Context) error, error) {
		_, token, err := travel(ctx, r, s, u)
		if err != nil {
			return nil, err
		}
		q := request{method: http.MethodGet, path: s.Path + "/forward-auth", headers: "Cookie: iPlanetDirectoryPro=" + token +
			"\r\nX-Forwarded-Method: GET\r\nX-Forwarded-Proto: http\r\nX-Forwarded-Host: app.example.com\r\nX-Forwarded-Uri: /\r\n"}
		return func(ctx context.Context) error {
			status, body, err := r.post(ctx, q)
			if err == nil && status != http.StatusOK {
				err = wrong("forward-auth", status, body)
			}
			return err
		}, nil
	})
}
