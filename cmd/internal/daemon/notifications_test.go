package daemon

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/password"
)

// notificationSubject begins the subject of the built-in notification.
const notificationSubject = "Security notice"

// receiveEmail returns the next email of a channel.
func receiveEmail(t *testing.T, emails <-chan string) string {
	t.Helper()
	select {
	case email := <-emails:
		return email
	case <-time.After(30 * time.Second):
		t.Fatal("no email arrived")
		return ""
	}
}

// printedEmails receives what development mode prints. Unlike SMTP delivery, it preserves the order.
type printedEmails chan string

func (p printedEmails) Write(email []byte) (int, error) {
	p <- string(email)
	return len(email), nil
}

// expect checks the recipient and the text of the next email, and returns it.
func (p printedEmails) expect(t *testing.T, to string, texts ...string) string {
	t.Helper()
	email := receiveEmail(t, p)
	for _, want := range append(texts, "--- mail to "+to+"\n") {
		if !strings.Contains(email, want) {
			t.Fatalf("want %q in:%s", want, email)
		}
	}
	return email
}

// newPrintingServer starts a member that has no mail server and prints its emails.
func newPrintingServer(t *testing.T, edit func(*config.Config)) (*testServer, printedEmails) {
	t.Helper()
	c, emails := testConfig(t, edit), make(printedEmails, 100)
	c.HTTP.PublicURL, c.MailOutput, c.Hashing = "https://login.example.com", emails, password.Params{Memory: 64, Time: 1, Threads: 1}
	return &testServer{member: start(t, c, nil), t: t}, emails
}

