package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/cli/command"
	"sojourn/internal/testenv"
)

func TestJourneyCommandsFindChains(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts a member")
	t.Parallel()
	s := startTestServer(t)
	s.writeFile("realms/root/realm.yaml", "authModules: {Password: {type: datastore}}\nauthChains: {ldapService: {modules: [{module: Password, criteria: REQUIRED}]}}\n")
	cases := s.writeFile("cases.yaml", "journeys: [realms]\njourney: ldapService\nusers: {ann: {password: x}}\ncases: [{name: right, steps: [{answer: [ann, x]}], end: success}]\n")
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"realms", "apply", filepath.Join(s.dir, "realms")}, "created authChain ldapService"},
		{[]string{"realms", "set", "/", "authentication", "core.orgConfig=ldapService"}, ""},
		{[]string{"journeys", "list", "--json"}, `"chain"`},
		{[]string{"journeys", "draw", "ldapService"}, "Data Store Decision"},
		{[]string{"journeys", "export", "ldapService"}, "DataStoreDecisionNode"},
		{[]string{"journeys", "stored-tests", "upload", "ldapService", cases}, ""},
		{[]string{"journeys", "test", "--stored", "ldapService"}, "1 case passed"},
	} {
		if code, stdout, stderr := s.runAs("", "", tt.args...); code != command.ExitOK || !strings.Contains(stdout+stderr, tt.want) || strings.Contains(stderr, "has no journey") {
			t.Errorf("%q: exit code %d\n%s%s", tt.args, code, stdout, stderr)
		}
	}
	if code := Main(t.Context(), Env{Stdout: t.Output(), Stderr: t.Output()}, []string{"journeys", "test", cases}); code != command.ExitOK {
		t.Errorf("without a server: exit code %d", code)
	}
}
