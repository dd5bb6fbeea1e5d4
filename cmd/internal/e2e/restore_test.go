package e2e

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestRestoreRealmAfterKill restores a realm that a bad import has overwritten, and kills the member during the
// restore. A second restore must return the realm to its earlier state. Other realms must be unaffected.
func TestRestoreRealmAfterKill(t *testing.T) {
	testenv.SkipUnlessLong(t, "overwrites two thousand users, and restores them")
	const users = 2000
	p := newMemberEnv(t)
	m := p.start(t)
	c := m.client(t)
	run := func(args ...string) string {
		t.Helper()
		out, _ := p.run(t, 0, "", append(args, "--server", m.base(), "--secret", p.secretFile)...)
		return out
	}
	file := filepath.Join(p.dir, "backup")
	must(t, c.CreateRealm(t.Context(), "/", "shop"))
	importUsersTo(t, c, "/shop", "user", users)
	run("backup", file)
	before := run("users", "export", "--realm", "/shop")

	hash, err := bcrypt.GenerateFromPassword([]byte("of-somebody-else"), bcrypt.MinCost)
	must(t, err)
	wrong := strings.ReplaceAll(before, `"attributes":{`, `"attributes":{"mail":["wrong"],`)
	for line := range strings.Lines(before) {
		_, old, _ := strings.Cut(line, `"hash":"`)
		old, _, _ = strings.Cut(old, `"`)
		wrong = strings.ReplaceAll(wrong, old, string(hash))
		break
	}
	path := filepath.Join(p.dir, "wrong.jsonl")
	must(t, os.WriteFile(path, []byte(wrong), 0o600))
	run("users", "import", path, "--realm", "/shop", "--overwrite")

	importUsers(t, c, "user", 4)
	stop := runLoginLoad(t, c, 4) // background logins in another realm
	from, err := os.Open(file)
	must(t, err)
	defer func() { _ = from.Close() }()
	var ended atomic.Bool
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		_, err := c.RestoreRealm(ctx, from, "/shop", "", true)
		ended.Store(err == nil)
	}()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		first, err := c.User(t.Context(), "/shop", "user10")
		must(t, err)
		if len(first.Attributes["mail"]) == 0 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("the restore did not begin within a minute")
		}
	}
	stop()
	m.kill(t)
	if ended.Load() {
		t.Fatal("the restore finished before the member was killed")
	}
	m = p.start(t)
	c = m.client(t)
	if now := run("users", "export", "--realm", "/shop"); now == before || now == wrong {
		t.Fatal("the restore was not interrupted partway: the realm has only old or only new users")
	}
	if said := run("restore", file, "--realm", "/shop", "--yes"); !strings.Contains(said, "users") {
		t.Errorf("the output of the restore does not mention users: %s", said)
	}
	if now := run("users", "export", "--realm", "/shop"); now != before {
		t.Error("after the second restore, the realm's users differ from the backup")
	}
	reply, err := c.Start(t.Context(), client.Journey{Tree: "Login", Username: "user1", Password: wire.Password(cheapPassword)})
	if err != nil || reply.Success == nil {
		t.Errorf("a login in another realm: %+v, %v", reply, err)
	}
}
