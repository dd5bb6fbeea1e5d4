package cli

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"sojourn/internal/testenv"
)

// A second command runs between the read and the write of the first. Both must succeed and take effect.
func TestConcurrentCommandsLoseNothing(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	s := startTestServer(t)
	run := func(line string) string { return s.mustRun("", "a-secret", strings.Fields(line)...) }
	run("clients add radio --public --device")
	run("providers add Google --client-id 1 --client-secret-file -")
	run("users add anna --no-password --email old@example.com")
	target, err := url.Parse(s.server)
	if err != nil {
		t.Fatal(err)
	}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: target.Scheme, Host: target.Host})
	for _, tc := range []struct{ first, second, check, want string }{
		{first: "mfa require --group a", second: "mfa require --group b", check: "mfa show", want: `groups +b; a\n`},
		{first: "mfa remove --group a", second: "mfa require --group c", check: "mfa show", want: `groups +b; c\n`},
		{first: "mfa require --role administrator", second: "mfa require --role reader", check: "mfa show", want: `role +reader`},
		{first: "clients set radio --redirect http://127.0.0.1/cb", second: "clients set radio --device=false", check: "clients show radio", want: `grant types +[a-z_ ]+\n`},
		{first: "providers set Google --map-group a=x", second: "providers set Google --map-group b=y", check: "providers show Google --json", want: `(?s)"x".*"y"`},
		{first: "emails set invitation --subject One", second: "emails set invitation --body Two:{{object.resumeURI}}", check: "emails show invitation", want: `One\n\nTwo`},
		{first: "users set anna --email-verified=false", second: "users set anna --email new@example.com", check: "users show anna --json", want: `(?i)unverified\w*": \[\s*"new@`},
	} {
		var once sync.Once
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut || r.Method == http.MethodPatch {
				once.Do(func() {
					if code, _, stderr := s.runAs("", "", strings.Fields(tc.second)...); code != 0 {
						t.Errorf("%s: exit code %d: %s", tc.second, code, stderr)
					}
				})
			}
			forward.ServeHTTP(w, r)
		}))
		code, _, stderr := s.runAs("", "", strings.Fields(tc.first+" --server "+proxy.URL+target.Path)...)
		proxy.Close()
		if got := run(tc.check); code != 0 || !regexp.MustCompile(tc.want).MatchString(got) {
			t.Errorf("%s: exit code %d: %s\nwant %s in %s", tc.first, code, stderr, tc.want, got)
		}
	}
}

func TestCommandsKeepAndCheckWhatTheyReferTo(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs commands against a whole member")
	s := startTestServer(t)
	run := func(line string) string { return s.mustRun("", "", strings.Fields(line)...) }
	run("realms import / " + s.writeFile("shop.json", `{"application":{"shop":{
		"coreOAuth2ClientConfig":{"clientType":"Public","redirectionUris":["https://old.example.com/cb"]},
		"advancedOAuth2ClientConfig":{"javascriptOrigins":["https://old.example.com","https://added.example.com"]}}}}`))
	run("clients set shop --redirect https://new.example.com/cb")
	if got := run("clients show shop --json"); !regexp.MustCompile(`"origins": \[\s*"https://added.example.com",\s*"https://new.example.com"\s*\]`).MatchString(got) {
		t.Errorf("want the added origin and the new one: %s", got)
	}
	run("groups add finance")
	for group, isMissing := range map[string]bool{"finance": false, "finanse": true} {
		if _, _, stderr := s.runAs("", "", "mfa", "require", "--group", group); strings.Contains(stderr, "has no group") != isMissing {
			t.Errorf("%s: %s", group, stderr)
		}
	}
}
