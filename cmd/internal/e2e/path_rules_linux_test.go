package e2e

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// forbiddenRequests returns other spellings of requests for /admin, and of DELETE /items. Each is a request line
// without the version, and then headers. HOST stands for the site's host and port.
func forbiddenRequests() (requests []string) {
	for target := range strings.FieldsSeq(`/admin /admin/ /admin/x /admin? /admin?a=/public /ADMIN /aDmIn/x /%61dmin /%41DMIN/ /%2561dmin /%u0061dmin /adm%C4%B1n /%EF%BD%81dmin
		//admin ///admin/ //public/admin /./admin /%2e/admin /public/../admin /public/%2e%2E/admin /public/.%2e/admin /public//../admin /admin/../public /admin/%2e%2e
		/public/..%2fadmin /public%2f..%2fadmin /%2fadmin /admin%2fx /admin\x /admin%5cx /public\..\admin /public/..;/admin /admin;a=1 /admin;a=1/x /;/admin /admin%3b
		/admin. /admin./x /admin%20 /admin%09 /admin%00 /admin%00.css /admin%0a /admin%ff /public/%c0%ae%c0%ae/admin /admin%3f /admin%23 /admin#x /admin#/../public /public#/../admin
		http://HOST/admin http://HOST//admin http://HOST/public/../admin HTTP://HOST/admin?`) {
		requests = append(requests, "GET "+target+"\nHost: HOST")
	}
	for host := range strings.FieldsSeq("wiki.example.com wiki.example.com. WIKI.example.COM wiki.example.com:1 wiki.example.com:x other.example HOST? HOST# HOST/public? HOST,a a@HOST") {
		requests = append(requests, "GET /admin\nHost: "+host, "GET http://HOST/admin\nHost: "+host)
	}
	for _, header := range []string{
		"X-Forwarded-Uri: /public", "X_Forwarded_Uri: /public", "X-Forwarded-Host: a/public?", "X-Forwarded-Proto: http://a/public?", "X-Original-URL: http://HOST/public",
		"X-Forwarded-Method: GET", "X-Original-Method: GET", "Connection: X-Forwarded-Uri, X-Forwarded-Method, X-Original-URL, X-Original-Method",
	} {
		requests = append(requests, "GET /admin\nHost: HOST\n"+header, "DELETE /items\nHost: HOST\n"+header)
	}
	for _, header := range []string{
		"X-HTTP-Method-Override: DELETE", "x-http-method: delete", "X-Method-Override: DELETE", "X_HTTP_Method_Override: DELETE", "X-Original-URL: /admin", "X-Rewrite-URL: /admin",
	} {
		requests = append(requests, "POST /items\nHost: HOST\n"+header)
	}
	return append(requests, "HEAD /admin\nHost: HOST", "delete /items\nHost: HOST", "POST /items?_method=DELETE\nHost: HOST", "POST /items?a&%5Fmethod=delete\nHost: HOST")
}

// sendRaw sends a request in the form of forbiddenRequests exactly as it is written.
func sendRaw(t *testing.T, address, request string) *http.Response {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	must(t, err)
	defer conn.Close()
	_, err = fmt.Fprint(conn, strings.ReplaceAll(strings.Replace(request, "\n", " HTTP/1.1\n", 1)+"\n\n", "\n", "\r\n"))
	must(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	must(t, err)
	return response
}

func TestNoSpellingGetsPastAPathRule(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts two reverse proxies")
	members := startForwardAuthCluster(t)
	run := func(args ...string) string {
		stdout, _ := members[0].env.run(t, 0, "", append(args, "--server", members[0].base(), "--secret", members[0].env.secretFile)...)
		return stdout
	}
	received := make(chan *http.Request, 1)
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { received <- r }))
	defer backend.Close()
	cookie, _, err := startProxy(t, "nginx", members, newApplication(t)).signIn(loginSite, "", "jürgen")
	must(t, err)
	run("groups", "add", "ops")
	for i, name := range []string{"nginx", "caddy"} {
		t.Run(name, func(t *testing.T) {
			address, port := freeAddress(t)
			host := "wiki.example.com:" + port
			run("forward-auth", "set", name, "--url", "http://"+host)
			runPrinted(t, name, address, run("forward-auth", "config", name, "--proxy", name, "--sojourn", members[i+1].base(), "--backend", backend.URL))
			run("forward-auth", "set-rule", name, "/admin/*", "--group", "ops")
			run("forward-auth", "set-rule", name, "/items", "--method", "DELETE", "--deny")
			// send returns what the application has received, or nil.
			send := func(request string) *http.Request {
				defer sendRaw(t, address, strings.ReplaceAll(request, "HOST", host)+"\nCookie: "+cookie).Body.Close()
				select {
				case r := <-received:
					return r
				default:
					return nil
				}
			}
			for _, request := range []string{"GET /public?next=/admin", "GET /administrators", "POST /items", "GET /caf%C3%A9"} {
				if send(request+"\nHost: HOST") == nil {
					t.Errorf("%s is refused", request)
				}
			}
			for _, request := range forbiddenRequests() {
				r := send(request)
				isStripped := r != nil && r.Method == http.MethodPost && r.RequestURI == "/items" && !strings.Contains(strings.ToLower(fmt.Sprint(r.Header)), "delete") &&
					!strings.Contains(fmt.Sprint(r.Header), "/admin")
				if r != nil && !isStripped {
					t.Errorf("%q reaches the application as %s %s with %v", request, r.Method, r.RequestURI, r.Header)
				}
			}
			if out := run("users", "check-access", "jürgen", "http://"+host+"/items/1", "--method", "DELETE"); !strings.Contains(out, "the rule for DELETE /items refuses everybody") {
				t.Errorf("the explanation is %s", out)
			}
			run("forward-auth", "remove-rule", name, "/admin")
			if send("GET /admin\nHost: HOST") == nil {
				t.Error("a removed rule still applies")
			}
		})
	}
}
