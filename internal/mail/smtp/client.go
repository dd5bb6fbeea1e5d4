package smtp

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"regexp"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"
)

// client is the client side of one SMTP connection.
type client struct {
	conn       net.Conn
	text       *textproto.Conn
	host       string              // the server's host name, as configured
	heloName   string              // the client's name in EHLO
	extensions map[string][]string // the server's EHLO keywords in uppercase, with their parameters
}

// readReply reads one SMTP reply within timeout. expectCode is the expected reply code or a prefix
// of it, such as 25 for 250 to 259.
func (c *client) readReply(timeout time.Duration, expectCode int) (code int, msg string, err error) {
	if err := c.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return 0, "", err
	}
	return c.text.ReadResponse(expectCode)
}

// sendCommand sends one SMTP command and reads the reply. It returns an error if the reply code
// does not match expectCode.
func (c *client) sendCommand(expectCode int, format string, args ...any) (code int, msg string, err error) {
	if err := c.conn.SetDeadline(time.Now().Add(replyTimeout)); err != nil {
		return 0, "", err
	}
	if err := c.text.PrintfLine(format, args...); err != nil {
		return 0, "", err
	}
	return c.readReply(replyTimeout, expectCode)
}

// sendHello sends EHLO and records the server's extensions. It falls back to HELO, without
// extensions, for a server that only implements RFC 821.
func (c *client) sendHello(name string) error {
	c.heloName, c.extensions = name, map[string][]string{}
	_, msg, err := c.sendCommand(250, "EHLO %s", name)
	if reply, ok := errors.AsType[*textproto.Error](err); ok && (reply.Code == 500 || reply.Code == 502) {
		if _, _, heloErr := c.sendCommand(250, "HELO %s", name); heloErr == nil {
			return nil
		}
	}
	if err != nil {
		return err
	}
	_, lines, _ := strings.Cut(msg, "\n")
	for line := range strings.SplitSeq(lines, "\n") {
		// Treat "AUTH=LOGIN" in the EHLO response like the standard "AUTH LOGIN". Some servers send
		// that form for clients that predate RFC 2554.
		words := strings.Fields(regexp.MustCompile(`^(?i)AUTH=`).ReplaceAllString(line, "AUTH "))
		if len(words) > 0 {
			keyword := strings.ToUpper(words[0])
			c.extensions[keyword] = append(c.extensions[keyword], words[1:]...)
		}
	}
	return nil
}

func (c *client) hasExtension(keyword string) bool { _, ok := c.extensions[keyword]; return ok }

// startTLS upgrades the connection with STARTTLS. It then repeats EHLO, because the extensions that
// were advertised in plain text cannot be trusted.
func (c *client) startTLS(tlsConfig *tls.Config) error {
	if _, _, err := c.sendCommand(220, "STARTTLS"); err != nil {
		return err
	}
	c.conn = tls.Client(c.conn, tlsConfig)
	c.text = textproto.NewConn(c.conn)
	return c.sendHello(c.heloName)
}

// authenticate runs SMTP AUTH (RFC 4954) with one SASL mechanism. If the server rejects it, the
// caller may try another mechanism on the same connection.
func (c *client) authenticate(auth smtp.Auth) error {
	_, secure := c.conn.(*tls.Conn)
	mechanism, response, err := auth.Start(&smtp.ServerInfo{Name: c.host, TLS: secure, Auth: c.extensions["AUTH"]})
	if err != nil {
		return err
	}
	line := "AUTH " + mechanism
	if response != nil {
		line += " " + cmp.Or(base64.StdEncoding.EncodeToString(response), "=")
	}
	for {
		code, msg, err := c.sendCommand(0, "%s", line)
		if err != nil {
			return err
		}
		switch code {
		case 235:
			_, err := auth.Next([]byte(msg), false)
			return err
		case 334:
			challenge, err := base64.StdEncoding.DecodeString(msg)
			if err == nil {
				response, err = auth.Next(challenge, true)
			}
			if err != nil { // cancel the exchange and drop err, which may quote the server
				_, msg, err = c.sendCommand(501, "*")
				return cmp.Or[error](err, &textproto.Error{Code: 501, Msg: msg})
			}
			line = base64.StdEncoding.EncodeToString(response)
		default:
			return &textproto.Error{Code: code, Msg: msg}
		}
	}
}

