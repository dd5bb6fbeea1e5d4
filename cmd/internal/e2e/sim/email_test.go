package sim

import (
	"fmt"
	"net"
	"net/textproto"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	mailHost = "mail"
	mailPort = 25
	// mailServerLimit is the number of emails that the mail server accepts in any mailServerWindow.
	mailServerLimit  = 30
	mailServerWindow = 10 * time.Second
)

// mailServer is an SMTP server with a rate limit.
type mailServer struct {
	mu       sync.Mutex
	accepted []time.Time
	received map[string]int // by recipient
	refusals int
	unknown  string // a recipient that does not exist
}

func (s *mailServer) serve(conn net.Conn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second)) // the client may crash
	text := textproto.NewConn(conn)
	var recipient string
	for reply := "220 ready"; text.PrintfLine("%s", reply) == nil; {
		line, err := text.ReadLine()
		reply = "250 OK"
		switch {
		case err != nil || line == "QUIT":
			return
		case strings.HasPrefix(line, "RCPT"):
			recipient = strings.Trim(strings.TrimPrefix(line, "RCPT TO:"), "<>")
			reply = s.admit(recipient)
		case line == "DATA":
			_ = text.PrintfLine("354 continue")
			if _, err := text.ReadDotBytes(); err != nil {
				return
			}
			s.mu.Lock()
			s.received[recipient]++
			s.mu.Unlock()
			time.Sleep(100 * time.Millisecond) // a crash now causes a duplicate
		}
	}
}

func (s *mailServer) admit(recipient string) (reply string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if recipient == s.unknown {
		return "550 5.1.1 no such mailbox"
	}
	if n := len(s.accepted); n >= mailServerLimit && time.Since(s.accepted[n-mailServerLimit]) < mailServerWindow {
		s.refusals++
		return "451 4.7.0 too many messages"
	}
	s.accepted = append(s.accepted, time.Now())
	return "250 OK"
}

// count returns the number of recipients with the given prefix, and their number of emails.
func (s *mailServer) count(prefix string) (recipients, emails int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for recipient, n := range s.received {
		if strings.HasPrefix(recipient, prefix) {
			recipients++
			emails += n
		}
	}
	return recipients, emails
}

func withMailServer(t *testing.T, test func(*testing.T, *cluster, []*client.Client, *mailServer)) {
	testenv.SkipUnlessSlow(t, "simulates a cluster")
	testenv.SkipInRaceRun(t, "the goroutines are those of TestSimulatedFaults")
	withThreeMembersConfig(t, func(c *config.Config) {
		c.HTTP.PublicURL = "http://login.example.com"
		c.Mail = config.Mail{Host: mailHost, Port: mailPort, TLS: "none", From: "login@example.com"}
	}, func(t *testing.T, c *cluster, g *loginDriver) {
		listener, err := c.network.Host(mailHost).Listen(mailPort)
		must(t, err)
		s := &mailServer{received: map[string]int{}}
		var serving sync.WaitGroup
		defer serving.Wait()
		defer listener.Close()
		serving.Go(func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				serving.Go(func() { s.serve(conn) })
			}
		})
		test(t, c, g.clients, s)
	})
}

func invite(t *testing.T, c *client.Client, realm, name string) {
	t.Helper()
	must(t, c.CreateUser(t.Context(), realm, wire.User{Name: name, Attributes: map[string][]string{"mail": {name + "@example.com"}}}))
	_, err := c.InviteUser(t.Context(), realm, name, wire.InvitationRequest{})
	must(t, err)
}

func TestRefusedInvitationIsListedAndCanBeRetried(t *testing.T) {
	withMailServer(t, func(t *testing.T, _ *cluster, clients []*client.Client, s *mailServer) {
		expectState := func(want wire.EmailState, reason string) {
			t.Helper()
			time.Sleep(time.Second)
			if got, err := clients[1].Invitation(t.Context(), "/", "ann"); err != nil || got.EmailState != want || !strings.Contains(got.EmailError, reason) {
				t.Errorf("the invitation is %+v, %v; want the state %s", got, err, want)
			}
		}
		s.unknown = "ann@example.com"
		invite(t, clients[0], "/", "ann")
		expectState(wire.EmailFailed, "550 5.1.1")
		jobs, err := clients[2].Jobs(t.Context(), "/")
		if err != nil || len(jobs) != 1 || jobs[0].State != wire.JobFailed || jobs[0].Subject != "ann" || !jobs[0].Retryable {
			t.Fatalf("the jobs are %+v, %v", jobs, err)
		}
		if other, err := clients[2].Jobs(t.Context(), "/alpha"); err != nil || len(other) > 0 || !client.IsStatus(clients[2].RetryJob(t.Context(), "/alpha", jobs[0].ID), 404) {
			t.Errorf("another realm has access to the job: %+v, %v", other, err)
		}
		s.mu.Lock()
		s.unknown = ""
		s.mu.Unlock()
		must(t, clients[2].RetryJob(t.Context(), "/", jobs[0].ID))
		expectState(wire.EmailSent, "")
	})
}

