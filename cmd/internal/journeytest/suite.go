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
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// Suite is a file of cases and the journeys that they are about. It runs one case at a
// time.
type Suite struct {
	file      File
	documents documents
	catalog   *catalog.Catalog
	set       *tree.Set
	taken     map[exit]bool // by all cases that were run
	refused   []tree.RejectedError
}

// New makes a suite of a file and the journeys that it names.
func New(f File, journeys tree.Export) (*Suite, error) {
	s := &Suite{file: f, taken: map[exit]bool{}, refused: journeys.Rejected, set: (&tree.Set{Realm: f.Realm}).WithExport(journeys)}
	var err error
	if s.documents, err = newDocuments(f.Realm, journeys, nodes.Builtin()); err != nil {
		return nil, err
	}
	if err := s.documents.addProviders(f.Realm, f.providers); err != nil {
		return nil, err
	}
	deployment := realm.DefaultDeployment()
	deployment.PublicOrigin = origin
	s.catalog = catalog.New(s.documents, nodes.Builtin(), deployment, slog.New(slog.DiscardHandler), noon)
	return s, nil
}

// Result is what came of a case. It has passed without Faults.
type Result struct {
	Name   string
	Line   int
	Faults []string
	// Way are the nodes that the journey went through, and Log what its scripts said.
	Way, Log []string
	// Unseen are the parts of the case that a server does not tell.
	Unseen []string
	Took   time.Duration
}

// Run runs a case in this process. An error is no fault of the case: it was not run.
func (s *Suite) Run(ctx context.Context, c *Case) (Result, error) {
	begun := time.Now()
	r := Result{Name: c.Name, Line: c.Line}
	if _, ok := s.set.Trees[c.journey]; !ok {
		r.Faults = []string{s.missing(c.journey)}
		return r, nil
	}
	l, err := newLocal(ctx, s, c)
	if err != nil {
		return r, fmt.Errorf("prepare case %q: %w", c.Name, err)
	}
	_, r.Faults, err = c.play(ctx, l)
	for _, e := range l.way {
		s.taken[e] = true
		r.Way = append(r.Way, title(s.set, e.tree, e.node)+": "+e.outcome)
	}
	r.Log, r.Took = l.world.said(), time.Since(begun)
	return r, err
}

// missing says why there is no journey of a name.
func (s *Suite) missing(name string) string {
	var unread []string
	for _, r := range s.refused {
		if r.Name == name {
			return r.Error()
		}
		unread = append(unread, r.Error())
	}
	if len(unread) > 0 {
		return fmt.Sprintf("journey %q not found; %s", name, strings.Join(unread, "; "))
	}
	return fmt.Sprintf("journey %q not found; the available journeys are %s", name, strings.Join(sorted(s.set.Trees), ", "))
}

// At runs a case of a file at a server. An error is no fault of the case: the server
// cannot be reached.
func At(ctx context.Context, server *client.Client, f *File, c *Case) (Result, error) {
	begun := time.Now()
	r := Result{Name: c.Name, Line: c.Line, Unseen: c.unseen()}
	over, faults, err := c.play(ctx, &remote{client: server, realm: string(f.Realm), kase: c})
	if !over {
		r.Unseen = append(r.Unseen, "steps")
	}
	if refused, ok := errors.AsType[*client.Error](err); ok {
		faults, err = append(faults, "the server rejected the request: "+refused.Error()), nil
	}
	r.Faults, r.Took = faults, time.Since(begun)
	return r, err
}

// unseen are the parts of the case that no server tells.
func (c *Case) unseen() []string {
	var all []string
	for _, part := range []struct {
		name  string
		there bool
	}{
		{"calls", c.calls != nil},
		{"error", c.end.how == broken && c.end.message != ""},
		{"headers", c.headers != nil},
		{"mails", c.mails != nil},
		{"session", c.session != nil},
		{"state", c.state != nil},
		{"stored", c.stored != nil},
	} {
		if part.there {
			all = append(all, part.name)
		}
	}
	return all
}
