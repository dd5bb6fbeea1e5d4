package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/internal/testenv"
)

// testServer is a running member for tests of the command line. Each user has a separate configuration directory,
// which stores that user's login.
type testServer struct {
	t      *testing.T
	dir    string
	server string
	secret string
}

// startTestServer runs a member until the test ends.
func startTestServer(t *testing.T, flags ...string) *testServer {
	t.Helper()
	o := &testServer{t: t, dir: t.TempDir()}
	o.secret = filepath.Join(o.dir, "secret")
	if err := command.CreateSecretFile(o.secret); err != nil {
		t.Fatal(err)
	}
	program, err := exec.LookPath("sojourn") // the same binary that test scripts run
	if err != nil {
		t.Fatal(err)
	}
	member, err := serveDev(t, program, o.secret, filepath.Join(o.dir, "data"), append(flags, "--name", "m1", "--set", "limits.minFreeDisk=64MiB")...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := member.Close(); err != nil {
			t.Error(err)
		}
	})
	o.server = "http://" + member.ReadyEvent().HTTP + "/am"
	return o
}

func (s *testServer) writeFile(name, text string) string {
	s.t.Helper()
	path := filepath.Join(s.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		s.t.Fatal(err)
	}
	return path
}

// runAs runs a command line as the given user. An empty name means the operator, who has the cluster secret.
func (s *testServer) runAs(who, stdin string, args ...string) (code int, stdout, stderr string) {
	s.t.Helper()
	return s.runAsFor(time.Minute, who, stdin, args...)
}

// runAsFor is like runAs, but interrupts the command after the given time.
func (s *testServer) runAsFor(patience time.Duration, who, stdin string, args ...string) (code int, stdout, stderr string) {
	s.t.Helper()
	env := Env{Stdin: strings.NewReader(stdin), Environ: []string{"SOJOURN_SERVER=" + s.server}}
	if who == "" {
		env.Environ = append(env.Environ, "SOJOURN_SECRET_FILE="+s.secret)
	} else {
		env.ConfigDir = filepath.Join(s.dir, who)
	}
	var out, errs bytes.Buffer
	env.Stdout, env.Stderr = &out, &errs
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	code = Main(ctx, env, args)
	return code, out.String(), errs.String()
}

func (s *testServer) mustRun(who, stdin string, args ...string) string {
	s.t.Helper()
	code, stdout, stderr := s.runAs(who, stdin, args...)
	if code != 0 {
		s.t.Fatalf("%s: sojourn %q: %d %s%s", who, args, code, stdout, stderr)
	}
	return stdout
}

// commands returns all visible commands that perform an action, by name. These include the command groups that
// have their own flags or arguments.
func commands(of *cobra.Command) map[string]*cobra.Command {
	all := map[string]*cobra.Command{}
	for _, c := range of.Commands() {
		if does := !c.HasSubCommands() || c.LocalNonPersistentFlags().HasFlags() || c.Use != c.Name(); does && !c.Hidden {
			all[strings.TrimPrefix(c.CommandPath(), "sojourn ")] = c
		}
		maps.Copy(all, commands(c))
	}
	return all
}

