package e2e

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// shell runs commands of the binary against a running member.
type shell struct {
	t *testing.T
	m *member
	c *client.Client
}

func newShell(t *testing.T) shell {
	t.Helper()
	m := newMemberEnv(t).start(t)
	return shell{t, m, m.client(t)}
}

// ok runs a command that must succeed, and returns its standard output. Its counterpart, fails, requires the given
// exit code and returns standard error.
func (s shell) ok(stdin string, args ...string) string {
	s.t.Helper()
	out, _ := s.m.env.run(s.t, 0, stdin, s.reaching(args)...)
	return out
}

func (s shell) fails(code int, stdin string, args ...string) string {
	s.t.Helper()
	_, said := s.m.env.run(s.t, code, stdin, s.reaching(args)...)
	return said
}

func (s shell) reaching(args []string) []string {
	return append(slices.Clone(args), "--server", s.m.base(), "--secret", s.m.env.secretFile)
}

// names runs a list command with --json, and returns the names in its output.
func (s shell) names(args ...string) []string {
	s.t.Helper()
	var rows []struct{ Name string }
	must(s.t, json.Unmarshal([]byte(s.ok("", append(args, "--json")...)), &rows))
	names := make([]string, len(rows))
	for i, row := range rows {
		names[i] = row.Name
	}
	return names
}

// logsIn reports whether a user can log in with the given realm and journey.
func (s shell) logsIn(realm, tree, user, password string) bool {
	s.t.Helper()
	_, err := s.c.Login(s.t.Context(), client.Journey{Realm: realm, Tree: tree}, client.Credentials(user, wire.Password(password)))
	if err != nil && !client.IsStatus(err, 401) {
		s.t.Fatalf("login of %s: %v", user, err)
	}
	return err == nil
}

func TestCommandUsers(t *testing.T) {
	s := newShell(t)
	expect := func(what string, got, want bool) {
		t.Helper()
		if got != want {
			t.Errorf("%s: login succeeded=%v, want %v", what, got, want)
		}
	}
	const first, second = "the-first-password", "the-second-password"
	s.ok(first+"\n", "users", "add", "bob", "--password-stdin", "--attribute", "mail=bob@example.com")
	expect("added", s.logsIn("/", "Login", "bob", first), true)
	s.fails(1, first, "users", "add", "bob", "--password-stdin")
	s.ok("", "users", "disable", "bob")
	expect("disabled", s.logsIn("/", "Login", "bob", first), false)
	s.ok("", "users", "enable", "bob")
	expect("enabled", s.logsIn("/", "Login", "bob", first), true)
	s.ok(second, "users", "passwd", "bob", "--password-stdin")
	expect("old password", s.logsIn("/", "Login", "bob", first), false)
	expect("new password", s.logsIn("/", "Login", "bob", second), true)
	s.fails(1, second, "users", "passwd", "nobody", "--password-stdin")

	hash, err := bcrypt.GenerateFromPassword([]byte(cheapPassword), bcrypt.MinCost)
	must(t, err)
	lines := `{"username":"ann","_hash":"` + string(hash) + `"}` + "\n" + `{"username":"bob","_hash":"` + string(hash) + `"}` + "\n"
	s.ok(lines, "users", "import", "-")
	expect("imported", s.logsIn("/", "Login", "ann", cheapPassword), true)
	expect("there before the import", s.logsIn("/", "Login", "bob", second), true)
	s.ok(lines, "users", "import", "-", "--overwrite")
	expect("overwritten", s.logsIn("/", "Login", "bob", cheapPassword), true)
	if said := s.fails(1, `{"username":"eve","_hash":"none"}`+"\n"+`{"username":"eva","_hash":"`+string(hash)+`"}`, "users", "import", "-"); !strings.Contains(said, "line 1: ") {
		t.Errorf("the error does not name the invalid line 1: %s", said)
	}
	expect("behind a bad line", s.logsIn("/", "Login", "eva", cheapPassword), true)
	if got, want := s.names("users", "list"), []string{"amadmin", "ann", "bob", "demo", "eva"}; !slices.Equal(got, want) {
		t.Errorf("users %q, want %q", got, want)
	}
	if table := s.ok("", "users", "list"); strings.Contains(table, "$2") || strings.Contains(table, "password") {
		t.Errorf("the listing shows a secret:\n%s", table)
	}
	s.ok("", "users", "delete", "bob")
	expect("deleted", s.logsIn("/", "Login", "bob", cheapPassword), false)
	s.fails(1, "", "users", "delete", "bob")
}

func TestCommandSessions(t *testing.T) {
	s := newShell(t)
	user, password := s.m.env.seed.User, s.m.env.seed.Password
	tokens := []wire.TokenID{login(t, s.c, user, password), login(t, s.c, user, password), login(t, s.c, user, password)}
	list := s.ok("", "sessions", "list", "--user", user, "--json")
	for _, token := range tokens {
		if strings.Contains(list, string(token)) {
			t.Error("the listing shows a token")
		}
	}
	var rows []struct{ Handle string }
	if err := json.Unmarshal([]byte(list), &rows); err != nil || len(rows) != len(tokens) {
		t.Fatalf("%d sessions are listed, want %d (%v): %s", len(rows), len(tokens), err, list)
	}
	s.ok("", "sessions", "end", rows[0].Handle)
	if bad := countInvalid(t, s.c, tokens); bad != 1 {
		t.Errorf("%d sessions ended, want only the one with the given handle", bad)
	}
	s.ok("", "sessions", "end", "--user", user)
	if bad := countInvalid(t, s.c, tokens); bad != len(tokens) {
		t.Errorf("%d sessions ended, want all %d", bad, len(tokens))
	}
	s.fails(2, "", "sessions", "end")

	// Deleting a user ends the sessions, too.
	s.ok("some-password", "users", "add", "bob", "--password-stdin")
	token := login(t, s.c, "bob", "some-password")
	s.ok("", "users", "delete", "bob")
	if valid(t, s.c, token) {
		t.Error("a deleted user's session is valid")
	}
}

