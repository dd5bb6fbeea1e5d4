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

// selectedSubjects returns the names of the benchmark cases to measure: the value of --subjects, or
// else a default set that depends on the other flags.
func (f *benchFlags) selectedSubjects() []string {
	if len(f.subjects) > 0 {
		return f.subjects
	}
	set := setStandalone
	switch {
	case f.sessions > 0:
		set = setManySessions
	case f.stores:
		set = setStores
	case f.members > 1:
		set = setCluster
	case f.server != "":
		set = setExternal
	}
	var out []string
	for _, spec := range subjectSpecs() {
		if spec.defaultSets&set != 0 && (f.members > 1 || !strings.HasPrefix(spec.name, clusterPrefix)) {
			out = append(out, spec.name)
		}
	}
	return out
}

// checkSubjects returns a usage error if --subjects names an unknown subject, or a subject that
// needs servers that the other flags do not provide.
func (f *benchFlags) checkSubjects() error {
	for _, name := range f.subjects {
		spec := findSpec(name)
		switch {
		case spec == nil:
			return command.UsageErrorf("--subjects: unknown subject %q; choose from: %s", name, subjectNames())
		case f.members == 1 && strings.HasPrefix(name, clusterPrefix):
			return command.UsageErrorf("--subjects: %s requires --members", name)
		case f.sessions == 0 && strings.HasPrefix(name, heldPrefix):
			return command.UsageErrorf("--subjects: %s requires --sessions", name)
		case f.server != "" && spec.needsStartedMember:
			return command.UsageErrorf("--subjects: %s cannot be used with --server, because it needs a member that bench starts", name)
		}
	}
	return nil
}

// comparesStores reports whether a selected subject compares journey or session stores, and so
// needs one realm per store.
func (f *benchFlags) comparesStores() bool {
	return slices.ContainsFunc(f.selectedSubjects(), func(name string) bool { return name != baselineName && findSpec(name).defaultSets&setStores != 0 })
}

// storeLimits returns the pass criteria for a run with --stores, which compares the ways of storing
// logins and sessions: no other store may use less CPU than the in-memory store. It returns nil
// without that flag.
func (f *benchFlags) storeLimits() []Limit {
	var out []Limit
	if !f.stores {
		return nil
	}
	for _, name := range f.selectedSubjects() {
		if spec := findSpec(name); spec.cpuBaseline != "" && !spec.mayBeatMemory {
			out = append(out, Limit{Subject: name, Bound: 1, AtLeast: true})
		}
	}
	return out
}

// defaultConcurrency returns the worker counts for benchmark cases that do not set their own: the
// value of --concurrency, or else 1 and 16. Runs that compare servers or stores use only 16,
// because with one worker the server's background work would distort the CPU time per operation.
func (f *benchFlags) defaultConcurrency() []int {
	switch {
	case f.concurrency != nil:
		return f.concurrency
	case f.members > 1, f.stores, f.sessions > 0:
		return []int{16}
	}
	return []int{1, 16}
}

// latencyConcurrency returns the worker count for subjects that are compared by latency. It is 1
// regardless of --concurrency, because more workers would measure queueing time.
func latencyConcurrency() []int { return []int{1} }

// writeConcurrency returns the default worker counts for the benchmark cases that measure durable
// writes and fsync. It returns nil if --concurrency is set, so that the flag applies to those cases
// too.
func (f *benchFlags) writeConcurrency() []int {
	if f.concurrency != nil {
		return nil
	}
	return []int{1, 64, 512}
}

// buildSubjects creates the selected benchmark cases and the baseline cases that they are compared
// with. Each baseline comes before the cases that use it.
func (s *benchServers) buildSubjects(ctx context.Context, f *benchFlags) ([]Subject, error) {
	body, err := BaselineBody(ctx, s.standalone.server, s.standalone.user)
	if err != nil {
		return nil, fmt.Errorf("probe the member: %w", err)
	}
	hash, err := password.HashWith(ctx, password.StandardArgon2{}, s.standalone.user.Password, password.DefaultParams(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create the baseline hash: %w", err)
	}
	b := subjectBuilder{servers: s, echoBody: body, defaultHash: hash, writeConcurrency: f.writeConcurrency()}
	for _, name := range f.selectedSubjects() {
		b.add(name)
	}
	return b.subjects, b.err
}

// subjectBuilder builds the list of subjects for a benchmark run, without duplicates.
type subjectBuilder struct {
	servers          *benchServers
	echoBody         []byte        // request body for the echo subjects
	defaultHash      identity.Hash // argon2 hash of the test user's password, for the hash-only subjects
	writeConcurrency []int
	subjects         []Subject
	err              error
}

// add builds the named benchmark case and appends it to b.subjects, after the baseline cases that
// it is compared with. A name that starts with "cluster-" runs against the cluster, and one with
// "held-" against the member that holds many sessions. An empty or already added name is ignored.
func (b *subjectBuilder) add(name string) {
	if name == "" || slices.ContainsFunc(b.subjects, func(existing Subject) bool { return existing.Name == name }) {
		return
	}
	spec, target := findSpec(name), b.servers.standalone
	switch {
	case strings.HasPrefix(name, clusterPrefix):
		target = b.servers.cluster
	case strings.HasPrefix(name, heldPrefix):
		target = b.servers.manySessions
	}
	s := spec.build(b, target, name)
	s.CPUBaseline, s.HashBaseline, s.RateBaseline, s.LatencyBaseline, s.OneThread = spec.cpuBaseline, spec.hashBaseline, spec.rateBaseline, spec.latencyBaseline, spec.oneThread
	for _, dependency := range []string{s.CPUBaseline, s.HashBaseline, s.RateBaseline, s.LatencyBaseline} {
		b.add(dependency)
	}
	if s.HashBaseline != "" {
		b.add(baselineName) // the hash's cost is computed relative to the echo subject
	}
	b.subjects = append(b.subjects, s)
}

// argon2SubjectFactory returns a factory for a benchmark case that only computes argon2 hashes,
// with the named SIMD implementation (kernel). An empty name selects the kernel that a member would
// use.
func argon2SubjectFactory(kernel string) subjectFactory {
	return func(b *subjectBuilder, _ *benchTarget, name string) Subject {
		hasher, err := NewArgon2(kernel)
		if err != nil {
			b.err = errors.Join(b.err, err)
			return Subject{Name: name}
		}
		return b.newHashSubject(name, hasher)
	}
}

func (b *subjectBuilder) newHashSubject(name string, hasher password.Argon2) Subject {
	return HashSubject(name, os.Getpid(), runtime.GOMAXPROCS(0), hasher, b.defaultHash, b.servers.standalone.user.Password)
}
