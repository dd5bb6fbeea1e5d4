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

// Journey versions are saved in the replicated store, so that a login can continue with its version
// on any member, even on one that started after the version was replaced.
//
// A version is saved before its first login starts, not when it is replaced. Code that edits
// journeys therefore need not consider logins in progress, and concurrent edits cannot lose an
// intermediate version.

// ensureVersionStored makes sure that the current version of a tree is in the store and has no
// expiry time. No login may start on the version before this succeeds. Each version costs one read
// per member and one write per cluster.
func (c *Catalog) ensureVersionStored(ctx context.Context, t *compiledTree) error {
	p := t.plan
	if p.stored.Load() || c.SkipsStoringVersions {
		return nil
	}
	select {
	case p.storeLock <- struct{}{}:
		defer func() { <-p.storeLock }()
	case <-ctx.Done():
		return unavailable.FromContextError(context.Cause(ctx))
	}
	if p.stored.Load() {
		return nil
	}
	if err := c.storeVersion(ctx, t); err != nil {
		return unavailable.FromContextError(fmt.Errorf("store version %s of journey %q: %w", p.Version, p.Name, err))
	}
	p.stored.Store(true)
	return nil
}

// Retry policy for writing a journey version after a conflict with another member. Creating a
// version needs no retry, because a conflict means that the version exists.
const (
	maxStoreAttempts = 5
	storeRetryDelay  = 10 * time.Millisecond
)

// storeVersion saves the tree's current version in the store, or clears its expiry time if it is
// already there. A version that is too large for a document is logged and not saved.
func (c *Catalog) storeVersion(ctx context.Context, t *compiledTree) error {
	p := t.plan
	for range maxStoreAttempts {
		existing, err := c.documents.Document(ctx, realm.KindVersion, p.Realm, p.Version.String())
		exists := err == nil
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return err
		}
		var v storedVersion
		if exists {
			if v, err = decodeStoredVersion(existing); err != nil {
				c.logger.Warn("cannot read a stored journey version: leaving it unchanged", "realm", p.Realm, "tree", p.Name, "err", err)
				return nil
			}
			if v.Until.IsZero() {
				return nil
			}
			v.Replaced, v.Until = time.Time{}, time.Time{} // the version is current again, so it must not expire
		} else {
			if v, err = newStoredVersion(t.set, p.Name, c.now()); err != nil {
				return err
			}
			if _, err := v.compile(p.Realm, p.Version.String(), c.types); err != nil {
				return err
			}
		}
		switch _, err = c.putVersion(ctx, p.Realm, p.Version.String(), v, existing.Rev); {
		case errors.Is(err, errVersionTooLarge):
			c.logger.Warn("journey is too large to retain its old version: after a change, logins in progress restart on members that have not run it",
				"realm", p.Realm, "tree", p.Name, "limit", realm.MaxDocumentBytes)
			return nil
		case errors.Is(err, realm.ErrConflict) && !exists:
			return nil // another member has just stored the same version
		case errors.Is(err, realm.ErrConflict):
			select {
			case <-time.After(storeRetryDelay):
			case <-ctx.Done():
			}
			continue
		case err == nil && !exists:
			c.countStoredVersion()
		}
		return err
	}
	return &unavailable.Error{Reason: "several members are updating the same journey version", RetryAfter: time.Second}
}

// errVersionTooLarge means that a journey version does not fit in one document.
var errVersionTooLarge = errors.New("exceeds the maximum document size")

// putVersion writes a journey version with a compare-and-set on the revision rev, and returns the
// new revision. An empty rev creates the version.
func (c *Catalog) putVersion(ctx context.Context, r realm.Name, id string, v storedVersion, rev string) (string, error) {
	body, err := json.Marshal(v)
	if err != nil {
		return "", err
	}
	if len(body) > realm.MaxDocumentBytes {
		return "", errVersionTooLarge
	}
	d := realm.Document{Kind: realm.KindVersion, Realm: r, ID: id, Body: body}
	stored, _, err := c.documents.PutDocument(ctx, d, realm.Precondition{IfMatch: rev, IfNoneMatch: rev == ""})
	return stored.Rev, err
}

