package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// TestAccountLifecycleInABrowser follows an account's life cycle in a browser, with the built-in journeys. Users register, reset a
// forgotten password, use a passkey and an authenticator app, lose their phone, and use the account page. They
// start at an application and return to it. Meanwhile, members are killed and restarted in turn. BROWSER_SCRIPTS names a
// directory with the packages of .ci/pages.
func TestAccountLifecycleInABrowser(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	post := startFakeSMTPServer(t)
	front := newLoadBalancer(t)
	flags := append(post.flags(), "--set", "http.publicURL="+front.site)
	members := bootstrapCluster(t, 3, flags...)
	for _, m := range members {
		front.hosts = append(front.hosts, m.HTTP)
	}
	first := members[0]
	first.env.run(t, 0, "", "journeys", "add", "login", "registration", "forgotten-password", "passkey", "authenticator-app", "update-mail",
		"--server", first.base(), "--secret", first.env.secretFile)
	// With unique addresses, the change of address would also rename the user. A member that is killed
	// during a rename signs the user out, and the walk expects to stay signed in.
	first.env.run(t, 0, "", "realms", "set", "/", "sojourn", "account.uniqueEmail=false", "--server", first.base(), "--secret", first.env.secretFile)

	app, _ := webPage(t)
	first.env.run(t, 0, "", "clients", "add", "rota", "--public", "--redirect", app+"/", "--server", first.base(), "--secret", first.env.secretFile)

	ctx, over := context.WithCancel(t.Context())
	defer over()
	walk := exec.CommandContext(ctx, "node", filepath.Join(packages, "walk.mjs"), front.site+"/am", app+"/", os.Getenv("WAY"))
	walk.Stdout, walk.Stderr = t.Output(), t.Output()
	mails, err := walk.StdinPipe()
	must(t, err)
	must(t, walk.Start())
	ended := make(chan error, 1)
	go func() { ended <- walk.Wait() }()
	for next := time.After(5 * time.Second); ; {
		select {
		case err := <-ended:
			must(t, err)
			return
		case mail := <-post.emails:
			_, err := mails.Write(read(t, mail, front.site))
			must(t, err)
		case <-next:
			front.betweenPasswordChanges(func() {
				m := members[0]
				m.signal(t, syscall.SIGKILL)
				m.wait(t, readyLimit)
				m = m.env.start(t, append([]string{"--name", m.Name, "--http", m.HTTP, "--cluster", m.Cluster, "--join", members[1].Cluster + "," + members[2].Cluster}, flags...)...)
				m.waitHealthy(t, len(members))
				members = append(members[1:], m)
			})
			next = time.After(3 * time.Second)
		}
	}
}

// read converts an email to a JSON line for walk.mjs, with the recipient, the link and the text.
func read(t *testing.T, mail, site string) []byte {
	t.Helper()
	plain := strings.NewReplacer("=\r\n", "", "=\n", "", "=3D", "=").Replace(mail)
	to := regexp.MustCompile(`(?m)^To: <?([^>\r\n]+)`).FindStringSubmatch(plain)
	line, err := json.Marshal(map[string]string{"to": to[1], "link": html.UnescapeString(regexp.MustCompile(regexp.QuoteMeta(site) + `/am/XUI/[^"\s<]+`).FindString(plain)), "text": plain})
	must(t, err)
	return append(line, '\n')
}

// loadBalancer is a load balancer for a cluster. It retries at the next member after a network error or a 503.
type loadBalancer struct {
	site  string
	hosts []string
	turn  atomic.Uint32

	passwordChange sync.RWMutex
}

// betweenPasswordChanges runs fault while no password form of the account page is in flight. That form
// cannot be retried: once the change is stored, the old password in the request is wrong.
func (b *loadBalancer) betweenPasswordChanges(fault func()) {
	b.passwordChange.Lock()
	defer b.passwordChange.Unlock()
	fault()
}

func newLoadBalancer(t *testing.T) *loadBalancer {
	t.Helper()
	f := &loadBalancer{}
	server := httptest.NewServer(&httputil.ReverseProxy{Transport: f, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetXForwarded()
		r.Out.Host = r.In.Host
		r.Out.URL.Scheme = "http"
	}})
	t.Cleanup(server.Close)
	_, port, err := net.SplitHostPort(server.Listener.Addr().String())
	must(t, err)
	f.site = "http://localhost:" + port
	return f
}

// RoundTrip implements http.RoundTripper. It retries requests with any method, because repeating a login step
// returns the same response.
func (b *loadBalancer) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/XUI/account/password") {
		b.passwordChange.RLock()
		defer b.passwordChange.RUnlock()
	}
	var body []byte
	if r.Body != nil {
		var err error
		if body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		out := r.Clone(r.Context())
		out.URL.Host, out.Body = b.hosts[int(b.turn.Add(1))%len(b.hosts)], io.NopCloser(bytes.NewReader(body))
		reply, err := http.DefaultTransport.RoundTrip(out)
		if err == nil { // a member may be killed while it sends the body
			var all []byte
			all, err = io.ReadAll(reply.Body)
			_ = reply.Body.Close()
			reply.Body = io.NopCloser(bytes.NewReader(all))
		}
		if err == nil && reply.StatusCode != http.StatusServiceUnavailable {
			return reply, nil
		}
		if time.Since(began) > retryTimeout || r.Context().Err() != nil {
			return reply, err
		}
	}
}
