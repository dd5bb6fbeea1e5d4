package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// The host names in the configurations of docs/proxies.
const (
	loginSite       = "login.example.com"
	applicationSite = "app.example.com"
)

// proxy is a reverse proxy in front of an application and of members, on one port.
type proxy struct {
	address string
	http    *http.Client
	cmd     *exec.Cmd
	output  *outputRecorder
}

// proxies maps each tested proxy to the command that runs its configuration from docs/proxies in a directory.
func proxies() map[string]func(dir string) []string {
	return map[string]func(dir string) []string{
		"nginx": func(dir string) []string { return []string{"nginx", "-p", dir, "-c", filepath.Join(dir, "main.conf")} },
		"caddy": func(dir string) []string {
			return []string{"caddy", "run", "--adapter", "caddyfile", "--config", filepath.Join(dir, "Caddyfile")}
		},
		"haproxy": func(dir string) []string { return []string{"haproxy", "-db", "-f", filepath.Join(dir, "haproxy.cfg")} },
		"apache2": func(dir string) []string {
			return []string{"apache2", "-DFOREGROUND", "-f", filepath.Join(dir, "main.conf")}
		},
	}
}

// mains returns the main configuration file for each proxy that needs one to include the site configuration.
func mains(dir string) map[string]string {
	return map[string]string{
		"nginx": "daemon off; pid nginx.pid; error_log stderr; events {}\n" +
			"http { access_log off; client_body_temp_path b; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s; include nginx.conf; }\n",
		"apache2": "ServerRoot " + dir + "\nPidFile httpd.pid\nErrorLog /dev/stderr\nMutex posixsem\nServerName localhost\n" + modules(
			"mpm_event", "authz_core", "headers", "proxy", "proxy_http", "proxy_balancer", "slotmem_shm", "lbmethod_byrequests", "lua",
		) + "Listen LISTEN\nInclude apache.conf\n",
	}
}

func modules(names ...string) string {
	var b strings.Builder
	for _, name := range names {
		fmt.Fprintf(&b, "LoadModule %s_module /usr/lib/apache2/modules/mod_%s.so\n", name, name)
	}
	return b.String()
}

// startProxy runs a configuration from docs/proxies, with the test's addresses substituted.
func startProxy(t *testing.T, name string, members []*member, application string) *proxy {
	t.Helper()
	dir := t.TempDir()
	address, port := freeAddress(t)
	here := strings.NewReplacer(
		"10.0.0.1:8080", members[0].HTTP, "10.0.0.2:8080", members[1].HTTP, "10.0.0.3:8080", members[2].HTTP, "127.0.0.1:3000", application,
		"listen 80;", "listen "+address+";", "bind :80", "bind "+address, "LISTEN", address, "*:80>", "*:"+port+">",
		"http://"+loginSite+" {", "http://"+loginSite+":"+port+" {\n\tbind 127.0.0.1", "http://"+applicationSite+" {", "http://"+applicationSite+":"+port+" {\n\tbind 127.0.0.1",
		"lua-load sojourn.lua", "lua-load "+filepath.Join(dir, "sojourn.lua"), "/etc/apache2/sojourn-apache.lua", filepath.Join(dir, "sojourn-apache.lua"),
	)
	files, err := filepath.Glob("../../../docs/proxies/*")
	must(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, filepath.Base(file)), []byte(here.Replace(string(text))), 0o600))
	}
	if text := mains(dir)[name]; text != "" {
		must(t, os.WriteFile(filepath.Join(dir, "main.conf"), []byte(here.Replace(text)), 0o600))
	}
	if name == "caddy" { // turn off the admin API, which would listen on a fixed port
		text, err := os.ReadFile(filepath.Join(dir, "Caddyfile"))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, "Caddyfile"), append([]byte("{\n\tadmin off\n\tauto_https off\n\tstorage file_system "+dir+"\n}\n"), text...), 0o600))
	}
	return runProxy(t, dir, address, proxies()[name](dir)...)
}

// freeAddress returns a loopback address with an unused port.
func freeAddress(t *testing.T) (address, port string) {
	t.Helper()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	address = free.Addr().String()
	must(t, free.Close())
	_, port, err = net.SplitHostPort(address)
	must(t, err)
	return address, port
}

// runProxy runs a proxy in dir, and waits until it listens.
func runProxy(t *testing.T, dir, address string, args ...string) *proxy {
	t.Helper()
	p := &proxy{address: address, output: &outputRecorder{tee: t.Output()}, http: &http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}, MaxIdleConnsPerHost: 64},
	}}
	p.cmd = exec.Command(testenv.Program(t, args[0]), args[1:]...)
	p.cmd.Dir, p.cmd.SysProcAttr, p.cmd.Stdout, p.cmd.Stderr = dir, processAttributes(), p.output, p.output
	p.cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_DATA_HOME="+dir, "XDG_CONFIG_HOME="+dir)
	must(t, p.cmd.Start())
	t.Cleanup(func() {
		p.http.CloseIdleConnections()
		_ = p.cmd.Process.Signal(os.Interrupt)
		_, _ = p.cmd.Process.Wait()
	})
	eventually(t, readyLimit, args[0]+" listens", func() bool {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return false
		}
		return conn.Close() == nil
	})
	return p
}

