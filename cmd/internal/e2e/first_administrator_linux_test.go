package e2e

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"net"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/autotls/pebbletest"
	"sojourn/internal/testenv"
)

// TestFirstAdministratorInABrowser goes from "sojourn init --domain" to the admin console, over HTTPS with a
// certificate from Pebble.
func TestFirstAdministratorInABrowser(t *testing.T) {
	script := filepath.Join(testenv.BrowserScripts(t), "first-administrator.mjs")
	for _, method := range []string{"passkey", "app"} {
		t.Run(method, func(t *testing.T) {
			balancer := startTCPBalancer(t)
			ca := pebbletest.Start(t, balancer.Addr(), time.Hour)
			_, port, _ := net.SplitHostPort(balancer.Addr().String())
			dir := t.TempDir()
			env := &memberEnv{dir: dir, data: filepath.Join(dir, "data"), secretFile: filepath.Join(dir, "secret")}
			link, _ := env.run(t, 0, "", "init", "--domain", acmeDomain+":"+port, "--accept-terms",
				"--acme-directory", ca.Directory, "--ca", ca.CAFile, "--http", "127.0.0.1:0")
			link = strings.TrimSpace(link)
			m := env.start(t, "--config", "sojourn.yaml", "--set", "log.access=true", "--set", "log.level=debug")
			balancer.route(m)
			awaitCertificate(t, "", m)

			conn, err := tls.Dial("tcp", m.HTTP, &tls.Config{ServerName: acmeDomain, RootCAs: ca.Roots})
			must(t, err)
			issuerKey := sha256.Sum256(conn.ConnectionState().PeerCertificates[1].RawSubjectPublicKeyInfo)
			must(t, conn.Close())
			browser := exec.CommandContext(t.Context(), "node", script, link, base64.StdEncoding.EncodeToString(issuerKey[:]), method)
			browser.Stdout = t.Output()
			browser.Stderr = t.Output()
			must(t, browser.Run())

			m.terminate(t)
			parsed, err := url.Parse(link)
			must(t, err)
			token := parsed.Query().Get("suspendedId")
			if files, _ := exec.Command("grep", "-rlFe", token, dir).Output(); len(files) > 0 || strings.Contains(m.log.String(), token) {
				t.Errorf("the link is in the server's log or in these files:\n%s", files)
			}
		})
	}
}