// sendMail transmits one email with MAIL, RCPT and DATA.
func (c *client) sendMail(e envelope) error {
	params := ""
	if e.international { // only when needed: servers will not relay such email to servers without SMTPUTF8
		params = " BODY=8BITMIME SMTPUTF8"
	}
	if _, _, err := c.sendCommand(250, "MAIL FROM:<%s>%s", e.from, params); err != nil {
		return c.wrapError("the sender", err)
	}
	if _, _, err := c.sendCommand(25, "RCPT TO:<%s>", e.to); err != nil {
		return c.wrapError("the recipient", err)
	}
	if _, _, err := c.sendCommand(354, "DATA"); err != nil {
		return c.wrapError("the message", err)
	}
	if err := c.conn.SetDeadline(time.Now().Add(dataTimeout)); err != nil {
		return err
	}
	w := c.text.DotWriter()
	_, err := e.message.WriteTo(w)
	if err = errors.Join(err, w.Close()); err == nil {
		_, _, err = c.readReply(dataTimeout, 250)
	}
	return c.wrapError("the message", err)
}

// quit sends QUIT and ignores errors, because the outcome of the SMTP session is already known.
func (c *client) quit() {
	if c.conn.SetDeadline(time.Now().Add(dialTimeout)) == nil && c.text.PrintfLine("QUIT") == nil {
		_, _, _ = c.readReply(dialTimeout, 221)
	}
}

// wrapError adds the protocol stage to err and converts a negative SMTP reply to a *rejectionError.
// It also guesses the real cause from the reply text, because servers often reject the EHLO name or
// demand authentication only at a later command.
func (c *client) wrapError(stage string, err error) error {
	reply, ok := errors.AsType[*textproto.Error](err)
	if !ok {
		if err != nil {
			err = fmt.Errorf("%s: %w", stage, err)
		}
		return err
	}
	rejection := &rejectionError{stage: stage, code: reply.Code, status: regexp.MustCompile(`^[245]\.\d{1,3}\.\d{1,3}\b`).FindString(reply.Msg)}
	words := regexp.MustCompile(`<[^>]*>|\S*@\S*`).ReplaceAllString(reply.Msg, "") // remove addresses, which could contain the keywords below
	mentions := func(pattern string) bool { return regexp.MustCompile(`(?i)\b(` + pattern + `)\b`).MatchString(words) }
	switch {
	case mentions(`helo|ehlo`):
		rejection.stage, rejection.affectsAll = fmt.Sprintf("the EHLO name %q (the host of http.publicURL, if set)", c.heloName), true
	case rejection.status == "5.7.30", mentions(`basic authentication is disabled`):
		rejection.stage, rejection.affectsAll = noPasswordsStage, true
	case rejection.code == 530, rejection.code == 534, rejection.code == 535, rejection.code == 538, mentions(`not authenticated|authenticate|authentication (is )?required|auth first|auth command first`):
		rejection.stage, rejection.affectsAll = authStage, true
	case mentions(`relay|relaying`):
		rejection.stage += ", because the server does not relay for this sender (check mail.user)"
	}
	return rejection
}

// wrapSessionError adds the protocol stage to an error from setting up the SMTP session, such as in
// EHLO or AUTH. If the server sent a negative reply, the result is a *rejectionError that is marked
// as affecting all emails and not only the current one.
func (c *client) wrapSessionError(stage string, err error) error {
	err = c.wrapError(stage, err)
	if rejection, ok := errors.AsType[*rejectionError](err); ok {
		rejection.affectsAll = true
	}
	return err
}