// tried returns the commands that send requests to a member, with arguments that have an effect on every run. The
// test recreates the user anna in /alpha before each run.
func tried(o *testServer) [][]string {
	const in = "--realm=/alpha"
	return [][]string{
		{"users list", in},
		{"users show", "anna", in},
		{"users timeline", "anna", in},
		{"users add", "eve", "--no-password", in},
		{"users invite", "eve", "--print-link", in},
		{"users rename", "eve", "Eve", in},
		{"users duplicates", in},
		{"users delete", "eve", in},
		{"users import", o.writeFile("users.jsonl", `{"username":"new"}`), in},
		{"users export", filepath.Join(o.dir, "exported.jsonl"), in},
		{"users passwd", "anna", "--password-stdin", in},
		{"users passwd --must-change", "anna", "--password-stdin", in},
		{"users set", "anna", "mail=anna@example.com", in},
		{"users remove-device", "anna", "oath", in},
		{"users unlink", "anna", "office", in},
		{"users revoke-client", "anna", "grafana", in},
		{"users enable", "anna", in},
		{"users disable", "anna", in},
		{"users promote", "anna", in},
		{"users demote", "anna", in},
		{"groups add", "staff", in},
		{"groups list", in},
		{"groups show", "staff", in},
		{"groups set", "staff", "--description=Staff", in},
		{"groups add-member", "staff", "anna", in},
		{"groups remove-member", "staff", "anna", in},
		{"groups rename", "staff", "Staff", in},
		{"groups delete", "staff", in},
		{"sessions list", in},
		{"sessions watch", in},
		{"sessions end", "--user=anna", in},
		{"logins", "--realm=/alpha"},
		{"logins list", "--realm=/alpha"},
		{"logins show", "nothing"},
		{"journeys list", in},
		{"journeys export", in},
		{"journeys draw", "Login", in},
		{"journeys import", filepath.Join(o.dir, "journeys.json"), in},
		{"journeys add", "registration", in},
		{"journeys update", "--yes", in},
		{"journeys delete", "Registration", in},
		{"journeys counts", "Login", in},
		{"journeys history", "Login", in},
		{"journeys diff", "Login", in},
		{"journeys rollback", "Login", "1", "--dry-run", in},
		{"journeys drafts list", in},
		{"journeys drafts discard", "Login", in},
		{"journeys stored-tests upload", "Login", o.writeFile("tests.yaml", "{journey: Login, cases: [{name: starts}]}"), in},
		{"journeys stored-tests download", "Login", in},
		{"journeys stored-tests delete", "Login", in},
		{"scripts list", in},
		{"scripts check", in},
		{"clients add", "grafana", "--redirect=https://grafana.example.com/login", in},
		{"providers add", "office", "--issuer=https://sso.example.com", "--client-id=shop", in},
		{"providers list", in},
		{"providers show", "office", in},
		{"providers set", "office", "--title=Office", in},
		{"providers remove", "office", in},
		{"providers test", "office", in},
		{"emails list", in},
		{"emails show", "invitation", in},
		{"emails set", "invitation", "--subject=Welcome", in},
		{"emails reset", "invitation", in},
		{"emails test", "invitation", in},
		{"emails add", "greeting", "--subject=Hello", "--body=Hello", in},
		{"emails import", "greeting", o.writeFile("email.yaml", "{subject: {en: Hi}, message: {en: Hi}}"), in},
		{"emails remove", "greeting", in},
		{"webhooks set", "sms", "--url=https://sms.example.com/", in},
		{"webhooks list", in},
		{"webhooks show", "sms", in},
		{"webhooks remove", "sms", in},
		{"agents passwd", "gateway", "--password-stdin", in},
		{"scripts set", "mine", o.writeFile("claims.js", "({values: claims});"), "--kind=claims", in},
		{"scripts show", "mine", in},
		{"scripts attach", "mine", in},
		{"scripts detach", "mine", in},
		{"scripts remove", "mine", in},
		{"realms set-logo", "/alpha", o.writeFile("logo.svg", "<svg/>")},
		{"clients list", in},
		{"clients show", "grafana", in},
		{"users check-access", "anna", "grafana", in},
		{"clients preview", "grafana", "anna", in},
		{"forward-auth set", "wiki", "--url=https://wiki.example.com", in},
		{"forward-auth list", in},
		{"forward-auth set-rule", "wiki", "/admin", "--deny", in},
		{"forward-auth rules", "wiki", in},
		{"forward-auth remove-rule", "wiki", "/admin", in},
		{"policies list", in},
		{"forward-auth config", "wiki", in},
		{"forward-auth remove", "wiki", in},
		{"clients status", in},
		{"clients errors", "grafana", in},
		{"clients set", "grafana", "--redirect=https://grafana.example.com/", in},
		{"clients rotate-secret", "grafana", in},
		{"clients failed-logouts", in},
		{"mfa require", "--client=grafana", in},
		{"mfa show", in},
		{"sign-in-methods", "--enable=emailedCode", in},
		{"mfa remove", "--client=grafana", in},
		{"clients registration enable", in},
		{"clients registration list", in},
		{"clients registration disable", in},
		{"clients remove", "grafana", in},
		{"realms settings", "/alpha"},
		{"realms get", "/alpha", "session"},
		{"realms set", "/alpha", "session", o.writeFile("document.json", `{"dynamic":{"quotaLimit":5}}`)},
		{"realms export", "/alpha"},
		{"realms import", "/alpha", o.writeFile("settings.json", o.mustRun("", "", "realms", "export", "/alpha"))},
		{"realms apply", filepath.Dir(filepath.Dir(o.writeFile("realms/alpha/realm.yaml", "{}"))), in},
		{"realms reset", "/alpha", "session"},
		{"jobs list", in},
		{"jobs retry", "--failed", in},
		{"changes list", in},
		{"changes show", "nothing", in},
		{"realms list"},
		{"realms create", "/alpha/new"},
		{"realms import-am", o.writeFile("am.json", `{"realm":{"root-migrated":{"authentication":{"core":{"orgConfig":"ldapService"}}}}}`), "--stock-chain"},
		{"realms import-keycloak", o.writeFile("keycloak.json", `{"realm":"moved","enabled":true}`)},
		{"realms delete", "/alpha/new", "--yes"},
		{"members"},
		{"members list"},
		{"members remove", "m1"},
		{"standby promote"},
		{"keys list"},
		{"keys rotate"},
		{"backup", filepath.Join(o.dir, "all")},
		{"restore", filepath.Join(o.dir, "backup"), "--yes"}, // must be last, because it undoes all changes
	}
}

