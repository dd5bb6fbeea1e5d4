package actors

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"sojourn/actors/internal/record"
)

// TestServeRefuses: what cannot be read, or comes too late, is refused in a way
// that tells the caller that nothing was done.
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
			t.Errorf("%s: %v, %v", name, answer.Err, err)
		}
	}
	refused("nothing", nil)
	refused("another version", []byte{9, 9, 9})
	refused("cut", good[:len(good)-1])
	refused("an answer", record.Response{}.Encode())
	m.Close()
	refused("a member that stops", good)
}

// TestLogsKeepSecrets: neither messages nor their faults show what a client
// sent.
func TestLogsKeepSecrets(t *testing.T) {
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
		t.Error("a panic gave a reply")
	}
	if got := out.String(); strings.Contains(got, password) || !strings.Contains(got, "cannot decode a request") || !strings.Contains(got, "panicked") {
		t.Errorf("the log says\n%s", got)
	}
}
