package login_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// Cookies that a journey sets are sent with a step and with a success. They use the server's cookie domains unless
// they specify a domain.
func TestCookiesSetByJourneys(t *testing.T) {
	const lb = "amlbcookie=01; Path=/; HttpOnly"
	plain := realm.DefaultSettings().Deployment.Cookies
	wide := plain
	wide.Secure, wide.SameSite, wide.Domains = true, realm.SameSiteNone, []string{".a.example", ".b.example"}
	tests := []struct {
		name   string
		server realm.Cookies
		cookie node.Cookie
		want   []string
	}{
		{"plain", plain, node.Cookie{Name: "a", Value: "b"}, []string{"a=b; Path=/"}},
		{
			"all attributes",
			plain,
			node.Cookie{Name: "a", Value: "b", MaxAge: 90 * time.Second, Path: "/x", Domain: "c.example", SameSite: "strict", Secure: true, HTTPOnly: true},
			[]string{"a=b; Path=/x; Domain=c.example; Max-Age=90; Secure; HttpOnly; SameSite=strict"},
		},
		{"taken away", plain, node.Cookie{Name: "a", MaxAge: -1}, []string{"a=; Path=/; Max-Age=0; Expires=Thu, 01 Jan 1970 00:00:10 GMT"}},
		{"less than a second", plain, node.Cookie{Name: "a", Value: "b", MaxAge: time.Millisecond}, []string{"a=b; Path=/; Max-Age=1"}},
		{"in the server's domains", wide, node.Cookie{Name: "a", Value: "b", Secure: true}, []string{
			"a=b; Path=/; Domain=.a.example; Secure; SameSite=none", "a=b; Path=/; Domain=.b.example; Secure; SameSite=none",
		}},
		{"none is for secure cookies", wide, node.Cookie{Name: "a", Value: "b", Domain: "x.example"}, []string{"a=b; Path=/; Domain=x.example"}},
		{"none of its own makes it secure", plain, node.Cookie{Name: "a", Value: "b", SameSite: "none"}, []string{"a=b; Path=/; Secure; SameSite=none"}},
		{"a name that is for secure cookies", plain, node.Cookie{Name: "__Secure-a", Value: "b"}, []string{"__Secure-a=b; Path=/; Secure"}},
		{"a name that is for the host", wide, node.Cookie{Name: "__host-a", Value: "b", Path: "/x", Domain: "x.example"}, []string{"__host-a=b; Path=/; Secure; SameSite=none"}},
		{"a name that no script reads", plain, node.Cookie{Name: "__Host-Http-a", Value: "b"}, []string{"__Host-Http-a=b; Path=/; Secure; HttpOnly"}},
		{"another attribute in the value", plain, node.Cookie{Name: "a", Value: "b; Domain=evil.example"}, nil},
		{"a header in the value", plain, node.Cookie{Name: "a", Value: "b\r\nX: y"}, nil},
		{"a header in the name", plain, node.Cookie{Name: "a\r\nX", Value: "y"}, nil},
		{"another attribute in the path", plain, node.Cookie{Name: "a", Value: "b", Path: "/; Domain=evil.example"}, nil},
		{"another attribute in the domain", plain, node.Cookie{Name: "a", Value: "b", Domain: "a.example; Path=/x"}, nil},
		{"too long", plain, node.Cookie{Name: "a", Value: strings.Repeat("b", 5000)}, nil},
		{"in place of the session's", plain, node.Cookie{Name: "iplanetdirectorypro", Value: "b"}, nil},
		{"in place of the login page's", plain, node.Cookie{Name: "reentry-abc", Value: "b"}, nil},
		{"in place of the load balancer's", plain, node.Cookie{Name: "amlbcookie", Value: "02"}, nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := newFixture(t)
			s.api.ProcessSettings.Cookies = tt.server
			for name, reply := range map[string]journey.Reply{
				"step":    {Ref: ref(), Ask: &journey.Ask{Callbacks: stepReply().Ask.Callbacks, Cookies: []node.Cookie{tt.cookie}}, Realm: "/alpha"},
				"success": doneReply(journey.Done{Success: true, URL: "/", Cookies: []node.Cookie{tt.cookie}}),
			} {
				s.setReply(reply, nil)
				w := s.do(s.request(start, ""))
				if w.Code != http.StatusOK {
					t.Fatalf("%s: %d %s", name, w.Code, w.Body)
				}
				// Ignore the cookies that the server sets itself.
				got := slices.DeleteFunc(w.Header()["Set-Cookie"], func(line string) bool {
					return strings.HasPrefix(line, "amlbcookie=01") || strings.HasPrefix(line, "iPlanetDirectoryPro=")
				})
				if !slices.Equal(got, tt.want) {
					t.Errorf("%s sets %q, want %q", name, got, tt.want)
				}
			}
		})
	}
	s := newFixture(t)
	s.setReply(doneReply(journey.Done{Message: "no", Cookies: []node.Cookie{{Name: "a", Value: "b"}}}), nil)
	if w := s.do(s.request(start, "")); w.Code != http.StatusUnauthorized || len(w.Header()["Set-Cookie"]) > 0 {
		t.Errorf("a failed login sets %q", w.Header()["Set-Cookie"])
	}
	s.setReply(stepReply(), nil)
	if w := s.do(s.request(start, "")); !slices.Equal(w.Header()["Set-Cookie"], []string{lb}) {
		t.Errorf("cookies of an earlier response appear in a later one: %q", w.Header()["Set-Cookie"])
	}
}
