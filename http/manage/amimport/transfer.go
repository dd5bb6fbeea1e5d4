package amimport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/manage/migration"
	"sojourn/internal/realm"
)

// transfer sends a plan to the server.
type transfer struct {
	*plan

	client      *client.Client
	triesLogin  bool
	keepsAccess bool
	// currentLogin is the realm's default journey before the import, or "" if it has none that may work.
	currentLogin string
	// didLoginWork is true if that admits a test user who has only a password.
	didLoginWork bool
	// hasKeptLogin is true if it remains the default, although the export names another.
	hasKeptLogin bool
}

// run repeats the dry run without what the server refuses, and then stores the rest. Each round that fails blocks a
// unit or withdraws a value, so it ends. The result is nil if the whole realm is blocked.
func (t *transfer) run(ctx context.Context) (login *changelog.LoginTrial, _ error) {
	for {
		selected := t.settle()
		documents, owners := t.documents(selected)
		outcome, err := t.send(ctx, documents, true)
		if i := slices.IndexFunc(outcome.Warnings, isAboutRealm); i >= 0 && t.withdrawAliases(outcome.Warnings[i].Message) {
			continue
		}
		lockout := "" // why the change could lock administrators out
		if len(outcome.Logins) > 0 {
			login = &outcome.Logins[0]
			if t.keepLogin(*login) {
				continue
			}
			if t.locksOut(*login) && (t.didLoginWork || t.changesLogin(outcome, owners)) {
				lockout = fmt.Sprintf("administrators might be unable to sign in with %q: %s", login.Journey, login.Reason)
			}
		}
		if err == nil && lockout == "" && !t.DryRun && len(outcome.Changes) > 0 {
			outcome, err = t.send(ctx, documents, false)
		}
		failure, _ := errors.AsType[*client.Error](err)
		if failure != nil && failure.Status == http.StatusUnprocessableEntity && len(outcome.Refused) == 0 {
			lockout = failure.Message
		}
		switch {
		case lockout != "" && t.avoidLockout(lockout, owners), t.handleRefusals(outcome.Refused, owners):
		case lockout != "":
			t.blockAll(selected, lockout, nextRealm)
			return nil, nil //nolint:nilnil // see above
		case err == nil:
			t.record(selected, owners, outcome)
			t.warnAboutNewLogin(login)
			return login, nil
		case failure == nil:
			return nil, err
		case failure.Status == http.StatusForbidden && t.withdrawAliases(failure.Message):
		case failure.Status == http.StatusRequestEntityTooLarge:
			t.blockOversized(selected, documents, failure)
			return nil, nil //nolint:nilnil // see above
		case slices.Contains([]int{http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity}, failure.Status):
			t.blockAll(selected, explainFailure(failure, outcome.Refused), nextRealm)
			return nil, nil //nolint:nilnil // see above
		default:
			return nil, err
		}
	}
}

func explainFailure(failure *client.Error, refused []changelog.Remark) string {
	if len(refused) > 0 {
		return fmt.Sprintf("%s %s: %s", refused[0].Kind, refused[0].ID, refused[0].Message)
	}
	return failure.Message
}

// send addresses the top-level realm only if that is needed, so that a realm's own administrator can import.
func (t *transfer) send(ctx context.Context, documents []changelog.Document, isDryRun bool) (changelog.Outcome, error) {
	to := t.target
	if u := t.byKey[t.realmKey()]; u != nil && (u.body != nil || !t.isStored(u.key)) {
		to = realm.Root
	}
	desired := changelog.Configuration{Documents: documents}
	if t.triesLogin {
		desired.Realms = []string{string(t.target)}
	}
	return t.client.ApplyConfiguration(ctx, string(to), desired, client.ApplyOptions{DryRun: isDryRun, KeepAccess: t.keepsAccess, TryLogins: isDryRun && t.triesLogin})
}

