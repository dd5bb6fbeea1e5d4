// Package journeys publishes, previews, rolls back and deletes whole journeys, and decides whether such a change
// locks administrators out.
package journeys

import (
	"context"
	"log/slog"

	"sojourn/actors/catalog"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Service changes the journeys of one realm on behalf of one caller.
type Service struct {
	Config       *config.Service
	Realm        realm.Name
	Log          *slog.Logger
	ReadSettings func(realm.Name) (*realm.Settings, error)
	// ListUsers returns the first users of a realm whose names follow after.
	ListUsers func(ctx context.Context, r realm.Name, after string, limit int) ([]identity.Identity, error)
	// Derived returns the journeys that the realm has without storing them.
	Derived func(realm.SignIn) catalog.Derived
	// CheckScripts logs and returns the errors in scripts, which do not prevent storing them.
	CheckScripts func(log *slog.Logger, scripts ...tree.Script) (warnings []string, err error)

	// CallerIsMember is true if the caller is a user of the realm, who has signed in with SessionJourneys.
	CallerIsMember  bool
	SessionJourneys []string
	// RequireRecentLogin returns an error unless the caller may store documents that decide who logs in.
	RequireRecentLogin func() error
	// SetAuthor records in a script that the caller has changed it.
	SetAuthor func(s *tree.Script, previous tree.Script)
}

// Options specifies how a whole journey is stored. See client.JourneyOptions.
type Options struct {
	// Precondition refers to the revision of the whole journey.
	Precondition                     realm.Precondition
	Note, DiscardDraft               string
	Force, Prune, KeepAccess, DryRun bool
}

// Result describes a change. Objects and Unchanged are set only by Preview.
type Result struct {
	changelog.Preview

	Created  bool
	Revision string
}

// InvalidError refuses a journey or its note. More is the number of further errors.
type InvalidError struct {
	Reason string
	More   int
}

func (e *InvalidError) Error() string { return e.Reason }

// LockoutError refuses a change with Options.KeepAccess that is certain to lock administrators out.
type LockoutError struct{ Problem string }

func (e *LockoutError) Error() string { return e.Problem }

// Publish stores a journey with its nodes, scripts, email templates and identity providers. Inner journeys must be
// published separately. It returns realm.ErrConflict if the precondition does not hold.
func (s *Service) Publish(ctx context.Context, j tree.Journey, o Options) (Result, error) {
	return s.apply(ctx, j.Tree.Name, o, func(c *change) error { return c.publish(ctx, j) })
}

// Preview returns the effect that Publish would have. It also checks the stored scripts that the journey uses.
func (s *Service) Preview(ctx context.Context, j tree.Journey, o Options) (Result, error) {
	o.DryRun = true
	var revision string
	result, err := s.apply(ctx, j.Tree.Name, o, func(c *change) error {
		if err := c.publish(ctx, j); err != nil {
			return err
		}
		var stored []tree.Script
		for _, id := range j.ScriptIDs() {
			if _, isImported := j.Scripts[id]; !isImported && c.history.Script(id).Text != "" {
				stored = append(stored, c.history.Script(id))
			}
		}
		_, revision = c.history.Journey(c.name)
		c.result.Objects = c.history.ListChangedObjects(c.name, c.writes)
		return c.checkScripts(stored)
	})
	result.Unchanged = result.Revision == revision
	return result, err
}

// RollBack publishes the content of an earlier version as a new version.
func (s *Service) RollBack(ctx context.Context, name string, version int, o Options) (Result, error) {
	if err := s.Config.Writable(realm.KindTree); err != nil {
		return Result{}, err
	}
	return s.apply(ctx, name, o, func(c *change) error {
		j, warnings, err := c.history.Restore(name, version)
		if err != nil {
			return err
		}
		for id, script := range j.Scripts {
			s.SetAuthor(&script, c.history.Script(id))
			j.Scripts[id] = script
		}
		c.restoredFrom = version
		c.result.Warnings = warnings
		return c.publish(ctx, j)
	})
}

// Delete deletes a journey and the nodes that no other journey uses. A dry run only reports how that would affect
// administrators.
func (s *Service) Delete(ctx context.Context, name string, o Options) (Result, error) {
	return s.apply(ctx, name, o, func(c *change) error {
		if _, revision := c.history.Journey(name); revision == "" {
			return realm.ErrNoDocument
		}
		c.remove(realm.KindTree, name)
		if o.DryRun {
			return c.checkLockout(ctx)
		}
		c.deleteUnusedNodes()
		return nil
	})
}

// CheckLockout returns how the writes that tx has so far affect the realm's administrators, given its new settings.
func (s *Service) CheckLockout(ctx context.Context, tx *config.Tx, settings *realm.Settings, keepAccess bool) (changelog.Lockout, error) {
	c := change{Service: s, options: Options{KeepAccess: keepAccess}, settings: settings}
	for _, w := range tx.Writes() {
		c.writes = append(c.writes, w.DocumentWrite())
	}
	err := tx.ReadJourneys(ctx, s.Realm, func(h *journeyhistory.History) error {
		c.history = h
		return c.checkLockout(ctx)
	})
	return c.result.Lockout, err
}

// apply commits the writes that prepare adds to a change of the named journey, unless o asks for a dry run. prepare
// runs inside the transaction, so it runs again if another change of the realm commits first.
func (s *Service) apply(ctx context.Context, name string, o Options, prepare func(*change) error) (_ Result, err error) {
	log := s.Log
	if o.DryRun {
		log = slog.New(slog.DiscardHandler)
	}
	var c change
	run := func(tx *config.Tx) error {
		if err := tx.ReadJourneys(ctx, s.Realm, func(h *journeyhistory.History) error {
			settings, err := s.ReadSettings(s.Realm)
			if err != nil {
				return err
			}
			c = change{Service: s, name: name, options: o, tx: tx, history: h, settings: settings, log: log}
			return prepare(&c)
		}); err != nil {
			return err
		}
		return tx.Publish(ctx, journeyhistory.Publication{
			Journey: name, Writes: c.writes, Precondition: o.Precondition, Note: o.Note, RestoredFrom: c.restoredFrom, DiscardDraft: o.DiscardDraft,
		})
	}
	var applied config.Result
	if o.DryRun {
		applied, err = s.Config.DryRun(ctx, run)
	} else {
		applied, err = s.Config.Apply(ctx, log, run)
	}
	c.result.Created = applied.Journey.Created
	c.result.Revision = applied.Journey.Revision
	c.result.Version = applied.Journey.Version
	c.result.AffectedJourneys = applied.Journey.Affected
	return c.result, err
}
