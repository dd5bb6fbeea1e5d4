// Package mail builds the emails that journeys send. It parses email templates, in the format that
// PingIDM stores and frodo exports, and renders messages from them.
//
// The package does no I/O. Package smtp sends the messages.
package mail

import (
	"errors"
	"fmt"
	"log/slog"
	netmail "net/mail"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"sojourn/internal/redact"
)

// Message is an email or SMS that is ready to be sent. It can contain a login link, so it prints as
// [redacted].
type Message struct {
	// ID is an alphanumeric idempotency key: it stays the same if the same email is sent again.
	ID string
	// To is a single address without a display name, as NormalizeAddress accepts it. From may have
	// a display name, and is empty to use the configured sender.
	To, From string
	Subject  string
	Body     string
	HTML     bool // Body is HTML instead of plain text
	// Alternative is an HTML version of a plain text Body, or empty. Logo is the image that it refers
	// to, or nil.
	Alternative string
	Logo        *Image
	// SenderName is the sender's display name, unless From or the configured sender has one.
	SenderName string
	// Server is an SMTP server and sender address that the journey specifies. The zero value
	// selects the server that the operator configured.
	Server Server
	// Realm is the realm of the journey that sends the message. Webhook names one of its webhooks that
	// delivers the message, for example as an SMS. It is empty for email.
	Realm, Webhook string
	// Lifetime is how long a user waits for the code or link in the message, or zero if there is none.
	Lifetime time.Duration
	// Account, if set, identifies the user account that the message is for. The hourly sending
	// limit is then counted per account instead of per recipient address, so that other accounts
	// with the same address cannot use it up.
	// A journey sets it only after the account's user has authenticated.
	Account string
	// User is the username that a journey had when it sent the message. It is stored as the subject of its job.
	User string `json:"-"`
	// Client identifies the IP address from which a journey's message was requested. It is not stored.
	Client string `json:"-"`
}

// Server is an SMTP server that a journey specifies instead of the configured one.
type Server struct {
	Host     string
	Port     int // zero selects the default port for the TLS mode
	User     string
	Password Secret
	TLS      string // "starttls", "tls" or "none"
	From     string // the sender address
}

// PermanentError reports a send failure that must not be retried, such as a missing SMTP
// configuration. Its reason is meant for the operator.
type PermanentError struct{ Reason string }

func (e *PermanentError) Error() string { return e.Reason }

// ThrottledError reports that a server has refused a message for now, as it does at a rate limit.
type ThrottledError struct{ Reason string }

func (e *ThrottledError) Error() string { return e.Reason }

// SetupError reports that a server refuses all messages until the operator fixes the cause.
type SetupError struct{ Reason string }

func (e *SetupError) Error() string { return e.Reason }

func (Message) String() string       { return redact.Mark }
func (Message) GoString() string     { return redact.Mark }
func (Message) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Limits on addresses, messages and templates.
const (
	MaxAddressBytes  = 254 // RFC 5321, section 4.5.3.1.3
	maxSubjectBytes  = 500
	maxLanguages     = 64        // translations per template
	maxValueBytes    = 2000      // per value substituted into a message
	maxSecretBytes   = 32 << 10  // per link, which may contain an OAuth authorization request
	maxTemplateBytes = 256 << 10 // per subject or body of a template
	maxNameBytes     = 128
	maxPlaceholders  = 1000 // per subject or body of a template
)

// errInvalidAddress does not quote the address, because email addresses must not reach the log.
var errInvalidAddress = errors.New("not a single valid email address")

// NormalizeAddress converts an email address that a user typed to the form that SMTP servers
// accept: without surrounding whitespace, and with an ASCII domain (IDNA). It rejects display names
// and address lists, so that a user's profile can only supply a single address.
func NormalizeAddress(s string) (string, error) {
	s = strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
	a, err := netmail.ParseAddress(s)
	if err != nil || !isPrintable(s) {
		return "", errInvalidAddress
	}
	at := strings.LastIndexByte(a.Address, '@')
	local, domain := a.Address[:at], a.Address[at+1:]
	if s != a.Address && s != quoteLocalPart(a.Address) && s != `"`+local+`"@`+domain {
		return "", errInvalidAddress
	}
	if strings.ContainsFunc(domain, isNonASCII) {
		if domain, err = idna.Lookup.ToASCII(domain); err != nil {
			return "", errInvalidAddress
		}
	}
	if s = quoteLocalPart(local + "@" + domain); len(s) > MaxAddressBytes {
		return "", errInvalidAddress
	}
	return s, nil
}

// quoteLocalPart returns an email address with its local part quoted if RFC 5322 requires it.
func quoteLocalPart(address string) string {
	s := (&netmail.Address{Address: address}).String()
	return s[1 : len(s)-1]
}

func isNonASCII(r rune) bool { return r > unicode.MaxASCII }

// IsInternational reports whether an address from NormalizeAddress has non-ASCII characters before
// the @. Such addresses require a server that supports SMTPUTF8 (RFC 6531).
func IsInternational(address string) bool { return strings.ContainsFunc(address, isNonASCII) }

// ParseSender parses a From header value, either "Name <a@example.com>" or a bare address.
func ParseSender(from string) (name, address string, err error) {
	if !isPrintable(from) {
		return "", "", errors.New("the address contains a control character")
	}
	a, err := netmail.ParseAddress(from)
	if err != nil {
		return "", "", fmt.Errorf("expected an address such as Accounts <no-reply@example.com>, got %.100q", from)
	}
	address, err = NormalizeAddress(quoteLocalPart(a.Address))
	return a.Name, address, err
}

func isPrintable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' })
}

// sanitizeLine makes s safe for an email header. It replaces control characters with spaces,
// collapses whitespace and truncates the result to maxSubjectBytes.
func sanitizeLine(s string) string { return truncate(joinLines(s), maxSubjectBytes) }

// joinLines replaces control characters with spaces, and collapses whitespace.
func joinLines(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || r == utf8.RuneError {
			return ' '
		}
		return r
	}, s)
	return strings.Join(strings.Fields(s), " ")
}

// truncate shortens s to at most maxBytes without splitting a UTF-8 character.
func truncate(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}
	for maxBytes > 0 && !utf8.RuneStart(s[maxBytes]) {
		maxBytes--
	}
	return s[:maxBytes]
}
