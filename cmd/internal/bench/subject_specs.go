package bench

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"sojourn/internal/users/password"
)

// subjectSpec describes a subject that the benchmark can measure: its name, help text, baselines
// and constructor.
type subjectSpec struct {
	name string
	// help describes the benchmark case in "bench --help", which omits cases without a description.
	// heading, if set, replaces the case's name in that list.
	help, heading string
	// defaultSets lists the benchmark modes, such as --stores or --sessions, that include this case
	// if --subjects is not given.
	defaultSets subjectSet
	// needsStartedMember marks benchmark cases that need a server started by the benchmark itself,
	// for its test users, test journeys or data directory. They cannot run against an existing
	// server (--server).
	needsStartedMember bool
	// These fields name the benchmark cases that this case is compared with: for CPU time, for the
	// cost of password hashing, for throughput and for latency. They are copied to the Subject.
	cpuBaseline, hashBaseline, rateBaseline, latencyBaseline string
	oneThread                                                bool
	// mayBeatMemory exempts this case from a sanity check of "bench --stores". That check fails the
	// run if a case uses less CPU than its baseline case, which keeps its state in memory.
	mayBeatMemory bool
	// build creates the runnable benchmark case for the server that it will send requests to. A
	// prefix of the case's name, such as "cluster-", selects which of the benchmark's servers that
	// is.
	build subjectFactory
}

type subjectFactory func(b *subjectBuilder, target *benchTarget, name string) Subject

// subjectSet is a bit mask of the kinds of benchmark run. Each kind has a default list of subjects.
type subjectSet uint8

const (
	setStandalone   subjectSet = 1 << iota // a single member that the benchmark starts
	setExternal                            // --server: a member that is already running
	setCluster                             // --members: a cluster compared with a single member
	setStores                              // --stores: journey and session stores compared
	setManySessions                        // --sessions: a member with many sessions compared with one with few
)

// The prefix of a subject's name selects the server under load. Subjects without a prefix run
// against the single member.
const (
	clusterPrefix = "cluster-"
	heldPrefix    = "held-"
)

