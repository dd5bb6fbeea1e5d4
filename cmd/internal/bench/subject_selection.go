package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"

	"sojourn/cmd/internal/cli/command"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// wanted is what is measured: what was asked for, or else what belongs together.
func (f *benchFlags) wanted() []string {
	if len(f.subjects) > 0 {
		return f.subjects
	}
	run := usual
	switch {
	case f.sessions > 0:
		run = held
	case f.stores:
		run = stores
	case f.members > 1:
		run = beside
	case f.server != "":
		run = served
	}
	var out []string
	for _, e := range subjects() {
		if e.sets&run != 0 && (f.members > 1 || !strings.HasPrefix(e.name, clusterPrefix)) {
			out = append(out, e.name)
		}
	}
	return out
}

// checkSubjects refuses those that the run has no members for.
func (f *benchFlags) checkSubjects() error {
	for _, name := range f.subjects {
		e := find(name)
		switch {
		case e == nil:
			return command.Misuse("--subjects: unknown subject %q; choose from: %s", name, names())
		case f.members == 1 && strings.HasPrefix(name, clusterPrefix):
			return command.Misuse("--subjects: %s requires --members", name)
		case f.sessions == 0 && strings.HasPrefix(name, heldPrefix):
			return command.Misuse("--subjects: %s requires --sessions", name)
		case f.server != "" && e.own:
			return command.Misuse("--subjects: %s cannot be used with --server, because it needs a member that bench starts", name)
		}
	}
	return nil
}

// comparesStores reports whether realms are needed that keep things in different places.
func (f *benchFlags) comparesStores() bool {
	return slices.ContainsFunc(f.wanted(), func(name string) bool { return name != yardstickName && find(name).sets&stores != 0 })
}

// leads are the demands of --stores: nothing uses less CPU than memory does.
func (f *benchFlags) leads() []Demand {
	var out []Demand
	if !f.stores {
		return nil
	}
	for _, name := range f.wanted() {
		if e := find(name); e.cpuOf != "" && !e.behind {
			out = append(out, Demand{Subject: name, Bound: 1, Least: true})
		}
	}
	return out
}

// workers is the concurrency of all but writes. At one worker the background
// work of a cluster would count for too much.
func (f *benchFlags) workers() []int {
	switch {
	case f.concurrency != nil:
		return f.concurrency
	case f.members > 1, f.stores, f.sessions > 0:
		return []int{16}
	}
	return []int{1, 16}
}

// single is the concurrency of what is compared by its latency, whatever was
// asked for: with more workers it is that of a queue.
func single() []int { return []int{1} }

// writers is the concurrency of writes, nil: that of all.
func (f *benchFlags) writers() []int {
	if f.concurrency != nil {
		return nil
	}
	return []int{1, 64, 512}
}

// subjects makes what is wanted, each after those that it is compared with.
func (s *benchServers) subjects(ctx context.Context, f *benchFlags) ([]Subject, error) {
	body, err := Yardstick(ctx, s.alone.server, s.alone.user)
	if err != nil {
		return nil, fmt.Errorf("probe the member: %w", err)
	}
	hash, err := password.HashWith(ctx, password.StandardArgon2{}, s.alone.user.Password, password.DefaultParams(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create the baseline hash: %w", err)
	}
	m := subjectMaker{servers: s, body: body, hash: hash, writers: f.writers()}
	for _, name := range f.wanted() {
		m.add(name)
	}
	return m.made, m.err
}

// subjectMaker makes each subject once.
type subjectMaker struct {
	servers *benchServers
	body    []byte        // of an echo
	hash    identity.Hash // the bare one, of the password of the member's user
	writers []int
	made    []Subject
	err     error
}

func (m *subjectMaker) add(name string) {
	if name == "" || slices.ContainsFunc(m.made, func(have Subject) bool { return have.Name == name }) {
		return
	}
	e, at := find(name), m.servers.alone
	switch {
	case strings.HasPrefix(name, clusterPrefix):
		at = m.servers.cluster
	case strings.HasPrefix(name, heldPrefix):
		at = m.servers.held
	}
	s := e.make(m, at, name)
	s.CPUOf, s.Less, s.RateOf, s.P50Of, s.OneThread = e.cpuOf, e.less, e.rateOf, e.p50Of, e.oneThread
	for _, other := range []string{s.CPUOf, s.Less, s.RateOf, s.P50Of} {
		m.add(other)
	}
	if s.Less != "" {
		m.add(yardstickName) // which is in it
	}
	m.made = append(m.made, s)
}

// hashBy makes the bare hash with a kernel, empty: the member's.
func hashBy(kernel string) maker {
	return func(m *subjectMaker, _ *benchTarget, name string) Subject {
		a, err := Argon2(kernel)
		if err != nil {
			m.err = errors.Join(m.err, err)
			return Subject{Name: name}
		}
		return m.verify(name, a)
	}
}

func (m *subjectMaker) verify(name string, a password.Argon2) Subject {
	return Hash(name, os.Getpid(), runtime.GOMAXPROCS(0), a, m.hash, m.servers.alone.user.Password)
}
