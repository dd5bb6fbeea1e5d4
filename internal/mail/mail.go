// Package mail is the mails that journeys send: templates as AM's companion
// product keeps them and frodo exports them, and the messages made of them.
//
// The package is pure; package smtp sends.
package mail

import (
	"errors"
	"fmt"
	"log/slog"
	netmail "net/mail"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"sojourn/internal/redact"
)

// Message is a mail that is ready to be sent. It may hold a link that lets its
// reader in, so it prints as [redacted].
type Message struct {
	// ID names the mail, the same each time the same mail is sent: letters and
	// digits.
	ID string
	// To is one address without a name, as Mailbox takes it. From is one with or
	// without, empty for the sender's own.
	To, From string
	Subject  string
	Body     string
	HTML     bool // the Body's language; else it is plain text
	// Server is one that the journey names, with its own sender; zero: that of the
	// deployment.
	Server Server
	// Webhook is one of Realm that passes the message on, to a telephone's number for
	// instance; empty for a mail.
	Realm, Webhook string
	// Account, if set, identifies the user account whose hourly limit the message counts against,
	// instead of the recipient's. Other accounts with the same address then cannot use up that limit.
	Account string
}

// Server is a mail server of a journey's own.
type Server struct {
	Host     string
	Port     int // zero is the usual one
	User     string
	Password Secret
	TLS      string // "starttls", "tls" or "none"
	From     string // who sends
}

// UnsentError says why no mail at all can be sent in this way, for the operator.
type UnsentError struct{ Text string }

func (e *UnsentError) Error() string { return e.Text }

func (Message) String() string       { return redact.Mark }
func (Message) GoString() string     { return redact.Mark }
func (Message) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Limits in bytes, but for the number of languages.
const (
	MaxAddress   = 254       // RFC 5321, section 4.5.3.1.3
	maxSubject   = 500       // of a message
	maxTexts     = 64        // languages of a template
	maxValue     = 2000      // of one value in a message
	maxTemplate  = 256 << 10 // of one text of a template
	maxName      = 128
	maxVariables = 1000 // of one text
)

// errMailbox says no more: an address is not for the log.
var errMailbox = errors.New("not a single valid email address")

// Mailbox reads an address as people type it and returns it as mail servers take
// it: without the space around it, and with the domain in ASCII. A name beside it
// is refused, so that nothing but an address comes out of a user's profile, and so
// is a second address.
func Mailbox(text string) (string, error) {
	text = strings.TrimFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
	a, err := netmail.ParseAddress(text)
	if err != nil || !printable(text) {
		return "", errMailbox
	}
	at := strings.LastIndexByte(a.Address, '@')
	local, domain := a.Address[:at], a.Address[at+1:]
	if text != a.Address && text != bare(a.Address) && text != `"`+local+`"@`+domain {
		return "", errMailbox
	}
	if strings.ContainsFunc(domain, beyondASCII) {
		if domain, err = idna.Lookup.ToASCII(domain); err != nil {
			return "", errMailbox
		}
	}
	if text = bare(local + "@" + domain); len(text) > MaxAddress {
		return "", errMailbox
	}
	return text, nil
}

// bare is an address with its first part in quotes if it needs them.
func bare(address string) string {
	text := (&netmail.Address{Address: address}).String()
	return text[1 : len(text)-1]
}

func beyondASCII(r rune) bool { return r > unicode.MaxASCII }

// International reports whether an address has letters beyond ASCII before the @,
// as only some servers take them (RFC 6531). It is one that Mailbox returned.
func International(address string) bool { return strings.ContainsFunc(address, beyondASCII) }

// Sender reads a From, "Name <a@example.com>" or an address alone.
func Sender(text string) (name, address string, err error) {
	if !printable(text) {
		return "", "", errors.New("the address contains a control character")
	}
	a, err := netmail.ParseAddress(text)
	if err != nil {
		return "", "", fmt.Errorf("expected an address such as Accounts <no-reply@example.com>, got %.100q", text)
	}
	address, err = Mailbox(bare(a.Address))
	return a.Name, address, err
}

func printable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' })
}

// line makes one line of a text, for a header.
func line(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || r == utf8.RuneError {
			return ' '
		}
		return r
	}, text)
	return cut(strings.Join(strings.Fields(text), " "), maxSubject)
}

func cut(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return text[:n]
}
