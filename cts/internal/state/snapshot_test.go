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
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// before is a writer that calls a function once, before it passes on the first byte.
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

// wide returns a store of about 4 MB, and the index of its last entry.
func wide(t *testing.T) (m *member, last uint64) {
	t.Helper()
	m = mustOpen(t, t.TempDir(), false)
	for last = 1; last <= 20; last++ {
		i := identity.Identity{Realm: "/", Name: strings.Repeat("u", int(last)), Attributes: map[string][]string{"about": {strings.Repeat("x", 200_000)}}} //nolint:gosec // small
		m.Apply(entry(t, last, record.PutIdentity{Identity: i}))
	}
	return m, last - 1
}

// A snapshot contains the store as of one instant, however long it takes and whatever changes meanwhile. It does
// not block writes or checkpoints.
func TestSnapshotIsPointInTime(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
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

// Writing a snapshot fails if the store is replaced by another snapshot meanwhile, or is closed.
func TestSnapshotFailsIfStoreIsReplacedOrClosed(t *testing.T) {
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
		t.Errorf("WriteSnapshot during a Restore = %v, want ErrReplaced", err)
	}
	if err := m.Close(); err != nil {
		t.Error(err)
	}
	if _, err := m.WriteSnapshot(io.Discard); !errors.Is(err, state.ErrClosed) {
		t.Errorf("WriteSnapshot after Close = %v, want ErrClosed", err)
	}
}
