package e2e

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// proxiedCluster is a cluster of three behind a proxy.
type proxiedCluster struct {
	*loadBalancer

	members []*member
	flags   []string
}

func newProxiedCluster(t *testing.T, flags ...string) *proxiedCluster {
	t.Helper()
	b := &proxiedCluster{loadBalancer: newLoadBalancer(t)}
	b.flags = append([]string{"--set", "http.publicURL=" + b.site, "--set", "scripts.hosts=127.0.0.1", "--set", "webhooks.hosts=127.0.0.1"}, flags...)
	b.members = bootstrapCluster(t, 3, b.flags...)
	for _, m := range b.members {
		b.hosts = append(b.hosts, m.HTTP)
	}
	return b
}

// admin runs an administrative command against the first member, and returns its standard output.
func (c *proxiedCluster) admin(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	m := c.members[0]
	out, _ := m.env.run(t, 0, stdin, append(args, "--server", m.base(), "--secret", m.env.secretFile)...)
	return out
}

// withMemberDown kills a member, runs do, and restarts the member. Each call kills the next member.
func (c *proxiedCluster) withMemberDown(t *testing.T, do func()) {
	t.Helper()
	m := c.members[0]
	m.kill(t)
	do()
	m = m.env.start(t, append([]string{"--name", m.Name, "--http", m.HTTP, "--cluster", m.Cluster, "--join", c.members[1].Cluster + "," + c.members[2].Cluster}, c.flags...)...)
	m.waitHealthy(t, len(c.members))
	c.members = append(c.members[1:], m)
}

