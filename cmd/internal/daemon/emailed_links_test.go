package daemon

import (
	"encoding/json"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/cmd/internal/builtin/builtintest"
	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// formBrowser is a browser without JavaScript.
type formBrowser struct {
	s       *testServer
	cookies map[string]string
	at      *url.URL
	page    string
}

func (s *testServer) visit(target string) *formBrowser {
	s.t.Helper()
	return (&formBrowser{s: s, cookies: map[string]string{}}).open(target)
}

// open loads the login page with the query of target.
func (b *formBrowser) open(target string) *formBrowser { return b.request(http.MethodGet, target, nil) }

func (b *formBrowser) request(method, target string, form url.Values) *formBrowser {
	t := b.s.t
	t.Helper()
	_, query, _ := strings.Cut(target, "?")
	r, err := http.NewRequestWithContext(t.Context(), method, b.s.base+"/XUI/?"+query, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	r.Close = true
	r.Header.Set("Sec-Fetch-Dest", "document")
	for name, value := range b.cookies {
		r.AddCookie(&http.Cookie{Name: name, Value: value})
	}
	a := b.s.send(r)
	for _, c := range (&http.Response{Header: a.header}).Cookies() {
		b.cookies[c.Name] = c.Value
	}
	_, b.page, _ = strings.Cut(a.text, "</style>")
	b.at, b.page = r.URL, b.page+a.header.Get("Location")
	if _, refresh, ok := strings.Cut(a.text, `content="0;url=`); ok {
		b.page += html.UnescapeString(refresh[:strings.Index(refresh, `"`)])
	}
	return b
}

var (
	formPattern   = regexp.MustCompile(`(?s)<form method="post"(?: action="([^"]*)")?.*?</form>`)
	hiddenPattern = regexp.MustCompile(`type="hidden" name="([^"]+)" value="([^"]*)"`)
)

// submit posts the first form that contains the given text, with its hidden fields and the given names
// and values.
func (b *formBrowser) submit(containing string, fields ...string) *formBrowser {
	b.s.t.Helper()
	for _, form := range formPattern.FindAllStringSubmatch(b.page, -1) {
		if !strings.Contains(form[0], containing) {
			continue
		}
		values := url.Values{}
		for _, hidden := range hiddenPattern.FindAllStringSubmatch(form[0], -1) {
			values.Set(hidden[1], html.UnescapeString(hidden[2]))
		}
		for i := 0; i < len(fields); i += 2 {
			values.Set(fields[i], fields[i+1])
		}
		if form[1] == "" {
			return b.request(http.MethodPost, b.at.String(), values)
		}
		return b.request(http.MethodPost, html.UnescapeString(form[1]), values)
	}
	b.s.t.Fatalf("no form contains %q:\n%s", containing, b.page)
	return b
}

func (b *formBrowser) want(texts ...string) *formBrowser {
	b.s.t.Helper()
	for _, text := range texts {
		if !strings.Contains(b.page, text) {
			b.s.t.Fatalf("the page lacks %q:\n%s", text, b.page)
		}
	}
	return b
}

func (b *formBrowser) choosePassword() *formBrowser {
	b.s.t.Helper()
	return b.submit("new-password", "IDToken1", "Spring-Horse-81", "IDToken1again", "Spring-Horse-81")
}

const (
	resetPage     = "?realm=/alpha&service=ResetPassword"
	applicationAt = "/am/oauth2/realms/alpha/authorize?client_id=shop&state=s"
)

func TestEmailedLinks(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	for name, test := range map[string]func(*testing.T, *testServer){
		"scanner and reload": testLinkSurvivesScannerAndReload, "check your email": testCheckYourEmail,
		"template of 0.3.0": testOldTemplateIsBranded, "invitation": testInvitationPages, "invitation requests": testInvitationRequests,
	} {
		t.Run(name, func(t *testing.T) { test(t, &testServer{s.member, t, s.emails}) })
	}
}

// addInvitee creates a user without a password, whose address is NAME@example.com and not verified.
func (s *testServer) addInvitee(name string) {
	s.t.Helper()
	address := []string{name + "@example.com"}
	user := identity.Identity{Realm: alphaRealm, Name: name, Status: identity.Active, Attributes: map[string][]string{"mail": address, identity.AttributeUnverifiedEmail: address}}
	if err := s.store.PutIdentity(s.context(), user, true); err != nil {
		s.t.Fatal(err)
	}
}

func testLinkSurvivesScannerAndReload(t *testing.T, s *testServer) {
	s.addInvitee("rita")
	s.visit(resetPage+"&goto="+url.QueryEscape(applicationAt)).submit("IDToken1", "IDToken1", "rita")
	link := s.emails.nextLink(t).String()
	if scanner := s.visit(link).want("Continue"); strings.Contains(scanner.page, "data-press") {
		t.Errorf("the page submits itself:\n%s", scanner.page)
	}
	owner := s.visit(link).submit("Continue").want("new-password")
	owner.open(link).want("new-password")
	s.visit(link).submit("Continue").want("has been used", "authIndexValue=ResetPassword", "goto="+url.QueryEscape(applicationAt))
	owner.choosePassword().want(applicationAt)
	owner.open(link).submit("Continue").want("has been used")
}

func testCheckYourEmail(t *testing.T, s *testServer) {
	s.addInvitee("cleo")
	known, unknown := s.visit(resetPage).submit("IDToken1", "IDToken1", "cleo"), s.visit(resetPage).submit("IDToken1", "IDToken1", "nemo")
	authIDs := regexp.MustCompile(`authId=[^&"]*`)
	if a, b := authIDs.ReplaceAllString(known.page, ""), authIDs.ReplaceAllString(unknown.page, ""); strings.ReplaceAll(a, "cleo", "nemo") != b {
		t.Errorf("the page reveals the account or its address:\n%s\n%s", a, b)
	}
	links := map[string]bool{s.emails.nextLink(t).String(): true}
	for range 3 {
		known.submit("Resend email").want("<bdi>cleo</bdi>", "requested the email again")
		links[s.emails.nextLink(t).String()] = true
	}
	if len(links) != 4 || strings.Contains(known.page, "Resend email") {
		t.Errorf("got %d links, and the page is:\n%s", len(links), known.page)
	}
	known.submit("Use another address").want(`value="cleo"`)
}

func testOldTemplateIsBranded(t *testing.T, s *testServer) {
	s.addInvitee("otto")
	s.set("sojourn", `{"pages":{"name":"Example Shop","logo":"data:image/png;base64,AAAA"}}`)
	var old json.RawMessage
	for _, j := range builtintest.LoadJourneys(t, "0.3.0").Journeys {
		if template, ok := j.EmailTemplates["resetPassword"]; ok {
			old = template
		}
	}
	for _, tc := range []struct {
		template string
		branded  bool
	}{{strings.Replace(string(old), "Choose a new password", "Our own", 1), false}, {string(old), true}} {
		if a := s.do(http.MethodPut, alphaPath+"/realm-config/emailTemplates/resetPassword", tc.template, s.operatorHeader()...); a.status != http.StatusOK {
			t.Fatalf("%d %s", a.status, a.text)
		}
		s.visit(resetPage).submit("IDToken1", "IDToken1", "otto")
		email := <-s.emails.emails
		for _, part := range []string{"multipart/alternative", "text/html", "<logo.png>", `From: "Example Shop"`, "valid for 1 hour"} {
			if strings.Contains(email, part) != tc.branded {
				t.Errorf("branded is %v, but the presence of %q does not match that:\n%s", tc.branded, part, email)
			}
		}
	}
}

func (s *testServer) invite(name, body string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPost, alphaPath+"/users/"+name+"?_action=invite", body, s.operatorHeader()...)
}

func testInvitationPages(t *testing.T, s *testServer) {
	for name, returnLink := range map[string]string{"ivy": "false", "ian": "true"} {
		s.addInvitee(name)
		a := s.invite(name, `{"goto":"`+applicationAt+`","returnLink":`+returnLink+`}`)
		link, emailed := a.field(t, "link"), returnLink == "false"
		if a.status != http.StatusOK || (link == "") != emailed {
			t.Fatalf("%d %s", a.status, a.text)
		}
		if emailed {
			link = s.emails.nextLink(t).String()
		}
		if profile := s.do(http.MethodGet, alphaPath+"/users/"+name, "", s.operatorHeader()...); strings.Contains(profile.text, identity.AttributeInvitation) {
			t.Errorf("the profile shows the invitation: %s", profile.text)
		}
		s.visit(link).want("Create a passkey") // a scanner
		s.visit(strings.Replace(link, "%2Falpha", "%2F", 1)).want("invitation has been used")
		s.visit(link).submit("Choose a password", "IDToken2", "0").choosePassword().want(applicationAt)
		s.visit(link).want("invitation has been used")
		user, err := s.store.Identity(s.context(), alphaRealm, name)
		if err != nil || !user.HasPassword() || user.EmailVerified(name+"@example.com") != emailed {
			t.Errorf("%s: password %v, attributes %v: %v", name, user.HasPassword(), user.Attributes, err)
		}
	}
}

func testInvitationRequests(t *testing.T, s *testServer) {
	s.addInvitee("iris")
	for _, body := range []string{`{"validForSeconds":59}`, `{"validForSeconds":7776001}`, `{"validForSeconds":-1}`, `{"goto":"https://elsewhere.example/"}`, `{"sendEmail":false}`, `[`} {
		if a := s.invite("iris", body); a.status != http.StatusBadRequest {
			t.Errorf("%s: %d %s", body, a.status, a.text)
		}
	}
	for name, want := range map[string]int{s.demo.User: http.StatusConflict, "nobody": http.StatusNotFound} {
		if a := s.invite(name, ""); a.status != want {
			t.Errorf("%s: %d %s", name, a.status, a.text)
		}
	}
}

// A realm without a passkey login offers no passkey, with which the user could never sign in again.
func TestRacingRequestsInviteAUserOnce(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.addInvitee("ivy")
	statuses := make([]int, 4)
	var group sync.WaitGroup
	for i := range statuses {
		group.Go(func() { statuses[i] = s.invite("ivy", `{"returnLink":true,"keepPending":true}`).status })
	}
	group.Wait()
	if slices.Sort(statuses); !slices.Equal(statuses, []int{200, 412, 412, 412}) {
		t.Errorf("the statuses are %v", statuses)
	}
}

func TestInvitationInEmptyRealmWithoutSMTP(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, func(c *config.Config) { c.Mail = config.Default().Mail })
	if a := s.do(http.MethodPost, "/global-config/realms?_action=create", `{"name":"empty","parentPath":"/","active":true}`, s.operatorHeader()...); a.status != http.StatusCreated {
		t.Fatalf("%d %s", a.status, a.text)
	}
	const users = "/realms/root/realms/empty/users"
	s.do(http.MethodPost, users+"?_action=create", `{"username":"eve","mail":"eve@example.com"}`, s.operatorHeader()...)
	link := s.do(http.MethodPost, users+"/eve?_action=invite", "", s.operatorHeader()...).field(t, "link")
	s.visit(link).want("Choose a password").choosePassword().want("/am/console")
}
