package effect

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// A repeated step does not repeat a node's recorded HTTP request. If the member crashed before the response
// arrived, only a safe request (GET) is sent again.
func TestCallServer(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		method string
		once   bool
		dies   bool // whether the member crashes during the first request
		asked  int  // the number of requests from both members
		fault  string
	}{
		"answered":               {"POST", true, false, 1, ""},
		"a GET that is answered": {"GET", true, false, 1, ""},
		"lost":                   {"POST", true, true, 1, errResponseLost.Error()},
		"a GET that is lost":     {"GET", true, true, 2, ""},
		"not kept":               {"GET", false, false, 2, ""},
	} {
		t.Run(name, func(t *testing.T) {
			store, s := &fakeTokenStore{stored: map[token.ID]token.Token{}}, &fakeHTTPServer{}
			if tt.dies {
				s.crashOn = func(n int) error {
					if n == 1 {
						return errCrash
					}
					return nil
				}
			}
			call := func() (got node.HTTPResult, err error) {
				defer func() {
					if lost := recover(); lost != nil {
						err, _ = lost.(error)
					}
				}()
				result, err := newScriptRunner(t, store, s, at).Run(t.Context(), Invocation{Journey: journey.ID{1}, Step: 2, Expires: at.Add(time.Hour)}, realm.Root,
					node.SendHTTPRequest{Request: script.Request{Method: tt.method, URL: "https://a/"}, Timeout: time.Second, RecordResponse: tt.once})
				got, _ = result.(node.HTTPResult)
				return got, err
			}
			if first, err := call(); errors.Is(err, errCrash) != tt.dies || err == nil && first.Response.Body != `{"n":1}` {
				t.Fatalf("first run: got %+v, %v", first, err)
			}
			again, err := call()
			if err != nil || again.ErrorMessage != tt.fault || (again.Response.Status == 200) != (tt.fault == "") || len(s.requests) != tt.asked {
				t.Errorf("second run: got %+v, %v after the requests %q", again, err, s.requests)
			}
			if kept := len(store.stored) > 0; kept != tt.once {
				t.Errorf("request recorded: got %v, want the opposite", kept)
			}
		})
	}
	for _, fault := range []error{&script.Error{Text: "it is not listed"}, errors.New("nobody is there")} {
		e := newScriptRunner(t, &fakeTokenStore{stored: map[token.ID]token.Token{}}, &fakeHTTPServer{}, at)
		e.config.Scripts.config.SendRequest = func(context.Context, script.Request) (script.Response, error) { return script.Response{}, fault }
		got, err := e.Run(t.Context(), Invocation{Expires: at}, realm.Root, node.SendHTTPRequest{Timeout: time.Second, RecordResponse: true})
		if called, _ := got.(node.HTTPResult); err != nil || called.ErrorMessage == "" || !strings.Contains(fault.Error(), called.ErrorMessage) {
			t.Errorf("the request fails with %v: got %+v, %v; want the cause in ErrorMessage", fault, got, err)
		}
	}
}