func (s *testServer) requireOK(a apiResponse) apiResponse {
	s.t.Helper()
	if a.status != http.StatusOK && a.status != http.StatusCreated {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	return a
}

// addWithEmail creates a user, which must not send a notification.
func (s *testServer) addWithEmail(name, address string) {
	s.t.Helper()
	s.requireOK(s.putUser(name, `{"userpassword":"`+firstPassword+`","mail":"`+address+`"}`))
}

// Each step reads the next email, so an extra email fails the step after it.
func TestNotificationsOverREST(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	const ann, byAdministrator = "ann@example.com", "Changed by: an administrator"
	s.addWithEmail("ann", ann)
	s.requireOK(s.putUser("ann", `{"sn":"Lee"}`))
	s.requireOK(s.do(http.MethodPost, alphaPath+"/users?_action=import&overwrite=true", `{"username":"ann","mail":"ann@example.com","userpassword":"`+secondPassword+`"}`,
		append(s.operatorHeader(), "Content-Type", "application/x-ndjson")...))

	token := s.requireOK(s.loginAs("", "ann", secondPassword)).field(t, "tokenId")
	s.requireOK(s.do(http.MethodPost, alphaPath+"/users/ann?_action=changePassword", `{"currentpassword":"`+secondPassword+`","userpassword":"`+firstPassword+`"}`, "iPlanetDirectoryPro", token))
	email := emails.expect(t, ann, "Your password was changed.", "Account: ann\n", "Site: login.example.com (/alpha)\n", "Changed by: you")
	if strings.Contains(email, "Horse") || strings.Contains(email, "argon2") {
		t.Errorf("the email contains a credential:%s", email)
	}

	s.requireOK(s.putUser("ann", `{"oathDeviceProfiles":"{\"uuid\":\"o1\",\"sharedSecret\":\"3132333435\"}"}`))
	emails.expect(t, ann, "An authenticator app was added", byAdministrator)
	const app = alphaPath + "/users/ann/devices/2fa/oath/o1"
	s.requireOK(s.do(http.MethodPut, app, `{"deviceName":"Renamed"}`, s.operatorHeader()...))
	s.requireOK(s.do(http.MethodPost, app+"?_action=recoveryCodes", "{}", s.operatorHeader()...))
	emails.expect(t, ann, "\nNew recovery codes were created.\n")
	s.requireOK(s.do(http.MethodDelete, app, "", s.operatorHeader()...))
	emails.expect(t, ann, "\nAn authenticator app was removed from your account.\n")
	s.requireOK(s.putUser("ann", `{"aliasList":"google-123"}`))
	emails.expect(t, ann, "linked or unlinked")

	s.requireOK(s.putUser("ann", `{"mail":"lee@example.com"}`))
	emails.expect(t, ann, "Your email address was changed.", byAdministrator)
	emails.expect(t, "lee@example.com", "Your email address was changed.")

	s.requireOK(s.do(http.MethodPut, alphaPath+"/realm-config/emailTemplates/securityNotification",
		`{"mimeType":"text/plain","subject":{"en":"Shop alert"},"message":{"en":"Dear {{object.userName}}: {{object.changes}}"}}`, s.operatorHeader()...))
	s.requireOK(s.putUser("ann", `{"userpassword":"`+secondPassword+`"}`))
	emails.expect(t, "lee@example.com", "Shop alert", "Dear ann: Your password was changed.")
}

func TestUpdateMailJourneySendsOneNotification(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("ann", "ann@example.com")
	cookie := "iPlanetDirectoryPro=" + s.loginAs("", "ann", firstPassword).field(t, "tokenId")
	answer := func(step apiResponse, value string) apiResponse {
		t.Helper()
		body := strings.Replace(step.text, `"name":"IDToken1","value":""`, `"name":"IDToken1","value":"`+value+`"`, 1)
		body = strings.Replace(body, `"name":"IDToken1","value":"ann@example.com"`, `"name":"IDToken1","value":"`+value+`"`, 1)
		return s.requireOK(s.do(http.MethodPost, alphaPath+"/authenticate", body, "Cookie", cookie))
	}
	answer(answer(s.begin("UpdateMail", "Cookie", cookie), firstPassword), "lee@example.com")
	link, err := url.Parse(regexp.MustCompile(`https://\S+`).FindString(emails.expect(t, "lee@example.com", "Confirm your new email address")))
	if err != nil {
		t.Fatal(err)
	}
	s.requireOK(s.resume(link, "Cookie", cookie))
	emails.expect(t, "ann@example.com", notificationSubject, "Your email address was changed.", "Changed by: you")
	emails.expect(t, "lee@example.com", notificationSubject)
}

// showNotificationsSetting shows the effect of account.notifications. It needs emails in order, so it
// uses a member of its own.
func showNotificationsSetting(t *testing.T, _ *testServer) {
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("ann", "ann@example.com")
	s.requireOK(s.putUser("ann", `{"userpassword":"`+secondPassword+`"}`))
	emails.expect(t, "ann@example.com", notificationSubject)

	s.set(realm.DocumentSojourn, `{"account":{"notifications":false}}`)
	s.requireOK(s.putUser("ann", `{"userpassword":"`+firstPassword+`"}`))
	s.requireOK(s.do(http.MethodPut, "/users/demo", `{"userpassword":"`+firstPassword+`"}`, s.operatorHeader()...))
	emails.expect(t, "demo@example.com", "Site: login.example.com\n") // the next email is that of the other realm
}

func TestNotificationsHaveTheirOwnHourlyLimit(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const limit = 18
	s := newTestServer(t)
	changePassword := func(name string, times int) {
		t.Helper()
		for i := range times {
			s.requireOK(s.putUser(name, fmt.Sprintf(`{"userpassword":"Changed-Horse-%d"}`, i)))
		}
	}
	expectNotifications := func(name string, count int) {
		t.Helper()
		for range count {
			if email := receiveEmail(t, s.emails.notifications); !strings.Contains(email, "Account: "+name+"\r\n") {
				t.Fatalf("want a notification for %s, got:\n%s", name, email)
			}
		}
	}
	// Another account with the demo user's address reaches its limit.
	s.set(realm.DocumentSojourn, allowSharedEmail)
	s.addWithEmail("eve", "demo@example.com")
	changePassword("eve", limit+3)
	expectNotifications("eve", limit)

	// The demo user still gets every login link, until one address has used up its share of that limit too.
	s.suspend()
	for range limit*2/3 - 1 {
		s.requireOK(s.begin("Suspending", "X-OpenAM-Username", s.demo.User))
		receiveEmail(t, s.emails.emails)
	}

	changePassword(s.demo.User, 1)
	expectNotifications(s.demo.User, 1)
	if m := s.sampleMetrics().Mail; m.Sent+m.Waiting < limit*3/2 { // each sender has taken about limit
		t.Errorf("the metrics do not count both kinds of email: %+v", m)
	}
}
