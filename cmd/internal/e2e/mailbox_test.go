package e2e

import (
	"io"
	"mime/quotedprintable"
	"net/mail"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// mailbox collects the links that an SMTP server receives, by recipient. It ignores emails without a
// link to a suspended journey, such as security notifications.
type mailbox struct {
	server *fakeSMTPServer

	mu    sync.Mutex
	links map[string][]string
}

var linkPattern = regexp.MustCompile(`http\S*suspendedId=[\w-]+\S*`)

func openMailbox(t *testing.T) *mailbox {
	t.Helper()
	var reader sync.WaitGroup
	m := &mailbox{links: map[string][]string{}}
	t.Cleanup(func() { // runs after the server has stopped
		close(m.server.emails)
		reader.Wait()
	})
	m.server = startFakeSMTPServer(t)
	reader.Go(func() {
		for raw := range m.server.emails {
			if err := m.storeLink(raw); err != nil {
				t.Errorf("cannot parse an email: %v\n%s", err, raw)
			}
		}
	})
	return m
}

func (m *mailbox) storeLink(raw string) error {
	message, err := mail.ReadMessage(strings.NewReader(raw))
	if err != nil {
		return err
	}
	to, err := mail.ParseAddress(message.Header.Get("To"))
	if err != nil {
		return err
	}
	body, err := io.ReadAll(quotedprintable.NewReader(message.Body))
	if match := linkPattern.Find(body); match != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.links[to.Address] = append(m.links[to.Address], string(match))
	}
	return err
}

// takeLink waits for the next link to an email address, and returns its suspendedId.
func (m *mailbox) takeLink(t *testing.T, address string) (id string) {
	t.Helper()
	return regexp.MustCompile(`suspendedId=([\w-]+)`).FindStringSubmatch(m.takeURL(t, address))[1]
}

// takeURL waits for the next link to an email address.
func (m *mailbox) takeURL(t *testing.T, address string) (link string) {
	t.Helper()
	eventually(t, readyLimit, "a link is sent to "+address, func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		if links := m.links[address]; len(links) > 0 {
			link, m.links[address] = links[0], links[1:]
		}
		return link != ""
	})
	return link
}
