package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"

	"sojourn/http/service/config"
	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/realm"
)

// mailTransport sends through the SMTP server of the configuration file, or else through the stored one. It
// implements outbox.Transport.
type mailTransport struct {
	fromFile smtp.Config
	// read returns this member's copy of a document, so that finding the server never waits for the cluster.
	read    realm.DocumentGetter
	current atomic.Pointer[mailServer]
}

// mailServer is the SMTP server that is in effect. Its Host is empty if there is none.
type mailServer struct {
	smtp.Config

	sender *smtp.Sender
	stored json.RawMessage
}

func newMailTransport(fromFile smtp.Config, read realm.DocumentGetter) (*mailTransport, error) {
	t := &mailTransport{fromFile: fromFile, read: read}
	s, err := t.newServer(nil)
	t.current.Store(s)
	return t, err
}

func (t *mailTransport) newServer(stored json.RawMessage) (s *mailServer, err error) {
	s = &mailServer{Config: t.fromFile, stored: stored}
	if stored != nil {
		if s.Config, err = t.withServer(stored); err != nil {
			return nil, err
		}
	}
	s.sender, err = smtp.New(s.Config)
	return s, err
}

// withServer returns the settings for a stored server, which has neither the credentials nor the CAs of the file's.
func (t *mailTransport) withServer(stored json.RawMessage) (smtp.Config, error) {
	c := t.fromFile
	c.OAuth = nil
	c.RootCAs = c.JourneyRootCAs
	return config.WithMailServer(c, stored)
}

// server returns the server that is in effect. That stays the previous one if the stored one cannot be read.
func (t *mailTransport) server() *mailServer {
	previous := t.current.Load()
	if t.fromFile.Host != "" {
		return previous
	}
	d, err := t.read(realm.KindMailServer, realm.Root, realm.DocumentMailServer)
	if err != nil && !errors.Is(err, realm.ErrNoDocument) || bytes.Equal(d.Body, previous.stored) {
		return previous
	}
	s, err := t.newServer(d.Body)
	if err != nil {
		return previous
	}
	t.current.Store(s)
	return s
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