// loadVersion reads a journey version from the store and compiles it. It returns journey.ErrGone if
// the version is missing or unusable.
func (c *Catalog) loadVersion(ctx context.Context, r realm.Name, name string, version journey.Version) (*Plan, error) {
	d, err := c.documents.Document(ctx, realm.KindVersion, r, version.String())
	if errors.Is(err, realm.ErrNoDocument) {
		return nil, journey.ErrGone
	}
	if err != nil {
		return nil, err
	}
	v, err := decodeStoredVersion(d)
	if err == nil && v.Tree != name {
		err = fmt.Errorf("the version belongs to journey %q", v.Tree)
	}
	var compiled *journey.Plan
	if err == nil {
		compiled, err = v.compile(r, d.ID, c.types)
	}
	if err != nil {
		c.logger.Error("cannot run a stored journey version", "realm", r, "tree", name, "version", version, "err", err)
		return nil, journey.ErrGone
	}
	return newPlan(compiled), nil
}

// retentionMargin extends the retention of an old journey version. It covers clock skew, and logins
// that a member starts before it learns of the change.
const retentionMargin = 5 * time.Minute

// versionRetention returns how long a replaced journey version must be retained: the maximum
// duration of a login on it, plus retentionMargin.
func versionRetention(settings *realm.Settings, p *journey.Plan) time.Duration {
	return p.LongestTimeout(settings) + retentionMargin
}

// storedVersion is the body of a realm.KindVersion document, which holds the trees and nodes of one
// journey version. The document's ID is the version hash, so readers can verify the content. An
// example, with the definitions omitted:
//
//	{"format":1,"tree":"Login","since":"2026-11-22T04:00:00Z",
//	 "replaced":"2026-11-22T05:00:00Z","until":"2026-11-22T05:10:00Z",
//	 "trees":{"Login":{...}},"nodes":{"<uuid>":{...}}}
type storedVersion struct {
	Format int    `json:"format"`
	Tree   string `json:"tree"`
	// Since is when this snapshot of the journey first became the version that new logins use.
	Since time.Time `json:"since"`
	// Replaced is when a member noticed that a newer version of the journey has superseded this
	// one. Until is when this version may be deleted. Both are zero while new logins still use it.
	Replaced time.Time `json:"replaced,omitzero"`
	Until    time.Time `json:"until,omitzero"`

	Trees map[string]json.RawMessage      `json:"trees"`
	Nodes map[tree.NodeID]json.RawMessage `json:"nodes"`
}

const storedVersionFormat = 1

// newStoredVersion encodes the named tree, with all nodes and inner trees that it can reach, for
// saving in the store.
func newStoredVersion(set *tree.Set, name string, now time.Time) (storedVersion, error) {
	v := storedVersion{
		Format: storedVersionFormat, Tree: name, Since: now.UTC(),
		Trees: map[string]json.RawMessage{}, Nodes: map[tree.NodeID]json.RawMessage{},
	}
	reachable, _ := set.Dependencies(name)
	for _, name := range reachable.Trees {
		t, ok := set.Trees[name]
		if !ok {
			continue
		}
		raw, err := t.Encode()
		if err != nil {
			return storedVersion{}, err
		}
		v.Trees[name] = raw
	}
	for _, id := range reachable.Nodes {
		config, ok := set.Nodes[id]
		if !ok {
			continue
		}
		raw, err := tree.EncodeNode(config, config.Title)
		if err != nil {
			return storedVersion{}, err
		}
		v.Nodes[id] = raw
	}
	return v, nil
}

func decodeStoredVersion(d realm.Document) (storedVersion, error) {
	var v storedVersion
	if err := json.Unmarshal(d.Body, &v); err != nil {
		return storedVersion{}, fmt.Errorf("journey version %.40q: %w", d.ID, err)
	}
	if v.Format != storedVersionFormat {
		return storedVersion{}, fmt.Errorf("journey version %.40q has format %d, which this release does not support", d.ID, v.Format)
	}
	return v, nil
}

// compile turns the stored definitions of a journey into a form that can run. A version is the hash
// of the definitions, so compile fails if they do not hash to the given version.
func (v storedVersion) compile(r realm.Name, version string, types *node.Registry) (*journey.Plan, error) {
	set := &tree.Set{Realm: r, Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	for name, raw := range v.Trees {
		t, err := tree.DecodeTree(name, raw)
		if err != nil {
			return nil, fmt.Errorf("journey %q: %w", name, err)
		}
		set.Trees[name] = t
	}
	for id, raw := range v.Nodes {
		config, err := tree.DecodeNode(raw)
		if err != nil {
			return nil, fmt.Errorf("node %s: %w", id, err)
		}
		config.ID = id
		set.Nodes[id] = config
	}
	if actual := set.Version(v.Tree); actual.String() != version {
		return nil, fmt.Errorf("the stored definitions hash to version %s", actual)
	}
	return journey.Compile(set, v.Tree, types)
}
