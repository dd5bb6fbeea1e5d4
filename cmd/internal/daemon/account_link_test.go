package daemon

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/internal/users/factor"
)

// The link of an account journey must not pass its user's second factor on to a weaker session.
func TestAccountLinkInAnotherSessionAsksAgain(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("ann", "ann@example.com")
	signIn := func() string { return "iPlanetDirectoryPro=" + s.loginAs("", "ann", firstPassword).field(t, "tokenId") }
	own, other := signIn(), signIn()
	s.requireOK(s.putUser("ann", `{"oathDeviceProfiles":"{\"uuid\":\"o1\",\"sharedSecret\":\"3132333435\"}"}`))
	emails.expect(t, "ann@example.com", notificationSubject)

	step, firstInput := s.begin("UpdateMail", "Cookie", own), regexp.MustCompile(`"IDToken1","value":"[^"]*"`)
	for _, value := range []string{firstPassword, factor.Generator{Secret: "3132333435"}.TOTPCode(time.Now(), 30*time.Second), "lee@example.com"} {
		body := firstInput.ReplaceAllLiteralString(step.text, `"IDToken1","value":"`+value+`"`)
		step = s.requireOK(s.do(http.MethodPost, alphaPath+"/authenticate", body, "Cookie", own))
	}
	link, err := url.Parse(regexp.MustCompile(`https://\S+`).FindString(emails.expect(t, "lee@example.com", "Confirm your new email address")))
	if err != nil {
		t.Fatal(err)
	}
	if step = s.requireOK(s.resume(link, "Cookie", other)); !strings.Contains(step.text, "Enter verification code") {
		t.Errorf("a session without the second factor was not asked for it: %s", step.text)
	}
}
