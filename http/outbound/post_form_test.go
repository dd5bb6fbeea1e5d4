package outbound

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"syscall"
	"testing"
)

func newFormPoster(t *testing.T, dial Dial, hosts ...string) *Webhooks {
	wh, err := NewWebhooks(WebhooksConfig{Documents: struct{ Documents }{}, Hosts: hosts, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(wh.Close)
	return wh
}

func TestCheckTargetNamesTheMissingEntry(t *testing.T) {
	wh := newFormPoster(t, nil, "listed.internal:3000", "127.0.0.1:8443")
	for target, entry := range map[string]string{ // CheckTarget opens no connection
		"https://10.0.0.7/logout": "", "https://wiki.internal": "", "http://listed.internal:3000": "", "https://127.0.0.1:8443": "",
		"http://wiki.internal": `"wiki.internal:80"`, "http://listed.internal:3001": `"listed.internal:3001"`,
		"https://LOCALHOST": `"LOCALHOST:443"`, "https://[::1]:8443": `"[::1]:8443"`,
	} {
		if err := wh.CheckTarget(target); (err == nil) != (entry == "") || err != nil && !strings.Contains(err.Error(), entry+" to webhooks.hosts") {
			t.Errorf("%s: %v", target, err)
		}
	}
}

func TestPostFormFollowsNoRedirectAndBlocksLocalAddresses(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/logout" || r.PostFormValue("logout_token") != "a+b" {
			t.Errorf("unexpected request for %s", r.URL)
		}
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	}))
	defer server.Close()
	resolveToServer := func(ctx context.Context, network, _ string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
		return SystemDial(attemptTimeout)(ctx, network, server.Listener.Addr().String(), control)
	}
	wh, form := newFormPoster(t, resolveToServer, "listed.test"), url.Values{"logout_token": {"a+b"}}
	if status, err := wh.PostForm(t.Context(), "http://listed.test/logout", form); status != http.StatusTemporaryRedirect || err != nil {
		t.Errorf("listed host: %d, %v", status, err)
	}
	for _, target := range []string{"http://other.test/logout?key=secret", "https://other.test/logout?key=secret"} {
		if _, err := wh.PostForm(t.Context(), target, form); err == nil || !strings.Contains(err.Error(), "webhooks.hosts") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", target, err)
		}
	}
}
