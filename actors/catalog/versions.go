package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Versions of trees are kept in the replicated store, so that a journey goes on
// with the version that it began with wherever it is taken over, also at a member
// that was started after that version was replaced. A version is stored before
// the first journey begins on it: then nobody who changes a definition, by
// whatever way, has to think of those who run on it, and two who change
// definitions at once cannot lose a version that stood between their writes.

// pin makes sure that the current version of a tree is in the store and will stay
// there. It costs one look into the store for each member and version, and one
// write for the cluster and version. Without it no journey begins.
func (c *Catalog) pin(ctx context.Context, t *compiledTree) error {
	p := t.plan
	if p.pinned.Load() {
		return nil
	}
	select {
	case p.pinning <- struct{}{}:
		defer func() { <-p.pinning }()
	case <-ctx.Done():
		return unavailable.FromContextError(context.Cause(ctx))
	}
	if p.pinned.Load() {
		return nil
	}
	if err := c.store(ctx, t); err != nil {
		return unavailable.FromContextError(fmt.Errorf("store version %s of journey %q: %w", p.Version, p.Name, err))
	}
	p.pinned.Store(true)
	return nil
}

// How often a write is tried again that another member was faster with, and after
// what pause. A version that is being created is there when that fails.
const (
	pinTries = 5
	pinPause = 10 * time.Millisecond
)

func (c *Catalog) store(ctx context.Context, t *compiledTree) error {
	p := t.plan
	for range pinTries {
		was, err := c.documents.Document(ctx, realm.KindVersion, p.Realm, p.Version.String())
		there := err == nil
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return err
		}
		var a archived
		if there {
			if a, err = decodeArchived(was); err != nil {
				c.logger.Warn("cannot read a stored journey version: leaving it unchanged", "realm", p.Realm, "tree", p.Name, "err", err)
				return nil
			}
			if a.Until.IsZero() {
				return nil
			}
			a.Replaced, a.Until = time.Time{}, time.Time{} // it is current again
		} else {
			if a, err = archive(t.set, p.Name, c.now()); err != nil {
				return err
			}
			if _, err := a.compile(p.Realm, p.Version.String(), c.types); err != nil {
				return err
			}
		}
		switch _, err = c.write(ctx, p.Realm, p.Version.String(), a, was.Rev); {
		case errors.Is(err, errTooLong):
			c.logger.Warn("journey is too large to retain its old version: after a change, logins in progress restart on members that have not run it",
				"realm", p.Realm, "tree", p.Name, "limit", realm.MaxDocumentBytes)
			return nil
		case errors.Is(err, realm.ErrConflict) && !there:
			return nil // another member has stored it just now
		case errors.Is(err, realm.ErrConflict):
			select {
			case <-time.After(pinPause):
			case <-ctx.Done():
			}
			continue
		case err == nil && !there:
			c.grown()
		}
		return err
	}
	return &unavailable.Error{Reason: "several members are updating the same journey version", RetryAfter: time.Second}
}

// errTooLong says that a version does not fit into a document.
var errTooLong = errors.New("exceeds the maximum document size")

// write stores a version in place of the one with the revision rev, or where
// there is none, and returns its revision.
func (c *Catalog) write(ctx context.Context, r realm.Name, id string, a archived, rev string) (string, error) {
	body, err := json.Marshal(a)
	if err != nil {
		return "", err
	}
	if len(body) > realm.MaxDocumentBytes {
		return "", errTooLong
	}
	d := realm.Document{Kind: realm.KindVersion, Realm: r, ID: id, Body: body}
	stored, _, err := c.documents.PutDocument(ctx, d, realm.Precondition{IfMatch: rev, IfNoneMatch: rev == ""})
	return stored.Rev, err
}