// hanging starts an identity provider whose token endpoint never responds. waiting counts the logins
// that have reached that endpoint. A login whose step is retried counts once.
func hanging(t *testing.T) (issuer string, waiting *atomic.Int32) {
	t.Helper()
	waiting = new(atomic.Int32)
	var codes sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		at := "http://" + r.Host
		switch r.URL.Path {
		case "/auth":
			http.Redirect(w, r, r.FormValue("redirect_uri")+"?code="+rand.Text()+"&state="+r.FormValue("state"), http.StatusFound)
		case "/token":
			// Reading the form also lets the server notice when the client disconnects.
			if _, retried := codes.LoadOrStore(r.FormValue("code"), true); !retried {
				waiting.Add(1)
			}
			<-r.Context().Done()
		default:
			_ = json.NewEncoder(w).Encode(map[string]string{"issuer": at, "authorization_endpoint": at + "/auth", "token_endpoint": at + "/token", "jwks_uri": at + "/keys"})
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, waiting
}

// TestRealmAsIdentityProvider uses one realm as the identity provider of another realm, while members are killed.
func TestRealmAsIdentityProvider(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members")
	b := newProxiedCluster(t)
	const password = "Correct-Horse-1"
	base := b.site + "/am"
	b.admin(t, "", "realms", "create", "/office")
	b.admin(t, "", "realms", "create", "/shop")
	b.admin(t, "", "journeys", "add", "login", "--realm", "/office")
	b.admin(t, "", "journeys", "add", "login", "providers", "provider-registration", "--realm", "/shop")
	for _, name := range []string{"ann", "bob"} {
		b.admin(t, password, "users", "add", name, "--password-stdin", "--realm", "/office")
		b.admin(t, "", "users", "set", name, "mail="+name+"@example.com", "givenName="+name, "sn=Lee", "--realm", "/office")
	}
	b.admin(t, password, "users", "add", "robert", "--password-stdin", "--realm", "/shop")
	b.admin(t, "", "users", "set", "robert", "mail=bob@example.com", "--realm", "/shop")
	var client struct{ Issuer, Secret string }
	must(t, json.Unmarshal([]byte(b.admin(t, "", "clients", "add", "shop", "--redirect", base+"/XUI/return", "--realm", "/office", "--json")), &client))
	back := strings.TrimSpace(b.admin(t, client.Secret, "providers", "add", "office", "--issuer", client.Issuer, "--client-id", "shop", "--client-secret-file", "-", "--trust-email", "--realm", "/shop"))
	slow, waiting := hanging(t)
	b.admin(t, "", "providers", "add", "slow", "--issuer", slow, "--skip-check", "--client-id", "shop", "--realm", "/shop")

	// leave signs in at an identity provider, and returns the callback URL without opening it.
	leave := func(who *browser, journey, provider string) string {
		where, page, err := who.visit(base+"/XUI/?realm=/shop&service="+journey+"&provider="+provider, nil, back)
		if err != nil || !strings.HasPrefix(where, back) {
			t.Errorf("signing in at %s: error %v, ended at %s: %s", provider, err, where, afterBody(page.body))
		}
		return where
	}
	sees := func(who *browser, address string, form url.Values, want string) browserResponse {
		t.Helper()
		where, page, err := who.visit(address, form, "")
		if err != nil || !strings.Contains(afterBody(page.body), want) {
			t.Errorf("want %q on the page %s, got error %v: %s", want, where, err, afterBody(page.body))
		}
		return page
	}
	const signedIn, refused = "You are signed in", "other service failed"
	ann := func() *browser { return newBrowser(t, "ann", password) }

	t.Log("a user without an account is rejected, and then registers")
	who := ann()
	sees(who, leave(who, "Provider", "office"), nil, "That account is not linked")
	where := leave(who, "ProviderRegistration", "office")
	b.withMemberDown(t, func() { sees(who, where, nil, "ann@example.com") })

	t.Log("an account with the same email address is linked after the user enters its password")
	who = newBrowser(t, "bob", password)
	answers := func(asks browserResponse, field, value, want string) browserResponse {
		return sees(who, base+"/XUI/?realm=/shop", url.Values{field: {value}, "authId": {hiddenField(asks.body, "authId")}, "t": {hiddenField(asks.body, "t")}}, want)
	}
	asks := answers(sees(who, leave(who, "Provider", "office"), nil, "Link them"), "IDToken2", "0", "Confirm your identity")
	b.withMemberDown(t, func() { answers(asks, "IDToken1", password, "robert") })
	who = newBrowser(t, "bob", password)
	b.withMemberDown(t, func() { sees(who, leave(who, "Provider", "office"), nil, "robert") })

	t.Log("a state is valid only in its own browser, and a code only for its own login")
	who, other := ann(), ann()
	mine, theirs := leave(who, "Provider", "office"), leave(other, "Provider", "office")
	sees(other, mine, nil, "came from another site")
	sees(who, mine, nil, signedIn)
	sees(who, mine, nil, "came from another site")
	code := func(address string) string {
		u, err := url.Parse(address)
		must(t, err)
		return u.Query().Get("code")
	}
	sees(other, strings.Replace(theirs, code(theirs), code(mine), 1), nil, refused)
	who, other = ann(), ann()
	mine, theirs = leave(who, "Provider", "office"), leave(other, "Provider", "office")
	sees(other, strings.Replace(theirs, code(theirs), code(mine), 1), nil, refused) // a code that has not been used yet

	t.Log("a disabled account cannot sign in through an identity provider")
	b.admin(t, "", "users", "disable", "robert", "--realm", "/shop")
	who = newBrowser(t, "bob", password)
	sees(who, leave(who, "Provider", "office"), nil, "This account is locked")

	t.Log("an unresponsive identity provider does not block other logins")
	const many = 150
	var hung sync.WaitGroup
	var ended atomic.Int32
	for range many {
		who := ann()
		hung.Go(func() {
			sees(who, leave(who, "Provider", "slow"), nil, refused)
			ended.Add(1)
		})
	}
	eventually(t, readyLimit, "all wait for the provider", func() bool { return waiting.Load() == many })
	began, who := time.Now(), ann()
	sees(who, leave(who, "Provider", "office"), nil, signedIn)
	if t.Logf("a login through another identity provider took %v while %d logins waited", time.Since(began), many); ended.Load() == many {
		t.Error("the login finished only after all logins at the unresponsive identity provider had ended")
	}
	hung.Wait()
	for _, m := range b.members {
		if log := m.log.String(); strings.Contains(log, client.Secret) || strings.Contains(log, code(mine)) {
			t.Errorf("a secret is in the log of %s", m.Name)
		}
	}
}
