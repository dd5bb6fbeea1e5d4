package e2e

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/autotls/pebbletest"
	"sojourn/internal/testenv"
)

// TestFirstAdministratorInABrowser goes from "sojourn init --domain" to the admin console, over HTTPS with a
// certificate from Pebble, and from there to a user who signs in to an application with a passkey.
func TestFirstAdministratorInABrowser(t *testing.T) {
	packages := testenv.BrowserScripts(t)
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
			post := startFakeSMTPServer(t)
			app := newExpressApp(t, "wiki")
			browser := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "first-administrator.mjs"),
				link, base64.StdEncoding.EncodeToString(issuerKey[:]), method, strconv.Itoa(post.addr.Port), app.url)
			answerScript(t, browser, func(request string) string {
				secret, startsApp := strings.CutPrefix(request, "start the application with secret ")
				if !startsApp {
					return regexp.MustCompile(`https://\S+`).FindString(post.nextEmail(t))
				}
				trustPebbleInNode(t, ca)
				app.start(t, packages, "https://"+acmeDomain+":"+port+"/am/oauth2", secret)
				return "done"
			})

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

// trustPebbleInNode makes new Node.js processes trust the certificates of ca, and find every host on this machine.
func trustPebbleInNode(t *testing.T, ca *pebbletest.CA) {
	t.Helper()
	roots := filepath.Join(t.TempDir(), "roots.pem")
	resolver := filepath.Join(t.TempDir(), "resolver.cjs")
	must(t, os.WriteFile(roots, ca.RootsPEM, 0o600))
	must(t, os.WriteFile(resolver, []byte(`const dns = require('dns'); const { lookup } = dns; dns.lookup = (_, ...rest) => lookup('127.0.0.1', ...rest);`), 0o600))
	t.Setenv("NODE_EXTRA_CA_CERTS", roots)
	t.Setenv("NODE_OPTIONS", "--require "+resolver)
}
