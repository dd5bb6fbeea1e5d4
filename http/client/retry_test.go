package client_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// reply is one scripted response. Status 0 refuses the connection, and cut breaks it after the
// body.
type reply struct {
	status           int
	body, retryAfter string
	cut              bool
}

// script is a transport that returns its replies in order, and then repeats the last one.
type script struct {
	replies  []reply
	requests []string // the bodies of the requests
	waits    []time.Duration
}

func (s *script) RoundTrip(req *http.Request) (*http.Response, error) {
	var sent []byte
	if req.Body != nil {
		sent, _ = io.ReadAll(req.Body)
	}
	r := s.replies[min(len(s.requests), len(s.replies)-1)]
	s.requests = append(s.requests, string(sent))
	if r.status == 0 {
		return nil, errors.New("connection refused")
	}
	var body io.Reader = strings.NewReader(r.body)
	if r.cut {
		body = io.MultiReader(body, iotest.ErrReader(io.ErrUnexpectedEOF))
	}
	return &http.Response{StatusCode: r.status, Header: http.Header{"Retry-After": {r.retryAfter}}, Body: io.NopCloser(body), Request: req}, nil
}

// withScript calls test in virtual time, with a client that retries for 20 seconds.
func withScript(t *testing.T, replies []reply, test func(*testing.T, *client.Client, *script)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &script{replies: replies}
		c, err := client.New(client.Config{Base: "http://localhost/am", Transport: s, Retry: &client.Retry{
			Limit: 20 * time.Second, OnRetry: func(_ error, wait time.Duration) { s.waits = append(s.waits, wait/time.Second) },
		}})
		if err != nil {
			t.Fatal(err)
		}
		test(t, c, s)
	})
}

func TestRetryWaits(t *testing.T) {
	ok := reply{status: 200, body: "{}"}
	for name, tc := range map[string]struct {
		replies []reply
		seconds []time.Duration
		fails   bool
	}{
		"Retry-After":              {[]reply{{status: 503, retryAfter: "7"}, {status: 502}, ok}, []time.Duration{7, 2}, false},
		"lasting outage":           {[]reply{{status: 503}}, []time.Duration{1, 2, 4, 5, 5}, true},
		"Retry-After beyond limit": {[]reply{{status: 503, retryAfter: "21"}, ok}, nil, true},
		"restart":                  {[]reply{{status: 200, cut: true}, {}, ok}, []time.Duration{1, 2}, false},
		"wrong URL":                {[]reply{{}, ok}, nil, true},
		"server error":             {[]reply{{status: 500}, ok}, nil, true},
	} {
		withScript(t, tc.replies, func(t *testing.T, c *client.Client, s *script) {
			if _, err := c.Realms(t.Context()); (err != nil) != tc.fails || !slices.Equal(s.waits, tc.seconds) {
				t.Errorf("%s: waited %d seconds, error %v", name, s.waits, err)
			}
		})
	}
}

func TestRetrySkipsUnsafeCalls(t *testing.T) {
	withScript(t, []reply{{status: 503}}, func(t *testing.T, c *client.Client, s *script) {
		ctx := t.Context()
		for i, err := range []error{
			c.CreateUser(ctx, "/", wire.User{Name: "ann"}), c.DeleteUser(ctx, "/", "ann"), c.Restore(ctx, strings.NewReader("x")), c.Ready(ctx),
		} {
			if !client.IsStatus(err, 503) || len(s.waits) > 0 {
				t.Errorf("call %d: %d retries, error %v", i, len(s.waits), err)
			}
		}
	})
}

func TestRetryStopsOnCancellation(t *testing.T) {
	withScript(t, []reply{{status: 503}}, func(t *testing.T, c *client.Client, s *script) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if _, err := c.Realms(ctx); !errors.Is(err, context.DeadlineExceeded) || len(s.requests) != 2 {
			t.Errorf("%d requests, error %v", len(s.requests), err)
		}
	})
}

func TestRetriedImportCountsEachUserOnce(t *testing.T) {
	withScript(t, []reply{
		{status: 503, body: `{"code":503,"reason":"Service Unavailable","message":"","detail":{"newLines":"3,1"}}`},
		{status: 503},
		{status: 200, body: `{"created":1,"existing":1}`},
		{status: 200, body: `{"existing":1,"failed":1,"errors":[{"line":4}]}`},
	}, func(t *testing.T, c *client.Client, s *script) {
		r, err := c.ImportUsers(t.Context(), "/", strings.NewReader("a\nb\nc\nd\n"), false, nil)
		if err != nil || r.Created != 2 || r.Existing != 1 || r.Failed != 1 || r.Uncertain != 0 || r.Errors[0].Line != 4 {
			t.Errorf("report %+v, error %v", r, err)
		}
		if want := []string{"a\nb\nc\nd\n", "a\n\nc\n\n", "a\n\nc\n\n", "\nb\n\nd\n"}; !slices.Equal(s.requests, want) {
			t.Errorf("requests %q, want %q", s.requests, want)
		}
	})
	withScript(t, []reply{{status: 503}, {status: 200, body: `{"created":1,"existing":1}`}}, func(t *testing.T, c *client.Client, _ *script) {
		if r, err := c.ImportUsers(t.Context(), "/", strings.NewReader("a\nb\n"), false, nil); err != nil || r.Created != 1 || r.Uncertain != 1 {
			t.Errorf("without the list of lines: report %+v, error %v", r, err)
		}
	})
}

func TestRetriedExportContinues(t *testing.T) {
	const a, b, c = `{"username":"a"}` + "\n", `{"username":"b"}` + "\n", `{"username":"c"}` + "\n"
	for second, want := range map[string]string{a + b + c: "abc", b + c: "abc", a + c: "ab!"} {
		replies := []reply{{status: 200, body: a + b + c[:5], cut: true}, {status: 503}, {status: 200, body: second}}
		withScript(t, replies, func(t *testing.T, c *client.Client, _ *script) {
			var got strings.Builder
			for u, err := range c.ExportUsers(t.Context(), "/", true) {
				if got.WriteString(u.Name); err != nil {
					got.WriteString("!")
				}
			}
			if got.String() != want {
				t.Errorf("second export %q: got %s, want %s", second, &got, want)
			}
		})
	}
}

func TestRetriedBackupIsNeverAppended(t *testing.T) {
	replies := []reply{{status: 503}, {status: 200, body: "half", cut: true}, {status: 200, body: "half", cut: true}, {status: 200, body: "whole"}}
	withScript(t, replies, func(t *testing.T, c *client.Client, _ *script) {
		var out bytes.Buffer
		if err := c.Backup(t.Context(), &out); err == nil || out.String() != "half" {
			t.Errorf("wrote %q, error %v", &out, err)
		}
		err := (&client.Retry{Limit: time.Minute}).Do(t.Context(), func() error {
			out.Reset()
			return c.Backup(t.Context(), &out)
		})
		if err != nil || out.String() != "whole" {
			t.Errorf("with a caller that starts over: wrote %q, error %v", &out, err)
		}
	})
}

func TestRetryOnConflictGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		err := client.RetryOnConflict(t.Context(), func() error {
			return client.RetryOnConflict(t.Context(), func() error {
				attempts++
				return &client.Error{Status: http.StatusPreconditionFailed}
			})
		})
		if err == nil || attempts != 20 {
			t.Errorf("got %v after %d attempts, want an error after 20, even if calls are nested", err, attempts)
		}
	})
}
