package config

import (
	"encoding/json"
	"errors"
	"strings"

	"sojourn/actors/node"
	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/realm"
)

const mailPasswordKey = "password"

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

// prepareMailServer retains an omitted password only for the same server and user, so that nobody can learn it by
// naming another host.
func prepareMailServer(d Draft) (json.RawMessage, error) {
	if d.Realm != realm.Root || d.ID != realm.DocumentMailServer {
		return nil, service.Invalid("", "All realms share one SMTP server, which has the name %q in the top-level realm", realm.DocumentMailServer)
	}
	fields := DecodeObject(d.Body)
	if err := checkKnown("", fields, nil, mailServerShape().Fields, false); err != nil {
		return nil, err
	}
	secret := node.ResolveDocument(EncodeValue(Object{mailPasswordKey: fields[mailPasswordKey]}), d.LookupPlaceholder)
	fields[mailPasswordKey] = DecodeObject(secret)[mailPasswordKey]
	var s, stored wire.MailServer
	if wrongType, ok := errors.AsType[*json.UnmarshalTypeError](json.Unmarshal(EncodeValue(fields), &s)); ok {
		return nil, &realm.SettingError{Attribute: wrongType.Field, Detail: "cannot be a " + wrongType.Value}
	}
	if err := checkMailServer(s); err != nil {
		return nil, err
	}
	_ = json.Unmarshal(d.Stored, &stored) // without a stored document, there is no password to retain
	switch {
	case s.User == "", s.Password != "":
	case stored.Password == "":
		d.Warn("it has no password")
	case s.Host != stored.Host || s.Port != stored.Port || s.User != stored.User:
		return nil, &realm.SettingError{Attribute: mailPasswordKey, Detail: "is required again, because the host, the port or the user has changed"}
	default:
		s.Password = stored.Password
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
		return &realm.SettingError{Attribute: mailPasswordKey, Detail: "is a placeholder without a value: set it in the server's scripts.values"}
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

// redactMailServer never reveals the password.
func redactMailServer(body []byte, _ *node.Registry, _ bool) (_ json.RawMessage, secrets []string) {
	fields := DecodeObject(body)
	if fields[mailPasswordKey] != nil {
		secrets = []string{mailPasswordKey}
	}
	delete(fields, mailPasswordKey)
	return EncodeValue(fields), secrets
}

func mailServerShape() *Shape {
	shape := newShape(map[string]string{
		"host": "The server's host name.", "port": "The port, if it is not the usual one for tls.",
		"tls": "How the connection is encrypted. The default is starttls.", "from": "The sender of emails whose template names none.",
		"user": "The user name, if the server requires one.", mailPasswordKey: "The user's password. Omit it to retain the stored one.",
	})
	shape.Fields["tls"].Choices = []string{string(smtp.StartTLS), string(smtp.ImplicitTLS), string(smtp.NoTLS)}
	return shape
}

func mailServerForm() Form {
	return Form{Section: "mailServer", Suffix: ".mailServer.json", Key: "mailServers", Shape: mailServerShape}
}
