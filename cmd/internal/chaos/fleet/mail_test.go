package fleet

import (
	"net/smtp"
	"testing"
)

// TestMailServerCountsOnlyCompleteEmails also checks that an open connection does not block close.
func TestMailServerCountsOnlyCompleteEmails(t *testing.T) {
	server, err := startMailServer(t.Context(), loopback{}.ownHost())
	must(t, err)
	addr := server.listener.Addr().String()
	must(t, smtp.SendMail(addr, nil, "from@chaos.invalid", []string{"whole@chaos.invalid"}, []byte("Subject: a\r\n\r\nb\r\n")))
	c, err := smtp.Dial(addr)
	must(t, err)
	defer c.Close()
	must(t, c.Mail("from@chaos.invalid"))
	must(t, c.Rcpt("cut@chaos.invalid"))
	_, err = c.Data()
	must(t, err)
	server.close()
	f := &Fleet{mail: server}
	if !f.WasEmailed("whole@chaos.invalid") || f.WasEmailed("cut@chaos.invalid") {
		t.Error("want only the complete email to count")
	}
}
