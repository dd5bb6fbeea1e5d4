package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// TestEarlierCLIsAdministerCurrentServer checks that the command line of each earlier release can administer a current server,
// with the commands that the first release had.
func TestEarlierCLIsAdministerCurrentServer(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds other versions")
	for commit, build := range map[string]func() (string, error){firstReleaseCommit: buildFirst, release020: buildRelease020, release030: buildRelease030, previousReleaseCommit: buildPrevious} {
		t.Run(commit, func(t *testing.T) {
			administers(t, requireRelease(t, build))
		})
	}
}

func administers(t *testing.T, old string) {
	t.Helper()
	p := newMemberEnv(t)
	m := p.start(t)
	login(t, m.client(t), p.seed.User, p.seed.Password)
	admin := *p
	admin.binary = old
	file := func(name, text string) string {
		path := filepath.Join(p.dir, name)
		must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	users := file("users.json", `{"name":"bob","attributes":{"mail":["bob@example.com"]}}`)
	steps, err := filepath.Abs("testdata/steps.json")
	must(t, err)
	backup := filepath.Join(p.dir, "backup")
	for _, step := range []struct{ command, stdin, says string }{
		{"users add alice --password-stdin", "First-Release-1\n", ""},
		{"users passwd alice --password-stdin", "First-Release-2\n", ""},
		{"users import " + users, "", ""},
		{"users import --overwrite " + users, "", ""},
		{"users disable bob", "", ""},
		{"users list", "", "bob@example.com"},
		{"users enable bob", "", ""},
		{"journeys check " + steps, "", ""},
		{"journeys import " + steps, "", ""},
		{"journeys list", "", "Steps"},
		{"journeys export Steps", "", "UsernameCollectorNode"},
		{"realms create /beta", "", ""},
		{"realms set /beta session -", `{"dynamic":{"maxIdleTime":15}}`, ""},
		{"realms get /beta session", "", "15"},
		{"realms settings /beta --changed", "", "maxIdleTime"},
		{"realms export /beta", "", "maxIdleTime"},
		{"realms reset /beta session", "", ""},
		{"realms list", "", "/beta"},
		{"sessions list --user " + p.seed.User, "", p.seed.User},
		{"sessions end --user " + p.seed.User, "", ""},
		{"members", "", "alive"},
		{"keys list", "", "authid"},
		{"keys rotate authid", "", ""},
		{"backup " + backup, "", ""},
		{"restore --yes " + backup, "", ""},
		{"realms delete /beta --yes", "", ""},
		{"journeys delete Steps", "", ""},
		{"users delete alice", "", ""},
	} {
		args := strings.Fields(step.command)
		if step.command != "journeys check "+steps {
			args = append(args, "--server", m.base(), "--secret", p.secretFile)
		}
		if code, out, said := admin.command(t, step.stdin, args...); code != 0 || !strings.Contains(out, step.says) {
			t.Errorf("sojourn %s: exit code %d; want 0 and output that contains %q:\n%s%s", step.command, code, step.says, out, said)
		}
	}
}