func TestCommandRealms(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs the binary many times")
	s := newShell(t)
	s.ok("", "realms", "create", "/beta")
	s.ok("", "realms", "create", "/beta/eu")
	s.fails(1, "", "realms", "create", "/nowhere/eu")
	var realms []struct{ Realm string }
	must(t, json.Unmarshal([]byte(s.ok("", "realms", "list", "--json")), &realms))
	if len(realms) != 4 || realms[0].Realm != "/" || realms[1].Realm != "/alpha" || realms[2].Realm != "/beta" || realms[3].Realm != "/beta/eu" {
		t.Errorf("realms %v", realms)
	}
	path, err := filepath.Abs(filepath.Join("testdata", "steps.json"))
	must(t, err)
	for _, realm := range []string{"/beta", "/beta/eu"} {
		s.ok("", "journeys", "import", "--realm", realm, path)
		s.ok("some-password", "users", "add", "bob", "--password-stdin", "--realm", realm)
		if !s.logsIn(realm, "Steps", "bob", "some-password") {
			t.Errorf("no login in realm %s", realm)
		}
	}
	if s.logsIn("/alpha", "Login", "bob", "some-password") {
		t.Error("a user of one realm logged in to another realm")
	}
	s.fails(2, "", "realms", "delete", "/beta/eu") // without --yes
	s.ok("", "realms", "delete", "/beta/eu", "--yes")
	s.ok("", "realms", "create", "/beta/eu")
	if got := s.names("users", "list", "--realm", "/beta/eu"); len(got) != 0 {
		t.Errorf("a deleted and recreated realm still has the users %q", got)
	}
}

// TestCommandJourneys imports journeys that third parties have published. "import" must accept every file that
// "check" accepts, and a rejected file must leave nothing behind. After an export, deletion and second import, the
// journeys must be unchanged, and users must be able to log in with them.
func TestCommandJourneys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs the binary many times")
	s := newShell(t)
	files, published := testenv.JourneyFiles(t, "frodo")
	if !testenv.Long() { // each file needs several processes
		files, published = files[:min(len(files), 8)], false
	}
	built := s.names("journeys", "list")
	stored := slices.Clone(built)
	for _, path := range files {
		before := len(stored)
		code, _, _ := s.m.env.command(t, "", s.reaching([]string{"journeys", "import", path})...)
		stored = s.names("journeys", "list")
		if code != 0 && len(stored) != before {
			t.Errorf("the import of %s failed, but changed the stored journeys to %q", filepath.Base(path), stored)
		}
		// "check" may be stricter, because the member may have inner trees that the file lacks.
		if checked, _, _ := s.m.env.command(t, "", "journeys", "check", path); checked < code {
			t.Errorf("%s: check exited with %d, but import with %d", filepath.Base(path), checked, code)
		}
	}
	if published && len(stored) < len(built)+5 {
		t.Fatalf("of %d journeys, only %d were stored; want at least 5", len(files), len(stored)-len(built))
	}
	t.Logf("of %d journeys, %d were stored; the others use unsupported node types", len(files), len(stored)-len(built))

	first := s.ok("", "journeys", "export")
	for _, name := range stored {
		s.ok("", "journeys", "delete", name)
	}
	if left := s.names("journeys", "list"); len(left) != 0 {
		t.Errorf("journeys that were deleted are listed: %q", left)
	}
	s.ok(first, "journeys", "import", "-")
	if second := s.ok("", "journeys", "export"); second != first {
		t.Error("the exported journeys differ after they were deleted and imported again")
	}
	through := []string{"Login"}
	if published {
		through = append(through, "UsernamePassword", "Retry")
	}
	for _, tree := range through {
		if !slices.Contains(stored, tree) || !s.logsIn("/", tree, s.m.env.seed.User, s.m.env.seed.Password) {
			t.Errorf("cannot log in with the journey %s", tree)
		}
	}
}

// TestCommandsWithoutMember checks the error messages for another cluster's secret and for a server that is not
// running.
func TestCommandsWithoutMember(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs the binary many times")
	s := newShell(t)
	other := newMemberEnv(t)
	said := ""
	if _, said = s.m.env.run(t, 1, "", "users", "list", "--server", s.m.base(), "--secret", other.secretFile); !strings.Contains(said, "secret") {
		t.Errorf("with the wrong secret, the error does not mention the secret: %s", said)
	}
	s.m.terminate(t)
	if said = s.fails(1, "", "users", "list"); !strings.Contains(said, s.m.HTTP) || !strings.Contains(said, "sojourn serve") && !strings.Contains(said, "--server") {
		t.Errorf("with no server running, want an error with the address and a remedy, got: %s", said)
	}
	if strings.Contains(said, string(s.m.env.operator)) {
		t.Error("the operator token was printed")
	}
}
