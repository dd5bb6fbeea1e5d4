package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// buildRaised builds a binary in which the format version of every record type is one higher.
func buildRaised(t *testing.T) string {
	t.Helper()
	source, err := filepath.Abs("../../../cts/record/values.go")
	must(t, err)
	text, err := os.ReadFile(source)
	must(t, err)
	versions := regexp.MustCompile(`(?m)^\t(\w+Version +)= 1$`)
	if n := len(versions.FindAll(text, -1)); n != 9 {
		t.Fatalf("%d record types have version 1 in %s, want 9", n, source)
	}
	dir := t.TempDir()
	raised, overlay, binary := filepath.Join(dir, "values.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "sojourn")
	must(t, os.WriteFile(raised, versions.ReplaceAll(text, []byte("\t${1}= 2")), 0o600))
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{source: raised}})
	must(t, err)
	must(t, os.WriteFile(overlay, replace, 0o600))
	cmd := exec.Command("go", "build", "-overlay", overlay, "-o", binary, module+"/cmd/sojourn")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build with raised versions: %v\n%s", err, out)
	}
	return binary
}

// TestRaisedRecordVersions simulates a future release that raises the format version of every record type. That
// release must open the current data directory, update and delete records, and restart without data loss.
func TestRaisedRecordVersions(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds another binary")
	p := newMemberEnv(t)
	m := p.start(t)
	c := m.client(t)
	importUsers(t, c, "user", 3)
	tokens := makeSessions(t, c, "user", 3, 9)
	m.terminate(t)

	p.binary = buildRaised(t)
	for round := range 3 {
		m = p.start(t)
		c = m.client(t)
		if bad := countInvalid(t, c, tokens); bad > 0 {
			t.Fatalf("start %d: %d of %d sessions are lost", round+1, bad, len(tokens))
		}
		ended, err := c.Logout(t.Context(), tokens[0])
		if err != nil || !ended {
			t.Fatalf("start %d: logout: %t, %v", round+1, ended, err)
		}
		tokens = append(tokens[1:], login(t, c, "user1", cheapPassword))
		_, err = c.UpdateUser(t.Context(), "", wire.User{Name: "user2", Attributes: map[string][]string{"mail": {fmt.Sprintf("round%d@example.com", round)}}})
		must(t, err)
		m.terminate(t)
		if recoveredFromCheckpoint(m.log.String()) {
			t.Fatalf("start %d: the member discarded its latest state as incomplete", round+1)
		}
	}
}

// recoveredFromCheckpoint reports whether a log shows that a member discarded its latest state.
// Releases up to 0.3.0 use the second wording.
func recoveredFromCheckpoint(log string) bool {
	return strings.Contains(log, "the latest state is incomplete") || strings.Contains(log, "not whole")
}
