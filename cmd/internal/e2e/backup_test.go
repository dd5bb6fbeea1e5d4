package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestBackupRestore creates a backup with the command line while clients log in and out. It restores the backup on
// a new member with the same cluster secret, and on a member that is serving requests. The backup must contain
// everything that was acknowledged before it began. Restoring a damaged file, or another cluster's backup, must
// change nothing.
func TestBackupRestore(t *testing.T) {
	testenv.SkipUnlessLong(t, "restores a thousand sessions, several times")
	const users = 8
	p := newMemberEnv(t)
	m := p.start(t)
	c := m.client(t)
	importUsers(t, c, "user", users)
	importBig(t, c, 400)
	alive := makeSessions(t, c, "user", users, 1000)
	ended := makeSessions(t, c, "user", users, 100)
	forEachParallel(t, len(ended), func(i int) error {
		_, err := c.Logout(t.Context(), ended[i])
		return err
	})

	stop := runLoginLoad(t, c, users)
	file := filepath.Join(p.dir, "backup")
	p.run(t, 0, "", "backup", "--server", m.base(), "--secret", p.secretFile, file)
	t.Logf("%d logins and logouts during the backup", stop())
	data, err := os.ReadFile(file)
	must(t, err)
	if len(data) < 10*mib {
		t.Fatalf("the backup has only %d bytes, want at least 10 MiB for the checks below", len(data))
	}
	for _, clear := range []string{"user0", "demo@example.com", string(alive[0]), "UsernameCollectorNode"} {
		if bytes.Contains(data, []byte(clear)) {
			t.Errorf("the backup contains %q in plaintext", clear)
		}
	}
	m.terminate(t)

	// Simulate the loss of the data directory: only the backup and the secret remain.
	second := &memberEnv{dir: p.dir, data: filepath.Join(p.dir, "second"), secretFile: p.secretFile, operator: p.operator, seed: p.seed}
	m = second.start(t)
	c = m.client(t)
	second.run(t, 2, "", "restore", "--server", m.base(), "--secret", p.secretFile, file) // without --yes
	second.run(t, 0, "", "restore", "--yes", "--server", m.base(), "--secret", p.secretFile, file)
	restored := func(when string) {
		t.Helper()
		if bad := countInvalid(t, c, alive); bad > 0 {
			t.Fatalf("%s: %d of %d sessions are lost", when, bad, len(alive))
		}
		if back := len(ended) - countInvalid(t, c, ended); back > 0 {
			t.Fatalf("%s: %d logged-out sessions are valid again", when, back)
		}
		login(t, c, "user1", cheapPassword)
		login(t, c, p.seed.User, p.seed.Password)
	}
	restored("after the restore")

	// Truncated, corrupted and unrelated files change nothing.
	later := login(t, c, "user2", cheapPassword)
	flipped := bytes.Clone(data)
	flipped[len(data)/2] ^= 1
	for name, content := range map[string][]byte{
		"cut": data[:len(data)-1], "halved": data[:len(data)/2], "flipped": flipped, "empty": {}, "text": []byte("no backup\n"),
	} {
		path := filepath.Join(p.dir, name)
		must(t, os.WriteFile(path, content, 0o600))
		if _, said := second.run(t, 1, "", "restore", "--yes", "--server", m.base(), "--secret", p.secretFile, path); !strings.Contains(said, "backup") {
			t.Errorf("%s: the restore failed with an error that does not mention the backup: %s", name, said)
		}
		if !valid(t, c, later) {
			t.Fatalf("%s: a rejected restore invalidated a newer session", name)
		}
	}

	// Restore on a member that is serving requests. Validation may briefly return 503, but must never report a
	// session from the backup as invalid.
	var asked, unknown atomic.Int64
	var group sync.WaitGroup
	asking, stopAsking := context.WithCancel(t.Context())
	defer group.Wait()
	defer stopAsking()
	for range 4 {
		group.Go(func() {
			for i := 0; asking.Err() == nil; i++ {
				v, err := c.Peek(t.Context(), alive[i%len(alive)])
				switch asked.Add(1); {
				case err != nil && !isUnavailable(t, err), err == nil && !v.Valid:
					t.Errorf("validate during the restore: %+v, %v", v, err)
				case err != nil:
					unknown.Add(1)
				}
			}
		})
	}
	second.run(t, 0, "", "restore", "--yes", "--server", m.base(), "--secret", p.secretFile, file)
	stopAsking()
	group.Wait()
	t.Logf("%d validations during a restore, of which %d returned 503", asked.Load(), unknown.Load())
	restored("after a restore over a member in use")
	if valid(t, c, later) {
		t.Error("a session that is not in the backup is valid after its restore")
	}
	m.kill(t)
	m = second.start(t)
	c = m.client(t)
	restored("after a kill")

	// A cluster with a different secret cannot decrypt the backup.
	third := newMemberEnv(t)
	m = third.start(t)
	if _, said := third.run(t, 1, "", "restore", "--yes", "--server", m.base(), "--secret", third.secretFile, file); !strings.Contains(said, "created with a different cluster secret") {
		t.Errorf("the restore failed with an error that does not mention the different cluster secret: %s", said)
	}
	login(t, m.client(t), third.seed.User, third.seed.Password)
}

// importBig stores users with attributes that make a backup large and cannot
// be compressed.
func importBig(t *testing.T, c *client.Client, n int) {
	t.Helper()
	var lines strings.Builder
	for i := range n {
		raw := make([]byte, 24<<10)
		_, _ = rand.Read(raw) // never fails
		line, err := wire.User{Name: fmt.Sprint("big", i), Attributes: map[string][]string{"description": {base64.StdEncoding.EncodeToString(raw)}}}.MarshalJSON()
		must(t, err)
		lines.Write(append(line, '\n'))
	}
	report, err := c.ImportUsers(t.Context(), "/", strings.NewReader(lines.String()), false, nil)
	if err != nil || report.Created != n {
		t.Fatalf("import %d users: %+v, %v", n, report, err)
	}
}

// runLoginLoad logs users in and out until stop is called. stop waits for the workers, and returns the number of logins
// and logouts.
func runLoginLoad(t *testing.T, c *client.Client, users int) (stop func() int) {
	t.Helper()
	done := make(chan struct{})
	var group sync.WaitGroup
	var operations atomic.Int64
	for i := range users {
		group.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				reply, err := c.Start(t.Context(), client.Journey{Tree: "Login", Username: fmt.Sprint("user", i), Password: cheapPassword})
				if err != nil {
					t.Errorf("background login failed: %v", err)
					return
				}
				if ended, err := c.Logout(t.Context(), reply.Success.TokenID); err != nil || !ended {
					t.Errorf("background logout: ended=%v, error %v", ended, err)
					return
				}
				operations.Add(2)
			}
		})
	}
	return func() int {
		close(done)
		group.Wait()
		return int(operations.Load())
	}
}
