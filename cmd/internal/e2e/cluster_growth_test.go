package e2e

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// longTimeoutFlag raises the request timeout for busy machines. It stays below the client's timeout.
const longTimeoutFlag = "limits.requestTime=25s"

// joinNewMember starts a new member with an empty data directory, and joins it to the cluster of seed.
func joinNewMember(t *testing.T, seed *member, name string, args ...string) *member {
	t.Helper()
	p := *seed.env
	p.data = filepath.Join(t.TempDir(), "data")
	return p.start(t, append([]string{"--name", name, "--cluster", "127.0.0.1:0", "--join", seed.Cluster, "--set", longTimeoutFlag}, args...)...)
}

// TestSingleServerGrowsToCluster grows a single server with existing data to three members while it serves requests. A write through
// one member must be visible at all members when the call returns. The cluster must then survive the loss of the
// first member.
func TestSingleServerGrowsToCluster(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members")
	ctx := t.Context()
	first := newMemberEnv(t).start(t, "--cluster", "127.0.0.1:0", "--set", longTimeoutFlag)
	demo := client.Journey{Username: first.env.seed.User, Password: wire.Password(first.env.seed.Password)}
	before, err := first.client(t).Start(ctx, demo)
	must(t, err)
	members := []*member{first, joinNewMember(t, first, "two"), joinNewMember(t, first, "three")}
	clients := make([]*client.Client, len(members))
	for i, m := range members {
		clients[i] = m.client(t)
	}
	eventually(t, readyLimit, "all members vote", func() bool {
		all, err := clients[2].Members(ctx)
		return err == nil && len(all) == 3 && !slices.ContainsFunc(all, func(m wire.ClusterMember) bool { return !m.Voter })
	})
	valid := func(token wire.TokenID, want bool, at ...int) {
		t.Helper()
		for _, i := range at {
			if v, err := clients[i].Peek(ctx, token); err != nil || v.Valid != want {
				t.Errorf("member %d: session valid=%t, error %v; want valid=%t", i, v.Valid, err, want)
			}
		}
	}
	valid(before.Success.TokenID, true, 0, 1, 2)

	for i := range 10 { // each time through another member
		a, b, c := clients[i%3], clients[(i+1)%3], clients[(i+2)%3]
		name := "grown" + string(rune('a'+i))
		must(t, a.CreateUser(ctx, "/", wire.User{Name: name, Password: "Correct-Horse-7"}))
		reply, err := b.Start(ctx, client.Journey{Username: name, Password: "Correct-Horse-7"})
		if err != nil || reply.Success == nil {
			t.Fatalf("a user created at one member cannot log in at another: %v", err)
		}
		valid(reply.Success.TokenID, true, 0, 1, 2)
		if _, err := c.Logout(ctx, reply.Success.TokenID); err != nil {
			t.Fatal(err)
		}
		valid(reply.Success.TokenID, false, 0, 1, 2)
		tree, err := a.Tree(ctx, "/", "Login")
		must(t, err)
		var body map[string]any
		must(t, json.Unmarshal(tree, &body))
		body["description"] = name
		tree, err = json.Marshal(body)
		must(t, err)
		_, err = b.PutTree(ctx, "/", "Login", tree)
		must(t, err)
		if read, err := c.Tree(ctx, "/", "Login"); err != nil || !strings.Contains(string(read), `"`+name+`"`) {
			t.Errorf("a journey change at one member is not visible at the next (error %v)", err)
		}
	}

	first.kill(t)
	eventually(t, readyLimit, "the others answer without the first", func() bool {
		v, err := clients[1].Peek(ctx, before.Success.TokenID)
		return err == nil && v.Valid
	})
	if _, err := clients[2].Start(ctx, demo); err != nil {
		t.Errorf("login failed after the first member was killed: %v", err)
	}
}

// TestUnauthenticatedPeersAreRejected checks that a member rejects peers that cannot prove their cluster membership. If the peer is a
// member with another secret, both sides must log the failure.
func TestUnauthenticatedPeersAreRejected(t *testing.T) {
	inside := newMemberEnv(t).start(t, "--cluster", "127.0.0.1:0")
	t.Run("another secret", func(t *testing.T) {
		p := *inside.env
		dir := t.TempDir()
		p.data, p.secretFile = filepath.Join(dir, "data"), filepath.Join(dir, "secret")
		text, err := secret.Generate(rand.Reader)
		must(t, err)
		must(t, os.WriteFile(p.secretFile, []byte(text), 0o600))
		m, _ := p.launch(t, "--name", "stranger", "--cluster", "127.0.0.1:0", "--join", inside.Cluster)
		eventually(t, readyLimit, "both sides tell of the refusal", func() bool {
			return strings.Contains(m.log.String(), "mutual TLS authentication failed") &&
				strings.Contains(inside.log.String(), "failed to authenticate as a member of this cluster")
		})
		all, err := inside.client(t).Members(t.Context())
		if err != nil || len(all) != 1 {
			t.Errorf("the cluster has %d members, %v; want 1", len(all), err)
		}
		m.kill(t)
	})
	t.Run("no certificate", func(t *testing.T) {
		dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"sojourn/1"}}} //nolint:gosec // this peer deliberately skips certificate verification
		conn, err := dialer.DialContext(t.Context(), "tcp", inside.Cluster)
		if err == nil {
			refusedOn(t, conn)
		}
	})
	t.Run("no TLS", func(t *testing.T) {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", inside.Cluster)
		must(t, err)
		_, err = conn.Write([]byte("SJRN\x00\x16\x01\x01\x02"))
		must(t, err)
		refusedOn(t, conn)
	})
}

// refusedOn requires that the other side closes the connection.
func refusedOn(t *testing.T, conn net.Conn) {
	t.Helper()
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(10*time.Second)))
	buffer := make([]byte, 1024)
	for {
		if _, err := conn.Read(buffer); err != nil {
			if timeout, ok := err.(net.Error); ok && timeout.Timeout() { //nolint:errorlint // Read returns the error unwrapped
				t.Error("the connection is still open after 10 s, want it closed by the member")
			}
			return
		}
	}
}