func TestJobsDoNotOutliveTheirUserOrRealm(t *testing.T) {
	withMailServer(t, func(t *testing.T, _ *cluster, clients []*client.Client, s *mailServer) {
		c := clients[0]
		s.unknown = "ann@example.com"
		invite(t, c, "/", "ann")
		invite(t, c, "/alpha", "ann")
		time.Sleep(time.Second)
		s.mu.Lock()
		s.unknown = ""
		s.mu.Unlock()
		must(t, c.DeleteUser(t.Context(), "/", "ann"))
		must(t, c.DeleteRealm(t.Context(), "/alpha"))
		jobs, err := c.Jobs(t.Context(), "/")
		if err != nil || len(jobs) != 1 || jobs[0].Realm != "/" {
			t.Fatalf("the jobs are %+v, %v; want only the invitation in the top-level realm", jobs, err)
		}
		must(t, c.RetryJob(t.Context(), "/", jobs[0].ID))
		time.Sleep(time.Second)
		if _, emails := s.count("ann"); emails > 0 {
			t.Error("the deleted user was invited")
		}
	})
}

func TestInvitationsSurviveCrashesAndRateLimit(t *testing.T) {
	const invitations = 300
	testenv.SkipUnlessLong(t, "restarts a member every 8 seconds for minutes")
	withMailServer(t, func(t *testing.T, c *cluster, clients []*client.Client, s *mailServer) {
		publish(t.Context(), t, clients[0], "Code", 1, map[int]nodeSpec{
			1: {"UsernameCollectorNode", map[string]any{}, map[string]string{"outcome": nodeID(2)}},
			2: {"OneTimePasswordGeneratorNode", map[string]any{}, map[string]string{"outcome": nodeID(3)}},
			3: {"OneTimePasswordSmtpSenderNode", map[string]any{}, map[string]string{"outcome": nodeID(4)}},
			4: {"OneTimePasswordCollectorDecisionNode", map[string]any{}, map[string]string{"true": treeSuccess, "false": treeFailure}},
		})
		must(t, clients[0].CreateUser(t.Context(), "/", wire.User{Name: "ann", Attributes: map[string][]string{"mail": {"ann@example.com"}}}))
		for i := range invitations {
			invite(t, clients[i%3], "/", fmt.Sprint("invited", i))
		}
		start := time.Now()
		crashes := 0
		for ; time.Since(start) < 15*time.Minute; crashes++ {
			if arrived, _ := s.count("invited"); arrived == invitations {
				break
			}
			next := time.After(8 * time.Second)
			c.members[crashes%3].crash()
			must(t, c.members[crashes%3].restart())
			if crashes == 2 {
				must(t, c.members[2].ready(t.Context()))
				checkCodeOvertakes(t, clients[0], s, invitations)
			}
			<-next
		}
		arrived, emails := s.count("invited")
		s.mu.Lock()
		defer s.mu.Unlock()
		t.Logf("%d invitations arrived in %v, with %d crashes, %d refusals and %d duplicates", arrived, time.Since(start), crashes, s.refusals, emails-arrived)
		if arrived != invitations {
			t.Errorf("%d of %d invitations arrived", arrived, invitations)
		}
	})
}

// checkCodeOvertakes requests a login code, which must arrive while most invitations are still queued.
func checkCodeOvertakes(t *testing.T, c *client.Client, s *mailServer, invitations int) {
	t.Helper()
	journey := client.Journey{Realm: "/", Tree: "Code"}
	reply, err := c.Start(t.Context(), journey)
	must(t, err)
	must(t, client.Credentials("ann", "")(reply.Step))
	_, err = c.Answer(t.Context(), journey, *reply.Step)
	must(t, err)
	start := time.Now()
	for codes := 0; codes == 0 && time.Since(start) < time.Hour; codes, _ = s.count("ann") {
		time.Sleep(10 * time.Millisecond)
	}
	arrived, _ := s.count("invited")
	t.Logf("the login code arrived after %v, ahead of %d invitations", time.Since(start), invitations-arrived)
	if arrived > invitations/2 {
		t.Errorf("the login code arrived only after %d invitations", arrived)
	}
}
