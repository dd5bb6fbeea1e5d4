package e2e

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"syscall"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// halfLogin sends the headers of a login's last step, and returns the connection and the unsent body. The member
// has responded with "100 Continue", so the request is in flight.
func halfLogin(t *testing.T, m *member, user, password string) (*pipelinedConn, []byte) {
	t.Helper()
	reply, err := m.client(t).Start(t.Context(), client.Journey{Tree: "Login"})
	must(t, err)
	must(t, client.Credentials(user, wire.Password(password))(reply.Step))
	body := wire.AppendStep(nil, *reply.Step)
	p := m.dialPipelined(t)
	must(t, p.send(fmt.Appendf(nil, "POST /am/json/authenticate HTTP/1.1\r\nHost: localhost\r\n"+
		"Content-Type: application/json\r\nContent-Length: %d\r\nExpect: 100-continue\r\n\r\n", len(body))))
	if a, err := p.receive(); err != nil || a.StatusCode != http.StatusContinue {
		t.Fatalf("want 100 Continue, got %v, %v", a.Response, err)
	}
	return p, body
}

// refusesConnections reports whether the member's HTTP port refuses connections.
func (m *member) refusesConnections() bool {
	conn, err := net.DialTimeout("tcp", m.HTTP, time.Second)
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// TestSignalDrains checks that after SIGTERM a member stops accepting connections, completes in-flight requests,
// and exits with code 0.
func TestSignalDrains(t *testing.T) {
	p := newMemberEnv(t)
	m := p.start(t)
	slow, rest := halfLogin(t, m, p.seed.User, p.seed.Password)
	m.signal(t, syscall.SIGTERM)
	eventually(t, stopLimit, "the listener is closed", m.refusesConnections)
	if m.hasExited() {
		t.Fatalf("the member exited with a request in flight\n%s", m.log)
	}
	must(t, slow.send(rest))
	a, err := slow.receive()
	must(t, err)
	reply, err := wire.DecodeReply(a.body)
	if err != nil || a.StatusCode != http.StatusOK || reply.Success == nil {
		t.Fatalf("the in-flight login got %s %s (error %v), want success", a.Status, a.body, err)
	}
	m.wait(t, stopLimit)
	if m.exitCode() != 0 {
		t.Errorf("exit code %d\n%s", m.exitCode(), m.log)
	}
	if m = p.start(t); !valid(t, m.client(t), reply.Success.TokenID) {
		t.Error("the session that was created during the drain is lost")
	}
}

// TestSecondSignal checks that a second SIGTERM stops a member without waiting for in-flight requests.
func TestSecondSignal(t *testing.T) {
	p := newMemberEnv(t)
	m := p.start(t)
	token := login(t, m.client(t), p.seed.User, p.seed.Password)
	halfLogin(t, m, p.seed.User, p.seed.Password)
	m.signal(t, syscall.SIGTERM)
	eventually(t, stopLimit, "the listener is closed", m.refusesConnections)
	if m.hasExited() {
		t.Fatal("the member exited after the first signal, with a request in flight")
	}
	begun := time.Now()
	m.signal(t, syscall.SIGTERM)
	m.wait(t, stopLimit)
	if took := time.Since(begun); took > time.Second {
		t.Errorf("the member exited %v after the second signal, want at most 1s", took)
	}
	if m.exitCode() == 0 {
		t.Error("the exit code is 0, want nonzero because a request was aborted")
	}
	if m = p.start(t); !valid(t, m.client(t), token) {
		t.Error("an acknowledged session is lost")
	}
}

// TestSignalUnderLoad checks that a graceful shutdown rejects no login and loses no acknowledged session. The
// logins use Argon2, so some are always in flight.
func TestSignalUnderLoad(t *testing.T) {
	const workers = 8
	p := newMemberEnv(t)
	m := p.start(t)
	c := m.client(t)
	var mu sync.Mutex
	var tokens []wire.TokenID
	logins := func() int {
		mu.Lock()
		defer mu.Unlock()
		return len(tokens)
	}
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for {
				s, err := c.Login(t.Context(), client.Journey{Tree: "Login"}, client.Credentials(p.seed.User, wire.Password(p.seed.Password)))
				if err != nil {
					failOnErrorResponse(t, "login", err)
					return
				}
				mu.Lock()
				tokens = append(tokens, s.TokenID)
				mu.Unlock()
			}
		})
	}
	eventually(t, time.Minute, "some logins", func() bool { return logins() >= workers })
	m.signal(t, syscall.SIGTERM)
	group.Wait()
	m.wait(t, stopLimit)
	if m.exitCode() != 0 {
		t.Errorf("exit code %d\n%s", m.exitCode(), m.log)
	}
	m = p.start(t)
	if bad := countInvalid(t, m.client(t), tokens); bad > 0 {
		t.Errorf("%d of %d acknowledged sessions are lost", bad, len(tokens))
	}
}
