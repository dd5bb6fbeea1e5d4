package daemon

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"

	"sojourn/http/service/config"
	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/realm"
)

// mailTransport sends through the SMTP server of the configuration file, or else through the stored one. It
// implements outbox.Transport.
type mailTransport struct {
	fromFile *mailServer
	public   *publicURL
	current  derived[*mailServer]
}

// mailServer is the SMTP server that is in effect. Its Host is empty if there is none.
type mailServer struct {
	smtp.Config

	sender *smtp.Sender
	stored json.RawMessage
}

func newMailTransport(fromFile smtp.Config, public *publicURL, hosts *storedHosts) (t *mailTransport, err error) {
	t = &mailTransport{fromFile: &mailServer{Config: fromFile}, public: public}
	t.current.hosts = hosts
	t.current.compute = t.loadServer
	t.fromFile.sender, err = smtp.New(fromFile)
	return t, err
}

func (t *mailTransport) loadServer(previous *mailServer) (s *mailServer, err error) {
	s = &mailServer{}
	if t.fromFile.Host == "" {
		if s.stored, err = t.current.hosts.body(realm.KindMailServer); err != nil {
			return nil, err
		}
	}
	if s.Config, err = t.withServer(s.stored); err != nil {
		return nil, err
	}
	if previous = cmp.Or(previous, t.fromFile); bytes.Equal(s.stored, previous.stored) && s.HeloName == previous.HeloName {
		return previous, nil
	}
	s.sender, err = smtp.New(s.Config)
	return s, err
}

// withServer returns the settings for a stored server, which has neither the credentials nor the CAs of the file's.
// For nil, it returns the file's.
func (t *mailTransport) withServer(stored json.RawMessage) (smtp.Config, error) {
	c := t.fromFile.Config
	c.HeloName = t.public.host()
	if stored == nil {
		return c, nil
	}
	c.OAuth = nil
	c.RootCAs = c.JourneyRootCAs
	return config.WithMailServer(c, stored)
}

// server returns the server that is in effect. That stays the previous one if the stored one cannot be read.
func (t *mailTransport) server() *mailServer {
	s, _ := t.current.get()
	return cmp.Or(s, t.fromFile)
}

func (t *mailTransport) Route(m mail.Message) (string, error) { return t.server().sender.Route(m) }

func (t *mailTransport) Deliver(ctx context.Context, m mail.Message) error {
	return t.server().sender.Deliver(ctx, m)
}

// sendThrough makes one attempt with a server that need not be stored.
func (t *mailTransport) sendThrough(ctx context.Context, server json.RawMessage, m mail.Message) error {
	c, err := t.withServer(server)
	if err != nil {
		return err
	}
	return smtp.SendNow(ctx, c, m)
}
