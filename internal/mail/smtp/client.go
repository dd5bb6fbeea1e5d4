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

// client is our side of a connection to a mail server.
type client struct {
	conn   net.Conn
	text   *textproto.Conn
	host   string              // the server, as the configuration calls it
	name   string              // ours, as EHLO says it
	offers map[string][]string // what the server can do: its keywords in capitals, with their parameters
}

// await reads a reply. expect is its code, or the first digits of it.
func (c *client) await(patience time.Duration, expect int) (code int, text string, err error) {
	if err := c.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return 0, "", err
	}
	return c.text.ReadResponse(expect)
}

// ask sends a line and reads the reply to it.
func (c *client) ask(expect int, format string, args ...any) (code int, text string, err error) {
	if err := c.conn.SetDeadline(time.Now().Add(replyTime)); err != nil {
		return 0, "", err
	}
	if err := c.text.PrintfLine(format, args...); err != nil {
		return 0, "", err
	}
	return c.await(replyTime, expect)
}

// hello says who we are and hears what the server can do. One that knows no EHLO
// can do nothing beyond RFC 821.
func (c *client) hello(name string) error {
	c.name, c.offers = name, map[string][]string{}
	_, text, err := c.ask(250, "EHLO %s", name)
	if reply, ok := errors.AsType[*textproto.Error](err); ok && (reply.Code == 500 || reply.Code == 502) {
		if _, _, older := c.ask(250, "HELO %s", name); older == nil {
			return nil
		}
	}
	if err != nil {
		return err
	}
	_, lines, _ := strings.Cut(text, "\n")
	for line := range strings.SplitSeq(lines, "\n") {
		// Servers say "AUTH=LOGIN" to programs that are older than RFC 2554.
		words := strings.Fields(regexp.MustCompile(`^(?i)AUTH=`).ReplaceAllString(line, "AUTH "))
		if len(words) > 0 {
			keyword := strings.ToUpper(words[0])
			c.offers[keyword] = append(c.offers[keyword], words[1:]...)
		}
	}
	return nil
}

func (c *client) can(keyword string) bool { _, can := c.offers[keyword]; return can }

// protect turns the connection into one with TLS. What was said before does not count.
func (c *client) protect(security *tls.Config) error {
	if _, _, err := c.ask(220, "STARTTLS"); err != nil {
		return err
	}
	c.conn = tls.Client(c.conn, security)
	c.text = textproto.NewConn(c.conn)
	return c.hello(c.name)
}

// login shows the password in one way (RFC 4954). After a refusal another one may be
// tried.
func (c *client) login(a smtp.Auth) error {
	_, secure := c.conn.(*tls.Conn)
	way, answer, err := a.Start(&smtp.ServerInfo{Name: c.host, TLS: secure, Auth: c.offers["AUTH"]})
	if err != nil {
		return err
	}
	line := "AUTH " + way
	if answer != nil {
		line += " " + cmp.Or(base64.StdEncoding.EncodeToString(answer), "=")
	}
	for {
		code, text, err := c.ask(0, "%s", line)
		if err != nil {
			return err
		}
		switch code {
		case 235:
			_, err := a.Next([]byte(text), false)
			return err
		case 334:
			question, err := base64.StdEncoding.DecodeString(text)
			if err == nil {
				answer, err = a.Next(question, true)
			}
			if err != nil { // its text may have the server's
				_, text, err = c.ask(501, "*")
				return cmp.Or[error](err, &textproto.Error{Code: 501, Msg: text})
			}
			line = base64.StdEncoding.EncodeToString(answer)
		default:
			return &textproto.Error{Code: code, Msg: text}
		}
	}
}

// send gives the server one mail.
func (c *client) send(e envelope) error {
	more := ""
	if e.international { // servers refuse to pass such mails on to those that do not know it
		more = " BODY=8BITMIME SMTPUTF8"
	}
	if _, _, err := c.ask(250, "MAIL FROM:<%s>%s", e.from, more); err != nil {
		return c.refused("the sender", err)
	}
	if _, _, err := c.ask(25, "RCPT TO:<%s>", e.to); err != nil {
		return c.refused("the recipient", err)
	}
	if _, _, err := c.ask(354, "DATA"); err != nil {
		return c.refused("the message", err)
	}
	if err := c.conn.SetDeadline(time.Now().Add(lastTime)); err != nil {
		return err
	}
	to := c.text.DotWriter()
	_, err := e.message.WriteTo(to)
	if err = errors.Join(err, to.Close()); err == nil {
		_, _, err = c.await(lastTime, 250)
	}
	return c.refused("the message", err)
}

// quit is a courtesy: what counts has been said.
func (c *client) quit() {
	if c.conn.SetDeadline(time.Now().Add(dialTime)) == nil && c.text.PrintfLine("QUIT") == nil {
		_, _, _ = c.await(dialTime, 221)
	}
}

// refused says at which stage an error came; a reply of the server becomes a refusal.
// Servers that dislike our greeting, or want a login, often say so at a later command.
func (c *client) refused(stage string, err error) error {
	reply, ok := errors.AsType[*textproto.Error](err)
	if !ok {
		if err != nil {
			err = fmt.Errorf("%s: %w", stage, err)
		}
		return err
	}
	r := &refusal{stage: stage, code: reply.Code, status: regexp.MustCompile(`^[245]\.\d{1,3}\.\d{1,3}\b`).FindString(reply.Msg)}
	words := regexp.MustCompile(`<[^>]*>|\S*@\S*`).ReplaceAllString(reply.Msg, "") // addresses may have any
	says := func(pattern string) bool { return regexp.MustCompile(`(?i)\b(` + pattern + `)\b`).MatchString(words) }
	switch {
	case says(`helo|ehlo`):
		r.stage, r.general = fmt.Sprintf("the EHLO name %q (the host of http.publicURL, if set)", c.name), true
	case r.code == 530, r.code == 534, r.code == 535, r.code == 538, says(`not authenticated|authenticate|authentication (is )?required|auth first|auth command first`):
		r.stage, r.general = loginStage, true
	case says(`relay|relaying`):
		r.stage += ", because the server does not relay for this sender (check mail.user)"
	}
	return r
}

// refusedAll is refused at a stage that every mail has to pass.
func (c *client) refusedAll(stage string, err error) error {
	err = c.refused(stage, err)
	if r, ok := errors.AsType[*refusal](err); ok {
		r.general = true
	}
	return err
}
