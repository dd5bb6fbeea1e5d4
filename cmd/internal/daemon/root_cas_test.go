package daemon

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// authority returns a CA certificate file, and a server certificate for 127.0.0.1 that this CA has signed.
func authority(t *testing.T) (file string, signed []tls.Certificate) {
	t.Helper()
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	file = filepath.Join(t.TempDir(), "ca.pem")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return file, s.TLS.Certificates
}

// startTLSProbe starts a TLS server that closes each connection after the handshake, and reports whether the client
// trusted its certificate.
func startTLSProbe(t *testing.T, signed []tls.Certificate) (address string, trusted <-chan bool) {
	t.Helper()
	port, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = port.Close() })
	handshakes := make(chan bool, 1000)
	go func() {
		for {
			c, err := port.Accept()
			if err != nil {
				return
			}
			_ = c.SetDeadline(time.Now().Add(10 * time.Second))
			handshakes <- tls.Server(c, &tls.Config{Certificates: signed, MinVersion: tls.VersionTLS12}).HandshakeContext(t.Context()) == nil
			_ = c.Close()
		}
	}()
	return port.Addr().String(), handshakes
}

// Every outbound connection of a member trusts a certificate from the custom CA if, and only if, that CA is
// configured.
func TestCustomCACertificates(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for real timers")
	t.Parallel()
	ca, signed := authority(t)
	for _, known := range []string{ca, ""} {
		t.Run(fmt.Sprintf("known %t", known != ""), func(t *testing.T) {
			t.Parallel() // spans are exported in batches, after a delay
			handshakes := map[string]<-chan bool{}
			at := map[string]string{}
			for _, who := range []string{"mail", "mail of a node", "directory", "directory of a node", "webhook", "node", "traces"} {
				at[who], handshakes[who] = startTLSProbe(t, signed)
			}
			s := newTestServer(t, func(c *config.Config) {
				c.CA = known
				c.Scripts.Hosts = []string{at["node"], at["mail of a node"], at["directory of a node"]}
				c.Webhooks.Hosts = []string{at["webhook"]}
				c.Mail.Port, c.Mail.TLS = portIn(t, at["mail"]), "tls"
				c.Traces = config.Traces{Collector: "https://" + at["traces"], SamplePercent: 100}
				c.LDAP = []config.LDAP{{
					Realm: "/elsewhere", Servers: []string{"ldaps://" + at["directory"]}, BaseDN: "dc=example",
					UserAttribute: "uid", Filter: "(objectClass=person)", Connections: 1, Timeout: time.Second,
				}}
			})
			s.user(func(who *identity.Identity) {
				who.Attributes = map[string][]string{"telephoneNumber": {"+1 555 010-9999"}, "mail": {"a@example.com"}}
			})
			s.addOTPJourney("Mailed", "OneTimePasswordSmtpSenderNode", "{}")
			s.reply(s.begin("Mailed"), s.demo.User)
			s.addOTPJourney("Mailed", "OneTimePasswordSmtpSenderNode",
				fmt.Sprintf(`{"hostName":"127.0.0.1","hostPort":%d,"sslOption":"SSL","fromEmailAddress":"codes@example.org"}`, portIn(t, at["mail of a node"])))
			s.reply(s.begin("Mailed"), s.demo.User)
			s.do(http.MethodPut, alphaPath+"/realm-config/webhooks/texts", `{"url":"https://`+at["webhook"]+`/","body":"${text}"}`, s.operatorHeader()...)
			s.addOTPJourney("Texted", "OneTimePasswordSmsSenderNode", `{"smsGatewayImplementationClass":"texts"}`)
			s.reply(s.begin("Texted"), s.demo.User)
			for kind, settings := range map[string]string{
				"RESTNode":         `{"restURL":"https://` + at["node"] + `/","requestMode":"GET"}`,
				"LdapDecisionNode": fmt.Sprintf(`{"primaryServers":[%q],"ldapConnectionMode":"LDAPS","accountSearchBaseDn":["dc=example"]}`, at["directory of a node"]),
			} {
				s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
				s.putNode(secondNodeID, "PasswordCollectorNode", "{}")
				s.putNode(lastNodeID, kind, settings)
				outcomes := map[string]string{"RESTNode": `"NOMATCHRESPONSE":"` + success + `","ERROR":"` + failure + `"`, "LdapDecisionNode": `"TRUE":"` + success + `","FALSE":"` + failure + `"`}
				s.putJourney("Asking", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
					"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+secondNodeID+`"}},
					"`+secondNodeID+`":{"nodeType":"PasswordCollectorNode","displayName":"Password","connections":{"outcome":"`+lastNodeID+`"}},
					"`+lastNodeID+`":{"nodeType":"`+kind+`","displayName":"Ask","connections":{`+outcomes[kind]+`}}}}`)
				s.reply(s.reply(s.begin("Asking"), s.demo.User), "correct horse")
			}
			if a := s.do(http.MethodPost, "/global-config/realms?_action=create", `{"name":"elsewhere","parentPath":"/","active":true,"aliases":[]}`, s.operatorHeader()...); a.status != http.StatusCreated {
				t.Fatalf("%d %s", a.status, a.text)
			}
			s.do(http.MethodGet, "/realms/root/realms/elsewhere/users/ann", "", s.operatorHeader()...)
			for who, trusted := range handshakes {
				select {
				case is := <-trusted:
					if is != (known != "") {
						t.Errorf("%s: the certificate was trusted: %t, want the opposite", who, is)
					}
				case <-time.After(20 * time.Second):
					t.Errorf("%s: the server received no connection", who)
				}
			}
		})
	}
}

func portIn(t *testing.T, address string) int {
	t.Helper()
	a, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return a.Port
}
