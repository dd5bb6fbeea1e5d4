package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"sojourn/http/client"
	manage "sojourn/http/manage/clients"
	"sojourn/http/wire"
	"sojourn/internal/users/password"
)

// BenchmarkManyClients adds 5,000 OAuth clients with logos, and then measures the pages that list
// them. The metric last/first compares the CPU time to add the last and the first 500 clients.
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
	var cpuSeconds []float64
	for first := 0; first < total; first += batch {
		began := usedCPU(b)
		for i := first; i < first+batch; i++ {
			body := fmt.Sprintf(`{"_id":"app%d","coreOAuth2ClientConfig":{"clientName":["Application %[1]d"],"redirectionUris":["https://app%[1]d.example.com/"]},"sojournConfig":{"logo":%q}}`, i, logo)
			if err := c.CreateOAuthClient(b.Context(), "/", []byte(body)); err != nil {
				b.Fatal(err)
			}
		}
		cpuSeconds = append(cpuSeconds, (usedCPU(b) - began).Seconds())
	}
	if err := c.CreateUser(b.Context(), "/", wire.User{Name: "chief", Password: adminPassword, Admin: new(true)}); err != nil {
		b.Fatal(err)
	}
	for { // a member decodes all clients once, which can take longer than a request on a busy machine
		_, err := c.OAuthClientStatuses(b.Context(), "/", client.ClientQuery{Limit: 1})
		if err == nil {
			break
		}
		if !errors.Is(err, context.DeadlineExceeded) && !client.IsStatus(err, http.StatusServiceUnavailable) {
			b.Fatal(err)
		}
	}
	var login struct{ TokenID string }
	_, body := m.request(b, http.MethodPost, "/json/authenticate", nil, "X-OpenAM-Username", "chief", "X-OpenAM-Password", adminPassword)
	if err := json.Unmarshal([]byte(body), &login); err != nil {
		b.Fatal(err)
	}
	for _, page := range [][2]string{
		{"list", "/operate/applications"}, {"search", "/operate/applications?search=app49"}, {"signed-in", "/console"}, {"signed-in-search", "/console?app=49"},
	} {
		b.Run(page[0], func(b *testing.B) {
			began := usedCPU(b)
			for b.Loop() {
				if status, text := m.request(b, http.MethodGet, page[1], nil, "Cookie", "iPlanetDirectoryPro="+login.TokenID); status != http.StatusOK || !strings.Contains(text, "Application ") {
					b.Fatalf("%d %.300s", status, text)
				}
			}
			b.ReportMetric((usedCPU(b)-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
			b.ReportMetric(cpuSeconds[len(cpuSeconds)-1]/cpuSeconds[0], "last/first")
			b.ReportMetric(cpuSeconds[len(cpuSeconds)-1]*1000/batch, "cpu-ms/add")
		})
	}
}
