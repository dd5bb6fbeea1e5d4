package cli

import (
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestUnitRestartsUnlessTheConfigurationIsInvalid(t *testing.T) {
	unit, err := os.ReadFile("../../../deploy/system/sojourn.service")
	if err != nil {
		t.Fatal(err)
	}
	final := strings.Fields(string(regexp.MustCompile(`(?m)^RestartPreventExitStatus=(.*)`).FindSubmatch(unit)[1]))
	var environment []string
	for _, line := range regexp.MustCompile(`(?m)^Environment=(.*)`).FindAllStringSubmatch(string(unit), -1) {
		environment = append(environment, line[1])
	}
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for setting, wantRestart := range map[string]bool{"http.misspelled=1": false, "http.addr=" + taken.Addr().String(): true} {
		exitCode := func(environ []string) int {
			env := Env{Stdout: io.Discard, Stderr: t.Output(), Environ: environ}
			return Main(t.Context(), env, []string{"serve", "--dev", "--data", t.TempDir(), "--set", setting})
		}
		if code := exitCode(environment); slices.Contains(final, strconv.Itoa(code)) == wantRestart {
			t.Errorf("%s: exit code %d, and the unit does not restart after %v", setting, code, final)
		}
		if code := exitCode(nil); code != 1 {
			t.Errorf("%s: exit code %d outside the unit, want 1", setting, code)
		}
	}
}