func (t *transfer) realmKey() key { return key{kind: realm.KindRealm, id: string(t.target)} }

func isAboutRealm(r changelog.Remark) bool { return r.Kind == string(realm.KindRealm) }

// handleRefusals blocks the units of refused documents, and reports whether there was one.
func (t *transfer) handleRefusals(refused []changelog.Remark, owners map[key][]*unit) (isHandled bool) {
	if i := slices.IndexFunc(refused, isAboutRealm); i >= 0 {
		return t.withdrawAliases(refused[i].Message) // the other refusals follow from this one
	}
	for _, r := range refused {
		for _, u := range t.ownersOf(r.Address, owners) {
			switch {
			case u.kind == realm.KindAuthChain && slices.ContainsFunc(u.needs, func(module *unit) bool { return module.isRefused }):
				u.block("one of its modules is blocked", nextDepends)
			case r.Kind == string(realm.KindNode):
				t.refuse(u, "node "+r.ID+": "+r.Message)
			default:
				t.refuse(u, r.Message)
			}
			isHandled = true
		}
	}
	return isHandled
}

// ownersOf returns the units of a document. The journey of a chain belongs to that chain.
func (t *transfer) ownersOf(a changelog.Address, owners map[key][]*unit) []*unit {
	if found := owners[keyOf(a)]; len(found) > 0 || a.Kind != string(realm.KindTree) {
		return found
	}
	return owners[key{kind: realm.KindAuthChain, id: a.ID}]
}

// withdrawAliases imports the realm without new aliases, and reports whether it had any.
func (t *transfer) withdrawAliases(reason string) bool {
	u := t.byKey[t.realmKey()]
	if u == nil || u.body == nil {
		return false
	}
	u.body = nil
	u.addTask("aliases of realm", reason, "Correct them in the export, or set them at /json/global-config/realms as an administrator of the top-level realm.")
	return true
}

// blockAll reports one blocker for the realm, instead of one for each of its objects.
func (t *transfer) blockAll(selected []*unit, reason, next string) {
	t.report(migration.Item{Kind: "realm", Name: string(t.target), Status: migration.Blocked, Reason: "nothing was changed: " + reason, Next: next})
	for _, u := range selected {
		u.skip("the realm is blocked")
	}
}

// blockOversized blocks a realm whose request is too large. The server's message has its limit.
func (t *transfer) blockOversized(selected []*unit, documents []changelog.Document, failure *client.Error) {
	body, _ := json.Marshal(changelog.Configuration{Documents: documents, Realms: []string{string(t.target)}}) // it has been sent
	t.blockAll(selected, fmt.Sprintf("its objects need one request of %.1f MiB. %s", float64(len(body))/(1<<20), failure.Message),
		fmt.Sprintf("Raise limits.adminBody to at least %dMiB in the configuration file, restart the server, and import again.", len(body)>>20+1))
}

// record gives the imported units their status and the server's warnings.
func (t *transfer) record(selected []*unit, owners map[key][]*unit, outcome changelog.Outcome) {
	for _, u := range selected {
		u.Status = migration.Unchanged
	}
	for _, change := range outcome.Changes {
		for _, o := range change.Objects {
			k := key{kind: realm.DocumentKind(o.Kind), id: o.ID}
			for _, u := range owners[k] {
				if u.key == k && o.Operation == changelog.Created {
					u.Status = migration.Added
				} else if u.Status != migration.Added {
					u.Status = migration.Changed
				}
			}
		}
	}
	for _, warning := range outcome.Warnings {
		for _, u := range t.ownersOf(warning.Address, owners) {
			isTask := func(task migration.Item) bool {
				return task.Reason == warning.Message || strings.HasPrefix(task.Kind, "secret") && strings.HasPrefix(warning.Message, "it has no ")
			}
			if !slices.ContainsFunc(u.tasks, isTask) {
				u.warn(warning.Message)
			}
		}
	}
}
