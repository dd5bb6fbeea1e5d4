package admin_test

import (
	"net/http"
	"testing"

	"sojourn/http/api/apitest"
)

// Of two writes that start from the same revision of a settings document, the second is refused,
// whether or not the document was stored before.
func TestSettingsIfMatch(t *testing.T) {
	for _, path := range []string{"/realms/root/realms/alpha/realm-config/services/session", "/global-config/services/session"} {
		for _, method := range []string{http.MethodPatch, http.MethodPut} {
			r := apitest.New(t)
			for _, state := range []string{"not stored", "stored"} {
				header := apitest.Bearer(apitest.OperatorToken)
				header["If-Match"] = r.Do(apitest.Request{Method: http.MethodGet, Path: path, Header: header}).Header().Get("Etag")
				for _, want := range []int{http.StatusOK, http.StatusPreconditionFailed} {
					if w := r.Do(apitest.Request{Method: method, Path: path, Body: `{"dynamic":{"maxIdleTime":7}}`, Header: header}); w.Code != want {
						t.Errorf("%s %s, %s: got %d %s, want %d", method, path, state, w.Code, w.Body, want)
					}
				}
			}
		}
	}
}

func TestSettingsIfMatchWithUnknownRevision(t *testing.T) {
	header := apitest.Bearer(apitest.OperatorToken)
	header["If-Match"] = "1234"
	w := apitest.New(t).Do(apitest.Request{Method: http.MethodPatch, Path: "/realm-config/services/session", Body: `{}`, Header: header})
	if w.Code != http.StatusPreconditionFailed {
		t.Errorf("got %d %s, want 412", w.Code, w.Body)
	}
}

func TestConfigSource(t *testing.T) {
	r := apitest.New(t)
	get := apitest.Request{Method: http.MethodGet, Path: "/realm-config/sojourn/source", Header: apitest.Bearer(apitest.OperatorToken)}
	r.Expect("from the store", get, http.StatusOK, `{"fromFiles":false,"readOnly":[]}`)
	r.Service.RealmsDir = "realms"
	r.Expect("from files", get, http.StatusOK, `{"fromFiles":true,"readOnly":["realm","global","settings","client","forwardAuthApp","identityProvider","agent","emailTemplate","script","authModule","authChain","node","tree"]}`)
}