// recall makes a plan of a stored version: journey.ErrGone when there is none.
func (c *Catalog) recall(ctx context.Context, r realm.Name, name string, version journey.Version) (*Plan, error) {
	d, err := c.documents.Document(ctx, realm.KindVersion, r, version.String())
	if errors.Is(err, realm.ErrNoDocument) {
		return nil, journey.ErrGone
	}
	if err != nil {
		return nil, err
	}
	a, err := decodeArchived(d)
	if err == nil && a.Tree != name {
		err = fmt.Errorf("the version belongs to journey %q", a.Tree)
	}
	var compiled *journey.Plan
	if err == nil {
		compiled, err = a.compile(r, d.ID, c.types)
	}
	if err != nil {
		c.logger.Error("cannot run a stored journey version", "realm", r, "tree", name, "version", version, "err", err)
		return nil, journey.ErrGone
	}
	return newPlan(compiled), nil
}

// lingering is added to the time for which a version is kept, for clocks that
// differ and for a member that begins a last journey before it has heard.
const lingering = 5 * time.Minute

// lasting is how long a journey on a plan may last.
func lasting(settings *realm.Settings, p *journey.Plan) time.Duration {
	return p.LongestTimeout(settings.JourneyMaxDuration) + lingering
}

// archived is the body of a document of realm.KindVersion: the definitions that
// make one version of a tree. The document's id is the version, so that whoever
// reads it can tell that it is whole. An example, but for its definitions:
//
//	{"format":1,"tree":"Login","since":"2026-11-22T04:00:00Z",
//	 "replaced":"2026-11-22T05:00:00Z","until":"2026-11-22T05:10:00Z",
//	 "trees":{"Login":{...}},"nodes":{"<uuid>":{...}}}
type archived struct {
	Format int    `json:"format"`
	Tree   string `json:"tree"`
	// Since is when the version was current first.
	Since time.Time `json:"since"`
	// Replaced is when it was found not to be current any more, Until when the
	// last journey on it has ended. Both are zero while it is current.
	Replaced time.Time `json:"replaced,omitzero"`
	Until    time.Time `json:"until,omitzero"`

	Trees map[string]json.RawMessage      `json:"trees"`
	Nodes map[tree.NodeID]json.RawMessage `json:"nodes"`
}

const archiveFormat = 1

// archive gathers what a plan is made of.
func archive(set *tree.Set, name string, now time.Time) (archived, error) {
	a := archived{
		Format: archiveFormat, Tree: name, Since: now.UTC(),
		Trees: map[string]json.RawMessage{}, Nodes: map[tree.NodeID]json.RawMessage{},
	}
	reach, _ := set.Dependencies(name)
	for _, name := range reach.Trees {
		t, ok := set.Trees[name]
		if !ok {
			continue
		}
		raw, err := t.Encode()
		if err != nil {
			return archived{}, err
		}
		a.Trees[name] = raw
	}
	for _, id := range reach.Nodes {
		config, ok := set.Nodes[id]
		if !ok {
			continue
		}
		raw, err := tree.EncodeNode(config, config.Title)
		if err != nil {
			return archived{}, err
		}
		a.Nodes[id] = raw
	}
	return a, nil
}

func decodeArchived(d realm.Document) (archived, error) {
	var a archived
	if err := json.Unmarshal(d.Body, &a); err != nil {
		return archived{}, fmt.Errorf("journey version %.40q: %w", d.ID, err)
	}
	if a.Format != archiveFormat {
		return archived{}, fmt.Errorf("journey version %.40q has format %d, which this release does not support", d.ID, a.Format)
	}
	return a, nil
}

// compile makes the plan again. It fails when the definitions are not those of
// the version.
func (a archived) compile(r realm.Name, version string, types *node.Registry) (*journey.Plan, error) {
	set := &tree.Set{Realm: r, Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	for name, raw := range a.Trees {
		t, err := tree.DecodeTree(name, raw)
		if err != nil {
			return nil, fmt.Errorf("journey %q: %w", name, err)
		}
		set.Trees[name] = t
	}
	for id, raw := range a.Nodes {
		config, err := tree.DecodeNode(raw)
		if err != nil {
			return nil, fmt.Errorf("node %s: %w", id, err)
		}
		config.ID = id
		set.Nodes[id] = config
	}
	if is := set.Version(a.Tree); is.String() != version {
		return nil, fmt.Errorf("the stored definitions hash to version %s", is)
	}
	return journey.Compile(set, a.Tree, types)
}
