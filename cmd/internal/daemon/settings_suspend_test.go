package daemon

import (
	"bufio"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"sojourn/internal/realm"
)

// fakeSMTPServer is a fake SMTP server that accepts every email.
type fakeSMTPServer struct {
	listener net.Listener
	emails   chan string
	// notifications receives security notifications, and mails all other email.
	notifications chan string
	open          sync.WaitGroup
}

func newFakeSMTPServer(t *testing.T) *fakeSMTPServer {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &fakeSMTPServer{listener: listener, emails: make(chan string, 100), notifications: make(chan string, 1000)}
	p.open.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			p.open.Go(func() { p.serve(conn) })
		}
	})
	t.Cleanup(func() {
		if err := listener.Close(); err != nil {
			t.Error(err)
		}
		p.open.Wait()
	})
	return p
}

func (p *fakeSMTPServer) port() int { return p.listener.Addr().(*net.TCPAddr).Port }

// serve serves one connection, with the minimum of SMTP that a client needs.
func (p *fakeSMTPServer) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	in := bufio.NewScanner(conn)
	say := func(text string) { _, _ = io.WriteString(conn, text+"\r\n") }
	say("220 ready")
	for in.Scan() {
		switch verb, _, _ := strings.Cut(strings.ToUpper(in.Text()), " "); verb {
		case "DATA":
			say("354 go on")
			var data strings.Builder
			for in.Scan() && in.Text() != "." {
				data.WriteString(in.Text() + "\r\n")
			}
			if strings.Contains(data.String(), "Subject: "+notificationSubject) {
				p.notifications <- data.String()
			} else {
				p.emails <- data.String()
			}
			say("250 taken")
		case "QUIT":
			say("221 bye")
			return
		default:
			say("250 ok")
		}
	}
}

// nextLink returns the resume link in the next email.
func (p *fakeSMTPServer) nextLink(t *testing.T) *url.URL {
	t.Helper()
	mail := <-p.emails
	_, text, _ := strings.Cut(mail, "\r\n\r\n")
	if strings.Contains(strings.ToLower(mail), "quoted-printable") {
		plain, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(text)))
		if err != nil {
			t.Fatal(err)
		}
		text = string(plain)
	}
	at, err := url.Parse(strings.ReplaceAll(regexp.MustCompile(`https?://[^\s"<]+`).FindString(text), "&amp;", "&"))
	if err != nil || at.Query().Get("suspendedId") == "" {
		t.Fatalf("no link in %s", mail)
	}
	return at
}

const suspending = "5e771265-0000-4000-8000-000000000003"

// suspend runs a journey until it has emailed a resume link to the demo user.
func (s *testServer) suspend() (link *url.URL, a apiResponse) {
	s.t.Helper()
	path := alphaPath + "/realm-config/emailTemplates/resume"
	template := s.do(http.MethodPut, path,
		`{"enabled":true,"from":"a@example.com","mimeType":"text/plain","subject":{"en":"Go on"},"message":{"en":"{{object.resumeURI}}"},"defaultLocale":"en"}`, s.operatorHeader()...)
	if template.status != http.StatusOK && template.status != http.StatusCreated {
		s.t.Fatalf("%d %s", template.status, template.text)
	}
	s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
	s.putNode(suspending, "EmailSuspendNode", `{"emailTemplateName":"resume","emailAttribute":"mail","objectLookup":true,"identityAttribute":"userName","emailSuspendMessage":{"en":"Look"}}`)
	s.putJourney("Suspending", `{"entryNodeId":"`+usernameNodeID+`","nodes":{"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+suspending+`"}},`+
		`"`+suspending+`":{"nodeType":"EmailSuspendNode","displayName":"Mail","connections":{"outcome":"`+success+`"}}}}`)
	a = s.begin("Suspending", "X-OpenAM-Username", s.demo.User)
	if a.status != http.StatusOK || !strings.Contains(a.text, "SuspendedTextOutputCallback") {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	return s.emails.nextLink(s.t), a
}

// resume continues a suspended login with an emailed link.
func (s *testServer) resume(link *url.URL, headers ...string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPost, alphaPath+"/authenticate?suspendedId="+url.QueryEscape(link.Query().Get("suspendedId")), "", headers...)
}

func suspendEffects() map[string]func(*testing.T, *testServer) {
	const here = `{"journeys":{"resumeElsewhere":false}}`
	return map[string]func(*testing.T, *testServer){
		"authentication trees.suspendedAuthenticationTimeout": func(t *testing.T, s *testServer) {
			s.set(realm.DocumentSojourn, here) // the resume cookie expires with the suspension
			for _, minutes := range []int{2, 4} {
				s.set(realm.DocumentAuthentication, fmt.Sprintf(`{"trees":{"suspendedAuthenticationTimeout":%d}}`, minutes))
				_, a := s.suspend()
				cookie := a.cookie("sojourn-resume-")
				_, rest, _ := strings.Cut(cookie, "Max-Age=")
				age, _, _ := strings.Cut(rest, ";")
				if seconds, err := strconv.Atoi(age); err != nil || seconds > minutes*60 || seconds < minutes*60-20 {
					t.Errorf("%d minutes: %s", minutes, cookie)
				}
			}
		},
		"authentication general.externalLoginPageUrl": func(t *testing.T, s *testServer) {
			if link, _ := s.suspend(); !strings.HasPrefix(link.String(), "https://login.example.com/am/") {
				t.Errorf("with the server's public URL: %s", link)
			}
			s.set(realm.DocumentAuthentication, `{"general":{"externalLoginPageUrl":"https://ours.example.com/login"}}`)
			if link, _ := s.suspend(); !strings.HasPrefix(link.String(), "https://ours.example.com/login?") {
				t.Errorf("with the realm's login page URL: %s", link)
			}
		},
		"sojourn journeys.resumeElsewhere": func(t *testing.T, s *testServer) {
			link, _ := s.suspend()
			if a := s.resume(link); a.status != http.StatusOK || a.field(t, "tokenId") == "" {
				t.Errorf("in another browser, by default: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, here)
			link, a := s.suspend()
			proof, _, _ := strings.Cut(a.cookie("sojourn-resume-"), ";")
			if a := s.resume(link); a.status != http.StatusUnauthorized {
				t.Errorf("in another browser, although the setting forbids it: %d %s", a.status, a.text)
			}
			if a := s.resume(link, "Cookie", proof); a.status != http.StatusOK || a.field(t, "tokenId") == "" {
				t.Errorf("in the same browser: %d %s", a.status, a.text)
			}
		},
	}
}
