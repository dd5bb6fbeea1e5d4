package admin_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

const sessionSettings = "/realms/root/realms/alpha/realm-config/services/session"

func storedBody(r *apitest.Fixture, id string) string {
	return string(r.Docs.All[apitest.DocumentKey{Kind: realm.KindSettings, Realm: "/alpha", ID: id}].Body)
}

// PATCH changes only the settings that it names, and null resets a setting.
func TestPatchSettings(t *testing.T) {
	r := apitest.New(t)
	patch := func(body string, status int, headers ...string) {
		t.Helper()
		header := apitest.Bearer(apitest.OperatorToken)
		for i := 0; i < len(headers); i += 2 {
			header[headers[i]] = headers[i+1]
		}
		if w := r.Do(apitest.Request{Method: http.MethodPatch, Path: sessionSettings, Body: body, Header: header}); w.Code != status {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
	}
	patch(`{"dynamic":{"maxIdleTime":9},"_rev":"7"}`, 200)
	patch(`{"dynamic":{"maxSessionTime":90},"general":{"crossUpgradeReferenceFlag":true}}`, 200)
	patch(`{"dynamic":{"maxIdleTime":null},"general":null}`, 200)
	if got := storedBody(r, "session"); got != `{"dynamic":{"maxSessionTime":90}}` {
		t.Errorf("stored %s", got)
	}
	patch(`{"dynamic":{"maxIdleTime":0}}`, 400)
	patch(`[]`, 400)
	patch(`{"dynamic":{"maxIdleTime":5}}`, 412, "If-Match", "nothing")
}

// Concurrent patches do not overwrite each other.
func TestConcurrentSettingsPatches(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	r := apitest.New(t)
	names := []string{"maxSessionTime", "maxIdleTime", "maxCachingTime", "quotaLimit"}
	var all sync.WaitGroup
	for i := range 32 {
		all.Go(func() {
			body := fmt.Sprintf(`{"dynamic":{%q:%d},"x%d":1}`, names[i%len(names)], 40, i)
			if w := r.Do(apitest.Request{Method: http.MethodPatch, Path: sessionSettings, Body: body, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
				t.Errorf("%s: %d %s", body, w.Code, w.Body)
			}
		})
	}
	all.Wait()
	got := storedBody(r, "session")
	for i := range 32 {
		if !strings.Contains(got, fmt.Sprintf(`"x%d":1`, i)) || !strings.Contains(got, names[i%len(names)]) {
			t.Errorf("change %d is lost: %s", i, got)
		}
	}
}

// A number or boolean that was sent as a string is returned with its parsed type.
func TestNumbersAndBooleansSentAsStrings(t *testing.T) {
	r := apitest.New(t)
	w := r.Do(apitest.Request{Method: http.MethodPut, Path: sessionSettings, Body: `{"dynamic":{"maxIdleTime":"15"},"general":{"crossUpgradeReferenceFlag":"true"}}`, Header: apitest.Bearer(apitest.OperatorToken)})
	if w.Code != 200 || !strings.Contains(w.Body.String(), `"maxIdleTime":15,`) || !strings.Contains(w.Body.String(), `"crossUpgradeReferenceFlag":true`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}
