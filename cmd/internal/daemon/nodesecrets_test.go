package daemon

import (
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/realmdir"
	"sojourn/internal/testenv"
)

// Every way to write a node keeps a secret that it omits, but not for another server. No
// response contains the secret unless the request asks for it.
func TestNodeSecretsSurviveWrites(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const (
		nodes = alphaPath + "/realm-config/authentication/authenticationtrees/nodes"
		path  = nodes + "/OneTimePasswordSmtpSenderNode/" + usernameNodeID
	)
	s := newTestServer(t)
	journeyWith := func(attributes string) string {
		return `{"trees":{"Mail":{"tree":{"entryNodeId":"` + usernameNodeID + `","nodes":{"` + usernameNodeID + `":{"nodeType":"OneTimePasswordSmtpSenderNode",` +
			`"connections":{"outcome":"` + failure + `"}}}},"nodes":{"` + usernameNodeID + `":{"_type":{"_id":"OneTimePasswordSmtpSenderNode"},` + attributes + `}}}}}`
	}
	put := func(path, body string) {
		t.Helper()
		if a := s.do(http.MethodPut, path, body, s.operatorHeader()...); a.status >= http.StatusBadRequest || strings.Contains(a.text, "s3cret") {
			t.Fatalf("%s: %d %s", path, a.status, a.text)
		}
	}
	applyDirectory := func(attributes string) {
		t.Helper()
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "alpha"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "alpha", "Mail.json"), []byte(journeyWith(attributes)), 0o600); err != nil {
			t.Fatal(err)
		}
		folder, err := realmdir.Open(dir, s.changes.newService(filesOrigin, ""), slog.New(slog.NewTextHandler(t.Output(), nil)))
		if err != nil {
			t.Fatal(err)
		}
		folder.InitialSync(t.Context())
	}
	for way, write := range map[string]func(attributes string){
		"node":      func(attributes string) { put(path, "{"+attributes+"}") },
		"journey":   func(attributes string) { put(alphaPath+"/realm-config/sojourn/journeys/Mail", journeyWith(attributes)) },
		"directory": applyDirectory,
	} {
		for _, step := range []struct {
			attributes string
			stored     bool
		}{
			{`"hostName":"a.example","password":"s3cret"`, true},
			{`"hostName":"a.example","password":null`, true},
			{`"hostName":"a.example","username":"new"`, true},
			{`"hostName":"b.example"`, false},
		} {
			write(step.attributes)
			if a := s.do(http.MethodGet, path+"?includeSecrets=true", "", s.operatorHeader()...); a.status != http.StatusOK || strings.Contains(a.text, "s3cret") != step.stored {
				t.Errorf("%s, after %s: %d %s", way, step.attributes, a.status, a.text)
			}
			for _, a := range []apiResponse{
				s.do(http.MethodGet, path, "", s.operatorHeader()...),
				s.do(http.MethodPost, nodes+"?_action=nextdescendents", "{}", s.operatorHeader()...),
			} {
				if !strings.Contains(a.text, ".example") || strings.Contains(a.text, "s3cret") {
					t.Errorf("%s, after %s: the response is %d %s", way, step.attributes, a.status, a.text)
				}
			}
		}
	}
}
