package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// browser simulates a user with a web browser, who signs in whenever a login form appears.
type browser struct {
	http           *http.Client
	user, password string
	// logins counts the login forms that the user has submitted.
	logins int
}

func newBrowser(t *testing.T, user, password string) *browser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	must(t, err)
	b := &browser{user: user, password: password, http: &http.Client{
		Jar: jar, Transport: &http.Transport{},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	t.Cleanup(b.http.CloseIdleConnections)
	return b
}

// hops is the maximum number of redirects and login forms in one visit.
const hops = 20

// visit opens a URL, or posts a form to it, and follows redirects until it reaches a final page. If until is not
// empty, visit stops at the first URL with that prefix, without opening it.
func (b *browser) visit(address string, form url.Values, until string) (where string, page browserResponse, err error) {
	for range hops {
		if until != "" && strings.HasPrefix(address, until) {
			return address, browserResponse{}, nil
		}
		if page, err = b.open(address, form); err != nil {
			return address, page, err
		}
		leads := page.header.Get("Location")
		if found := refresh.FindStringSubmatch(page.body); found != nil {
			leads = strings.ReplaceAll(found[1], "&amp;", "&")
		}
		switch {
		case leads != "":
			base, err := url.Parse(address)
			if err != nil {
				return address, page, err
			}
			next, err := base.Parse(leads)
			if err != nil {
				return address, page, err
			}
			address, form = next.String(), nil
		case form == nil && strings.Contains(page.body, `<input id="IDToken2"`):
			b.logins++
			form = url.Values{"IDToken1": {b.user}, "IDToken2": {b.password}, "authId": {hiddenField(page.body, "authId")}, "t": {hiddenField(page.body, "t")}}
		default:
			return address, page, nil
		}
	}
	return address, page, fmt.Errorf("%d pages lead to one another, the last is %s", hops, address)
}

// open gets a page, or posts a form to it.
func (b *browser) open(address string, form url.Values) (browserResponse, error) {
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	in, err := http.NewRequest(method, address, strings.NewReader(form.Encode())) //nolint:noctx // loopback
	if err != nil {
		return browserResponse{}, err
	}
	in.Header.Set("Accept", "text/html")
	if form != nil {
		in.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		in.Header.Set("Sec-Fetch-Site", "same-origin")
	}
	out, err := b.http.Do(in)
	if err != nil {
		return browserResponse{}, err
	}
	defer func() { _ = out.Body.Close() }()
	text, err := io.ReadAll(out.Body)
	return browserResponse{status: out.StatusCode, header: out.Header, body: string(text)}, err
}

// browserResponse is the response that a browser received.
type browserResponse struct {
	status int
	header http.Header
	body   string
	// seen holds the request headers that reached the application, or nil if the request did not reach it.
	seen http.Header
}

var refresh = regexp.MustCompile(`content="0;url=([^"]*)"`)

func hiddenField(page, name string) string {
	found := regexp.MustCompile(`name="` + name + `" value="([^"]*)"`).FindStringSubmatch(page)
	if found == nil {
		return ""
	}
	return found[1]
}

func afterBody(page string) string {
	_, rest, _ := strings.Cut(page, "<body>")
	return rest
}
