package daemon

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/clientstatus"
	manage "sojourn/http/manage/clients"
	"sojourn/http/wire"
	"sojourn/internal/users/password"
)

func (m *member) operatorClient(t testing.TB) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Base: m.base, Operator: client.OperatorToken(m.config.Secret.OperatorToken().Reveal())})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestClientActivityIsMergedOverMembers(t *testing.T) {
	sites := threeSites(t, func(c *config.Config) { c.HTTP.PublicURL = "https://login.example.com" })
	c := sites[0].operatorClient(t)
	if _, _, err := manage.Add(t.Context(), c, "/", manage.Registration{ID: "reports", Service: true}); err != nil {
		t.Fatal(err)
	}
	for _, s := range sites {
		s.ask(t, http.MethodGet, "/oauth2/authorize?client_id=reports&redirect_uri=https://reports.example.com/", nil)
	}
	reports := func(refusals int, missing ...string) func() bool {
		return func() bool {
			status, coverage, err := manage.GetStatus(t.Context(), c, "/", "reports")
			return err == nil && status.State == clientstatus.Failing && status.Errors[0].Count == refusals && slices.Equal(coverage.MissingMembers, missing)
		}
	}
	eventually(t, "all members report their refusal", reports(3))
	eventually(t, "all members vote", func() bool {
		members, err := c.Members(t.Context())
		return err == nil && !slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return !m.Voter })
	})
	if err := sites[2].stop(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the stopped member is reported as missing", reports(2, "m3"))
}

// BenchmarkManyClients adds 5,000 OAuth clients with logos, and then measures the pages that list
// them. The metric last/first compares the time to add the last and the first 500 clients.
func BenchmarkManyClients(b *testing.B) {
	const total, batch, adminPassword = 5000, 500, "Correct-Horse-7"
	cfg := testConfig(b, nil)
	cfg.Hashing, cfg.Log = password.Params{Memory: 64, Time: 1, Threads: 1}, slog.New(slog.DiscardHandler)
	m := start(b, cfg, nil)
	c := m.operatorClient(b)
	if _, err := manage.EnsureOpenIDProvider(b.Context(), c, "/", true); err != nil {
		b.Fatal(err)
	}
	logo := "data:image/png;base64," + strings.Repeat("AAAA", 1000)
	var elapsed []float64
	for first := 0; first < total; first += batch {
		began := b.Elapsed()
		for i := first; i < first+batch; i++ {
			body := fmt.Sprintf(`{"_id":"app%d","coreOAuth2ClientConfig":{"clientName":["Application %[1]d"],"redirectionUris":["https://app%[1]d.example.com/"]},"sojournConfig":{"logo":%q}}`, i, logo)
			if err := c.CreateOAuthClient(b.Context(), "/", []byte(body)); err != nil {
				b.Fatal(err)
			}
		}
		elapsed = append(elapsed, (b.Elapsed() - began).Seconds())
	}
	if err := c.CreateUser(b.Context(), "/", wire.User{Name: "chief", Password: adminPassword, Admin: new(true)}); err != nil {
		b.Fatal(err)
	}
	var login struct{ TokenID string }
	_, body := m.ask(b, http.MethodPost, "/json/authenticate", nil, "X-OpenAM-Username", "chief", "X-OpenAM-Password", adminPassword)
	if err := json.Unmarshal([]byte(body), &login); err != nil {
		b.Fatal(err)
	}
	for _, page := range [][2]string{
		{"list", "/operate/applications"}, {"search", "/operate/applications?search=app49"}, {"signed-in", "/console"}, {"signed-in-search", "/console?app=49"},
	} {
		b.Run(page[0], func(b *testing.B) {
			get := func() {
				if status, text := m.ask(b, http.MethodGet, page[1], nil, "Cookie", "iPlanetDirectoryPro="+login.TokenID); status != http.StatusOK || !strings.Contains(text, "Application ") {
					b.Fatalf("%d %s", status, text)
				}
			}
			get() // decodes the clients, which a member does once
			for b.Loop() {
				get()
			}
			b.ReportMetric(elapsed[len(elapsed)-1]/elapsed[0], "last/first")
			b.ReportMetric(elapsed[len(elapsed)-1]*1000/batch, "ms/add")
		})
	}
}