// subjectSpecs returns the definitions of all benchmark cases, in the order in which they run
// within each round.
func subjectSpecs() []subjectSpec {
	const echoBcrypt, hashOnly, hashOnlyCrypto = "echo-bcrypt", "argon2", "argon2-crypto"
	validate := func(_ *subjectBuilder, target *benchTarget, name string) Subject {
		return ValidateSubject(name, target.server, target.user, 1)
	}
	login := func(_ *subjectBuilder, target *benchTarget, name string) Subject {
		return LoginSubject(name, target.server, target.user)
	}
	loginCheap := func(_ *subjectBuilder, target *benchTarget, name string) Subject {
		return LoginSubject(name, target.server, target.bcryptUser)
	}
	loginLight := func(_ *subjectBuilder, target *benchTarget, name string) Subject {
		return LoginSubject(name, target.server, target.trivialHashUser)
	}
	loginDefault := func(_ *subjectBuilder, target *benchTarget, name string) Subject {
		return defaultLoginSubject(name, target)
	}
	step := func(_ *subjectBuilder, target *benchTarget, name string) Subject {
		return StepSubject(name, target.server)
	}
	stepSingle := func(_ *subjectBuilder, target *benchTarget, name string) Subject {
		s := StepSubject(name, target.server)
		s.Concurrency = latencyConcurrency()
		return s
	}
	write := func(b *subjectBuilder, target *benchTarget, name string) Subject {
		s := ZeroPageLoginSubject(name, target.server, target.trivialHashUser)
		s.Concurrency = b.writeConcurrency
		return s
	}
	return slices.Concat([]subjectSpec{
		{
			name: "echo", defaultSets: setStandalone | setExternal | setCluster | setStores, help: "the baseline: a request to the echo server",
			build: func(b *subjectBuilder, _ *benchTarget, name string) Subject {
				return EchoSubject(name, b.servers.echo[:1], b.echoBody)
			},
		},
		{
			name: "cluster-echo", defaultSets: setCluster, cpuBaseline: "echo", help: `echo, sent to three echo servers in turn. Its ratio to echo is
the cost of spreading load over three processes on this
machine, which any cluster has to pay`,
			build: func(b *subjectBuilder, _ *benchTarget, name string) Subject {
				return EchoSubject(name, b.servers.echo, b.echoBody)
			},
		},
		{
			name: echoBcrypt, defaultSets: setStandalone | setExternal | setCluster, help: `echo plus the verification of a bcrypt hash of cost 4. The
difference from echo is the CPU time of that hash`,
			build: func(b *subjectBuilder, _ *benchTarget, name string) Subject {
				return EchoHashSubject(name, b.servers.echo[0], b.echoBody)
			},
		},
		{
			name: "start", defaultSets: setStandalone | setExternal, help: "the first request of a journey, which is then abandoned",
			build: func(_ *subjectBuilder, target *benchTarget, _ string) Subject {
				return StartLoginSubject(target.server)
			},
		},
		{name: "validate", defaultSets: setStandalone | setExternal | setCluster, build: validate, help: "sessions?_action=validate"},
		{name: "cluster-validate", defaultSets: setCluster, cpuBaseline: "validate", build: validate, help: `validation of one session, sent to all members in turn. Its
CPU time is compared with validate`},
		{
			name: "cluster-validate-one", defaultSets: setCluster, cpuBaseline: "validate", help: `validation on one member of the cluster while the others are
idle, as if each member had a separate machine`,
			build: func(_ *subjectBuilder, target *benchTarget, name string) Subject {
				lastMember := target.server
				lastMember.Members = lastMember.Members[len(lastMember.Members)-1:]
				s := ValidateSubject(name, lastMember, target.user, 1)
				s.PIDs = target.server.PIDs()
				return s
			},
		},
		{
			name: "forward-auth", help: "a forward auth request for a logged-in user",
			build: func(_ *subjectBuilder, target *benchTarget, _ string) Subject {
				return ForwardAuthSubject(target.server, target.user)
			},
		},
		{
			name: "introspect", needsStartedMember: true, help: "token introspection of an access token",
			build: func(_ *subjectBuilder, target *benchTarget, name string) Subject {
				return introspectSubject(name, target)
			},
		},
		{
			name: "sign-in", needsStartedMember: true, help: `the two OpenID Connect requests with which an application gets
an ID token for a user who is already logged in`,
			build: func(_ *subjectBuilder, target *benchTarget, name string) Subject { return signInSubject(name, target) },
		},
		{name: "page", help: "the login page", build: func(_ *subjectBuilder, target *benchTarget, _ string) Subject { return LoginPageSubject(target.server) }},
		{name: "login", defaultSets: setStandalone | setCluster, needsStartedMember: true, hashBaseline: echoBcrypt, build: loginCheap, help: `a two-request login with an imported bcrypt hash of cost 4. The
CPU time of the hash (echo-bcrypt minus echo) is subtracted`},
		{name: "cluster-login", defaultSets: setCluster, cpuBaseline: "login", hashBaseline: echoBcrypt, build: loginCheap, help: `login with the two requests sent to two members. Its CPU time
is compared with login, after subtracting the hash from both.
The hash dominates both, so a few percent of noise in it
changes the ratio by tenths`},
		{name: "login-light", defaultSets: setCluster, needsStartedMember: true, build: loginLight, help: `a two-request login with a trivial hash (one round of PBKDF2),
so that nothing has to be subtracted`},
		{name: "cluster-login-light", defaultSets: setCluster, cpuBaseline: "login-light", build: loginLight, help: "login-light with the two requests sent to two members"},
		{name: "login-default", defaultSets: setStandalone | setCluster, needsStartedMember: true, build: loginDefault, help: `a two-request login in the configuration of a new cluster: account
lockout is on, and the journey is the built-in Login. Each worker
has a separate user, with the hash of login-light`},
		{name: "cluster-login-default", defaultSets: setCluster, cpuBaseline: "login-default", build: loginDefault, help: "login-default, with the two requests sent to two members"},
		{
			name: "login-zero", defaultSets: setStandalone, needsStartedMember: true, hashBaseline: echoBcrypt, help: "login in a single request, with credentials in headers",
			build: func(_ *subjectBuilder, target *benchTarget, name string) Subject {
				return ZeroPageLoginSubject(name, target.server, target.bcryptUser)
			},
		},
		{name: "login-argon2", defaultSets: setStandalone | setExternal, rateBaseline: hashOnly, oneThread: true, build: login, help: `a two-request login with the default hash. Its rate is compared
with the hash alone on the same cores (subject argon2). The
workers share one thread, to leave the cores to the member`},
		{
			name: "echo-login", rateBaseline: hashOnly, oneThread: true, help: `two echo requests; the second verifies the default hash and flushes
512 bytes to disk. This is the minimum work of a two-request
login. Its rate is compared with subject argon2`,
			build: func(b *subjectBuilder, _ *benchTarget, name string) Subject {
				return EchoLoginSubject(name, b.servers.echo[0], b.echoBody)
			},
		},
		{name: hashOnly, build: argon2SubjectFactory("")},
		{name: "argon2-avx512", rateBaseline: hashOnlyCrypto, build: argon2SubjectFactory("avx512")},
		{name: "argon2-avx2", rateBaseline: hashOnlyCrypto, build: argon2SubjectFactory("avx2"), heading: "argon2-avx512, argon2-avx2", help: `the hash alone with one SIMD implementation. Its rate is compared
with golang.org/x/crypto (subject argon2-crypto)`},
		{name: hashOnlyCrypto, build: func(b *subjectBuilder, _ *benchTarget, name string) Subject {
			return b.newHashSubject(name, password.StandardArgon2{})
		}},
		{name: "step", defaultSets: setStandalone | setCluster, needsStartedMember: true, build: step, help: `one step in the middle of a journey: submit a name, a choice or a
confirmation, and receive the next page`},
		{name: "cluster-step", defaultSets: setCluster, cpuBaseline: "step", build: step, help: `step with each request sent to a different member than the
previous one. Its CPU time is compared with step`},
		{name: "step-single", defaultSets: setCluster, needsStartedMember: true, build: stepSingle, help: "step with one worker, to measure latency"},
		{name: "cluster-step-single", defaultSets: setCluster, cpuBaseline: "step-single", latencyBaseline: "step-single", build: stepSingle, help: `cluster-step with one worker. For this subject, --limit is the
p50 latency in milliseconds that it may add to step-single`},
		{
			name: "fsync", defaultSets: setCluster, needsStartedMember: true, help: `one writer that appends 512 bytes to a file next to the data
directory and flushes it, regardless of the number of workers`,
			build: func(b *subjectBuilder, target *benchTarget, name string) Subject {
				s := FsyncSubject(name, target.dir, os.Getpid())
				s.Concurrency = b.writeConcurrency
				return s
			},
		},
		{name: "write", defaultSets: setCluster, needsStartedMember: true, rateBaseline: "fsync", build: write, help: `login-light in a single request, which is little more than one
session write. Its rate is compared with fsync`},
		{name: "cluster-write", defaultSets: setCluster, rateBaseline: "fsync", build: write, help: "write, sent to all members in turn"},
		{name: "held-validate", defaultSets: setManySessions, cpuBaseline: "validate", build: validate},
		{name: "held-login-light", defaultSets: setManySessions, cpuBaseline: "login-light", build: loginLight},
		{name: "held-login-argon2", defaultSets: setManySessions, cpuBaseline: "login-argon2", oneThread: true, build: login},
	}, policySubjectSpecs(), storeSubjectSpecs())
}

