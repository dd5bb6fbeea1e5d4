package state_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"strings"
	"testing"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/users/identity"
)

// before calls a function once, before the first byte goes on.
type before struct {
	io.Writer
	call func()
}

func (w *before) Write(p []byte) (int, error) {
	if w.call != nil {
		w.call()
		w.call = nil
	}
	return w.Writer.Write(p)
}

// wide is a store of some pages, and the index of its last entry.
func wide(t *testing.T) (m *member, last uint64) {
	t.Helper()
	m = mustOpen(t, t.TempDir(), false)
	for last = 1; last <= 20; last++ {
		i := identity.Identity{Realm: "/", Name: strings.Repeat("u", int(last)), Attributes: map[string][]string{"about": {strings.Repeat("x", 200_000)}}} //nolint:gosec // small
		m.Apply(entry(t, last, record.PutIdentity{Identity: i}))
	}
	return m, last - 1
}

// Who reads the whole store has it as it was at one instant, however long that
// takes and whatever becomes of it meanwhile, and nobody waits for them.
func TestStreamIsOfOneInstant(t *testing.T) {
	m, last := wide(t)
	want := m.content(t)
	var got bytes.Buffer
	_, err := m.WriteSnapshot(&before{&got, func() {
		for i := range uint64(20) {
			m.Apply(entry(t, last+1+i, record.DeleteIdentity{Realm: "/", Name: strings.Repeat("u", int(i)+1)})) //nolint:gosec // small
		}
		m.checkpoint(t, last+20)
	}})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	_, _, err = state.ReadStream(&got, nil, func(_ state.StreamHeader, pairs []record.KeyValue) error {
		for _, p := range pairs {
			all[string(p.Key)] = string(p.Value)
		}
		return nil
	})
	delete(want, string(record.MetaKey()))
	if err != nil || !maps.Equal(all, want) {
		t.Errorf("%d keys, want %d, %v", len(all), len(want), err)
	}
}

// A snapshot of another member takes the store's place while it is read.
func TestStreamOfWhatIsGone(t *testing.T) {
	m, _ := wide(t)
	var other bytes.Buffer
	if _, err := m.WriteSnapshot(&other); err != nil {
		t.Fatal(err)
	}
	_, err := m.WriteSnapshot(&before{io.Discard, func() {
		if err := m.Restore(io.NopCloser(&other)); err != nil {
			t.Error(err)
		}
	}})
	if !errors.Is(err, state.ErrReplaced) {
		t.Errorf("%v", err)
	}
	if err := m.Close(); err != nil {
		t.Error(err)
	}
	if _, err := m.WriteSnapshot(io.Discard); !errors.Is(err, state.ErrClosed) {
		t.Errorf("%v", err)
	}
}
