package e2e

import (
	"bufio"
	"encoding/pem"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const mcpRedirectURI = "http://127.0.0.1:1/callback"

// TestMCP connects the MCP SDK's client to the server of docs/guides/mcp.md, which also uses the SDK.
// The issuer is a sub-realm, and each request goes to another of three members.
func TestMCP(t *testing.T) {
	programs := appsDir(t)
	documentURL, documentHost, caFile := serveClientDocument(t)
	front := newLoadBalancer(t)
	members := bootstrapCluster(t, 3, "--set", "http.publicURL="+front.site, "--set", "ca="+caFile, "--set", "webhooks.hosts="+documentHost)
	for _, m := range members {
		front.hosts = append(front.hosts, m.HTTP)
	}
	m := members[0]
	importUsersTo(t, m.client(t), "/alpha", "user", 1)
	address, _ := freeAddress(t)
	serverURL := "http://" + address + "/mcp"
	m.env.run(t, 0, "", "clients", "registration", "enable", "--realm", "/alpha", "--audience", serverURL, "--scope", "mcp:tools,offline_access",
		"--server", m.base(), "--secret", m.env.secretFile)
	startGuideMCPServer(t, programs, front.site+"/am/oauth2/realms/root/realms/alpha", serverURL)

	for _, tc := range []struct{ name, documentURL, wantClient string }{{"registration", "", "dcr-"}, {"metadata document", documentURL, documentURL}} {
		t.Run(tc.name, func(t *testing.T) {
			results := runMCPClient(t, filepath.Join(programs, "mcp-client.mjs"), serverURL, tc.documentURL)
			if len(results) != 2 || slices.ContainsFunc(results, func(line string) bool { return !strings.HasPrefix(line, "user0 via "+tc.wantClient) }) {
				t.Errorf("the tool returned %q", results)
			}
		})
	}
	registrations, err := members[2].client(t).Registrations(t.Context(), "/alpha")
	if err != nil || len(registrations) != 1 || registrations[0].FirstUser != "user0" {
		t.Errorf("got the registrations %+v, %v", registrations, err)
	}
}

// serveClientDocument serves a client ID metadata document over HTTPS on loopback.
func serveClientDocument(t *testing.T) (documentURL, host, caFile string) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"client_id":"https://%s/client.json","client_name":"Test <b>agent</b>","redirect_uris":[%q]}`, r.Host, mcpRedirectURI)
	}))
	t.Cleanup(server.Close)
	caFile = filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	return server.URL + "/client.json", server.Listener.Addr().String(), caFile
}

func startGuideMCPServer(t *testing.T, programs, issuer, serverURL string) {
	source := filepath.Join(programs, "mcp-server.mjs")
	must(t, os.WriteFile(source, []byte(fileOfManual(t, "mcp.md", "mcp-server.mjs")), 0o600))
	u, err := url.Parse(serverURL)
	must(t, err)
	server := exec.CommandContext(t.Context(), "node", source)
	server.Env, server.Stderr = append(os.Environ(), "ISSUER="+issuer, "MCP_URL="+serverURL, "PORT="+u.Port()), t.Output()
	must(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() })
	eventually(t, 2*time.Minute, "the MCP server listens", func() bool {
		response, err := http.Get(serverURL)
		return err == nil && response.Body.Close() == nil
	})
}

// runMCPClient runs the client with a user who logs in and consents, and returns the tool's results.
func runMCPClient(t *testing.T, program, serverURL, documentURL string) (results []string) {
	client := exec.CommandContext(t.Context(), "node", program, serverURL, mcpRedirectURI, documentURL)
	client.Stderr = t.Output()
	stdin, err := client.StdinPipe()
	must(t, err)
	stdout, err := client.StdoutPipe()
	must(t, err)
	must(t, client.Start())
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if authorizeURL, ok := strings.CutPrefix(lines.Text(), "visit "); ok {
			fmt.Fprintln(stdin, allowUnverifiedClient(t, authorizeURL))
			must(t, stdin.Close())
		} else {
			results = append(results, lines.Text())
		}
	}
	must(t, client.Wait())
	return results
}

// allowUnverifiedClient logs in, checks and accepts the consent page, and returns the final URL.
func allowUnverifiedClient(t *testing.T, authorizeURL string) string {
	user := newBrowser(t, "user0", cheapPassword)
	where, page, err := user.visit(authorizeURL, nil, mcpRedirectURI)
	must(t, err)
	for _, want := range []string{"Test &lt;b&gt;agent", "This application is unverified", "you trust \u2068127.0.0.1\u2069"} {
		if !strings.Contains(page.body, want) {
			t.Fatalf("the page at %s lacks %q: %s", where, want, afterBody(page.body))
		}
	}
	form := url.Values{}
	for _, field := range regexp.MustCompile(`type="hidden" name="([^"]*)" value="([^"]*)"`).FindAllStringSubmatch(page.body, -1) {
		form.Set(field[1], html.UnescapeString(field[2]))
	}
	form.Set("decision", "allow")
	endpoint, _, _ := strings.Cut(where, "?")
	where, _, err = user.visit(endpoint, form, mcpRedirectURI)
	must(t, err)
	return where
}
