package api_test

import (
	"encoding/json"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/wire"
)

// Users send files as they were saved. A UTF-8 byte order mark is ignored, and any other encoding is rejected with
// an error that mentions UTF-8.
func TestBodyTextEncodings(t *testing.T) {
	r := apitest.New(t)
	const mark = "\ufeff"
	put := func(body string) apitest.Request {
		return apitest.Request{Method: "PUT", Path: "/realms/root/realms/alpha/realm-config/services/session", Body: body, Header: apitest.Bearer(apitest.OperatorToken)}
	}
	if w := r.Do(put(mark + `{"dynamic":{"maxIdleTime":9}}`)); w.Code != 200 && w.Code != 201 {
		t.Errorf("with a byte order mark: %d %s", w.Code, w.Body)
	}
	for name, body := range map[string]string{
		"Latin-1": "{\"a\":\"J\xfcrgen\"}", "UTF-16": "\xff\xfe{\x00}\x00", "UTF-16 without a mark": "{\x00}\x00",
	} {
		if w := r.Do(put(body)); w.Code != 400 || !strings.Contains(w.Body.String(), "not valid UTF-8") {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
	w := r.Do(apitest.Request{Path: "/users?_action=import", Body: mark + "{\"username\":\"a\"}\r\n{\"username\":\"J\xfcrgen\"}\r\n", Header: apitest.Bearer(apitest.OperatorToken)})
	var report wire.ImportReport
	if err := json.Unmarshal(w.Body.Bytes(), &report); err != nil || report.Created != 1 || report.Failed != 1 ||
		!strings.Contains(report.Errors[0].Message, "not UTF-8") {
		t.Errorf("an import: %d %s", w.Code, w.Body)
	}
}
