package attacker

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/actors/script/workers"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/internal/testenv"
	"sojourn/internal/users/ldap/sambatest"
	"sojourn/internal/users/password"
)

func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{workers.Subcommand}) { // the server runs scripts in copies of this binary
		os.Exit(workers.Main())
	}
	testenv.UseTmpfs()
	testenv.CollectGarbageRarely()
	m.Run()
}

// server is a Sojourn member in this process, with the services that it calls.
type server struct {
	origin, base string
	http         *http.Client
	operator     *client.Client
	log          *logBuffer
	mail         *mailServer
	push         *pushGateway
	issuer       string
	// directory is nil if slapd is not installed.
	directory *directory
	// domain is nil unless the test uses Active Directory.
	domain *sambatest.Domain
}

const metricsPassword = "metrics-password"

func startServer(t *testing.T) *server {
	t.Helper()
	return startServerWith(t, startDirectory(t), nil)
}

// startServerWith starts a server with the given OpenLDAP server and domain controller, which may be
// nil.
func startServerWith(t *testing.T, directory *directory, domain *sambatest.Domain) *server {
	t.Helper()
	s := &server{
		log: new(logBuffer), mail: startMailServer(t), push: startPushGateway(t), issuer: startIdentityProvider(t), directory: directory, domain: domain,
		http: &http.Client{
			Transport:     &http.Transport{MaxIdleConnsPerHost: 2 * len(realms)},
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	text, err := secret.Generate(rand.Reader)
	must(t, err)
	master, err := secret.Parse([]byte(text))
	must(t, err)
	d, err := daemon.New(t.Context(), daemon.Config{
		Config: s.configure(t), Secret: master, Hashing: password.Params{Memory: 8, Time: 1, Threads: 1},
		Log: slog.New(slog.NewTextHandler(s.log, nil)),
	})
	must(t, err)
	if err := d.WaitReady(t.Context()); err != nil {
		t.Fatal(errors.Join(err, d.Close()))
	}
	ended := make(chan error, 1)
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	go func() { ended <- d.Run(ctx) }()
	t.Cleanup(func() {
		s.http.CloseIdleConnections()
		stop()
		must(t, <-ended)
	})
	s.origin = "http://" + d.Addr().String()
	s.base = s.origin + "/am"
	s.operator, err = client.New(client.Config{Base: s.base, Operator: client.OperatorToken(master.OperatorToken().Reveal())})
	must(t, err)
	t.Cleanup(s.operator.Close)
	return s
}

func (s *server) configure(t *testing.T) config.Config {
	c := config.Default()
	c.Data, c.HTTP.Addr, c.Limits.MinFreeDisk = t.TempDir(), "127.0.0.1:0", 64<<20
	c.Limits.HeaderTime, c.Limits.ReadTime, c.Limits.RequestTime, c.Limits.WriteTime = time.Minute, time.Minute, time.Minute, 2*time.Minute
	c.HTTP.Proxies = []string{"127.0.0.1"} // each client has its own IP address in X-Forwarded-For
	c.Scripts.Hosts, c.Webhooks.Hosts = []string{"127.0.0.1"}, []string{"127.0.0.1"}
	c.Mail.Host, c.Mail.Port, c.Mail.TLS, c.Mail.From = "127.0.0.1", s.mail.port, "none", "no-reply@example.com"
	c.Metrics.PasswordFile = writeFile(t, "metrics", metricsPassword)
	for _, r := range realms {
		if r.users != embedded && s.directory != nil {
			c.LDAP = append(c.LDAP, s.directory.configure(t, r))
		}
	}
	if s.domain != nil {
		c.LDAP = append(c.LDAP, configureDomain(s.domain))
	}
	return c
}

// response is an HTTP response with its body.
type response struct {
	*http.Response

	body []byte
}

// send makes a request. The body is a string, nil, or a value to encode as JSON.
func (s *server) send(t *testing.T, method, url string, header http.Header, body any) response {
	t.Helper()
	text, isText := body.(string)
	if !isText && body != nil {
		text = string(encodeJSON(body))
	}
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(text))
	must(t, err)
	request.Header = http.Header{"Content-Type": {"application/json"}, "Accept-Api-Version": {"protocol=1.0"}, "Origin": {s.origin}}
	for name, values := range header {
		request.Header[http.CanonicalHeaderKey(name)] = values
	}
	got, err := s.http.Do(request)
	must(t, err)
	defer got.Body.Close()
	raw, err := io.ReadAll(got.Body)
	must(t, err)
	if got.StatusCode == http.StatusInternalServerError {
		t.Fatalf("%s %s: %s %s", method, url, got.Status, raw)
	}
	return response{got, raw}
}

// isMailQueueEmpty reports whether the server has delivered all emails that journeys have sent.
func (s *server) isMailQueueEmpty(t *testing.T) bool {
	t.Helper()
	got := s.send(t, http.MethodGet, strings.Replace(s.base, "//", "//prometheus:"+metricsPassword+"@", 1)+"/metrics", nil, nil)
	_, value, found := bytes.Cut(got.body, []byte("\nsojourn_mails_waiting "))
	if !found {
		t.Fatalf("the metrics lack the mail queue: %s", got.Status)
	}
	return bytes.HasPrefix(value, []byte("0\n"))
}

// logBuffer collects the server's log.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func writeFile(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), name)
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// object is a JSON object.
type object = map[string]any

func encodeJSON(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
