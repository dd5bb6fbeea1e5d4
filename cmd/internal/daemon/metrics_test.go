package daemon

import (
	"bytes"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// scraped holds the values of a metrics page, keyed by the series as it is written on the page.
type scraped map[string]string

func (m *member) scrape(t *testing.T, headers ...string) scraped {
	t.Helper()
	status, text := m.request(t, http.MethodGet, "/metrics", nil, headers...)
	if status != http.StatusOK {
		t.Fatalf("%d %s", status, text)
	}
	all := scraped{}
	for line := range strings.Lines(text) {
		if at := strings.LastIndexByte(line, ' '); line[0] != '#' {
			all[line[:at]] = strings.TrimSpace(line[at:])
		}
	}
	return all
}

// The metrics reflect the logins and logouts that users perform.
func TestMetricsOfLogins(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.monitoring.meters.Count("logins")
	token := s.token()
	s.begin("Login", "iPlanetDirectoryPro", token) // a user who is already logged in starts no journey
	s.login("X-OpenAM-Password", "wrong")
	s.login("X-OpenAM-Username", "nobody")
	s.user(func(who *identity.Identity) { who.Status = identity.Inactive })
	s.login()
	s.user(func(*identity.Identity) {})
	s.begin("NoSuchTree")
	s.addUsernameOnlyJourney()
	s.reply(s.begin("Believing"), "stranger")
	s.set(realm.DocumentAuthentication, `{"trees":{"authenticationSessionsStateManagement":"JWT"}}`)
	s.begin("Login")
	s.sessionAction("logout", token)

	page := s.scrape(t, "Authorization", "Basic cHJvbWV0aGV1czpzZWNyZXQ=") // prometheus:secret
	for series, want := range map[string]string{
		`am_authentication_count{outcome="success"}`:                                                        "1",
		`am_authentication_total{outcome="failure"}`:                                                        "4",
		`sojourn_login_failures_total{reason="credentials"}`:                                                "2",
		`sojourn_login_failures_total{reason="locked"}`:                                                     "1",
		`sojourn_login_failures_total{reason="other"}`:                                                      "1",
		`am_session_count{session_type="authentication-in-memory",operation="create",outcome="success"}`:    "5",
		`am_session_count{session_type="authentication-client-based",operation="create",outcome="success"}`: "1",
		`am_session_count{session_type="cts-based",operation="create",outcome="success"}`:                   "1",
		`am_session_count{session_type="cts-based",operation="logout",outcome="success"}`:                   "1",
		`am_session_lifetime_count{session_type="cts-based"}`:                                               "1",
		`am_cts_task_count{token_type="session",operation="create",outcome="success"}`:                      "1",
		`am_cts_task_count{token_type="session",operation="delete",outcome="failure"}`:                      "0",
		`sojourn_http_request_seconds_count{route="authenticate",code="4xx"}`:                               "5",
		`sojourn_journey_outcomes_total{realm="/alpha",tree="Login",outcome="failure"}`:                     "3",
		`sojourn_journey_outcomes_total{realm="/alpha",tree="Believing",outcome="failure"}`:                 "1",
		`sojourn_leader`:                             "1",
		`sojourn_members{state="alive"}`:             "1",
		`sojourn_members_voting`:                     "1",
		`sojourn_mails_waiting`:                      "0",
		`sojourn_node_events_total{metric="logins"}`: "1",
	} {
		if got := page[series]; got != want {
			t.Errorf("%s is %q, want %s", series, got, want)
		}
	}
	for series := range page {
		if strings.Contains(series, "sojourn_lease_seconds") || strings.Contains(series, "NoSuchTree") {
			t.Errorf("unexpected series %s", series) // a member alone has no lease, and requests make no series
		}
	}
	documented(t, page)
}

// documented reports each metric name on a page that docs/reference/metrics.md lacks, and each such label value
// that Sojourn itself defines.
func documented(t *testing.T, page scraped) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	for series := range page {
		name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
		if strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_") {
			continue
		}
		for _, end := range []string{"_bucket", "_sum", "_total", "_count", "_seconds"} {
			name = strings.TrimSuffix(name, end)
		}
		if !bytes.Contains(text, []byte("`"+name)) {
			t.Errorf("docs/reference/metrics.md does not mention %s", name)
		}
		for label := range strings.SplitSeq(labels, ",") {
			switch kind, value, _ := strings.Cut(label, "="); kind {
			case "", "le", "quantile", "version", "level", "metric", "realm", "tree":
			default:
				if !bytes.Contains(text, []byte("`"+strings.Trim(value, `"`)+"`")) {
					t.Errorf("docs/reference/metrics.md does not mention the label %s of %s", label, name)
				}
			}
		}
	}
}

// passwordFile returns the path of a new file that contains the password "secret".
func passwordFile(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestMetricsAccessControl(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	paths := []string{"/metrics", "/metrics/prometheus", "/metrics/prometheus/0.0.4", "/json/metrics/prometheus"}
	file := passwordFile(t)
	closed := start(t, testConfig(t, nil), nil)
	guarded := start(t, testConfig(t, func(c *config.Config) { c.Metrics.PasswordFile = file }), nil)
	dev := start(t, testConfig(t, func(c *config.Config) { c.Dev = true }), nil)
	for _, path := range paths {
		for _, tc := range []struct {
			what    string
			at      *member
			want    int
			headers []string
		}{
			{"nothing is configured", closed, 404, nil},
			{"no password is brought", guarded, 401, nil},
			{"with the password", guarded, 200, []string{"Authorization", "Basic cHJvbWV0aGV1czpzZWNyZXQ="}}, // prometheus:secret
			{"--dev", dev, 200, nil},
		} {
			if status, _ := tc.at.request(t, http.MethodGet, path, nil, tc.headers...); status != tc.want {
				t.Errorf("%s, %s: %d, want %d", path, tc.what, status, tc.want)
			}
		}
	}
}

// The separate metrics port serves metrics but not the API, and closes when the member stops.
func TestMetricsPort(t *testing.T) {
	t.Parallel()
	m := start(t, testConfig(t, func(c *config.Config) { c.Metrics.Addr, c.Metrics.WithoutPassword = "127.0.0.1:0", true }), nil)
	at := *m
	for _, base := range []string{"", "/am"} {
		at.base = "http://" + m.MetricsAddr().String() + base
		if page := at.scrape(t); page["sojourn_leader"] != "1" {
			t.Errorf("below %q: %v", base, page)
		}
	}
	if status, _ := at.request(t, http.MethodGet, "/json/serverinfo/*", nil); status != http.StatusNotFound {
		t.Errorf("an API request on the metrics port got status %d, want 404", status)
	}
	if err := m.stop(); err != nil {
		t.Error(err)
	}
	if c, err := net.Dial("tcp", m.MetricsAddr().String()); err == nil {
		_ = c.Close()
		t.Error("the metrics port is still open after the member stopped")
	}
}
