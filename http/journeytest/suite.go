package journeytest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/nodes"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// Suite holds a file of test cases and the journeys under test. It runs one case at a time, and is
// not safe for concurrent use.
type Suite struct {
	file      File
	documents documentStore
	catalog   *catalog.Catalog
	set       *tree.Set
	covered   map[transition]bool // node outcomes that any test case has taken so far
	refused   []tree.RejectedError
	runScript ScriptFunc
	// resolved holds the settings of the latest case, which a comparison runs once for each user.
	resolved map[*Case]*realm.Settings
}

// ScriptFunc runs a script within its resource limits, as effect.ScriptsConfig.Run does.
type ScriptFunc = func(context.Context, *script.Program, *script.Input, script.Host) (script.Result, error)

// New returns a Suite that runs the test cases in f against journeys. Scripts run in this process,
// so a server must use a Runner instead.
func New(f File, journeys tree.Export) (*Suite, error) {
	return newSuite(f, journeys, machine.DefaultLimits().Run)
}

func newSuite(f File, journeys tree.Export, runScript ScriptFunc) (*Suite, error) {
	s := &Suite{file: f, runScript: runScript, covered: map[transition]bool{}, refused: journeys.Rejected, set: (&tree.Set{Realm: f.Realm}).WithExport(journeys)}
	types := nodes.Builtin()
	var err error
	if s.documents, err = newDocumentStore(&f, journeys, types); err != nil {
		return nil, err
	}
	if err := s.documents.addProviders(f.Realm, f.providers); err != nil {
		return nil, err
	}
	s.catalog = catalog.New(s.documents, types, sandboxDeployment(), slog.New(slog.DiscardHandler), startTime)
	s.catalog.SkipsStoringVersions = true
	s.catalog.LookupPlaceholder = f.lookupIn(f.variables, f.secrets)
	return s, nil
}

// Result is the result of one test case. The case passed if Failures is empty.
type Result struct {
	Name    string
	Line    int
	Journey string
	// SignsIn is true if a login that anyone can start has succeeded without an existing session.
	SignsIn  bool
	Failures []string
	// NodePath lists the nodes that the login went through, with their outcomes. Log holds the
	// lines that its scripts logged.
	NodePath, Log []string
	// Unchecked lists the parts of the test case that could not be checked against a remote server.
	Unchecked []string
	Duration  time.Duration
}

// Run runs a test case in this process. Failed expectations are reported in the Result, and an
// error means that the case could not be run.
func (s *Suite) Run(ctx context.Context, c *Case) (Result, error) {
	start := time.Now()
	r := Result{Name: c.Name, Line: c.Line, Journey: c.journey}
	if _, ok := s.set.Trees[c.journey]; !ok {
		r.Failures = []string{s.explainMissingJourney(c.journey)}
		return r, nil
	}
	d, err := newLocalDriver(ctx, s, c)
	if err != nil {
		return r, fmt.Errorf("prepare case %q: %w", c.Name, err)
	}
	_, r.Failures, err = c.run(ctx, d)
	for _, v := range d.visits {
		s.covered[transition{v.Tree, v.Node, string(v.Outcome)}] = true
		r.NodePath = append(r.NodePath, nodeDisplayName(s.set, v.Tree, v.Node)+": "+string(v.Outcome))
	}
	r.SignsIn = d.hasSucceeded && c.signedInUser == "" && !c.forceStart
	r.Log, r.Duration = d.sandbox.logLines(), time.Since(start)
	return r, err
}

// explainMissingJourney returns the failure message for a journey name that is not in the suite.
// The message gives the import errors if there are any, and otherwise lists the available journeys.
func (s *Suite) explainMissingJourney(name string) string {
	var importErrors []string
	for _, r := range s.refused {
		if r.Name == name {
			return r.Error()
		}
		importErrors = append(importErrors, r.Error())
	}
	if len(importErrors) > 0 {
		return fmt.Sprintf("journey %q not found; %s", name, strings.Join(importErrors, "; "))
	}
	return fmt.Sprintf("journey %q not found; the available journeys are %s", name, strings.Join(sortedKeys(s.set.Trees), ", "))
}

// RunRemote runs a test case of f against a server. Failed expectations are reported in the Result,
// and an error means that the server could not be reached.
func RunRemote(ctx context.Context, server *client.Client, f *File, c *Case) (Result, error) {
	start := time.Now()
	r := Result{Name: c.Name, Line: c.Line, Journey: c.journey, Unchecked: c.listUncheckedRemotely()}
	completed, failures, err := c.run(ctx, &remoteDriver{client: server, realm: string(f.Realm), testCase: c})
	if !completed {
		r.Unchecked = append(r.Unchecked, "steps")
	}
	if apiErr, ok := errors.AsType[*client.Error](err); ok {
		failures, err = append(failures, "the server rejected the request: "+apiErr.Error()), nil
	}
	r.Failures, r.Duration = failures, time.Since(start)
	return r, err
}

// listUncheckedRemotely returns the names of the parts of the test case that cannot be checked
// against a server, such as "mails" and "state".
func (c *Case) listUncheckedRemotely() []string {
	var parts []string
	for _, part := range []struct {
		name  string
		there bool
	}{
		{"calls", c.calls != nil},
		{"error", c.wantEnd.result == resultError && c.wantEnd.message != ""},
		{"headers", c.headers != nil},
		{"mails", c.wantEmails != nil},
		{"session", c.wantSession != nil},
		{"settings", c.settings != nil},
		{"state", c.wantState != nil},
		{"stored", c.wantUsers != nil},
	} {
		if part.there {
			parts = append(parts, part.name)
		}
	}
	return parts
}
