package cli

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"login": login,
		"sojourn": func() {
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			folder, _ := os.UserConfigDir()
			os.Exit(Main(ctx, Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Environ: os.Environ(), ConfigDir: folder}, os.Args[1:]))
		},
	})
}

func TestScripts(t *testing.T) {
	testenv.SkipInRaceRun(t, "members, bench and chaos are raced in packages of their own")
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script", RequireExplicitExec: true, RequireUniqueNames: true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("GORACE", "atexit_sleep_ms=0") // otherwise the race detector adds a second to every command
			for name, path := range map[string]string{"KEYCLOAK_REALM": "../../../internal/keycloak/testdata/shop-realm.json", "KEYCLOAK_USERS": samplesDir + "/keycloak.json"} {
				absolute, err := filepath.Abs(path)
				if err != nil {
					return err
				}
				e.Setenv(name, absolute)
			}
			return nil
		},
		Condition: func(name string) (bool, error) {
			switch name {
			case "slow":
				return testenv.Slow(), nil
			case "long":
				return testenv.Long(), nil
			}
			return false, fmt.Errorf("there is no condition %q", name)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"mode":        checkMode,
			"certificate": makeCertificate,
			"member":      func(ts *testscript.TestScript, _ bool, args []string) { startMember(t, ts, args) },
			"cluster":     func(ts *testscript.TestScript, _ bool, args []string) { startCluster(ts, args) },
			"talk":        func(ts *testscript.TestScript, neg bool, args []string) { runInTerminal(ts, neg, args) },
			"save":        save,
			"saveas":      saveAs,
		},
	})
}

// checkMode implements "mode FILE -rw-------", which checks a file's permissions.
func checkMode(ts *testscript.TestScript, neg bool, args []string) {
	info, err := os.Stat(ts.MkAbs(args[0]))
	ts.Check(err)
	if got := info.Mode().Perm().String(); (got == args[1]) == neg {
		ts.Fatalf("%s has mode %s", args[0], got)
	}
}

// startMember implements "member FLAG...". It runs "sojourn serve --dev" until the script ends, with a secret and
// a data directory in the script's working directory. It sets SOJOURN_SERVER and SOJOURN_SECRET_FILE so that
// commands use the member, and PASSWORD to the password of the user demo.
func startMember(t *testing.T, ts *testscript.TestScript, args []string) {
	t.Helper()
	program := ""
	for dir := range strings.SplitSeq(ts.Getenv("PATH"), string(os.PathListSeparator)) {
		if file := filepath.Join(dir, "sojourn"); program == "" {
			if _, err := os.Stat(file); err == nil {
				program = file
			}
		}
	}
	secretFile := ts.MkAbs("member-secret")
	if _, err := os.Stat(secretFile); err != nil {
		ts.Check(command.CreateSecretFile(secretFile))
	}
	member, err := serveDev(t, program, secretFile, ts.MkAbs("member-data"), args...)
	ts.Check(err)
	ts.Defer(func() { ts.Check(member.Close()) })
	said := member.ReadyEvent()
	ts.Setenv("SOJOURN_SERVER", "http://"+said.HTTP+"/am")
	ts.Setenv("SOJOURN_SECRET_FILE", secretFile)
	ts.Setenv("PASSWORD", said.Password)
	ts.Setenv("ADDR", said.HTTP)
}

// serveDev runs "sojourn serve --dev" until it is closed.
func serveDev(t *testing.T, program, secretFile, data string, args ...string) (*fleet.Process, error) {
	t.Helper()
	args = append([]string{"serve", "--dev", "--http", "127.0.0.1:0", "--data", data, "--secret", secretFile}, args...)
	return fleet.Spawn(context.WithoutCancel(t.Context()), t.Output(), program, args...)
}

// login implements "login USER PASSWORD". It logs in to the script's member and prints the session token, or
// fails.
func login() {
	c, err := client.New(client.Config{Base: os.Getenv("SOJOURN_SERVER")})
	if err == nil {
		user, password := os.Args[1], wire.Password(os.Args[2])
		var done wire.Success
		done, err = c.Login(context.Background(), client.Journey{Tree: "Login"}, client.Credentials(user, password))
		fmt.Println(string(done.TokenID))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// save implements "save NAME", which stores the last command's trimmed standard output in a variable.
// An optional second argument is a regular expression, whose first group is saved instead.
func save(ts *testscript.TestScript, _ bool, args []string) {
	value := strings.TrimSpace(ts.ReadFile("stdout"))
	if len(args) > 1 {
		value = regexp.MustCompile(args[1]).FindStringSubmatch(value)[1]
	}
	ts.Setenv(args[0], value)
}

// saveAs implements "saveas ENCODING FILE...". It rewrites files as a Windows editor does when it saves them as
// windows-1252, utf-8 or utf-16.
func saveAs(ts *testscript.TestScript, _ bool, args []string) {
	as := map[string]encoding.Encoding{
		"windows-1252": charmap.Windows1252, "utf-8": unicode.UTF8BOM, "utf-16": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
	}[args[0]]
	for _, file := range args[1:] {
		text, err := as.NewEncoder().String(strings.ReplaceAll(ts.ReadFile(file), "\n", "\r\n"))
		ts.Check(err)
		ts.Check(os.WriteFile(ts.MkAbs(file), []byte(text), 0o600))
	}
}