func (p *proxy) do(method, address, body string, headers ...string) (browserResponse, error) {
	in, err := http.NewRequest(method, address, strings.NewReader(body)) //nolint:noctx // loopback
	if err != nil {
		return browserResponse{}, err
	}
	for i := 0; i < len(headers); i += 2 {
		in.Header[headers[i]] = append(in.Header[headers[i]], headers[i+1]) // without canonicalizing the name
	}
	out, err := p.http.Do(in)
	if err != nil {
		return browserResponse{}, err
	}
	defer func() { _ = out.Body.Close() }()
	text, err := io.ReadAll(out.Body)
	a := browserResponse{status: out.StatusCode, header: out.Header, body: string(text)}
	if out.Header.Get("X-Application") != "" {
		err = errors.Join(err, json.Unmarshal(text, &a.seen))
	}
	return a, err
}

// newApplication starts an application without authentication that echoes each request's headers and body. It
// returns the application's address.
func newApplication(t *testing.T) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		r.Header.Set("Body", string(body))
		w.Header().Set("X-Application", "yes")
		_ = json.NewEncoder(w).Encode(r.Header)
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// startForwardAuthCluster starts three members whose session cookie is valid for all of example.com.
func startForwardAuthCluster(t *testing.T) []*member {
	t.Helper()
	members := bootstrapCluster(t, 3, "--set", "http.publicURL=http://"+loginSite)
	shell := members[0].env
	set := func(document, text string) {
		shell.run(t, 0, text, "realms", "set", "/", document, "-", "--server", members[0].base(), "--secret", shell.secretFile)
	}
	set("validation", `{"validGotoDestinations":["http://app.example.com:*/*","http://app.example.com:*/*?*"]}`)
	shell.run(t, 0, `{"cookieDomains":["example.com"]}`, "realms", "set", "@global", "platform", "-", "--server", members[0].base(), "--secret", shell.secretFile)
	shell.run(t, 0, cheapPassword+"\n", "users", "add", "jürgen", "--password-stdin", "--server", members[0].base(), "--secret", shell.secretFile)
	shell.run(t, 0, cheapPassword+"\n", "users", "add", "boss", "--realm", "/alpha", "--password-stdin", "--server", members[0].base(), "--secret", shell.secretFile)
	return members
}

// signIn logs in on the login page like a browser without JavaScript. It returns the session cookie and the
// redirect target. It retries while the server is busy, as the error page suggests.
func (p *proxy) signIn(site, query, user string) (cookie, leads string, err error) {
	page := "http://" + site + "/am/XUI/" + query
	shown, err := p.getWithRetry(http.MethodGet, page, "")
	if err != nil {
		return "", "", err
	}
	form := url.Values{"IDToken1": {user}, "IDToken2": {cheapPassword}, "authId": {hiddenField(shown.body, "authId")}, "t": {hiddenField(shown.body, "t")}}
	if shown, err = p.getWithRetry(http.MethodPost, page, form.Encode()); err != nil {
		return "", "", err
	}
	for _, line := range shown.header["Set-Cookie"] {
		if pair, _, _ := strings.Cut(line, ";"); strings.HasPrefix(pair, "iPlanetDirectoryPro=") {
			cookie = pair
		}
	}
	if cookie == "" {
		return "", "", fmt.Errorf("not signed in: %d %s", shown.status, afterBody(shown.body))
	}
	leads = shown.header.Get("Location")
	if found := refresh.FindStringSubmatch(shown.body); found != nil {
		leads = strings.ReplaceAll(found[1], "&amp;", "&")
	}
	return cookie, leads, nil
}

// presses is the maximum number of times that a user presses "Try again".
const presses = 10

// getWithRetry requests a page. After a 503, it retries with the error page's "Try again" form.
func (p *proxy) getWithRetry(method, address, form string, headers ...string) (browserResponse, error) {
	headers = append(headers, "Content-Type", "application/x-www-form-urlencoded", "Accept", "text/html", "Sec-Fetch-Site", "same-origin")
	for range presses {
		shown, err := p.do(method, address, form, headers...)
		if err != nil || shown.status != http.StatusServiceUnavailable {
			return shown, err
		}
		if !strings.Contains(shown.body, "<button") {
			return shown, fmt.Errorf("a dead end: %d %s", shown.status, shown.body)
		}
		if again := hiddenField(shown.body, "again"); again != "" {
			form = url.Values{"again": {again}}.Encode()
		}
		time.Sleep(200 * time.Millisecond)
	}
	return browserResponse{}, fmt.Errorf("still busy after %d tries", presses)
}

