package journeys

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// change collects the writes that change one journey, and what the caller must know about them.
type change struct {
	*Service

	name     string
	options  Options
	tx       *config.Tx
	settings *realm.Settings
	history  *journeyhistory.History
	log      *slog.Logger // discards the messages of a dry run

	writes       []realm.DocumentWrite
	restoredFrom int
	result       Result
}

func (c *change) warnf(format string, args ...any) {
	c.result.Warnings = append(c.result.Warnings, fmt.Sprintf(format, args...))
}

func (c *change) remove(kind realm.DocumentKind, id string) {
	c.writes = append(c.writes, realm.DocumentWrite{Document: realm.Document{Kind: kind, Realm: c.Realm, ID: id}, Delete: true})
}

// publish validates j, and adds the writes that store it.
func (c *change) publish(ctx context.Context, j tree.Journey) error {
	if err := c.validate(j); err != nil {
		return err
	}
	if err := c.checkScripts(slices.Collect(maps.Values(j.AllScripts()))); err != nil {
		return err
	}
	if err := c.addWrites(ctx, j); err != nil {
		return err
	}
	if stored, _ := c.history.Journey(c.name); c.settings.MFA.Mode == realm.MFABuiltIn && stored.Tree != nil && stored.Tree.BuiltIn() && !j.Tree.BuiltIn() {
		c.warnf("the journey stops being a built-in journey, so it asks users for their second factor only if it has a node for that")
	}
	if _, err := c.tx.Document(ctx, realm.KindAuthChain, c.Realm, c.name); err == nil {
		c.warnf("the authentication chain of the same name does not run while this journey exists")
	} else if !errors.Is(err, realm.ErrNoDocument) {
		return err
	}
	if c.options.Prune {
		c.deleteUnusedNodes()
	}
	if err := c.checkLockout(ctx); err != nil || c.options.DryRun {
		return err
	}
	return c.RequireRecentLogin()
}

// validate returns the first error in the note or in j. A missing or disabled inner journey is not an error.
func (c *change) validate(j tree.Journey) error {
	if utf8.RuneCountInString(c.options.Note) > journeyhistory.MaxNoteLength {
		return &InvalidError{Reason: fmt.Sprintf("The note is too long: use at most %d characters", journeyhistory.MaxNoteLength)}
	}
	if c.options.Force {
		return nil
	}
	report := tree.ValidateImport(&tree.Set{Realm: c.Realm}, tree.Export{Journeys: []tree.Journey{j}}, c.Config.NodeTypes)[0].Report
	report = slices.DeleteFunc(report, func(p tree.Problem) bool {
		return p.Severity != tree.Error || p.Kind == tree.KindMissingInner || p.Kind == tree.KindDisabledInner
	})
	if len(report) == 0 {
		return nil
	}
	return &InvalidError{Reason: report[0].Error(), More: len(report) - 1}
}

func (c *change) checkScripts(scripts []tree.Script) error {
	warnings, err := c.CheckScripts(c.log, scripts...)
	c.result.Warnings = append(c.result.Warnings, warnings...)
	return err
}

// addWrites adds writes for the documents of j, and for the identity providers that j needs and the realm
// lacks. If an imported node omits a secret, the stored secret is retained, so that importing an export without
// secrets does not erase them.
func (c *change) addWrites(ctx context.Context, j tree.Journey) error {
	documents, err := j.Documents(c.Realm, c.Config.NodeTypes)
	if err != nil {
		return &InvalidError{Reason: err.Error()}
	}
	providers, err := c.missingProviders(ctx, j)
	if err != nil {
		return err
	}
	names := journeyhistory.NodeNames(j)
	for _, d := range slices.Concat(providers, documents) {
		if d.Kind == realm.KindNode {
			stored, err := c.tx.Document(ctx, d.Kind, d.Realm, d.ID)
			if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return err
			}
			var dropped []string
			if d.Body, dropped, err = c.Config.NodeTypes.KeepDocumentSecrets(d.Body, stored.Body); err != nil {
				return err
			}
			for _, secret := range dropped {
				c.log.Warn("removed a stored secret from a node: set it again if the node needs it", "reason", node.DroppedSecretReason, "node", d.ID, "attributes", secret)
				c.warnf("node %q loses its secret %s, because %s", names[tree.NodeID(d.ID)], secret, node.DroppedSecretReason)
			}
		}
		c.writes = append(c.writes, realm.DocumentWrite{Document: d})
	}
	return nil
}

// missingProviders returns the identity providers of j that the realm does not have yet. Existing providers are
// never overwritten, so that a journey from a test environment cannot redirect users to a test provider.
func (c *change) missingProviders(ctx context.Context, j tree.Journey) ([]realm.Document, error) {
	if len(j.Providers) == 0 {
		return nil, nil
	}
	existing, err := c.tx.Documents(ctx, realm.KindIdentityProvider, c.Realm)
	missing := slices.DeleteFunc(j.ProviderDocuments(c.Realm), func(d realm.Document) bool {
		return slices.ContainsFunc(existing, func(other realm.Document) bool { return other.ID == d.ID })
	})
	if err == nil && len(missing) > 0 {
		err = c.RequireRecentLogin()
	}
	return missing, err
}

// deleteUnusedNodes adds the deletion of the nodes that the change removes from its journey, unless another journey
// uses them. Logins in progress are not affected, because they run on a stored copy of their version.
func (c *change) deleteUnusedNodes() {
	stored, _ := c.history.Journey(c.name)
	for _, id := range c.history.ListUnusedNodes(c.name, c.writes) {
		c.remove(realm.KindNode, string(id))
		if _, secrets := c.Config.NodeTypes.OmitSecrets(stored.Nodes[id]); len(secrets) > 0 {
			c.warnf("node %q is deleted with its secret %s, which a rollback cannot restore", journeyhistory.NodeNames(stored)[id], strings.Join(secrets, ", "))
		}
	}
}

// checkLockout adds to the result how the change affects administrators, and applies Options.KeepAccess.
func (c *change) checkLockout(ctx context.Context) (err error) {
	rule := LockoutRule{Settings: c.settings, SessionJourneys: c.SessionJourneys, Types: c.Config.NodeTypes}
	before, after, changed := c.history.SimulateWrites(c.Derived(c.settings.SignIn), rule.SignInJourneys(), c.writes)
	if len(changed) == 0 || !c.CallerIsMember && !c.mayHaveAdministrators(ctx) {
		return nil
	}
	c.result.Lockout = rule.Check(before, after, changed)
	if c.options.KeepAccess && c.result.Lockout.Certain {
		return &LockoutError{Problem: c.result.Lockout.Problems[0]}
	}
	c.result.Lockout.UndoVersion, err = c.history.CurrentVersion(c.name)
	return err
}

// mayHaveAdministrators reports whether the realm has administrators of its own. It assumes so if groups grant
// the role, or if the users are too many or cannot be read.
func (c *change) mayHaveAdministrators(ctx context.Context) bool {
	const maxUsers = 1000
	if len(c.settings.Roles.Administrators) > 0 {
		return true
	}
	users, err := c.ListUsers(ctx, c.Realm, "", maxUsers+1)
	return err != nil || len(users) > maxUsers || slices.ContainsFunc(users, identity.Identity.IsAdmin)
}
