package admin_test

import (
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

func TestAgentProfiles(t *testing.T) {
	const (
		agents  = "/realm-config/agents"
		web     = agents + "/WebAgent/gate"
		meta    = `{"_id":"gate","_rev":"R",`
		typ     = `"_type":{"_id":"WebAgent","collection":true,"name":"Web Agents"},`
		plain   = `"advancedWebAgentConfig":{"customProperties":["a=b"]},"globalWebAgentConfig":{"status":"Active"}}`
		wrapped = `"advancedWebAgentConfig":{"customProperties":{"inherited":false,"value":["a=b"]}},"globalWebAgentConfig":{"status":{"inherited":false,"value":"Active"}}}`
	)
	f := apitest.New(t)
	expect := func(method, path, body string, status int, want string) {
		t.Helper()
		w := f.Do(apitest.Request{Method: method, Path: path, Body: body, Header: apitest.Bearer(apitest.OperatorToken)})
		if got := regexp.MustCompile(`"_rev":"\d+"`).ReplaceAllString(w.Body.String(), `"_rev":"R"`); w.Code != status || !strings.Contains(got, want) || strings.Contains(got, "s3cret") {
			t.Errorf("%s %s:\n got %d %s\nwant %d %s", method, path, w.Code, got, status, want)
		}
	}
	stored := func() realm.Agent {
		t.Helper()
		d, err := f.Service.Document(t.Context(), realm.KindAgent, realm.Root, "gate")
		agent, _ := realm.DecodeAgent(d.Body)
		if err != nil || strings.Contains(string(d.Body), "s3cret") {
			t.Fatalf("stored %s, %v", d.Body, err)
		}
		return agent
	}

	expect(http.MethodPut, web, `{"advancedWebAgentConfig":{"replayPasswordKey":"s3cret","customProperties":["a=b","am.encryption.pwd = s3cret"]},
		"globalWebAgentConfig":{"userpassword":"s3cret","userpassword-encrypted":"s3cret","status":"Active"}}`, http.StatusCreated, meta+typ+wrapped)
	first := stored()
	if !first.Active || !first.Password.Verify("s3cret") {
		t.Errorf("stored %+v", first)
	}
	expect(http.MethodPut, web, meta+typ+wrapped, http.StatusOK, meta+typ+wrapped)
	if stored() != first {
		t.Error("storing a profile as it was read has changed its password or ended its sessions")
	}
	expect(http.MethodGet, agents+"/WebAgent?_queryFilter=_id+eq+'gate'", "", http.StatusOK, meta+typ+plain)
	expect(http.MethodGet, agents+"?_queryFilter=_id+eq+'gate'", "", http.StatusOK, meta+`"_type":"WebAgent",`+plain)
	expect(http.MethodPost, agents+"?_action=nextdescendents", "{}", http.StatusOK, meta+typ+plain)
	expect(http.MethodGet, agents+"/2.2_Agent?_queryFilter=true", "", http.StatusOK, `"result":[]`)
	expect(http.MethodGet, "/realm-config/sojourn/configuration", "", http.StatusOK, typ+plain)
	expect(http.MethodPut, agents+"/RemoteConsentAgent/other", "{}", http.StatusNotImplemented, "WebAgent")
	expect(http.MethodPut, agents+"/J2EEAgent/gate", "{}", http.StatusConflict, "WebAgent")
	expect(http.MethodDelete, agents+"/J2EEAgent/gate", "", http.StatusNotFound, "")
	backup, _ := f.Service.Document(t.Context(), realm.KindAgent, realm.Root, "gate")
	expect(http.MethodDelete, web, "", http.StatusOK, meta+typ+wrapped)
	expect(http.MethodGet, web, "", http.StatusNotFound, "")

	_, err := f.Service.Apply(t.Context(), slog.New(slog.DiscardHandler), func(tx *config.Tx) error { return tx.Restore(t.Context(), realm.DocumentWrite{Document: backup}) })
	if restored := stored(); err != nil || restored.Password != first.Password || restored.Generation == first.Generation {
		t.Errorf("a restore must bring back the password, but not the sessions: %v", err)
	}
}
