package actors

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"sojourn/actors/internal/record"
)

// TestServeRefuses: a request that is malformed, or that arrives after Close, gets a RefusedError, which tells the
// caller that it was not processed.
func TestServeRefuses(t *testing.T) {
	c := newCluster(t, 1)
	m := c.members[0]
	good, err := record.Encode(&record.ForwardedStep{})
	if err != nil {
		t.Fatal(err)
	}
	refused := func(name string, body []byte) {
		t.Helper()
		raw, err := m.Serve(t.Context(), "member-1", body)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := record.DecodeResponse(raw)
		var refused *record.RefusedError
		if err != nil || !errors.As(answer.Err, &refused) {
			t.Errorf("%s: got %v, %v; want a RefusedError", name, answer.Err, err)
		}
	}
	refused("nothing", nil)
	refused("another version", []byte{9, 9, 9})
	refused("cut", good[:len(good)-1])
	refused("an answer", record.Response{}.Encode())
	m.Close()
	refused("a member that stops", good)
}

// TestLogsContainNoClientInput: the log contains no client input, even after a malformed message or a panic.
func TestLogsContainNoClientInput(t *testing.T) {
	var out safeBuffer
	c := newClusterWith(t, 3, func(own *Config) {
		own.Logger = slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	const password = "correct horse"
	first := c.members[0].start(t, "Login")
	request := resumeWith(first.Ref, "demo", password)
	if _, err := c.members[1].Resume(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	body, err := record.Encode(&record.ForwardedStep{Request: request})
	if err != nil {
		t.Fatal(err)
	}
	for _, raw := range [][]byte{body[:len(body)-3], append(bytes.Clone(body), 1)} {
		if _, err := c.members[2].Serve(t.Context(), "member-0", raw); err != nil {
			t.Fatal(err)
		}
	}
	c.users.panics.Store(true)
	second := c.members[0].start(t, "Login")
	if _, err := c.members[1].Resume(t.Context(), resumeWith(second.Ref, "demo", password)); err == nil {
		t.Error("a step that panicked returned no error")
	}
	if got := out.String(); strings.Contains(got, password) || !strings.Contains(got, "cannot decode a request") || !strings.Contains(got, "panicked") {
		t.Errorf("the log must report the decoding error and the panic without the password, but is:\n%s", got)
	}
}
