package e2e

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestDamagedDataDirectory damages each file of a data directory in several ways, to detect silent data loss. Two
// outcomes are correct. The member may refuse to start, with exit code 1 and a message that gives a remedy and
// names the file or its unreadable directory. Or it may start with all data intact: every acknowledged session is
// valid, and every logout is still in effect.
func TestDamagedDataDirectory(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts a member for each way to damage each file")
	for name, end := range map[string]func(*member, *testing.T){
		"after kill -9": (*member).kill,
		"after SIGTERM": (*member).terminate,
	} {
		t.Run(name, func(t *testing.T) {
			p := newMemberEnv(t)
			m := p.start(t)
			c := m.client(t)
			importUsers(t, c, "user", 10)
			tokens := makeSessions(t, c, "user", 10, 300)
			for _, token := range tokens[:100] {
				if ended, err := c.Logout(t.Context(), token); err != nil || !ended {
					t.Fatalf("logout: %v, %v", ended, err)
				}
			}
			end(m, t)
			damageAll(t, p, tokens[:100], tokens[100:])
		})
	}
}

// damageAll applies every kind of damage to every file of the store, each time on a fresh copy.
func damageAll(t *testing.T, p *memberEnv, ended, alive []wire.TokenID) {
	t.Helper()
	var files []string
	must(t, filepath.WalkDir(filepath.Join(p.data, "store"), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			rel, _ := filepath.Rel(p.data, path)
			files = append(files, rel)
		}
		return err
	}))
	kinds := damages()
	refusals, starts := 0, 0
	for _, file := range files {
		for _, kind := range kinds {
			if kind.long && !*full {
				continue
			}
			t.Run(file+" "+kind.name, func(t *testing.T) {
				damaged := p.copy(t)
				path := filepath.Join(damaged.data, file)
				if !kind.do(t, path) {
					t.Skip("the file is too short")
				}
				m, err := damaged.tryStart(t)
				if err == nil {
					starts++
					c := m.client(t)
					if bad := countInvalid(t, c, alive); bad > 0 {
						t.Errorf("the member started, but %d of %d acknowledged sessions are lost", bad, len(alive))
					}
					if bad := countInvalid(t, c, ended); bad < len(ended) {
						t.Errorf("the member started, but %d of %d logged-out sessions are valid again", len(ended)-bad, len(ended))
					}
					login(t, c, "user0", cheapPassword)
					return
				}
				refusals++
				if m == nil || m.exitCode() != 1 {
					t.Fatalf("the member neither started nor exited with code 1: %v", err)
				}
				said := m.log.String()
				if !strings.Contains(said, path) && !strings.Contains(said, filepath.Dir(path)+": ") {
					t.Errorf("the error does not name %s:\n%s", path, said)
				}
				if !slices.ContainsFunc([]string{"move the data directory aside", "configure"}, func(remedy string) bool { return strings.Contains(said, remedy) }) {
					t.Errorf("the error gives no remedy:\n%s", said)
				}
			})
		}
	}
	t.Logf("%d files: %d kinds of damage prevented the start, %d were harmless", len(files), refusals, starts)
	if refusals == 0 {
		t.Error("the member started in every case, want it to detect some damage")
	}
}

// damage changes a file; do reports false when there is nothing to change.
type damage struct {
	name string
	long bool // runs only with -full
	do   func(t *testing.T, path string) bool
}

func damages() []damage {
	// Files are preallocated, so only the part up to the last nonzero byte is in use.
	flip := func(at func(used int) int) func(t *testing.T, path string) bool {
		return func(t *testing.T, path string) bool {
			data, used := contents(t, path)
			if used == 0 {
				return false
			}
			i := at(used)
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			must(t, err)
			_, err = f.WriteAt([]byte{data[i] ^ 0x10}, int64(i))
			must(t, err)
			must(t, f.Close())
			return true
		}
	}
	cut := func(to func(used int) int) func(t *testing.T, path string) bool {
		return func(t *testing.T, path string) bool {
			data, used := contents(t, path)
			if to(used) < 0 || to(used) >= len(data) {
				return false
			}
			must(t, os.Truncate(path, int64(to(used))))
			return true
		}
	}
	return []damage{
		{name: "first byte", do: flip(func(int) int { return 0 }), long: true},
		{name: "middle byte", do: flip(func(used int) int { return used / 2 })},
		{name: "three quarters", do: flip(func(used int) int { return used * 3 / 4 }), long: true},
		{name: "last byte", do: flip(func(used int) int { return used - 1 })},
		{name: "cut in half", do: cut(func(used int) int { return used / 2 })},
		{name: "last byte cut", do: cut(func(used int) int { return used - 1 }), long: true},
		{name: "emptied", do: cut(func(int) int { return 0 }), long: true},
		{name: "deleted", do: func(t *testing.T, path string) bool {
			must(t, os.Remove(path))
			return true
		}},
	}
}

// contents returns a file's data, and its length without trailing zero bytes.
func contents(t *testing.T, path string) (data []byte, used int) {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	return data, len(bytes.TrimRight(data, "\x00"))
}

// copy copies the data directory and secret of a stopped member.
func (e *memberEnv) copy(t *testing.T) *memberEnv {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("cp", "-a", "--sparse=always", e.data, e.secretFile, dir).CombinedOutput(); err != nil {
		t.Fatalf("copy %s: %v: %s", e.data, err, out)
	}
	return &memberEnv{
		dir: dir, data: filepath.Join(dir, filepath.Base(e.data)), secretFile: filepath.Join(dir, filepath.Base(e.secretFile)),
		operator: e.operator, seed: e.seed,
	}
}
