package smtp_test

import (
	"bufio"
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/md5"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math/big"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// received is an email as the server received it.
type received struct{ from, to, user, data string }

// server is a minimal SMTP server that records emails and has configurable replies. Use it inside a synctest
// bubble.
type server struct {
	t        testing.TB
	tls      *tls.Config // nil: no TLS
	implicit bool
	utf8     bool
	user     string // the required credentials as "name password", or empty for none
	offers   string // the AUTH line of the EHLO reply; the default is "AUTH PLAIN"
	// quirk returns the reply to a command, or an empty string for the default reply. At the end of an email's
	// data, it is called with the verb "taken". It may block.
	quirk func(verb, rest string) string

	mu      sync.Mutex
	mails   []received
	calls   int
	replies []string // the replies to the next RCPT commands; when empty, recipients are accepted
	arrived chan struct{}
	done    sync.WaitGroup
}

const hangUp = "(hangs up)"

func newServer(t testing.TB, change func(*server)) *server {
	t.Helper()
	s := &server{t: t, arrived: make(chan struct{}, 100), quirk: func(string, string) string { return "" }}
	change(s)
	t.Cleanup(s.done.Wait)
	return s
}

// dial connects to the server.
func (s *server) dial(context.Context, string, string) (net.Conn, error) {
	s.mu.Lock()
	s.calls++
	s.mu.Unlock()
	client, conn := net.Pipe()
	s.done.Go(func() { s.serve(conn) })
	return client, nil
}

func (s *server) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	if s.implicit {
		conn = tls.Server(conn, s.tls)
	}
	in := bufio.NewReader(conn)
	secure := s.implicit
	say := func(text string) { fmt.Fprintf(conn, "%s\r\n", text) }
	say("220 mail.example ready")
	var m received
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			return
		}
		line = strings.TrimSpace(line)
		verb, rest, _ := strings.Cut(line, " ")
		verb = strings.ToUpper(verb)
		if reply := s.quirk(verb, rest); reply == hangUp {
			return
		} else if reply != "" {
			say(reply)
			continue
		}
		switch verb {
		case "EHLO", "HELO":
			say("250-mail.example")
			if s.tls != nil && !secure {
				say("250-StartTLS")
			}
			if s.user != "" {
				say("250-" + cmp.Or(s.offers, "AUTH PLAIN"))
			}
			if s.utf8 {
				say("250-SMTPUTF8")
			}
			say("250 8BITMIME")
		case "STARTTLS":
			say("220 go on")
			conn = tls.Server(conn, s.tls)
			in, secure = bufio.NewReader(conn), true
		case "AUTH":
			way, code, _ := strings.Cut(rest, " ")
			ask := func(question string) string {
				say("334 " + base64.StdEncoding.EncodeToString([]byte(question)))
				line, _ := in.ReadString('\n')
				raw, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(line))
				return string(raw)
			}
			switch strings.ToUpper(way) {
			case "PLAIN":
				raw, _ := base64.StdEncoding.DecodeString(code)
				m.user = strings.Join(strings.Split(strings.TrimPrefix(string(raw), "\x00"), "\x00"), " ")
			case "XOAUTH2":
				raw, _ := base64.StdEncoding.DecodeString(code)
				if m.user = string(raw); m.user != s.user {
					ask(`{"status":"401"}`) // Gmail explains a failure in a challenge
				}
			case "LOGIN":
				m.user = ask("User Name") + " " + ask("Password")
			case "CRAM-MD5":
				name, secret, _ := strings.Cut(s.user, " ")
				sum := hmac.New(md5.New, []byte(secret))
				sum.Write([]byte("<1@mail.example>"))
				if m.user = ask("<1@mail.example>"); m.user == fmt.Sprintf("%s %x", name, sum.Sum(nil)) {
					m.user = s.user
				}
			case "NTLM":
				m.user = windowsAccount(ask(windowsChallenge()))
			}
			if m.user != s.user {
				say("535 5.7.8 no")
				continue
			}
			say("235 welcome")
		case "MAIL":
			m.from = rest
			say("250 ok")
		case "RCPT":
			m.to += rest
			if reply := s.reply(); reply != "" {
				say(reply)
				continue
			}
			say("250 ok")
		case "DATA":
			say("354 go on")
			var data strings.Builder
			for {
				line, err := in.ReadString('\n')
				if err != nil {
					return
				}
				if line == ".\r\n" {
					break
				}
				data.WriteString(strings.TrimPrefix(line, ".")) // RFC 5321, section 4.5.2
			}
			m.data = data.String()
			reply := s.quirk("taken", "")
			if reply == "" || strings.HasPrefix(reply, "250") {
				s.record(m)
			}
			if reply == hangUp {
				return
			}
			say(cmp.Or(reply, "250 taken"))
			m = received{user: m.user}
		case "QUIT":
			say("221 bye")
			return
		default:
			say("250 ok")
		}
	}
}

// connectionCount returns the number of connections so far.
func (s *server) connectionCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls
}

func (s *server) record(m received) {
	s.mu.Lock()
	s.mails = append(s.mails, m)
	s.mu.Unlock()
	s.arrived <- struct{}{}
}

func (s *server) reply() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.replies) == 0 {
		return ""
	}
	reply := s.replies[0]
	s.replies = s.replies[1:]
	return reply
}

// wait returns the next email.
func (s *server) wait() received {
	s.t.Helper()
	select {
	case <-s.arrived:
	case <-time.After(time.Hour):
		s.t.Fatal("no email arrived")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.mails[0]
	s.mails = s.mails[1:]
	return m
}

// certificate returns a TLS configuration with a self-signed certificate for 127.0.0.1, and a pool that trusts it.
func certificate(t testing.TB) (*tls.Config, *x509.CertPool) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	about := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "mail.example"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Unix(0, 0), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
	}
	raw, err := x509.CreateCertificate(rand.Reader, about, about, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := x509.ParseCertificate(raw)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(parsed)
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{raw}, PrivateKey: key}}, MinVersion: tls.VersionTLS12}, pool
}

// windowsChallenge returns an NTLM challenge message. windowsAccount extracts the domain and the username from the
// response ([MS-NLMP], sections 2.2.1.2 and 2.2.1.3).
func windowsChallenge() string {
	m := make([]byte, 56)
	copy(m, "NTLMSSP\x00\x02")
	binary.LittleEndian.PutUint32(m[16:], 56)             // the offset of the target name, which is empty
	binary.LittleEndian.PutUint32(m[20:], 0x00800001|0x2) // flags: Unicode, and target info is present
	binary.LittleEndian.PutUint16(m[40:], 4)
	binary.LittleEndian.PutUint16(m[42:], 4)
	binary.LittleEndian.PutUint32(m[44:], 52) // the offset of the target info, which is only the end marker
	return string(m)
}

func windowsAccount(answer string) string {
	field := func(at int) string {
		if len(answer) < at+8 {
			return ""
		}
		size, from := int(binary.LittleEndian.Uint16([]byte(answer[at:]))), int(binary.LittleEndian.Uint32([]byte(answer[at+4:])))
		if from+size > len(answer) {
			return ""
		}
		return strings.ReplaceAll(answer[from:from+size], "\x00", "")
	}
	return field(28) + " " + field(36)
}
