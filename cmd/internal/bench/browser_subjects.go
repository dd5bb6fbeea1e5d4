package bench

import (
	"bytes"
	"context"
	"net/http"
	"strings"
)

// LoginPageSubject returns a benchmark case that fetches the HTML login page, as a browser does.
func LoginPageSubject(s Server) Subject {
	req := request{method: http.MethodGet, path: s.Path + "/XUI/?service=" + s.Journey + "&realm=/" + s.Realm, headers: "Accept-Language: en\r\n"}
	return s.newSubject("page", func(_ context.Context, r *connRing) (func(context.Context) error, error) {
		return func(ctx context.Context) error {
			status, body, err := r.send(ctx, req)
			if err == nil && (status != http.StatusOK || !bytes.Contains(body, []byte(`name="authId"`))) {
				err = wrongResponseError("page", status, body)
			}
			return err
		}, nil
	})
}

// ForwardAuthSubject returns a benchmark case that sends forward auth requests with the user's
// session cookie, as a reverse proxy does.
func ForwardAuthSubject(s Server, user User) Subject {
	return s.newSubject("forward-auth", func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		return prepareForwardAuth(ctx, r, s, user, "", "http://app.example.com/")
	})
}

// prepareForwardAuth logs the user in, and returns the operation that asks about page. query is the proxy's.
func prepareForwardAuth(ctx context.Context, r *connRing, s Server, user User, query, page string) (func(context.Context) error, error) {
	_, token, err := recordLogin(ctx, r, s, user)
	if err != nil {
		return nil, err
	}
	host, path, _ := strings.Cut(strings.TrimPrefix(page, "http://"), "/")
	req := request{method: http.MethodGet, path: s.Path + "/forward-auth" + query, headers: "Cookie: iPlanetDirectoryPro=" + token +
		"\r\nX-Forwarded-Method: GET\r\nX-Forwarded-Proto: http\r\nX-Forwarded-Host: " + host + "\r\nX-Forwarded-Uri: /" + path + "\r\n"}
	return func(ctx context.Context) error {
		status, body, err := r.send(ctx, req)
		if err == nil && status != http.StatusOK {
			err = wrongResponseError("forward-auth", status, body)
		}
		return err
	}, nil
}
