package daemon

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// addProvider adds the identity provider "office", whose endpoints are at base, until the test ends.
func (s *testServer) addProvider(base string) {
	s.t.Helper()
	const path = alphaPath + "/realm-config/services/SocialIdentityProviders/oauth2Config/office"
	s.requireOK(s.do(http.MethodPut, path, fmt.Sprintf(`{"clientId":"shop","clientSecret":"secret",
		"authorizationEndpoint":"%[1]s/authorize","tokenEndpoint":"%[1]s/token","userInfoEndpoint":"%[1]s/user"}`, base), s.operatorHeader()...))
	s.t.Cleanup(func() { s.do(http.MethodDelete, path, "", s.operatorHeader()...) })
}

// returnFromProvider follows the page's redirect to an identity provider, which responds with the given parameter.
func (b *formBrowser) returnFromProvider(response string) *formBrowser {
	b.s.t.Helper()
	return b.open("?" + response + "&" + regexp.MustCompile(`state=[\w-]+`).FindString(b.want("/authorize?").page))
}

func TestInvitationWithProvider(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	provider := newOAuthProvider(t, new(atomic.Int32))
	s := newTestServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{provider.Listener.Addr().String()} })
	s.addProvider(provider.URL)
	invite := func(name string) string {
		s.addInvitee(name)
		return s.requireOK(s.invite(name, `{"goto":"`+applicationAt+`","returnLink":true}`)).field(t, "link")
	}
	choose := func(b *formBrowser) *formBrowser { return b.submit("Sign in with office", "IDToken2", "2") }

	link := invite("ivy")
	cancelled := choose(s.visit(link)).returnFromProvider("error=access_denied")
	choose(cancelled).returnFromProvider("code=7").want(applicationAt)
	s.visit(link).want("invitation has been used")
	user, err := s.store.Identity(s.context(), alphaRealm, "ivy")
	if err != nil || user.HasPassword() || !slices.Equal(user.Links(), []string{"office-7"}) || !slices.Equal(user.Values("mail"), []string{"ivy@example.com"}) {
		t.Errorf("after the invitation: %v, %v", user.Attributes, err)
	}
	s.visit("?realm=/alpha&service=Provider&provider=office").returnFromProvider("code=7").want("/am/console")

	link = invite("ian")
	choose(s.visit(link)).returnFromProvider("code=7").want("already linked")
	s.set(realm.DocumentSojourn, `{"mfa":{"mode":"always"}}`)
	choose(s.visit(link)).returnFromProvider("code=8").want("otpauth://")
}

func TestInvitationWithUnreachableProvider(t *testing.T) {
	t.Parallel()
	provider := newOAuthProvider(t, new(atomic.Int32))
	s := newTestServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{provider.Listener.Addr().String()} })
	s.addProvider(provider.URL)
	provider.Close()
	s.addInvitee("ivy")
	link := s.requireOK(s.invite("ivy", `{"returnLink":true}`)).field(t, "link")

	b := s.visit(link).submit("Sign in with office", "IDToken2", "2").want("/authorize?")
	b.open(link).submit("Sign in with office", "IDToken2", "2") // the user has come back from the browser's error page
	b.returnFromProvider("code=7").want("Signing in with the other service failed", "Sign in with office")
	b.submit("Choose a password", "IDToken2", "0").choosePassword().want("/am/console")
	eventually(t, "the timeline has the reason", func() bool {
		return slices.ContainsFunc(s.readTimeline(alphaPath, "ivy"), func(line string) bool { return strings.HasPrefix(line, `login identity provider "office": `) })
	})
}
