package consoletest

import (
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	nethtml "golang.org/x/net/html"

	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

// consoleURL is where a Browser finds the console.
const consoleURL = "http://login.example.com/am" + ui.Path

// Browser requests console pages from a handler. It stores cookies, and follows the redirect after
// a form.
type Browser struct {
	// Header is added to every request.
	Header http.Header

	t       testing.TB
	handler http.Handler
	cookies *cookiejar.Jar
}

// NewBrowser returns a browser that has the given session token, which may be empty. handler serves
// the console at /am/operate.
func NewBrowser(t testing.TB, handler http.Handler, token string) *Browser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		jar.SetCookies(&url.URL{Scheme: "http", Host: "login.example.com"}, []*http.Cookie{{Name: "iPlanetDirectoryPro", Value: token}}) //nolint:gosec // a request cookie has no attributes
	}
	return &Browser{Header: http.Header{"Sec-Fetch-Site": {"same-origin"}}, t: t, handler: handler, cookies: jar}
}

// SignIn returns a browser in which the given user is signed in.
func (s *Server) SignIn(realmName realm.Name, username string) *Browser {
	token, _ := s.Login(realmName, username)
	return NewBrowser(s.T, s.Mux, string(token))
}

// Page is a response that a Browser has received.
type Page struct {
	Status int
	Header http.Header
	HTML   string
	// Path is the page's path and query, relative to the console's path.
	Path string

	browser *Browser
}

// Get opens a page. path is relative to the console's path, such as "/users?realm=/alpha".
func (b *Browser) Get(path string) Page {
	b.t.Helper()
	return b.Send(http.MethodGet, path, "", http.NoBody)
}

// Post sends a form with exactly the given fields.
func (b *Browser) Post(path string, fields url.Values) Page {
	b.t.Helper()
	return b.Send(http.MethodPost, path, "application/x-www-form-urlencoded", strings.NewReader(fields.Encode()))
}

// Send makes a request with any method and body.
func (b *Browser) Send(method, path, contentType string, body io.Reader) Page {
	b.t.Helper()
	path = strings.TrimPrefix(path, "/am"+ui.Path)
	req := httptest.NewRequestWithContext(b.t.Context(), method, consoleURL+path, body)
	maps.Copy(req.Header, b.Header)
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	for _, cookie := range b.cookies.Cookies(req.URL) {
		req.AddCookie(cookie)
	}
	resp := httptest.NewRecorder()
	b.handler.ServeHTTP(resp, req)
	b.cookies.SetCookies(req.URL, (&http.Response{Header: resp.Header()}).Cookies())
	if location := resp.Header().Get("Location"); resp.Code == http.StatusSeeOther && strings.HasPrefix(location, "/am"+ui.Path) {
		location, _, _ = strings.Cut(location, "#")
		return b.Get(location)
	}
	return Page{Status: resp.Code, Header: resp.Header(), HTML: resp.Body.String(), Path: path, browser: b}
}

// Text returns the text of the page's main content, with single spaces between words.
func (p Page) Text() string {
	_, content, _ := strings.Cut(p.HTML, "<main")
	content = regexp.MustCompile(`(?s)^[^>]*>|<p id="stale".*?</p>|<[^>]*>`).ReplaceAllString(content, " ")
	return strings.Join(strings.Fields(html.UnescapeString(content)), " ")
}

// Expect fails the test unless the page has the given status and contains all the texts.
func (p Page) Expect(status int, texts ...string) Page {
	p.browser.t.Helper()
	if p.Status != status {
		p.browser.t.Errorf("%s: status %d, want %d: %s", p.Path, p.Status, status, p.Text())
	}
	for _, text := range texts {
		if !strings.Contains(p.Text(), text) {
			p.browser.t.Errorf("%s does not contain %q: %s", p.Path, text, p.Text())
		}
	}
	return p
}

// Submit presses the button with the given label in a POST form. The form is sent with the values that
// the page shows, including hidden ones, except for those that the argument changes replaces.
func (p Page) Submit(label string, changes url.Values) Page {
	p.browser.t.Helper()
	for _, form := range p.Forms() {
		if form.Button == label {
			maps.Copy(form.Fields, changes)
			return p.browser.Post(form.Action, form.Fields)
		}
	}
	p.browser.t.Fatalf("%s has no form with the button %q: %s", p.Path, label, p.Text())
	return Page{}
}

// Form is what a browser sends when a button of a POST form is pressed.
type Form struct {
	Button, Action string
	Fields         url.Values
	// TextFields names the fields into which a user can type.
	TextFields []string
}

// Forms returns one Form for each button of the page's POST forms.
func (p Page) Forms() (forms []Form) {
	for button := range p.Document().Descendants() {
		for form := range button.Ancestors() {
			if isElement(button, "button") && isElement(form, "form") && attributeOr(form, "method", "get") == "post" {
				forms = append(forms, Form{
					Button: strings.Join(strings.Fields(textOf(button)), " "), Action: attributeOr(button, "formaction", attributeOr(form, "action", p.Path)),
					Fields: formValues(form, button), TextFields: textFields(form),
				})
			}
		}
	}
	return forms
}

// Document returns the page as a browser parses it.
func (p Page) Document() *nethtml.Node {
	document, err := nethtml.Parse(strings.NewReader(p.HTML))
	if err != nil {
		p.browser.t.Fatal(err)
	}
	return document
}

func textFields(form *nethtml.Node) (names []string) {
	for control := range form.Descendants() {
		kind := attributeOr(control, "type", "text")
		if isElement(control, "textarea") || isElement(control, "input") && (kind == "text" || kind == "url" || kind == "email") {
			names = append(names, attributeOr(control, "name", ""))
		}
	}
	return names
}

// formValues returns the fields that a browser sends when button submits form.
func formValues(form, button *nethtml.Node) url.Values {
	fields := url.Values{}
	for control := range form.Descendants() {
		name, kind := attributeOr(control, "name", ""), attributeOr(control, "type", "")
		switch {
		case name == "" || hasAttribute(control, "disabled"):
		case (kind == "checkbox" || kind == "radio") && !hasAttribute(control, "checked"):
		case control == button || isElement(control, "input"):
			fields.Add(name, attributeOr(control, "value", ""))
		case isElement(control, "textarea"):
			fields.Add(name, textOf(control))
		case isElement(control, "select"):
			var chosen []string
			for option := range control.Descendants() {
				if isElement(option, "option") && (hasAttribute(option, "selected") || chosen == nil) {
					chosen = []string{attributeOr(option, "value", textOf(option))}
				}
			}
			fields[name] = append(fields[name], chosen...)
		}
	}
	return fields
}

func isElement(node *nethtml.Node, name string) bool {
	return node.Type == nethtml.ElementNode && node.Data == name
}

func hasAttribute(node *nethtml.Node, name string) bool {
	const absent = "\x00"
	return attributeOr(node, name, absent) != absent
}

func attributeOr(node *nethtml.Node, name, fallback string) string {
	for _, attribute := range node.Attr {
		if attribute.Key == name {
			return attribute.Val
		}
	}
	return fallback
}

func textOf(node *nethtml.Node) string {
	var text strings.Builder
	for part := range node.Descendants() {
		if part.Type == nethtml.TextNode {
			text.WriteString(part.Data)
		}
	}
	return text.String()
}
