package daemon

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// getPath sends a GET request for a path that is not under /json.
func (s *testServer) getPath(path string, headers ...string) apiResponse {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.context(), http.MethodGet, s.base+path, http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	r.Close = true
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	return s.send(r)
}

func pageEffects() map[string]func(*testing.T, *testServer) {
	// shows checks that the realm's login page contains text with the setting, and not without it.
	shows := func(setting, text string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			if a := s.getPath("/XUI/?realm=alpha"); a.status != http.StatusOK || strings.Contains(a.text, text) {
				t.Errorf("before: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, `{"pages":{`+setting+`}}`)
			if a := s.getPath("/XUI/?realm=alpha"); !strings.Contains(a.text, text) {
				t.Errorf("%s is not in %s", text, a.text)
			}
		}
	}
	return map[string]func(*testing.T, *testServer){
		"sojourn pages.name":                 shows(`"name":"Example & Sons"`, "<title>Sign in – Example &amp; Sons</title>"),
		"sojourn pages.logo":                 shows(`"logo":"data:image/svg+xml,x","name":"Example"`, `src="data:image/svg&#43;xml,x" alt="Example"`),
		"sojourn pages.accent":               shows(`"accent":"#8a1c4a"`, "--accent:#8a1c4a"),
		"sojourn pages.stylesheet":           shows(`"stylesheet":"main{border-radius:0}"`, "main{border-radius:0}</style>"),
		"sojourn pages.forgottenPasswordUrl": shows(`"forgottenPasswordUrl":"?service=Reset"`, `href="?service=Reset">Forgot your password?</a>`),
		"sojourn pages.registrationUrl":      shows(`"registrationUrl":"https://a.example/new"`, `<a href="https://a.example/new">Create an account</a>`),
		"sojourn pages.links":                shows(`"links":["Privacy|/privacy"]`, `<a href="/privacy">Privacy</a>`),
		"sojourn pages.texts":                shows(`"texts":{"en":{"signIn":"Log in"}}`, `<button class="first">Log in</button>`),
		"sojourn forwardAuth.headers": func(t *testing.T, s *testServer) {
			s.user(func(who *identity.Identity) { who.Attributes["mail"] = []string{"a@example.com", "b@example.com"} })
			s.set(realm.DocumentSojourn, `{"forwardAuth":{"headers":["mail|Remote-Email"]}}`)
			if a := s.getPath("/forward-auth", "iPlanetDirectoryPro", s.token()); a.status != http.StatusOK || a.header.Get("Remote-Email") != "a@example.com,b@example.com" {
				t.Errorf("%d %v", a.status, a.header)
			}
		},
	}
}