// untried lists the other commands that send requests to a member, each with the reason why this test cannot run
// it.
var untried = map[string]string{
	"members promote": "a member alone has its vote",
}

// rights returns the role that each command requires, according to the table in docs/reference/commands.md.
// Commands that need no role have the role "none".
func rights(t *testing.T) map[string]string {
	t.Helper()
	raw, err := os.ReadFile("../../../docs/reference/commands.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, found := strings.Cut(string(raw), "| Role | Permissions | Commands |\n| --- | --- | --- |\n")
	if !found {
		t.Fatal("docs/reference/commands.md has no table of commands")
	}
	all := map[string]string{}
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if len(cells) != 5 {
			break
		}
		for i, name := range strings.Split(cells[3], "`") {
			if i%2 == 1 {
				all[name] = strings.TrimSpace(cells[1])
			}
		}
	}
	return all
}

// Each role can use the commands that the documentation lists for it, and no others.
func TestCommandsByRole(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs every command with every role")
	const none, reader, support, administrator, top = "none", "reader", "support", "administrator", " in the top-level realm"
	people := []struct {
		name, realm string
		may         []string
	}{
		{"nobody", "/", []string{none}},
		{"reader", "/", []string{none, reader, reader + top}},
		{"support", "/", []string{none, reader, reader + top, support}},
		{"chief", "/alpha", []string{none, reader, support, administrator}},
		{"admin", "/", []string{none, reader, reader + top, support, administrator, administrator + top}},
	}
	o := startTestServer(t)
	journeys := filepath.Join(o.dir, "journeys.json")
	o.mustRun("", "", "journeys", "export", "Login", "--file", journeys)
	o.mustRun("", "", "journeys", "import", journeys, "--realm=/alpha")
	for _, who := range people {
		o.mustRun("", "a-password", "users", "add", who.name, "--password-stdin", "--realm", who.realm)
		switch role := who.may[len(who.may)-1]; role {
		case none:
		case administrator, administrator + top:
			o.mustRun("", "", "users", "promote", who.name, "--realm", who.realm)
		default:
			o.mustRun("", "", "users", "set", who.name, "sojournRole="+who.name)
		}
		o.mustRun(who.name, "a-password", "login", "--user", who.name, "--realm", who.realm, "--journey=Login", "--password-stdin")
	}
	o.mustRun("", "", "backup", filepath.Join(o.dir, "backup"))

	all, documented := commands(newRootCommand(Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard})), rights(t)
	for name := range documented {
		if name, _, _ := strings.Cut(name, " --"); all[name] == nil {
			t.Errorf("docs/reference/commands.md lists a role for the command %q, which does not exist", name)
		}
	}
	for _, args := range tried(o) {
		name := args[0]
		delete(all, name)
		takes := documented[name]
		if takes == "" {
			t.Errorf("docs/reference/commands.md does not say who may use %q", name)
			continue
		}
		for _, who := range people {
			o.mustRun("", `{"username":"anna","oathDeviceProfiles":["{\"uuid\":\"o1\"}"]}`, "users", "import", "-", "--overwrite", "--realm=/alpha")
			may, patience := slices.Contains(who.may, takes), time.Minute
			if may && name == "sessions watch" { // it does not end by itself
				patience = 200 * time.Millisecond
			}
			code, _, said := o.runAsFor(patience, who.name, "another-password", append(strings.Fields(name), args[1:]...)...)
			refused := strings.Contains(said, "403 Forbidden")
			done := code == 0 || slices.ContainsFunc([]string{"there is no", "has no session", "already", "no member", "no login has", "409 Conflict"}, func(text string) bool { return strings.Contains(said, text) })
			if code == command.ExitUsage || !refused && !done {
				t.Errorf("%s: sojourn %q neither succeeded nor was forbidden, so it does not test the role: %s", who.name, args, said)
			}
			if refused == may {
				t.Errorf("sojourn %s requires the role %s, but for user %s of realm %s allowed is %t; %s", name, takes, who.name, who.realm, !refused, said)
			}
		}
	}
	for name := range all {
		if _, known := untried[name]; !known && documented[name] != none {
			t.Errorf("the command %q is not tested with any role, and docs/reference/commands.md does not say that it needs none", name)
		}
	}
}
