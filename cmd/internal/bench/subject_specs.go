package bench

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"sojourn/internal/users/password"
)

// entry is a row of the table of all that can be measured.
type entry struct {
	name string
	// help is what "bench --help" says of it; empty: nothing. heading stands before it in the
	// place of the name.
	help, heading string
	// sets are the runs that measure it without being asked to.
	sets set
	// own subjects need a member of bench's own: users with certain hashes, a journey that
	// never ends, a folder.
	own bool
	// These are described at Subject.
	cpuOf, less, rateOf, p50Of string
	oneThread                  bool
	// behind is set where --stores does not demand that memory leads.
	behind bool
	// make makes it at the members that its name tells.
	make maker
}

type maker func(m *subjectMaker, at *benchTarget, name string) Subject

// set is a run that knows what to measure.
type set uint8

const (
	usual  set = 1 << iota // a member alone
	served                 // a member that was there before
	beside                 // a cluster beside a member
	stores                 // where journeys and sessions are kept
	held                   // a member that keeps many sessions beside one with few
)

// The first part of a name tells where a subject is measured, if not at the member alone.
const (
	clusterPrefix = "cluster-"
	heldPrefix    = "held-"
)

// subjects is that table, in the order in which rounds are interleaved.
func subjects() []entry {
	const hashed, bare, plain = "echo-bcrypt", "argon2", "argon2-crypto"
	validate := func(_ *subjectMaker, at *benchTarget, name string) Subject {
		return Validate(name, at.server, at.user, 1)
	}
	login := func(_ *subjectMaker, at *benchTarget, name string) Subject { return Login(name, at.server, at.user) }
	loginCheap := func(_ *subjectMaker, at *benchTarget, name string) Subject { return Login(name, at.server, at.cheap) }
	loginLight := func(_ *subjectMaker, at *benchTarget, name string) Subject { return Login(name, at.server, at.least) }
	loginDefault := func(_ *subjectMaker, at *benchTarget, name string) Subject { return newDefaultLogin(name, at) }
	step := func(_ *subjectMaker, at *benchTarget, name string) Subject { return Step(name, at.server) }
	stepSingle := func(_ *subjectMaker, at *benchTarget, name string) Subject {
		s := Step(name, at.server)
		s.Concurrency = single()
		return s
	}
	write := func(m *subjectMaker, at *benchTarget, name string) Subject {
		s := ZeroPage(name, at.server, at.least)
		s.Concurrency = m.writers
		return s
	}
	return append([]entry{
		{
			name: "echo", sets: usual | served | beside | stores, help: "the baseline: a request to the echo server",
			make: func(m *subjectMaker, _ *benchTarget, name string) Subject {
				return Echo(name, m.servers.echo[:1], m.body)
			},
		},
		{
			name: "cluster-echo", sets: beside, cpuOf: "echo", help: `echo, sent to three echo servers in turn. Its ratio to echo is
the cost of spreading load over three processes on this
machine, which any cluster has to pay`,
			make: func(m *subjectMaker, _ *benchTarget, name string) Subject { return Echo(name, m.servers.echo, m.body) },
		},
		{
			name: hashed, sets: usual | served | beside, help: `echo plus the verification of a bcrypt hash of cost 4. The
difference from echo is the CPU time of that hash`,
			make: func(m *subjectMaker, _ *benchTarget, name string) Subject {
				return EchoHash(name, m.servers.echo[0], m.body)
			},
		},
		{
			name: "start", sets: usual | served, help: "the first request of a journey, which is then abandoned",
			make: func(_ *subjectMaker, at *benchTarget, _ string) Subject { return Start(at.server) },
		},
		{name: "validate", sets: usual | served | beside, make: validate, help: "sessions?_action=validate"},
		{name: "cluster-validate", sets: beside, cpuOf: "validate", make: validate, help: `validation of one session, sent to all members in turn. Its
CPU time is compared with validate`},
		{
			name: "cluster-validate-one", sets: beside, cpuOf: "validate", help: `validation on one member of the cluster while the others are
idle, as if each member had a separate machine`,
			make: func(_ *subjectMaker, at *benchTarget, name string) Subject {
				one := at.server
				one.Members = one.Members[len(one.Members)-1:]
				s := Validate(name, one, at.user, 1)
				s.PIDs = at.server.PIDs()
				return s
			},
		},
		{
			name: "forward-auth", help: "a forward auth request for a logged-in user",
			make: func(_ *subjectMaker, at *benchTarget, _ string) Subject { return ForwardAuth(at.server, at.user) },
		},
		{
			name: "introspect", own: true, help: "token introspection of an access token",
			make: func(_ *subjectMaker, at *benchTarget, name string) Subject { return introspect(name, at) },
		},
		{
			name: "sign-in", own: true, help: `the two OpenID Connect requests with which an application gets
an ID token for a user who is already logged in`,
			make: func(_ *subjectMaker, at *benchTarget, name string) Subject { return signIn(name, at) },
		},
		{name: "page", help: "the login page", make: func(_ *subjectMaker, at *benchTarget, _ string) Subject { return Page(at.server) }},
		{name: "login", sets: usual | beside, own: true, less: hashed, make: loginCheap, help: `a two-request login with an imported bcrypt hash of cost 4. The
CPU time of the hash (echo-bcrypt minus echo) is subtracted`},
		{name: "cluster-login", sets: beside, cpuOf: "login", less: hashed, make: loginCheap, help: `login with the two requests sent to two members. Its CPU time
is compared with login, after subtracting the hash from both.
The hash dominates both, so a few percent of noise in it
changes the ratio by tenths`},
		{name: "login-light", sets: beside, own: true, make: loginLight, help: `a two-request login with a trivial hash (one round of PBKDF2),
so that nothing has to be subtracted`},
		{name: "cluster-login-light", sets: beside, cpuOf: "login-light", make: loginLight, help: "login-light with the two requests sent to two members"},
		{name: "login-default", sets: usual | beside, own: true, make: loginDefault, help: `a two-request login in the configuration of a new cluster: account
lockout is on, and the journey is the built-in Login. Each worker
has a separate user, with the hash of login-light`},
		{name: "cluster-login-default", sets: beside, cpuOf: "login-default", make: loginDefault, help: "login-default, with the two requests sent to two members"},
		{
			name: "login-zero", sets: usual, own: true, less: hashed, help: "login in a single request, with credentials in headers",
			make: func(_ *subjectMaker, at *benchTarget, name string) Subject {
				return ZeroPage(name, at.server, at.cheap)
			},
		},
		{name: "login-argon2", sets: usual | served, rateOf: bare, oneThread: true, make: login, help: `a two-request login with the default hash. Its rate is compared
with the hash alone on the same cores (subject argon2). The
workers share one thread, to leave the cores to the member`},
		{
			name: "echo-login", rateOf: bare, oneThread: true, help: `two echo requests; the second verifies the default hash and flushes
512 bytes to disk. This is the minimum work of a two-request
login. Its rate is compared with subject argon2`,
			make: func(m *subjectMaker, _ *benchTarget, name string) Subject {
				return EchoLogin(name, m.servers.echo[0], m.body)
			},
		},
		{name: bare, make: hashBy("")},
		{name: "argon2-avx512", rateOf: plain, make: hashBy("avx512")},
		{name: "argon2-avx2", rateOf: plain, make: hashBy("avx2"), heading: "argon2-avx512, argon2-avx2", help: `the hash alone with one SIMD implementation. Its rate is compared
with golang.org/x/crypto (subject argon2-crypto)`},
		{name: plain, make: func(m *subjectMaker, _ *benchTarget, name string) Subject {
			return m.verify(name, password.StandardArgon2{})
		}},
		{name: "step", sets: usual | beside, own: true, make: step, help: `one step in the middle of a journey: submit a name, a choice or a
confirmation, and receive the next page`},
		{name: "cluster-step", sets: beside, cpuOf: "step", make: step, help: `step with each request sent to a different member than the
previous one. Its CPU time is compared with step`},
		{name: "step-single", sets: beside, own: true, make: stepSingle, help: "step with one worker, to measure latency"},
		{name: "cluster-step-single", sets: beside, cpuOf: "step-single", p50Of: "step-single", make: stepSingle, help: `cluster-step with one worker. For this subject, --limit is the
p50 latency in milliseconds that it may add to step-single`},
		{
			name: "fsync", sets: beside, own: true, help: `one writer that appends 512 bytes to a file next to the data
directory and flushes it, regardless of the number of workers`,
			make: func(m *subjectMaker, at *benchTarget, name string) Subject {
				s := Fsync(name, at.folder, os.Getpid())
				s.Concurrency = m.writers
				return s
			},
		},
		{name: "write", sets: beside, own: true, rateOf: "fsync", make: write, help: `login-light in a single request, which is little more than one
session write. Its rate is compared with fsync`},
		{name: "cluster-write", sets: beside, rateOf: "fsync", make: write, help: "write, sent to all members in turn"},
		{name: "held-validate", sets: held, cpuOf: "validate", make: validate},
		{name: "held-login-light", sets: held, cpuOf: "login-light", make: loginLight},
		{name: "held-login-argon2", sets: held, cpuOf: "login-argon2", oneThread: true, make: login},
	}, storeSubjects()...)
}

// find is the row of a name, nil for none.
func find(name string) *entry {
	all := subjects()
	if i := slices.IndexFunc(all, func(e entry) bool { return e.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

// names are those of all subjects, as they are told to somebody who has named none of them.
func names() string {
	var alone, others []string
	for _, e := range subjects() {
		if strings.HasPrefix(e.name, clusterPrefix) || strings.HasPrefix(e.name, heldPrefix) {
			others = append(others, e.name)
		} else {
			alone = append(alone, e.name)
		}
	}
	return strings.Join(append(alone, others...), ", ")
}

// explained is what the help says of the subjects that are meant, with the texts behind a
// column of names.
func explained(width int, meant func(e entry) bool) string {
	var out strings.Builder
	for _, e := range subjects() {
		if e.help == "" || !meant(e) {
			continue
		}
		name, indent := e.name, "\n"+strings.Repeat(" ", width+2)
		if e.heading != "" {
			name = e.heading
		}
		if len(name) > width-2 {
			name += indent
		}
		fmt.Fprintf(&out, "  %-*s%s\n", width, name, strings.ReplaceAll(e.help, "\n", indent))
	}
	return strings.TrimSuffix(out.String(), "\n")
}