// aliases are headers that many applications read as Remote-User.
func aliases() []string {
	var all []string
	for _, c := range "_.~!+*'" {
		all = append(all, "Remote"+string(c)+"User", "admin", "REMOTE"+string(c)+"groups", "admins")
	}
	return all
}

// identity returns the REMOTE_ headers as a CGI application sees them. CGI treats all characters other than
// letters and digits as the same.
func identity(seen http.Header) map[string]string {
	said := map[string]string{}
	for name, values := range seen {
		if name = cgiName(name); strings.HasPrefix(name, "REMOTE_") {
			said[name] += strings.Join(values, "+")
		}
	}
	return said
}

// cgiName converts a header name to its CGI form.
func cgiName(header string) string {
	return regexp.MustCompile(`[^A-Z0-9]`).ReplaceAllString(strings.ToUpper(header), "_")
}

// TestProxies tests the forward auth configurations in docs/proxies. Each proxy must admit only signed-in users,
// pass the user's identity to the application, and remove spoofed identity headers.
func TestProxies(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts four reverse proxies")
	members := startForwardAuthCluster(t)
	application := newApplication(t)
	for name := range proxies() {
		t.Run(name, func(t *testing.T) {
			p := startProxy(t, name, members, application)
			_, port, err := net.SplitHostPort(p.address)
			must(t, err)
			site, login := "http://"+applicationSite+":"+port, loginSite+":"+port
			cookie, leads, err := p.signIn(login, "?goto="+url.QueryEscape(site+"/x?a=1&b=%C3%BC"), "jürgen")
			if err != nil || leads != site+"/x?a=1&b=%C3%BC" {
				t.Fatalf("after the login, the redirect target is %q (error %v), want the goto URL\n%s", leads, err, p.output)
			}
			back := "/am/XUI/?goto=" + url.QueryEscape(site+"/x?a=1&b=%C3%BC") + "&realm=%2F"
			customer, _, err := p.signIn(login, "?realm=/alpha", "boss")
			must(t, err)
			for _, tc := range []struct {
				name, method, body string
				headers            []string
				status             int
			}{
				{"signed in", "GET", "", []string{"Cookie", cookie, "Accept", "text/html"}, 200},
				{"a forged name", "GET", "", []string{"Cookie", cookie, "Remote-User", "admin", "Remote-Realm", "/x"}, 200},
				{"forged names in other spellings", "GET", "", append([]string{"Cookie", cookie}, aliases()...), 200},
				{"of another realm", "GET", "", []string{"Cookie", customer, "Accept", "text/html"}, 302},
				{"a post", "POST", "k=v", []string{"Cookie", "a=b; " + cookie + "; c=d"}, 200},
				{"many cookies", "GET", "", []string{"Cookie", "a=b; " + cookie + "; c=d" + strings.Repeat("d", 6000)}, 200},
				{"nobody", "GET", "", []string{"Accept", "text/html,*/*"}, 302},
				{"nobody, forged addresses", "GET", "", []string{"Accept", "text/html", "X-Forwarded-Host", "evil.test", "X-Original-Url", "http://evil.test/"}, 302},
				{"a dead session", "GET", "", []string{"Accept", "text/html", "Cookie", "iPlanetDirectoryPro=gone"}, 302},
				{"a program", "GET", "", []string{"Accept", "application/json"}, 401},
				{"a post of nobody", "POST", "k=v", []string{"Accept", "text/html"}, 401},
			} {
				got, err := p.do(tc.method, site+"/x?a=1&b=%C3%BC", tc.body, tc.headers...)
				where := got.header.Get("Location")
				if err != nil || got.status != tc.status || tc.status == 302 && !strings.HasSuffix(where, back) {
					t.Errorf("%s: %d %q, %v", tc.name, got.status, where, err)
				}
				if (got.seen != nil) != (tc.status == 200) {
					t.Errorf("%s: the application saw %v", tc.name, got.seen)
				}
				if tc.status != 200 || got.seen == nil {
					continue
				}
				said := identity(got.seen)
				sent, _, _ := strings.Cut(strings.Join(tc.headers[1:2], ""), cookie)
				if len(said) != 2 || said["REMOTE_USER"] != "j%C3%BCrgen" || said["REMOTE_REALM"] != "/" || got.seen.Get("Body") != tc.body {
					t.Errorf("%s: the application saw %v", tc.name, got.seen)
				}
				if cookies := got.seen.Get("Cookie"); strings.Contains(cookies, "iPlanet") || sent != "" && !strings.HasPrefix(cookies, "a=b; c=d") {
					t.Errorf("%s: the application got the cookies %q", tc.name, cookies)
				}
			}
		})
	}
}