// findSpec returns the spec of the named subject, or nil if there is none.
func findSpec(name string) *subjectSpec {
	specs := subjectSpecs()
	if i := slices.IndexFunc(specs, func(spec subjectSpec) bool { return spec.name == name }); i >= 0 {
		return &specs[i]
	}
	return nil
}

// subjectNames returns a comma-separated list of all benchmark cases, for the error about an
// unknown name in --subjects. Names that start with "cluster-" or "held-" come last.
func subjectNames() string {
	var standalone, others []string
	for _, spec := range subjectSpecs() {
		if strings.HasPrefix(spec.name, clusterPrefix) || strings.HasPrefix(spec.name, heldPrefix) {
			others = append(others, spec.name)
		} else {
			standalone = append(standalone, spec.name)
		}
	}
	return strings.Join(append(standalone, others...), ", ")
}

// formatSubjectHelp formats a list of benchmark cases for "bench --help", with the names in a
// column of the given width and the descriptions next to them. It lists only the cases for which
// the function include returns true.
func formatSubjectHelp(width int, include func(spec subjectSpec) bool) string {
	var out strings.Builder
	for _, spec := range subjectSpecs() {
		if spec.help == "" || !include(spec) {
			continue
		}
		name, indent := spec.name, "\n"+strings.Repeat(" ", width+2)
		if spec.heading != "" {
			name = spec.heading
		}
		if len(name) > width-2 {
			name += indent
		}
		fmt.Fprintf(&out, "  %-*s%s\n", width, name, strings.ReplaceAll(spec.help, "\n", indent))
	}
	return strings.TrimSuffix(out.String(), "\n")
}
