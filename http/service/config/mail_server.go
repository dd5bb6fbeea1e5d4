package config

import (
	"cmp"
	"encoding/json"
	"strings"

	"sojourn/actors/node"
	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/realm"
)

// WithMailServer returns c with the SMTP server of a document of KindMailServer.
func WithMailServer(c smtp.Config, body json.RawMessage) (smtp.Config, error) {
	var s wire.MailServer
	err := json.Unmarshal(body, &s)
	c.Host = s.Host
	c.Port = s.Port
	c.TLS = smtp.TLSMode(s.TLS)
	c.User = s.User
	c.Password = smtp.Password(s.Password)
	c.From = s.From
	return c, err
}

func prepareMailServer(d Draft) (json.RawMessage, error) {
	s, stored, err := decodeStrictly[wire.MailServer](d)
	resolved := node.ResolveDocument(EncodeValue(Object{passwordKey: s.Password}), d.LookupPlaceholder)
	s.Password, _ = DecodeObject(resolved)[passwordKey].(string)
	if err := cmp.Or(d.checkSharedByAllRealms(), err, checkMailServer(s)); err != nil {
		return nil, err
	}
	if s.User == "" {
		return EncodeValue(s), nil
	}
	isSame := s.Host == stored.Host && s.Port == stored.Port && s.User == stored.User
	if s.Password, err = choosePassword(s.Password, stored.Password, isSame, "the host, the port or the user"); err != nil {
		return nil, err
	}
	if s.Password == "" {
		d.Warn("it has no password")
	}
	return EncodeValue(s), nil
}

func checkMailServer(s wire.MailServer) error {
	if s.Host == "" || strings.ContainsAny(s.Host, ":/@ ") {
		return &realm.SettingError{Attribute: "host", Detail: "must be a host name without a port, such as smtp.example.com"}
	}
	if _, _, err := mail.ParseSender(s.From); err != nil {
		return &realm.SettingError{Attribute: "from", Detail: "must be a sender such as Accounts <no-reply@example.com>"}
	}
	if node.HasPlaceholder(s.Password) {
		return &realm.SettingError{Attribute: passwordKey, Detail: "is a placeholder without a value: set it in the server's scripts.values"}
	}
	if s.User == "" && s.Password != "" {
		return &realm.SettingError{Attribute: "user", Detail: "is required with a password"}
	}
	c, _ := WithMailServer(smtp.Config{}, EncodeValue(s)) // it has just been encoded
	if err := c.Check(); err != nil {
		return service.Invalid("", "The SMTP server is invalid: %s", strings.TrimPrefix(err.Error(), "smtp: "))
	}
	return nil
}

func mailServerShape() *Shape {
	shape := newShape(map[string]string{
		"host": "The server's host name.", "port": "The port, if it is not the usual one for tls.",
		"tls": "How the connection is encrypted. The default is starttls.", "from": "The sender of emails whose template names none.",
		"user": "The user name, if the server requires one.", passwordKey: "The user's password. Omit it to retain the stored one.",
	})
	shape.Fields["tls"].Choices = []string{string(smtp.StartTLS), string(smtp.ImplicitTLS), string(smtp.NoTLS)}
	return shape
}

func mailServerForm() Form {
	return Form{Section: "mailServer", Suffix: ".mailServer.json", Key: "mailServers", Shape: mailServerShape}
}
