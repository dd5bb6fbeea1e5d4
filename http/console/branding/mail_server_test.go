package branding_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

const serverPath = "/branding/emails/server"

func TestSMTPServerIsSavedOnlyIfItsTestPasses(t *testing.T) {
	refusal := errors.New("535 wrong password")
	var tested string
	s, b := newServer(t, func(c *apitest.Config) {
		c.Admin.Emails.SendThrough = func(_ context.Context, server json.RawMessage, _ mail.Message) error {
			tested = string(server)
			return refusal
		}
	})
	expectStored := func(want string) {
		t.Helper()
		if got := storedDocument(s, realm.KindMailServer, realm.DocumentDefault); got != want {
			t.Errorf("the stored server is %s, want %s", got, want)
		}
	}
	const want = `{"host":"smtp.example.com","port":2525,"tls":"starttls","user":"a","password":" b ","from":"a@example.com"}`
	fields := url.Values{"host": {"smtp.example.com"}, "port": {"2525"}, "user": {"a"}, "password": {" b "}, "from": {"a@example.com"}, "to": {"me@example.com"}}
	b.Get("/branding/emails").Expect(http.StatusOK, "Set up an SMTP server")
	b.Get(serverPath).Submit("Save", fields).Expect(http.StatusBadGateway, "535 wrong password")
	expectStored("")
	refusal = nil
	b.Get(serverPath).Submit("Save", fields).Expect(http.StatusOK, "accepted the test email to me@example.com")
	expectStored(want)

	tested = ""
	if b.Get(serverPath).Submit("Save", url.Values{"to": {"me@example.com"}}).Expect(http.StatusOK); tested != want {
		t.Errorf("the test without a new password has used %s", tested)
	}
	b.Get(serverPath).Submit("Save", url.Values{"host": {"other.example.com"}}).Expect(http.StatusBadRequest, "required again")
	expectStored(want)
	s.SignIn("/alpha", "local").Get(serverPath + "?realm=/alpha").Expect(http.StatusForbidden)
	b.Get(serverPath).Submit("Save", url.Values{"host": {""}}).Expect(http.StatusOK, "was removed")
	expectStored("")
}

func TestSMTPServerOfTheConfigurationFileIsReadOnly(t *testing.T) {
	_, b := newServer(t, func(c *apitest.Config) { c.Admin.Emails.ServerInFile = true })
	b.Get(serverPath).Expect(http.StatusOK, "configuration file sets mail.host")
}
